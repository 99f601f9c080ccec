/* Says which revisions and objects are lost (loss.h). */
#include "history/repair/loss.h"

#include "base/mem.h"
#include "history/index/chunk_file.h"
#include "history/repair/copy.h"
#include "history/repair/loss_objects.h"
#include "raft/wire/wire.h"
#include "store/keyframe/keyframe.h"
#include "store/log/record.h"

#include <inttypes.h>
#include <stdio.h>

uint64_t loss_revision_before(struct store *s, uint64_t index)
{
    struct keyframe_place base = {0};
    const uint64_t first = store_bounds(s).first_index;
    while (index > first) {
        struct log_run run = {0};
        struct entry_head head;
        if (store_read_backward(s, (struct log_range){first, index - 1}, 0, &run, NULL))
            run.count = 0;
        const struct record *r = run.count ? &run.links[run.count - 1].record : NULL;
        bool has_events = r && r->first_revision && !entry_peek(r->payload, &head, NULL);
        index = r ? r->index : first;
        log_run_free(&run);
        if (has_events) return head.first_revision + head.event_count - 1;
    }
    return keyframe_find_base(s, &base, NULL) || base.index >= first ? 0 : base.revision;
}

/* Returns 0 if neither a later entry nor a keyframe shows it. */
static uint64_t last_revision_of(struct store *s, struct log_range hole)
{
    struct store_cursor *c;
    struct keyframe *k;
    struct record r = {0};
    if (!store_cursor_open(s, hole.last + 1, &c, NULL)) {
        int rc;
        while (((rc = store_cursor_next(c, &r, NULL)) == E_CORRUPT || !rc) && !r.first_revision)
            if (rc) store_cursor_skip(c);
        store_cursor_close(c);
        if (!rc) return r.first_revision - 1;
    }
    if (keyframe_find_from(s, hole.last, &k, NULL)) return 0;
    const uint64_t revision = keyframe_meta(k)->revision;
    keyframe_close(k);
    return revision;
}

int loss_discard_texts(struct store *s, struct log_range hole, struct error *err)
{
    mem_auto char *dir = mem_printf("%s/past-index", store_dir(s));
    const uint64_t last = last_revision_of(s, hole);
    return chunk_files_discard(dir, vitals_chunk_of(loss_revision_before(s, hole.first) + 1),
                               last ? vitals_chunk_of(last) : UINT64_MAX, err);
}

static void put_range(struct buf *out, const char *one, const char *many, uint64_t first,
                      uint64_t last)
{
    if (first == last)
        buf_printf(out, "%s %" PRIu64, one, first);
    else
        buf_printf(out, "%s %" PRIu64 " to %" PRIu64, many, first, last);
}

static void put_hole(struct store *s, struct log_range hole, struct buf *out)
{
    const uint64_t first = loss_revision_before(s, hole.first) + 1,
                   last = last_revision_of(s, hole);
    if (!last)
        buf_printf(out, "the revisions from %" PRIu64 " on (", first);
    else if (first <= last)
        put_range(out, "revision", "revisions", first, last), buf_puts(out, " (");
    put_range(out, "log entry", "log entries", hole.first, hole.last);
    buf_puts(out, !last || first <= last ? ")" : " (without changes)");
}

/* Appends as many of the lines as fit into about `room` bytes. */
static void put_some_objects(struct str lines, size_t count, size_t room, struct buf *out)
{
    const size_t begin = out->len;
    size_t shown = 0;
    for (struct str line; shown < count && str_split(&lines, '\n', &line); shown++) {
        if (shown && out->len - begin + line.n > room) break;
        buf_printf(out, "%s%.*s", shown ? ", " : "", (int)(line.n < room ? line.n : room), line.p);
    }
    if (shown < count) buf_printf(out, " and %zu more", count - shown);
}

uint64_t loss_count_revisions(struct store *s, struct log_range hole)
{
    const uint64_t before = loss_revision_before(s, hole.first), last = last_revision_of(s, hole);
    return !last ? UINT64_MAX : last > before ? last - before : 0;
}

void loss_put_revisions(struct store *s, const struct log_range *holes, size_t count,
                        struct buf *out)
{
    enum { HOLES_SHOWN = 2 };
    buf_puts(out, "no copy is left of ");
    for (size_t i = 0; i < count && i < HOLES_SHOWN; i++) {
        if (i) buf_puts(out, " and ");
        put_hole(s, holes[i], out);
    }
    if (count > HOLES_SHOWN) buf_printf(out, " and %zu more ranges", count - HOLES_SHOWN);
}

