/* The node's place in the cluster's network: its pod ranges, its address, and the thread that serves
 * the network.
 *
 * The masters record the ranges and name them in each welcome; --pod-cidr is a wish. The node's
 * address is --address, or the one from which it reaches the masters, or, if they are on this
 * machine, the first of its pod range. A file keeps both for the next start, which may come before
 * the masters answer. Nodes with a network of their user's take no part. */
#include "node/agent/agent.h"

#include "base/trace.h"
#include "node/host/interface.h"
#include "node/host/paths.h"
#include "node/host/pod_network/network_wipe.h"
#include "node/network/view/own_file.h"

#include <stdio.h>

/* What nodes used before masters gave them ranges; they still do at such masters. */
#define FORMER_RANGE "10.88.0.0/24"

static bool takes_part(const struct agent *a)
{
    return !a->options.cri && !a->options.cni_conf;
}

static void own_write(const struct agent *a)
{
    const struct agent_network *n = &a->network;
    struct own_file own = {.range_count = n->pods.range_count};
    struct error err = {0};
    if (!takes_part(a) || n->refused[0]) return;
    memcpy(own.ranges, n->pods.ranges, sizeof own.ranges);
    memcpy(own.services, n->services, sizeof own.services);
    own.service_count = n->service_count;
    memcpy(own.pods, n->all_pods, sizeof own.pods);
    own.pod_count = n->all_pod_count;
    ip_parse(str_of(n->address), &own.address);
    if (own_file_write(n->dir, &own, &err) < 0) trace_warn("node", "%s", err.text);
}

/* --- the thread --- */

static void network_serve(struct agent *a)
{
    struct agent_network *n = &a->network;
    struct network_options options = {.api = a->api};
    struct network_self *self = &options.self;
    struct error err = {0};
    if (!n->pods.range_count) return;
    pthread_rwlock_wrlock(&n->lock);
    network_stop(n->thread);
    n->thread = NULL;
    pod_device_name(n->pods.ranges[0], n->device);
    *self =
        (struct network_self){.node = istr_of(a->options.name), .dir = n->dir, .device = n->device};
    memcpy(self->ranges, n->pods.ranges, n->pods.range_count * sizeof *self->ranges);
    ip_parse(str_of(n->address), &self->ips[0]);
    if (a->info.other_address) ip_parse(str_of(a->info.other_address), &self->ips[1]);
    if (network_start(&n->thread, &options, &err) < 0)
        trace_error("node", "the cluster's network is not served here: %s", err.text);
    pthread_rwlock_unlock(&n->lock);
}

/* --- the address --- */

static istr address_find(const struct agent *a)
{
    const struct agent_network *n = &a->network;
    char text[IP_TEXT];
    struct ip ip;
    if (a->options.address) return istr_of(a->options.address);
    if (a->link.link && link_own_ip(a->link.link, text) && ip_parse(str_of(text), &ip) &&
        !ip_is_loopback(ip))
        return istr_of(text);
    if (n->pods.range_count) return istr_of(ip_text(ip_range_at(n->pods.ranges[0], 1), text));
    return istr_of("127.0.0.1");
}

/* The node has an address of each family that its pods have. */
static void other_address_update(struct agent *a)
{
    const struct pod_network *pods = &a->network.pods;
    struct interface interface;
    char text[IP_TEXT];
    struct ip ip;
    a->info.other_address = NULL;
    if (!ip_parse(str_of(a->network.address), &ip) || !interface_find(ip, &interface)) return;
    for (unsigned i = 0; i < pods->range_count; i++)
        if (pods->ranges[i].first.size == interface.other.size)
            a->info.other_address = istr_of(ip_text(interface.other, text));
}

/* False: it has not changed. */
static bool address_update(struct agent *a)
{
    struct error err = {0};
    struct agent_pod *p;
    istr address = address_find(a);
    if (address == a->network.address) return false;
    if (node_server_move(a->server, address, &err) < 0) {
        trace_error("node", "logs and exec are not served at %s: %s", address, err.text);
        return false;
    }
    a->network.address = address;
    a->info.address = address;
    a->info.port = node_server_port(a->server);
    runtime_set_address(a->runtime, address);
    for (size_t i = 0; (p = map_next(&a->pods, &i));) p->info.host_ip = address;
    trace_info("node", "%s has the address %s", a->options.name, address);
    own_write(a);
    return true;
}

