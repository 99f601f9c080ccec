/* Parses and filters the lines of container logs in the CRI format, "TIME stdout|stderr F|P TEXT". F marks a full line,
 * and P a partial line that the next entry continues. A final line without a newline remains partial. */
#pragma once

#include "base/buf.h"
#include "base/str.h"

#include <stdint.h>

/* Selects which lines a client receives, and in which form. */
struct log_filter {
    bool timestamps;
    int64_t since_us; /* Lines older than this time are omitted. 0 disables the filter. */
    /* The only stream to include, "stdout" or "stderr", or NULL for both. */
    const char *stream;
    /* The number of bytes that may still be written, or -1 for no limit. */
    int64_t limit_bytes;
    bool inside; /* The last line written was partial, so its continuation gets no timestamp. */
};
/* Moves complete lines from `raw` to `out`, filtering them and removing their prefixes. An incomplete last line stays
 * in `raw`. */
void log_filter(struct log_filter *f, struct buf *raw, struct buf *out);
/* Parses the timestamp of a line, in microseconds. Returns false if it is not a valid log line. */
bool log_line_time(struct str line, int64_t *at_us);
