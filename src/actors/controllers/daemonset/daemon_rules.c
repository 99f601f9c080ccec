#include "actors/controllers/daemonset/daemonset_internal.h"
#include "kube/selector/affinity.h"
#include "kube/selector/taints.h"
#include "proto/record/record.h"

/* These tolerations are added to every DaemonSet pod, so that it stays on an unhealthy node as long as the node
 * exists. */
static const struct automatic_toleration {
    const char *key, *effect;
    bool host_network; /* The toleration is added only to pods that use the host network. */
} automatic[] = {
    {.key = "node.kubernetes.io/not-ready", .effect = "NoExecute"},
    {.key = "node.kubernetes.io/unreachable", .effect = "NoExecute"},
    {.key = "node.kubernetes.io/disk-pressure", .effect = "NoSchedule"},
    {.key = "node.kubernetes.io/memory-pressure", .effect = "NoSchedule"},
    {.key = "node.kubernetes.io/pid-pressure", .effect = "NoSchedule"},
    {.key = "node.kubernetes.io/unschedulable", .effect = "NoSchedule"},
    {.key = "node.kubernetes.io/network-unavailable", .effect = "NoSchedule", .host_network = true},
};
enum { AUTOMATIC = COUNT_OF(automatic) };

/* Returns whether this is one of the automatic tolerations. Any tolerationSeconds is ignored, and is lost when the
 * automatic toleration replaces this one. */
static bool is_automatic(struct mp toleration)
{
    for (unsigned i = 0; i < AUTOMATIC; i++)
        if (mp_is(mp_get(toleration, "key"), automatic[i].key) &&
            mp_is(mp_get(toleration, "operator"), "Exists") &&
            mp_is(mp_get(toleration, "effect"), automatic[i].effect))
            return true;
    return false;
}

static void put_tolerations(struct buf *out, struct mp spec)
{
    bool host_network = mp_bool(mp_get(spec, "hostNetwork"), false);
    record_list_auto struct record_list list = {0};
    mp_each(it, mp_get(spec, "tolerations"))
        if (!is_automatic(it.value)) record_list_add(&list, FIELD_VALUE(NULL, it.value));
    for (unsigned i = 0; i < AUTOMATIC; i++) {
        if (automatic[i].host_network && !host_network) continue;
        record_list_add(&list, RECORD(FIELD_TEXT("key", automatic[i].key),
                                      FIELD_TEXT("operator", "Exists"),
                                      FIELD_TEXT("effect", automatic[i].effect)));
    }
    record_write(out, FIELD_LIST(NULL, &list));
}

void daemon_rules_free(struct daemon_rules *r)
{
    buf_free(&r->tolerations);
    *r = (struct daemon_rules){0};
}

void daemon_rules_read(struct daemon_rules *r, const struct doc *set)
{
    struct mp spec = doc_path(set, "spec.template.spec");
    daemon_rules_free(r);
    r->node = mp_str(mp_get(spec, "nodeName"));
    r->selector = mp_get(spec, "nodeSelector");
    r->affinity = mp_path(spec, "affinity.nodeAffinity");
    put_tolerations(&r->tolerations, spec);
}

void daemon_rules_apply(const struct daemon_rules *r, const struct object *node, bool *wanted,
                        bool *allowed)
{
    *wanted = *allowed = false;
    if (!node || (r->node.n && !str_eq(r->node, object_name(node))) ||
        !affinity_matches_node_selector(r->selector, node) || !affinity_allows(r->affinity, node))
        return;
    struct mp taints = doc_path(node->body, "spec.taints"),
              tolerations = mp_whole(r->tolerations.data, r->tolerations.len);
    *wanted = taints_first_untolerated(taints, tolerations).type == MP_END;
    *allowed = true;
    for (struct mp_iter it = mp_items(taints); !*wanted && mp_iter_next(&it);)
        if (mp_is(mp_get(it.value, "effect"), "NoExecute") &&
            !taints_tolerated(tolerations, it.value))
            *allowed = false;
}
