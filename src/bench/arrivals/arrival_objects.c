#include "bench/arrivals/arrival_objects.h"

#include "actors/scheduler/pods/resources.h"
#include "base/mem.h"
#include "proto/object/owners.h"
#include "proto/record/record.h"
#include "proto/scalar/names.h"
#include "proto/scalar/quantity.h"

#include <inttypes.h>
#include <stdio.h>
#include <xxhash.h>

#define HOSTNAME_LABEL "kubernetes.io/hostname"
#define PAUSE_CONTAINER                                                                            \
    FIELD_GROUP(FIELD_TEXT("name", "main"), FIELD_TEXT("image", "registry.k8s.io/pause:3.10"))
#define OWN_LABEL FIELD_TEXT(ARRIVAL_LABEL, "true")
#define OWN_TAINT FIELD_GROUP(FIELD_TEXT("key", ARRIVAL_LABEL), FIELD_TEXT("effect", "NoSchedule"))

enum { USER_PRIORITY_MAX = 1000000000, CLUSTER_CRITICAL_PRIORITY = 2000000000 };

void arrival_name(struct str original, char out[ARRIVAL_NAME_SIZE])
{
    int n = snprintf(out, ARRIVAL_NAME_SIZE, "replay-%.*s", STR_ARGS(original));
    if ((size_t)n != strlen("replay-") + original.n || n >= ARRIVAL_NAME_SIZE ||
        name_check_dns_label(str_of(out)))
        snprintf(out, ARRIVAL_NAME_SIZE, "replay-%016" PRIx64,
                 (uint64_t)XXH3_64bits(original.p, original.n));
}

void arrival_pod_name(uint32_t index, unsigned restarts, char out[ARRIVAL_NAME_SIZE])
{
    const int n = snprintf(out, ARRIVAL_NAME_SIZE, ARRIVAL_POD_PREFIX "%" PRIu32, index);
    if (restarts) snprintf(out + n, (size_t)(ARRIVAL_NAME_SIZE - n), "-%u", restarts);
}

/* Returns whether this is the resource of a GPU vendor, such as "nvidia.com/gpu" or "gpu.intel.com/i915". */
static bool resource_is_gpu(struct str name)
{
    return str_ends(name, "/gpu") || str_is(name, "gpu.intel.com/i915") ||
           str_is(name, "gpu.intel.com/xe");
}

/* Amounts are capped far above any real one, so that adding them cannot overflow. */
static void amounts_add(struct arrival_amounts *to, size_t which, int64_t amount)
{
    const int64_t most = INT64_C(1) << 56;
    to->of[which] = amount < 0                       ? to->of[which]
                    : amount >= most - to->of[which] ? most
                                                     : to->of[which] + amount;
}

/* --- affinity and topology spread --- */

/* Returns whether the API server has already merged this entry of matchLabelKeys into the term's selector. It rejects
 * a new pod that has the key in both places. */
static bool rule_has_merged_key(struct mp term, struct mp key)
{
    mp_each(it, mp_path(term, "labelSelector.matchExpressions"))
        if (str_eq(mp_str(mp_get(it.value, "key")), mp_str(key))) return true;
    return false;
}

static bool rule_holds_names(struct mp parent, struct str key)
{
    struct mp subject = mp_get(parent, "key");
    return str_is(key, "namespaces") || str_is(key, ARRIVAL_NAMESPACE_LABEL) ||
           (str_is(key, "values") &&
            (mp_is(subject, "metadata.name") || mp_is(subject, ARRIVAL_NAMESPACE_LABEL)));
}

/* Copies the value of `key` in `parent`, and translates the names of nodes and namespaces in it. */
static void rule_copy(struct mp parent, struct str key, struct mp value, struct buf *out)
{
    if (value.type == MP_MAP) {
        mp_put_map(out, value.count);
        mp_each(it, value) {
            mp_put_str(out, it.key);
            rule_copy(value, it.key, it.value, out);
        }
    } else if (value.type == MP_ARRAY) {
        bool label_keys = str_is(key, "matchLabelKeys") || str_is(key, "mismatchLabelKeys");
        size_t mark = mp_begin(out);
        uint32_t count = 0;
        mp_each(it, value) {
            if (label_keys && rule_has_merged_key(parent, it.value)) continue;
            rule_copy(parent, key, it.value, out);
            count++;
        }
        mp_end_array(out, mark, count);
    } else if (value.type == MP_STR && rule_holds_names(parent, key)) {
        char name[ARRIVAL_NAME_SIZE];
        arrival_name(value.s, name);
        mp_put_z(out, name);
    } else {
        mp_put(out, value);
    }
}

