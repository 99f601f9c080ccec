#include "node/pod/pod_status.h"

#include "base/mem.h"
#include "node/pod/pod_field.h"
#include "node/pod/pod_totals.h"
#include "node/pod/shutdown_plan.h"
#include "proto/object/condition.h"
#include "proto/object/pod.h"
#include "proto/record/record.h"
#include "proto/scalar/quantity.h"

enum { MESSAGES_MAX = 12 * 1024 };

/* --- conditions --- */

struct condition {
    /* The reason and message are reported while the condition is false. */
    const char *type, *reason, *message;
    struct pod_condition_state *state;
    const char *good_reason,
        *good_message; /* These are reported while it is true, and may be NULL. */
};

static void add_condition(struct record_list *list, const struct condition *c, uint64_t generation)
{
    bool good = c->state->value;
    const char *reason = good ? c->good_reason : c->reason;
    const char *message = good ? c->good_message : c->message;
    record_list_add(list, RECORD(FIELD_NULL("lastProbeTime"),
                                 FIELD_TIME("lastTransitionTime", c->state->since_s),
                                 FIELD_IF(message, FIELD_TEXT("message", message)),
                                 OMIT_EMPTY(FIELD_INT("observedGeneration", generation)),
                                 OMIT_EMPTY(FIELD_TEXT("reason", reason)),
                                 FIELD_TEXT("status", good ? "True" : "False"),
                                 FIELD_TEXT("type", c->type)));
}

static void condition_update(struct pod_condition_state *s, bool value, int64_t now_s)
{
    if (s->set && s->value == value) return;
    *s = (struct pod_condition_state){true, value, now_s};
}

/* Appends a message such as "containers with unready status: [a b]". */
static void put_unready(const struct pod_worker *w, bool init, struct buf *out)
{
    buf_puts(out,
             init ? "containers with incomplete status: [" : "containers with unready status: [");
    const char *space = "";
    for (unsigned i = 0; i < w->init_count + w->main_count; i++) {
        const struct worker_container *c = &w->containers[i];
        if (init ? i >= w->init_count : c->kind == CONTAINER_INIT) continue;
        if (init && c->kind == CONTAINER_SIDECAR ? worker_container_started(c)
                                                 : worker_container_ready(c))
            continue;
        buf_printf(out, "%s%s", space, c->name);
        space = " ";
    }
    buf_puts(out, "]");
}

/* Returns a message about the first readiness gate that is not satisfied, or NULL if all are. */
static char *closed_gate(struct mp spec, struct mp told)
{
    mp_each(it, mp_get(spec, "readinessGates")) {
        struct mp type = mp_get(it.value, "conditionType");
        struct mp condition = condition_find(mp_get(told, "conditions"), mp_str(type));
        struct str name = mp_str(type), status = mp_str(mp_get(condition, "status"));
        if (str_is(status, "True")) continue;
        if (condition.type == MP_END)
            return mem_printf(
                "corresponding condition of pod readiness gate \"%.*s\" does not exist.",
                STR_ARGS(name));
        return mem_printf("the status of pod readiness gate \"%.*s\" is not \"True\", but %.*s",
                          STR_ARGS(name), STR_ARGS(status));
    }
    return NULL;
}

/* Adds the conditions in `list` whose state is set, followed by all other conditions that the masters have stored. */
static void add_conditions(struct record_list *conditions, const struct condition *list,
                           unsigned count, struct mp told, const struct pod_info *f)
{
    for (unsigned i = 0; i < count; i++)
        if (list[i].state->set) add_condition(conditions, &list[i], f->generation);
    bool scheduled = false;
    mp_each(it, mp_get(told, "conditions")) {
        bool ours = mp_is(mp_get(it.value, "type"), CONDITION_RESIZE_PENDING) ||
                    mp_is(mp_get(it.value, "type"), CONDITION_RESIZE_IN_PROGRESS);
        for (unsigned i = 0; i < count; i++)
            ours = ours || (list[i].state->set && mp_is(mp_get(it.value, "type"), list[i].type));
        if (ours) continue;
        bool is_scheduled = mp_is(mp_get(it.value, "type"), "PodScheduled");
        scheduled = scheduled || is_scheduled;
        record_list_add(conditions, is_scheduled && f->generation
                                        ? FIELD_EDIT(NULL, it.value,
                                                     FIELD_INT("observedGeneration", f->generation))
                                        : FIELD_VALUE(NULL, it.value));
    }
    /* A pod that was created with a nodeName bypasses the scheduler, so the node has to add PodScheduled. */
    struct pod_condition_state here = {true, true, f->started_s};
    if (!scheduled)
        add_condition(conditions, &(struct condition){.type = "PodScheduled", .state = &here},
                      f->generation);
}

