/* Tells a copy of a node's machine from the same machine that connects again.
 *
 * Both present the owner's directory id. The leader refuses the newcomer for the moment and asks the owner
 * for its status. If the owner answers and the newcomer still asks, two machines are alive: the owner keeps
 * the node, and its statuses get the condition AgentConflict until the copy stops asking. */
#include "actors/remote_nodes/remotes_internal.h"

#include "base/trace.h"
#include "proto/object/condition.h"

enum { SILENCE_MIN_MS = 5000 }; /* on top of two heartbeat periods, which can be very short */

bool rival_is_proven(const struct remote *remote)
{
    return remote->rival && remote->rival->since_s;
}

static void request_status(const struct remote *remote)
{
    if (remote->edge) remotes_queue(remote->edge, remote->link, NODE_MESSAGE_RESEND_STATUS);
}

void rival_says_hello(struct remotes *r, struct remote *remote, const struct node_agent *agent,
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
