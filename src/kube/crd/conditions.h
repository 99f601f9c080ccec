/* The checks of a CRD on which the conditions in its status depend. Validation shares them. */
#pragma once

#include "proto/codec/mp.h"

#define CRD_APPROVAL_ANNOTATION "api-approved.kubernetes.io"

/* What the annotation says about a CRD in a group that belongs to the Kubernetes project. */
enum crd_approval {
    CRD_APPROVAL_UNNEEDED, /* The group is not k8s.io, kubernetes.io or one below them. */
    CRD_APPROVAL_MISSING,
    CRD_APPROVAL_INVALID,
    CRD_APPROVAL_BYPASSED, /* The annotation starts with "unapproved". */
    CRD_APPROVAL_GIVEN,    /* The annotation is a URL. */
};
/* Classifies the annotation, and appends Kubernetes' explanation to `why` unless that is NULL. */
enum crd_approval crd_approval_of(struct str group, struct mp annotations, struct buf *why);

/* Returns whether the conversion webhook in a CRD's spec has a caBundle without any PEM certificate. */
bool crd_has_invalid_ca(struct mp spec);