static void add_resize_conditions(const struct pod_info *f, struct record_list *conditions)
{
    const struct pod_worker *w = f->worker;
    if (!w->stopping && !pod_worker_is_over(w))
        allocation_add_condition(&f->resize_pending, f->generation, conditions);
    if (!pod_worker_is_resizing(w)) return;
    record_list_add(conditions,
                    RECORD(FIELD_TIME("lastProbeTime", f->resize_since_s),
                           FIELD_TIME("lastTransitionTime", f->resize_since_s),
                           OMIT_EMPTY(FIELD_TEXT("message", w->resize.error)),
                           OMIT_EMPTY(FIELD_INT("observedGeneration", f->resize_generation)),
                           FIELD_IF(w->resize.error[0], FIELD_TEXT("reason", "Error")),
                           FIELD_TEXT("status", "True"),
                           FIELD_TEXT("type", CONDITION_RESIZE_IN_PROGRESS)));
}

static void list_conditions(struct pod_info *f, struct record_list *conditions, struct mp spec,
                            struct mp told, int64_t now_s)
{
    struct buf buf_auto inits = BUF_INIT, unready = BUF_INIT;
    const struct pod_worker *w = f->worker;
    mem_auto char *gate = closed_gate(spec, told);
    bool completed = !strcmp(pod_worker_phase(w), "Succeeded");
    bool over = pod_worker_is_over(w), ready = pod_worker_ready(w) && !over;
    condition_update(&f->sandbox, w->sandbox == SANDBOX_READY && !over, now_s);
    if (restart_all_is_possible(spec))
        condition_update(&f->restarting_all, w->restarting_all && !over, now_s);
    /* A pod stays initialized while RestartAllContainers runs its init containers again. */
    bool stays = f->restarting_all.set && f->initialized.value;
    condition_update(&f->initialized, stays || pod_worker_initialized(w), now_s);
    condition_update(&f->containers_ready, ready, now_s);
    condition_update(&f->ready, ready && !gate && !f->shutting_down, now_s);
    if (!strcmp(w->failed_reason, "Evicted") || !strcmp(w->failed_reason, SHUTDOWN_POD_REASON))
        condition_update(&f->disrupted, true, now_s);
    put_unready(w, true, &inits);
    put_unready(w, false, &unready);
    const char *why = completed ? "PodCompleted" : over ? "PodFailed" : "ContainersNotReady";
    const char *text = over ? NULL : unready.data;
    const struct condition list[] = {
        {.type = "PodReadyToStartContainers", .state = &f->sandbox},
        {.type = "Initialized",
         .reason = "ContainersNotInitialized",
         .message = inits.data,
         .state = &f->initialized,
         .good_reason = completed ? "PodCompleted" : NULL},
        {.type = "Ready",
         .reason = !ready ? why
                   : gate ? "ReadinessGatesNotReady"
                          : "NodeShutdown",
         .message = ready ? gate : text,
         .state = &f->ready},
        {.type = "ContainersReady", .reason = why, .message = text, .state = &f->containers_ready},
        {.type = "DisruptionTarget", .state = &f->disrupted, .good_reason = "TerminationByKubelet"},
        {.type = "AllContainersRestarting",
         .reason = over ? why : NULL,
         .state = &f->restarting_all,
         .good_reason = "RestartAllContainersStarted",
         .good_message = "container exited with restart policy rule"},
    };
    add_conditions(conditions, list, COUNT_OF(list), told, f);
    add_resize_conditions(f, conditions);
}