void agent_network_start(struct agent *a)
{
    other_address_update(a);
    network_serve(a);
}

/* --- the ranges --- */

/* Pods get the MTU of the machine's own network. */
static void mtu_choose(struct agent *a)
{
    struct interface interface;
    struct ip ip;
    bool own = ip_parse(str_of(a->network.address), &ip) && !ip_is_loopback(ip);
    if (own && interface_find(ip, &interface)) a->network.pods.mtu = interface.mtu;
}

/* What an earlier agent knew, else what the flags say. */
static void own_recall(struct agent *a)
{
    struct agent_network *n = &a->network;
    struct own_file own;
    own_file_read(n->dir, &own);
    if (!own.range_count && n->wanted_count) { /* perhaps an earlier release has run here */
        pod_device_name(n->wanted[0], n->device);
        network_stop_masquerading(n->device);
        memcpy(own.ranges, n->wanted, sizeof own.ranges);
        own.range_count = n->wanted_count;
    }
    memcpy(n->pods.ranges, own.ranges, sizeof own.ranges);
    n->pods.range_count = own.range_count;
    memcpy(n->services, own.services, sizeof own.services);
    n->service_count = own.service_count;
    memcpy(n->all_pods, own.pods, sizeof own.pods);
    n->all_pod_count = own.pod_count;
}

static int device_make(const struct agent *a, const struct pod_network *pods, struct error *err)
{
    const struct pod_device_ranges ranges = {.pods = pods->ranges, .pod_count = pods->range_count};
    return pod_device_make(a->dir, &ranges, err);
}

/* An address that an earlier agent had may be another machine's now. */
static void address_recall(struct agent *a)
{
    struct own_file own;
    struct interface interface;
    char text[IP_TEXT];
    own_file_read(a->network.dir, &own);
    bool usable = takes_part(a) && own.address.size && interface_find(own.address, &interface);
    a->network.address = a->options.address ? istr_of(a->options.address)
                         : usable           ? istr_of(ip_text(own.address, text))
                                            : istr_of("127.0.0.1");
}

/* Another node has the range: this one goes on without, until the masters have said theirs. */
static int device_make_first(struct agent *a, struct error *err)
{
    struct agent_network *n = &a->network;
    int rc = n->pods.range_count ? device_make(a, &n->pods, err) : 0;
    if (rc != E_EXISTS) return rc;
    trace_error("node", "pods get no network: %s", err->text);
    snprintf(n->refused, sizeof n->refused, "%s", err->text);
    n->pods = (struct pod_network){0};
    return 0;
}

int agent_network_open(struct agent *a, struct error *err)
{
    struct agent_network *n = &a->network;
    const char *wanted = a->options.pod_cidr;
    pthread_rwlockattr_t attributes;
    pthread_rwlockattr_init(&attributes);
    pthread_rwlockattr_setkind_np(&attributes, PTHREAD_RWLOCK_PREFER_WRITER_NONRECURSIVE_NP);
    pthread_rwlock_init(&n->lock, &attributes);
    pthread_rwlockattr_destroy(&attributes);
    n->dir = mem_printf("%s/network", a->dir);
    if (wanted) ip_ranges_parse(str_of(wanted), n->wanted, &n->wanted_count);
    int rc = path_make_dir(n->dir, 0755, err);
    if (takes_part(a)) own_recall(a);
    if (rc == 0) rc = device_make_first(a, err);
    address_recall(a);
    mtu_choose(a);
    own_write(a); /* also if the masters never answer: the device has to be found again */
    return rc;
}

void agent_network_close(struct agent *a)
{
    network_stop(a->network.thread);
    pthread_rwlock_destroy(&a->network.lock);
    buf_free(&a->network.problem);
    buf_free(&a->network.unserved);
    mem_free(a->network.dir);
}

void agent_network_hello(struct agent *a, struct node_message *hello)
{
    bool moved = address_update(a);
    other_address_update(a);
    if (moved) network_serve(a);
    hello->wants_ranges = takes_part(a);
}

