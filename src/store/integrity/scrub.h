/* Scrubbing: reads old data again and again, so that damage is found while the other masters still
 * have good copies, and not only when the data is needed.
 *
 * A round checks the old segments (pages, records, chain, joints), then the keyframes. The newest
 * segment is left out, because it is being written. One step checks a segment's pages, a stretch of
 * its records, or a keyframe. Once a segment was found damaged, only its undamaged records are
 * served.
 *
 * One user at a time, any thread; the store must outlive it. */
#ifndef LOGSHIP_STORE_INTEGRITY_SCRUB_H
#define LOGSHIP_STORE_INTEGRITY_SCRUB_H

#include "store/store.h"

enum { SCRUB_FINDINGS = 4, SCRUB_TEXT = sizeof((struct error *)0)->text };

struct scrub_findings {
    uint64_t segments, keyframes; /* how many were checked */
    unsigned count;               /* of findings; may exceed SCRUB_FINDINGS */
    char text[SCRUB_FINDINGS][SCRUB_TEXT];
};

struct scrub_report {
    uint64_t rounds;            /* completed */
    struct scrub_findings last; /* of the last complete round, and what was found since */
};

struct scrub;
struct scrub *scrub_new(struct store *s);
void scrub_free(struct scrub *c);
/* Does one step. Returns how many bytes it read; 0: the round is complete. */
uint64_t scrub_step(struct scrub *c);
/* Not to be called during a step. */
const struct scrub_report *scrub_report(const struct scrub *c);

#endif
