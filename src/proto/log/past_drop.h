/* Encodes the leader's decision to drop the oldest part of the log (--keep-past), which is the body of a PastDropped
 * event. Every master applies the decision to its own files (history/retention). This file does no I/O.
 *
 * A base keyframe replaces the dropped entries. It holds the state after the last of them, and the changes that are
 * kept longer than the rest (kept_change.h). */
#pragma once

#include "base/error.h"
#include "proto/object/doc.h"

#define KEPT_PEOPLE "people"

enum { KEEP_PAST_TEXT = 256, KEPT_RULES_MAX = 16 };

struct kept_rule {
    /* Selects the changes to keep. It is KEPT_PEOPLE for changes made by people, or the key of a kind. */
    char what[KEEP_PAST_TEXT];
    /* The selected changes are kept from this time onward. 0 keeps all of them. */
    int64_t since_ms;
};

struct past_drop {
    /* The value of --keep-past that the masters were running with. */
    char policy[KEEP_PAST_TEXT];
    /* The last revision that is dropped, which is always the end of an entry. */
    uint64_t revision;
    int64_t time_ms; /* The time of the last dropped entry. */
    /* The state digest at `revision`. It lets the log's hash chain authenticate the base keyframe. */
    struct digest state;
    /* The size limit that the rules were shortened to meet, or 0 if the kept changes have no limit. */
    uint64_t kept_bytes;
    struct kept_rule rules[KEPT_RULES_MAX];
    unsigned rule_count;
    /* The revision of the PastDropped event. It is set only in a base keyframe. */
    uint64_t decided;
};

void past_drop_write(const struct past_drop *d, struct buf *out);
MUST_CHECK bool past_drop_read(struct mp value, struct past_drop *out);