static struct pod_network network_told(const struct agent *a, struct str ranges)
{
    struct pod_network told = {.mtu = a->network.pods.mtu};
    for (struct mp_iter it = mp_items(mp_read(ranges.p, ranges.n)); mp_iter_next(&it);)
        if (told.range_count < 2 &&
            ip_range_parse(mp_str(it.value), &told.ranges[told.range_count]))
            told.range_count++;
    if (told.range_count) return told;
    memcpy(told.ranges, a->network.wanted, sizeof told.ranges);
    told.range_count = a->network.wanted_count;
    if (!told.range_count) ip_ranges_parse(STR(FORMER_RANGE), told.ranges, &told.range_count);
    return told;
}

static bool ranges_equal(const struct ip_range *a, unsigned a_count, const struct ip_range *b,
                         unsigned b_count)
{
    return a_count == b_count && memcmp(a, b, a_count * sizeof *a) == 0;
}

static int ranges_take(struct agent *a, const struct pod_network *told, struct error *err)
{
    int rc = device_make(a, told, err);
    if (rc == 0) rc = runtime_set_network(a->runtime, told, err);
    if (rc < 0) return rc;
    a->network.pods = *told;
    a->checked_ms = 0; /* the runtime can run pods now */
    own_write(a);
    return 0;
}

/* False: they are as before. */
static bool text_take(struct str text, struct ip_range ranges[2], unsigned *range_count)
{
    struct ip_range told[2] = {0};
    unsigned count;
    if (!ip_ranges_parse(text, told, &count) || ranges_equal(told, count, ranges, *range_count))
        return false;
    memcpy(ranges, told, sizeof told);
    *range_count = count;
    return true;
}

/* False: the node goes on without them, says why, and tries again. */
static bool ranges_try(struct agent *a)
{
    struct agent_network *n = &a->network;
    struct error err = {0};
    bool taken = ranges_take(a, &n->told, &err) == 0;
    bool same = strcmp(n->refused, err.text) == 0;
    if (!taken && !same) trace_error("node", "pods get no network: %s", err.text);
    snprintf(n->refused, sizeof n->refused, "%s", taken ? "" : err.text);
    agent_note_ready(a);
    if (!taken && !same) agent_send_node_status(a);
    return taken;
}

static void ranges_serve(struct agent *a)
{
    agent_network_open_loopback(a);
    (void)address_update(a);
    other_address_update(a);
    agent_send_node_status(a);
    network_serve(a);
}

void agent_network_retry(struct agent *a)
{
    const struct agent_network *n = &a->network;
    if (n->refused[0] && n->told.range_count && a->link.welcomed && ranges_try(a)) ranges_serve(a);
}

void agent_network_welcome(struct agent *a, const struct node_message *welcome)
{
    struct agent_network *n = &a->network;
    if (!takes_part(a) || a->distrust[0]) return;
    mtu_choose(a);
    struct pod_network told = n->told = network_told(a, welcome->ranges);
    if (n->wanted_count && !ranges_equal(told.ranges, told.range_count, n->wanted, n->wanted_count))
        trace_warn("node",
                   "%s keeps the pod range that the masters have recorded, not --pod-cidr %s; to "
                   "change it, delete the Node and start this agent again",
                   a->options.name, a->options.pod_cidr);
    bool same = ranges_equal(told.ranges, told.range_count, n->pods.ranges, n->pods.range_count);
    if (text_take(welcome->services, n->services, &n->service_count)) own_write(a);
    if (text_take(welcome->pods, n->all_pods, &n->all_pod_count)) own_write(a);
    if (!same) {
        if (ranges_try(a)) ranges_serve(a);
        return;
    }
    agent_network_open_loopback(a);
}

bool agent_network_left(const struct agent_pod *p)
{
    const struct pod_network *pods = &p->agent->network.pods;
    struct ip ip;
    if (!pods->range_count || !ip_parse(str_of(p->brief.ip), &ip)) return false;
    for (unsigned i = 0; i < pods->range_count; i++)
        if (ip_range_holds(pods->ranges[i], ip)) return false;
    return true;
}
