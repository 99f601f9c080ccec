/* Runs a master process. It opens the components from the disk upward, and then runs the core in a single event loop.
 *
 * In each loop iteration, the core first handles its input (the inbox, peers and timers). It then proposes the new
 * events and runs its subscribers. The loop sleeps only when an iteration has left no work. */
#include "base/activity.h"
#include "master/process/master_internal.h"

#include "actors/system/api_call.h"
#include "api/connect/service_dialer.h"
#include "api/encoding/seal.h"
#include "api/server/request_metrics.h"
#include "base/files.h"
#include "base/inbox_budget.h"
#include "base/mem.h"
#include "base/open_files.h"
#include "base/real_host.h"
#include "base/trace.h"
#include "base/wipe.h"
#include "history/query/past_thread.h"
#include "kube/aggregation/api_service.h"
#include "master/audit/master_audit.h"
#include "master/backup/backup_copies.h"
#include "master/nodes/node_tokens.h"
#include "master/process/review_thread.h"
#include "master/process/usable_cores.h"
#include "net/conn/conn.h"
#include "net/tls/csr.h"
#include "net/tls/node_client.h"
#include "net/tls/tls.h"
#include "proto/node/join_token.h"
#include "raft/transport/peers.h"
#include "store/compression/schedule.h"
#include "store/lifecycle/committer.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    SCRUB_BYTES_S = 8 << 20,
    /* How long a stopping master waits for running requests, which may spend 30 s in a webhook. The systemd unit and
     * service_stop wait longer than this. */
    STOP_PATIENCE_MS = 35 * 1000,
    /* How long a stopping master keeps the floating address for those requests. It accepts no connections meanwhile. */
    STOP_ADDRESS_MS = 1000,
};

/* --- The loop --- */

static void loop_wake(void *arg)
{
    uv_async_send(arg);
}

static void loop_drain(uv_async_t *async)
{
    ACTIVITY("job", "inbox");
    struct master *m = container_of(async, struct master, wake);
    core_note_input(&m->core);
    inbox_drain_some(&m->inbox);
}

/* This timer only wakes the loop, after which loop_check calls core_turn. */
static void loop_alarm(uv_timer_t *timer)
{
    uv_async_send(&container_of(timer, struct master, alarm)->wake);
}

static void loop_tick(uv_timer_t *timer);

static void loop_start_timer(uv_timer_t *timer, uv_timer_cb run, uint64_t ms)
{
    uv_update_time(timer->loop);
    uv_timer_start(timer, run, ms, 0);
}

static void loop_turn(struct master *m)
{
    if (core_turn(&m->core)) uv_async_send(&m->wake);
    cluster_settings_turn(&m->settings);
    const uint64_t ms = core_wake_in_ms(&m->core), due_ms = core_tick_due_ms(&m->core);
    if (ms)
        loop_start_timer(&m->alarm, loop_alarm, ms);
    else
        uv_timer_stop(&m->alarm);
    if (due_ms == m->tick_due_ms && uv_is_active((uv_handle_t *)&m->tick)) return;
    /* After a long tick, a timeout of 0 would run the next one before the loop has read any input. */
    const uint64_t now_ms = core_now_ms(&m->core),
                   least_ms = !uv_is_active((uv_handle_t *)&m->tick);
    m->tick_due_ms = due_ms;
    loop_start_timer(&m->tick, loop_tick, due_ms > now_ms ? due_ms - now_ms : least_ms);
}

static void loop_check(uv_check_t *check)
{
    loop_turn(container_of(check, struct master, check));
}

static void loop_tick(uv_timer_t *timer)
{
    struct master *m = container_of(timer, struct master, tick);
    master_tick(m);
    loop_turn(m);
}

static void loop_give_up_requests(uv_timer_t *timer)
{
    if (!container_of(timer, struct master, stop_deadline)->changes_role)
        trace_warn("core", "stopping although requests are still running after %d s",
                   STOP_PATIENCE_MS / 1000);
    uv_stop(timer->loop);
}

bool master_begin_stop(struct master *m, unsigned patience_ms)
{
    if (uv_is_active((uv_handle_t *)&m->stop_deadline)) return false;
    uv_timer_start(&m->stop_deadline, loop_give_up_requests, patience_ms, 0);
    floating_holder_stop(&m->address.holder, STOP_ADDRESS_MS);
    for (unsigned i = 0; i < m->edge_count; i++) edge_stop(m->edges[i]);
    return true;
}

