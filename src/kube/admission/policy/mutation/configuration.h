/* Applies the result of a mutation with the patchType ApplyConfiguration, such as Object{spec: Object.spec{replicas:
 * 3}}. */
#pragma once

#include "kube/apply/typed_view.h"
#include "kube/cel/run.h"

/* Appends `object` with all fields of the configuration merged into it. On failure, appends the reason to `wrong` and
 * returns E_INVALID. */
int configuration_apply(struct cel_run *run, struct cel_value configuration, struct typed_view root,
                        struct mp object, struct buf *out, struct buf *wrong);

/* Checks that the type of each object nested in the value is named after its field path. For example, an object in the
 * field `spec` of an Object must have the type Object.spec. On a mismatch, appends the reason to `wrong` and returns
 * E_INVALID. The value must be one that cel_write can write. */
int configuration_check_names(struct cel_run *run, struct cel_value v, struct buf *wrong);
