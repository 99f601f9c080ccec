/* Maintains the Leases of nodes in kube-node-lease, for clients that read a node's last heartbeat from there.
 *
 * Heartbeats are not written to the log, so a Lease is written only on two occasions: at the node's first heartbeat,
 * and when its heartbeats stop. In between, reads of the Lease get the time of the last heartbeat from the leader's
 * memory (api/read/node_leases.h). */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/node_lifecycle/node_lifecycle_internal.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/timefmt.h"

static const char lease_namespace[] = "kube-node-lease";

static struct doc *lease_body(const struct node_lifecycle *l, const struct object *node,
                              int64_t now_us)
{
    struct record_field owner = RECORD(FIELD_TEXT("apiVersion", "v1"), FIELD_IDENTITY(node));
    return RECORD_DOC(FIELD_MAP("metadata", FIELD_ARRAY("ownerReferences", owner)),
                      FIELD_MAP("spec", FIELD_TEXT("holderIdentity", object_name(node)),
                                FIELD_INT("leaseDurationSeconds", l->times.node_grace_ms / 1000),
                                FIELD_TIME_US("renewTime", now_us)));
}

static struct object *lease_of(const struct node_lifecycle *l, const struct object *node)
{
    return world_get(l->reconciler.world, kind_lease, istr_of(lease_namespace), object_name(node));
}

void node_lease_create(struct node_lifecycle *l, const struct object *node)
{
    if (lease_of(l, node)) return;
    struct command *c = command_new(COMMAND_CREATE, kind_lease, istr_of(lease_namespace),
                                    object_name(node), l->reconciler.queue.user);
    c->body = lease_body(l, node, controller_wall_s(l->reconciler.system) * 1000000);
    c->cause = node->revision;
    /* If the command is rejected, the next heartbeat retries. */
    system_send(l->reconciler.system, c);
}

void node_lease_end(const struct watched_node *n)
{
    struct node_lifecycle *l = n->controller;
    const struct object *lease = lease_of(l, n->object);
    int64_t heard_us = controller_wall_s(l->reconciler.system) * 1000000 -
                       (int64_t)(l->clock_ms - n->heartbeat_ms) * 1000,
            written_us;
    if (!lease || !time_parse(mp_str(doc_path(lease->body, "spec.renewTime")), &written_us) ||
        heard_us <= written_us)
        return;
    struct command *c =
        command_on_version(COMMAND_UPDATE, lease, l->reconciler.queue.user, n->cause);
    c->body = edit_field(lease->body, FIELD_TIME_US("spec.renewTime", heard_us));
    system_send(l->reconciler.system, c);
}
