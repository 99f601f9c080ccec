/* What a log that lacks its beginning knows of the time before: its base keyframe says which past is not kept, and
 * may hold changes that are kept longer (proto/log/kept_change.h). Any thread, one user per handle. */
#ifndef LOGSHIP_HISTORY_REPLAY_KEPT_PAST_H
#define LOGSHIP_HISTORY_REPLAY_KEPT_PAST_H

#include "proto/log/kept_change.h"
#include "proto/log/past_drop.h"
#include "store/keyframe/keyframe.h"

struct kept_past {
    struct keyframe *keyframe; /* NULL: closed */
    uint64_t revision, index;  /* the last ones before the log */
    int64_t time_ms;
    /* drop.decided 0: --keep-past has not made this base. The log is of a backup without older history, say. */
    struct past_drop drop;
    struct str record; /* the next one; empty: only the state is left */
    bool taken;
};

/* Reads the whole file once, for its checksum. E_NOTFOUND: the log is whole. */
int kept_past_open(struct kept_past *p, struct store *s, struct error *err);
/* The same for the keyframe of this revision, which may not be the base yet. */
int kept_past_open_at(struct kept_past *p, struct store *s, uint64_t revision, struct error *err);
/* Only if revisions from `since` on reach into it; else it stays closed. Raises *index, the entry at which reading goes
 * on, to the first one behind it. */
int kept_past_open_since(struct kept_past *p, struct store *s, uint64_t since, uint64_t *index,
                         struct error *err);
void kept_past_close(struct kept_past *p);
/* Both are valid until the next call, and end with E_NOTFOUND. The callers come first. */
int kept_past_next_caller(struct kept_past *p, uint64_t *revision, struct mp *caller,
                          struct error *err);
int kept_past_next(struct kept_past *p, struct kept_change *out, struct error *err);

/* "the past up to revision 812 of TIME is not kept (--keep-past 30d,people=5y), but for ..." */
void kept_past_put_sentence(const struct kept_past *p, struct buf *out);
/* Sets E_GONE with that sentence, unless the log is whole: then it returns 0. */
int kept_past_refuse(struct store *s, struct error *err);
/* Does this error, also one that a master has sent, say that --keep-past has dropped something? */
bool kept_past_is_cause(const struct error *err);
/* The last revision before the log that is known to be written by this time. E_NOTFOUND: there is none. */
int kept_past_revision_at(struct store *s, int64_t time_ms, uint64_t *out, struct error *err);

#endif