void master_begin_restart(struct master *m)
{
    if (!master_begin_stop(m, STOP_PATIENCE_MS)) return;
    m->restarts = true;
    core_announce_stop(&m->core);
}

/* After SIGTERM, the master stays in the quorum while its requests finish. A leader does not resign first, because the
 * next leader would then call the webhooks for those requests again, and because the other masters hold an election
 * sooner when its connections close. */
static void loop_signal(uv_signal_t *signal, int number)
{
    struct master *m = signal->data;
    trace_info("core", "stopping on signal %d", number);
    m->changes_role = m->restarts = false;
    core_announce_stop(&m->core);
    if (number == SIGINT)
        uv_stop(m->loop);
    else
        master_begin_stop(m, STOP_PATIENCE_MS);
}

/* SIGHUP is only logged. It is sent when a terminal closes, and by operators who expect a daemon to reload its
 * files. */
static void loop_hangup(uv_signal_t *signal, int number)
{
    (void)signal, (void)number;
    trace_info("core", "SIGHUP has no effect: join tokens and certificates are reloaded "
                       "automatically; keys and API tokens are read at startup");
}

static void loop_open_handles(struct master *m)
{
    m->loop = uv_default_loop();
    uv_async_init(m->loop, &m->wake, loop_drain);
    inbox_init(&m->inbox, loop_wake, &m->wake);
    uv_check_init(m->loop, &m->check);
    uv_check_start(&m->check, loop_check);
    uv_timer_init(m->loop, &m->tick);
    uv_timer_init(m->loop, &m->alarm);
    uv_timer_init(m->loop, &m->stop_deadline);
    uv_signal_init(m->loop, &m->terminate);
    uv_signal_init(m->loop, &m->interrupt);
    m->terminate.data = m->interrupt.data = m;
    uv_signal_start(&m->terminate, loop_signal, SIGTERM);
    uv_signal_start(&m->interrupt, loop_signal, SIGINT);
    uv_signal_init(m->loop, &m->hangup);
    uv_signal_start(&m->hangup, loop_hangup, SIGHUP);
}

/* --- Startup --- */

static int loop_use_settings(struct cluster_settings *c, const struct settings *s,
                             struct error *err)
{
    return settings_effects_change(container_of(c, struct master, settings), s, err);
}

static int loop_open_settings(struct master *m, struct error *err)
{
    m->settings.options = &m->options;
    m->settings.keys = &m->keys.seal;
    m->settings.core = &m->core;
    m->settings.put_into_effect = loop_use_settings;
    cluster_settings_open(&m->settings);
    return settings_effects_start(m, &m->settings.started, err);
}

static int loop_open_mint(struct master *m, struct error *err)
{
    const struct master_options *o = &m->options;
    int rc =
        master_certificate_issuer_open(&m->certificate_issuer, o->ca_file, o->ca_key_file, err);
    node_client_set_ca(m->peer_tls, m->certificate_issuer.ca);
    if (rc || !o->account_key_file) return rc;
    return master_token_issuer_open(&m->token_issuer, m->keys.account, &m->keys.seal, o->ca_file,
                                    err);
}

/* Derives a front proxy CA from each seal key. The CAs are rotated together with the seal keys, so that a retired key
 * cannot be used against aggregated API servers either. */
static int loop_derive_front_proxy(struct master *m, struct error *err)
{
    buf_clear(&m->front_proxy_authorities);
    for (unsigned i = 0; i < m->keys.seal.count; i++) {
        struct derived_ca ca = {0}, *last = (struct derived_ca *)derived_ca_latest(&m->front_proxy);
        struct str secret = {(const char *)m->keys.seal.keys[i], SEAL_KEY_BYTES};
        int rc = derived_ca_make(&ca, secret, "logship front-proxy-ca", FRONT_PROXY_NAME, err);
        if (rc) return rc;
        buf_append(&m->front_proxy_authorities, ca.authority.data, ca.authority.len);
        if (i || str_eq(buf_str(&ca.authority), buf_str(&last->authority)))
            derived_ca_free(&ca);
        else if (last->authority.len)
            last->successor = mem_copy(&ca, sizeof ca);
        else
            *last = ca;
    }
    return 0;
}

