/* Expands the templates of workload files, which use the language of Go's text/template. This code does no I/O.
 *
 * It supports fields, variables, pipelines, comments, whitespace trimming, `if`, `with` and `range`, the comparison and
 * logic functions, `len`, `index`, `printf`, and the arithmetic functions of scheduler_perf. */
#pragma once

#include "base/arena.h"
#include "base/error.h"
#include "proto/codec/mp.h"

struct go_template;

/* Parses the text into a template that lives in the arena. The error message names the line. */
MUST_CHECK int go_template_parse(struct arena *arena, struct str text,
                                 const struct go_template **out, struct error *err);
/* Returns whether the template has no actions, so that every expansion gives the same text. */
bool go_template_is_constant(const struct go_template *t);
/* Appends the expansion for `data`, which is the template's ".". Unlike Go, it rejects printing a missing value. */
int go_template_expand(const struct go_template *t, struct mp data, struct buf *out,
                       struct error *err);