/* --- resources --- */

/* Appends the allocated requests or limits in `given`, with CPU and memory replaced by the actual amounts. */
static void put_actual_amounts(struct mp given, const int64_t *allocated, const int64_t *actual,
                               struct buf *out)
{
    struct buf texts[RESIZABLE_COUNT] = {0};
    for (unsigned i = 0; i < RESIZABLE_COUNT; i++) {
        struct str like = mp_str(mp_get(given, resizable_names[i]));
        if (actual[i] == allocated[i] && like.n)
            buf_append(&texts[i], like.p, like.n);
        else if (actual[i])
            quantity_format_like(actual[i], like, &texts[i]);
    }
    record_write(out, FIELD_EDIT(NULL, given, OMIT_EMPTY(FIELD_TEXT("cpu", &texts[RESIZABLE_CPU])),
                                 OMIT_EMPTY(FIELD_TEXT("memory", &texts[RESIZABLE_MEMORY]))));
    for (unsigned i = 0; i < RESIZABLE_COUNT; i++) buf_free(&texts[i]);
}

/* Appends the `resources` field of a status. `owner` is a container's spec or the pod's spec. */
static void put_actual_resources(struct mp owner, const struct worker_resources *allocated,
                                 const struct worker_resources *actual, struct buf *out)
{
    buf_auto struct buf requests = BUF_INIT, limits = BUF_INIT;
    struct mp given = mp_get(owner, "resources");
    put_actual_amounts(mp_get(given, "requests"), allocated->request, actual->request, &requests);
    put_actual_amounts(mp_get(given, "limits"), allocated->limit, actual->limit, &limits);
    record_write(out,
                 FIELD_EDIT(NULL, given, OMIT_EMPTY(FIELD_MAP("limits", FIELD_ITEMS_OF(&limits))),
                            OMIT_EMPTY(FIELD_MAP("requests", FIELD_ITEMS_OF(&requests)))));
}

/* Only a running container can have other amounts than the allocated ones. */
static void put_container_resources(const struct worker_container *c, struct mp spec,
                                    struct buf *out)
{
    const struct worker_sizes *s = &c->sizes;
    put_actual_resources(spec, &s->allocated,
                         c->state == CONTAINER_RUNNING ? &s->actual : &s->allocated, out);
}

static void list_actual_containers(const struct worker_container *c, unsigned count,
                                   struct mp specs, struct record_list *list)
{
    for (struct mp_iter it = mp_items(specs); count-- && mp_iter_next(&it); c++) {
        buf_auto struct buf resources = BUF_INIT;
        put_container_resources(c, it.value, &resources);
        record_list_add(list, RECORD(FIELD_VALUE("resources", &resources),
                                     FIELD_COPY("restartPolicy", it.value)));
    }
}

/* Appends the pod's status.resources, which lags behind the allocated amounts during a resize. */
static void put_pod_resources(const struct pod_worker *w, struct mp spec, struct buf *out)
{
    record_list_auto struct record_list inits = {0}, mains = {0};
    buf_auto struct buf own = BUF_INIT, actual = BUF_INIT;
    list_actual_containers(w->containers, w->init_count, mp_get(spec, "initContainers"), &inits);
    list_actual_containers(w->containers + w->init_count, w->main_count, mp_get(spec, "containers"),
                           &mains);
    put_actual_resources(spec, &w->sizes.allocated, &w->sizes.actual, &own);
    record_write(&actual,
                 RECORD(FIELD_LIST("containers", &mains), FIELD_LIST("initContainers", &inits),
                        FIELD_COPY("overhead", spec), FIELD_VALUE("resources", &own)));
    pod_totals_put_resources(mp_read_buf(&actual), out);
}

static struct record_field allocated_resources(struct mp container)
{
    struct mp requests = mp_path(container, "resources.requests");
    return FIELD_IF(mp_items(requests).left, FIELD_VALUE("allocatedResources", requests));
}

