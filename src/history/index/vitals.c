#include "history/index/vitals.h"

#include "actors/controllers/common/object_body.h"
#include "base/word_match.h"
#include "history/index/texts.h"
#include "history/replay/caller_finder.h"
#include "proto/log/erased_entry.h"
#include "proto/log/recording.h"
#include "proto/object/disruption_budget.h"

#include <ctype.h>
#include <xxhash.h>

/* --- names --- */

static uint64_t name_hash(uint64_t seed, struct str name)
{
    return XXH3_64bits_withSeed(name.n ? name.p : "", name.n, seed);
}

uint32_t vitals_namespace(struct str ns)
{
    return ns.n ? (uint32_t)name_hash(0, ns) | 1 : 0;
}

uint64_t vitals_object(const struct kind *kind, struct str ns, struct str name)
{
    return term_of_created(kind, ns, name).hash >> 16;
}

/* Controllers name a ReplicaSet or a Job after its owner, with a suffix that has no vowels. Only the start of a name
 * counts, because that of a pod may be truncated. */
uint32_t vitals_family(struct str ns, struct str workload)
{
    enum { SHORTEST_SUFFIX = 7, SIGNIFICANT = 52 };
    for (size_t i = workload.n; i-- && !strchr("aeiou", workload.p[i]);) {
        if (workload.p[i] != '-') continue;
        if (workload.n - i <= SHORTEST_SUFFIX) break;
        workload.n = i;
    }
    if (workload.n > SIGNIFICANT) workload.n = SIGNIFICANT;
    return (uint32_t)name_hash(name_hash(0, ns), workload);
}

static uint32_t family_of_pod(struct str ns, struct str name)
{
    const char *dash = name.n ? memrchr(name.p, '-', name.n) : NULL;
    return vitals_family(ns, dash ? (struct str){name.p, (size_t)(dash - name.p)} : name);
}

/* --- statuses --- */

static struct str text_at(struct mp value, const char *path)
{
    return mp_str(mp_path(value, path));
}

/* Kubernetes does not say which value of a condition is the good one, but the names follow conventions. */
#define FAILURE_WORDS "Fail|Failed|Failing|Failure|Failures|Error|Errors|Errored"
#define BAD_IF_TRUE                                                                                \
    FAILURE_WORDS "|Degraded|Pressure|Unavailable|Unhealthy|NotReady|Stalled|Invalid|Conflicted|"  \
                  "Problem|Problems|Deadlock"
#define BAD_IF_FALSE                                                                               \
    "Ready|Available|Succeeded|Healthy|Synced|Accepted|Programmed|Resolved|Established|Valid|"     \
    "Validated|Validation|Reconciled|AbleTo|ScalingActive|Admitted|" BUDGET_CONDITION

#define BAD_REASONS FAILURE_WORDS "|Invalid|NotFound|Missing|Exceeded|Denied|Forbidden|TooMany"
#define BAD_PHASES  FAILURE_WORDS "|Degraded|Lost|Unhealthy|NotReady"

bool vitals_names_failure(struct str text)
{
    return text_has(text, BAD_REASONS "|" BAD_PHASES);
}

/* A reason such as "NoErrors" names a failure only to deny it. */
static bool is_negated(struct str reason)
{
    size_t length = reason.n ? 1 : 0;
    while (length < reason.n && islower((unsigned char)reason.p[length])) length++;
    return str_is_one_of((struct str){reason.p, length}, "No|Not|None");
}

static bool condition_is_bad(struct mp condition)
{
    struct str type = text_at(condition, "type"), reason = text_at(condition, "reason");
    bool is_true = mp_is(mp_get(condition, "status"), "True");
    if (text_has(type, BAD_IF_TRUE)) return is_true;
    if (text_has(type, BAD_IF_FALSE) && !is_true)
        return mp_is(mp_get(condition, "status"), "False") || text_has(reason, "Unknown");
    if (is_true && !text_has(type, "Limited")) return false;
    return text_has(reason, BAD_REASONS) && !is_negated(reason);
}

/* Conditions may be nested, as in the `parents` of an HTTPRoute. */
static struct mp find_failure(struct mp status, struct str type, int depth)
{
    const struct str key = STR("conditions");
    for (struct mp_iter it = mp_items(status); depth && mp_iter_next(&it);) {
        struct mp_iter c = mp_items(it.value);
        while (str_eq(it.key, key) && mp_iter_next(&c))
            if (condition_is_bad(c.value) && (!type.n || str_eq(type, text_at(c.value, "type"))))
                return c.value;
        /* A status may list thousands of resources. If the key appears nowhere in a value's bytes, the value has no
         * nested conditions, and need not be decoded. */
        if (!memmem(it.value.raw.p, it.value.raw.n, key.p, key.n)) continue;
        struct mp nested = find_failure(it.value, type, depth - 1);
        if (nested.type == MP_MAP) return nested;
    }
    return (struct mp){0};
}

