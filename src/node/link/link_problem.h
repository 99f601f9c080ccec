/* Logs why a node cannot join the masters, and how to fix that. The first failure is logged immediately, and later ones
 * every 30 seconds, or every five seconds while the cause keeps changing. These limits apply to the whole process,
 * however many nodes it runs. */
#pragma once

#include "base/error.h"

#include <stdint.h>

struct link_problem {
    char said[160];
    uint64_t said_ms;
};

/* Returns advice for the operator on how to fix a failed connection to a master. It does no I/O. */
const char *link_problem_advice(const struct error *why);
/* Returns whether the rate limit allows this text to be logged now. If so, it records the text as logged. */
bool link_problem_is_due(struct link_problem *t, const char *text, uint64_t now_ms);
void link_problem_report(struct link_problem *t, const char *node, const char *address,
                         const struct error *why, uint64_t now_ms);
