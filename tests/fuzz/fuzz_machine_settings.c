/* Input: the text of a proxy variable, a reservation, a limit on process IDs or a shutdown period. A proxy's host
 * never includes its password, and the others stay within their limits. */
#include "base/mem.h"
#include "net/http_client/http_proxy.h"
#include "node/pod/pid_limits.h"
#include "node/pod/reservation.h"
#include "node/pod/shutdown_plan.h"
#include "setup/machine/checks/check_rules.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str text = {(const char *)data, size}, host;
    struct reservation reserved;
    struct shutdown_periods periods;
    unsigned port;
    if (!size) return 0;
    mem_auto char *option = mem_strndup(text.p, text.n);
    if (check_rules_proxy_address(text, &host, &port))
        assert(host.n && port && !memchr(host.p, '@', (size_t)(text.p + text.n - host.p)));
    (void)http_proxy_exempts(text, "192.0.2.1:6443");
    if (!reservation_parse(option, option, &reserved, NULL))
        for (unsigned i = 0; i < RESERVABLE; i++) assert(reserved.amount[i] >= 0);
    int64_t pod_max;
    if (!pid_limits_parse(option, &pod_max, NULL))
        assert(pod_max == PIDS_UNLIMITED || (pod_max > 0 && pod_max <= PIDS_MAX));
    if (!shutdown_periods_parse(option, NULL, true, &periods, NULL))
        assert(periods.critical_ms <= periods.total_ms && periods.total_ms < 30 * 60 * 1000);
    return 0;
}