/* --- containers --- */

static struct record_field container_id(const struct pod_info *f, const char *id, struct buf *text)
{
    if (id[0]) buf_printf(text, "%s://%s", f->runtime, id);
    return OMIT_EMPTY(FIELD_TEXT("containerID", text));
}

/* Returns the termination message, truncated because all containers of a pod share MESSAGES_MAX bytes. */
static struct str end_message(const struct pod_worker *w, const struct container_end *end)
{
    struct str text = str_of(end->message);
    size_t room = MESSAGES_MAX / (w->count ? w->count : 1);
    if (text.n <= room) return text;
    /* Do not cut a UTF-8 character in half. */
    while (room > 0 && ((unsigned char)text.p[room] & 0xc0) == 0x80) room--;
    return (struct str){text.p, room};
}

static void put_terminated(const struct pod_info *f, const struct container_end *end,
                           struct buf *state)
{
    buf_auto struct buf id = BUF_INIT;
    record_write(state,
                 RECORD(FIELD_MAP(
                     "terminated", container_id(f, end->id, &id), FIELD_INT("exitCode", end->code),
                     FIELD_TIME("finishedAt", end->finished_s),
                     FIELD_IF(end->message[0], FIELD_TEXT("message", end_message(f->worker, end))),
                     FIELD_TEXT("reason", end->reason), FIELD_TIME("startedAt", end->started_s))));
}

static const char *waiting_reason(const struct pod_worker *w, const struct worker_container *c)
{
    if (c->reason[0]) return c->reason;
    bool after_others = c->kind != CONTAINER_EPHEMERAL && w->init_count > 0;
    return after_others ? "PodInitializing" : "ContainerCreating";
}

/* Returns whether a waiting container still reports its last termination as its state. It does so if it is about to
 * restart without a delay, or if the pod is stopping. */
static bool shows_last_end(const struct pod_worker *w, const struct worker_container *c)
{
    return c->state == CONTAINER_WAITING && c->last.known && (!c->reason[0] || w->stopping);
}

/* Returns whether the pod finished before the container could start. */
static bool never_starts(const struct pod_worker *w, const struct worker_container *c)
{
    return c->state == CONTAINER_WAITING && c->kind == CONTAINER_MAIN && pod_worker_is_over(w) &&
           pod_worker_initialized(w);
}

static void put_never_started(struct buf *state)
{
    const char *message = "The container could not be located when the pod was terminated";
    record_write(state, RECORD(FIELD_MAP("terminated", FIELD_INT("exitCode", 137),
                                         FIELD_NULL("finishedAt"), FIELD_TEXT("message", message),
                                         FIELD_TEXT("reason", "ContainerStatusUnknown"),
                                         FIELD_NULL("startedAt"))));
}

/* Appends the waiting state, with a message such as "back-off 10s restarting failed container=a pod=web_shop(UID)". */
static void put_waiting(const struct pod_info *f, const struct worker_container *c,
                        struct buf *state)
{
    bool names_pod = f->full_name && !strcmp(c->reason, "CrashLoopBackOff");
    const char *message =
        f->worker->awaits_devices && !c->reason[0] ? f->worker->message : c->message;
    mem_auto char *text =
        !strcmp(c->reason, "ImagePullBackOff")
            ? mem_printf("Back-off pulling image \"%s\": ErrImagePull: %s", c->wanted, c->message)
            : mem_printf("%s%s%s", message, names_pod ? " pod=" : "",
                         names_pod ? f->full_name : "");
    record_write(state, RECORD(FIELD_MAP("waiting", OMIT_EMPTY(FIELD_TEXT("message", text)),
                                         FIELD_TEXT("reason", waiting_reason(f->worker, c)))));
}

static void put_state(const struct pod_info *f, const struct worker_container *c, struct buf *state)
{
    if (c->state == CONTAINER_ENDED || shows_last_end(f->worker, c))
        put_terminated(f, c->state == CONTAINER_ENDED ? &c->end : &c->last, state);
    else if (never_starts(f->worker, c))
        put_never_started(state);
    else if (c->state == CONTAINER_RUNNING)
        record_write(state, RECORD(FIELD_MAP("running", FIELD_TIME("startedAt", c->started_s))));
    else
        put_waiting(f, c, state);
}

