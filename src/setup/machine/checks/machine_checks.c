#include "setup/machine/checks/machine_checks.h"

#include "base/clock.h"
#include "base/mem.h"
#include "base/printable.h"
#include "node/host/interface.h"
#include "node/identity/join_call.h"
#include "node/node.h"
#include "setup/local/ports.h"
#include "setup/machine/checks/check_rules.h"
#include "setup/machine/checks/network_probe.h"
#include "setup/machine/checks/node_checks.h"
#include "setup/machine/machine_config.h"
#include "setup/machine/master_setup.h"
#include "setup/machine/network_items.h"
#include "setup/machine/proxy_variables.h"
#include "setup/machine/range_check.h"
#include "setup/machine/service.h"
#include "setup/node/node_args.h"

#include <stdio.h>

enum { CHECK_CALL_MS = 5000 };

struct examination {
    struct machine *m;
    enum range_check_occasion occasion;
    bool as_master, as_follower;
    const char *master; /* The API address of the master that this machine joins, or NULL. */
    /* That master's description of the cluster, and its list of masters. Older versions omit some fields. */
    struct buf cluster, listing;
    struct clock_state clock;
    struct options_file node; /* The options that the node's agent will get. */
    struct interface interface;
    struct address_state address;
    struct check_report report;
};

int machine_checks_take_options(struct machine *m, bool creates_cluster, struct error *err)
{
    int rc = check_report_ignore(&(struct check_report){0}, &m->ignored_checks, err);
    if (rc || !m->mtu) return rc;
    if (m->mtu < NODE_MTU_MIN || m->mtu > NODE_MTU_MAX)
        return error_set(err, E_INVALID,
                         "--mtu %u is out of range; give a value from %d to %d, such as 1400",
                         m->mtu, NODE_MTU_MIN, NODE_MTU_MAX);
    if (m->no_node && !creates_cluster)
        return error_set(err, E_INVALID, "--mtu is for this machine's pods; omit it or --no-node");
    option_list_add(&m->node_words, istr_printf("--mtu=%u", m->mtu));
    if (creates_cluster) option_list_add(&m->master_words, istr_printf("--node-mtu=%u", m->mtu));
    return 0;
}

static int ask_cluster(struct examination *e, struct tls_config *tls, struct error *err)
{
    e->clock.before_ms = clock_wall_ms();
    int rc = join_call(e->master, tls, JOIN_PATH "?ranges=true", (struct str){0}, CHECK_CALL_MS,
                       &e->cluster, err);
    e->clock.after_ms = clock_wall_ms();
    e->clock.cluster_ms = rc ? 0 : mp_i64(mp_get(mp_read_buf(&e->cluster), "timeMs"), 0);
    return rc;
}

static struct mp cluster_field(const struct examination *e, const char *name)
{
    return mp_get(mp_read_buf(&e->cluster), name);
}

/* --- addresses and ports --- */

static void note_address(void *ctx, const struct network_item *item)
{
    struct examination *e = ctx;
    check_rules_note_address(&e->address, e->interface.name, item);
}

static void check_address(struct examination *e)
{
    const char *peer = istr_get(mp_str(cluster_field(e, "peer"))), *port = strrchr(peer, ':');
    struct address_state *s = &e->address;
    uint64_t number = 0;
    s->as_master = e->as_master;
    s->is_guessed = e->occasion == RANGE_CHECK_INIT && !e->m->address_is_given;
    /* If the master's port is free here, that master runs on another machine. */
    s->belongs_to_master = port && str_to_u64(str_of(port + 1), &number) &&
                           str_is(address_host(peer), e->m->address) &&
                           !ports_is_bound(s->chosen, (unsigned)number);
    network_items_each(note_address, e, NULL);
    check_rules_address(s, &e->report);
}

/* A voter must reach the others of its own site. Only the master that has just responded is known to be running. */
static void check_peer_ports(struct examination *e)
{
    const char *peer = istr_get(mp_str(cluster_field(e, "peer"))), *port = strrchr(peer, ':');
    struct port_probe probes[PORT_PROBES_MAX] = {{.address = peer}};
    size_t count = 1;
    if (!port || e->address.belongs_to_master) return;
    for (struct mp_iter it = mp_items(mp_get(mp_read_buf(&e->listing), "masters"));
         count < PORT_PROBES_MAX && mp_iter_next(&it);) {
        struct str host = address_host(istr_get(mp_str(mp_get(it.value, "node"))));
        if (!host.n || mp_str(mp_get(it.value, "site")).n ||
            str_is(host, machine_public_address(e->m)) || str_eq(host, address_host(peer)))
            continue;
        mem_auto char *address = address_join(host, (unsigned)strtoul(port + 1, NULL, 10));
        probes[count++].address = istr_of(address);
    }
    network_probe_ports(probes, count);
    for (size_t i = 0; i < count; i++)
        if (probes[i].failure)
            check_report_add(&e->report, CHECK_PORTS,
                             i || e->occasion == RANGE_CHECK_MEMBER ? FINDING_WARNING
                                                                    : FINDING_ERROR,
                             "the master at %s cannot be reached (%s), and masters replicate "
                             "through that port. %sOpen TCP port %s between all masters, in both "
                             "directions",
                             probes[i].address, probes[i].failure,
                             i ? "Start that master if it is down. " : "", port + 1);
}

