/* The leader's decision to drop the oldest part of the log (--keep-past): the body of the event PastDropped. Every
 * master carries it out on its own files (history/retention). Pure.
 *
 * A base keyframe takes the place of the dropped entries. Besides the state at their end it holds the changes that
 * are kept longer than the rest (kept_change.h). */
#ifndef LOGSHIP_PROTO_LOG_PAST_DROP_H
#define LOGSHIP_PROTO_LOG_PAST_DROP_H

#include "base/error.h"
#include "proto/object/doc.h"

#define KEPT_PEOPLE "people"

enum { KEEP_PAST_TEXT = 256, KEPT_RULES_MAX = 16 };

struct kept_rule {
    char what[KEEP_PAST_TEXT]; /* KEPT_PEOPLE, or the key of a kind */
    int64_t since_ms;          /* such changes stay from this time on; 0: all */
};

struct past_drop {
    char policy[KEEP_PAST_TEXT]; /* the option, as the masters had it */
    uint64_t revision;           /* the last one that goes: the end of an entry */
    int64_t time_ms;             /* of that entry */
    struct digest state;         /* at that revision, so that the chain proves the base keyframe */
    uint64_t kept_bytes;         /* the room that its rules were made to fit; 0: any */
    struct kept_rule rules[KEPT_RULES_MAX];
    unsigned rule_count;
    uint64_t decided; /* in a base keyframe: the revision of the event */
};

void past_drop_write(const struct past_drop *d, struct buf *out);
bool past_drop_read(struct mp value, struct past_drop *out);

#endif
