/* Decides what this version would reject about an object that a cluster has stored. It has no rules of its own, but
 * runs the API server's pipeline (api/write/pipeline.h). This module does no I/O. */
#pragma once

#include "proto/schema/causes.h"
#include "proto/schema/schema.h"

enum verdict_effect {
    VERDICT_CREATE, /* A restore, an undo or a manifest could not create the object again. */
    VERDICT_UPDATE, /* Even an update that changes nothing would be rejected. */
    VERDICT_PODS,   /* The pods that the object's controller creates would be rejected. */
    VERDICT_STATUS, /* The status of a custom resource violates its CRD. */
    VERDICT_EFFECTS
};
struct verdict {
    struct causes of[VERDICT_EFFECTS];
};

/* Fills in the zeroed `out` for an item of a list in the API version `listed`. The causes contain no value of a
 * Secret. */
void verdict_find(const struct kind_version *listed, bool is_legacy, struct mp item,
                  struct verdict *out);
void verdict_free(struct verdict *v);