static void put_user(const struct worker_container *c, struct buf *out)
{
    record_list_auto struct record_list groups = {0};
    struct str rest = str_of(c->user), word;
    int64_t ids[2], group;
    for (unsigned i = 0; i < COUNT_OF(ids); i++)
        if (!str_split(&rest, ' ', &word) || !str_to_i64(word, &ids[i])) return;
    while (str_split(&rest, ' ', &word) && str_to_i64(word, &group))
        record_list_add(&groups, FIELD_INT(NULL, group));
    record_write(out, RECORD(FIELD_MAP("linux", FIELD_INT("gid", ids[1]),
                                       OMIT_EMPTY(FIELD_LIST("supplementalGroups", &groups)),
                                       FIELD_INT("uid", ids[0]))));
}

static void list_mounts(const struct worker_container *c, struct mp container,
                        struct record_list *list)
{
    mp_each(it, mp_get(container, "volumeMounts")) {
        bool readonly = mp_bool(mp_get(it.value, "readOnly"), false);
        struct mp mode = mp_get(it.value, "recursiveReadOnly");
        bool recursive =
            mp_is(mode, "Enabled") || (mp_is(mode, "IfPossible") && c->recursive_read_only);
        record_list_add(list,
                        RECORD(FIELD_COPY("mountPath", it.value), FIELD_COPY("name", it.value),
                               FIELD_IF(readonly, FIELD_BOOL("readOnly", true)),
                               FIELD_IF(readonly, FIELD_TEXT("recursiveReadOnly",
                                                             recursive ? "Enabled" : "Disabled"))));
    }
}

static void add_container(const struct pod_info *f, const struct worker_container *c,
                          struct mp spec, struct record_list *list)
{
    buf_auto struct buf id = BUF_INIT;
    buf_auto struct buf last = BUF_INIT, state = BUF_INIT, resources = BUF_INIT, user = BUF_INIT;
    record_list_auto struct record_list mounts = {0};
    struct str image = mp_str(mp_get(spec, "image"));
    bool created = c->state != CONTAINER_WAITING || c->last.known;
    bool ephemeral = c->kind == CONTAINER_EPHEMERAL;
    put_container_resources(c, spec, &resources);
    if (c->last.known && !shows_last_end(f->worker, c)) put_terminated(f, &c->last, &last);
    buf_auto struct buf devices = BUF_INIT;
    if (f->put_devices) f->put_devices(f, spec, &devices);
    put_state(f, c, &state);
    put_user(c, &user);
    list_mounts(c, spec, &mounts);
    /* `restarts` already counts the next run; the status counts it only once it has started. */
    unsigned restarts = c->restarts - (c->state == CONTAINER_WAITING && c->last.known ? 1 : 0);
    record_list_add(
        list, RECORD(FIELD_IF(created, allocated_resources(spec)),
                     OMIT_EMPTY(FIELD_VALUE("allocatedResourcesStatus", &devices)),
                     container_id(f, c->id, &id),
                     FIELD_TEXT("image", c->image[0] ? str_of(c->image) : image),
                     FIELD_TEXT("imageID", c->image_id),
                     FIELD_MAP("lastState", FIELD_ITEMS_OF(&last)), FIELD_TEXT("name", c->name),
                     FIELD_BOOL("ready", !ephemeral && worker_container_ready(c)),
                     FIELD_IF(created, FIELD_VALUE("resources", &resources)),
                     FIELD_INT("restartCount", restarts),
                     FIELD_IF(!ephemeral, FIELD_BOOL("started", worker_container_started(c))),
                     FIELD_VALUE("state", &state), OMIT_EMPTY(FIELD_VALUE("user", &user)),
                     OMIT_EMPTY(FIELD_LIST("volumeMounts", &mounts))));
}

/* Builds one of the three lists of container statuses, for the indexes from `from` up to but excluding `to`. `specs`
 * holds the specs of these containers in the same order. */
