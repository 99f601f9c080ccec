/* Warns a month before this master's certificate or its CA certificate expires, because no peer or client trusts the
 * master after that. */
#include "master/core/core_internal.h"
#include "proto/scalar/timefmt.h"

enum { WARN_S = 30 * 24 * 3600 };

static void expiry_check(struct core *core, enum health_problem which, int64_t expires_s,
                         const char *subject, enum advice_id advice)
{
    struct host *host = &core->clock.host;
    int64_t left_s = expires_s - host->wall_ms(host) / 1000;
    char time[TIME_TEXT];
    if (!expires_s || left_s > WARN_S) {
        health_problem_clear(&core->health_problems, which);
        return;
    }
    time_format_s(expires_s, time);
    if (left_s > 0)
        health_problem_set(&core->health_problems, which, HEALTH_NOTICE, ADVICE(advice),
                           "%s expires at %s", subject, time);
    else
        health_problem_set(&core->health_problems, which, HEALTH_NOTICE, ADVICE(advice),
                           "%s has expired at %s, so clients and other masters reject this master",
                           subject, time);
}

void certificate_expiry_tick(struct core *core)
{
    const struct peer_status *own = &core->members.own;
    expiry_check(core, HEALTH_CERTIFICATE, own->certificate_s, "its certificate",
                 ADVICE_RENEW_CERTIFICATE);
    expiry_check(core, HEALTH_CA, own->authority_s, "the CA that signed its certificate",
                 ADVICE_RENEW_AUTHORITY);
}
