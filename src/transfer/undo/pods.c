#include "transfer/undo/pods.h"

#include "base/mem.h"
#include "base/printable.h"
#include "client/polling.h"
#include "proto/schema/schema.h"
#include "terminal/print.h"
#include "transfer/restore/carry_out.h"
#include "transfer/restore/listing.h"

#include <ctype.h>

enum { SHOWN_MAX = 20, EVICTION_POLL_MS = 500 };

static const struct api_type pod_type = {.key = "pods",
                                         .group = "",
                                         .api_version = "v1",
                                         .resource = "pods",
                                         .kind = "Pod",
                                         .namespaced = true};

struct controller {
    size_t pods; /* The number of its active pods before the undo. */
    bool has_template, is_stuck;
    struct mp template;
};

static struct str controller_uid_of(struct mp pod)
{
    return mp_str(mp_get(object_controller(pod), "uid"));
}

/* ---- Finding them */

struct pod_search {
    struct undo_pods *pods;
    struct past_cli *past;
    const struct undo_steps *steps;
    const struct undo_step **reaching; /* The steps that can make a pod stale, followed by NULL. */
};

static struct controller *controller_by_uid(struct undo_pods *pods, struct str uid)
{
    struct controller *c = map_get(&pods->controllers, str_not_null(uid.p), uid.n);
    if (c) return c;
    c = arena_new_of(pods->memory, struct controller);
    map_put(&pods->controllers, arena_text(pods->memory, uid), uid.n, c);
    return c;
}

static struct mp fetch_template(void *ctx, struct mp pod)
{
    struct pod_search *s = ctx;
    struct mp owner = object_controller(pod);
    struct controller *c = controller_by_uid(s->pods, controller_uid_of(pod));
    const struct kind_version *version = NULL;
    const struct kind *kind =
        kind_by_gvk(mp_str(mp_get(owner, "apiVersion")), mp_str(mp_get(owner, "kind")), &version);
    if (c->has_template || !kind || !version) return c->template;
    session_answer_auto struct session_answer answer = {0};
    mem_auto char *ns = object_text(pod, "metadata.namespace"), *name = object_text(owner, "name");
    const struct api_type type = api_type_of_kind(kind);
    c->has_template = true;
    int rc = restore_fetch(s->past, "", &type, ns, name, &answer, NULL);
    s->pods->incomplete |= rc && rc != E_DENIED && rc != E_NOTFOUND;
    if (rc) return c->template;
    struct str kept = {arena_text(s->pods->memory, buf_str(&answer.packed)), answer.packed.len};
    return c->template = mp_path(mp_read(kept.p, kept.n), "spec.template");
}

static void add_pod(struct undo_pods *pods, const struct undo_step *step, struct mp pod,
                    struct str reason)
{
    struct arena *a = pods->memory;
    struct pod_workload w = pod_workload_of(pod);
    mem_grow(pods->items, pods->count, pods->cap, 8);
    pods->items[pods->count++] = (struct undo_pod){
        .step = step,
        .ns = arena_text(a, mp_str(mp_path(pod, "metadata.namespace"))),
        .name = arena_text(a, mp_str(mp_path(pod, "metadata.name"))),
        .uid = arena_text(a, mp_str(mp_path(pod, "metadata.uid"))),
        .reason = arena_text(a, reason),
        .workload = {str_of(arena_text(a, w.kind)), str_of(arena_text(a, w.name))},
        .controller_uid = arena_text(a, controller_uid_of(pod)),
        .ready = listed_pod_is_ready(pod)};
}

static void examine_pod(void *ctx, struct mp pod)
{
    struct pod_search *s = ctx;
    buf_auto struct buf reason = BUF_INIT;
    const struct undo_step **step = s->reaching;
    if (!listed_pod_is_active(pod)) return;
    controller_by_uid(s->pods, controller_uid_of(pod))->pods++;
    while (*step && !undo_pod_is_stale(*step, pod, fetch_template, s, &reason)) step++;
    for (size_t i = 0; *step && i < s->steps->count; i++)
        if (undo_step_rolls_pod(&s->steps->items[i], pod)) return;
    if (*step) add_pod(s->pods, *step, pod, buf_str(&reason));
}

static int by_pod_name(const void *a, const void *b)
{
    const struct undo_pod *x = a, *y = b;
    int order = strcmp(x->ns, y->ns);
    return order ? order : strcmp(x->name, y->name);
}

