/* Lists keyframes, deletes old ones, and verifies all of them. */
#include "store/keyframe/keyframe_internal.h"
#include "store/keyframe/large_keyframe.h"
#include "store/room.h"

#include <assert.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

int keyframe_list(struct store *s, uint64_t **out, size_t *count, struct error *err)
{
    return files_numbers(s->keyframe_dir, ".mdb", out, count, err);
}

int keyframe_find_base(struct store *s, struct keyframe_place *out, struct error *err)
{
    uint64_t *revisions = NULL, first = store_bounds(s).first_index;
    size_t n = 0;
    bool found = false;
    int rc = first > 1 ? keyframe_list(s, &revisions, &n, err) : 0;
    for (size_t i = 0; !rc && !found && i < n; i++) {
        mem_auto char *path = keyframe_path(s, revisions[i]);
        struct keyframe_trailer t;
        struct error why = {0};
        int read = keyframe_trailer_read(path, &t, &why);
        if (read && read != E_NOTFOUND && read != E_CORRUPT)
            rc = error_set(err, read, "%s", why.text);
        if (read == E_CORRUPT) store_note_damage(s, DAMAGE_KEYFRAME, revisions[i], &why);
        found = !read && t.index + 1 >= first;
        if (found) *out = (struct keyframe_place){t.revision, t.index, t.size};
    }
    mem_free(revisions);
    return rc || found
               ? rc
               : error_set(err, E_NOTFOUND, "no snapshot is recent enough to replay the log from");
}

struct keyframe_place keyframe_find_before(struct store *s, uint64_t revision)
{
    mem_auto uint64_t *revisions = NULL;
    size_t n = 0;
    for (int rc = keyframe_list(s, &revisions, &n, NULL); !rc && n-- > 0;) {
        mem_auto char *path = keyframe_path(s, revisions[n]);
        struct keyframe_trailer t;
        if (revisions[n] <= revision && !keyframe_trailer_read(path, &t, NULL))
            return (struct keyframe_place){t.revision, t.index, t.size};
    }
    return (struct keyframe_place){0};
}

int keyframe_find_from(struct store *s, uint64_t index, struct keyframe **out, struct error *err)
{
    mem_auto uint64_t *revisions = NULL;
    size_t n = 0;
    int rc = keyframe_list(s, &revisions, &n, err);
    for (size_t i = 0; !rc && i < n; i++) {
        mem_auto char *path = keyframe_path(s, revisions[i]);
        struct keyframe_trailer t;
        struct error why = {0};
        int read = keyframe_trailer_read(path, &t, &why);
        if (!read && t.index < index) continue;
        if (!read && !(read = keyframe_open_file(path, out, &why))) return 0;
        if (read == E_CORRUPT) store_note_damage(s, DAMAGE_KEYFRAME, revisions[i], &why);
        if (read != E_CORRUPT && read != E_NOTFOUND) rc = error_set(err, read, "%s", why.text);
    }
    return rc ? rc
              : error_set(err, E_NOTFOUND, "there is no snapshot from entry %" PRIu64 " on", index);
}

int keyframe_verify(struct store *s, uint64_t revision, struct error *err)
{
    mem_auto char *path = keyframe_path(s, revision);
    return keyframe_file_check(path, err);
}

void keyframe_discard(struct store *s, uint64_t revision)
{
    mem_auto char *path = keyframe_path(s, revision);
    store_discard(path);
}

int keyframe_drop_before(struct store *s, uint64_t revision, struct error *err)
{
    assert(!s->read_only);
    uint64_t *revisions = NULL;
    size_t n = 0;
    int rc = keyframe_list(s, &revisions, &n, err);
    while (!rc && n-- > 0) {
        if (revisions[n] >= revision) continue;
        mem_auto char *path = keyframe_path(s, revisions[n]);
        rc = files_remove(path, err);
        if (!rc && !s->no_sync) rc = files_sync_dir(s->keyframe_dir, err);
    }
    mem_free(revisions);
    return rc;
}

uint64_t keyframe_bytes_up_to(struct store *s, uint64_t revision)
{
    uint64_t *revisions = NULL, bytes = 0;
    size_t n = 0;
    if (keyframe_list(s, &revisions, &n, NULL)) return 0;
    for (size_t i = 0; i < n && revisions[i] <= revision; i++) {
        mem_auto char *path = keyframe_path(s, revisions[i]);
        struct stat st;
        if (stat(path, &st) == 0) bytes += (uint64_t)st.st_size;
    }
    mem_free(revisions);
    return bytes;
}

