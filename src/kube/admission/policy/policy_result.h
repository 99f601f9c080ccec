/* The combined outcome of all admission policies for one request. */
#pragma once

#include "proto/schema/causes.h"

/* {0} is an empty result, which allows the request. */
struct policy_result {
    /* The HTTP status code of the first denial, such as 422, or 0 if no policy denied the request. */
    unsigned code;
    const char *reason; /* The Status reason of the first denial, such as "Invalid". */
    struct buf message;
    /* The message is complete, and does not need the prefix `pods "x" is forbidden: `. */
    bool is_whole;
    /* The warnings for the client. Only the `message` of each cause is used. */
    struct causes warnings;
    /* The audit annotations. Each cause has a key in `field`, and one value of that key in `message`. */
    struct causes annotations;
    /* The validation failures for the Audit action, as comma-separated JSON objects. */
    struct buf failures;
    unsigned failure_count;
};

/* Records a denial, unless the result already has one. */
void policy_result_refuse(struct policy_result *r, const char *reason, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Adds a value to the audit annotation "policy/key", unless the annotation already has that value. */
void policy_result_annotate(struct policy_result *r, struct str policy, struct str key,
                            struct str value);
/* Appends all audit annotations as a map. Several values of one key are joined with ", ". */
void policy_result_put_annotations(const struct policy_result *r, struct buf *out);
void policy_result_free(struct policy_result *r);
