/* Parses the text of a CEL expression into a syntax tree. */
#pragma once

#include "base/error.h"
#include "kube/cel/node.h"

/* Parses an expression. The tree is allocated in `memory` and points into `text`. `version` is the minor Kubernetes
 * version that determines the available macros. Returns E_INVALID with a message in the format of Kubernetes: "ERROR:
 * <input>:1:5: ...". */
MUST_CHECK int cel_parse(struct arena *memory, struct str text, unsigned version,
                         struct cel_node **out, struct error *err);

/* Sets `err` to the message with the line and column of the byte offset `at`, and quotes the source line unless it is
 * long. Returns E_INVALID. */
int cel_error_at(struct str text, uint32_t at, struct error *err, const char *message);
