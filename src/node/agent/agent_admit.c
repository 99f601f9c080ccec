/* Rejects pods by the kubelet's admission rules. The scheduler does not bind pods that break these rules, but a pod can
 * name its node directly, and the machine can come under resource pressure after the binding. */
#include "node/agent/agent_admit.h"

#include "actors/scheduler/pods/host_ports.h"
#include "actors/scheduler/pods/resources.h"
#include "kube/selector/affinity.h"
#include "kube/selector/taints.h"
#include "node/agent/agent_pod.h"
#include "node/api/node_api.h"
#include "node/host/huge_pages.h"
#include "node/pod/device_source.h"
#include "node/pod/pod_huge_pages.h"
#include "node/runtime/config.h"
#include "proto/node/node_features.h"
#include "proto/object/pod.h"
#include "proto/object/pod_claims.h"
#include "proto/record/record.h"
#include "proto/scalar/quantity.h"

#include <stdio.h>

enum { API_MS = 5000 };

static bool refuse(struct pod_refusal *why, const char *reason, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
static bool refuse(struct pod_refusal *why, const char *reason, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    snprintf(why->reason, sizeof why->reason, "%s", reason);
    vsnprintf(why->text, sizeof why->text, format, args);
    va_end(args);
    return true;
}

/* --- resource pressure --- */

static bool tolerates_memory_pressure(struct mp spec)
{
    mp_each(it, mp_get(spec, "tolerations")) {
        struct mp key = mp_get(it.value, "key"), effect = mp_get(it.value, "effect");
        bool fits = key.type != MP_STR || mp_is(key, "node.kubernetes.io/memory-pressure");
        if (fits && (effect.type != MP_STR || mp_is(effect, "NoSchedule"))) return true;
    }
    return false;
}

/* Rejects non-critical pods while the node is under pressure. Memory pressure rejects only BestEffort pods, because
 * pods without requests would make the shortage worse. */
static bool pressure_refuses(const struct agent *a, struct mp spec, struct pod_refusal *why)
{
    const bool *has = a->info.pressure;
    bool others = has[PRESSURE_DISK] || has[PRESSURE_PROCESSES];
    if (mp_i64(mp_get(spec, "priority"), 0) >= POD_CRITICAL_PRIORITY) return false;
    if (!others && !has[PRESSURE_MEMORY]) return false;
    bool takes_memory =
        !strcmp(pod_qos_class(spec), "BestEffort") && !tolerates_memory_pressure(spec);
    if (!others && !takes_memory) return false;
    return refuse(why, "Evicted", "Pod was rejected: The node had condition: [%s]. ",
                  has[PRESSURE_DISK]        ? "DiskPressure"
                  : has[PRESSURE_PROCESSES] ? "PIDPressure"
                                            : "MemoryPressure");
}

/* --- resources --- */

/* Returns whether the pod's resources count as used. This matches the masters, which release a pod's resources when it
 * finishes or is removed, possibly while the node is disconnected. */
static bool pod_counts(const struct agent_pod *p)
{
    bool known = p->is_static || p->sync == p->agent->sync;
    return known && !p->object_removed && !p->cleaned_up && !p->ended_elsewhere && !p->refused &&
           !pod_worker_is_over(&p->worker);
}

static void node_offers(const struct node_info *f, struct resource_row *out)
{
    (void)quantity_milli(str_of(node_allocatable(f, RESERVED_CPU)), &out->amount[RESOURCE_CPU]);
    (void)quantity_value(str_of(node_allocatable(f, RESERVED_MEMORY)),
                         &out->amount[RESOURCE_MEMORY]);
    (void)quantity_value(str_of(node_allocatable(f, RESERVED_STORAGE)),
                         &out->amount[RESOURCE_EPHEMERAL]);
}

static bool refuse_shortage(struct pod_refusal *why, struct str resource, int64_t wanted,
                            int64_t used, int64_t offered)
{
    mem_auto char *reason = mem_printf("OutOf%.*s", STR_ARGS(resource));
    return refuse(why, reason,
                  "Pod was rejected: Node didn't have enough resource: %.*s, requested: %lld, "
                  "used: %lld, capacity: %lld",
                  STR_ARGS(resource), (long long)wanted, (long long)used, (long long)offered);
}

static bool huge_pages_refuse(struct agent *a, struct mp spec, struct pod_refusal *why)
{
    mp_each(it, a->info.huge_pages) {
        int64_t page = huge_page_size(it.key), wanted = pod_huge_pages(spec, page), used = 0,
                offered = 0;
        struct agent_pod *p;
        if (!wanted || !quantity_value(mp_str(it.value), &offered)) continue;
        for (size_t i = 0; (p = map_next(&a->pods, &i));)
            if (pod_counts(p)) used += pod_huge_pages(doc_path(p->brief.body, "spec"), page);
        if (wanted > offered - used) return refuse_shortage(why, it.key, wanted, used, offered);
    }
    return false;
}

static bool resources_refuse(struct agent *a, struct mp spec, struct pod_refusal *why)
{
    struct resource_row wanted = resource_row_of_pod(spec, NULL), offer = {0};
    struct resource_sum used = {0};
    struct agent_pod *p;
    unsigned pods = 0;
    node_offers(&a->info, &offer);
    for (size_t i = 0; (p = map_next(&a->pods, &i));) {
        if (!pod_counts(p)) continue;
        struct resource_row one = resource_row_of_pod(doc_path(p->brief.body, "spec"), NULL);
        for (unsigned k = 0; k < RESOURCE_FIXED; k++) used.amount[k] += one.amount[k];
        pods++;
    }
    if (pods >= a->info.pods) return refuse_shortage(why, STR("pods"), 1, pods, a->info.pods);
    for (unsigned k = 0; k < RESOURCE_FIXED; k++) {
        if (!wanted.amount[k] || wanted.amount[k] + used.amount[k] <= offer.amount[k]) continue;
        return refuse_shortage(why, str_of(resource_fixed_names[k]), wanted.amount[k],
                               (int64_t)used.amount[k], offer.amount[k]);
    }
    return huge_pages_refuse(a, spec, why);
}

static bool ports_refuse(struct agent *a, struct mp spec, struct pod_refusal *why)
{
    struct host_ports wanted = {0}, taken = {0};
    host_ports_of_pod(spec, &wanted);
    struct agent_pod *p;
    for (size_t i = 0; wanted.count && (p = map_next(&a->pods, &i));) {
        if (pod_counts(p)) host_ports_of_pod(doc_path(p->brief.body, "spec"), &taken);
    }
    bool collide = host_ports_collide(&taken, &wanted);
    host_ports_free(&wanted);
    host_ports_free(&taken);
    return collide && refuse(why, "NodePorts",
                             "Pod was rejected: Predicate NodePorts failed: node(s) didn't have "
                             "free ports for the requested pod ports");
}

/* --- the decision --- */

static bool sysctls_refuse(struct mp spec, struct pod_refusal *why)
{
    struct error err = {0};
    return pod_sysctls_check(spec, &err) < 0 &&
           refuse(why, "SysctlForbidden", "Pod was rejected: %s", err.text);
}

/* The node judges itself by the status that the scheduler reads, so the two always agree. While the runtime has not
 * answered, the pod is accepted, and cannot start without its features. */
static bool features_refuse(const struct agent *a, struct mp spec, struct pod_refusal *why)
{
    struct buf buf_auto status = BUF_INIT;
    uint32_t needed = node_features_needed(spec);
    if (!needed || a->info.runtime_features.type == MP_END) return false;
    node_put_status(&a->info, &status);
    uint32_t missing = needed & node_features_lacking(mp_read_buf(&status));
    if (!missing) return false;
    mem_auto char *text = node_features_explain(missing);
    return refuse(why, POD_FEATURE_UNSUPPORTED, "Pod was rejected: %s", text);
}

/* Only a claim can provide the resource that is named after a DeviceClass, and only a scheduler creates that claim. */
static bool class_resources_refuse(struct mp spec, struct mp status, struct pod_refusal *why)
{
    struct extended wanted;
    bool refuses = false;
    resource_row_of_pod(spec, &wanted);
    for (uint32_t i = 0; i < wanted.count && !refuses; i++) {
        struct str name = wanted.at[i].name;
        refuses = str_starts(name, CLASS_RESOURCE_PREFIX) &&
                  !extended_claim_maps(mp_get(status, EXTENDED_CLAIM_STATUS), STR(""), name) &&
                  refuse(why, DEVICE_ADMISSION_ERROR,
                         "Pod was rejected: only the scheduler allocates %.*s, so use a "
                         "nodeSelector instead of nodeName",
                         STR_ARGS(name));
    }
    extended_free(&wanted);
    return refuses;
}

bool agent_refuses(struct agent *a, const struct node_message *m, struct pod_refusal *why)
{
    struct mp phase = mp_get(mp_read(m->status.p, m->status.n), "phase");
    struct mp spec = mp_get(mp_read(m->body.p, m->body.n), "spec");
    if (m->deleted_s || mp_is(phase, "Succeeded") || mp_is(phase, "Failed")) return false;
    if (a->shutdown.stage != SHUTDOWN_NONE)
        return refuse(why, "NodeShutdown", "Pod was rejected as the node is shutting down.");
    /* The pod was already running here before the agent lost its state files. */
    if (mp_is(phase, "Running")) return false;
    if (features_refuse(a, spec, why)) return true;
    if (class_resources_refuse(spec, mp_read(m->status.p, m->status.n), why)) return true;
    return pressure_refuses(a, spec, why) || sysctls_refuse(spec, why) ||
           resources_refuse(a, spec, why) || ports_refuse(a, spec, why);
}

bool agent_suits_pod(struct agent *a, const struct pod_brief *p)
{
    struct mp spec = doc_path(p->body, "spec"), selector = mp_get(spec, "nodeSelector");
    struct mp affinity = mp_path(spec, "affinity.nodeAffinity");
    struct buf buf_auto answer = BUF_INIT;
    struct error err = {0};
    if (selector.type != MP_MAP && affinity.type != MP_MAP) return true;
    mem_auto char *path = mem_printf("/api/v1/nodes/%s", a->options.name);
    if (node_api_call(a->api, "GET", path, (struct str){0}, API_MS, &answer, &err) != 200)
        return true;
    struct object *node = object_new(ident_new(kind_node, NULL, str_of(a->options.name)),
                                     doc_new(answer.data, answer.len), NULL);
    bool suits = affinity_matches_node_selector(selector, node) && affinity_allows(affinity, node);
    object_unref(node);
    return suits;
}

void agent_put_refusal(const struct agent_pod *p, struct buf *out)
{
    record_write(out, RECORD(FIELD_OTHERS(doc_root(p->master_status)),
                             FIELD_TEXT("message", p->refusal.text),
                             OMIT_EMPTY(FIELD_INT("observedGeneration", p->info.generation)),
                             FIELD_TEXT("phase", "Failed"), FIELD_TEXT("reason", p->refusal.reason),
                             FIELD_TIME("startTime", p->info.started_s)));
}
