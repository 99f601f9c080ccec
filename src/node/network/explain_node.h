/* Implements `logship node explain`. It explains what happens to a connection, based on what the node agent knows about
 * the cluster network, and checks whether the kernel's rules agree. */
#pragma once

#include "node/network/explain/explain.h"

/* Explains the connection that `q` describes. `dir` is the node's directory. The call blocks and needs root. */
int explain_node(const char *dir, const struct explain_question *q, struct explain_answer *out,
                 struct error *err);
