#include "store/integrity/scrub.h"

#include "store/integrity/check.h"
#include "store/keyframe/keyframe_internal.h"
#include "store/marks.h"

#include "base/trace.h"

#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum { STRETCH_BYTES = 1 << 20, ENTRY_BYTES = 128 };

struct scrub {
    struct store *s;
    /* Reads the segment that starts at `first`. It is NULL between segments. */
    struct store_cursor *cursor;
    uint64_t first, end; /* The first indexes of the current segment and of the next one. */
    uint64_t at;         /* The index of the next entry to read. */
    /* The segment is the newest one, and `end` is the entry after the committed ones. */
    bool is_newest;
    struct scrub_position position;
    struct scrub_pass *pass; /* The pass in `position` to which the current step belongs. */
    struct error unread;     /* Why the current round could not check a file. */
    struct scrub_report report;
};

struct scrub *scrub_new(struct store *s)
{
    struct scrub *c = mem_new(struct scrub);
    c->s = s;
    return c;
}

void scrub_free(struct scrub *c)
{
    if (!c) return;
    store_cursor_close(c->cursor);
    mem_free(c);
}

const struct scrub_report *scrub_report(const struct scrub *c)
{
    return &c->report;
}

const struct scrub_position *scrub_position(const struct scrub *c)
{
    return &c->position;
}

void scrub_resume(struct scrub *c, const struct scrub_position *position)
{
    assert(!c->cursor);
    c->position = *position;
}

bool scrub_is_within_file(const struct scrub *c)
{
    return c->cursor;
}

static bool scrub_is_in_round(const struct scrub *c)
{
    return c->pass == &c->position.round;
}

static void scrub_skipped(struct scrub *c, int rc, const struct error *err)
{
    if (c->unread.code) return;
    error_set(&c->unread, rc, "%s", err->text);
    if (strcmp(c->report.last.unread.text, err->text) != 0)
        trace_warn("scrub", "not checked: %s", err->text);
    c->report.last.unread = c->unread;
}

/* Notes damage. A file that was deleted in the meantime or cannot be read right now does not count as damaged, but a
 * repair may be able to replace a bad sector too. */
static void scrub_found(struct scrub *c, int rc, const struct error *err, enum damage_place place,
                        uint64_t number)
{
    if (rc >= 0 || rc == E_NOTFOUND || rc == E_GONE) return;
    if (rc == E_IO) store_note_damage(c->s, place, number, err);
    if (rc != E_CORRUPT) {
        scrub_skipped(c, rc, err);
        return;
    }
    store_mark(place == DAMAGE_KEYFRAME ? STORE_MARK_scrub_keyframe : STORE_MARK_scrub_segment);
    store_note_damage(c->s, place, number, err);
}

/* Selects the next segment of the pass. The pages of an old one are marked for a new check. Unless it is open, it is
 * also evicted from the page cache so that it is read from the disk. Returns false if no segment is left. */
static bool scrub_choose(struct scrub *c)
{
    struct store *s = c->s;
    bool found = false;
    pthread_mutex_lock(&s->lock);
    uint64_t committed = s->committed < s->bounds.last_index ? s->committed : s->bounds.last_index;
    /* The newest segment has not been checked whole, whatever a position from before a truncation says. */
    if (s->count && c->position.new_files.segment > s->segments[s->count - 1]->first)
        c->position.new_files.segment = s->segments[s->count - 1]->first;
    for (size_t i = 0; !found && i + !scrub_is_in_round(c) < s->count; i++) {
        struct segment *seg = s->segments[i];
        if (seg->first < c->pass->segment) continue;
        c->pass->follows_good &= seg->first == c->pass->segment;
        c->first = c->at = seg->first;
        c->is_newest = i + 1 == s->count;
        c->end = c->is_newest ? committed + 1 : s->segments[i + 1]->first;
        found = true;
        if (c->is_newest) break;
        seg->unchecked = true;
        int fd = seg->env ? -1 : open(seg->path, O_RDONLY | O_CLOEXEC);
        if (fd >= 0) posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
        if (fd >= 0) close(fd);
    }
    pthread_mutex_unlock(&s->lock);
    return found;
}

static uint64_t segment_size(const struct segment *seg)
{
    struct stat st;
    return stat(seg->path, &st) ? 0 : (uint64_t)st.st_size;
}

/* Checks that the segment that starts at `first` continues where the previous segment ends. */
static int scrub_joint(struct scrub *c, uint64_t first, struct error *err)
{
    struct reader r;
    struct record_base end = {0};
    int rc = reader_begin(c->s, first - 1, &r, err);
    if (rc) return rc;
    rc = reader_point(&r, first - 1, &end, err);
    reader_end(&r);
    if (rc || (rc = reader_begin(c->s, first, &r, err))) return rc;
    rc = check_segment_boundary(r.seg, &end, &r.base, err);
    reader_end(&r);
    if (rc) log_note_damage(c->s, first - 1, err); /* Either segment may be the wrong one. */
    return rc;
}

/* Returns false if the segment is no longer an old segment with the same bounds, as after a truncation. */
static bool scrub_is_current(struct scrub *c)
{
    struct store *s = c->s;
    bool current = false;
    pthread_mutex_lock(&s->lock);
    for (size_t i = 0; !current && i + 1 < s->count; i++)
        current = s->segments[i]->first == c->first && s->segments[i + 1]->first == c->end;
    pthread_mutex_unlock(&s->lock);
    return current;
}

static void scrub_pass_segment(struct scrub_pass *pass, uint64_t next, int rc)
{
    pass->segment = next;
    pass->follows_good = !rc;
}

