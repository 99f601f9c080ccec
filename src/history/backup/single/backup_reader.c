#include "history/backup/single/backup_reader.h"

#include "base/mem.h"
#include "proto/log/listed_doc.h"
#include "raft/wire/compressed_frame.h"
#include "store/keyframe/keyframe.h"
#include "store/repair.h"

#include <endian.h>
#include <inttypes.h>

enum { PIECE_BYTES = 256 << 10, COMPRESSED_PIECE_BYTES = 2 << 20 };

struct backup_reader {
    struct store *store;
    struct backup_info info;
    /* The keyframe to send, or NULL if there is none or it has been sent. */
    struct keyframe *keyframe;
    uint64_t offset, size; /* The read position in the keyframe's file, and the file's size. */
    struct store_cursor *cursor;
    uint64_t next; /* The index of the next entry to send. */
    bool begun, compresses, skips_history;
    /* The holes among the entries to send, of which the first `announced` have been announced. */
    struct reader_hole {
        struct log_range entries;
        struct digest chain;
        struct keyframe *keyframe; /* It is NULL if the next hole has the same one. */
    } holes[LOG_HOLES_MAX];
    unsigned hole_count, announced;
};

/* Chooses the state that precedes the first entry sent. This is the newest keyframe at or before `since`, or failing
 * that, the oldest keyframe from which the log continues. If the log starts at entry 1, that fallback is not needed.
 * The backup begins after the entry `lost`. */
static int reader_pick_keyframe(struct backup_reader *r, uint64_t since, uint64_t lost,
                                struct error *err)
{
    uint64_t first = store_bounds(r->store).first_index, at_most = UINT64_MAX;
    if (lost) first = lost + 1;
    bool whole = first == 1, found = false;
    while (!found && !(whole && !since)) {
        struct keyframe *k;
        int rc = keyframe_open(r->store, at_most, &k, err);
        if (rc && (r->keyframe || whole)) break;
        if (rc)
            return error_wrap(
                err, rc, "the start of the log was compacted, and no intact snapshot covers it");
        const struct keyframe_meta meta = *keyframe_meta(k);
        bool usable = meta.index + 1 >= first && meta.index <= r->info.index;
        if (usable) keyframe_close(r->keyframe);
        if (usable)
            r->keyframe = k;
        else
            keyframe_close(k);
        found = usable && since && meta.revision <= since;
        if (meta.index + 1 < first || !meta.revision) break;
        at_most = meta.revision - 1;
    }
    if (found || !whole) return 0;
    keyframe_close(r->keyframe);
    r->keyframe = NULL;
    return 0;
}

static void reader_close_keyframes(struct backup_reader *r)
{
    keyframe_close(r->keyframe);
    r->keyframe = NULL;
    while (r->hole_count) keyframe_close(r->holes[--r->hole_count].keyframe);
}

/* Lists the final holes after the first keyframe. Returns false unless entries lie on both sides of each, and the
 * backup reaches its keyframe. */
static bool reader_find_holes(struct backup_reader *r)
{
    struct log_holes holes;
    uint64_t last = r->keyframe ? keyframe_meta(r->keyframe)->index : 0;
    store_holes_get(r->store, &holes);
    for (const struct log_hole *h = holes.items; h < holes.items + holes.count; h++) {
        if (!h->is_final || h->entries.last <= last) continue;
        /* Holes in neighboring segments can touch each other. */
        const bool extends = r->hole_count && h->entries.first == last + 1;
        if (!extends && h->entries.first <= last + 1) return false;
        if (!extends) r->holes[r->hole_count++] = (struct reader_hole){.entries = h->entries};
        last = r->holes[r->hole_count - 1].entries.last = h->entries.last;
    }
    for (unsigned i = 0; i < r->hole_count; i++) {
        struct reader_hole *h = &r->holes[i];
        if (h->entries.last >= r->info.index ||
            store_chain_after(r->store, h->entries.last, &h->chain, NULL) ||
            keyframe_find_from(r->store, h->entries.last, &h->keyframe, NULL) ||
            keyframe_meta(h->keyframe)->index > r->info.index)
            return false;
        if (i + 1 == r->hole_count || keyframe_meta(h->keyframe)->index < h[1].entries.last)
            continue;
        keyframe_close(h->keyframe);
        h->keyframe = NULL;
    }
    return true;
}

static int reader_begin(struct backup_reader *r, uint64_t since, bool has_holes, struct error *err)
{
    const uint64_t lost = store_lost_until(r->store);
    if (has_holes && lost && !reader_pick_keyframe(r, since, 0, NULL) && reader_find_holes(r))
        return 0;
    reader_close_keyframes(r);
    r->skips_history = lost && !since;
    return reader_pick_keyframe(r, since, lost, err);
}

static int reader_open(struct backup_reader **out, struct store *s, const struct backup_info *info,
                       uint64_t since, bool has_holes, struct error *err)
{
    struct backup_reader *r = mem_new(struct backup_reader);
    r->store = s;
    r->info = *info;
    bool beyond = info->index > store_bounds(s).last_index;
    int rc = beyond ? 0 : store_term_at(s, info->index, &r->info.term, err);
    if (!rc && !beyond) rc = store_chain_at(s, info->index, &r->info.chain, err);
    if (!rc) rc = reader_begin(r, beyond ? UINT64_MAX : since, has_holes, err);
    r->next = r->keyframe ? keyframe_meta(r->keyframe)->index + 1 : 1;
    if (!rc && r->next <= info->index) rc = store_cursor_open(s, r->next, &r->cursor, err);
    if (rc)
        backup_reader_close(r);
    else
        *out = r;
    return rc;
}