static void loop_keys_changed(struct keyring *k)
{
    struct master *m = container_of(k, struct master, keys);
    struct error err = {0};
    if (loop_derive_front_proxy(m, &err)) trace_error("core", "%s", err.text);
    review_thread_caller(m->reviewer)->authority = buf_str(&m->front_proxy_authorities);
    csr_ca_free(m->certificate_issuer.ca);
    m->certificate_issuer.ca = csr_ca_of(&k->authority);
    node_client_set_ca(m->peer_tls, m->certificate_issuer.ca);
    buf_clear(&m->token_issuer.ca);
    key_list_put_certificates(&k->authority.trusted, &m->token_issuer.ca);
    cluster_settings_reload(&m->settings);
    m->certificates.due_ms = 0;
    certificate_files_tick(&m->certificates, &m->core);
}

static int loop_open_tls(struct master *m, struct error *err)
{
    const struct master_options *o = &m->options;
    int rc = tls_config_load(&m->peer_tls, o->cert_file, o->key_file, o->ca_file, TLS_PEER_REQUIRED,
                             err);
    if (!rc)
        rc = tls_config_load(&m->api_tls, o->api_cert_file ? o->api_cert_file : o->cert_file,
                             o->api_key_file ? o->api_key_file : o->key_file,
                             o->client_ca_file ? o->client_ca_file : o->ca_file, TLS_PEER_REQUESTED,
                             err);
    if (!rc)
        rc = tls_config_load(&m->node_tls, o->cert_file, o->key_file, o->ca_file, TLS_PEER_OPTIONAL,
                             err);
    m->certificates = (struct certificate_files){.configs = {m->peer_tls, m->api_tls, m->node_tls}};
    return rc ? rc : loop_open_mint(m, err);
}

/* The front proxy CA is derived from the seal key, which all masters already share. */
static int loop_open_extensions(struct master *m, struct error *err)
{
    int rc = loop_derive_front_proxy(m, err);
    if (rc) return rc;
    const struct service_dialer_options way = {m->loop, &m->inbox, &m->core.gate.gate, m->peer_tls};
    pthread_mutex_init(&m->extensions.failures.lock, NULL);
    m->extensions.webhook_clients =
        (struct webhook_clients){.loop = m->loop, .dialer = service_dialer_new(&way)};
    m->reviewer =
        review_thread_new(&(struct review_thread_options){.core = &m->core,
                                                          .core_inbox = &m->inbox,
                                                          .failures = &m->extensions.failures,
                                                          .gate = &m->core.gate.gate,
                                                          .node_tls = m->peer_tls,
                                                          .seal_key = &m->keys.seal,
                                                          .front_proxy = &m->front_proxy});
    review_thread_caller(m->reviewer)->authority = buf_str(&m->front_proxy_authorities);
    return 0;
}

static struct peer_status loop_info(const struct master *m)
{
    struct peer_status f = {0};
    snprintf(f.build, sizeof f.build, "%s", own_version().name);
    memcpy(f.installed, f.build, sizeof f.installed);
    const struct master_options *o = &m->options;
    uint64_t place = quorum_slot_of(o->core.id, o->core.server_count) - 1;
    snprintf(f.node_address, sizeof f.node_address, "%s", o->core.node_addresses[place]);
    /* If the API listens on all addresses or behind NAT, advertise it on the host at which nodes reach this master. */
    const char *port = strrchr(o->api.address, ':');
    bool anywhere = port && (o->advertised_address || !address_host(o->api.address).n ||
                             address_is_wildcard(o->api.address));
    mem_auto char *api =
        anywhere ? address_join(address_host(f.node_address), (unsigned)strtoul(port + 1, NULL, 10))
                 : mem_strdup(o->api.address);
    snprintf(f.api_address, sizeof f.api_address, "%s", api);
    gethostname(f.host, sizeof f.host - 1);
    keyring_put_status(&m->keys, &f);
    return f;
}

static void loop_receive(struct core *core, uint64_t from, struct str bytes)
{
    floating_holder_receive(&container_of(core, struct master, core)->address.holder, from, bytes);
}

static void loop_put_metrics(const struct core *core, struct buf *out)
{
    const struct master *m = container_of(core, struct master, core);
    watchdog_put_metrics(m->watchdog, out);
    if (m->options.core.put_metrics) m->options.core.put_metrics(core, out);
}

