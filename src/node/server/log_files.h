/* Reads the log of one run of a container. The log may consist of several files, called parts:
 *
 *   N.log.YYYYMMDD-HHMMSS.gz   older parts, compressed
 *   N.log.YYYYMMDD-HHMMSS      the part before the current one
 *   N.log                      the current part
 *
 * To rotate a log, the node renames the current part, and the runtime opens a new one. A reader goes through all parts
 * in order, and neither misses nor repeats a line if they are renamed or compressed in the meantime. The calls block,
 * but each one reads only a small amount. */
#pragma once

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>
#include <zlib.h>

#define LOG_PART_TIME 16 /* The size of the string "YYYYMMDD-HHMMSS", including its NUL. */

struct log_reader {
    char *dir;
    unsigned attempt;
    int fd;        /* The descriptor of the part being read, or -1 if that part is compressed. */
    gzFile packed; /* The part being read if it is compressed, or NULL. */
    /* The timestamp in the name of the part being read, or "" for the current part. */
    char time[LOG_PART_TIME];
    bool removed; /* The file being read has been replaced and no longer has a name. */
    /* The time at which a newer part was first seen, or 0 if there is none. */
    uint64_t next_seen_ms;
};

/* Opens a log at its last `tail` lines, or at the beginning if `tail` is -1. Parts that were complete before since_us
 * are skipped. Returns E_NOTFOUND if there is no log. */
int log_reader_open(struct log_reader *r, const char *dir, unsigned attempt, int64_t tail,
                    int64_t since_us, struct error *err);
void log_reader_close(struct log_reader *r);
/* Reads up to `n` bytes and returns their number, or 0 if no more data is available yet. If `complete` is set, the
 * reader does not wait for late writes by the runtime to a part that has just been renamed. */
size_t log_reader_read(struct log_reader *r, void *to, size_t n, bool complete);
/* Checks whether the open file has been rotated. Call it every few seconds while not reading, so that the reader learns
 * the file's new name before the file is compressed. */
void log_reader_watch(struct log_reader *r);
