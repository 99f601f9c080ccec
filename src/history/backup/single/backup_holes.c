/* Writes the entries after a hole, and keeps track of the keyframes that make the states after holes known. */
#include "history/backup/single/backup_internal.h"

#include "base/mem.h"
#include "raft/wire/wire.h"
#include "store/log/record.h"

#include <inttypes.h>

int backup_writer_announce_hole(struct backup_writer *w, const struct wire *f, struct error *err)
{
    const uint64_t before = w->hole_count ? w->holes[w->hole_count - 1].entries.last
                                          : store_bounds(w->store).last_index;
    if (w->keyframe || w->hole_count == LOG_HOLES_MAX || f->log.after < before ||
        f->log.after >= f->log.last || f->log.last >= w->info.index)
        return error_set(err, E_CORRUPT, "the lost entries of the backup came out of order");
    struct backup_hole *hole = &w->holes[w->hole_count++];
    *hole = (struct backup_hole){.entries = {f->log.after + 1, f->log.last}};
    memcpy(&hole->chain, f->log.chain.p, sizeof hole->chain);
    w->keyframe_size = w->keyframe_bytes = 0;
    return 0;
}

void backup_writer_note_later_keyframe(struct backup_writer *w, const struct keyframe_meta *meta)
{
    for (struct backup_hole *h = w->holes; h < w->holes + w->hole_count; h++)
        if (!h->keyframe.index && h->entries.last <= meta->index)
            h->keyframe = (struct keyframe_place){.revision = meta->revision, .index = meta->index};
}

static const struct backup_hole *hole_before(const struct backup_writer *w, uint64_t index)
{
    const uint64_t next = store_bounds(w->store).last_index + 1;
    for (const struct backup_hole *h = w->holes; h < w->holes + w->hole_count; h++)
        if (h->entries.first == next && h->entries.last + 1 == index && h->keyframe.index) return h;
    return NULL;
}

bool backup_writer_continues_at(const struct backup_writer *w, uint64_t index)
{
    return index == store_bounds(w->store).last_index + 1 || hole_before(w, index);
}

/* The hole gets a sealed segment, as after a repair, because opening a directory checks all of its newest one. */
int backup_writer_pass_hole(struct backup_writer *w, const struct record *records, size_t count,
                            struct error *err)
{
    const struct backup_hole *hole = hole_before(w, records->index);
    mem_auto struct chain_link *links = mem_alloc(count * sizeof *links);
    for (size_t i = 0; i < count; i++)
        links[i] =
            (struct chain_link){.record = records[i], .previous = hole->chain, .follows = i > 0};
    record_chains(links, count);
    int rc = store_roll(w->store, err);
    const struct log_patch patch = {.scope = {hole->entries.first, records[count - 1].index},
                                    .links = links,
                                    .count = count,
                                    .generation = store_generation(w->store)};
    if (!rc) rc = store_patch(w->store, &patch, err);
    if (!rc) rc = store_roll(w->store, err);
    return rc ? rc : store_holes_set(w->store, patch.scope, &hole->entries, 1, true, err);
}

uint64_t backup_writer_last_usable_revision(const struct backup_writer *w, bool *is_known)
{
    const uint64_t last = store_bounds(w->store).last_index;
    *is_known = true;
    for (const struct backup_hole *h = w->holes; h < w->holes + w->hole_count; h++) {
        if (h->keyframe.index <= last) continue;
        *is_known = last < h->entries.first;
        return h->keyframe.revision - 1;
    }
    return UINT64_MAX;
}

int backup_writer_forget_later_holes(struct backup_writer *w, struct error *err)
{
    const uint64_t last = store_bounds(w->store).last_index;
    for (; w->hole_count && w->holes[w->hole_count - 1].keyframe.index > last; w->hole_count--) {
        const struct backup_hole *h = &w->holes[w->hole_count - 1];
        if (h->entries.first <= last)
            return error_set(err, E_GONE,
                             "no copy is left of log entry %" PRIu64 ", so the states after it are "
                             "unknown before revision %" PRIu64 "; choose another --at",
                             h->entries.first, h->keyframe.revision);
        keyframe_discard(w->store, h->keyframe.revision);
    }
    return 0;
}
