#include "change/client/undo/recovery.h"

#include "base/mem.h"
#include "base/printable.h"
#include "change/client/restore/gather.h"
#include "client/past/suggestions.h"
#include "client/polling.h"
#include "proto/schema/schema.h"
#include "terminal/print.h"

#include <inttypes.h>

/* A pod without a readiness probe is ready for a moment before it crashes, so one good poll is not enough. */
enum { GOOD_POLLS = 2, RECOVERY_POLL_MS = 700, PROGRESS_MS = 10000, AWAITED_MAX = 50 };

/* ---- Finding the related symptoms */

/* Returns the object's entry, which is added if it is new, or NULL if there are too many. */
static struct awaited_object *add_awaited(struct undo_recovery *r, struct str resource,
                                          struct str ns, struct str name)
{
    for (size_t i = 0; i < r->count; i++)
        if (str_is(resource, r->items[i].resource) && str_is(ns, r->items[i].ns) &&
            str_is(name, r->items[i].name))
            return &r->items[i];
    if (r->count == AWAITED_MAX) return NULL;
    const struct kind *kind = kind_by_key(resource);
    struct str what = kind && !kind->custom ? str_of(kind->kind) : resource;
    mem_auto char *title = mem_printf("%.*s %.*s", STR_ARGS(what), STR_ARGS(name));
    mem_grow(r->items, r->count, r->cap, 4);
    r->items[r->count++] = (struct awaited_object){.resource = arena_text(r->memory, resource),
                                                   .ns = arena_text(r->memory, ns),
                                                   .name = arena_text(r->memory, name),
                                                   .title = arena_text(r->memory, str_of(title))};
    return &r->items[r->count - 1];
}

static bool is_ongoing(struct mp symptom)
{
    return mp_get(symptom, "to").type <= MP_NIL && !mp_is(mp_get(symptom, "reason"), "unseen");
}

static bool names_object(struct mp item, const char *resource, const char *ns, const char *name)
{
    return mp_is(mp_get(item, "name"), name) && mp_is(mp_get(item, "resource"), resource) &&
           str_is(mp_str(mp_get(item, "namespace")), ns);
}

static bool has_undone_cause(struct mp causes, const struct undo_step *step)
{
    mp_each(cause, causes)
        mp_each(it, mp_get(step->planned, "revisions"))
            if (mp_same(it.value, mp_get(cause.value, "revision"))) return true;
    return false;
}

/* A minor symptom may be intended, so it counts only if the undo reverts its likely cause. */
static bool is_related(struct mp symptom, const struct undo_steps *s)
{
    bool minor = mp_bool(mp_get(symptom, "minor"), false);
    for (const struct undo_step *i = s->items; i < s->items + s->count; i++)
        if (i->done && (has_undone_cause(mp_get(symptom, "likely"), i) ||
                        (!minor && (has_undone_cause(mp_get(symptom, "possible"), i) ||
                                    names_object(symptom, i->type->key, i->ns, i->name)))))
            return true;
    return false;
}

static int add_symptoms(struct undo_recovery *r, struct past_cli *p, const struct undo_steps *s,
                        const char *ns, uint64_t before, struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    buf_auto struct buf target = BUF_INIT;
    buf_printf(&target, "/logship/past/what-broke?since=%" PRIu64 "&until=%" PRIu64 "&limit=100",
               before, before);
    session_put_param(&target, "namespace", ns);
    int rc = past_cli_ask(p, target.data, &answer, err);
    for (struct mp_iter it = mp_items(mp_get(mp_read_buf(&answer.packed), "items"));
         !rc && mp_iter_next(&it);) {
        if (!is_ongoing(it.value) || !is_related(it.value, s)) continue;
        struct awaited_object *awaited =
            add_awaited(r, mp_str(mp_get(it.value, "resource")),
                        mp_str(mp_get(it.value, "namespace")), mp_str(mp_get(it.value, "name")));
        const struct undo_step *step = undo_steps_named(s, it.value);
        if (!awaited) continue;
        awaited->is_deleted = step && step->done && step->action == UNDO_DELETE;
        buf_printf(&awaited->reasons, " %.*s ", STR_ARGS(mp_str(mp_get(it.value, "reason"))));
    }
    return rc;
}

