/* The default tolerations of pods: a pod stays for five minutes on a node that is not ready or not
 * reachable, unless its own tolerations cover this. Like Kubernetes' admission plugin
 * DefaultTolerationSeconds. Pure. */
#ifndef LOGSHIP_KUBE_DEFAULTS_TOLERATIONS_H
#define LOGSHIP_KUBE_DEFAULTS_TOLERATIONS_H

#include "proto/codec/mp.h"

/* Appends the list with the missing tolerations. False: none is missing, and nothing is
 * appended. */
bool tolerations_add_defaults(struct mp given, struct buf *out);

#endif
