/* Decides what a response of S3 means, and whether and when to repeat the request. This code does no I/O. */
#pragma once

#include "base/str.h"

#include <stdint.h>

enum s3_outcome {
    S3_SUCCEEDED,
    S3_REFUSED,  /* Repeating the request would not help. */
    S3_DEFERRED, /* The server asks for another attempt. */
    /* The last two outcomes are what both an outage and a wrong endpoint look like. */
    S3_BROKEN,
    S3_TIMED_OUT,
};
/* `status` is an HTTP status or an E_* code. `element` is an XML element that a successful response has, or NULL. An
 * error document or a web page is a failure even with status 200, so objects must not look like one. */
enum s3_outcome s3_outcome_of(int status, struct str body, const char *element);

struct s3_attempts {
    unsigned count;
    uint64_t elapsed_ms, patience_ms;
    bool knows_endpoint; /* The endpoint has responded like an S3 server before. */
};
/* Returns the pause before the next attempt, or 0 if there is none. `random` spreads parallel requests over time. */
unsigned s3_retry_pause_ms(enum s3_outcome last, const struct s3_attempts *a, uint32_t random);