int undo_recovery_find(struct undo_recovery *r, struct past_cli *p, const struct undo_steps *s,
                       const struct stale_list *stale, uint64_t before, struct error *err)
{
    r->memory = arena_new();
    /* The user has not asked for the Endpoints that are read, which are deprecated. */
    r->cluster->quiet = true;
    p->skips_plans = true;
    for (size_t i = 0; i < stale->count; i++) {
        const struct stale_object *o = &stale->items[i];
        struct mp workload = mp_get(o->planned, "workload");
        const struct kind_version *version = NULL;
        const struct kind *kind =
            kind_by_gvk(STR("apps/v1"), mp_str(mp_get(workload, "kind")), &version);
        if (kind && o->replaced)
            add_awaited(r, str_of(kind->key), str_of(o->ns), mp_str(mp_get(workload, "name")));
    }
    /* A change often breaks something in another namespace, but the user may be allowed to query only this one. */
    int rc = add_symptoms(r, p, s, NULL, before, err);
    if (rc && s->count && *s->items->ns) rc = add_symptoms(r, p, s, s->items->ns, before, err);
    /* A user without the permission, or a master without the query, has only the replaced pods to wait for. */
    return rc == E_DENIED || rc == E_NOTFOUND ? 0 : rc;
}

/* ---- Checking an object */

static bool is_workload(const struct awaited_object *awaited)
{
    return str_ends(str_of(awaited->resource), "sets.apps") ||
           strcmp(awaited->resource, "deployments.apps") == 0;
}

static void put_rollout_problem(struct mp workload, struct buf *out)
{
    struct mp status = mp_get(workload, "status");
    bool per_node = mp_is(mp_get(workload, "kind"), "DaemonSet");
    int64_t wanted = mp_i64(per_node ? mp_get(status, "desiredNumberScheduled")
                                     : mp_path(workload, "spec.replicas"),
                            0),
            ready = mp_i64(mp_get(status, per_node ? "numberReady" : "readyReplicas"), 0);
    bool rolling = mp_is(mp_get(workload, "kind"), "Deployment") &&
                   !mp_bool(mp_path(workload, "spec.paused"), false) &&
                   (mp_i64(mp_get(status, "updatedReplicas"), 0) < wanted ||
                    mp_i64(mp_get(status, "replicas"), 0) > wanted);
    if (ready < wanted)
        buf_printf(out, "%" PRId64 " of %" PRId64 " pods are ready", ready, wanted);
    else if (rolling || mp_i64(mp_get(status, "observedGeneration"), 0) <
                            mp_i64(mp_path(workload, "metadata.generation"), 0))
        buf_puts(out, "its rollout has not finished");
}

/* A failure counts as a problem, unless the object is gone or the user may not read it. */
static bool fetch_for(struct awaited_object *awaited, struct past_cli *p, const char *path,
                      struct session_answer *out)
{
    struct error err = {0};
    if (!past_cli_ask(p, path, out, &err)) return true;
    if (out->status != 404 && out->status != 403)
        buf_printf(&awaited->problem, "%sit could not be checked: %s",
                   awaited->problem.len ? "; " : "", err.text);
    return false;
}

static bool fetch_as(struct awaited_object *awaited, struct past_cli *p, const struct kind *kind,
                     struct session_answer *out)
{
    buf_auto struct buf path = BUF_INIT;
    const struct api_type type = api_type_of_kind(kind);
    type_path(&type, awaited->ns, awaited->name, &path);
    return fetch_for(awaited, p, path.data, out);
}

