/* Gives retention policies (policy.h) that mean the same one spelling. These functions do no I/O. */
#pragma once

#include "history/retention/policy.h"

/* Validates a policy and appends its canonical text, which is empty for "forever". */
int keep_policy_put_canonical(const char *text, struct buf *out, struct error *err);
/* Returns whether two texts are spellings of the same policy. */
bool keep_policy_same(const char *a, const char *b);
