/* Starts and stops simulated nodes, and handles their connections to the masters. */
#include "node/sim/sim_internal.h"

#include "base/clock.h"
#include "base/digest.h"
#include "base/trace.h"
#include "node/link/flags_check.h"
#include "node/link/link_sites.h"
#include "node/link/node_doc.h"
#include "proto/node/simulated_node.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

/* This rate limit applies to the whole process, so that a flood of new pods does not cause a flood of Events. */
enum { EVENTS_PER_S = 20, EVENTS_BURST = 50 };

static struct sim_node *sim_node_of(struct master_link *l)
{
    return container_of(l, struct sim_node, link);
}

void sim_node_address(const struct sim_node *node, char out[16])
{
    uint32_t n = (100U << 24 | 64U << 16) + node->number + 1;
    snprintf(out, 16, "%u.%u.%u.%u", n >> 24, n >> 16 & 255, n >> 8 & 255, n & 255);
}

#define SIM_STORAGE "100Gi"

static struct node_info sim_info(const struct sim_node *node, char address[16])
{
    const struct simnodes_options *o = &node->sim->options;
    sim_node_address(node, address);
    return (struct node_info){
        .name = node->name,
        .address = address,
        .cpu = o->cpu,
        .memory = o->memory,
        .storage = SIM_STORAGE,
        .reserved = node->sim->reserved,
        .pods = o->pods,
        .labels = o->labels,
        .boot_id = node->sim->masters.boot,
        .machine_id = "simulated",
        .kernel = "simulated",
        .os_image = "simulated",
        .runtime = SIMULATED_RUNTIME,
        .architecture = "amd64",
        .ready_since_s = node->ready_since_s,
        .renewal = node->sim->masters.renewal,
        .brief = true,
    };
}

static void sim_put_status(struct sim_node *node, struct buf *out)
{
    char address[16];
    struct node_info info = sim_info(node, address);
    if (node->like)
        simulated_node_status(mp_get(*node->like, "status"), str_of(node->name), address, out);
    else
        node_put_status(&info, out);
}

static void sim_put_body(struct sim_node *node, struct buf *out)
{
    char address[16];
    struct node_info info = sim_info(node, address);
    if (node->like)
        sim_like_put_body(*node->like, out);
    else
        node_put_body(&info, out);
}

static void sim_on_hello(struct master_link *l, struct node_message *m)
{
    struct sim_node *node = sim_node_of(l);
    /* These are static because the caller sends them after this function returns. */
    static struct buf body, status;
    buf_clear(&body);
    buf_clear(&status);
    sim_put_body(node, &body);
    sim_put_status(node, &status);
    m->body = buf_str(&body);
    m->status = buf_str(&status);
    m->agent = str_of(node->sim->id);
}

static void sim_send_node_status(struct sim_node *node)
{
    node->ready_since_s = clock_wall_s();
    struct buf buf_auto status = BUF_INIT;
    sim_put_status(node, &status);
    struct node_message m = {.type = NODE_MESSAGE_NODE_STATUS, .status = {status.data, status.len}};
    master_link_send(&node->link, &m);
}

static void sim_on_beat(struct master_link *l, struct node_message *m)
{
    m->usage = sim_usage(sim_node_of(l));
}

static void sim_on_renewal_changed(struct master_link *l)
{
    sim_send_node_status(sim_node_of(l));
}

/* A simulated node has no containers to protect, so it obeys any masters until it has found the right site. */
static void sim_on_welcome(struct master_link *l, const struct node_message *m)
{
    struct sim_node *node = sim_node_of(l);
    struct masters_seen *seen = &node->sim->seen;
    char why[1];
    node->sync++;
    /* One process can simulate thousands of nodes, so only the first one logs its connections. */
    if (node == node->sim->nodes)
        trace_info("node", "%s joined through %s", l->name, link_address(l->link));
    if (l->masters->identity && !link_sites_trust(l, seen, m, why, sizeof why) &&
        seen->branch.origin)
        trace_warn("node",
                   "%s: master %s is not at the last known leading site; searching for that site",
                   l->name, link_address(l->link));
}

