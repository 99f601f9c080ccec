/* Escapes for text that users choose, before people read it: it must not begin a line of its own, control the terminal,
 * or change the order in which a line is displayed. These are escaped: control characters (C0, DEL, C1), the line and
 * paragraph separators, bidirectional controls, some invisible characters, and bytes that are not UTF-8. Pure. */
#ifndef LOGSHIP_BASE_PRINTABLE_H
#define LOGSHIP_BASE_PRINTABLE_H

#include "base/buf.h"

enum printable_form {
    PRINTABLE_LINE,   /* as \n, \t, \x1b and \u202e */
    PRINTABLE_LINES,  /* likewise, but line breaks and tabs stay */
    PRINTABLE_QUOTED, /* as PRINTABLE_LINE, and with a backslash before each quote and backslash */
    /* For finished JSON, which keeps its meaning: as \u009b. Line breaks and tabs stay, and bytes that are not UTF-8
     * become U+FFFD, as in Go. */
    PRINTABLE_JSON,
};

/* How many bytes at the beginning of the text need no escape. */
size_t printable_span(struct str text, enum printable_form form);
/* Escapes what the buffer holds from this offset on. */
void printable_escape(struct buf *b, size_t from, enum printable_form form);

void printable_put(struct str text, struct buf *out);        /* appends it as PRINTABLE_LINE */
void printable_put_quoted(struct str text, struct buf *out); /* appends it in quotes */
/* Appends a field of a line whose fields are separated by spaces: in quotes if it could be taken for several. */
void printable_put_word(struct str text, struct buf *out);

#endif