static int loop_open_core(struct master *m, struct error *err)
{
    const struct master_options *o = &m->options;
    const char *peer =
        o->core.servers[quorum_slot_of(o->core.id, o->core.server_count) - 1].address;
    mem_auto char *behind_nat =
        o->advertised_address ? address_with_host(peer, address_host(o->node_address)) : NULL;
    struct peers_options peers = {.loop = m->loop,
                                  .cluster = o->core.cluster,
                                  .id = o->core.id,
                                  .servers = o->core.servers,
                                  .server_count = o->core.server_count,
                                  .slot = quorum_stored_slot(m->store, o->core.id, o->core.joins),
                                  .listen_address = behind_nat,
                                  .is_alone = o->core.is_recording,
                                  .tls = m->peer_tls};
    bool follows = m->site.start.file.follows;
    int rc = follows ? 0 : peers_open(&m->peers, &peers, err);
    if (rc) return rc;
    struct core_options core = o->core;
    core.host = &m->host;
    core.data_dir = realpath(o->dir, NULL);
    core.manages_keys = o->manages_keys;
    core.replace_advice = data_directory_advice(m);
    core.node_listen_address = o->node_address;
    core.token_issuer = m->keys.account ? &m->token_issuer.base : NULL;
    core.default_class = true;
    /* Without the CA's key, requests are approved and cleaned up only for a test that names those controllers. */
    bool handles_requests = o->ca_key_file || core.leader_actors == LEADER_ACTORS_API_SERVER;
    core.certificate_issuer = handles_requests ? &m->certificate_issuer.base : NULL;
    core.peer_status = loop_info(m);
    core.peer_status.format = o->core.peer_status.format;
    core.peer_status.audit = o->api.audit;
    core.peer_status.backups.state = BACKUPS_NONE;
    core.receive = loop_receive;
    core.put_metrics = loop_put_metrics;
    core.reviewer = m->reviewer;
    core.api_caller = review_thread_caller(m->reviewer);
    core.opens_secret = seal_can_decrypt;
    core.opens_ctx = &m->keys.seal;
    core.sealed_since = m->keys.sealed_since;
    if (o->learns_addresses) {
        core.api_addresses = m->keys.serving;
        core.api_count = GATE_MEMBERS_MAX;
    }
    core.inbox = &m->inbox;
    core.disk = m->disk;
    core.net = follows ? NULL : peers_net(m->peers);
    core.sites = &m->site;
    core.bulk = &m->pool.bulk;
    core.backups = backup_copies_open(core.data_dir, o->core.cluster, &m->keys.seal);
    core.saves_ages = true;
    core.scrub_bytes_s = SCRUB_BYTES_S;
    core.compression_limits = &compression_default_limits;
    rc = core_open(&m->core, &core, err);
    if (rc) return rc;
    if (!follows) peers_attach(m->peers, m->core.quorum);
    if (follows) m->site_ports = site_ports_new(&m->core, m->loop, behind_nat ? behind_nat : peer);
    rc = core_start(&m->core, err);
    m->keys.core = &m->core;
    m->keys.changed = loop_keys_changed;
    if (!rc) cluster_settings_update(&m->settings);
    if (!rc) cluster_address_open(&m->address, &m->keys, m->loop);
    if (!rc) keyring_tick(&m->keys);
    return rc;
}

/* Several edges share their ports, which they could also do with another master that has the same addresses. */
static int loop_check_port_is_free(struct master *m, const char *address, struct error *err)
{
    struct conn_listener *l;
    int rc =
        conn_listen(&l, &(struct conn_listener_options){.loop = m->loop, .address = address}, err);
    if (!rc) conn_listener_close(l, NULL, NULL);
    return rc;
}