/* Returns false if the Service's Endpoints cannot be read. */
static bool check_endpoints(struct awaited_object *awaited, struct past_cli *p)
{
    session_answer_auto struct session_answer answer = {0};
    if (!fetch_as(awaited, p, kind_endpoints, &answer)) return false;
    mp_each(it, mp_get(mp_read_buf(&answer.packed), "subsets"))
        if (mp_get(it.value, "addresses").count) return true;
    buf_puts(&awaited->problem, "it has no ready endpoints");
    return true;
}

/* Deleting a crashing pod ends its symptom at once, so the state must show that its replacement works. Returns false if
 * the state does not show whether this object works. */
static bool check_state(struct awaited_object *awaited, struct past_cli *p)
{
    session_answer_auto struct session_answer answer = {0};
    const struct kind *kind = kind_by_key(str_of(awaited->resource));
    if (!kind || kind->custom) return false;
    bool found = fetch_as(awaited, p, kind, &answer);
    struct mp object = mp_read_buf(&answer.packed);
    awaited->is_gone = answer.status == 404;
    if (!found) return false;
    if (is_workload(awaited)) put_rollout_problem(object, &awaited->problem);
    if (kind == kind_pod && listed_pod_is_active(object) && !listed_pod_is_ready(object))
        buf_puts(&awaited->problem, "it is not ready");
    if (strcmp(awaited->resource, "services") == 0) return check_endpoints(awaited, p);
    return is_workload(awaited) || kind == kind_pod;
}

/* The undo is itself a change, and can be reported as a symptom, such as a port that a Service no longer has. If the
 * state shows that the object works, only the symptoms from before the undo count. */
void undo_recovery_read_diagnosis(struct awaited_object *awaited, struct mp diagnosis, bool works)
{
    mp_each(it, mp_get(diagnosis, "items")) {
        if (!is_ongoing(it.value) || mp_bool(mp_get(it.value, "minor"), false)) continue;
        mem_auto char *reason = mem_printf(" %.*s ", STR_ARGS(mp_str(mp_get(it.value, "reason"))));
        if (works && (!awaited->reasons.len || !strstr(awaited->reasons.data, reason))) continue;
        buf_printf(&awaited->problem, "%s%.*s", awaited->problem.len ? "; " : "",
                   STR_ARGS(mp_str(mp_get(it.value, "text"))));
        return;
    }
    if (!works && !awaited->problem.len && mp_bool(mp_get(diagnosis, "incomplete"), false))
        buf_puts(&awaited->problem, "it could not be checked: the search reached its limit");
}

static void check_symptoms(struct awaited_object *awaited, struct past_cli *p, bool works)
{
    session_answer_auto struct session_answer answer = {0};
    buf_auto struct buf target = BUF_INIT;
    buf_puts(&target, "/logship/past/what-broke?since=1s");
    session_put_param(&target, "resource", awaited->resource);
    session_put_param(&target, "name", awaited->name);
    session_put_param(&target, "namespace", *awaited->ns ? awaited->ns : NULL);
    if (fetch_for(awaited, p, target.data, &answer))
        undo_recovery_read_diagnosis(awaited, mp_read_buf(&answer.packed), works);
}

static bool has_recovered(const struct awaited_object *awaited)
{
    return awaited->good_polls >= GOOD_POLLS;
}

/* A diagnosis costs the master much more than reading an object, so it is requested only when it is needed. */
static void poll_awaited(const struct undo_recovery *r, struct awaited_object *awaited,
                         struct past_cli *p, bool is_last)
{
    buf_clear(&awaited->problem);
    bool works = check_state(awaited, r->cluster) && !awaited->problem.len;
    if (r->is_unobserved && !works && !awaited->is_gone && !awaited->problem.len)
        buf_puts(&awaited->problem, "it could not be checked: the recorder has not seen the undo");
    bool is_as_asked = awaited->is_deleted && awaited->is_gone;
    if (!is_as_asked && !r->is_unobserved && (is_last || !awaited->problem.len))
        check_symptoms(awaited, p, works);
    awaited->good_polls = awaited->problem.len ? 0 : is_last ? GOOD_POLLS : awaited->good_polls + 1;
}

