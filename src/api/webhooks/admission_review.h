/* AdmissionReview (admission.k8s.io): what a webhook is sent, and what it answers. Without I/O. */
#ifndef LOGSHIP_API_WEBHOOKS_ADMISSION_REVIEW_H
#define LOGSHIP_API_WEBHOOKS_ADMISSION_REVIEW_H

#include "api/webhooks/subject.h"

/* The first of the webhook's admissionReviewVersions that is known: "v1", "v1beta1", or NULL. */
const char *admission_review_version(struct mp versions);

void admission_review_uid(char out[UID_TEXT]); /* a new, random one */

/* Appends the request as JSON. `shown`: the version that the webhook wants. */
void admission_review_put(const struct subject *s, const struct kind_version *shown,
                          const char *review_version, const char *uid, struct buf *out);
/* Appends the value of `request` alone, without uid, object and oldObject, as msgpack: for conditions. */
void admission_request_put(const struct subject *s, const struct kind_version *shown,
                           struct buf *out);

/* Points into `text`. */
struct admission_answer {
    bool allowed;
    int code; /* of a refusal; 0: not given */
    struct str reason, message;
    struct mp details, warnings, annotations;
    struct buf patch; /* JSON patch as msgpack; empty: none. The caller frees it */
    struct buf text;  /* that the others point into; likewise */
};
int admission_answer_read(struct str json, const char *review_version, const char *uid,
                          bool may_patch, struct admission_answer *out, struct error *err);
void admission_answer_free(struct admission_answer *a);

#endif
