/* Encodes the AdmissionReview (admission.k8s.io) that is sent to a webhook, and parses its response. This module does
 * no I/O. */
#pragma once

#include "api/webhooks/subject.h"

/* Returns the first supported entry of a webhook's admissionReviewVersions, which is "v1" or "v1beta1", or NULL if
 * there is none. */
const char *admission_review_version(struct mp versions);

void admission_review_uid(char out[UID_TEXT]); /* Generates a random UID for a review. */

/* Appends the AdmissionReview request as JSON. `shown` is the API version in which the webhook wants the objects. */
void admission_review_put(const struct subject *s, const struct kind_version *shown,
                          const char *review_version, const char *uid, struct buf *out);
/* Appends only the review's `request` value as msgpack, without uid, object and oldObject. CEL expressions use it. */
void admission_request_put(const struct subject *s, const struct kind_version *shown,
                           struct buf *out);

/* A webhook's parsed response. Its strings and msgpack values point into `text`. */
struct admission_answer {
    bool allowed;
    int code; /* The HTTP code of a denial, or 0 if the webhook gave none. */
    struct str reason, message;
    struct mp details, warnings, annotations;
    /* The JSON patch as msgpack, which is empty if there is none. admission_answer_free frees it. */
    struct buf patch;
    struct buf text; /* The whole response as msgpack. admission_answer_free frees it. */
};
MUST_CHECK int admission_answer_read(struct str json, const char *review_version, const char *uid,
                                     bool may_patch, struct admission_answer *out,
                                     struct error *err);
void admission_answer_free(struct admission_answer *a);
