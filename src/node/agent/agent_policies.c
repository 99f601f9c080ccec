/* Connects pods to the network thread. A pod's containers wait until its network policies are enforced, and the Node's
 * conditions report when the machine drops the packets of pods. */
#include "node/agent/agent.h"

#include "base/trace.h"

enum {
    /* The wait is split into short attempts, so that the network thread can be replaced between them. */
    TRY_MS = 1000,
    TRIES = 30
};

/* Parses the addresses that the runtime reported for the sandbox, and returns how many there are. */
static unsigned read_ips(const struct pod_sandbox_made *s, struct ip ips[2])
{
    struct str rest = str_of(s->more_ips), word;
    unsigned count = ip_parse(str_of(s->ip), &ips[0]);
    while (count == 1 && str_split(&rest, ' ', &word)) count += ip_parse(word, &ips[1]);
    return count;
}

static int pod_try(struct agent *a, const struct policies_pod *pod, struct error *err)
{
    pthread_rwlock_rdlock(&a->network.lock);
    struct network *n = a->network.thread;
    int rc = n ? network_pod_up(n, pod, TRY_MS, err) : 0;
    pthread_rwlock_unlock(&a->network.lock);
    return rc;
}

int agent_pod_guard(struct agent *a, const struct pod_brief *b, const struct pod_sandbox_made *s,
                    uint64_t revision, struct error *err)
{
    struct ip ips[2] = {0};
    const struct policies_pod pod = {.ns = str_of(b->ns),
                                     .name = str_of(b->name),
                                     .labels = doc_path(b->body, "metadata.labels"),
                                     .ips = ips,
                                     .ip_count = read_ips(s, ips),
                                     .revision = revision};
    int rc = 0;
    /* The pod uses the host network, or a network that the user provides. */
    if (!pod.ip_count) return 0;
    agent_host_ports(a, b, ips);
    for (unsigned i = 0; i < TRIES; i++) {
        rc = pod_try(a, &pod, err);
        if (rc != E_TIMEOUT && rc != E_CLOSED) break;
    }
    return rc;
}

void agent_pod_unguard(struct agent *a, const char *text)
{
    struct ip ip;
    if (!ip_parse(str_of(text), &ip)) return;
    pthread_rwlock_rdlock(&a->network.lock);
    if (a->network.thread) network_pod_down(a->network.thread, ip);
    pthread_rwlock_unlock(&a->network.lock);
}

/* Fetches the current message for one of the Node's conditions into *kept. Returns true if it has changed. */
static bool condition_update(struct network *n, void (*put)(struct network *, struct buf *),
                             struct buf *kept, const char **fact)
{
    struct buf now = BUF_INIT;
    if (n) put(n, &now);
    bool changed = !str_eq(buf_str(&now), buf_str(kept));
    buf_free(kept);
    *kept = now;
    *fact = now.len ? now.data : NULL;
    return changed;
}

void agent_network_update_conditions(struct agent *a)
{
    struct agent_network *n = &a->network;
    bool changed =
        condition_update(n->thread, network_put_problem, &n->problem, &a->info.packets_dropped);
    changed |= condition_update(n->thread, network_put_unserved, &n->unserved, &a->info.unserved);
    if (changed) agent_send_node_status(a);
}
