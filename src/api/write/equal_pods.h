/* Pods that clients create one by one from one template: their requests differ in the pod's name only, or in
 * nothing if the name is generated. What was made of the last such requests is kept, so that an equal one
 * costs a comparison instead of parsing, validation and defaults.
 *
 * managedFields hold the second of the write, so a pod is only equal to others of the same second. Pure, and one
 * thread. */
#ifndef LOGSHIP_API_WRITE_EQUAL_PODS_H
#define LOGSHIP_API_WRITE_EQUAL_PODS_H

#include "proto/object/object.h"

/* Everything that the result depends on. */
struct pod_request {
    struct str target;  /* path and parameters */
    struct str manager; /* of the fields */
    struct str body;    /* JSON */
    istr user;
    int64_t now_s;
};

struct equal_pods;
struct equal_pods *equal_pods_new(void);
void equal_pods_forget(struct equal_pods *e);
void equal_pods_free(struct equal_pods *e);

/* What is to be stored for this request. The caller owns the references; the name points into the request's
 * body, and the others into `e` until the next call. False: it is not known. */
bool equal_pods_find(struct equal_pods *e, const struct pod_request *r, struct object_parts *out);
/* How many requests were known. */
uint64_t equal_pods_found(const struct equal_pods *e);
/* Remembers what a valid request led to, unless its name is not easily told from the rest. */
void equal_pods_keep(struct equal_pods *e, const struct pod_request *r,
                     const struct object_parts *made);

#endif
