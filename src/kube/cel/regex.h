/* Matches regular expressions while a CEL expression is evaluated. */
#ifndef LOGSHIP_KUBE_CEL_REGEX_H
#define LOGSHIP_KUBE_CEL_REGEX_H

#include "kube/cel/run.h"
#include "kube/structural/regex.h"

/* The compiled pattern; NULL with an error in *wrong. Constant patterns come compiled from the program,
 * the others are kept as long as the last few. */
const struct regex *cel_regex(struct cel_run *run, struct cel_value pattern,
                              struct cel_value *wrong);

#endif
