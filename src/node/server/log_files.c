#include "node/server/log_files.h"

#include "base/buf.h"
#include "base/clock.h"
#include "base/mem.h"
#include "node/server/log_lines.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    LOG_BLOCK = 64 * 1024,
    /* The time to wait before leaving a rotated part. The runtime opens the new part before it has finished writing to
     * the old one. */
    SETTLE_MS = 150,
};

/* --- the parts of a log --- */

struct log_parts {
    /* The timestamps in ascending order. The current part, if it exists, is "" and comes last. */
    char (*times)[LOG_PART_TIME];
    size_t count, cap;
};

/* Returns whether `name` is a part of this log, and extracts its timestamp. Files that are still being compressed have
 * other names. */
static bool part_name(const char *name, unsigned attempt, char time[LOG_PART_TIME])
{
    char prefix[24];
    int n = snprintf(prefix, sizeof prefix, "%u.log", attempt);
    if (strncmp(name, prefix, (size_t)n) != 0) return false;
    struct str rest = str_of(name + n);
    memset(time, 0, LOG_PART_TIME);
    if (!rest.n) return true;
    if (str_ends(rest, ".gz")) rest.n -= 3;
    if (rest.n != LOG_PART_TIME || rest.p[0] != '.' || rest.p[9] != '-') return false;
    for (size_t i = 1; i < rest.n; i++)
        if (i != 9 && (rest.p[i] < '0' || rest.p[i] > '9')) return false;
    memcpy(time, rest.p + 1, LOG_PART_TIME - 1);
    return true;
}

static int part_order(const void *a, const void *b)
{
    const char *x = a, *y = b;
    if (!*x || !*y) return !*x - !*y; /* The current part sorts last. */
    return strcmp(x, y);
}

static struct log_parts parts_list(const char *dir, unsigned attempt)
{
    struct log_parts parts = {0};
    DIR *d = opendir(dir);
    struct dirent *entry;
    char time[LOG_PART_TIME];
    while (d && (entry = readdir(d))) {
        if (!part_name(entry->d_name, attempt, time)) continue;
        mem_grow(parts.times, parts.count, parts.cap, 8);
        memcpy(parts.times[parts.count++], time, sizeof time);
    }
    if (d) closedir(d);
    if (!parts.count) return parts;
    qsort(parts.times, parts.count, sizeof *parts.times, part_order);
    size_t kept = 1;
    /* A part that is being compressed has two files. */
    for (size_t i = 1; i < parts.count; i++)
        if (part_order(parts.times[i], parts.times[kept - 1]) != 0)
            memmove(parts.times[kept++], parts.times[i], LOG_PART_TIME);
    parts.count = kept;
    return parts;
}

static char *part_path(const struct log_reader *r, const char *time)
{
    return mem_printf("%s/%u.log%s%s", r->dir, r->attempt, *time ? "." : "", time);
}

/* Switches the reader to another part. It tries the uncompressed file first, which may still exist next to the
 * compressed one. */
static bool part_open(struct log_reader *r, const char time[LOG_PART_TIME])
{
    enum { FLAGS = O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK };
    mem_auto char *plain = part_path(r, time), *packed = mem_printf("%s.gz", plain);
    int fd = open(plain, FLAGS);
    gzFile gz = NULL;
    if (fd < 0 && *time) {
        fd = open(packed, FLAGS);
        gz = fd >= 0 ? gzdopen(fd, "r") : NULL;
        if (fd >= 0 && !gz) close(fd);
        fd = -1;
    }
    if (fd < 0 && !gz) return false;
    if (r->fd >= 0) close(r->fd);
    if (r->packed) gzclose(r->packed);
    r->fd = fd;
    r->packed = gz;
    r->removed = false;
    r->next_seen_ms = 0;
    memcpy(r->time, time, sizeof r->time);
    return true;
}

static size_t part_read(struct log_reader *r, void *to, size_t n)
{
    ssize_t got = r->packed ? gzread(r->packed, to, (unsigned)n) : read(r->fd, to, n);
    return got > 0 ? (size_t)got : 0;
}

/* --- finding the starting position --- */

/* Seeks to the last *lines lines of an uncompressed file, or to its beginning if it has fewer. Afterwards, *lines is
 * the number of lines that are still missing. */
static void plain_tail(int fd, int64_t *lines)
{
    static char block[LOG_BLOCK];
    off_t at = lseek(fd, 0, SEEK_END);
    int64_t seen = -1; /* The newline at the end of the file does not start a line. */
    while (at > 0) {
        size_t take = at < LOG_BLOCK ? (size_t)at : LOG_BLOCK;
        at -= (off_t)take;
        if (pread(fd, block, take, at) != (ssize_t)take) break;
        for (size_t i = take; i-- > 0;) {
            if (block[i] != '\n' || ++seen < *lines) continue;
            lseek(fd, at + (off_t)i + 1, SEEK_SET);
            *lines = 0;
            return;
        }
    }
    *lines -= seen + 1;
    lseek(fd, 0, SEEK_SET);
}

