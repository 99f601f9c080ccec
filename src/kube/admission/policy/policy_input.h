/* What expressions of admission see: those of policies, and the match conditions of webhooks.
 *
 * The documents have the form of the API, in the version that the policy or webhook asked for, and
 * live longer than whatever is evaluated. */
#ifndef LOGSHIP_KUBE_ADMISSION_POLICY_POLICY_INPUT_H
#define LOGSHIP_KUBE_ADMISSION_POLICY_POLICY_INPUT_H

#include "kube/cel/authorizer.h"
#include "proto/codec/mp.h"

/* A document that does not exist is MP_END, and null in expressions. */
struct policy_input {
    struct mp object;     /* none when an object is deleted */
    struct mp old_object; /* none when one is created */
    struct mp request;    /* the AdmissionRequest without uid, object and oldObject */
    struct mp params;     /* only for policies with a paramKind */
    struct mp namespace_object;
    const struct cel_authorizer *authorizer; /* what the one who asks may do; or NULL */
};

#endif