static void print_outcome(const struct awaited_object *awaited, uint64_t waited_ms, FILE *log)
{
    bool serves = is_workload(awaited) || strcmp(awaited->resource, "services") == 0;
    if (!log) return;
    if (has_recovered(awaited))
        print_line(log, "%s %s", awaited->title,
                   awaited->is_gone ? "is gone"
                   : serves         ? "serves again"
                                    : "has recovered");
    else
        print_line(log, "%s has NOT recovered after %" PRIu64 " s: %s", awaited->title,
                   waited_ms / 1000, awaited->problem.data);
    buf_auto struct buf command = BUF_INIT;
    printable_put_command(&command, "%s past what-broke %s/%s", cli_program, awaited->resource,
                          awaited->name);
    if (*awaited->ns) printable_put_command(&command, " -n %s", awaited->ns);
    suggestions_put_cluster(&command);
    if (!has_recovered(awaited)) print_line(log, "  %s", command.data);
    fflush(log);
}

static void print_progress(struct awaited_object *awaited, uint64_t waited_ms, int64_t timeout_s)
{
    if (!awaited->problem.len || str_eq(buf_str(&awaited->problem), buf_str(&awaited->shown)))
        return;
    print_line(stderr, "Waiting for %s (%" PRIu64 " of %" PRId64 " s): %s", awaited->title,
               waited_ms / 1000, timeout_s, awaited->problem.data);
    buf_clear(&awaited->shown);
    buf_puts(&awaited->shown, awaited->problem.data);
}

bool undo_recovery_await(struct undo_recovery *r, struct past_cli *p, struct stale_list *stale,
                         int64_t timeout_s, FILE *log)
{
    uint64_t progress_ms = 0;
    size_t left = r->count;
    bool is_last = false;
    for (struct polling w = polling_start(POLLING_FOREVER, RECOVERY_POLL_MS);
         left && !is_last && polling_next(&w);) {
        if (w.checks > 1) replace_unready(stale, r->cluster, log);
        uint64_t waited_ms = polling_elapsed_ms(&w);
        bool shows_progress = waited_ms >= progress_ms;
        is_last = waited_ms >= (uint64_t)timeout_s * 1000;
        if (shows_progress) progress_ms = waited_ms + PROGRESS_MS;
        for (struct awaited_object *i = r->items; i < r->items + r->count; i++) {
            if (has_recovered(i)) continue;
            poll_awaited(r, i, p, is_last);
            left -= has_recovered(i);
            if (has_recovered(i) || is_last)
                print_outcome(i, waited_ms, log);
            else if (shows_progress && log)
                print_progress(i, waited_ms, timeout_s);
        }
    }
    return !left;
}

void undo_recovery_put_report(const struct undo_recovery *r, struct record_list *out)
{
    for (size_t i = 0; i < r->count; i++) {
        const struct awaited_object *awaited = &r->items[i];
        record_list_add(out, RECORD(FIELD_TEXT("resource", awaited->resource),
                                    OMIT_EMPTY(FIELD_TEXT("namespace", awaited->ns)),
                                    FIELD_TEXT("name", awaited->name),
                                    FIELD_BOOL("ended", has_recovered(awaited)),
                                    OMIT_EMPTY(FIELD_TEXT("problem", &awaited->problem))));
    }
}

void undo_recovery_free(struct undo_recovery *r)
{
    for (size_t i = 0; i < r->count; i++) {
        buf_free(&r->items[i].problem);
        buf_free(&r->items[i].shown);
        buf_free(&r->items[i].reasons);
    }
    mem_free(r->items);
    arena_free(r->memory);
}