/* Skips past `lines` newlines, or to the end if `lines` is -1. Returns the number of newlines seen. */
static int64_t packed_skip(gzFile gz, int64_t lines)
{
    int64_t seen = 0;
    for (int c; seen != lines && (c = gzgetc(gz)) != -1;) seen += c == '\n';
    return seen;
}

static void packed_tail(gzFile gz, int64_t *lines)
{
    int64_t count = packed_skip(gz, -1), skip = count > *lines ? count - *lines : 0;
    gzrewind(gz);
    if (skip) packed_skip(gz, skip);
    *lines -= count - skip;
}

/* Returns whether this part's first line is older than since_us, in which case all earlier parts are too. */
static bool part_begins_before(struct log_reader *r, int64_t since_us)
{
    char line[128];
    int64_t at;
    ssize_t n =
        r->packed ? gzread(r->packed, line, sizeof line) : pread(r->fd, line, sizeof line, 0);
    if (r->packed) gzrewind(r->packed);
    return n > 0 && log_line_time((struct str){line, (size_t)n}, &at) && at < since_us;
}

/* Positions the reader at the first line to send. Returns false if no part can be opened. */
static bool log_reader_begin(struct log_reader *r, const struct log_parts *parts, int64_t tail,
                             int64_t since_us)
{
    bool found = false;
    for (size_t i = parts->count; i-- > 0;) {
        if (!part_open(r, parts->times[i])) continue;
        found = true;
        if (tail >= 0 && r->packed) packed_tail(r->packed, &tail);
        if (tail >= 0 && !r->packed) plain_tail(r->fd, &tail);
        if (tail == 0 || (since_us && part_begins_before(r, since_us))) break;
    }
    return found;
}

int log_reader_open(struct log_reader *r, const char *dir, unsigned attempt, int64_t tail,
                    int64_t since_us, struct error *err)
{
    enum { TRIES = 4 };
    bool found = false, same = false;
    *r = (struct log_reader){.dir = mem_strdup(dir), .attempt = attempt, .fd = -1};
    for (int i = 0; i < TRIES && !same; i++) {
        /* Retry if a part was renamed in the meantime. */
        struct log_parts before = parts_list(dir, attempt);
        found = log_reader_begin(r, &before, tail, since_us);
        struct log_parts after = parts_list(dir, attempt);
        same = before.count == after.count &&
               (!before.count ||
                memcmp(before.times, after.times, before.count * sizeof *before.times) == 0);
        mem_free(before.times);
        mem_free(after.times);
    }
    if (found) return 0;
    log_reader_close(r);
    return error_set(err, E_NOTFOUND, "the container has no log");
}

void log_reader_close(struct log_reader *r)
{
    if (r->fd >= 0) close(r->fd);
    if (r->packed) gzclose(r->packed);
    mem_free(r->dir);
    *r = (struct log_reader){.fd = -1};
}

/* --- advancing to the next part --- */

static bool part_is_present(const struct log_reader *r)
{
    struct stat named, own;
    mem_auto char *path = part_path(r, "");
    return stat(path, &named) == 0 && fstat(r->fd, &own) == 0 && named.st_ino == own.st_ino;
}

void log_reader_watch(struct log_reader *r)
{
    struct stat own, other;
    if (r->time[0] || r->fd < 0 || part_is_present(r) || fstat(r->fd, &own) < 0) return;
    struct log_parts parts = parts_list(r->dir, r->attempt);
    for (size_t i = parts.count; i-- > 0 && !r->time[0];) {
        mem_auto char *path = part_path(r, parts.times[i]);
        if (stat(path, &other) == 0 && other.st_ino == own.st_ino)
            memcpy(r->time, parts.times[i], sizeof r->time);
    }
    mem_free(parts.times);
    r->removed = !r->time[0] && own.st_nlink == 0;
}

/* Finds the part after the one being read. Returns false if there is none. */
static bool part_after(const struct log_reader *r, char time[LOG_PART_TIME])
{
    struct log_parts parts = parts_list(r->dir, r->attempt);
    bool found = false;
    for (size_t i = 0; i < parts.count && !found; i++) {
        found = r->removed ? !parts.times[i][0] : part_order(parts.times[i], r->time) > 0;
        if (found) memcpy(time, parts.times[i], LOG_PART_TIME);
    }
    mem_free(parts.times);
    return found;
}

size_t log_reader_read(struct log_reader *r, void *to, size_t n, bool complete)
{
    char next[LOG_PART_TIME];
    for (;;) {
        bool settled = r->next_seen_ms && clock_now_ms() >= r->next_seen_ms + SETTLE_MS;
        size_t got = part_read(r, to, n);
        if (got) return got;
        log_reader_watch(r);
        if ((!r->time[0] && !r->removed) || !part_after(r, next)) return 0;
        if (!next[0] && r->fd >= 0 && part_is_present(r)) { /* The rotation was reverted. */
            memset(r->time, 0, sizeof r->time);
            return 0;
        }
        if (!r->next_seen_ms) r->next_seen_ms = clock_now_ms();
        /* If the next part is not the current one, the part being read is already complete. */
        bool last = !next[0];
        if (last && !settled && !complete) return 0;
        if (!part_open(r, next)) return 0;
    }
}