void loss_put_summary(struct store *s, const struct log_range *holes, size_t count, struct buf *out)
{
    enum { OBJECTS_ROOM = 120 };
    struct lost_objects known;
    buf_auto struct buf lines = BUF_INIT;
    loss_put_revisions(s, holes, count, out);
    lost_objects_load(&known, s);
    size_t objects = lost_objects_list(&known, holes, count, &lines);
    lost_objects_close(&known, s);
    if (objects) buf_puts(out, ", with changes of ");
    put_some_objects(buf_str(&lines), objects, OBJECTS_ROOM, out);
}

void loss_report(struct store *s, struct log_range hole, store_report_fn *report, void *ctx)
{
    struct lost_objects known;
    buf_auto struct buf text = BUF_INIT, lines = BUF_INIT;
    buf_puts(&text, "this log lacks ");
    put_hole(s, hole, &text);
    report(ctx, true, text.data);
    lost_objects_load(&known, s);
    lost_objects_add_damaged(&known, s, hole, NULL);
    lost_objects_list(&known, &hole, 1, &lines);
    buf_free(&known.lines);
    for (struct str rest = buf_str(&lines), line; str_split(&rest, '\n', &line) && line.n;) {
        buf_clear(&text);
        buf_printf(&text, "a lost change is of %.*s", STR_ARGS(line));
        report(ctx, true, text.data);
    }
}

void loss_put_end(const struct lost_end *lost, struct buf *out)
{
    buf_printf(out, "no copy is left of the changes that followed revision %" PRIu64 " (",
               lost->after_revision);
    put_range(out, "log entry", "log entries", lost->first_index, lost->last_index);
    buf_printf(out, ")%s%.*s", lost->objects[0] ? ", with changes of " : "", LOSS_OBJECTS_TEXT,
               lost->objects);
}

void loss_name_damaged(struct store *s, struct log_range entries, char out[LOSS_OBJECTS_TEXT])
{
    enum { COUNT_ROOM = 40 };
    struct lost_objects named = {0};
    buf_auto struct buf lines = BUF_INIT, text = BUF_INIT;
    lost_objects_add_damaged(&named, s, entries, NULL);
    size_t count = lost_objects_list(&named, &entries, 1, &lines);
    put_some_objects(buf_str(&lines), count, LOSS_OBJECTS_TEXT - COUNT_ROOM, &text);
    snprintf(out, LOSS_OBJECTS_TEXT, "%s", str_not_null(text.data));
    buf_free(&named.lines);
}

void loss_describe_gap(struct store *s, struct error *out)
{
    struct keyframe *k;
    const uint64_t first = store_bounds(s).first_index;
    if (keyframe_find_from(s, first - 1, &k, NULL)) {
        error_set(out, E_CORRUPT,
                  "the log begins at entry %" PRIu64 ", but the state before it is missing", first);
        return;
    }
    error_set(out, E_CORRUPT,
              "the history before revision %" PRIu64
              " is missing, but the log has no record that it was dropped",
              keyframe_meta(k)->revision);
    keyframe_close(k);
}

/* The hash chain of a fork starts from its cluster ID (history/sandbox/fork). */
static bool begins_as_fork(struct store *s)
{
    struct store_identity identity;
    struct digest chain;
    if (store_identity_get(s, &identity, NULL) ||
        store_chain_at(s, store_bounds(s).first_index - 1, &chain, NULL))
        return false;
    const struct digest_part id = {identity.cluster, strlen(identity.cluster)};
    const struct digest seed = digest_of_parts(&id, 1);
    return digest_equal(&chain, &seed);
}

/* A restore replaces all masters and then skips revisions with an entry that has no events. */
int loss_find_restore(struct store *s, int64_t since_ms, struct error *err)
{
    struct store_cursor *c;
    struct record r;
    struct entry_head head;
    if (!since_ms && begins_as_fork(s)) return 0;
    int rc = store_cursor_open(s, store_bounds(s).first_index, &c, err);
    if (rc) return rc;
    store_cursor_use_large_batches(c);
    for (bool has_replaced = false;; has_replaced = !rc && r.type == RECORD_REPLACEMENT) {
        rc = store_cursor_next(c, &r, err);
        if (rc == E_CORRUPT) store_cursor_skip(c);
        if (rc && rc != E_CORRUPT) break;
        if (!rc && has_replaced && r.first_revision && r.time_ms >= since_ms &&
            !entry_peek(r.payload, &head, NULL) && !head.event_count)
            break;
    }
    store_cursor_close(c);
    return rc;
}

int loss_check_beginning(struct store *s, struct error *err)
{
    struct copy_status own = {0};
    struct error gap = {0};
    int rc = copy_describe_beginning(s, &own, err);
    if (rc || own.is_whole) return rc;
    rc = own.base_index + 1 == store_bounds(s).first_index ? loss_find_restore(s, 0, err)
                                                           : E_NOTFOUND;
    if (rc != E_NOTFOUND) return rc;
    loss_describe_gap(s, &gap);
    return error_set(err, E_CORRUPT, "%s", gap.text);
}
