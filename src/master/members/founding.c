#include "master/members/founding.h"

static const char *obstacle(const struct member *p, uint64_t now_ms)
{
    if (!p->up) return "is not connected";
    if (p->known) return p->peer_status.blank ? NULL : "has data";
    return member_sends_no_status(p, now_ms)
               ? "runs an older version, which does not report whether it has data"
               : "has not reported yet whether it has data";
}

bool members_may_found(struct members *m, uint64_t now_ms, struct buf *why)
{
    size_t before = why->len;
    for (uint64_t slot = 1; slot <= m->count; slot++) {
        const struct member *p = members_get(m, slot);
        const char *what = p ? obstacle(p, now_ms) : NULL;
        if (what)
            buf_printf(why, "%sm%llu %s", why->len > before ? ", " : "", (unsigned long long)slot,
                       what);
    }
    return why->len == before;
}
