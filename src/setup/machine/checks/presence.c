#include "setup/machine/checks/presence.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/progress_line.h"
#include "base/text_file.h"
#include "client/polling.h"
#include "node/host/interface.h"
#include "node/host/listeners.h"
#include "node/identity/join_call.h"
#include "proto/node/join_token.h"
#include "proto/node/program_version.h"
#include "proto/object/condition.h"
#include "setup/machine/master_setup.h"
#include "setup/machine/service.h"

enum {
    PRESENCE_CALL_MS = 5000,
    PRESENCE_LOOK_MS = 250,
    PRESENCE_SETTLE_MS = 2000,
    /* Without a Lease, the cluster's interval of heartbeats is not known, so the default one is assumed. */
    FIRST_HEARTBEAT_MS = 10 * 1000 + PRESENCE_SETTLE_MS,
};

static bool is_local_host(struct str host)
{
    struct interface interface;
    struct ip ip;
    return ip_parse(host, &ip) && (ip_is_loopback(ip) || interface_find(ip, &interface));
}

/* --- masters --- */

struct master_reports {
    bool is_alive, is_settled;
    const char *address; /* The master's peer address in the member list, or NULL. */
};

static istr ask_for_text(const char *api, struct tls_config *tls, const char *path,
                         const char *field)
{
    buf_auto struct buf answer = BUF_INIT;
    if (!api || join_call(api, tls, path, (struct str){0}, PRESENCE_CALL_MS, &answer, NULL))
        return NULL;
    return istr_get(mp_str(mp_get(mp_read_buf(&answer), field)));
}

/* A master without a leader may be the one that is cut off, so it cannot settle that a third one is down. */
static void ask_for_members(const char *api, struct tls_config *tls, const char *name,
                            struct master_reports *r)
{
    buf_auto struct buf answer = BUF_INIT;
    if (join_call(api, tls, "/logship/masters", (struct str){0}, PRESENCE_CALL_MS, &answer, NULL))
        return;
    const struct mp list = mp_read_buf(&answer), members = mp_get(list, "members");
    const bool settles =
        members.type == MP_ARRAY && (mp_str(mp_get(list, "leader")).n || members.count == 2);
    mp_each(it, members) {
        if (!mp_is(mp_get(it.value, "name"), name)) continue;
        r->is_alive |= mp_bool(mp_get(it.value, "up"), false);
        if (!r->address || (settles && !r->is_settled))
            r->address = istr_get(mp_str(mp_get(it.value, "address")));
    }
    r->is_settled |= settles;
}

/* Returns the address at which other machines reach the API, according to the master's options. */
static const char *public_api(const struct machine *m)
{
    const char *api = master_setup_option(m, "--api"),
               *nat = master_setup_option(m, "--advertise-address");
    mem_auto char *behind_nat =
        api && nat && strchr(api, ':') ? address_with_host(api, str_of(nat)) : NULL;
    return behind_nat ? istr_of(behind_nat) : api;
}

static bool options_have_peer(const struct machine *m, const char *address)
{
    const struct option_list *words = &m->master.options.words;
    for (size_t i = 0; i + 1 < words->count; i++)
        if (strcmp(words->items[i], "--peer") == 0 &&
            str_eq(address_host(words->items[i + 1]), address_host(address)))
            return true;
    return false;
}

/* Behind NAT, a clone may have the same private address, so only the two processes can tell them apart. */
static bool nat_leads_elsewhere(const struct machine *m, struct tls_config *tls)
{
    istr outside = ask_for_text(public_api(m), tls, PROCESS_PATH, "instance"),
         inside = ask_for_text(master_setup_option(m, "--api"), tls, PROCESS_PATH, "instance");
    return outside && inside && outside != inside;
}

static enum presence master_locate(const struct machine *m, struct tls_config *tls,
                                   const struct master_reports *r, const char *address)
{
    mem_auto char *lock = mem_printf("%s/lock", str_not_null(master_setup_option(m, "--dir")));
    const struct str host = address_host(address);
    const bool is_local = is_local_host(host) || address_is_wildcard(address),
               is_nat =
                   host.n && str_eq(host, str_of(master_setup_option(m, "--advertise-address")));
    const bool serves = listeners_holder_may_serve(lock);
    const bool runs_here = is_local ? serves || service_runs(m, &m->master)
                                    : serves && (!r->address || options_have_peer(m, address));
    if (r->is_alive && !runs_here) return PRESENCE_ELSEWHERE;
    /* A name may stand for this machine, so only an IP address is probed. */
    struct port_probe other = {.address = address, .failure = "it is not probed"};
    if (!is_local && !is_nat && ip_parse(host, &(struct ip){0})) network_probe_ports(&other, 1);
    if (r->is_alive)
        return !other.failure || (is_nat && nat_leads_elsewhere(m, tls)) ? PRESENCE_ELSEWHERE
                                                                         : PRESENCE_HERE;
    if (!r->is_settled) return PRESENCE_UNKNOWN;
    return !other.failure || other.is_refused ? PRESENCE_DOWN_ELSEWHERE : PRESENCE_DOWN;
}

