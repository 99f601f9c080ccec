/* Collects the postings (index_file.h) of one part of the log's search index. */
#pragma once

#include "history/index/index_file.h"
#include "history/index/past_index.h"
#include "history/replay/caller_finder.h"

enum { POSTINGS_SLOT_BITS = 14 };
static inline size_t postings_slot(uint64_t hash)
{
    return hash >> (64 - POSTINGS_SLOT_BITS);
}

struct postings {
    uint64_t *items;
    size_t count, cap;
    size_t sorted; /* The number of items in finished blocks; each block is sorted. */
    size_t ends[PART_BLOCKS], blocks; /* The sorted blocks' end positions, and their number. */
    /* For each postings_slot, one bit for every 8 sorted blocks, which is set if they have such a hash. */
    uint64_t places[1 << POSTINGS_SLOT_BITS];
    /* The positions of recent items, by hash. They keep most duplicates from being added and sorted. */
    uint32_t recent[1024];
    uint64_t block, slice; /* Where the current event is. The slice is a bit. */
    uint64_t revision;     /* The last indexed revision. Events up to it are not indexed again. */
    struct caller_finder callers;
    uint64_t caller; /* The revision of the last caller looked up, whose user is cached. */
    past_term caller_user;
    bool caller_is_person;
    /* The range of earlier parts with changes that this part attributes to other users. It excludes its end. */
    uint64_t outdated_first, outdated_end;
};

/* These index one event, as the callbacks of past_log_scan whose context is a struct postings. */
bool postings_add_event(void *ctx, const struct txn *txn, uint64_t revision, const struct event *e);
entry_event_fn postings_add_status;
/* Sorts the block's postings and removes duplicates, since its events mostly share their users and kinds. */
void postings_end_block(struct postings *p);
