#include "master/address/floating_holder.h"

#include "api/server/advice.h"
#include "base/trace.h"
#include "proto/node/join_token.h"
#include "proto/settings/setting.h"

#include <assert.h>
#include <stdio.h>

enum {
    HOLDER_TICK_MS = 50,
    HOLDER_CHECK_MS = 1000,
    LIFETIME_RENEW_MS = 500,
    /* The address is announced at every renewal for this long, which outlasts the lifetime that it may have left on a
     * killed master. Later announcements are rare, and repair the caches of neighbors that missed the first ones. */
    ANNOUNCE_OFTEN_MS = 5000,
    ANNOUNCE_RARELY_MS = 10000,
    /* An obstacle is reported only after this long, because a restarted master finds its own expiring address. */
    OBSTACLE_REPORT_MS = (FLOATING_LIFETIME_S + 1) * 1000,
    /* The holder keeps the address through this many election timeouts without a leader. */
    LEADERLESS_ELECTIONS = 4,
};
static_assert((int)LEASE_SLOTS == (int)STORE_PEERS_MAX, "every master can have the lease");

static void holder_send(struct address_lease *l, unsigned to, struct lease_message m)
{
    buf_auto struct buf bytes = BUF_INIT;
    lease_message_write(m, &bytes);
    quorum_send(container_of(l, struct floating_holder, lease)->core->quorum, to, buf_str(&bytes));
}

static void holder_publish(struct floating_holder *h, uint64_t added_ms)
{
    h->added_ms = added_ms;
    h->core->members.own.holds_address = added_ms != 0;
    members_changed(&h->core->members);
}

static void holder_drop(struct floating_holder *h, const char *reason)
{
    if (!h->added_ms) return;
    floating_listeners_disconnect(h->listeners, h->floating.ip);
    floating_ip_remove(&h->floating);
    holder_publish(h, 0);
    trace_info("address", "released the floating address %s: %s", h->address, reason);
}

/* Adds the address or renews its lifetime, and announces it when that is due. */
static void holder_keep(struct floating_holder *h, uint64_t now_ms)
{
    struct error err = {0};
    if (h->added_ms && now_ms - h->renewed_ms < LIFETIME_RENEW_MS) return;
    if (floating_ip_add(&h->floating, &h->obstacle)) return;
    h->renewed_ms = now_ms;
    if (!h->added_ms) {
        holder_publish(h, now_ms);
        trace_info("address", "this master holds the floating address %s on %s", h->address,
                   h->floating.interface);
    }
    if (now_ms - h->added_ms > ANNOUNCE_OFTEN_MS && now_ms - h->announced_ms < ANNOUNCE_RARELY_MS)
        return;
    h->announced_ms = now_ms;
    if (neighbours_announce(h->floating.ip, h->floating.interface, &err))
        trace_warn("address", "cannot announce %s: %s", h->address, err.text);
}

static void holder_probe_work(struct bulk_job *job)
{
    struct holder_probe *p = container_of(job, struct holder_probe, job);
    floating_ip_probe(&p->target, &p->result);
}

static void holder_probe_done(struct bulk_job *job, int status)
{
    struct floating_holder *h = container_of(job, struct floating_holder, probe.job);
    h->probe.is_running = false;
    if (status || !ip_equal(h->probe.target.ip, h->floating.ip)) return;
    h->probe.due_ms = core_now_ms(h->core) + HOLDER_CHECK_MS;
    h->conflict = h->probe.result;
    if (!h->conflict.code) h->is_ours = true;
}

/* The first holder probes the address, so that a cluster restored from a backup does not take it from the original. A
 * takeover needs no probe, which could be answered by the machine of the killed holder. */
static void holder_probe(struct floating_holder *h, uint64_t now_ms)
{
    if (h->probe.is_running || now_ms < h->probe.due_ms) return;
    h->probe = (struct holder_probe){
        .job = {holder_probe_work, holder_probe_done}, .target = h->floating, .is_running = true};
    h->core->options.bulk->submit(h->core->options.bulk, &h->probe.job);
}

/* A listener at 0.0.0.0 or "::" already serves the floating address, and would not let another one have its port. */
static bool holder_needs_listener(const struct floating_holder *h)
{
    bool covers = address_is_wildcard(h->api_address) &&
                  (h->floating.ip.size == 4 || h->api_address[0] == '[');
    return h->address[0] &&
           !(covers && strcmp(strrchr(h->api_address, ':'), strrchr(h->address, ':')) == 0);
}

static void holder_check_machine(struct floating_holder *h, uint64_t now_ms)
{
    struct error err = {0};
    if (h->checked_ms && now_ms - h->checked_ms < HOLDER_CHECK_MS) return;
    int rc = floating_listeners_result(h->listeners, &err);
    if (rc == E_BUSY) return;
    if (rc)
        floating_listeners_move(h->listeners, h->address);
    else
        floating_ip_check(&h->floating, h->added_ms != 0, &err);
    h->checked_ms = now_ms;
    h->obstacle = err;
}

static void holder_observe_cluster(struct floating_holder *h, uint64_t now_ms)
{
    struct core *core = h->core;
    h->lease.voters = 0;
    for (unsigned slot = 1; slot <= quorum_slots(core->quorum); slot++) {
        const struct member *other = members_get(&core->members, slot);
        struct quorum_seat seat = quorum_seat(core->quorum, slot);
        h->lease.voters |= (uint32_t)(seat.member && seat.votes) << (slot - 1);
        if (other && other->peer_status.holds_address &&
            strcmp(other->peer_status.cluster_address, h->address) == 0)
            h->is_ours = true;
    }
    if (quorum_status(core->quorum).leader_id) h->leader_seen_ms = now_ms;
}

