/* What a node says when it cannot join: the cause and what to do. At once at the first failure, then
 * every half a minute (every five seconds while the cause changes), however many nodes the process
 * has. */
#ifndef LOGSHIP_NODE_LINK_LINK_PROBLEM_H
#define LOGSHIP_NODE_LINK_LINK_PROBLEM_H

#include "base/error.h"

#include <stdbool.h>
#include <stdint.h>

struct link_problem {
    char said[160];
    uint64_t said_ms;
};

/* What the operator can do about a failed connection to a master; pure. */
const char *link_problem_advice(const struct error *why);
/* Is it time to say this? If so, notes that it was said. */
bool link_problem_is_due(struct link_problem *t, const char *text, uint64_t now_ms);
void link_problem_report(struct link_problem *t, const char *node, const char *address,
                         const struct error *why, uint64_t now_ms);

#endif