int undo_pods_find(struct undo_pods *pods, struct past_cli *p, const struct undo_steps *s,
                   struct error *err)
{
    mem_auto const struct undo_step **reaching =
        mem_zalloc((s->count + 1) * sizeof(struct undo_step *));
    struct pod_search search = {pods, p, s, reaching};
    size_t count = 0;
    bool everywhere = false;
    undo_pods_free(pods);
    pods->memory = arena_new();
    for (const struct undo_step *i = s->items; i < s->items + s->count; i++) {
        if (!undo_step_reaches_pods(i)) continue;
        reaching[count++] = i;
        everywhere |= !*i->ns;
    }
    for (size_t i = 0; i < (everywhere ? 1 : count); i++) {
        size_t first = 0;
        while (strcmp(reaching[first]->ns, reaching[i]->ns) != 0) first++;
        if (first != i) continue;
        int rc = listing_each(p, "", &pod_type, everywhere ? NULL : reaching[i]->ns, examine_pod,
                              &search, err);
        if (rc && rc != E_DENIED) return rc;
        pods->incomplete |= rc != 0;
    }
    if (pods->count) qsort(pods->items, pods->count, sizeof *pods->items, by_pod_name);
    return 0;
}

void undo_pods_free(struct undo_pods *pods)
{
    mem_free(pods->items);
    map_free(&pods->controllers);
    arena_free(pods->memory);
    *pods = (struct undo_pods){0};
}

size_t undo_pods_count(const struct undo_pods *pods, bool ready)
{
    size_t n = 0;
    for (size_t i = 0; i < pods->count; i++)
        n += pods->items[i].workload.kind.n && pods->items[i].ready == ready;
    return n;
}

/* ---- Replacing them */

static bool awaits_replacement(const struct undo_pod *pod)
{
    return pod->step->done && pod->workload.kind.n && !pod->replaced && !pod->error;
}

/* Deletes the pod as it is in `live`, or evicts it if that is MP_END. Returns the HTTP status, or 0. */
static int remove_pod(struct past_cli *p, const struct undo_pod *pod, struct mp live,
                      struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    buf_auto struct buf path = BUF_INIT, options = BUF_INIT, eviction = BUF_INIT;
    bool evicts = live.type == MP_END;
    type_path(&pod_type, pod->ns, pod->name, &path);
    buf_puts(&path, evicts ? "/eviction" : "");
    manifest_put_delete_options(str_of(pod->uid), mp_str(mp_path(live, "metadata.resourceVersion")),
                                &options);
    record_write(&eviction,
                 RECORD(FIELD_TEXT("apiVersion", "policy/v1"), FIELD_TEXT("kind", "Eviction"),
                        FIELD_MAP("metadata", FIELD_TEXT("name", pod->name),
                                  FIELD_TEXT("namespace", pod->ns)),
                        FIELD_VALUE("deleteOptions", &options)));
    int rc = restore_send(p, evicts ? "POST" : "DELETE", path.data, evicts ? &eviction : &options,
                          &answer, err);
    return rc ? answer.status : 200;
}

static void record_outcome(struct undo_pods *pods, struct undo_pod *pod, const char *error,
                           const char *verb, FILE *log)
{
    pod->replaced = !error;
    if (error) pod->error = arena_text(pods->memory, str_of(error));
    if (log && error)
        print_line(log, "pods/%s NOT replaced: %s", pod->name, error);
    else if (log)
        print_line(log, "pods/%s %s, so that %.*s %.*s replaces it", pod->name, verb,
                   STR_ARGS(pod->workload.kind), STR_ARGS(pod->workload.name));
    if (log) fflush(log);
}

/* The deletion names the version that was checked, so a pod that has just become ready is not deleted. */
static void delete_if_unready(struct undo_pods *pods, struct undo_pod *pod, struct past_cli *p,
                              FILE *log)
{
    enum { TRIES = 5 };
    struct error err = {0};
    int status = 409;
    for (int n = 0; status == 409 && n < TRIES; n++) {
        session_answer_auto struct session_answer answer = {0};
        int rc = restore_fetch(p, "", &pod_type, pod->ns, pod->name, &answer, &err);
        struct mp live = mp_read_buf(&answer.packed);
        pod->replaced =
            rc ? answer.status == 404
               : !mp_is(mp_path(live, "metadata.uid"), pod->uid) || !listed_pod_is_active(live);
        if (!rc) pod->ready = listed_pod_is_ready(live);
        if (pod->replaced || pod->ready) return;
        status = rc ? 0 : remove_pod(p, pod, live, &err);
    }
    record_outcome(pods, pod, status / 100 == 2 || status == 404 ? NULL : err.text, "deleted", log);
}

void undo_pods_replace_unready(struct undo_pods *pods, struct past_cli *p, FILE *log)
{
    for (size_t i = 0; i < pods->count; i++)
        if (awaits_replacement(&pods->items[i])) delete_if_unready(pods, &pods->items[i], p, log);
}

struct ready_count {
    const struct undo_pod *of;
    size_t ready;
};

static void count_ready(void *ctx, struct mp pod)
{
    struct ready_count *c = ctx;
    c->ready += str_is(controller_uid_of(pod), c->of->controller_uid) &&
                listed_pod_is_active(pod) && listed_pod_is_ready(pod);
}

