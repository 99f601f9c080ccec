/* Keeps the file of each chunk (chunk_file.h) up to date. It is replaced as the chunk grows, and gets its texts when
 * the chunk is complete. A log that is shorter than a chunk needs none. */
#include "base/clock.h"
#include "history/index/texts.h"
#include "history/index/vitals.h"
#include "store/room.h"

/* A file may lag behind by LAG_REVISIONS, which each query computes. The RECENT_CHUNKS are written first. */
enum { LAG_REVISIONS = 512, RECENT_CHUNKS = 128, STEP_MS = 150, COSTLY_PAUSE_MS = 600000 };
/* The work waits for the end of a burst, whose writes need the CPU more. A master that is merely busy waits until a
 * chunk is complete, and leaves the texts for later unless it has been busy for LONG_BUSY_MS. */
enum {
    BURST_REVISIONS_PER_MS = 20,
    BUSY_MS_PER_REVISION = 10,
    BUSY_MS = 4000,
    LONG_BUSY_MS = 120000
};
/* Indexing texts doubles the cost of a chunk, so it is postponed while the average load is above this rate. That pass
 * also computes the vitals, so those of the newest HEAVY_CHUNKS are postponed too. A diagnosis that needs them
 * computes them itself. */
enum { TEXTS_REVISIONS_PER_MS = 2, HEAVY_CHUNKS = 8 };
/* Finding the bases of deltas again would cost more than the texts do, so a busy master keeps them this long. */
enum { WARM_MS = 12000 };

struct chunk_sections vitals_sections(struct str ns)
{
    unsigned bucket = chunk_bucket(vitals_namespace(ns));
    return (struct chunk_sections){bucket, ns.n ? bucket + 1 : CHUNK_BUCKETS};
}

/* Adds the revisions up to `last` to those that `f` has. */
static bool vitals_extend(struct past_log *log, uint64_t last, uint64_t epoch, struct texts *texts,
                          struct chunk_file *f)
{
    uint64_t chunk = vitals_chunk_of(last), start = chunk * VITALS_CHUNK_REVISIONS,
             known = start + f->head.revisions;
    struct buf sections[CHUNK_SECTIONS] = {0};
    buf_auto struct buf items = BUF_INIT;
    bool is_good = chunk_file_unpack(f, vitals_sections(STR("")), &items) &&
                   !vitals_compute(log, known + 1, last, texts, &items);
    const struct vitals *v = (const struct vitals *)items.data;
    for (size_t left = items.len / sizeof *v; left--; v++)
        if (v->role != VITALS_IGNORED) buf_append(&sections[chunk_bucket(v->ns)], v, sizeof *v);
    if (texts) texts_finish(texts, sections + CHUNK_BUCKETS);
    chunk_file_pack(f, sections);
    f->head.revisions = (uint32_t)(last - start);
    f->head.has_texts = texts != NULL;
    if (is_good && (last % VITALS_CHUNK_REVISIONS == 0 || last - known >= LAG_REVISIONS))
        chunk_file_write(log, chunk, epoch, f);
    return is_good;
}

bool vitals_get(struct past_log *log, uint64_t chunk, uint64_t end_ms, struct chunk_file *out)
{
    uint64_t epoch = chunk_files_epoch(), end = (chunk + 1) * VITALS_CHUNK_REVISIONS,
             last = end < log->last_revision ? end : log->last_revision;
    chunk_file_read(log, chunk, vitals_sections(STR("")), out);
    if (chunk * VITALS_CHUNK_REVISIONS + out->head.revisions >= last) return true;
    /* Reading a damaged file discards it and raises the epoch. The chunk is then computed from the log alone. */
    if (!out->head.revisions) epoch = chunk_files_epoch();
    return clock_now_ms() < end_ms && vitals_extend(log, last, epoch, NULL, out);
}

/* Writes the file of the next chunk with revisions after *done and up to `goal`. After a failure, queries try again. */
static void vitals_step(struct past_log *log, uint64_t *done, uint64_t goal, bool with_texts)
{
    chunk_file_auto struct chunk_file f = {0};
    uint64_t block = past_index_after(log, NULL, 0, block_of(*done + 1));
    uint64_t chunk = block / CHUNK_BLOCKS, end = (chunk + 1) * VITALS_CHUNK_REVISIONS;
    *done = block == NO_BLOCK || end > goal ? goal : end;
    if (block > block_of(goal)) return;
    if (!with_texts || end > log->last_revision ||
        end - VITALS_CHUNK_REVISIONS + 1 < log->first_revision) {
        vitals_get(log, chunk, UINT64_MAX, &f);
        return;
    }
    chunk_file_read(log, chunk, (struct chunk_sections){0}, &f);
    if (f.head.has_texts) return;
    chunk_file_free(&f);
    vitals_extend(log, end, chunk_files_epoch(), &(struct texts){0}, &f);
}

