/* Detects Ingress annotations that only other ingress controllers understand. */
#pragma once

#include "base/buf.h"
#include "proto/codec/mp.h"

/* Appends a comma-separated list of the annotations that request behavior from another ingress controller, each with
 * the alternative to use if there is one. */
void ingress_put_foreign_annotations(struct mp annotations, struct buf *out);