enum presence presence_of_master(const struct machine *m, struct tls_config *tls,
                                 const struct port_probe *apis, size_t count, const char **address)
{
    const char *name = master_setup_name(m);
    struct port_probe own = {.address = public_api(m)};
    enum presence found = PRESENCE_UNKNOWN;
    *address = str_not_null(own.address);
    if (!tls || !own.address) return found;
    network_probe_ports(&own, 1);
    /* The others need a moment to notice that a master has ended on this machine. */
    for (struct polling p = polling_start(PRESENCE_SETTLE_MS, PRESENCE_LOOK_MS);
         polling_next(&p);) {
        struct master_reports r = {
            .is_alive =
                !own.failure &&
                str_is(str_of(ask_for_text(own.address, tls, "/logship/status", "self")), name)};
        for (size_t i = 0; i < count; i++)
            if (!apis[i].failure) ask_for_members(apis[i].address, tls, name, &r);
        *address = r.address ? r.address : own.address;
        found = master_locate(m, tls, &r, *address);
        if (found != PRESENCE_ELSEWHERE) break;
    }
    return found;
}

/* --- nodes --- */

static bool node_has_other_boot(struct mp node)
{
    buf_auto struct buf boot = BUF_INIT;
    const struct str reported = mp_str(mp_path(node, "status.nodeInfo.bootID"));
    return reported.n && (files_read_all("/proc/sys/kernel/random/boot_id", &boot, NULL) ||
                          !str_eq(reported, text_trim(buf_str(&boot))));
}

/* A clone of a running machine has the same boot ID. The address of a simulated node belongs to no machine.
 * While two agents compete for the Node, it is unknown which of them is this machine's. */
bool presence_node_runs_here(const struct machine *m, struct mp node)
{
    if (object_condition_is_true(node, "AgentConflict")) return false;
    bool has_address = str_is(str_of(options_file_get(&m->node.options, "--driver")), "sim");
    mp_each(it, mp_path(node, "status.addresses"))
        has_address |= mp_is(mp_get(it.value, "type"), "InternalIP") &&
                       is_local_host(mp_str(mp_get(it.value, "address")));
    return has_address && !node_has_other_boot(node) && service_runs(m, &m->node);
}

/* Returns 1 if the Lease is renewed while this waits, and 0 if it is not. */
static int node_await_heartbeat(const struct machine *m, struct session *s, struct error *err)
{
    mem_auto char *path =
        mem_printf("/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/%s", m->name);
    const struct session_call call = {
        .path = path, .silence_ms = PRESENCE_CALL_MS, .retry_ms = PRESENCE_CALL_MS};
    istr first = NULL;
    int rc = 0;
    PROGRESS_LINE(step, "Asking whether the node runs elsewhere");
    for (struct polling p = polling_start(FIRST_HEARTBEAT_MS, PRESENCE_LOOK_MS);
         polling_next(&p);) {
        session_answer_auto struct session_answer lease = {0};
        rc = session_fetch(s, &call, &lease, err);
        /* A node that has just joined gets its Lease with its first heartbeat. */
        if (lease.status == 404) continue;
        if (rc) return rc;
        const struct mp spec = mp_get(mp_read_buf(&lease.packed), "spec");
        const struct str renewed = mp_str(mp_get(spec, "renewTime"));
        const int64_t grace_s = mp_i64(mp_get(spec, "leaseDurationSeconds"), 0);
        if (!renewed.n || grace_s <= 0 || grace_s > UINT32_MAX)
            return error_set(err, E_INVALID, "its Lease has no valid times");
        /* The last heartbeat of this machine's agent may still be on its way at the first look. */
        if (p.checks <= 2) first = istr_get(renewed);
        if (str_cmp(renewed, str_of(first)) > 0) return 1;
        p.timeout_ms = (uint64_t)grace_s * 1000 / 4 + PRESENCE_SETTLE_MS;
    }
    return rc;
}

enum presence presence_of_node(const struct machine *m, struct session *s, struct mp node,
                               struct error *why)
{
    const struct mp ready = mp_get(object_condition(node, "Ready"), "status");
    if (ready.type != MP_STR || mp_is(ready, "Unknown")) return PRESENCE_DOWN;
    const int beats = node_await_heartbeat(m, s, why);
    if (beats > 0) {
        error_set(why, E_CONFLICT, "this machine is a copy, and the node runs on another one");
        return PRESENCE_ELSEWHERE;
    }
    if (beats < 0)
        error_wrap(why, beats, "it is not known whether the node runs on another machine");
    else if (mp_is(ready, "True") && node_has_other_boot(node))
        error_set(why, E_CONFLICT,
                  "the node was ready with another boot ID a moment ago, so it may run on another "
                  "machine");
    else
        return PRESENCE_DOWN;
    return PRESENCE_UNKNOWN;
}
