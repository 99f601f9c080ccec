/* Reads small text files in the forms in which people save them. A file may have a byte order mark, may be in UTF-16 as
 * Windows PowerShell writes it, may use any line endings, and may have whitespace around its content. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

enum { TEXT_FILE_MAX = 64 << 20 };

/* Appends the bytes of a file, pipe or device to `out`, followed by a NUL that is not counted in the length. Returns
 * E_TOOBIG if there are more than `max` bytes. */
MUST_CHECK int text_file_read_bytes(const char *path, size_t max, struct buf *out,
                                    struct error *err);
/* Appends the file's text to `out`, followed by a NUL that is not counted in the length. If the file starts with a byte
 * order mark, the mark is removed and the text is converted to UTF-8. Returns E_TOOBIG if the file has more than
 * TEXT_FILE_MAX bytes. */
MUST_CHECK int text_file_read(const char *path, struct buf *out, struct error *err);
/* If the buffer starts with a byte order mark, removes the mark and converts the text to UTF-8 in place. */
void text_decode(struct buf *text);

/* Returns the text without surrounding whitespace, which includes no-break spaces and zero-width spaces. */
struct str text_trim(struct str text);
/* Removes the next line from *rest and stores it, trimmed, in *line. A line ends with \n, \r\n or \r. Returns false if
 * no line is left. */
bool text_line(struct str *rest, struct str *line);
/* Returns E_INVALID if the line is not valid UTF-8 or contains a NUL. The error message gives the line number and says
 * how to fix the file. */
int text_line_check(struct str line, unsigned number, struct error *err);
