/* Rearranges a sequence of byte strings, the rows, so that it compresses better. These functions do no I/O.
 *
 * Most of an old log consists of small entries that repeat an earlier one, except for times and counters in a dozen
 * places. zstd spends about three bytes on each such place. Here, rows of equal length that differ in few bytes form
 * a group, and only those positions, the columns, are stored for its later rows. Their differences from row to row are
 * small and regular. All numbers are little-endian:
 *
 *   rows         The number of rows (2 bytes), and for each the number of its group (2 bytes). Groups count from 1,
 *                and 0 starts a new one.
 *   groups       For each group, the length of its rows (4 bytes), its first row, the number of its columns (1 byte),
 *                and the distance of each column from the previous one (2 bytes).
 *   differences  For each column of each group, one byte for each row after the first. */
#pragma once

#include "base/buf.h"
#include "base/must_check.h"
#include "base/str.h"

enum { COLUMNS_ROWS_MAX = UINT16_MAX };

/* Appends the encoding, and returns the offset in `out` at which the differences start. */
size_t columns_encode(const struct str *rows, size_t count, struct buf *out);
/* Appends the concatenated rows. Returns false if the input is malformed, or if they would exceed `limit` bytes. */
MUST_CHECK bool columns_decode(struct str encoded, size_t limit, struct buf *out);
