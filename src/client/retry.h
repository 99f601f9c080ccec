/* Decides whether a request is sent again. A read is always safe to repeat, and a write only if it certainly had no
 * effect or is idempotent. This code does no I/O. */
#pragma once

struct retry_attempt {
    bool is_write, is_idempotent;
    /* The error if no usable response arrived. It is E_UNKNOWN if the server may have executed a write. */
    int error;
    int status; /* The HTTP status code. */
    bool has_retry_after;
    bool has_streamed; /* Whether the caller has already consumed part of the response. */
};

enum retry_action {
    RETRY_NEVER,
    RETRY_WITH_NEW_CREDENTIALS,
    RETRY_ELSEWHERE,          /* Each other master is tried once. */
    RETRY_ELSEWHERE_OR_LATER, /* If no master serves the request, all are tried again after a pause. */
    RETRY_LATER, /* The same master is tried after a pause, because it throttles this user. */
};

enum retry_action retry_decide(const struct retry_attempt *a);