static struct mp bad_phase(struct mp status)
{
    static const char *const keys[] = {"phase", "state", "status", "health"};
    struct mp phases[COUNT_OF(keys)] = {0};
    mp_each(it, status)
        for (size_t i = 0; i < COUNT_OF(keys); i++)
            if (str_is(it.key, keys[i]))
                phases[i] = str_is(it.key, "health") ? mp_get(it.value, "status") : it.value;
    for (size_t i = 0; i < COUNT_OF(keys); i++)
        if (text_has(mp_str(phases[i]), BAD_PHASES)) return phases[i];
    return (struct mp){0};
}

struct mp vitals_failure(struct mp status, struct str type)
{
    struct mp condition = find_failure(status, type, 3);
    return condition.type == MP_MAP || type.n ? condition : bad_phase(status);
}

static bool containers_are_well(struct mp statuses, bool *have_ended)
{
    *have_ended = statuses.count;
    mp_each(it, statuses) {
        struct mp state = mp_get(it.value, "state"), end = mp_get(state, "terminated");
        struct str waits = text_at(state, "waiting.reason");
        if (mp_i64(mp_get(it.value, "restartCount"), 0) || mp_get(it.value, "lastState").count ||
            mp_i64(mp_get(end, "exitCode"), 0) ||
            (waits.n && !str_is(waits, "ContainerCreating") && !str_is(waits, "PodInitializing")))
            return false;
        *have_ended &= end.type == MP_MAP;
    }
    return true;
}

static enum health pod_health(struct mp status)
{
    bool is_ready = false, is_refused = false, has_ended;
    mp_each(it, mp_get(status, "conditions")) {
        struct mp type = mp_get(it.value, "type");
        if (mp_is(type, "DisruptionTarget")) return HEALTH_ALARM;
        if (!mp_is(type, "Ready") && !mp_is(type, "PodScheduled")) continue;
        if (mp_is(mp_get(it.value, "status"), "True"))
            is_ready |= mp_is(type, "Ready");
        else
            is_refused |=
                !mp_is(type, "Ready") || mp_is(mp_get(it.value, "reason"), "NodeNotReady");
    }
    struct mp phase = mp_get(status, "phase");
    if (is_refused || mp_is(phase, "Failed") ||
        !containers_are_well(mp_get(status, "initContainerStatuses"), &has_ended) ||
        !containers_are_well(mp_get(status, "containerStatuses"), &has_ended))
        return HEALTH_FAILING;
    if (is_ready) return HEALTH_WELL;
    return has_ended || mp_is(phase, "Succeeded") ? HEALTH_DONE : HEALTH_STARTING;
}

static enum health health_of(const struct event *e)
{
    struct mp status = e->kind->custom ? doc_path(e->body, "status") : (struct mp){0};
    if (status.type != MP_MAP) status = doc_root(e->status);
    if (e->type == EVENT_UNSCHEDULABLE || e->type == EVENT_CONDITION) return HEALTH_ALARM;
    if (status.type != MP_MAP && e->type != EVENT_CREATED) return HEALTH_UNCHANGED;
    if (e->kind == kind_pod) return pod_health(status);
    struct mp failure =
        vitals_failure(status, str_of(e->kind == kind_deployment ? "Available" : ""));
    if (mp_is(mp_get(failure, "reason"), "MinimumReplicasUnavailable")) return HEALTH_STARTING;
    if (failure.type != MP_END) return HEALTH_ALARM;
    bool is_done = e->kind == kind_job && doc_condition_is_true(e->status, "Complete");
    return is_done ? HEALTH_DONE : HEALTH_WELL;
}

/* --- events --- */

bool kind_only_mirrors(const struct kind *kind)
{
    return kind == kind_lease || kind_is_of_recorder(kind) ||
           strcmp(kind->resource, "ipaddresses") == 0;
}

bool user_derives_slices(struct str user)
{
    return str_is(user, "system:serviceaccount:kube-system:endpointslice-controller") ||
           str_is(user, "system:serviceaccount:kube-system:endpointslicemirroring-controller");
}