static struct mp rules_of(struct mp spec, const char *field, struct buf *out)
{
    struct mp rules = mp_get(spec, field);
    if (rules.type == MP_MAP || rules.type == MP_ARRAY) rule_copy(spec, str_of(field), rules, out);
    return mp_read_buf(out);
}

/* Returns the node that the pod's affinity names in the way of the DaemonSet controller, or an empty string. */
static struct str rules_only_node(struct mp spec)
{
    struct mp terms = mp_path(
        spec,
        "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms");
    struct mp field = mp_at(mp_get(mp_at(terms, 0), "matchFields"), 0),
              names = mp_get(field, "values");
    bool only = terms.count == 1 && mp_is(mp_get(field, "operator"), "In") && names.count == 1;
    return only ? mp_str(mp_at(names, 0)) : (struct str){0};
}

/* --- taints and tolerations --- */

static bool taint_is_automatic(struct mp taint)
{
    return str_starts(mp_str(mp_get(taint, "key")), "node.kubernetes.io/");
}

/* Copies a taint or toleration. NoExecute becomes NoSchedule, because the trace already contains the evictions. */
static void taint_copy(struct mp from, struct record_list *out)
{
    struct mp effect = mp_get(from, "effect");
    record_list_add(
        out,
        RECORD(FIELD_COPY("key", from), FIELD_COPY("operator", from), FIELD_COPY("value", from),
               OMIT_EMPTY(FIELD_TEXT("effect", mp_is(effect, "NoExecute") ? STR("NoSchedule")
                                                                          : mp_str(effect)))));
}

/* --- pods --- */

static void prerequisite_add(struct arrivals *a, const char *name, bool is_namespace,
                             struct record_field object)
{
    if (map_get(&a->prerequisites, name, strlen(name))) return;
    buf_auto struct buf packed = BUF_INIT;
    record_write(&packed, object);
    struct arrival_prerequisite *p = arena_new_of(a->arena, struct arrival_prerequisite);
    *p = (struct arrival_prerequisite){arena_text(a->arena, str_of(name)), is_namespace,
                                       arrivals_keep(a, &packed)};
    map_put(&a->prerequisites, p->name, strlen(name), p);
}

/* The labels are kept for namespace selectors. Those of Kubernetes itself would turn on admission checks. */
static void namespace_require(struct arrivals *a, const char *name, struct mp labels)
{
    record_list_auto struct record_list kept = {0};
    mp_each(it, labels)
        if (!str_is(it.key, ARRIVAL_NAMESPACE_LABEL) && !str_is(it.key, ARRIVAL_LABEL) &&
            !str_starts(it.key, "pod-security.kubernetes.io/"))
            record_list_add_pair(&kept, it.key, FIELD_VALUE(NULL, it.value));
    prerequisite_add(a, name, true,
                     RECORD(FIELD_TEXT("apiVersion", "v1"), FIELD_TEXT("kind", "Namespace"),
                            FIELD_MAP("metadata", FIELD_TEXT("name", name),
                                      FIELD_MAP("labels", OWN_LABEL, FIELD_PAIRS(&kept)))));
}

/* Writes the name of a PriorityClass with the pod's priority, or "" for the default priority. The names contain a dot,
 * so they differ from those of the namespaces. */
static void priority_require(struct arrivals *a, struct mp spec, char out[ARRIVAL_NAME_SIZE])
{
    int64_t value = mp_i64(mp_get(spec, "priority"), 0);
    bool never = mp_is(mp_get(spec, "preemptionPolicy"), "Never");
    out[0] = 0;
    if (value > USER_PRIORITY_MAX) {
        snprintf(out, ARRIVAL_NAME_SIZE, "system-%s-critical",
                 value > CLUSTER_CRITICAL_PRIORITY ? "node" : "cluster");
    } else if (value || never) {
        snprintf(out, ARRIVAL_NAME_SIZE, "replay.priority%" PRId64 "%s", value,
                 never ? "-never" : "");
        prerequisite_add(
            a, out, false,
            RECORD(FIELD_TEXT("apiVersion", "scheduling.k8s.io/v1"),
                   FIELD_TEXT("kind", "PriorityClass"),
                   FIELD_MAP("metadata", FIELD_TEXT("name", out), FIELD_MAP("labels", OWN_LABEL)),
                   FIELD_INT("value", value),
                   FIELD_IF(never, FIELD_TEXT("preemptionPolicy", "Never"))));
    }
}

