#include "actors/remote_nodes/node_owner.h"

#include "proto/object/condition.h"

#include <stdio.h>

static void copy(char *out, size_t size, struct str text)
{
    snprintf(out, size, "%.*s", STR_ARGS(text));
}

void node_agent_set(struct node_agent *a, struct str id, struct str boot, struct str address)
{
    copy(a->id, sizeof a->id, id);
    copy(a->boot, sizeof a->boot, boot);
    copy(a->address, sizeof a->address, address);
}

static struct str internal_ip(struct mp addresses)
{
    mp_each(it, addresses)
        if (mp_is(mp_get(it.value, "type"), "InternalIP"))
            return mp_str(mp_get(it.value, "address"));
    return (struct str){0};
}

/* The agent's ID is stored in systemUUID. Older and simulated agents repeat machineID there, which means that they have
 * no ID. */
void node_agent_recorded(const struct object *node, struct node_agent *out)
{
    struct mp info = status_path(node->status, "nodeInfo");
    struct str id = mp_str(mp_get(info, "systemUUID"));
    if (str_eq(id, mp_str(mp_get(info, "machineID")))) id = (struct str){0};
    struct str address = internal_ip(status_path(node->status, "addresses"));
    node_agent_set(out, id, mp_str(mp_get(info, "bootID")), address);
}

static struct str host_of(const struct node_agent *a)
{
    const char *port = strrchr(a->address, ':');
    return port ? (struct str){a->address, (size_t)(port - a->address)} : str_of(a->address);
}

bool node_agents_share_host(const struct node_agent *a, const struct node_agent *b)
{
    return str_eq(host_of(a), host_of(b));
}

/* An empty ID is unknown, so it matches any other ID. */
static bool matches(const char *a, const char *b)
{
    return !*a || !*b || strcmp(a, b) == 0;
}

/* Returns whether the masters have heard from the node within the grace period, or are still waiting for it. */
static bool counts_as_alive(const struct object *node)
{
    struct mp ready = status_condition(node->status, "Ready");
    return ready.type == MP_MAP && !mp_is(mp_get(ready, "status"), "Unknown");
}

/* The reported address is compared, because the connection may come through NAT or from a loopback address. */
static bool reports_address_of(const struct doc *status, const struct node_agent *recorded)
{
    return *recorded->address &&
           str_is(internal_ip(doc_path(status, "addresses")), recorded->address);
}

enum node_claim node_claim(const struct node_agent *new, const struct doc *status,
                           const struct node_claimed *by)
{
    struct node_agent recorded = {{0}, {0}, {0}};
    const struct node_agent *owner = by->connected;
    bool alive = owner && by->heard;
    if (!alive && !(by->node && counts_as_alive(by->node))) return CLAIM_GRANTED;
    if (!owner) {
        node_agent_recorded(by->node, &recorded);
        owner = &recorded;
    }
    bool same_id = matches(new->id, owner->id), same_boot = matches(new->boot, owner->boot);
    if (same_id && same_boot) {
        bool may_be_copy =
            alive && *new->id && (by->contested || !node_agents_share_host(new, owner));
        return may_be_copy ? CLAIM_MAYBE_REBOOTED : CLAIM_GRANTED;
    }
    if (same_id && !by->connected && reports_address_of(status, &recorded)) return CLAIM_GRANTED;
    if (!same_id || !*new->id || !*owner->id) return CLAIM_REFUSED;
    if (alive) return CLAIM_MAYBE_REBOOTED;
    return by->connected || by->left ? CLAIM_GRANTED : CLAIM_REFUSED;
}
