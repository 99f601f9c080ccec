/* The scrub rereads old data continuously, so that damage is found while the other masters still have good copies, and
 * not only when the data is needed.
 *
 * A round checks the old segments (their pages, records, hash chain and boundaries) and then the keyframes. It skips
 * the newest segment, which is being written. One step checks a segment's pages, a batch of its records, or a keyframe.
 * Once a segment has been found damaged, only its undamaged records are served.
 *
 * Any thread may use a scrub, but only one at a time. The store must outlive it. */
#pragma once

#include "store/store.h"

enum { SCRUB_FINDINGS = 4, SCRUB_TEXT = sizeof((struct error *)0)->text };

struct scrub_findings {
    uint64_t segments, keyframes; /* How many segments and keyframes were checked. */
    /* The number of problems found. Only the first SCRUB_FINDINGS have a text. */
    unsigned count;
    char text[SCRUB_FINDINGS][SCRUB_TEXT];
    struct error unread; /* Why a file could not be checked. The code is 0 if all could. */
};

struct scrub_report {
    uint64_t rounds; /* The number of completed rounds. */
    /* The results of the last completed round, plus the problems found since. */
    struct scrub_findings last;
};

struct scrub;
struct scrub *scrub_new(struct store *s);
void scrub_free(struct scrub *c);
/* Performs one step and returns the number of bytes read, or 0 if the round is complete. */
uint64_t scrub_step(struct scrub *c);
/* Returns the results so far. It must not be called while a step is running. */
const struct scrub_report *scrub_report(const struct scrub *c);
