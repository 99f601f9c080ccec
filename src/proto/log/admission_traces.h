/* Describes how the log records the actions of admission webhooks and policies, in addition to the resulting objects.
 *
 * The webhooks and policies that mutated an object are listed in the caller document of the change (callers.h), as
 * `changedBy`: ["webhook NAME", "policy NAME" ...]. If a controller made the change, its caller has only this field.
 *
 * A rejected request changes no object, so it is recorded as a Kubernetes Event about the object. */
#pragma once

#define REFUSAL_REASON "AdmissionRefused"
#define REFUSAL_RESOURCE                                                                           \
    "logship.io/resource" /* The annotation of a rejection Event that holds the key of the object's kind. */
