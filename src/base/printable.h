/* Escapes user-supplied text before it is shown to people. The text must not be able to start a new line, control the
 * terminal, or change the order in which a line is displayed.
 *
 * The escaped characters are the control characters (C0, DEL and C1), the line and paragraph separators, the
 * bidirectional controls, some invisible characters, and bytes that are not valid UTF-8. These functions do no I/O. */
#pragma once

#include "base/buf.h"

enum printable_form {
    PRINTABLE_LINE,  /* Produces a single line, with escapes such as \n, \t, \x1b and \u202e. */
    PRINTABLE_LINES, /* Escapes like PRINTABLE_LINE, but keeps line breaks and tabs. */
    /* Escapes like PRINTABLE_LINE, and also puts a backslash before each double quote and backslash. */
    PRINTABLE_QUOTED,
    /* Escapes already encoded JSON without changing its meaning, with escapes such as \u009b. Line breaks and tabs are
     * kept. Bytes that are not valid UTF-8 become U+FFFD, as in Go. */
    PRINTABLE_JSON,
};

/* Returns the number of bytes at the start of the text that need no escaping. */
size_t printable_span(struct str text, enum printable_form form);
/* Escapes the contents of the buffer in place, starting at offset `from`. */
void printable_escape(struct buf *b, size_t from, enum printable_form form);

/* Appends the text, escaped as PRINTABLE_LINE. */
void printable_put(struct str text, struct buf *out);
/* Appends the text in double quotes, escaped as PRINTABLE_QUOTED. */
void printable_put_quoted(struct str text, struct buf *out);
/* Appends one field of a space-separated line. The field is quoted and escaped if it contains a blank character, a
 * double quote, or a character that needs escaping. */
void printable_put_word(struct str text, struct buf *out);
/* Appends one word of a command, escaped as PRINTABLE_LINE and quoted for a shell if necessary. */
void printable_put_argument(struct str word, struct buf *out);
/* Appends a command for a person to run. Every command that Logship prints is built here. The format is that of printf,
 * but the text of each %s and %.*s is quoted for a shell, so that a name from the cluster can never run as code. */
void printable_put_command(struct buf *out, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Returns such a command. The caller frees it with mem_free. */
char *printable_command(const char *format, ...) __attribute__((format(printf, 1, 2)));
