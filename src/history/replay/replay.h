/* Replay: the world at an earlier revision, made from the nearest keyframe and the log behind it.
 *
 * Any thread, one user per handle. A master may be writing to the store at the same time. Entries
 * that are not known to be committed are left out. */
#ifndef LOGSHIP_HISTORY_REPLAY_REPLAY_H
#define LOGSHIP_HISTORY_REPLAY_REPLAY_H

#include "actors/objects/world/world.h"
#include "history/replay/keyframe_masters.h"

#include <stdatomic.h>

struct replay;

/* Fills an empty world from a keyframe. */
int replay_load_keyframe(struct world *w, struct keyframe *k, struct error *err);
int replay_save_state(struct world *w, struct keyframe_writer *k,
                      struct error *err); /* the other way */
/* The whole keyframe; meta needs what keyframe_masters_describe gives. */
int replay_write_keyframe(struct world *w, struct store *s, const struct keyframe_meta *meta,
                          struct error *err);
uint64_t replay_state_bytes(struct world *w); /* about what its keyframe would take */

/* Opens it at the newest keyframe at or before `revision`, or at the beginning of the log. E_GONE:
 * the oldest state that is kept is newer. */
int replay_open(struct replay **out, struct store *s, uint64_t revision, struct error *err);
/* The same for somebody who may leave: once `left` is set, by any thread, this call, replay_to and
 * replay_step end with E_CLOSED. NULL: nobody leaves. */
int replay_open_for(struct replay **out, struct store *s, uint64_t revision,
                    const atomic_bool *left, struct error *err);
/* The same behind a world that ends with an entry. Takes the world, also if it fails. */
int replay_open_at(struct replay **out, struct store *s, struct world *w, const atomic_bool *left,
                   struct error *err);
void replay_go_on_for(struct replay *r, const atomic_bool *left); /* from now on for another one */
struct world *replay_world(struct replay *r);
/* From now on `m` is told of the entries that are read: with replay_to, those up to the last committed one. */
void replay_follow_masters(struct replay *r, struct keyframe_masters *m);
/* Tells that entries up to this index are committed. The index in the store lags behind what a
 * master has folded, after a crash far behind. */
void replay_trust(struct replay *r, uint64_t index);
/* Folds the log up to exactly this revision, which may be in the middle of an entry. E_NOTFOUND:
 * the log ends before; the world is then at its end. E_GONE: the log leaves this revision out. */
int replay_to(struct replay *r, uint64_t revision, struct error *err);
/* Folds all of the log that is committed; several times faster than replay_to where most of its objects are gone or
 * were changed often (actors/objects/world/fast_replay.h). No erasure or drop may go on meanwhile. After an error the replay
 * can only be closed. */
int replay_to_end(struct replay *r, struct error *err);
/* The same, but goes on to the end of that entry, or to `at_most` if that comes first. */
int replay_towards(struct replay *r, uint64_t revision, uint64_t at_most, struct error *err);
/* Folds one whole entry; E_NOTFOUND at the end. E_GONE: the entry leaves out the revision `seen`
 * (0: none), which a client has seen in a cluster that was lost and restored since. */
int replay_step(struct replay *r, uint64_t seen, struct error *err);
void replay_close(struct replay *r);
struct world *replay_finish(struct replay *r); /* closes it, and gives its world to the caller */
/* The last revision written at or before that time; E_NOTFOUND: all are later. */
int replay_revision_at(struct store *s, int64_t time_ms, uint64_t *out_revision, struct error *err);
/* Finds the revision of a moment that a user enters (proto/scalar/moment.h). Of a whole second,
 * MOMENT_END gives the last revision, MOMENT_BEGIN the first one (one behind the end of the log if all
 * are older). `now_ms`: the wall clock. `out_time_ms` (may be NULL): the time that was named, or 0.
 * E_INVALID: it is no moment, or with MOMENT_END in the future. E_NOTFOUND: with MOMENT_END, the log
 * begins later. */
enum moment_side { MOMENT_BEGIN, MOMENT_END };
int replay_find_moment(struct store *s, const char *text, enum moment_side side, int64_t now_ms,
                       uint64_t *out_revision, int64_t *out_time_ms, struct error *err);
/* The same by this machine's clock, for programs that are no master. */
int replay_moment(struct store *s, const char *text, enum moment_side side, uint64_t *out_revision,
                  struct error *err);

#endif
