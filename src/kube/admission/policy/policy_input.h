/* The input to CEL expressions in admission, which are those of policies and the match conditions of webhooks.
 *
 * The documents are in their API form, in the version that the policy or webhook requested. They must outlive the
 * evaluation. */
#pragma once

#include "kube/cel/authorizer.h"
#include "proto/codec/mp.h"

/* A document that does not exist is MP_END here, and null in expressions. */
struct policy_input {
    struct mp object;     /* The new object. It is absent for a deletion. */
    struct mp old_object; /* The existing object. It is absent for a creation. */
    struct mp request;    /* The AdmissionRequest, without uid, object and oldObject. */
    struct mp params;     /* The parameter object. Only policies with a paramKind have one. */
    struct mp namespace_object;
    /* Checks the permissions of the requesting user. It may be NULL. */
    const struct cel_authorizer *authorizer;
};
