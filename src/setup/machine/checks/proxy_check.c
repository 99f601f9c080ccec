#include "setup/machine/checks/proxy_check.h"

#include "base/mem.h"
#include "base/text_file.h"
#include "net/http_client/http_proxy.h"
#include "proto/node/join_token.h"
#include "setup/machine/checks/check_rules.h"
#include "setup/machine/checks/network_probe.h"
#include "setup/machine/proxy_variables.h"

static void check_proxy_responds(const char *name, const char *url, struct check_report *r)
{
    struct str host;
    unsigned port;
    if (!check_rules_proxy_address(str_of(url), &host, &port)) {
        check_report_add(r, CHECK_PROXY, FINDING_WARNING,
                         "%s is not the URL of a proxy, so image pulls may fail. Give one such as "
                         "http://proxy.example.com:3128, with any password percent-encoded",
                         name);
        return;
    }
    mem_auto char *address = address_join(host, port);
    struct port_probe probe = {.address = address};
    network_probe_ports(&probe, 1);
    if (probe.failure)
        check_report_add(r, CHECK_PROXY, FINDING_WARNING,
                         "the proxy %s cannot be reached (%s), so image pulls would fail. Correct "
                         "or unset %s",
                         address, probe.failure, name);
}

static bool sets_proxy(struct str environment_file)
{
    for (struct str line, name; text_line(&environment_file, &line);) {
        if (str_starts(line, "export ")) line = (struct str){line.p + 7, line.n - 7};
        if (str_split(&line, '=', &name) && line.n > strlen("\"\"") &&
            (str_is(name, "HTTPS_PROXY") || str_is(name, "https_proxy")))
            return true;
    }
    return false;
}

static void check_proxy_is_not_lost(const struct machine *m, struct check_report *r)
{
    buf_auto struct buf system = BUF_INIT;
    if (text_file_read("/etc/environment", &system, NULL) || !sets_proxy(buf_str(&system)) ||
        sets_proxy(buf_str(&m->node.options.before)) || sets_proxy(buf_str(&m->node.options.after)))
        return;
    check_report_add(r, CHECK_PROXY, FINDING_WARNING,
                     "/etc/environment names a proxy, but this shell has no HTTPS_PROXY, so the "
                     "node would pull images directly. To use the proxy, export the variable, and "
                     "keep it with 'sudo -E'");
}

void proxy_check(const struct machine *m, bool as_master, bool pulls_images, struct check_report *r)
{
    const char *https = proxy_variables_get(PROXY_HTTPS), *http = proxy_variables_get(PROXY_HTTP);
    mem_auto char *api = address_join(str_of(m->address), m->api_port);
    if (as_master && https &&
        !http_proxy_exempts(str_of(proxy_variables_get(PROXY_EXCEPTIONS)), api))
        check_report_add(r, CHECK_PROXY, FINDING_WARNING,
                         "kubectl in this shell would send its requests for this master to the "
                         "proxy. Add %s to NO_PROXY",
                         m->address);
    if (!pulls_images) return;
    if (https) check_proxy_responds("HTTPS_PROXY", https, r);
    if (http && http != https) check_proxy_responds("HTTP_PROXY", http, r);
    if (http && !https)
        check_report_add(r, CHECK_PROXY, FINDING_WARNING,
                         "only HTTP_PROXY is set, but registries use HTTPS, so the node would pull "
                         "images directly. To use the proxy, set HTTPS_PROXY too");
    if (!http && !https) check_proxy_is_not_lost(m, r);
}