static void sim_on_message(struct master_link *l, const struct node_message *m)
{
    static const struct uid zero;
    struct sim_node *node = sim_node_of(l);
    switch (m->type) {
    case NODE_MESSAGE_POD:
        sim_pod_apply_message(node, m);
        break;
    case NODE_MESSAGE_POD_REMOVED:
        sim_pod_removed(node, &m->uid);
        break;
    case NODE_MESSAGE_SYNCED:
        sim_pods_synced(node);
        break;
    case NODE_MESSAGE_RESEND_STATUS:
        if (uid_equal(&m->uid, &zero)) {
            sim_send_node_status(node);
        } else {
            sim_pod_resend_status(node, &m->uid);
        }
        break;
    default:
        break;
    }
}

static void sim_on_stopped(struct master_link *l)
{
    struct sim *sim = sim_node_of(l)->sim;
    if (++sim->stopped < sim->options.count) return;
    uv_close((uv_handle_t *)&sim->ticker, NULL);
    for (unsigned i = 0; i < 2; i++) uv_close((uv_handle_t *)&sim->signals[i], NULL);
}

static const struct master_link_events sim_link_events = {
    .hello = sim_on_hello,
    .welcome = sim_on_welcome,
    .beat = sim_on_beat,
    .message = sim_on_message,
    .renewal_changed = sim_on_renewal_changed,
    .stopped = sim_on_stopped,
};

static void sim_on_tick(uv_timer_t *timer)
{
    struct sim *sim = timer->data;
    sim_wheel_turn(sim, uv_now(&sim->loop));
    docs_sweep(&sim->docs, 4);
}

static void sim_on_signal(uv_signal_t *signal, int number)
{
    struct sim *sim = signal->data;
    (void)number;
    for (unsigned i = 0; i < sim->options.count; i++) master_link_stop(&sim->nodes[i].link);
}

/* Derives a node's number, and thus its address, from its name. Nodes in separate processes must not share an address,
 * and only their names distinguish them. The numbers are above those of `logship simnodes` and outside the address
 * range of Services. */
static unsigned sim_number_of(const char *name)
{
    unsigned n = 0;
    for (; *name; name++) n = n * 31 + (unsigned char)*name;
    return 50000 + n % 20000;
}

/* The first nodes stand in for real Nodes and take their names. The remaining ones are named from the prefix. */
static void sim_name_node(struct sim_node *node, unsigned i)
{
    const struct simnodes_options *o = &node->sim->options;
    const struct sim_like *like = &node->sim->like;
    node->number = o->first + i;
    if (i < like->count) {
        struct str name = mp_str(mp_path(like->nodes[i], "metadata.name"));
        node->like = &like->nodes[i];
        node->name = mem_strndup(name.p, name.n);
    } else if (o->exact_name) {
        node->number = sim_number_of(o->prefix);
        node->name = mem_strdup(o->prefix);
    } else {
        node->name = mem_printf("%s%u", o->prefix, o->first + i - like->count);
    }
}

static void sim_start(struct sim *sim)
{
    static const int numbers[2] = {SIGTERM, SIGINT};
    for (unsigned i = 0; i < 2; i++) {
        uv_signal_init(&sim->loop, &sim->signals[i]);
        sim->signals[i].data = sim;
        uv_signal_start(&sim->signals[i], sim_on_signal, numbers[i]);
    }
    for (unsigned i = 0; i < SIM_WHEEL; i++) list_init(&sim->wheel.buckets[i]);
    uv_timer_init(&sim->loop, &sim->ticker);
    sim->ticker.data = sim;
    uv_timer_start(&sim->ticker, sim_on_tick, SIM_TICK_MS, SIM_TICK_MS);
    const struct simnodes_options *o = &sim->options;
    sim->nodes = mem_zalloc((size_t)o->count * sizeof *sim->nodes);
    for (unsigned i = 0; i < o->count; i++) {
        struct sim_node *node = &sim->nodes[i];
        node->sim = sim;
        sim_name_node(node, i);
        node->ready_since_s = clock_wall_s();
        node->slots = mem_zalloc((o->pods * 2 / 64 + 1) * sizeof(uint64_t));
        master_link_start(&node->link, &sim->masters, node->name, &sim_link_events);
    }
}