/* Sums the requests as the scheduler does, so that one container can replace all of them. */
static void reduce_requests(struct mp spec, struct record_list *requests,
                            struct record_list *limits, struct arrival_template *t)
{
    struct extended extended;
    struct resource_row row = resource_row_of_pod(spec, &extended);
    t->requests.of[AMOUNT_PODS] = 1;
    for (unsigned i = 0; i < RESOURCE_FIXED + extended.count; i++) {
        int64_t amount =
            i < RESOURCE_FIXED ? row.amount[i] : (int64_t)extended.at[i - RESOURCE_FIXED].amount;
        if (!amount) continue;
        struct str name = i < RESOURCE_FIXED ? str_of(resource_fixed_names[i])
                                             : extended.at[i - RESOURCE_FIXED].name;
        char text[24];
        snprintf(text, sizeof text, "%" PRId64 "%s", amount, i == RESOURCE_CPU ? "m" : "");
        record_list_add_pair(requests, name, FIELD_TEXT(NULL, text));
        /* Kubernetes requires an equal limit for extended resources and huge pages. */
        if (i >= RESOURCE_FIXED) record_list_add_pair(limits, name, FIELD_TEXT(NULL, text));
        if (i == RESOURCE_CPU || i == RESOURCE_MEMORY)
            amounts_add(&t->requests, i == RESOURCE_CPU ? AMOUNT_CPU : AMOUNT_MEMORY, amount);
        else if (resource_is_gpu(name))
            amounts_add(&t->requests, AMOUNT_GPU, amount);
        t->constrained |= i >= RESOURCE_EPHEMERAL && !str_is(name, ARRIVAL_GPU);
    }
    extended_free(&extended);
}

static void reduce_ports(struct mp containers, bool only_sidecars, struct record_list *ports)
{
    mp_each(c, containers) {
        if (only_sidecars && !mp_is(mp_get(c.value, "restartPolicy"), "Always")) continue;
        mp_each(it, mp_get(c.value, "ports"))
            if (mp_i64(mp_get(it.value, "hostPort"), 0))
                record_list_add(ports, RECORD(FIELD_COPY("containerPort", it.value),
                                              FIELD_COPY("hostPort", it.value),
                                              FIELD_COPY("hostIP", it.value),
                                              FIELD_COPY("protocol", it.value)));
    }
}

/* The scheduler spreads the pods of one owner, so the owner's UID is kept. Its kind becomes one that no cluster serves,
 * because a garbage collector would delete the pods of an owner that it can look up and does not find. */
static void reduce_owner(struct mp metadata, struct record_list *owners)
{
    struct mp owner = owners_controller(mp_get(metadata, "ownerReferences"));
    if (owner.type == MP_END) return;
    record_list_add(owners, RECORD(FIELD_TEXT("apiVersion", "bench.logship/v1"),
                                   FIELD_TEXT("kind", "Owner"), FIELD_COPY("name", owner),
                                   FIELD_COPY("uid", owner), FIELD_BOOL("controller", true)));
}

static void reduce_pod(struct arrivals *a, struct arrival_source from, struct arrival_template *t,
                       struct buf *out)
{
    struct mp metadata = mp_get(from.pod, "metadata"), spec = mp_get(from.pod, "spec");
    record_list_auto struct record_list requests = {0}, limits = {0}, ports = {0},
                                        tolerations = {0}, owners = {0};
    buf_auto struct buf packed_affinity = BUF_INIT, packed_spread = BUF_INIT;
    char ns[ARRIVAL_NAME_SIZE], priority[ARRIVAL_NAME_SIZE];
    arrival_name(from.ns, ns);
    namespace_require(a, ns, from.ns_labels);
    priority_require(a, spec, priority);
    t->priority = mp_i64(mp_get(spec, "priority"), 0);
    reduce_requests(spec, &requests, &limits, t);
    reduce_ports(mp_get(spec, "containers"), false, &ports);
    reduce_ports(mp_get(spec, "initContainers"), true, &ports);
    reduce_owner(metadata, &owners);
    record_list_add(&tolerations, RECORD(OWN_TAINT, FIELD_TEXT("operator", "Exists")));
    mp_each(it, mp_get(spec, "tolerations"))
        if (!taint_is_automatic(it.value) || !mp_is(mp_get(it.value, "effect"), "NoExecute"))
            taint_copy(it.value, &tolerations);
    struct mp affinity = rules_of(spec, "affinity", &packed_affinity),
              selector = mp_get(spec, "nodeSelector");
    struct mp spread = rules_of(spec, "topologySpreadConstraints", &packed_spread);
    t->constrained |= (affinity.count && !from.gpu_models) || spread.count || ports.count ||
                      (selector.type == MP_MAP && selector.count);
    record_write(
        out,
        RECORD(
            FIELD_MAP("metadata", FIELD_TEXT("namespace", ns),
                      FIELD_EDIT("labels", mp_get(metadata, "labels"), OWN_LABEL),
                      OMIT_EMPTY(FIELD_LIST("ownerReferences", &owners))),
            FIELD_MAP(
                "spec",
                FIELD_ARRAY(
                    "containers",
                    RECORD(PAUSE_CONTAINER,
                           FIELD_MAP("resources", FIELD_MAP("requests", FIELD_PAIRS(&requests)),
                                     OMIT_EMPTY(FIELD_MAP("limits", FIELD_PAIRS(&limits)))),
                           OMIT_EMPTY(FIELD_LIST("ports", &ports)))),
                FIELD_EDIT("nodeSelector", selector, OWN_LABEL),
                FIELD_LIST("tolerations", &tolerations),
                OMIT_EMPTY(FIELD_VALUE("affinity", affinity)),
                OMIT_EMPTY(FIELD_VALUE("topologySpreadConstraints", spread)),
                OMIT_EMPTY(FIELD_TEXT("priorityClassName", priority)),
                FIELD_BOOL("automountServiceAccountToken", false),
                /* No kubelet confirms a deletion, so a preempted pod must need no confirmation. */
                FIELD_INT("terminationGracePeriodSeconds", 0))));
}

