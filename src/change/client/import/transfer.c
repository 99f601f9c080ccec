#include "change/client/import/transfer.h"

#include "base/clock.h"
#include "base/mem.h"
#include "change/client/import/body.h"
#include "change/client/import/choose.h"
#include "change/client/import/inspect.h"
#include "client/polling.h"
#include "proto/record/record.h"
#include "proto/schema/schema.h"
#include "terminal/print.h"

enum { CONFLICT_TRIES = 50, ESTABLISH_MS = 30000, ESTABLISH_PAUSE_MS = 100, READY_PAUSE_MS = 250 };
enum { PROGRESS_OBJECTS = 1000 };

struct transfer {
    struct import_plan *plan;
    struct session *target;
    /* The objects that are written, but wait for their owners to be finished. */
    struct import_item **waiting;
    size_t count, cap;
    size_t created;
    const struct import_item *tried; /* The workload that has most recently passed a dry run. */
    uint64_t deadline_ms;            /* The end of the wait for the pods of webhooks. */
};

static void reject(struct transfer *t, struct import_item *i, const struct session_answer *answer)
{
    i->action = IMPORT_REJECTED;
    i->reason = import_rejection(t->plan, i, answer);
}

/* --- finishing an object --- */

/* Sends a merge patch. On success, `live` becomes the patched object, and after a conflict the current one. */
static int patch(struct transfer *t, struct import_item *i, const char *subresource,
                 struct record_field body, struct session_answer *live, int *status,
                 struct error *err)
{
    import_write_auto struct import_write w = {
        .item = i, .method = "PATCH", .subresource = subresource};
    session_answer_auto struct session_answer answer = {0};
    record_write(&w.body, body);
    int rc = import_send(t->target, &w, &answer, err);
    *status = answer.status;
    if (!rc && answer.status == 409) rc = import_get_live(t->target, i, &answer, err);
    if (rc) return rc;
    if (answer.status == 200) {
        const struct session_answer older = *live;
        *live = answer;
        answer = older;
    } else if (answer.status != 404) {
        reject(t, i, &answer);
    }
    return 0;
}

/* Without its status, a finished Job or a custom resource such as a pipeline run would run again. The statuses of
 * Kubernetes' own groups describe one cluster, and a status that the target's operator has written is newer. */
static bool needs_status(const struct import_item *i, struct mp live)
{
    if (import_is(i, kind_job))
        return manifest_job_is_finished(i->source) && !manifest_job_is_finished(live) &&
               mp_bool(mp_path(live, "spec.suspend"), false);
    if (!i->type->is_custom || str_ends(str_of(i->type->api.group), ".k8s.io") ||
        mp_get(i->source, "status").type != MP_MAP)
        return false;
    mp_each(it, mp_path(live, "metadata.managedFields"))
        if (mp_is(mp_get(it.value, "subresource"), "status")) return false;
    return true;
}

static int write_status(struct transfer *t, struct import_item *i, struct session_answer *live,
                        struct error *err)
{
    buf_auto struct buf status = BUF_INIT;
    int http = 0;
    if (!needs_status(i, mp_read_buf(&live->packed))) return 0;
    import_status(i, mp_read_buf(&live->packed), &status);
    /* A CRD without the status subresource responds with 404. Its objects were created with their status. */
    return patch(t, i, "/status", RECORD(FIELD_VALUE("status", &status)), live, &http, err);
}

/* Adds the owner references, and lifts the suspension of a Job that has its final status by now. */
static int write_links(struct transfer *t, struct import_item *i, struct session_answer *live,
                       struct error *err)
{
    int rc = 0, http = 409;
    for (unsigned n = 0; !rc && http == 409 && n < CONFLICT_TRIES; n++) {
        buf_auto struct buf owners = BUF_INIT;
        struct mp object = mp_read_buf(&live->packed), metadata = mp_get(object, "metadata");
        import_owner_references(t->plan, i, object, &owners);
        bool links = mp_read_buf(&owners).count != mp_get(metadata, "ownerReferences").count;
        bool resumes = import_is(i, kind_job) && manifest_job_is_finished(object) &&
                       mp_bool(mp_path(object, "spec.suspend"), false) &&
                       !mp_bool(mp_path(i->source, "spec.suspend"), false);
        if (!links && !resumes) return 0;
        rc = patch(t, i, NULL,
                   RECORD(FIELD_MAP("metadata", FIELD_COPY("resourceVersion", metadata),
                                    FIELD_IF(links, FIELD_VALUE("ownerReferences", &owners))),
                          FIELD_IF(resumes, FIELD_MAP("spec", FIELD_BOOL("suspend", false)))),
                   live, &http, err);
    }
    if (rc || http != 409) return rc;
    i->action = IMPORT_REJECTED;
    i->reason = "it keeps changing in the target, so its owners could not be set";
    return 0;
}

