/* Finds the revision between a good and a bad point in time at which a condition changed its value. */
#pragma once

#include "client/past/past_cli.h"

/* The test is either a command, or a condition (history/versions/predicate.h) on the target. The target is one object,
 * or the objects of a type that match the selector. */
struct bisect_question {
    struct past_cli *past;
    const char *good, *bad;
    /* The command's NULL-terminated argv, or NULL if a condition is used. */
    char *const *command;
    struct past_target target;
    const char *selector, *condition;
};

/* Runs the bisection and appends a Bisection document, in the format of GET /logship/past/bisect. The last item of its
 * "turns" is the revision that was sought. "turns" is empty if the condition has the same value at both ends.
 *
 * If the command could not judge the states just before that revision, the item has an "after" field with the last
 * revision that it could judge. */
int bisect_find(const struct bisect_question *q, struct buf *out, struct error *err);