static int loop_open_edges(struct master *m, struct error *err)
{
    const struct core_options *core = &m->options.core;
    /* A recorder and the API server for envtest have few clients, and share their machine. */
    const bool is_small = core->is_recording || core->leader_actors == LEADER_ACTORS_API_SERVER;
    m->edge_count = m->options.edges;
    if (!m->edge_count) m->edge_count = is_small ? 1 : usable_cores_edges(usable_cores());
    int rc = m->edge_count > 1 ? loop_check_port_is_free(m, m->options.api.address, err) : 0;
    if (!rc && m->edge_count > 1 && !core->is_recording)
        rc = loop_check_port_is_free(m, m->options.node_address, err);
    if (rc) return rc;
    m->edges = mem_zalloc(m->edge_count * sizeof(struct edge *));
    mem_auto char *index = mem_printf("%s/past-index", m->options.dir);
    m->past = past_thread_start(m->store, index);
    m->request_metrics = request_metrics_new();
    for (unsigned i = 0; i < m->edge_count; i++) {
        m->edges[i] = edge_start(m, i, err);
        if (!m->edges[i]) return err->code;
    }
    return 0;
}

/* A start renews the certificates that are due before it loads them, whereas a check writes nothing. */
static int loop_read_files(struct master *m, bool renews, struct error *err)
{
    int rc = renews ? keyring_open(&m->keys, &m->options, err)
                    : keyring_load(&m->keys, &m->options, err);
    if (!rc) rc = loop_open_tls(m, err);
    return rc ? rc : option_files_open(&m->option_files, &m->options, err);
}

int master_check_files(const struct master_options *options, struct error *err)
{
    static struct master m;
    m.options = *options;
    int rc = loop_read_files(&m, false, err);
    if (!rc) rc = node_tokens_check(options->join_token_file, err);
    return rc ? rc : data_directory_check(options, err);
}

static int loop_open(struct master *m, struct error *err)
{
    loop_open_handles(m);
    int rc = loop_read_files(m, true, err);
    if (!rc) rc = loop_open_extensions(m, err);
    if (!rc) rc = loop_open_settings(m, err);
    if (!rc) rc = data_directory_open(m, err);
    if (rc) return rc;
    rc = loop_open_core(m, err);
    if (!rc && m->settings.wants_restart) {
        committer_stop(m->disk);
        return MASTER_CHANGES_ROLE;
    }
    if (!rc) m->watchdog = watchdog_start(m->core.quorum, m->peer_tls);
    if (!rc) rc = loop_open_edges(m, err);
    if (rc) return rc;
    m->data_size = (struct data_size){.core = &m->core, .dir = m->options.dir};
    m->restart_watch = (struct restart_watch){.core = &m->core, .options = &m->options};
    data_directory_check_filesystem(m);
    m->reach.loop = m->loop;
    m->room.core = m->program.core = &m->core;
    m->backups.keys = &m->keys;
    m->spare_memory.store = m->store;
    m->tick_due_ms = core_tick_due_ms(&m->core);
    uv_timer_start(&m->tick, loop_tick, m->options.core.heartbeat_ms, 0);
    return 0;
}

int master_run(const struct master_options *options, struct error *err)
{
    wipe_when_freed = true;
    spare_memory_limit_heaps(options->core.is_recording);
    struct master *m = mem_new(struct master);
    m->options = *options;
    m->host = real_host();
    bulk_pool_init(&m->pool, uv_default_loop());
    m->pool.core = &m->core;
    open_files_raise(); /* Each node and client connection needs a file descriptor. */
    int rc = loop_open(m, err);
    if (rc) spare_key_free(&m->keys.spare); /* Its thread must not use OpenSSL during exit(). */
    if (rc) return data_directory_explain(m, rc);
    trace_info("core", "%s serves the API at https://%s", m->options.core.name,
               options->api.address);
    if (options->started)
        options->started(options->started_ctx, &m->core.gate.gate, m->store, &m->keys.seal);
    watchdog_watch(m->watchdog, m->loop, true);
    uv_run(m->loop, UV_RUN_DEFAULT);
    watchdog_stop(m->watchdog);
    m->core.stopping = true;
    /* One more iteration sends the release of the floating address, so that the next holder need not wait. */
    floating_holder_stop(&m->address.holder, 0);
    if (m->address.applied.floating) uv_run(m->loop, UV_RUN_NOWAIT);
    /* Every acknowledged write is on a quorum of disks, so the remaining requests can be dropped. The store stays open,
     * because a job on the thread pool may still be reading it or writing a keyframe. An unfinished keyframe is removed
     * at the next start. */
    committer_stop(m->disk);
    master_audit_close(m->audit);
    fflush(NULL);
    if (m->restarts) own_process_restart();
    if (!m->changes_role) _exit(0);
    spare_key_free(&m->keys.spare);
    return MASTER_CHANGES_ROLE;
}
