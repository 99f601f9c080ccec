#include "store/log/wal_view.h"

#include "store/log/log_internal.h"
#include "store/log/salvage.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <time.h>
#include <unistd.h>

struct wal_view *wal_view_new(uint64_t first, size_t bytes)
{
    struct wal_view *v = mem_new(struct wal_view);
    v->refs = 1;
    v->first = first;
    v->records = mem_alloc(bytes + 1);
    return v;
}

void wal_view_release(struct wal_view *v)
{
    if (!v || --v->refs) return;
    mem_free(v->records);
    buf_free(&v->remains);
    mem_free(v);
}

uint64_t wal_view_last(const struct wal_view *v)
{
    const size_t count = v->count;
    if (v->contents.last_index) return v->contents.last_index;
    return count ? v->first + count - 1 : 0;
}

struct str wal_view_record(const struct wal_view *v, uint64_t index)
{
    struct record_header h;
    if (index < v->first || index - v->first >= v->count) return (struct str){0};
    const char *bytes = v->records + v->offsets[index - v->first];
    memcpy(&h, bytes, sizeof h);
    return (struct str){bytes, sizeof h + h.length};
}

struct str wal_view_remains(const struct wal_view *v)
{
    return v->remains.len ? buf_str(&v->remains) : (struct str){v->records, v->offsets[v->count]};
}

int wal_view_check_end(const struct wal_view *v, struct error *err)
{
    if (!v->contents.end_is_lost) return 0;
    return error_set(err, E_CORRUPT, "wal: %s",
                     v->is_missing ? "the file was deleted"
                                   : "the file is damaged where its last entries may have been");
}

/* Adds the intact records at the start of `bytes`, which the view holds. Returns whether nothing else follows. */
static bool view_index_records(struct wal_view *v, struct str bytes)
{
    struct record_header h;
    struct record r;
    const char *what;
    size_t at = 0;
    while (v->count < WAL_RECORDS_MAX && bytes.n - at >= sizeof h) {
        memcpy(&h, bytes.p + at, sizeof h);
        if (!v->count) v->first = h.index;
        const size_t rest = bytes.n - at - sizeof h, size = sizeof h + h.length;
        if (h.length > rest || h.length + h.length % 2 > rest || !v->first ||
            h.index > v->contents.last_index ||
            record_decode(bytes.p + at, size, v->first + v->count, &r, NULL, &what))
            break;
        at += size + size % 2;
        v->offsets[++v->count] = (uint32_t)at;
    }
    return at == bytes.n;
}

static uint32_t blocks_crc(struct str file, size_t first, size_t count)
{
    const size_t at = first * WAL_BLOCK, size = count * WAL_BLOCK;
    return at + size <= file.n ? crc32c(0, file.p + at, size) : 0;
}

static size_t view_end_blocks(const struct wal_view *v)
{
    return v->contents.incomplete_blocks ? v->contents.incomplete_blocks : 1;
}

struct wal_view *wal_view_parse(struct str file)
{
    buf_auto struct buf bytes = BUF_INIT;
    const struct wal_contents contents = wal_contents_of(file);
    wal_contents_copy(&contents, file, false, &bytes);
    struct wal_view *v = wal_view_new(0, bytes.len);
    if (bytes.len) memcpy(v->records, bytes.data, bytes.len);
    v->contents = contents;
    v->first_crc = blocks_crc(file, 0, 1);
    v->end_crc = blocks_crc(file, contents.end_block, view_end_blocks(v));
    const bool is_whole = view_index_records(v, (struct str){v->records, bytes.len});
    if (!is_whole || (v->count ? v->first + v->count - 1 : 0) != contents.last_index)
        wal_contents_copy(&contents, file, true, &v->remains);
    return v;
}

static bool view_lacks_entries(const struct wal_view *v)
{
    return v && (v->contents.end_is_lost || v->remains.len);
}

/* Returns E_NOTFOUND if there is no file. A read error may be temporary, so it is not taken for damage: if entries may
 * be in the unread blocks, the result is E_IO, except for a restore, which uses whatever it can read. */
