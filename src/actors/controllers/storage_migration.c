/* Carries out StorageVersionMigrations. Built-in kinds have one stored form, so only two things can be out of date: the
 * version of a custom resource, and the key that encrypts a Secret.
 *
 * The core thread can neither call a conversion webhook nor decrypt, so it passes the objects to the review thread in
 * batches, and writes those that come back changed. A migration succeeds only after a whole pass in which nothing came
 * back and the CRD's spec did not change. Its progress is only in the leader's memory. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/reconciler.h"
#include "actors/system/api_call.h"
#include "base/mem.h"
#include "proto/object/condition.h"
#include "proto/object/object_fields.h"

#include <inttypes.h>

enum { BATCH_OBJECTS = 100, BATCH_BYTES = 1 << 20, RETRY_MS = 5000, DISCOVERY_S = 60 };

#define CRD_MIGRATING "StorageMigrating"

struct migration {
    struct reconciler *r;
    struct ident *id;
    struct doc *crd_body; /* The CRD's body at the start of this pass, or NULL. */
    struct world_cursor cursor, batch_end;
    bool has_rewritten; /* This pass has found something, so another one must follow. */
    struct api_call *call;
    struct rewrite_request answer; /* The objects of the last batch, once its call has ended. */
    uint64_t retry_ms;
    struct error obstacle; /* Why the last call failed. */
    struct error refusal;  /* Why a write was rejected, which fails the migration. */
};

struct migrator {
    struct reconciler reconciler;
    struct map by_name; /* Maps the name of a running StorageVersionMigration to its state. */
};

static struct map *migrations_of(struct reconciler *r)
{
    return &container_of(r, struct migrator, reconciler)->by_name;
}

static void migration_free(struct migration *m)
{
    if (!m) return;
    if (m->call) m->call->done = NULL;
    rewrite_request_clear(&m->answer);
    doc_unref(m->crd_body);
    ident_unref(m->id);
    mem_free(m);
}

static struct migration *migration_get(struct reconciler *r, const struct object *o)
{
    struct migration *m = map_get(migrations_of(r), o->id->name, o->id->name_len);
    if (m) return m;
    m = mem_new(struct migration);
    m->r = r;
    m->id = ident_ref(o->id);
    map_put(migrations_of(r), m->id->name, m->id->name_len, m);
    return m;
}

static bool migration_has_ended(const struct object *o)
{
    return status_condition_is_true(o->status, "Succeeded") ||
           status_condition_is_true(o->status, "Failed");
}

/* Returns the key of the resource to migrate, which is also the name of its CRD. */
static char *migration_key(const struct object *o)
{
    struct str group = mp_str(doc_path(o->body, "spec.resource.group"));
    return mem_printf("%.*s%s%.*s", STR_ARGS(mp_str(doc_path(o->body, "spec.resource.resource"))),
                      group.n ? "." : "", STR_ARGS(group));
}

/* --- statuses --- */

static struct doc *status_set(struct reconciler *r, struct doc *status, const char *type,
                              bool value, const char *reason, const char *message)
{
    return status_update_condition(status, type, value ? STR("True") : STR("False"), str_of(reason),
                                   str_of(message), controller_wall_s(r->system));
}

static struct doc *status_of(const struct object *o)
{
    return o->status.form ? doc_ref(status_doc(o->status)) : doc_empty();
}

/* Takes over the reference to `status`, and returns whether it differs and was sent. */
static bool status_send(struct work_item *item, const struct object *o, struct doc *status)
{
    if (status_same(o->status, status)) {
        doc_unref(status);
        return false;
    }
    struct command *c = command_on_version(COMMAND_STATUS, o, item->queue->user, item->cause);
    c->status = status;
    work_item_send(item, c);
    return true;
}

static bool migration_report(struct reconciler *r, struct work_item *item, const struct object *o,
                             const char *obstacle)
{
    mem_auto char *message = *obstacle ? mem_printf("The migration is waiting: %s", obstacle)
                                       : mem_strdup("The migration is running");
    struct doc *status = status_set(r, status_of(o), "Running", true, "MigrationRunning", message);
    if (doc_path(status, "resourceVersion").type == MP_STR) return status_send(item, o, status);
    mem_auto char *revision = mem_printf("%" PRIu64, r->world->revision);
    doc_auto struct doc *undated = status;
    return status_send(item, o, edit_field(undated, FIELD_TEXT("resourceVersion", revision)));
}

/* `failure` is NULL if the migration has succeeded. */
static void migration_end(struct reconciler *r, struct work_item *item, const struct object *o,
                          const char *failure)
{
    struct doc *status =
        status_set(r, status_of(o), "Running", false, "MigrationCompleted", "Migration completed");
    status_send(
        item, o,
        failure ? status_set(r, status, "Failed", true, "StorageVersionMigrationFailed", failure)
                : status_set(r, status, "Succeeded", true, "StorageVersionMigrationSucceeded",
                             "No object is out of date"));
}

