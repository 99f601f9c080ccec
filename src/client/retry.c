#include "client/retry.h"

#include "base/error.h"

enum retry_action retry_decide(const struct retry_attempt *a)
{
    bool is_repeatable = !a->is_write || a->is_idempotent;
    if (a->has_streamed || a->error == E_TOOBIG) return RETRY_NEVER;
    if (a->error) return is_repeatable || a->error != E_UNKNOWN ? RETRY_ELSEWHERE : RETRY_NEVER;
    if (a->status == 401) return RETRY_WITH_NEW_CREDENTIALS;
    /* An eviction that a disruption budget forbids gets 429 without Retry-After. */
    if (a->status == 429) return a->has_retry_after || is_repeatable ? RETRY_LATER : RETRY_NEVER;
    if (a->status == 504 && is_repeatable) return RETRY_ELSEWHERE;
    if (a->status >= 500 && a->status != 503 && a->has_retry_after && is_repeatable)
        return RETRY_ELSEWHERE_OR_LATER;
    if (a->status != 503) return RETRY_NEVER;
    /* With Retry-After, the server promises that nothing was written. This happens during elections. */
    if (a->has_retry_after || a->is_idempotent) return RETRY_ELSEWHERE_OR_LATER;
    /* Waiting would not help a read from a master that refuses to serve, or from an aggregated API that is down. */
    return a->is_write ? RETRY_NEVER : RETRY_ELSEWHERE;
}
