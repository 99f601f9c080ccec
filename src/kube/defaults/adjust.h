/* Adjusts the document of a write by kind, after the defaults and before validation. An update
 * keeps values that the cluster has allocated and the client left out, and loses fields that have
 * no meaning any more. Kubernetes does this in PrepareForCreate and PrepareForUpdate. Pure. */
#ifndef LOGSHIP_KUBE_DEFAULTS_ADJUST_H
#define LOGSHIP_KUBE_DEFAULTS_ADJUST_H

#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

/* This annotation counts the changes of a DaemonSet's template. */
#define TEMPLATE_GENERATION "deprecated.daemonset.template.generation"

/* Appends the adjusted document. Both documents have the stored form; old.type == MP_END: the
 * object is new. False: nothing changes, and nothing is appended. */
bool adjust_write(const struct kind *kind, struct mp doc, struct mp old, struct buf *out);

/* adjust_service.c: appends the pairs of a merge patch for `spec`, and returns how many. Private to
 * adjust*.c. */
uint32_t adjust_service(struct mp spec, struct mp old, struct buf *patch);

#endif
