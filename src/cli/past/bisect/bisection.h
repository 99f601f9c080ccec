/* Finds the revision at which a condition turned, between a good and a bad moment. */
#ifndef LOGSHIP_CLI_PAST_BISECT_BISECTION_H
#define LOGSHIP_CLI_PAST_BISECT_BISECTION_H

#include "cli/past/ask/past_cli.h"

/* Either a command, or a condition (history/versions/predicate.h) about the target: one object, or those of a type that the
 * selector selects. */
struct bisect_question {
    struct past_cli *past;
    const char *good, *bad;
    char *const *command; /* ended by NULL */
    struct past_target target;
    const char *selector, *condition;
};

/* Appends a Bisection, as GET /logship/past/bisect has it. "turns" is empty if both moments are alike, and its last
 * item is what was looked for. Where the command could not judge the states before that one, the item has "after": the
 * last revision that it could judge. */
int bisect_find(const struct bisect_question *q, struct buf *out, struct error *err);

#endif