/* A node needs only one address of the API, so other masters that it cannot reach are no error. */
static void check_api_ports(struct examination *e)
{
    struct port_probe probes[PORT_PROBES_MAX];
    buf_auto struct buf closed = BUF_INIT;
    size_t count = 0;
    for (struct mp_iter it = mp_items(mp_get(mp_read_buf(&e->listing), "masters"));
         count < PORT_PROBES_MAX && mp_iter_next(&it);)
        probes[count++].address = istr_get(mp_str(mp_get(it.value, "api")));
    network_probe_ports(probes, count);
    for (size_t i = 0; i < count; i++)
        if (probes[i].failure)
            buf_printf(&closed, "%s%s (%s)", closed.len ? ", " : "", probes[i].address,
                       probes[i].failure);
    if (closed.len)
        check_report_add(&e->report, CHECK_PORTS, FINDING_WARNING,
                         "these masters cannot be reached directly: %s. Unless %s is a load "
                         "balancer or a floating address, start them or open their ports",
                         closed.data, e->master);
}

static void check_ports(struct examination *e, bool has_containers)
{
    struct error why;
    if (e->as_master && master_setup_check_ports(e->m, &why))
        check_report_add(&e->report, CHECK_PORTS, FINDING_ERROR, "%s", why.text);
    if (has_containers && !service_runs(e->m, &e->m->node))
        node_checks_ports(e->m, &e->node, &e->report);
    if (e->master && e->as_master && !e->as_follower) check_peer_ports(e);
    if (e->master && !e->as_master) check_api_ports(e);
}

/* --- the MTU --- */

static unsigned mtu_value(int64_t value)
{
    return value >= NODE_MTU_MIN && value <= NODE_MTU_MAX ? (unsigned)value : 0;
}

static void check_mtu(struct examination *e)
{
    const struct cluster_ranges *ranges = &e->m->ranges;
    unsigned configured = mtu_value(mp_i64(cluster_field(e, "nodeMtu"), 0));
    int64_t given = (int64_t)options_file_number(&e->node, "--mtu");
    struct mtu_state s = {.device = e->interface.name,
                          .interface = e->interface.mtu,
                          .given = mtu_value(given),
                          .cluster = configured
                                         ? configured
                                         : mtu_value(mp_i64(cluster_field(e, "interfaceMtu"), 0))};
    if (!s.given && configured && (!s.interface || configured <= s.interface)) {
        option_list_add(&e->m->node_words, istr_printf("--mtu=%u", configured));
        s.given = configured;
    }
    if (ip_is_loopback(e->address.chosen)) return;
    for (unsigned i = 0; i < ranges->count[RANGE_PODS]; i++)
        s.has_ipv6_pods |= ranges->of[RANGE_PODS][i].first.size == 16;
    if (e->master) s.path = network_probe_path_mtu(e->master, s.given ? s.given : s.interface);
    check_rules_mtu(&s, &e->report);
}

/* --- the firewall --- */

static void check_firewall(struct examination *e)
{
    const struct cluster_ranges *ranges = &e->m->ranges;
    if (firewall_check(ranges->of[RANGE_PODS], ranges->count[RANGE_PODS], &e->report))
        check_report_add(
            &e->report, CHECK_FIREWALL, FINDING_WARNING,
            "if the cluster has other machines, the firewall must also let them reach %sTCP port "
            "10250 and "
            "UDP port 8472 of this node",
            e->as_master ? "the master's TCP ports (by default 6443, 7000 and 7100), and " : "");
}

/* --- all checks --- */

static void run_checks(struct examination *e)
{
    struct machine *m = e->m;
    struct check_report *r = &e->report;
    check_report_ignore(r, &m->ignored_checks, NULL);
    r->ignored[CHECK_RANGES] |= m->allows_range_overlap;
    for (unsigned i = 0; e->occasion == RANGE_CHECK_MEMBER && i < MACHINE_CHECKS; i++)
        r->ignored[i] |= i != CHECK_PORTS;
    machine_config_put_node_options(m, &e->node);
    bool has_containers =
        !m->no_node && !str_is(str_of(options_file_get(&e->node, "--driver")), "sim");
    e->address.chosen = m->ip;
    interface_find(e->address.chosen, &e->interface);
    check_address(e);
    range_check(m, e->occasion, r);
    check_ports(e, has_containers);
    proxy_check(m, e->as_master, has_containers && !options_file_get(&e->node, "--cri"), r);
    check_rules_clock(&e->clock, r);
    const bool routes_pods = node_checks_has_own_network(&e->node) && !m->ranges.has_network_plugin;
    if (!m->no_node && routes_pods) check_mtu(e);
    const unsigned errors = r->errors;
    struct error why = {0};
    if (has_containers) node_checks_programs(&e->node, r);
    /* The node's own checks stop at the first mistake, and would repeat one that has been reported. */
    if (!m->no_node && r->errors == errors && node_check_host(node_args(), &why))
        check_report_add(r, CHECK_PROGRAMS, FINDING_ERROR, "the node would not start: %s",
                         why.text);
    if (has_containers && routes_pods) check_firewall(e);
}

