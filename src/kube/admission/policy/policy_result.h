/* What all policies together say to one request. */
#ifndef LOGSHIP_KUBE_ADMISSION_POLICY_POLICY_RESULT_H
#define LOGSHIP_KUBE_ADMISSION_POLICY_POLICY_RESULT_H

#include "proto/schema/causes.h"

/* {0} is an empty one: the request is allowed. */
struct policy_result {
    unsigned code;      /* of the first refusal: 422; 0: nobody refuses */
    const char *reason; /* "Invalid" */
    struct buf message;
    bool is_whole;             /* the message needs no `pods "x" is forbidden: ` in front */
    struct causes warnings;    /* their messages */
    struct causes annotations; /* for audits: a key in `field`, one of its values in `message` */
    struct buf failures;       /* JSON objects, with commas between them */
    unsigned failure_count;
};

/* Keeps the first refusal. */
void policy_result_refuse(struct policy_result *r, const char *reason, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* A value for an audit: each only once. */
void policy_result_annotate(struct policy_result *r, struct str policy, struct str key,
                            struct str value);
/* Appends a map of all annotations. Values of one key are joined by ", ". */
void policy_result_put_annotations(const struct policy_result *r, struct buf *out);
void policy_result_free(struct policy_result *r);

#endif