int backup_reader_open(struct backup_reader **out, struct store *s, const struct backup_info *info,
                       uint64_t since, struct error *err)
{
    return reader_open(out, s, info, since, false, err);
}

int backup_reader_open_with_holes(struct backup_reader **out, struct store *s,
                                  const struct backup_info *info, uint64_t since, struct error *err)
{
    return reader_open(out, s, info, since, true, err);
}

bool backup_reader_skips_history(const struct backup_reader *r)
{
    return r->skips_history;
}

void backup_reader_compress(struct backup_reader *r)
{
    r->compresses = true;
}

const struct backup_info *backup_reader_info(const struct backup_reader *r)
{
    return &r->info;
}

const struct keyframe_meta *backup_reader_start(const struct backup_reader *r)
{
    return r->keyframe ? keyframe_meta(r->keyframe) : NULL;
}

static int reader_chunk(struct backup_reader *r, size_t n, struct buf *out, struct error *err)
{
    mem_auto char *bytes = mem_alloc(n);
    struct wire w = {.type = WIRE_CHUNK};
    int rc = r->offset ? 0 : keyframe_file_size(r->keyframe, &r->size, err);
    if (!rc) rc = keyframe_file_read(r->keyframe, r->offset, bytes, n, &w.chunk.bytes.n, err);
    if (!rc && !w.chunk.bytes.n) rc = error_set(err, E_CORRUPT, "a snapshot is truncated");
    if (rc) return rc;
    w.chunk.bytes.p = bytes;
    w.chunk.stream = r->size;
    w.chunk.offset = r->offset;
    wire_write(out, &w);
    r->offset += w.chunk.bytes.n;
    if (r->offset < r->size) return 0;
    keyframe_close(r->keyframe);
    r->keyframe = NULL;
    return 0;
}

static void reader_announce_hole(struct backup_reader *r, struct buf *out)
{
    struct reader_hole *h = &r->holes[r->announced++];
    struct wire w = {.type = WIRE_FETCH};
    w.log.after = h->entries.first - 1;
    w.log.last = h->entries.last;
    w.log.chain = (struct str){(const char *)&h->chain, sizeof h->chain};
    wire_write(out, &w);
    r->keyframe = h->keyframe;
    r->offset = 0;
    h->keyframe = NULL;
}

int backup_put_records(struct store_cursor *cursor, uint64_t *next, uint64_t last, size_t bytes,
                       size_t expanded_max, struct buf *out, struct error *err)
{
    buf_auto struct buf records = BUF_INIT;
    size_t begin = mp_begin(&records), expanded = 0;
    uint64_t first = *next;
    uint32_t count = 0;
    while (*next <= last && records.len < bytes && count < WIRE_ENTRIES_MAX &&
           expanded <= expanded_max) {
        struct record record;
        int rc = store_cursor_next(cursor, &record, err);
        const uint64_t lost = rc == E_CORRUPT ? store_cursor_loss(cursor).last : 0;
        if (lost && count) break;
        if (lost) {
            store_cursor_skip(cursor);
            first = *next = lost + 1;
            continue;
        }
        if (rc == E_NOTFOUND)
            rc = error_set(err, E_CORRUPT, "the log ends before entry %" PRIu64, last);
        if (rc) return rc;
        wire_put_record(&records, &record);
        if (expanded_max) expanded += entry_expanded_size(record.payload);
        ++*next;
        count++;
    }
    mp_end_array(&records, begin, count);
    struct wire w = {.type = WIRE_RECORDS};
    w.log.after = first - 1;
    w.log.verdict = RECORDS_FOLLOW;
    w.log.records = mp_read_buf(&records);
    wire_write(out, &w);
    return 0;
}

static int reader_piece(struct backup_reader *r, size_t bytes, struct buf *out, struct error *err)
{
    if (r->keyframe) return reader_chunk(r, bytes, out, err);
    if (r->announced == r->hole_count)
        return backup_put_records(r->cursor, &r->next, r->info.index, bytes, 0, out, err);
    reader_announce_hole(r, out);
    return 0;
}

static int reader_compressed_piece(struct backup_reader *r, struct buf *out, struct error *err)
{
    buf_auto struct buf frame = BUF_INIT;
    int rc = reader_piece(r, COMPRESSED_PIECE_BYTES, &frame, err);
    if (rc) return rc;
    frame_compress(&frame);
    buf_append(out, frame.data, frame.len);
    return 0;
}

int backup_reader_next(struct backup_reader *r, struct buf *out, struct error *err)
{
    size_t begin = out->len;
    uint32_t length = 0;
    int rc = 0;
    if (r->begun && !r->keyframe && r->next > r->info.index) return E_NOTFOUND;
    buf_append(out, &length, sizeof length);
    if (!r->begun)
        backup_info_write(&r->info, out);
    else
        rc = r->compresses ? reader_compressed_piece(r, out, err)
                           : reader_piece(r, PIECE_BYTES, out, err);
    r->begun = true;
    length = htole32((uint32_t)(out->len - begin - sizeof length));
    memcpy(out->data + begin, &length, sizeof length);
    if (rc) out->len = begin;
    return rc;
}

uint64_t backup_reader_next_index(const struct backup_reader *r)
{
    return r->begun && !r->keyframe && r->announced == r->hole_count ? r->next : 0;
}

void backup_reader_close(struct backup_reader *r)
{
    if (!r) return;
    reader_close_keyframes(r);
    if (r->cursor) store_cursor_close(r->cursor);
    mem_free(r);
}