static bool crd_mark_migrated(struct reconciler *r, struct work_item *item,
                              const struct object *crd)
{
    struct mp stored = {0};
    mp_each(it, doc_path(crd->body, "spec.versions"))
        if (mp_bool(mp_get(it.value, "storage"), false)) stored = mp_get(it.value, "name");
    doc_auto struct doc *status =
        status_set(r, status_of(crd), CRD_MIGRATING, false, "MigrationSucceeded",
                   "The migration has succeeded and the stored versions have been updated");
    return status_send(
        item, crd, edit_field(status, FIELD_ARRAY("storedVersions", FIELD_VALUE(NULL, stored))));
}

/* Clears the condition of a CRD whose migration has failed or was deleted. */
static void crd_reconcile_condition(struct reconciler *r, struct work_item *item)
{
    const struct object *crd = world_get(r->world, kind_crd, NULL, work_item_name(item));
    if (!crd || !status_condition_is_true(crd->status, CRD_MIGRATING)) return;
    for (struct actor *a = world_first(r->world, kind_migration, NULL); a;
         a = world_next(a, NULL)) {
        mem_auto char *key = migration_key(a->object);
        if (str_is(object_name(crd), key) && !migration_has_ended(a->object)) return;
    }
    status_send(item, crd,
                status_set(r, status_of(crd), CRD_MIGRATING, false, "MigrationFailed",
                           "The migration has failed or was deleted"));
}

/* --- passes --- */

static void batch_answered(struct api_call *call)
{
    struct migration *m = call->data;
    m->call = NULL;
    m->obstacle = call->err;
    if (call->err.code) {
        m->retry_ms = controller_now_ms(m->r->system) + RETRY_MS;
    } else {
        m->answer = call->rewrite;
        call->rewrite = (struct rewrite_request){0};
        m->cursor = m->batch_end;
    }
    work_queue_add(&m->r->queue, kind_migration, NULL, str_of(m->id->name), 0);
}

/* Returns false if the pass has no objects left. */
static bool batch_start(struct migration *m, const struct kind *kind, struct object *crd)
{
    struct actor *a = world_resume(m->r->world, kind, NULL, &m->cursor);
    if (!a) return false;
    m->call = mem_new(struct api_call);
    struct rewrite_request *batch = &m->call->rewrite;
    batch->crd = crd ? object_ref(crd) : NULL;
    batch->objects = mem_alloc(BATCH_OBJECTS * sizeof(struct object *));
    for (size_t bytes = 0; a && batch->count < BATCH_OBJECTS && bytes < BATCH_BYTES;
         a = world_next(a, NULL)) {
        batch->objects[batch->count++] = object_ref(a->object);
        bytes += a->object->body->len;
        world_cursor_set(&m->batch_end, a);
    }
    api_call_start(m->r->system, m->call, batch_answered, m);
    return true;
}

static void batch_write(struct migration *m, struct work_item *item)
{
    for (size_t i = 0; i < m->answer.count; i++) {
        const struct object *o = m->answer.objects[i];
        struct command *c = command_on_version(COMMAND_UPDATE, o, item->queue->user, item->cause);
        c->body = doc_ref(o->body);
        c->status = doc_ref(o->status.form);
        c->keeps_generation = true;
        c->field_manager = NULL; /* No field has a new owner. */
        work_item_send(item, c);
        m->has_rewritten = true;
    }
    rewrite_request_clear(&m->answer);
}

static void pass_restart(struct migration *m, const struct object *crd)
{
    doc_unref(m->crd_body);
    m->crd_body = crd ? doc_ref(crd->body) : NULL;
    m->cursor.name_len = 0;
    m->has_rewritten = false;
    rewrite_request_clear(&m->answer);
}

/* Takes the next step, and returns true if all objects are known to be up to date. */
static bool pass_continue(struct migration *m, struct work_item *item, const struct kind *kind,
                          struct object *crd)
{
    if (crd && !(m->crd_body && doc_same_at(m->crd_body, crd->body, "spec"))) pass_restart(m, crd);
    batch_write(m, item);
    if (work_item_has_sent(item) || batch_start(m, kind, crd)) return false;
    if (!m->has_rewritten) return true;
    pass_restart(m, crd);
    return !batch_start(m, kind, crd);
}

/* --- migrations --- */

static const struct kind *built_in_kind(struct mp resource)
{
    for (unsigned i = 0; i < kind_builtin_count(); i++)
        for (unsigned v = 0; v < kind_at(i)->version_count; v++)
            if (mp_is(mp_get(resource, "resource"), kind_at(i)->resource) &&
                str_is(mp_str(mp_get(resource, "group")), kind_at(i)->versions[v].group))
                return kind_at(i);
    return NULL;
}

