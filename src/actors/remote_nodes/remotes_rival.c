/* Distinguishes a clone of a node's machine from the same machine reconnecting.
 *
 * Both present the owner's directory ID. The leader temporarily rejects the newcomer and requests a status from the
 * owner. If the owner responds and the newcomer keeps trying to connect, two machines are alive. The owner then keeps
 * the node, and its status has the AgentConflict condition until the clone stops trying. */
#include "actors/remote_nodes/remotes_internal.h"

#include "base/trace.h"
#include "proto/object/condition.h"

/* A rival is forgotten after two heartbeat intervals plus this much silence, because the interval can be very short. */
enum { SILENCE_MIN_MS = 5000 };

bool rival_is_proven(const struct remote *remote)
{
    return remote->rival && remote->rival->since_s;
}

static void request_status(const struct remote *remote)
{
    if (remote->edge) remotes_queue(remote->edge, remote->link, NODE_MESSAGE_RESEND_STATUS);
}

void rival_record_hello(struct remotes *r, struct remote *remote, const struct node_agent *agent,
                        uint64_t now_ms)
{
    if (!remote->rival) remote->rival = mem_new(struct rival);
    struct rival *rival = remote->rival;
    rival->heard_ms = now_ms;
    if (rival->since_s) return;
    rival->owner = *remote->agent;
    rival->agent = *agent;
    request_status(remote);
    if (!rival->answered) return;
    struct host *host = system_host(r->options.system);
    rival->since_s = host->wall_ms(host) / 1000;
    trace_warn("remotes", "%s: the agent at %s is a copy of the one at %s, and is refused",
               remote->name, agent->address, rival->owner.address);
}

bool rival_must_wait(const struct remotes *r, const struct remote *remote,
                     const struct node_agent *agent, uint64_t now_ms)
{
    return rival_is_proven(remote) && !remote->edge &&
           now_ms - remote->heard_ms < 2 * (uint64_t)r->options.heartbeat_ms &&
           !node_agents_share_host(agent, &remote->rival->owner);
}

void rival_forget(struct remote *remote)
{
    mem_free(remote->rival);
    remote->rival = NULL;
}

void rival_expire(struct remotes *r, struct remote *remote, uint64_t now_ms)
{
    uint64_t silence_ms = 2 * (uint64_t)r->options.heartbeat_ms + SILENCE_MIN_MS;
    if (!remote->rival || now_ms - remote->rival->heard_ms < silence_ms) return;
    if (rival_is_proven(remote)) request_status(remote);
    rival_forget(remote);
}

struct doc *rival_mark_status(struct remote *remote, struct doc *status)
{
    struct rival *rival = remote->rival;
    if (rival) rival->answered = true;
    if (!rival_is_proven(remote)) return status;
    mem_auto char *text =
        mem_printf("a copy of this node's machine connects from %s and is refused; stop its agent, "
                   "or join it under another name",
                   rival->agent.address);
    return status_update_condition(status, "AgentConflict", STR("True"), STR("ClonedMachine"),
                                   str_of(text), rival->since_s);
}