/* Starts over if files were discarded, or have to be. It also does so every ROUND_MS, because someone may have deleted
 * files, and a failed step is not repeated otherwise. */
static void vitals_check_files(struct vitals_store *s, struct past_log *log)
{
    enum { ROUND_MS = 600000 };
    bool has_moved = s->first_revision != log->first_revision;
    if (has_moved && log->first_revision > 1)
        chunk_files_discard(s->dir, 0, vitals_chunk_of(log->first_revision - 1), NULL);
    if (!has_moved && s->epoch == chunk_files_epoch() && s->seen_ms < s->restart_ms) return;
    uint64_t first = vitals_chunk_of(log->first_revision),
             last = vitals_chunk_of(log->last_revision);
    s->restart_ms = s->seen_ms + ROUND_MS;
    s->epoch = chunk_files_epoch();
    s->first_revision = log->first_revision;
    s->complete = first * VITALS_CHUNK_REVISIONS;
    s->revision = last < first + RECENT_CHUNKS ? s->complete
                                               : (last - RECENT_CHUNKS) * VITALS_CHUNK_REVISIONS;
    log_documents_clear(&log->documents);
}

static bool vitals_catch_up(struct vitals_store *s, struct past_log *log)
{
    uint64_t began_ms = clock_now_ms(), passed_ms = began_ms - s->seen_ms,
             goal = log->last_revision;
    uint64_t added = s->seen_revision && goal > s->seen_revision ? goal - s->seen_revision : 0;
    if (added > passed_ms / BUSY_MS_PER_REVISION) s->busy_until_ms = began_ms + BUSY_MS;
    bool is_busy = began_ms < s->busy_until_ms;
    if (!is_busy) s->busy_since_ms = began_ms;
    if (!is_busy) s->busy_since_revision = goal;
    s->seen_revision = goal;
    s->seen_ms = began_ms;
    if (!log->first_revision || goal < VITALS_CHUNK_REVISIONS) return false;
    vitals_check_files(s, log);
    if (!store_index_may_grow(log->store) ||
        added > LAG_REVISIONS + passed_ms * BURST_REVISIONS_PER_MS || began_ms < s->paused_until_ms)
        return false;
    uint64_t busy_ms = began_ms - s->busy_since_ms;
    bool is_heavy = goal > s->busy_since_revision + busy_ms * TEXTS_REVISIONS_PER_MS;
    bool with_texts = !is_busy || (busy_ms > LONG_BUSY_MS && !is_heavy);
    uint64_t whole = goal - goal % VITALS_CHUNK_REVISIONS, text_goal = with_texts ? whole : 0;
    if (is_busy || s->revision + LAG_REVISIONS > goal) goal = whole;
    uint64_t lag = is_heavy ? HEAVY_CHUNKS * VITALS_CHUNK_REVISIONS : 0;
    goal = goal > lag ? goal - lag : 0;
    if (s->revision >= goal && s->complete >= text_goal) return false;
    if (is_busy && with_texts) s->warm_until_ms = began_ms + WARM_MS;
    while (s->revision < goal || s->complete < text_goal) {
        if (clock_now_ms() >= began_ms + STEP_MS) return true;
        if (s->revision < goal)
            vitals_step(log, &s->revision, goal, with_texts);
        else
            vitals_step(log, &s->complete, text_goal, true);
    }
    /* If the log keeps very little history, every step has to load the whole state from the base keyframe. That is
     * expensive, so the index pauses once it has caught up. */
    if (log_documents_hold_state(&log->documents)) s->paused_until_ms = began_ms + COSTLY_PAUSE_MS;
    return false;
}

bool vitals_work(struct past_log *log)
{
    struct vitals_store *s = past_index_vitals(log->index);
    if (vitals_catch_up(s, log)) return true;
    if (s->seen_ms >= s->warm_until_ms || log_documents_hold_state(&log->documents))
        log_documents_clear(&log->documents);
    return false;
}