/* This is a separate request, because a write that changes a field always makes the writer its owner. */
static int write_managers(struct transfer *t, struct import_item *i, struct session_answer *live,
                          struct error *err)
{
    buf_auto struct buf managers = BUF_INIT;
    int http = 0;
    import_managed_fields(t->plan, i, mp_read_buf(&live->packed), &managers);
    return patch(t, i, NULL, RECORD(FIELD_MAP("metadata", FIELD_VALUE("managedFields", &managers))),
                 live, &http, err);
}

static bool lacks_owner(const struct import_plan *p, const struct import_item *i)
{
    mp_each(it, mp_path(i->source, "metadata.ownerReferences")) {
        const struct import_item *owner = import_find_owner(p, it.value);
        if (import_is_wanted(owner) && !owner->uid) return true;
    }
    return false;
}

static int finish(struct transfer *t, struct import_item *i, struct session_answer *live,
                  struct error *err)
{
    int rc = write_status(t, i, live, err);
    if (!rc && i->action != IMPORT_REJECTED) rc = write_links(t, i, live, err);
    if (rc || i->action == IMPORT_REJECTED) return rc;
    if (!lacks_owner(t->plan, i)) return write_managers(t, i, live, err);
    // NOLINTNEXTLINE(bugprone-sizeof-expression)
    mem_grow(t->waiting, t->count, t->cap, 64);
    t->waiting[t->count++] = i;
    return 0;
}

/* A controller may have deleted the object in the meantime, as it does with an old revision. */
static int fetch_and_finish(struct transfer *t, struct import_item *i, struct error *err)
{
    session_answer_auto struct session_answer live = {0};
    int rc = import_get_live(t->target, i, &live, err);
    if (!rc && live.status == 200) return finish(t, i, &live, err);
    if (!rc && live.status != 404) reject(t, i, &live);
    return rc;
}

/* An object whose owner is still missing stays unfinished, so that the next import links it. */
static int finish_waiting(struct transfer *t, struct error *err)
{
    mem_auto struct import_item **items = t->waiting;
    size_t count = t->count;
    int rc = 0;
    t->waiting = NULL;
    t->count = t->cap = 0;
    for (size_t k = 0; !rc && k < count; k++) rc = fetch_and_finish(t, items[k], err);
    return rc;
}

/* --- writing an object --- */

static int update(struct transfer *t, struct import_item *i, struct error *err)
{
    session_answer_auto struct session_answer live = {0}, answer = {.status = 409};
    int rc = 0;
    for (unsigned n = 0; !rc && answer.status == 409 && n < CONFLICT_TRIES; n++) {
        import_write_auto struct import_write w = {.item = i, .method = "PUT"};
        rc = import_get_live(t->target, i, &live, err);
        if (rc) return rc;
        if (live.status != 200) return reject(t, i, &live), 0;
        /* The object may have changed since the preview, so that the update would now lose a value. */
        rc = import_inspect_existing(t->plan, t->target, i, mp_read_buf(&live.packed), err);
        if (!rc && i->action == IMPORT_FINISH) return finish(t, i, &live, err);
        if (rc || i->action != IMPORT_UPDATE) return rc;
        import_update_body(t->plan, i, mp_read_buf(&live.packed), &w.body);
        rc = import_send(t->target, &w, &answer, err);
    }
    if (rc) return rc;
    if (answer.status != 200) return reject(t, i, &answer), 0;
    i->is_written = true;
    return finish(t, i, &answer, err);
}

/* A new CRD is served a moment after its creation. */
static int post(struct transfer *t, struct import_write *w, struct session_answer *answer,
                struct error *err)
{
    struct import_type *type = w->item->type;
    const struct import_item *crd =
        import_find(t->plan, kind_crd->key, STR(""), str_of(type->api.key));
    bool is_coming = !type->is_served && !type->is_missing && crd && crd->uid;
    import_create_body(t->plan, w->item, &w->body);
    int rc = 0;
    for (struct polling p = polling_start(is_coming ? ESTABLISH_MS : 0, ESTABLISH_PAUSE_MS);
         polling_next(&p);) {
        rc = import_send(t->target, w, answer, err);
        if (rc || answer->status != 404) break;
    }
    if (is_coming) *(answer->status == 404 ? &type->is_missing : &type->is_served) = true;
    return rc;
}

/* A ReplicaSet starts pods, so it must not be created for a workload that the target is going to reject. */
static int try_workload(struct transfer *t, struct import_item *workload, struct error *err)
{
    import_write_auto struct import_write w = {.item = workload, .method = "POST", .dry_run = true};
    session_answer_auto struct session_answer answer = {0};
    if (t->tried == workload || workload->action != IMPORT_CREATE) return 0;
    t->tried = workload;
    int rc = post(t, &w, &answer, err);
    if (!rc && answer.status >= 400 && answer.status != 409) reject(t, workload, &answer);
    return rc;
}

