/* From the text of an expression to its tree. */
#ifndef LOGSHIP_KUBE_CEL_PARSER_H
#define LOGSHIP_KUBE_CEL_PARSER_H

#include "base/error.h"
#include "kube/cel/node.h"

/* The tree lies in `memory` and refers to the text. `version`: a minor one of Kubernetes, whose macros
 * count. E_INVALID: with Kubernetes' form of messages, "ERROR: <input>:1:5: ..." */
int cel_parse(struct arena *memory, struct str text, unsigned version, struct cel_node **out,
              struct error *err);

/* Sets the error with the place in the text, and the line. */
int cel_error_at(struct str text, uint32_t at, struct error *err, const char *message);

#endif
