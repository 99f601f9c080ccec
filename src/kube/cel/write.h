/* Writes the result of an expression as a part of a document. */
#ifndef LOGSHIP_KUBE_CEL_WRITE_H
#define LOGSHIP_KUBE_CEL_WRITE_H

#include "base/error.h"
#include "kube/cel/run.h"

enum {
    CEL_WRITE_MAX = 3 << 20
}; /* the size of a request: a small value can refer to itself often */

/* Appends the value as msgpack; times become texts, bytes base64. E_INVALID: it has no such form;
 * E_TOOBIG. What was appended is undefined then. */
int cel_write(struct cel_run *run, struct cel_value v, struct buf *out, struct error *err);

#endif