const struct arrival_template *arrival_template_of(struct arrivals *a, struct arrival_source from)
{
    struct arrival_template made = {0};
    buf_auto struct buf packed = BUF_INIT;
    reduce_pod(a, from, &made, &packed);
    struct arrival_template *t = map_get(&a->templates, packed.data, packed.len);
    if (t) return t;
    struct mp kept = arrivals_keep(a, &packed);
    struct str only_node = rules_only_node(mp_get(from.pod, "spec"));
    t = arena_new_of(a->arena, struct arrival_template);
    *t = made;
    t->metadata = mp_get(kept, "metadata");
    t->spec = mp_get(kept, "spec");
    t->ns = arena_text(a->arena, mp_str(mp_get(t->metadata, "namespace")));
    t->original_ns = arena_text(a->arena, from.ns);
    if (from.gpu_models) t->gpu_models = arena_text(a->arena, str_of(from.gpu_models));
    if (only_node.n) t->only_node = arena_text(a->arena, only_node);
    map_put(&a->templates, kept.raw.p, kept.raw.n, t);
    return t;
}

/* The annotations let a scheduler plan with the trace's times, which its own clock does not show. */
void arrival_put_pod(const struct arrivals *a, uint32_t index, unsigned restarts,
                     const char *scheduler, struct buf *out)
{
    const struct arrival_pod *pod = &a->pods[index];
    char name[ARRIVAL_NAME_SIZE], node[ARRIVAL_NAME_SIZE] = "", arrival[32], duration[32] = "";
    arrival_pod_name(index, restarts, name);
    snprintf(arrival, sizeof arrival, "%.15g", pod->created_s);
    if (pod->duration_s != ARRIVAL_NEVER)
        snprintf(duration, sizeof duration, "%.15g", pod->duration_s);
    if (pod->given_node != ARRIVAL_NO_NODE)
        arrival_name(str_of(a->nodes[pod->given_node].name), node);
    const struct record_field annotations =
        FIELD_MAP("annotations", FIELD_TEXT("bench.logship/arrival-seconds", arrival),
                  OMIT_EMPTY(FIELD_TEXT("bench.logship/duration-seconds", duration)));
    record_write(out, RECORD(FIELD_TEXT("apiVersion", "v1"), FIELD_TEXT("kind", "Pod"),
                             FIELD_MAP("metadata", FIELD_TEXT("name", name),
                                       FIELD_ITEMS_OF(pod->template->metadata),
                                       FIELD_IF(a->runs_from_placement, annotations)),
                             FIELD_MAP("spec", FIELD_ITEMS_OF(pod->template->spec),
                                       OMIT_EMPTY(FIELD_TEXT("schedulerName", scheduler)),
                                       OMIT_EMPTY(FIELD_TEXT("nodeName", node)))));
}

void arrival_put_probe(const char *name, const struct arrival_amounts *capacity,
                       const char *scheduler, struct buf *out)
{
    const struct record_field requests =
        FIELD_MAP("requests", FIELD_IF(capacity->of[AMOUNT_CPU], FIELD_TEXT("cpu", "1m")),
                  FIELD_IF(capacity->of[AMOUNT_MEMORY], FIELD_TEXT("memory", "1")));
    record_write(
        out, RECORD(FIELD_TEXT("apiVersion", "v1"), FIELD_TEXT("kind", "Pod"),
                    FIELD_MAP("metadata", FIELD_TEXT("name", name), FIELD_MAP("labels", OWN_LABEL)),
                    FIELD_MAP("spec",
                              FIELD_ARRAY("containers", RECORD(PAUSE_CONTAINER,
                                                               FIELD_MAP("resources", requests))),
                              FIELD_ARRAY("tolerations", RECORD(FIELD_TEXT("operator", "Exists"))),
                              OMIT_EMPTY(FIELD_TEXT("schedulerName", scheduler)))));
}

