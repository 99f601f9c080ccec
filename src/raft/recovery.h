/* What a master with a damaged log needs from the quorum (members/floor.h, history/repair/repair.h). */
#pragma once

#include "store/repair.h"

struct quorum;

/* Connects a master whose log cannot be loaded yet to its peers, so that it can exchange application messages. It
 * neither votes nor stores entries, so the caller may change the log until it calls quorum_start. Reads fail
 * meanwhile. */
int quorum_recover(struct quorum *q, struct error *err);

struct quorum_log {
    struct log_position end;   /* The last entry, even if it is not stored yet. */
    struct log_position floor; /* It is zero unless this master has lost entries. */
    uint64_t led_term;         /* The last term that this process has led, or 0. */
    /* A committed entry that the last leader lacked (members/divergence.h), or 0. */
    uint64_t diverged_index;
    uint64_t barrier_index; /* On a leader, the first entry of its term. */
};
struct quorum_log quorum_log(const struct quorum *q);
/* Declares that no committed entry is beyond this position. It has no effect unless that lowers the floor. */
void quorum_lower_floor(struct quorum *q, struct log_position position);
/* Makes this master write a keyframe now, even without a leader, if it has applied this entry. */
void quorum_request_keyframe(struct quorum *q, uint64_t index);
