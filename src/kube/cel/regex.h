/* Provides the compiled regular expressions that a CEL evaluation needs. */
#pragma once

#include "kube/cel/run.h"
#include "kube/structural/regex.h"

/* Returns the compiled pattern, or NULL with an error value in *wrong. Constant patterns were compiled with the
 * program. Other patterns are compiled on demand, and the last few of them are cached. */
const struct regex *cel_regex(struct cel_run *run, struct cel_value pattern,
                              struct cel_value *wrong);
