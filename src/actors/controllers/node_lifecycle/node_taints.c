/* Derives a node's taints from its conditions, and computes how long pods may stay on a tainted node. It does no
 * I/O. */
#include "actors/controllers/node_lifecycle/node_lifecycle_internal.h"
#include "kube/selector/taints.h"
#include "proto/object/condition.h"
#include "proto/object/object_fields.h"

#define TAINT(name) "node.kubernetes.io/" name

/* Each rule gives its taint to the nodes whose condition has the given status. */
static const struct {
    const char *condition, *status, *key, *effect;
} taint_rules[] = {
    {.condition = "Ready", .status = "False", .key = TAINT("not-ready"), .effect = "NoSchedule"},
    {.condition = "Ready", .status = "False", .key = TAINT("not-ready"), .effect = "NoExecute"},
    /* This rule applies if the node has no Ready condition yet. */
    {.condition = "Ready", .key = TAINT("not-ready"), .effect = "NoSchedule"},
    {.condition = "Ready",
     .status = "Unknown",
     .key = TAINT("unreachable"),
     .effect = "NoSchedule"},
    {.condition = "Ready", .status = "Unknown", .key = TAINT("unreachable"), .effect = "NoExecute"},
    {.condition = "MemoryPressure",
     .status = "True",
     .key = TAINT("memory-pressure"),
     .effect = "NoSchedule"},
    {.condition = "DiskPressure",
     .status = "True",
     .key = TAINT("disk-pressure"),
     .effect = "NoSchedule"},
    {.condition = "PIDPressure",
     .status = "True",
     .key = TAINT("pid-pressure"),
     .effect = "NoSchedule"},
    {.condition = "NetworkUnavailable",
     .status = "True",
     .key = TAINT("network-unavailable"),
     .effect = "NoSchedule"},
    /* This rule applies if spec.unschedulable is set. */
    {.condition = NULL, .key = TAINT("unschedulable"), .effect = "NoSchedule"},
};
enum { TAINT_RULES = COUNT_OF(taint_rules) };

/* Returns the status of the node's condition, or an empty string if the node lacks that condition. */
static struct str node_condition(const struct object *node, const char *type)
{
    return mp_str(mp_get(status_condition(node->status, type), "status"));
}

static bool rule_applies(unsigned i, const struct object *node)
{
    if (!taint_rules[i].condition)
        return mp_bool(doc_path(node->body, "spec.unschedulable"), false);
    struct str status = node_condition(node, taint_rules[i].condition);
    return taint_rules[i].status ? str_is(status, taint_rules[i].status) : !status.n;
}

static bool rule_evicts(unsigned i)
{
    return !strcmp(taint_rules[i].effect, "NoExecute");
}

/* Returns the index of the rule for this taint, preferring one that applies to the node. Returns -1 if this controller
 * does not manage the taint. */
static int rule_of(struct mp taint, const struct object *node)
{
    int found = -1;
    for (unsigned i = 0; i < TAINT_RULES; i++) {
        if (!mp_is(mp_get(taint, "key"), taint_rules[i].key) ||
            !mp_is(mp_get(taint, "effect"), taint_rules[i].effect))
            continue;
        if (found < 0 || rule_applies(i, node)) found = (int)i;
    }
    return found;
}

bool taint_is_by_readiness(struct mp taint)
{
    return mp_is(mp_get(taint, "key"), TAINT("not-ready")) ||
           mp_is(mp_get(taint, "key"), TAINT("unreachable"));
}

static bool has_taint(struct mp taints, unsigned rule)
{
    mp_each(it, taints)
        if (mp_is(mp_get(it.value, "key"), taint_rules[rule].key) &&
            mp_is(mp_get(it.value, "effect"), taint_rules[rule].effect))
            return true;
    return false;
}

bool node_lacks_no_execute(const struct object *node)
{
    struct mp taints = doc_path(node->body, "spec.taints");
    bool unready = false;
    for (unsigned i = 0; i < TAINT_RULES; i++) {
        if (!rule_evicts(i)) continue;
        if (has_taint(taints, i)) return false;
        unready |= rule_applies(i, node);
    }
    return unready;
}

struct doc *node_tainted_body(const struct object *node, bool no_execute, int64_t now_s)
{
    struct mp taints = doc_path(node->body, "spec.taints");
    record_list_auto struct record_list list = {0};
    bool changed = false;
    mp_each(it, taints) {
        int rule = rule_of(it.value, node);
        if (rule >= 0 &&
            (!rule_applies((unsigned)rule, node) || (rule_evicts((unsigned)rule) && !no_execute))) {
            changed = true;
            continue;
        }
        record_list_add(&list, FIELD_VALUE(NULL, it.value));
    }
    for (unsigned i = 0; i < TAINT_RULES; i++) {
        if (!rule_applies(i, node) || has_taint(taints, i)) continue;
        if (rule_evicts(i) && !no_execute) continue;
        record_list_add(&list, RECORD(FIELD_TEXT("key", taint_rules[i].key),
                                      FIELD_TEXT("effect", taint_rules[i].effect),
                                      FIELD_TIME("timeAdded", now_s)));
        changed = true;
    }
    return changed ? edit_field(node->body, OMIT_EMPTY(FIELD_LIST("spec.taints", &list))) : NULL;
}

struct doc *node_unknown_status(const struct object *node, int64_t now_s)
{
    static const char *const types[] = {"Ready", "MemoryPressure", "DiskPressure", "PIDPressure"};
    struct doc *status = doc_ref(status_doc(node->status));
    bool changed = false;
    for (unsigned i = 0; i < COUNT_OF(types); i++) {
        struct str old = node_condition(node, types[i]);
        if (str_is(old, "Unknown")) continue;
        struct doc *next =
            status_with_condition(status, types[i], STR("Unknown"),
                                  old.n ? STR("NodeStatusUnknown") : STR("NodeStatusNeverUpdated"),
                                  old.n ? STR("Kubelet stopped posting node status.")
                                        : STR("Kubelet never posted node status."),
                                  now_s, NULL);
        doc_unref(status);
        status = next;
        changed = true;
    }
    if (changed) return status;
    doc_unref(status);
    return NULL;
}

bool node_has_no_execute(const struct object *node)
{
    struct mp taints = doc_path(node->body, "spec.taints");
    mp_each(it, taints)
        if (mp_is(mp_get(it.value, "effect"), "NoExecute")) return true;
    return false;
}

/* Returns for how many seconds the taint is tolerated, -1 if it is tolerated forever, or -2 if it is not tolerated. The
 * first matching toleration decides. */
static int64_t toleration_s(struct mp tolerations, struct mp taint)
{
    mp_each(it, tolerations) {
        if (!toleration_matches(it.value, taint)) continue;
        struct mp seconds = mp_get(it.value, "tolerationSeconds");
        if (seconds.type == MP_END) return -1;
        int64_t s = mp_i64(seconds, 0);
        return s < 0 ? 0 : s;
    }
    return -2;
}

int64_t node_tolerated_s(const struct object *node, const struct object *pod)
{
    int64_t least = -1;
    struct mp taints = doc_path(node->body, "spec.taints");
    struct mp tolerations = doc_path(pod->body, "spec.tolerations");
    mp_each(it, taints) {
        if (!mp_is(mp_get(it.value, "effect"), "NoExecute")) continue;
        int64_t s = toleration_s(tolerations, it.value);
        if (s == -2) return 0;
        if (s >= 0 && (least < 0 || s < least)) least = s;
    }
    return least;
}
