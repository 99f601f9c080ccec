/* Formats the report of a plan for a terminal or a pull request. */
#pragma once

#include "proto/codec/mp.h"

void plan_put_report(struct mp report, bool as_markdown, struct buf *out);
/* Appends one element of the report's `findings` as plain text. */
void plan_put_finding(struct mp report, struct mp finding, struct buf *out);
