/* Facts about pods that several modules need. Pure. */
#ifndef LOGSHIP_PROTO_OBJECT_POD_H
#define LOGSHIP_PROTO_OBJECT_POD_H

#include "proto/object/object.h"

/* The next three read the pod's status once for all pods that share its form (object_status.h). Any thread. */
struct str pod_phase(const struct object *pod); /* p == NULL: it has none */
bool pod_is_ready(const struct object *pod);
/* Its containers ended and are not restarted: phase Succeeded or Failed. */
bool pod_is_finished(const struct object *pod);
/* spec.schedulingGates is not empty: the pod gets no node yet. */
bool pod_is_gated(struct mp spec);
/* An init container that keeps running beside the containers: its restartPolicy is Always. */
bool container_is_sidecar(struct mp init_container);
/* The PersistentVolumeClaim of one of the pod's volumes: persistentVolumeClaim.claimName, or for an
 * ephemeral volume (volumes[].ephemeral) POD-VOLUME, which the masters make for the pod. False: the
 * volume has none. A name that is too long is cut, and belongs to no claim. */
enum { CLAIM_NAME = 330 };
bool pod_claim_name(struct str pod, struct mp volume, char out[CLAIM_NAME]);
/* The QoS class of a pod's spec: "Guaranteed", "Burstable" or "BestEffort". */
const char *pod_qos_class(struct mp spec);
/* Returns the pod template in a document of a built-in kind, or MP_END. */
struct mp pod_template_in(const struct kind *kind, struct mp doc);

#endif