static int view_read(const struct store *s, struct wal_view **out, struct error *err)
{
    buf_auto struct buf file = BUF_INIT;
    bool has_errors = false;
    int fd = open(s->wal.path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return files_errno(err, "open", s->wal.path);
    int rc = salvage_read_file(fd, "wal", WAL_BYTES_MAX, &file, &has_errors, err);
    close(fd);
    if (rc) return rc;
    struct wal_view *v = wal_view_parse(buf_str(&file));
    if (has_errors && view_lacks_entries(v) && !(s->read_only && s->repairs)) {
        wal_view_release(v);
        errno = EIO;
        return files_errno(err, "read", "wal");
    }
    *out = v;
    return 0;
}

/* A master creates the file before it marks the identity, and removes the mark first, so a running one can only make
 * the file seem to be missing once. Reading a file while it is being written can also look like damage. */
int wal_view_load(struct store *s, struct wal_view **out, struct error *err)
{
    enum { TRIES = 5, PAUSE_NS = 1000 * 1000 };
    for (int tries = 1;; tries++) {
        struct wal_view *v = NULL;
        struct error why = {0};
        int rc = view_read(s, &v, &why);
        if (rc && rc != E_NOTFOUND) return error_set(err, rc, "%s", why.text);
        bool is_missing = false;
        if (rc && (rc = identity_get_wal(s, &is_missing, err))) return rc;
        if (is_missing) {
            v = wal_view_parse((struct str){0});
            v->is_missing = true;
        }
        const bool is_damaged = view_lacks_entries(v);
        if (!is_damaged || !s->read_only || tries == TRIES || (tries > 1 && store_is_stopped(s))) {
            *out = v;
            return 0;
        }
        wal_view_release(v);
        nanosleep(&(struct timespec){.tv_nsec = PAUSE_NS}, NULL);
    }
}

void wal_view_install(struct store *s, struct wal_view *v)
{
    pthread_mutex_lock(&s->lock);
    struct wal_view *old = s->wal.view;
    s->wal.view = v;
    pthread_mutex_unlock(&s->lock);
    wal_view_release(old);
}

static bool store_follows_file(const struct store *s)
{
    return s->read_only && !s->repairs;
}

static uint32_t blocks_read_crc(int fd, size_t first, size_t count)
{
    mem_auto char *bytes = mem_alloc(count * WAL_BLOCK);
    const ssize_t n = pread(fd, bytes, count * WAL_BLOCK, (off_t)(first * WAL_BLOCK));
    return blocks_crc((struct str){bytes, n > 0 ? (size_t)n : 0}, 0, count);
}

/* Returns whether the file still has the view's generation, and with `checks_end` also that it has no further frame. An
 * error counts as a change, so that loading the file reports it. */
static bool view_matches_file(const struct store *s, const struct wal_view *v, bool checks_end)
{
    int fd = open(s->wal.path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return errno == ENOENT && (!v || v->is_missing);
    bool matches = v && !v->is_missing && blocks_read_crc(fd, 0, 1) == v->first_crc;
    if (matches && checks_end)
        matches = blocks_read_crc(fd, v->contents.end_block, view_end_blocks(v)) == v->end_crc;
    close(fd);
    return matches;
}

bool wal_view_is_current(struct store *s, const struct wal_view *v)
{
    if (store_follows_file(s)) return view_matches_file(s, v, false);
    pthread_mutex_lock(&s->lock);
    const bool is_current = v == s->wal.view;
    pthread_mutex_unlock(&s->lock);
    return is_current;
}

/* Returns false if the index is in a sealed segment. */
static bool view_take(struct store *s, uint64_t index, struct wal_view **out)
{
    pthread_mutex_lock(&s->lock);
    const bool is_at_end = s->count && index >= s->segments[s->count - 1]->first;
    *out = is_at_end ? s->wal.view : NULL;
    if (*out) (*out)->refs++;
    pthread_mutex_unlock(&s->lock);
    return is_at_end;
}

/* A segment is started before the first frame of a generation, so the directory is listed after the file was read. */
int wal_view_hold(struct store *s, uint64_t index, struct wal_view **out, struct error *err)
{
    if (!view_take(s, index, out) || !store_follows_file(s) || view_matches_file(s, *out, true))
        return 0;
    struct wal_view *old = *out, *v = NULL;
    *out = NULL;
    int rc = wal_view_load(s, &v, err);
    if (!rc && (!old || !v || old->first_crc != v->first_crc)) rc = segments_scan(s, err);
    wal_view_release(old);
    if (rc) {
        wal_view_release(v);
        return rc;
    }
    if (v) v->refs++;
    wal_view_install(s, v);
    *out = v;
    return 0;
}
