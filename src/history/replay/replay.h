/* A replay rebuilds the world at an earlier revision, from the nearest keyframe and the log entries after it.
 *
 * Any thread may use a replay, but only one at a time. A master may write to the store concurrently. Entries that are
 * not known to be committed are ignored. */
#pragma once

#include "actors/objects/world/world.h"
#include "history/replay/keyframe_masters.h"
#include "store/repair.h"

#include <stdatomic.h>

struct replay;

/* Fills an empty world from a keyframe. */
MUST_CHECK int replay_load_keyframe(struct world *w, struct keyframe *k, struct error *err);
/* Writes the world's objects to a keyframe, as the inverse of replay_load_keyframe. */
int replay_save_state(struct world *w, struct keyframe_writer *k, struct error *err);
/* Writes a complete keyframe file. `meta` must include the fields that keyframe_masters_describe fills in. */
int replay_write_keyframe(struct world *w, struct store *s, const struct keyframe_meta *meta,
                          struct error *err);
/* Returns the approximate size of a keyframe of this world. */
uint64_t replay_state_bytes(struct world *w);

/* Opens a replay at the newest keyframe at or before `revision`, or at the start of the log. Returns E_GONE if the
 * oldest retained state is newer than `revision`. */
int replay_open(struct replay **out, struct store *s, uint64_t revision, struct error *err);
/* Works like replay_open, but can be canceled. Once any thread sets *left, this call, replay_to and replay_step return
 * E_CLOSED. `left` may be NULL. */
int replay_open_for(struct replay **out, struct store *s, uint64_t revision,
                    const atomic_bool *left, struct error *err);
/* Works like replay_open_for, but continues from the world `w`, which must be at the end of an entry. It takes
 * ownership of the world, even on failure. */
int replay_open_at(struct replay **out, struct store *s, struct world *w, const atomic_bool *left,
                   struct error *err);
/* Replaces the cancellation flag, when the replay is reused for another client. */
void replay_set_cancel_flag(struct replay *r, const atomic_bool *left);
struct world *replay_world(struct replay *r);
/* Passes the entries that are read from now on to `m`. With replay_to, that can include entries up to the last
 * committed one. */
void replay_follow_masters(struct replay *r, struct keyframe_masters *m);
/* Declares that the entries up to this index are committed. The commit index in the store lags behind what a master has
 * folded, and far behind after a crash. */
void replay_trust(struct replay *r, uint64_t index);
/* Lets replay_to, replay_towards and replay_step continue across entries of which no copy is left, instead of returning
 * E_CORRUPT. The state may then lack changes, so the caller must look at replay_lost and say so. */
void replay_accept_loss(struct replay *r);
/* Returns the range from the first to the last lost entry that the replay has passed. `last` is 0 if there is none. */
struct log_range replay_lost(const struct replay *r);
/* Folds the log up to exactly this revision, which may be in the middle of an entry. Returns E_NOTFOUND if the log ends
 * earlier, and the world is then at the end of the log. Returns E_GONE if the log skips this revision. */
int replay_to(struct replay *r, uint64_t revision, struct error *err);
/* Folds all committed entries. This is several times faster than replay_to if most objects in the log were deleted or
 * changed often (actors/objects/world/fast_replay.h). No erasure or drop may run at the same time. After an error, the
 * replay can only be closed. */
int replay_to_end(struct replay *r, struct error *err);
/* Works like replay_to, but continues to the end of the entry that contains `revision`, or to `at_most` if that comes
 * first. */
int replay_towards(struct replay *r, uint64_t revision, uint64_t at_most, struct error *err);
/* Folds one whole entry, or returns E_NOTFOUND at the end of the log. `seen` is a revision that a client has seen, or
 * 0. Returns E_GONE if the entry skips that revision, which means that the cluster was lost and restored since the
 * client saw it. */
int replay_step(struct replay *r, uint64_t seen, struct error *err);
void replay_close(struct replay *r);
/* Closes the replay and returns its world, which the caller then owns. */
struct world *replay_finish(struct replay *r);
/* Finds the last revision written at or before this time. Returns E_NOTFOUND if all revisions are later. */
int replay_revision_at(struct store *s, int64_t time_ms, uint64_t *out_revision, struct error *err);
/* replay_find_moment resolves a point in time that a user entered (proto/scalar/moment.h) to a revision. For a whole
 * second, MOMENT_END gives the last revision and MOMENT_BEGIN the first, which is one past the end of the log if all
 * revisions are older. `now_ms` is the wall clock time. `out_time_ms` may be NULL, and receives the time that was
 * named, or 0 if a revision was named.
 *
 * It returns E_INVALID if the text is invalid or, with MOMENT_END, is in the future. With MOMENT_END, it returns
 * E_NOTFOUND if the log starts later. */
enum moment_side { MOMENT_BEGIN, MOMENT_END };
int replay_find_moment(struct store *s, const char *text, enum moment_side side, int64_t now_ms,
                       uint64_t *out_revision, int64_t *out_time_ms, struct error *err);
/* Works like replay_find_moment with this machine's clock, for programs other than a master. */
int replay_moment(struct store *s, const char *text, enum moment_side side, uint64_t *out_revision,
                  struct error *err);