static enum vitals_role role_of(const struct kind *kind)
{
    if (kind == kind_pod) return VITALS_POD;
    if (kind == kind_replicaset) return VITALS_REPLICASET;
    if (kind == kind_job) return VITALS_JOB;
    if (kind == kind_endpoints) return VITALS_ENDPOINTS;
    if (kind == kind_service) return VITALS_SERVICE;
    if (kind == kind_deployment || kind == kind_statefulset) return VITALS_WORKLOAD;
    if (kind == kind_daemonset) return VITALS_DAEMONSET;
    return kind == kind_configmap || kind == kind_secret ? VITALS_DATA : VITALS_OTHER;
}

static void note_names(struct vitals *v, const struct kind *kind, struct str ns, struct str name)
{
    v->object = vitals_object(v->role == VITALS_SERVICE ? kind_endpoints : kind, ns, name);
    v->ns = vitals_namespace(ns);
    v->family = kind == kind_pod ? family_of_pod(ns, name) : vitals_family(ns, name);
}

static void note_warning(struct vitals *v, struct mp body)
{
    struct mp about = mp_get(body, "involvedObject"), name = mp_get(about, "kind");
    const struct kind *kind = mp_is(name, "Pod")   ? kind_pod
                              : mp_is(name, "Job") ? kind_job
                                                   : kind_event;
    v->role = VITALS_WARNING;
    v->value = mp_is(mp_get(body, "reason"), "FailedCreate");
    note_names(v, kind, mp_is(name, "User") ? STR("") : text_at(about, "namespace"),
               text_at(about, "name"));
    /* Probes fail during most starts, and the pod's status shows whether that mattered. */
    if (kind != kind_pod || !mp_is(mp_get(body, "reason"), "Unhealthy")) v->health = HEALTH_ALARM;
}

static void note_endpoints(struct vitals *v, const struct event *e)
{
    mp_each(subset, doc_path(e->body, "subsets"))
        mp_each(it, mp_get(subset.value, "addresses")) {
            uint32_t family = family_of_pod(e->ns, text_at(it.value, "targetRef.name"));
            v->family = v->value++ && family != v->family ? 0 : family;
        }
}

static uint64_t shape_of(struct mp value)
{
    static const char *const ignored[] = {"replicas", "annotations", "image",
                                          "env",      "args",        "command"};
    uint64_t sum = 0;
    if (value.type != MP_MAP && value.type != MP_ARRAY) return name_hash(0, value.raw);
    mp_each(it, value) {
        size_t i = 0;
        while (i < COUNT_OF(ignored) && !str_is(it.key, ignored[i])) i++;
        /* The keys of labels are the user's, and may well be "env". */
        bool is_labels = str_is(it.key, "labels") || str_is(it.key, "matchLabels") ||
                         str_is(it.key, "nodeSelector");
        if (i == COUNT_OF(ignored))
            sum += name_hash(is_labels ? name_hash(0, it.value.raw) : shape_of(it.value), it.key);
    }
    return sum;
}

static void note_workload(struct vitals *v, struct mp spec)
{
    uint64_t replicas = (uint64_t)mp_i64(mp_get(spec, "replicas"), -1);
    v->value = replicas < VITALS_UNKNOWN_COUNT ? replicas : VITALS_UNKNOWN_COUNT;
    v->shape = (uint32_t)shape_of(spec);
    v->pod_spec = (uint32_t)name_hash(0, mp_path(spec, "template.spec").raw);
}

bool vitals_pod_needs_devices(const struct doc *body)
{
    mp_each(list, doc_path(body, "spec")) {
        if (str_is(list.key, "resourceClaims") && list.value.count) return true;
        if (!str_is(list.key, "containers") && !str_is(list.key, "initContainers")) continue;
        mp_each(c, list.value)
            mp_each(it, mp_path(c.value, "resources.limits"))
                if (it.key.n && memchr(it.key.p, '/', it.key.n) && !mp_is(it.value, "0"))
                    return true;
    }
    return false;
}

struct vitals_scan {
    struct vitals *items;
    uint64_t first;
    struct caller_finder callers;
    struct texts *texts;
    bool needs_documents; /* The vitals of the current event depend on them. */
};

/* These controllers write most of a recording, and nothing that a user asked them for directly. */
static bool is_busy_controller(struct str user)
{
    const char *prefix = "system:serviceaccount:kube-system:";
    if (!str_starts(user, prefix)) return false;
    return str_is_one_of((struct str){user.p + strlen(prefix), user.n - strlen(prefix)},
                         "replicaset-controller|deployment-controller|statefulset-controller|"
                         "job-controller|cronjob-controller|endpoint-controller|"
                         "generic-garbage-collector|pod-garbage-collector") ||
           user_derives_slices(user);
}