static void list_containers(const struct pod_info *f, struct mp specs, unsigned from, unsigned to,
                            struct record_list *list)
{
    for (unsigned i = from; i < to; i++)
        add_container(f, &f->worker->containers[i], mp_at(specs, i - from), list);
}

/* --- the pod --- */

/* Adds a list of struct pod_addresses to `ips`, and returns its first address. */
static struct str list_addresses(const char *addresses, struct record_list *ips)
{
    for (struct str rest = str_of(addresses), ip; rest.n && str_split(&rest, ',', &ip);)
        record_list_add(ips, RECORD(FIELD_TEXT("ip", ip)));
    return (struct str){addresses, strcspn(addresses, ",")};
}

static const char *reported_phase(const struct pod_info *f)
{
    const struct pod_worker *w = f->worker;
    if (!f->holds_devices || !pod_worker_is_over(w)) return pod_worker_phase(w);
    for (unsigned i = w->init_count; i < w->init_count + w->main_count; i++)
        if (w->containers[i].state == CONTAINER_WAITING && !w->containers[i].last.known)
            return "Pending";
    return "Running";
}

void pod_status_put(struct pod_info *f, struct mp body, struct mp told, int64_t now_s,
                    struct buf *out)
{
    const struct pod_worker *w = f->worker;
    struct mp spec = mp_get(body, "spec"), qos = mp_get(told, "qosClass");
    record_list_auto struct record_list conditions = {0}, inits = {0}, mains = {0},
                                        ephemerals = {0}, ips = {0};
    unsigned main = w->init_count, extra = main + w->main_count;
    list_conditions(f, &conditions, spec, told, now_s);
    list_containers(f, mp_get(spec, "initContainers"), 0, main, &inits);
    list_containers(f, mp_get(spec, "containers"), main, extra, &mains);
    list_containers(f, mp_get(spec, "ephemeralContainers"), extra, w->count, &ephemerals);
    const struct pod_addresses addresses =
        pod_addresses_of(spec, f->host_ip, f->other_host_ip, w->ip, w->more_ips);
    record_list_auto struct record_list host_ips = {0};
    bool awaits_host = w->sandbox == SANDBOX_NONE && mp_bool(mp_get(spec, "hostNetwork"), false);
    struct str ip = list_addresses(awaits_host ? "" : addresses.pod, &ips);
    struct str host_ip = list_addresses(addresses.host, &host_ips);
    bool over = pod_worker_is_over(w) && !f->holds_devices;
    buf_auto struct buf allocated = BUF_INIT, resources = BUF_INIT;
    pod_totals_put_allocated(spec, &allocated);
    put_pod_resources(w, spec, &resources);
    record_write(
        out,
        RECORD(OMIT_EMPTY(FIELD_VALUE("allocatedResources", &allocated)),
               FIELD_LIST("conditions", &conditions),
               OMIT_EMPTY(FIELD_LIST("containerStatuses", &mains)),
               OMIT_EMPTY(FIELD_LIST("ephemeralContainerStatuses", &ephemerals)),
               FIELD_TEXT("hostIP", host_ip), FIELD_LIST("hostIPs", &host_ips),
               OMIT_EMPTY(FIELD_TEXT("podIP", ip)), OMIT_EMPTY(FIELD_LIST("podIPs", &ips)),
               OMIT_EMPTY(FIELD_LIST("initContainerStatuses", &inits)),
               FIELD_IF(over, OMIT_EMPTY(FIELD_TEXT("message", w->failed_message))),
               OMIT_EMPTY(FIELD_INT("observedGeneration", f->generation)),
               FIELD_TEXT("phase", reported_phase(f)),
               FIELD_TEXT("qosClass", qos.type == MP_STR ? qos.s : str_of(pod_qos_class(spec))),
               FIELD_IF(over, OMIT_EMPTY(FIELD_TEXT("reason", w->failed_reason))),
               FIELD_VALUE("resources", &resources), FIELD_TIME("startTime", f->started_s)));
}
