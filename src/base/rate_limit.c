#include "base/rate_limit.h"

#include <stdckdint.h>

struct rate_limit rate_limit_full(uint64_t per_s, uint64_t burst)
{
    return (struct rate_limit){.per_s = per_s, .burst = burst, .thousandths = burst * 1000};
}

uint64_t rate_limit_available(struct rate_limit *r, uint64_t now_ms)
{
    uint64_t missing = r->burst * 1000 - r->thousandths, gained;
    bool overflow = ckd_mul(&gained, now_ms - r->filled_ms, r->per_s);
    r->thousandths += overflow || gained > missing ? missing : gained;
    r->filled_ms = now_ms;
    return r->thousandths / 1000;
}

void rate_limit_spend(struct rate_limit *r, uint64_t tokens)
{
    uint64_t spent = tokens * 1000;
    r->thousandths -= spent < r->thousandths ? spent : r->thousandths;
}

bool rate_limit_take(struct rate_limit *r, uint64_t now_ms)
{
    if (!rate_limit_available(r, now_ms)) return false;
    rate_limit_spend(r, 1);
    return true;
}