/* Prints the findings and frees the examination. */
static void examination_end(struct examination *e)
{
    if (e->report.text.len) fputs(e->report.text.data, stderr);
    buf_free(&e->report.text);
    buf_free(&e->cluster);
    buf_free(&e->listing);
    buf_free(&e->address.others);
    options_file_free(&e->node);
}

static int examination_result(const struct examination *e, struct error *err)
{
    const struct check_report *r = &e->report;
    if (r->errors)
        return error_set(err, E_CONFLICT,
                         "the checks found %u error%s, so nothing was changed. To continue in "
                         "spite of an error, give --ignore-check with the name in its brackets",
                         r->errors, r->errors == 1 ? "" : "s");
    if (e->m->checks_only)
        printf("%s at %s has passed the checks with %u warning%s. Nothing was changed.\n",
               e->m->name, e->m->address, r->warnings, r->warnings == 1 ? "" : "s");
    return 0;
}

int machine_checks_for_init(struct machine *m, bool restores, struct error *err)
{
    struct examination e = {.m = m,
                            .occasion = restores ? RANGE_CHECK_MEMBER : RANGE_CHECK_INIT,
                            .as_master = true,
                            .clock.after_ms = clock_wall_ms()};
    run_checks(&e);
    examination_end(&e);
    return examination_result(&e, err);
}

void machine_checks_for_restored_options(struct machine *m)
{
    struct examination e = {.m = m, .report.ignored[CHECK_RANGES] = true};
    int64_t mtu = (int64_t)options_file_number(&m->master.options, "--node-mtu");
    machine_config_put_node_options(m, &e.node);
    if (mtu_value(mtu) && node_checks_has_own_network(&e.node) &&
        !options_file_get(&e.node, "--mtu"))
        option_list_add(&m->node_words, istr_printf("--mtu=%u", mtu_value(mtu)));
    range_check(m, RANGE_CHECK_MEMBER, &e.report);
    examination_end(&e);
}

int machine_checks_for_join(struct machine *m, const struct join_token *token,
                            struct tls_config *tls, struct error *err)
{
    bool is_member = m->master.exists || m->node.exists;
    struct examination e = {.m = m,
                            .occasion = is_member ? RANGE_CHECK_MEMBER : RANGE_CHECK_JOIN,
                            .as_master = token->master,
                            .as_follower = token->follower,
                            .master = token->address};
    int rc = ask_cluster(&e, tls, err);
    if (!rc)
        rc = join_call(e.master, tls, JOIN_PATH, (struct str){0}, CHECK_CALL_MS, &e.listing, err);
    if (!rc) {
        range_check_read_answer(m, mp_read_buf(&e.cluster));
        run_checks(&e);
    }
    examination_end(&e);
    return rc ? rc : examination_result(&e, err);
}

/* A TLS handshake hangs on a path that drops large packets, although the TCP connection succeeds. */
static void explain_silence(struct examination *e)
{
    struct port_probe probe = {.address = e->master};
    struct machine towards = {0};
    network_probe_ports(&probe, 1);
    if (probe.failure && proxy_variables_get(PROXY_HTTPS))
        check_report_add(&e->report, CHECK_PROXY, FINDING_WARNING,
                         "HTTPS_PROXY applies only to image pulls. Let this machine reach %s "
                         "without the proxy",
                         e->master);
    if (probe.failure || machine_find_address(&towards, e->master, NULL) ||
        ip_is_loopback(towards.ip) || !interface_find(towards.ip, &e->interface))
        return;
    unsigned path = network_probe_path_mtu(e->master, e->interface.mtu);
    mem_auto char *command = printable_command("ip link set %s mtu %u", e->interface.name, path);
    if (path && path < e->interface.mtu)
        check_report_add(&e->report, CHECK_MTU, FINDING_ERROR,
                         "packets of %u bytes reach the master, but packets of %u do not. Lower "
                         "the interface's MTU, such as with '%s'",
                         path, e->interface.mtu, command);
}

void machine_checks_explain(const struct join_token *token, int failure)
{
    struct examination e = {.master = token->address};
    struct tls_config *any = NULL;
    if (failure == E_CLOSED) explain_silence(&e);
    /* The master's certificate was rejected, so this time is not authenticated. It serves only as a hint. */
    if (failure == E_CORRUPT &&
        !tls_config_from_texts(&any, &(struct tls_client_texts){.insecure = true}, NULL) &&
        !ask_cluster(&e, any, NULL))
        check_rules_clock(&e.clock, &e.report);
    tls_config_free(any);
    examination_end(&e);
}