static int create(struct transfer *t, struct import_item *i, struct error *err)
{
    import_write_auto struct import_write w = {.item = i, .method = "POST"};
    session_answer_auto struct session_answer answer = {0};
    struct import_item *workload = import_history_owner(t->plan, i);
    int rc = workload ? try_workload(t, workload, err) : 0;
    if (rc) return rc;
    if (workload && workload->action == IMPORT_REJECTED) {
        i->action = IMPORT_OMIT;
        return 0;
    }
    rc = post(t, &w, &answer, err);
    if (rc) return rc;
    /* A controller was faster, as with the default ServiceAccount of a new namespace. */
    if (answer.status == 409) return update(t, i, err);
    if (answer.status != 201) return reject(t, i, &answer), 0;
    /* The preview has shown the warnings already, and the new address if it could foresee that. */
    buf_clear(&w.warnings);
    if (!i->is_readdressed) import_note_write(t->plan, &w);
    struct str uid = mp_str(mp_path(mp_read_buf(&answer.packed), "metadata.uid"));
    i->uid = import_text(t->plan, "%.*s", STR_ARGS(uid));
    i->is_written = true;
    return finish(t, i, &answer, err);
}

/* --- webhooks and aggregated APIs --- */

static int check_service(struct transfer *t, struct mp service, bool *is_ready, bool *exists,
                         struct error *err)
{
    const struct api_type services = api_type_of_kind(kind_service),
                          endpoints = api_type_of_kind(kind_endpoints);
    session_answer_auto struct session_answer own = {0}, addresses = {0};
    buf_auto struct buf own_path = BUF_INIT, addresses_path = BUF_INIT;
    mem_auto char *ns = object_text(service, "namespace"), *name = object_text(service, "name");
    type_path(&services, ns, name, &own_path);
    type_path(&endpoints, ns, name, &addresses_path);
    int rc = import_get(t->target, own_path.data, &own, err);
    if (!rc) rc = import_get(t->target, addresses_path.data, &addresses, err);
    *exists = own.status == 200;
    *is_ready = mp_is(mp_path(mp_read_buf(&own.packed), "spec.type"), "ExternalName");
    mp_each(it, mp_get(mp_read_buf(&addresses.packed), "subsets"))
        *is_ready = *is_ready || mp_get(it.value, "addresses").count;
    return rc;
}

/* A webhook without a server rejects every request that it matches, including the creation of its own pods. */
static int await_services(struct transfer *t, struct import_item *i, struct error *err)
{
    struct mp service, hooks = mp_get(i->source, "webhooks");
    for (uint32_t at = 0; (service = import_next_called_service(i, &at)).type != MP_END;) {
        if (mp_is(mp_get(mp_at(hooks, at - 1), "failurePolicy"), "Ignore")) continue;
        const char *name =
            import_text(t->plan, "%.*s/%.*s", STR_ARGS(mp_str(mp_get(service, "namespace"))),
                        STR_ARGS(mp_str(mp_get(service, "name"))));
        bool is_ready = false, exists = false;
        uint64_t now_ms = clock_now_ms(),
                 left_ms = now_ms < t->deadline_ms ? t->deadline_ms - now_ms : 0;
        for (struct polling p = polling_start(left_ms, READY_PAUSE_MS); polling_next(&p);) {
            int rc = check_service(t, service, &is_ready, &exists, err);
            if (rc) return rc;
            if (is_ready || !exists) break;
            if (p.checks == 1 && left_ms)
                print_line(stderr, "Waiting for a ready pod of the Service %s...", name);
        }
        if (is_ready) continue;
        i->action = IMPORT_POSTPONE;
        i->reason = import_text(t->plan, "the Service %s has no ready pod yet", name);
        break;
    }
    return 0;
}

static int transfer_item(struct transfer *t, struct import_item *i, struct error *err)
{
    bool is_gated = i->action == IMPORT_CREATE && import_calls_service(i);
    int rc = is_gated ? await_services(t, i, err) : 0;
    if (rc) return rc;
    if (i->action == IMPORT_CREATE && ++t->created % PROGRESS_OBJECTS == 0)
        print_line(stderr, "Creating object %zu...", t->created);
    if (i->action == IMPORT_CREATE) return create(t, i, err);
    if (i->action == IMPORT_UPDATE) return update(t, i, err);
    return i->action == IMPORT_FINISH ? fetch_and_finish(t, i, err) : 0;
}

int import_transfer(struct import_plan *p, struct session *target, uint64_t wait_ms,
                    struct error *err)
{
    struct transfer t = {.plan = p, .target = target};
    size_t k = 0;
    int rc = 0;
    for (; !rc && k < p->count && !import_calls_service(p->items[k]); k++)
        rc = transfer_item(&t, p->items[k], err);
    if (!rc) rc = finish_waiting(&t, err);
    t.deadline_ms = clock_now_ms() + wait_ms;
    for (; !rc && k < p->count; k++) rc = transfer_item(&t, p->items[k], err);
    if (!rc) rc = finish_waiting(&t, err);
    mem_free(t.waiting);
    return rc;
}