/* Returns why this master should not have the address now, or NULL if it should compete for it. */
static const char *holder_objection(const struct floating_holder *h, uint64_t now_ms)
{
    const struct core *core = h->core;
    uint64_t election_ms =
        core->options.election_ms ? core->options.election_ms : SETTING_DEFAULT_ELECTION_MS;
    if (h->stop_ms && (now_ms >= h->stop_ms || !h->added_ms)) return "the master is stopping";
    if (!h->checked_ms) return "this machine's network has not been checked yet";
    if (h->obstacle.code) return h->obstacle.text;
    if (atomic_load(&core->gate.gate.not_serving)) return "the master does not serve clients";
    if (!(h->lease.voters >> (h->lease.self - 1) & 1)) return "the master does not vote";
    if (!h->leader_seen_ms || now_ms - h->leader_seen_ms > LEADERLESS_ELECTIONS * election_ms)
        return "the master knows no leader";
    return NULL;
}

static void holder_report(struct floating_holder *h, uint64_t now_ms)
{
    if (!h->obstacle.code || !h->obstacle_ms) h->obstacle_ms = now_ms;
    if (h->is_ours || !address_lease_is_held(&h->lease, now_ms)) h->conflict.code = 0;
    const struct error *why =
        now_ms - h->obstacle_ms >= OBSTACLE_REPORT_MS ? &h->obstacle : &h->conflict;
    if (why->code)
        health_problem_set(&h->core->health_problems, HEALTH_FLOATING_ADDRESS, HEALTH_NOTICE,
                           ADVICE(ADVICE_CHANGE_ADDRESS),
                           "it cannot hold the floating address %s: %s", h->address, why->text);
    else
        health_problem_clear(&h->core->health_problems, HEALTH_FLOATING_ADDRESS);
}

static void holder_tick(uv_timer_t *timer)
{
    struct floating_holder *h = container_of(timer, struct floating_holder, timer);
    holder_check_machine(h, core_now_ms(h->core));
    uint64_t now_ms = core_now_ms(h->core);
    holder_observe_cluster(h, now_ms);
    const char *objection = holder_objection(h, now_ms);
    if (objection)
        holder_drop(h, objection);
    else if (!address_lease_is_held(&h->lease, now_ms))
        holder_drop(h, "a majority of the masters has not renewed the lease");
    else if (h->is_ours)
        holder_keep(h, now_ms);
    else
        holder_probe(h, now_ms);
    address_lease_tick(&h->lease, !objection, now_ms);
    holder_report(h, now_ms);
}

void floating_holder_open(struct floating_holder *h, struct core *core, uv_loop_t *loop,
                          const char *api_address)
{
    /* A new master has made no promises, and a single master has made them only to itself. */
    bool has_promised = !quorum_is_blank(core->quorum) && core->members.voters > 1;
    *h = (struct floating_holder){
        .core = core,
        .api_address = api_address,
        .lease = {.send = holder_send,
                  .self = (unsigned)core->members.self,
                  .promised_until_ms = has_promised ? core_now_ms(core) + LEASE_MS : 0}};
    uv_timer_init(loop, &h->timer);
}

void floating_holder_configure(struct floating_holder *h, const struct address_setting *setting)
{
    const char *address = setting->floating ? setting->address : "";
    struct ip ip = address_setting_floating_ip(setting);
    if (strcmp(address, h->address) == 0) return;
    holder_drop(h, "the cluster's address has changed");
    address_lease_tick(&h->lease, false, core_now_ms(h->core));
    snprintf(h->address, sizeof h->address, "%s", address);
    h->is_ours = h->is_ours && ip_equal(ip, h->floating.ip);
    h->floating = (struct floating_ip){.ip = ip};
    h->obstacle = h->conflict = (struct error){0};
    h->checked_ms = h->probe.due_ms = 0;
    health_problem_clear(&h->core->health_problems, HEALTH_FLOATING_ADDRESS);
    floating_listeners_move(h->listeners, holder_needs_listener(h) ? address : "");
    if (*address)
        uv_timer_start(&h->timer, holder_tick, 0, HOLDER_TICK_MS);
    else
        uv_timer_stop(&h->timer);
}

void floating_holder_receive(struct floating_holder *h, uint64_t from, struct str bytes)
{
    struct lease_message m;
    if (!h->core || !lease_message_read(bytes, &m)) return;
    address_lease_receive(&h->lease, (unsigned)from, m, core_now_ms(h->core));
    /* A handover does not wait for the next tick. A client that connects while nobody has the address loses a second,
     * because its kernel repeats the attempt only then. */
    if (h->address[0] && !h->added_ms && (m.type == LEASE_RELEASE || m.type == LEASE_GRANT))
        uv_timer_start(&h->timer, holder_tick, 0, HOLDER_TICK_MS);
}

void floating_holder_stop(struct floating_holder *h, unsigned grace_ms)
{
    if (!h->core) return;
    h->stop_ms = core_now_ms(h->core) + grace_ms;
    if (h->address[0]) holder_tick(&h->timer);
}
