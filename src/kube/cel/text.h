/* Converts CEL values to text, and turns text that functions have built into CEL strings. */
#pragma once

#include "kube/cel/run.h"

/* Appends a double with the fewest digits that parse back to the same value, as Go prints it: "1", "0.1", "1e+06". */
void cel_double_write(double d, struct buf *out);
/* Appends the result of string(v). Returns false if the value cannot be converted to a string. */
bool cel_text_of(struct cel_value v, struct buf *out);
/* Returns a string value with a copy of the buffer's contents in the run's memory. The caller still owns the buffer. */
static inline struct cel_value cel_text_from_buf(struct cel_run *run, const struct buf *b)
{
    return cel_copy_text(run, (struct str){b->data, b->len});
}