static void scrub_leave(struct scrub *c, int rc, const struct error *err)
{
    struct scrub_position *p = &c->position;
    if (!c->is_newest && !scrub_is_current(c))
        store_mark(STORE_MARK_scrub_gave_way);
    else
        scrub_found(c, rc, err, DAMAGE_SEGMENT, c->first);
    store_cursor_close(c->cursor);
    c->cursor = NULL;
    if (!c->is_newest && c->end > p->new_files.segment)
        scrub_pass_segment(&p->new_files, c->end, rc);
    if (!scrub_is_in_round(c)) return;
    p->segments += !c->is_newest;
    scrub_pass_segment(&p->round, c->is_newest ? UINT64_MAX : c->end, rc);
}

/* Starts on the selected segment and returns the number of bytes read. segment_hold checks the pages, because
 * scrub_choose has set `unchecked`. Only after that check may LMDB read the boundary with the previous segment and the
 * records. A compressed file is read again, because its open handle has the table and some blocks in memory. */
static uint64_t scrub_enter(struct scrub *c)
{
    struct segment *seg;
    struct error err = {0};
    uint64_t bytes = 1;
    int rc = segment_hold(c->s, c->first, &seg, &err);
    if (!rc) {
        if (!c->is_newest) bytes += segment_size(seg);
        if (seg->blocks) rc = check_segment_file(seg, &err);
        /* A salvage may find every record, although the file that other programs read is damaged. */
        if (seg->salvage) store_note_damage(c->s, DAMAGE_SEGMENT, c->first, NULL);
        segment_release(c->s, seg);
        if (!rc && c->pass->follows_good) rc = scrub_joint(c, c->first, &err);
        if (rc == E_GONE) rc = 0; /* The previous segment was dropped. */
    }
    if (!rc) rc = store_cursor_open(c->s, c->first, &c->cursor, &err);
    if (rc) scrub_leave(c, rc, &err);
    return bytes;
}

static uint64_t scrub_records(struct scrub *c)
{
    struct record r;
    struct error err = {0};
    uint64_t bytes = 1;
    int rc = 0;
    while (!rc && c->at < c->end && bytes < STRETCH_BYTES) {
        rc = store_cursor_next(c->cursor, &r, &err);
        if (rc) break;
        bytes += r.payload.n + ENTRY_BYTES;
        c->at = r.index + 1;
    }
    store_cursor_release_buffer(c->cursor);
    if (!rc && c->at < c->end) return bytes;
    scrub_leave(c, rc, &err);
    return bytes;
}

/* Checks the next keyframe. Returns the number of bytes read, or 0 if no keyframe is left. */
static uint64_t scrub_keyframe(struct scrub *c)
{
    uint64_t *revisions = NULL;
    struct error err = {0};
    size_t n = 0, i = 0;
    struct stat st;
    int rc = files_numbers(c->s->keyframe_dir, ".mdb", &revisions, &n, &err);
    if (rc) {
        scrub_skipped(c, rc, &err);
        return 0;
    }
    struct scrub_position *p = &c->position;
    if (!n || p->new_files.keyframe > revisions[n - 1] + 1)
        p->new_files.keyframe = n ? revisions[n - 1] : 0;
    while (i < n && revisions[i] < c->pass->keyframe) i++;
    uint64_t revision = i < n ? revisions[i] : 0;
    mem_free(revisions);
    if (i == n) return 0;
    mem_auto char *path = keyframe_path(c->s, revision);
    rc = keyframe_file_check(path, &err);
    scrub_found(c, rc, &err, DAMAGE_KEYFRAME, revision);
    p->keyframes += scrub_is_in_round(c);
    c->pass->keyframe = revision + 1;
    if (revision >= p->new_files.keyframe) p->new_files.keyframe = revision + 1;
    return 1 + (stat(path, &st) ? 0 : (uint64_t)st.st_size);
}

static uint64_t scrub_advance(struct scrub *c, struct scrub_pass *pass)
{
    assert(!c->cursor || c->pass == pass);
    c->pass = pass;
    if (c->cursor) return scrub_records(c);
    if (scrub_choose(c)) return scrub_enter(c);
    if (scrub_is_in_round(c)) pass->segment = UINT64_MAX;
    return scrub_keyframe(c);
}

uint64_t scrub_step_new(struct scrub *c)
{
    return scrub_advance(c, &c->position.new_files);
}

uint64_t scrub_step(struct scrub *c)
{
    struct scrub_position *p = &c->position;
    uint64_t bytes = scrub_advance(c, &p->round);
    if (bytes) return bytes;
    c->report.rounds++;
    c->report.last = (struct scrub_round){p->segments, p->keyframes, c->unread};
    c->unread = (struct error){0};
    *p = (struct scrub_position){.new_files = p->new_files};
    return 0;
}

/* If the keyframes cannot be listed, the step that reaches them reports it. */
uint64_t scrub_files_left(struct scrub *c)
{
    struct store *s = c->s;
    mem_auto uint64_t *revisions = NULL;
    uint64_t left = 0;
    size_t n = 0;
    if (!files_numbers(s->keyframe_dir, ".mdb", &revisions, &n, NULL))
        for (size_t i = 0; i < n; i++) left += revisions[i] >= c->position.round.keyframe;
    pthread_mutex_lock(&s->lock);
    for (size_t i = 0; i < s->count; i++)
        left += s->segments[i]->first >= c->position.round.segment;
    pthread_mutex_unlock(&s->lock);
    return left;
}
