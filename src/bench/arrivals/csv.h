/* Splits CSV text into records and fields (RFC 4180), with any delimiter and any line ending. This code does no I/O. */
#pragma once

#include "base/error.h"
#include "base/str.h"

struct csv {
    struct str rest; /* The text that has not been read yet. */
    char delimiter;
    size_t lines_read;
    /* The current record, and the line on which it starts. A field has neither its surrounding quotes nor whitespace.
     * It points into the text, so a quote within it is still doubled. */
    struct str *fields;
    size_t count, cap, line;
};

/* Reads the next record that has at least one non-empty field. Returns E_NOTFOUND at the end of the text, and E_INVALID
 * for a misplaced quote. */
int csv_next(struct csv *c, struct error *err);
void csv_free(struct csv *c);
