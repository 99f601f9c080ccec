/* The scrub rereads old data again and again, so that damage is found while the other masters still have good copies,
 * and not only when the data is needed.
 *
 * A round checks the segments (their pages, records, hash chain and boundaries) and then the keyframes. Of the newest
 * segment, which is being written, it checks only the committed records. One step checks a segment's pages, a batch of
 * its records, or a keyframe. What it finds becomes a note for the repair (store/repair.h).
 *
 * A round may pause between two files. A second pass can then check the files that no pass has seen yet.
 *
 * Any thread may use a scrub, but only one at a time. The store must outlive it. */
#pragma once

#include "store/store.h"

struct scrub_round {
    uint64_t segments, keyframes; /* How many old segments and keyframes were checked. */
    struct error unread;          /* Why a file could not be checked. The code is 0 if all could. */
};

struct scrub_report {
    uint64_t rounds; /* The number of completed rounds. */
    /* The results of the last completed round, plus any file that could not be checked since. */
    struct scrub_round last;
};

/* How far a pass has got. Its fields have a fixed size, because a master stores them. */
struct scrub_pass {
    /* The lowest first index of a segment, and the lowest revision of a keyframe, that are left to check. */
    uint64_t segment, keyframe;
    uint64_t follows_good; /* This is 1 if the segment that ends before `segment` was undamaged. */
};

struct scrub_position {
    struct scrub_pass round, new_files;
    uint64_t segments, keyframes; /* How many old segments and keyframes the round has checked. */
};

struct scrub;
struct scrub *scrub_new(struct store *s);
void scrub_free(struct scrub *c);
/* Performs one step and returns the number of bytes read, or 0 if the round is complete. */
uint64_t scrub_step(struct scrub *c);
/* Performs one step on a new file and returns the number of bytes read, or 0 if no new file is left. */
uint64_t scrub_step_new(struct scrub *c);
/* Returns whether the last step has left a segment unfinished. The next step must be of the same pass then, and should
 * follow soon, because the segment stays open. */
bool scrub_is_within_file(const struct scrub *c);
/* Returns the number of files that the round has yet to check. */
uint64_t scrub_files_left(struct scrub *c);

/* A new scrub can continue from the position of an earlier one. Any position is safe, even that of another log. */
const struct scrub_position *scrub_position(const struct scrub *c);
void scrub_resume(struct scrub *c, const struct scrub_position *position);
/* Returns the results so far. It must not be called while a step is running. */
const struct scrub_report *scrub_report(const struct scrub *c);
