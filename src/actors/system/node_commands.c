#include "actors/system/node_commands.h"

#include "actors/admission/addresses/node_ranges.h"
#include "actors/objects/world/node_revocation.h"
#include "actors/system/command_request.h"
#include "actors/system/system_internal.h"
#include "kube/admission/nodes/node_restriction.h"
#include "kube/validation/validate.h"
#include "proto/node/join_token.h"
#include "proto/node/kubelet.h"
#include "proto/node/network_providers.h"
#include "proto/object/object_fields.h"

static struct str node_of(const struct command *c)
{
    return str_of(c->who + strlen(NODE_USER_PREFIX));
}

/* Returns whether the decision will reject the command anyway, for a reason that tells its sender more. An agent stops
 * a pod when it hears that its report was about an object that no longer exists. */
static bool misses_its_object(const struct actor *a, const struct command *c)
{
    if (c->op == COMMAND_CREATE) return false;
    return !a->object ||
           (!c->api_version && c->has_uid && !uid_equal(&c->uid, &a->object->id->uid));
}

/* The command is described as it was sent, because a node does not answer for what admission has changed. */
static struct node_write write_of(const struct actor *a, const struct command *c,
                                  const struct rule_target *target)
{
    bool deletes = c->op == COMMAND_DELETE || c->op == COMMAND_CONFIRM_GONE;
    return (struct node_write){.node = node_of(c),
                               .operation = c->op == COMMAND_CREATE ? NODE_CREATES
                                            : deletes               ? NODE_DELETES
                                                                    : NODE_UPDATES,
                               .kind = c->kind,
                               .subresource = target->subresource,
                               .ns = istr_str(c->ns),
                               .name = str_of(c->name),
                               .old = c->op == COMMAND_CREATE ? NULL : a->object,
                               .metadata = doc_path(c->body, "metadata"),
                               .spec = doc_path(c->body, "spec"),
                               .status = doc_root(c->status),
                               .bound_node = istr_str(c->node),
                               .is_report = !c->api_version};
}

/* Older agents give their mirror pods no owner, so the leader makes the Node the owner. */
static void mirror_complete(struct command *c, const struct object *node)
{
    if (!node || !node_runs_older_agent(node) ||
        doc_path(c->body, "metadata.ownerReferences").count)
        return;
    struct record_field owner = RECORD(
        FIELD_TEXT("apiVersion", "v1"), FIELD_BOOL("controller", true), FIELD_TEXT("kind", "Node"),
        FIELD_TEXT("name", object_name(node)), FIELD_UID("uid", &node->id->uid));
    c->body = replace_field(c->body, FIELD_ARRAY("metadata.ownerReferences", owner));
}

/* The API has validated its own requests against this version of the pod. A report names no version. */
static bool report_is_valid(const struct actor *a, const struct command *c, struct decision *out)
{
    struct causes causes = {0};
    doc_auto struct doc *old = status_whole(a->object->status);
    validate_pod_status(doc_path(a->object->body, "spec"), istr_str(a->object->node),
                        doc_root(c->status), doc_root(old), &causes);
    bool is_valid = !causes.count;
    if (!is_valid)
        decision_invalid(out, a, "%s: %s", causes.items[0].field, causes.items[0].message);
    causes_free(&causes);
    return is_valid;
}

/* Returns the node that gives its pods the addresses around `ip`, or NULL. A network plugin may ignore the pod ranges,
 * whether it runs on all nodes, beside a kubelet, or beside an agent with a network of its own. */
static const struct object *address_owner(struct system *s, struct ip ip)
{
    istr name;
    if (s->has_network_plugin || !node_ranges_find(admission_node_ranges(s->admission),
                                                   (struct ip_range){ip, 8 * ip.size}, &name))
        return NULL;
    const struct object *node = world_get(s->world, kind_node, NULL, istr_str(name));
    return node && node_runs_agent(node) && !node_has_own_network(node) ? node : NULL;
}

/* Every node installs a pod's addresses in its Services and network policies. With the address of another node's pod,
 * a pod would lend its labels to that one. */
static bool addresses_are_own(struct system *s, const struct actor *a, const struct command *c,
                              struct decision *out)
{
    struct mp old = status_path(a->object->status, "podIPs");
    unsigned i = 0;
    for (struct mp_iter it = mp_items(doc_path(c->status, "podIPs")); mp_iter_next(&it); i++) {
        struct mp text = mp_get(it.value, "ip");
        struct ip ip;
        /* A running pod keeps its address for a while after its node has been given another range. */
        if (mp_same(text, status_value(a->object->status, mp_get(mp_at(old, i), "ip")))) continue;
        const struct object *owner = ip_parse(mp_str(text), &ip) ? address_owner(s, ip) : NULL;
        if (!owner || str_eq(object_name(owner), node_of(c))) continue;
        decision_forbidden(out, a,
                           "node \"%s\" may not give a pod the address %.*s, which is in the pod "
                           "range of node %s",
                           node_of(c).p, STR_ARGS(text.s), owner->id->name);
        return false;
    }
    return true;
}

bool node_command_is_allowed(struct system *s, const struct actor *a, struct command *c,
                             struct decision *out)
{
    buf_auto struct buf why = BUF_INIT;
    struct rule_target target;
    if (node_is_revoked(s->world, node_of(c), c->node_epoch)) {
        result_refuse(&out->result, 401, "Unauthorized", NODE_REVOKED_ADVICE);
        return false;
    }
    if (!command_request_target(c, &target) || misses_its_object(a, c)) return true;
    bool is_mirror = c->kind == kind_pod && c->op == COMMAND_CREATE;
    const struct object *node = is_mirror ? world_get(s->world, kind_node, NULL, node_of(c)) : NULL;
    if (is_mirror) mirror_complete(c, node);
    const struct node_write w = write_of(a, c, &target);
    if (!node_restriction_allows(&w, &why) ||
        (is_mirror && !node_restriction_allows_owner(&w, node, &why))) {
        decision_forbidden(out, a, "%s", why.data);
        return false;
    }
    if (c->kind != kind_pod || c->op != COMMAND_STATUS || !c->status) return true;
    return (!w.is_report || report_is_valid(a, c, out)) && addresses_are_own(s, a, c, out);
}