uint64_t keyframe_largest_bytes(struct store *s)
{
    uint64_t *revisions = NULL, bytes = 0;
    size_t n = 0;
    if (keyframe_list(s, &revisions, &n, NULL)) return 0;
    for (size_t i = 0; i < n; i++) {
        mem_auto char *path = keyframe_path(s, revisions[i]);
        struct keyframe_trailer t;
        if (!keyframe_trailer_read(path, &t, NULL) && t.size > bytes) bytes = t.size;
    }
    mem_free(revisions);
    return bytes;
}

/* The filesystem frees the blocks of a deleted file when its last descriptor is closed. */
static int keyframe_remove(const char *path, struct buf *held, struct error *err)
{
    struct stat st;
    if (held && stat(path, &st) == 0 && st.st_size >= LARGE_KEYFRAME_BYTES) {
        int fd = open(path, O_RDONLY | O_CLOEXEC);
        if (fd >= 0) buf_append(held, &fd, sizeof fd);
    }
    return files_remove(path, err);
}

void large_keyframes_release(struct buf *held)
{
    const int *fds = (const int *)held->data;
    for (size_t i = 0; i < held->len / sizeof *fds; i++) close(fds[i]);
    buf_free(held);
}

int keyframe_prune(struct store *s, unsigned keep, uint64_t spacing, struct error *err)
{
    return large_keyframes_prune(s, keep, spacing, NULL, err);
}

int large_keyframes_prune(struct store *s, unsigned keep, uint64_t spacing, struct buf *held,
                          struct error *err)
{
    uint64_t *revisions = NULL;
    size_t n = 0;
    int rc = files_numbers(s->keyframe_dir, ".mdb", &revisions, &n, err);
    uint64_t base = store_bounds(s).first_index - 1, kept = base;
    bool lacks_base = base > 0;
    struct log_holes holes;
    struct keyframe_place next;
    bool has_gap = lacks_base && (keyframe_find_base(s, &next, NULL) || next.index != base);
    size_t passed = 0;
    store_holes_get(s, &holes);
    for (size_t i = 0; !rc && i + keep < n; i++) {
        mem_auto char *path = keyframe_path(s, revisions[i]);
        struct keyframe_trailer t;
        /* A damaged file is kept, so that store_verify reports it. */
        if (keyframe_trailer_read(path, &t, NULL)) continue;
        /* Like the base, the first keyframe after a hole is the only way to the states that follow. */
        bool is_needed = lacks_base && t.index >= base;
        lacks_base &= !is_needed;
        for (; passed < holes.count && holes.items[passed].entries.last <= t.index; passed++)
            is_needed = true;
        /* If the oldest segments were deleted, the real base is the oldest keyframe, and a repair will need it. */
        if (is_needed || (!i && has_gap)) continue;
        if (spacing && t.index > kept && t.index - kept >= spacing)
            kept = t.index;
        else
            rc = keyframe_remove(path, held, err);
    }
    mem_free(revisions);
    return rc;
}

static int keyframe_check(struct store *s, uint64_t revision, bool by_log, uint64_t *records,
                          struct error *err)
{
    mem_auto char *path = keyframe_path(s, revision);
    struct keyframe *k;
    struct str record;
    int rc = keyframe_open_file(path, &k, err);
    if (rc) return rc;
    while ((rc = keyframe_next(k, &record, err)) == 0) continue;
    const struct keyframe_meta *meta = keyframe_meta(k);
    *records = meta->record_count;
    struct digest chain;
    if (rc == E_NOTFOUND) rc = 0;
    if (!rc && meta->revision != revision)
        rc = error_set(err, E_CORRUPT,
                       "%s: contains revision %" PRIu64 ", which does not match its name", path,
                       meta->revision);
    if (!rc && by_log && store_chain_at(s, meta->index, &chain, NULL) == 0 &&
        !digest_equal(&chain, &meta->chain))
        rc = error_set(err, E_CORRUPT, "%s: belongs to a different log", path);
    keyframe_close(k);
    return rc;
}

void keyframe_check_all(struct store *s, bool by_log, struct store_findings *f)
{
    uint64_t *revisions = NULL, records = 0;
    size_t n = 0;
    struct error err = {0};
    int listed = files_numbers(s->keyframe_dir, ".mdb", &revisions, &n, &err);
    store_findings_add(f, listed == E_NOTFOUND ? E_CORRUPT : listed, err.text);
    for (size_t i = 0; i < n; i++) {
        int rc = keyframe_check(s, revisions[i], by_log, &records, &err);
        if (rc == E_NOTFOUND) continue; /* The file was deleted in the meantime. */
        char line[120];
        snprintf(line, sizeof line, "keyframes/%020" PRIu64 ".mdb: %" PRIu64 " records",
                 revisions[i], records);
        store_findings_add(f, rc, err.text);
        if (!rc && f->report) f->report(f->ctx, false, line);
    }
    mem_free(revisions);
}
