/* Small text files as people save them: with a byte-order mark, in UTF-16 as Windows' PowerShell writes them, with any
 * line ends, and with blanks around what counts. */
#ifndef LOGSHIP_BASE_TEXT_FILE_H
#define LOGSHIP_BASE_TEXT_FILE_H

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

enum { TEXT_FILE_MAX = 64 << 20 };

/* Appends the bytes of a file, a pipe or a device, and a NUL that is not counted. E_TOOBIG: more than `max`. */
int text_file_read_bytes(const char *path, size_t max, struct buf *out, struct error *err);
/* Appends the file's text without its mark, in UTF-8 if there was one, and a NUL that is not counted. E_TOOBIG: it has
 * more than TEXT_FILE_MAX bytes. */
int text_file_read(const char *path, struct buf *out, struct error *err);
/* The same for a text that was read already. */
void text_decode(struct buf *text);

/* Without blanks around it, also those that only look like spaces. */
struct str text_trim(struct str text);
/* Cuts the next line off *rest, which ends with \n, \r\n or \r, and trims it. False: there is none. */
bool text_line(struct str *rest, struct str *line);
/* E_INVALID: the line is no text in UTF-8; the error names it and the cure. */
int text_line_check(struct str line, unsigned number, struct error *err);

#endif
