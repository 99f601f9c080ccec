/* The result of an expression of the type ApplyConfiguration: Object{spec: Object.spec{replicas: 3}}. */
#ifndef LOGSHIP_KUBE_ADMISSION_POLICY_MUTATION_CONFIGURATION_H
#define LOGSHIP_KUBE_ADMISSION_POLICY_MUTATION_CONFIGURATION_H

#include "kube/apply/typed_view.h"
#include "kube/cel/run.h"

/* Appends the object with all fields of the configuration set in it. E_INVALID: `wrong` says why not. */
int configuration_apply(struct cel_run *run, struct cel_value configuration, struct typed_view root,
                        struct mp object, struct buf *out, struct buf *wrong);

/* Whether the types of objects within the value are named by their paths: `Object.spec` has `replicas`
 * of the type Object.spec.replicas. The value is one that cel_write can write. */
int configuration_check_names(struct cel_run *run, struct cel_value v, struct buf *wrong);

#endif
