/* Texts that functions put together, and values as text. */
#ifndef LOGSHIP_KUBE_CEL_TEXT_H
#define LOGSHIP_KUBE_CEL_TEXT_H

#include "kube/cel/run.h"

/* The fewest digits that give the number again, as Go prints them: "1", "0.1", "1e+06". */
void cel_double_write(double d, struct buf *out);
/* What string(v) gives; false: it has no such form. */
bool cel_text_of(struct cel_value v, struct buf *out);
/* A copy in the evaluation's memory. */
static inline struct cel_value cel_text_take(struct cel_run *run, const struct buf *b)
{
    return cel_copy_text(run, (struct str){b->data, b->len});
}

#endif
