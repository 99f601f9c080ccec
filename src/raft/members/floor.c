#include "raft/members/floor.h"

#include "raft/recovery.h"

#include <assert.h>

static int floor_store(struct quorum *q, struct log_position floor, struct error *err)
{
    /* Only the store raises the floor, when it loses entries. */
    assert(log_position_is_before(floor, q->floor));
    int rc = store_floor_set(q->options.disk->store, floor, err);
    if (!rc) q->floor = floor;
    return rc;
}

int floor_start(struct quorum *q, struct error *err)
{
    struct store *s = q->options.disk->store;
    uint64_t term, vote, known = 0;
    int rc = store_floor_get(s, &q->floor, err);
    if (rc || !floor_is_set(q)) return rc;
    /* Raft does not get the entries of an unfinished backfill, so they do not count. */
    const struct log_bounds bounds = store_bounds(s);
    if (!store_backfill_get(s, &known, NULL) && !known &&
        !log_position_is_before((struct log_position){bounds.last_term, bounds.last_index},
                                q->floor))
        return floor_store(q, (struct log_position){0}, err);
    mark(q, MARK_floor_found);
    store_hard_state_get(s, &term, &vote);
    return store_hard_state_set(s, term + 1, 0, err);
}

/* If the file cannot be changed, the floor stays as it is, which is safe. */
void floor_tick(struct quorum *q)
{
    const uint64_t index = libraft_stored_index(q->raft);
    if (!floor_is_set(q) || q->installing ||
        log_position_is_before((struct log_position){libraft_term(q->raft, index), index},
                               q->floor))
        return;
    if (!floor_store(q, (struct log_position){0}, NULL)) mark(q, MARK_floor_reached);
}

void quorum_lower_floor(struct quorum *q, struct log_position position)
{
    if (!q->started || !log_position_is_before(position, q->floor)) return;
    if (!floor_store(q, position, NULL)) mark(q, MARK_floor_lowered);
}

struct quorum_log quorum_log(const struct quorum *q)
{
    const uint64_t index = libraft_last_index(q->raft);
    return (struct quorum_log){.end = {index ? libraft_term(q->raft, index) : 0, index},
                               .floor = q->floor,
                               .led_term = q->led_term,
                               .diverged_index = q->diverged_index,
                               .barrier_index = q->barrier_index};
}
