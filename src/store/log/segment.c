/* Maintains the table of segments, which mirrors the log directory. */
#include "base/expensive.h"
#include "store/log/log_internal.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* The caller holds the lock. */
static void segments_check(const struct store *s)
{
    for (size_t i = 0; i < s->count; i++) {
        const struct segment *seg = s->segments[i];
        assert(!i || s->segments[i - 1]->first < seg->first);
        assert(!seg->removed && seg->waiting <= seg->refs);
        assert(seg->refs || !seg->checking);
        assert(!seg->env || !seg->blocks);
    }
}

/* Marks a segment that has left the table, and frees it if it has no references. The caller holds the lock. */
static void segment_drop(struct segment *seg)
{
    assert(!seg->removed);
    seg->removed = true;
    if (seg->refs == 0) segment_free(seg);
}

static struct segment *segment_new(struct store *s, uint64_t first, const char *suffix)
{
    struct segment *seg = mem_new(struct segment);
    seg->first = first;
    seg->deleted_fd = -1;
    seg->path = mem_printf("%s/%020" PRIu64 "%s", s->log_dir, first, suffix);
    snprintf(seg->name, sizeof seg->name, "log/%020" PRIu64 "%s", first, suffix);
    struct stat st;
    seg->inode = stat(seg->path, &st) == 0 ? st.st_ino : errno == ENOENT ? 0 : INODE_UNKNOWN;
    return seg;
}

/* If a .reset file exists, a store_reset is unfinished, and that file alone is the log. */
static int scan_names(struct store *s, uint64_t **firsts, size_t *n, const char **suffix,
                      struct error *err)
{
    *suffix = ".reset";
    int rc = files_numbers(s->log_dir, *suffix, firsts, n, err);
    if (rc || *n) return rc;
    mem_free(*firsts);
    *suffix = ".mdb";
    size_t dropped = 0;
    rc = files_numbers(s->log_dir, *suffix, firsts, n, err);
    if (rc) return rc;
    rc = log_count_dropped(s, *firsts, *n, &dropped, err);
    *n -= dropped;
    if (dropped) memmove(*firsts, *firsts + dropped, *n * sizeof **firsts);
    if (rc) mem_free(*firsts);
    return rc;
}

int segments_scan(struct store *s, struct error *err)
{
    uint64_t *firsts = NULL;
    size_t n = 0;
    const char *suffix;
    int rc = scan_names(s, &firsts, &n, &suffix, err);
    if (rc) return rc;
    pthread_mutex_lock(&s->lock);
    struct segment **fresh = mem_alloc((n + 1) * sizeof(struct segment *));
    size_t old = 0;
    for (size_t i = 0; i < n; i++) {
        struct segment *seg = segment_new(s, firsts[i], suffix);
        while (old < s->count && s->segments[old]->first < firsts[i])
            segment_drop(s->segments[old++]);
        if (old < s->count && s->segments[old]->first == firsts[i]) {
            struct segment *known = s->segments[old++];
            if (known->inode == seg->inode && strcmp(known->path, seg->path) == 0) {
                segment_free(seg);
                seg = known;
            } else {
                segment_drop(known);
            }
        }
        fresh[i] = seg;
    }
    while (old < s->count) segment_drop(s->segments[old++]);
    mem_free(s->segments);
    s->segments = fresh;
    s->count = n;
    run_expensive(segments_check(s));
    pthread_mutex_unlock(&s->lock);
    mem_free(firsts);
    return 0;
}

void segments_add(struct store *s, uint64_t first)
{
    struct segment *seg = segment_new(s, first, ".mdb");
    pthread_mutex_lock(&s->lock);
    s->segments = mem_resize(s->segments, (s->count + 1) * sizeof(struct segment *));
    size_t at = s->count++;
    for (; at && s->segments[at - 1]->first > first; at--) s->segments[at] = s->segments[at - 1];
    assert(!at || s->segments[at - 1]->first < first);
    s->segments[at] = seg;
    if (!at) s->bounds.first_index = first;
    run_expensive(segments_check(s));
    pthread_mutex_unlock(&s->lock);
}

void segments_begin_at(struct store *s, uint64_t first)
{
    size_t old = 0, kept = 0;
    pthread_mutex_lock(&s->lock);
    while (old < s->count && s->segments[old]->first < first) segment_drop(s->segments[old++]);
    if (old == s->count || s->segments[old]->first != first) {
        assert(old > 0);
        s->segments[kept++] = segment_new(s, first, ".mdb");
    }
    while (old < s->count) s->segments[kept++] = s->segments[old++];
    s->count = kept;
    assert(kept && s->segments[0]->first == first);
    run_expensive(segments_check(s));
    s->bounds.first_index = first;
    pthread_mutex_unlock(&s->lock);
}

void segments_forget_newest(struct store *s)
{
    pthread_mutex_lock(&s->lock);
    assert(s->read_only && s->count > 1);
    segment_drop(s->segments[--s->count]);
    pthread_mutex_unlock(&s->lock);
}

/* Deletes the segment's files immediately. Readers that still hold the segment keep their memory map. */
int segment_unlink(struct store *s, struct segment *seg, struct error *err)
{
    assert(!s->read_only);
    int rc = files_remove(seg->path, err);
    if (rc) return rc;
    mem_auto char *lock = mem_printf("%s-lock", seg->path);
    files_remove(lock, NULL);
    pthread_mutex_lock(&s->lock);
    size_t kept = 0;
    for (size_t i = 0; i < s->count; i++)
        if (s->segments[i] != seg) s->segments[kept++] = s->segments[i];
    if (kept < s->count) segment_drop(seg);
    s->count = kept;
    assert(s->count > 0);
    run_expensive(segments_check(s));
    pthread_mutex_unlock(&s->lock);
    return 0;
}

void segments_close(struct store *s)
{
    for (size_t i = 0; i < s->count; i++) {
        assert(s->segments[i]->refs == 0); /* No cursor call may still be running. */
        segment_free(s->segments[i]);
    }
    mem_free(s->segments);
    s->segments = NULL;
    s->count = 0;
}
