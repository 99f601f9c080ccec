/* Which of the changes before a trouble are called its cause. Pure.
 *
 * Only evidence makes a change likely, never its closeness in time. Evidence short of proof makes nobody likely if
 * it points at two authors equally. */
#ifndef LOGSHIP_HISTORY_DIAGNOSIS_CAUSES_RANK_H
#define LOGSHIP_HISTORY_DIAGNOSIS_CAUSES_RANK_H

#include "base/str.h"

/* Weights in between order the changes of one grade. */
enum weight {
    WEIGHT_NONE = 0,
    WEIGHT_CONNECTED =
        20,             /* it has to do with what is in trouble; nothing shows that it did harm */
    WEIGHT_FITS = 50,   /* it can do this harm, and the harm followed */
    WEIGHT_STRONG = 70, /* it changed just what fails */
    WEIGHT_PROOF = 90,  /* the failure names it, or its effect was worked out */
};

enum standing { STANDING_LIKELY, STANDING_POSSIBLE, STANDING_SAME_TIME };

struct candidate {
    uint64_t revision;
    const void *object, *rule; /* what was changed, and by which rule it has its weight */
    struct str author;
    int weight;
    int64_t size;           /* of equal weights, the one that took most counts */
    const void *data;       /* the caller's */
    enum standing standing; /* the result */
};

/* Gives each its standing, and sorts them by it, then by weight and size, the newest first. Of a change that is there
 * several times the heaviest stays. Returns how many are left. */
size_t rank_candidates(struct candidate *candidates, size_t count);

#endif