static void evict_when_safe(struct undo_pods *pods, struct undo_pod *pod, struct past_cli *p,
                            int64_t timeout_s, FILE *log)
{
    struct controller *c = controller_by_uid(pods, str_of(pod->controller_uid));
    struct polling polling = polling_start((uint64_t)timeout_s * 1000, EVICTION_POLL_MS);
    struct error err = {0};
    int status = 429;
    error_set(&err, E_BUSY, "other pods of %.*s %.*s are not ready", STR_ARGS(pod->workload.kind),
              STR_ARGS(pod->workload.name));
    while (!c->is_stuck) {
        c->is_stuck = !polling_next(&polling);
        if (c->is_stuck) break;
        struct ready_count count = {.of = pod};
        if (listing_each(p, "", &pod_type, pod->ns, count_ready, &count, &err)) break;
        if (count.ready >= c->pods) status = remove_pod(p, pod, (struct mp){0}, &err);
        if (status != 429) break; /* A PodDisruptionBudget rejects an eviction with 429. */
    }
    record_outcome(pods, pod, status / 100 == 2 || status == 404 ? NULL : err.text, "evicted", log);
}

void undo_pods_replace_ready(struct undo_pods *pods, struct past_cli *p, int64_t timeout_s,
                             FILE *log)
{
    for (size_t i = 0; i < pods->count; i++)
        if (awaits_replacement(&pods->items[i]))
            evict_when_safe(pods, &pods->items[i], p, timeout_s, log);
}

/* ---- Output */

static void put_safe_line(const struct buf *line, struct buf *out)
{
    printable_put(buf_str(line), out);
    buf_putc(out, '\n');
}

void undo_pods_put_preview(const struct undo_pods *pods, bool unready, bool ready, struct buf *out)
{
    if (pods->count) buf_puts(out, "Pods that keep the undone values until they are replaced:\n");
    for (size_t i = 0; i < pods->count && i < SHOWN_MAX; i++) {
        buf_auto struct buf line = BUF_INIT;
        const struct undo_pod *pod = &pods->items[i];
        const char *fate = !pod->workload.kind.n ? "stays, because no controller would replace it"
                           : (pod->ready ? ready : unready)
                               ? "will be replaced"
                               : "stays, unless you add --replace-pods all";
        buf_printf(&line, "  pods/%s in %s (%s) %s: %s", pod->name, pod->ns,
                   pod->ready ? "ready" : "not ready", pod->reason, fate);
        put_safe_line(&line, out);
    }
    if (pods->count > SHOWN_MAX) buf_printf(out, "  and %zu more\n", pods->count - SHOWN_MAX);
    if (pods->incomplete)
        buf_puts(out,
                 "Not all pods could be checked. Any that started with the undone values keep them "
                 "until they restart.\n");
}

static void put_restart_command(const struct undo_pod *pod, struct buf *out)
{
    struct str kind = pod->workload.kind;
    bool rolls = pod->ready && (str_is(kind, "Deployment") || str_is(kind, "DaemonSet") ||
                                str_is(kind, "StatefulSet"));
    printable_put_command(out, "  kubectl -n %s ", pod->ns);
    if (!rolls) {
        printable_put_command(out, "delete pod %s", pod->name);
        buf_puts(out, kind.n ? "" : "   # and create it again");
        return;
    }
    buf_puts(out, "rollout restart ");
    for (size_t i = 0; i < kind.n; i++) buf_putc(out, (char)tolower((unsigned char)kind.p[i]));
    printable_put_command(out, "/%.*s", STR_ARGS(pod->workload.name));
}

void undo_pods_put_advice(const struct undo_pods *pods, struct buf *out)
{
    buf_auto struct buf commands = BUF_INIT;
    size_t left = 0;
    for (size_t i = 0; i < pods->count; i++) {
        buf_auto struct buf command = BUF_INIT, line = BUF_INIT;
        if (pods->items[i].replaced || !pods->items[i].step->done) continue;
        left++;
        put_restart_command(&pods->items[i], &command);
        put_safe_line(&command, &line);
        if (!commands.len || !strstr(commands.data, line.data)) buf_puts(&commands, line.data);
    }
    if (left)
        buf_printf(out, "%zu pod%s the undone values. To replace %s:\n%s", left,
                   left == 1 ? " still has" : "s still have", left == 1 ? "it" : "them",
                   commands.data);
}

void undo_pods_put_report(const struct undo_pods *pods, struct record_list *out)
{
    for (size_t i = 0; i < pods->count; i++) {
        const struct undo_pod *pod = &pods->items[i];
        record_list_add(out,
                        RECORD(FIELD_TEXT("namespace", pod->ns), FIELD_TEXT("name", pod->name),
                               FIELD_TEXT("reason", pod->reason), FIELD_BOOL("ready", pod->ready),
                               FIELD_BOOL("replaced", pod->replaced),
                               OMIT_EMPTY(FIELD_TEXT("error", pod->error))));
    }
}