/* A CRD may be applied together with its migration, so an unknown resource gets some time to appear. */
static void migration_lacks_resource(struct reconciler *r, struct work_item *item,
                                     const struct object *o, const char *key)
{
    mem_auto char *why =
        mem_printf("%s is neither built in nor a custom resource. The objects of an "
                   "aggregated API must be rewritten through that API",
                   key);
    if (controller_wall_s(r->system) >= o->id->created_s + DISCOVERY_S)
        migration_end(r, item, o, why);
    else if (!migration_report(r, item, o, why))
        work_item_requeue_at(item, r->queue.now_ms + 1000);
}

static void migration_run(struct reconciler *r, struct work_item *item, const struct object *o,
                          const struct kind *kind, struct object *crd)
{
    struct migration *m = migration_get(r, o);
    bool has_objects = crd || kind == kind_secret;
    if (has_objects && !api_calls_possible(r->system))
        error_set(&m->obstacle, E_UNSUPPORTED, "this master cannot convert or decrypt objects");
    if (m->refusal.code) {
        migration_end(r, item, o, m->refusal.text);
        return;
    }
    if (m->call || migration_report(r, item, o, m->obstacle.code ? m->obstacle.text : "")) return;
    if (has_objects && !api_calls_possible(r->system)) return;
    if (r->queue.now_ms < m->retry_ms) {
        work_item_requeue_at(item, m->retry_ms);
    } else if (crd && !m->crd_body && !status_condition_is_true(crd->status, CRD_MIGRATING)) {
        mem_auto char *message = mem_printf("Migration %s is running", o->id->name);
        status_send(
            item, crd,
            status_set(r, status_of(crd), CRD_MIGRATING, true, "MigrationRunning", message));
    } else if (!has_objects || pass_continue(m, item, kind, crd)) {
        if (!crd || !crd_mark_migrated(r, item, crd)) migration_end(r, item, o, NULL);
    }
}

static void migrator_reconcile(struct reconciler *r, struct work_item *item)
{
    if (item->kind == kind_crd) {
        crd_reconcile_condition(r, item);
        return;
    }
    const struct object *o = world_get(r->world, kind_migration, NULL, work_item_name(item));
    if (!o || migration_has_ended(o)) return;
    mem_auto char *key = migration_key(o);
    const struct kind *kind = built_in_kind(doc_path(o->body, "spec.resource"));
    struct object *crd = kind ? NULL : world_get(r->world, kind_crd, NULL, str_of(key));
    if (crd && status_condition_is_true(crd->status, "Established"))
        kind = world_kind(r->world, str_of(key));
    if (!kind)
        migration_lacks_resource(r, item, o, key);
    else if (!crd && !(kind->verbs & VERB_PATCH))
        migration_end(r, item, o, "the objects of this resource are not stored");
    else
        migration_run(r, item, o, kind, crd);
}

/* A conflict or a deletion only means that the next pass has to look again. */
static void migrator_answered(struct reconciler *r, struct work_item *item, const struct command *c,
                              const struct result *result)
{
    struct str name = work_item_name(item);
    struct migration *m = map_get(migrations_of(r), name.p, name.n);
    int http = result->http;
    if (m && c->op == COMMAND_UPDATE && http >= 400 && http < 500 && http != 404 && http != 409 &&
        http != 429)
        error_set(&m->refusal, E_DENIED, "%s%s%s cannot be rewritten: %s", c->ns ? c->ns : "",
                  c->ns ? "/" : "", c->name, result->message);
}

static void migrator_changed(struct reconciler *r, const struct change *change)
{
    const struct object *o = change_object(change);
    if (o->id->kind != kind_migration) return;
    if (change->after && !migration_has_ended(o)) {
        work_queue_add(&r->queue, kind_migration, NULL, object_name(o), change->revision);
        return;
    }
    mem_auto char *key = migration_key(o);
    migration_free(map_del(migrations_of(r), o->id->name, o->id->name_len));
    work_queue_add(&r->queue, kind_crd, NULL, str_of(key), change->revision);
}

static void migrator_clear(struct reconciler *r)
{
    struct migration *m;
    for (size_t i = 0; (m = map_next(migrations_of(r), &i));) migration_free(m);
    map_free(migrations_of(r));
}

static void migrator_add_all(struct reconciler *r)
{
    work_queue_add_all(&r->queue, kind_migration);
    work_queue_add_all(&r->queue, kind_crd);
}

static const struct reconciler_type migrator_type = {
    .name = "storage-version-migration",
    .user = "system:serviceaccount:kube-system:storage-version-migrator-controller",
    .size = sizeof(struct migrator),
    .respects_budget = true,
    .free = migrator_clear,
    .changed = migrator_changed,
    .restored = migrator_clear,
    .add_all = migrator_add_all,
    .reconcile = migrator_reconcile,
    .answered = migrator_answered};
const struct controller storage_migration_controller = {
    .duties = {"storage-version-migrator-controller"}, .reconciler = &migrator_type};
