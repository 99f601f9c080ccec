/* Validates the command-line flags of a node agent before anything starts. A node that reports invalid values would
 * later be rejected by the masters, or break the clients that read its Node. The functions do no I/O. */
#pragma once

#include "node/node.h"

/* Returns E_INVALID if a flag is invalid. The error names the flag, its value and the values that are allowed. */
int node_flags_check(const struct node_options *o, struct error *err);
int simnodes_flags_check(const struct simnodes_options *o, struct error *err);