static void sim_free(struct sim *sim)
{
    for (unsigned i = 0; sim->nodes && i < sim->options.count; i++) {
        sim_pods_free(&sim->nodes[i]);
        mem_free(sim->nodes[i].name);
        mem_free(sim->nodes[i].slots);
    }
    mem_free(sim->nodes);
    sim_like_free(&sim->like);
    doc_unref(sim->last_body);
    docs_free(&sim->docs);
    masters_free(&sim->masters);
    mem_free(sim);
}

/* Loads the real Nodes to imitate, and fills in defaults for the options that were not given. */
static int sim_prepare(struct sim *sim, struct error *err)
{
    struct simnodes_options *o = &sim->options;
    int rc = o->like ? sim_like_load(&sim->like, o->like, err) : 0;
    if (rc) return rc;
    if (!o->prefix) o->prefix = "sim-";
    if (!o->cpu) o->cpu = "32";
    if (!o->memory) o->memory = "64Gi";
    if (!o->pods) o->pods = 110;
    if (o->pods < sim->like.pods) o->pods = sim->like.pods;
    if (!o->count && !o->like) o->count = 1;
    o->count += sim->like.count;
    if (!o->count) return error_set(err, E_NOTFOUND, "%s has no node that is ready", o->like);
    return simnodes_count_check(o->count, err);
}

/* Simulated nodes evict no pods, so they have no eviction thresholds to subtract. */
static int sim_reserve(struct sim *sim, struct error *err)
{
    const struct simnodes_options *o = &sim->options;
    const char *const capacity[RESERVED_RESOURCES] = {o->cpu, o->memory, SIM_STORAGE};
    struct reservation reservation;
    int rc = reservation_parse(o->system_reserved, o->kube_reserved, &reservation, err);
    return rc ? rc
              : reservation_subtract(&reservation, &(struct eviction_limits){0}, capacity,
                                     &sim->reserved, err);
}

/* The node of a machine that has joined keeps its ID across restarts, like a real agent. Otherwise the connection from
 * before a power loss would count as another agent's. */
static void sim_identify(struct sim *sim)
{
    const char *file = sim->options.certificate_file;
    if (file)
        snprintf(sim->id, sizeof sim->id, "joined-%llx",
                 (unsigned long long)digest_of(file, strlen(file)).lane[0]);
    else
        snprintf(sim->id, sizeof sim->id, "process-%ld", (long)getpid());
}

int simnodes_run(const struct simnodes_options *options, struct error *err)
{
    int checked = simnodes_flags_check(options, err);
    if (checked) return checked;
    struct sim *sim = mem_new(struct sim);
    sim->options = *options;
    sim_identify(sim);
    sim->event_rate = rate_limit_full(EVENTS_PER_S, EVENTS_BURST);
    int rc = sim_prepare(sim, err);
    if (!rc) rc = sim_reserve(sim, err);
    if (rc) {
        sim_like_free(&sim->like);
        mem_free(sim);
        return rc;
    }
    const struct simnodes_options *o = &sim->options;
    uv_loop_init(&sim->loop);
    const struct masters_access masters = {o->masters,     o->token,  o->token_file,
                                           o->ca_file,     o->prefix, o->certificate_file,
                                           o->masters_file};
    rc = masters_init(&sim->masters, &sim->loop, &masters, err);
    if (rc == 0) {
        (void)signal(SIGPIPE, SIG_IGN);
        (void)signal(SIGHUP, SIG_IGN);
        if (sim_shares_connections(o))
            sim->masters.pool = link_pool_new(&sim->loop, SIM_LINKS_EACH);
        sim_start(sim);
        trace_info("node", "%u simulated nodes are connecting", o->count);
    }
    uv_run(&sim->loop, UV_RUN_DEFAULT);
    uv_loop_close(&sim->loop);
    sim_free(sim);
    return rc;
}