static bool may_be_user(struct vitals_scan *s, const struct txn *txn)
{
    return past_is_person(txn->user) || past_is_person(past_impersonator(&s->callers, txn)) ||
           (str_starts(txn->user, "system:serviceaccount:") && request_id_is_given(&txn->request) &&
            !is_busy_controller(txn->user));
}

static bool vitals_see_head(void *ctx, const struct txn *txn, uint64_t revision,
                            const struct event *e)
{
    struct vitals_scan *s = ctx;
    struct vitals *v = &s->items[revision - s->first];
    bool is_attribution = e->type == EVENT_ATTRIBUTED;
    if (e->kind == kind_event) return e->type == EVENT_CREATED || e->type == EVENT_UPDATED;
    if ((!is_attribution && !event_changes_object(e->type)) || kind_only_mirrors(e->kind) ||
        (e->kind == kind_endpointslice && (txn->cause || user_derives_slices(txn->user))))
        return false;
    v->type = e->type;
    v->role = role_of(e->kind);
    v->by_user = (is_attribution || !txn->cause) && e->type != EVENT_STATUS && may_be_user(s, txn);
    note_names(v, e->kind, e->ns, e->name);
    if (v->role >= VITALS_WORKLOAD) v->author = (uint16_t)name_hash(0, txn->user);
    if (v->role != VITALS_DATA) return !is_attribution;
    /* Their contents say nothing about health, and those of Secrets should not linger in memory. */

    v->size = LARGE_DOCUMENT_BYTES / VITALS_SIZE_UNIT / 4;
    return false;
}

static bool vitals_scan_wants(void *ctx, const struct txn *txn, uint64_t revision,
                              const struct event *e)
{
    struct vitals_scan *s = ctx;
    s->items[revision - s->first].offset = (revision - 1) % VITALS_CHUNK_REVISIONS;
    s->needs_documents = vitals_see_head(s, txn, revision, e);
    return (s->texts && texts_want(s->texts, txn, revision, e)) || s->needs_documents;
}

static int vitals_see_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                            uint64_t revision, const struct event *e)
{
    struct vitals_scan *s = ctx;
    struct vitals *v = &s->items[revision - s->first];
    if (s->texts) texts_collect(s->texts, head->time_ms, e);
    if (!s->needs_documents) return 0;
    if (e->kind == kind_event && !mp_is(doc_path(e->body, "type"), "Warning")) return 0;
    size_t size = event_document_bytes(e) / VITALS_SIZE_UNIT;
    v->size = size < UINT8_MAX ? size : UINT8_MAX;
    v->time_ms = (uint64_t)head->time_ms;
    if (e->kind == kind_event) {
        note_warning(v, doc_root(e->body));
        return 0;
    }
    v->health = health_of(e);
    /* A recorder does not know for how long an object that it lists has been starting. */
    if (v->health == HEALTH_STARTING && str_is(txn->user, RECORDER_USER))
        v->health = HEALTH_FAILING;
    if (e->kind == kind_node)
        v->shape = (uint32_t)(shape_of(doc_path(e->status, "allocatable")) +
                              shape_of(doc_path(e->status, "nodeInfo")));
    if (v->role == VITALS_ENDPOINTS) note_endpoints(v, e);
    if (v->role == VITALS_WORKLOAD && e->body) note_workload(v, doc_path(e->body, "spec"));
    if (v->role == VITALS_POD && e->type == EVENT_CREATED) {
        struct str owner = text_at(body_controller(e->body), "name");
        v->family = vitals_family(e->ns, owner.n ? owner : e->name);
        v->value =
            vitals_pod_needs_devices(e->body) ||
            mp_get(doc_path(e->body, "metadata.annotations"), ERASED_ANNOTATION).type != MP_END;
    }
    return 0;
}

int vitals_compute(struct past_log *log, uint64_t from, uint64_t to, struct texts *texts,
                   struct buf *out)
{
    size_t bytes = (to - from + 1) * sizeof(struct vitals);
    struct vitals_scan s = {memset(buf_reserve(out, bytes), 0, bytes), from,
                            .callers.store = log->store, .texts = texts};
    uint64_t left_out = log->left_out_count;
    log->documents.reads_all = true;
    int rc = past_log_scan(log, from, to, vitals_scan_wants, vitals_see_event, &s, NULL);
    log->documents.reads_all = false;
    caller_finder_clear(&s.callers);
    if (!rc && log->left_out_count != left_out) rc = E_CORRUPT;
    if (!rc) out->len += bytes;
    return rc;
}
