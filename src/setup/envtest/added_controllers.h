/* Interprets the list with which tests add controllers to the API server. It has the syntax and the names of
 * --controllers, and also "cleanup", "nodes" and "nodes=N". This code does no I/O. */
#pragma once

#include "base/buf.h"
#include "base/error.h"

enum { ENVTEST_NODES_DEFAULT = 3, ENVTEST_NODES_MAX = 1000 };

struct envtest_controllers {
    const char *selection;   /* The list for selection_adds. It lives until the program exits. */
    unsigned nodes;          /* The number of simulated nodes. */
    unsigned disabled_rules; /* The set of enum admission_switch whose controllers do not run. */
};

/* Returns false if the list is invalid, and appends the cause and the fix to `problem`. The names of all controllers
 * would not fit into a struct error. `can_sign` says that the server has a CA key. */
MUST_CHECK bool envtest_controllers_parse(const char *text, bool can_sign,
                                          struct envtest_controllers *out, struct buf *problem);
