/* Writes the report of a plan in SARIF 2.1.0, from which a code host shows the findings at their lines. */
#pragma once

#include "proto/codec/mp.h"

/* `here` is the absolute working directory, and `root` that of the repository, to which the paths become relative. */
void plan_put_sarif(struct mp report, const char *here, const char *root, struct buf *out);
