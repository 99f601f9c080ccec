#include "setup/machine/checks/firewall_check.h"

#include "base/mem.h"
#include "node/network/packet_check/firewall.h"

#include <stdio.h>
#include <unistd.h>

bool firewall_check(const struct ip_range *pods, unsigned count, struct check_report *r)
{
    bool is_closed = false;
    /* Only root can read the rules. Other checks tell other users that a node needs root. */
    for (unsigned i = 0; geteuid() == 0 && i < count; i++) {
        struct dropping_program found[WAYS];
        struct buf buf_auto advice = BUF_INIT;
        struct error err;
        if (firewall_find(pods[i], found, &err) < 0)
            check_report_add(r, CHECK_FIREWALL, FINDING_WARNING,
                             "the firewall's rules cannot be read (%s). If they drop pod traffic, "
                             "'logship status' "
                             "will report that",
                             err.text);
        if (found[WAY_FORWARD].program == FIREWALL_DOCKER)
            found[WAY_FORWARD].program = FIREWALL_NONE;
        if (!found[WAY_FORWARD].program && !found[WAY_INPUT].program) continue;
        firewall_put_advice(found, pods[i], &advice);
        check_report_add(r, CHECK_FIREWALL, FINDING_WARNING,
                         "the packets of pods will be dropped by %s", advice.data);
        is_closed = true;
    }
    return is_closed;
}

void firewall_check_local_cluster(unsigned n, bool has_ipv6)
{
    mem_auto char *text = mem_printf("10.%u.0.0/16,fd00:10:%u::/48", n, n);
    struct check_report report = {0};
    struct ip_range pods[2];
    unsigned count;
    if (ip_ranges_parse(str_of(text), pods, &count))
        firewall_check(pods, has_ipv6 ? 2 : 1, &report);
    fflush(stdout);
    if (report.text.len) fputs(report.text.data, stderr);
    buf_free(&report.text);
}