/* --- nodes --- */

static struct arrival_amounts node_capacity_of(struct mp allocatable)
{
    struct arrival_amounts capacity = {0};
    int64_t milli = 0;
    if (quantity_milli(mp_str(mp_get(allocatable, "cpu")), &milli))
        amounts_add(&capacity, AMOUNT_CPU, milli);
    amounts_add(&capacity, AMOUNT_MEMORY, resource_count(mp_get(allocatable, "memory")));
    amounts_add(&capacity, AMOUNT_PODS, resource_count(mp_get(allocatable, "pods")));
    mp_each(it, allocatable)
        if (resource_is_gpu(it.key)) amounts_add(&capacity, AMOUNT_GPU, resource_count(it.value));
    return capacity;
}

const struct arrival_node_state *arrival_node_state_of(struct arrivals *a,
                                                       const struct arrival_node_state *previous,
                                                       struct mp labels, struct mp spec,
                                                       struct mp allocatable)
{
    record_list_auto struct record_list taints = {0};
    buf_auto struct buf packed = BUF_INIT;
    bool cordoned = mp_bool(mp_get(spec, "unschedulable"), false);
    /* The nodes of a replay are always healthy, so the taint of an unhealthy node would be removed again. */
    mp_each(it, mp_get(spec, "taints")) {
        if (taint_is_automatic(it.value))
            cordoned = true;
        else if (!mp_is(mp_get(it.value, "key"), ARRIVAL_LABEL))
            taint_copy(it.value, &taints);
    }
    record_write(&packed,
                 RECORD(FIELD_EDIT("labels", labels, OWN_LABEL), FIELD_LIST("taints", &taints),
                        FIELD_MAP("allocatable", FIELD_ITEMS_OF(allocatable))));
    struct mp all = mp_read_buf(&packed);
    if (previous && !previous->removed && previous->cordoned == cordoned &&
        mp_same(previous->labels, mp_get(all, "labels")) &&
        mp_same(previous->taints, mp_get(all, "taints")) &&
        mp_same(previous->allocatable, mp_get(all, "allocatable")))
        return previous;
    all = arrivals_keep(a, &packed);
    struct arrival_node_state *state = arena_new_of(a->arena, struct arrival_node_state);
    *state = (struct arrival_node_state){.labels = mp_get(all, "labels"),
                                         .taints = mp_get(all, "taints"),
                                         .allocatable = mp_get(all, "allocatable"),
                                         .capacity = node_capacity_of(allocatable),
                                         .cordoned = cordoned};
    struct str model = mp_str(mp_get(labels, ARRIVAL_GPU_LABEL));
    mem_auto char *marked = mem_printf("|%.*s|", STR_ARGS(model));
    if (model.n) state->gpu_model = arena_text(a->arena, str_of(marked));
    return state;
}

void arrival_put_node(const struct arrival_node *node, const struct arrival_node_state *state,
                      struct buf *out)
{
    char name[ARRIVAL_NAME_SIZE];
    arrival_name(str_of(node->name), name);
    /* The hostname label keeps its original value, because pods may select it. */
    bool needs_hostname = node->copied || mp_get(state->labels, HOSTNAME_LABEL).type == MP_END;
    record_write(
        out,
        RECORD(FIELD_TEXT("apiVersion", "v1"), FIELD_TEXT("kind", "Node"),
               FIELD_MAP("metadata", FIELD_TEXT("name", name),
                         needs_hostname
                             ? FIELD_EDIT("labels", state->labels, FIELD_TEXT(HOSTNAME_LABEL, name))
                             : FIELD_VALUE("labels", state->labels)),
               FIELD_MAP("spec", FIELD_BOOL("unschedulable", state->cordoned || state->removed),
                         FIELD_ARRAY("taints", RECORD(OWN_TAINT), FIELD_ITEMS_OF(state->taints))),
               FIELD_MAP("status", FIELD_VALUE("capacity", state->allocatable),
                         FIELD_VALUE("allocatable", state->allocatable),
                         FIELD_ARRAY("conditions", RECORD(FIELD_TEXT("type", "Ready"),
                                                          FIELD_TEXT("status", "True"))))));
}
