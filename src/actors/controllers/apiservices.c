/* Maintains an APIService for every API group and version that the masters serve themselves. These are the built-in
 * versions and the versions of established CRDs. The APIService of a CRD is deleted with the CRD. An APIService that
 * names no Service is served by the masters and is therefore always available; apiservice_checks.c checks all
 * others. */
#include "actors/controllers/api_priorities.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/tally.h"
#include "actors/objects/world/legacy.h"
#include "base/mem.h"
#include "kube/aggregation/api_service.h"
#include "proto/object/condition.h"
#include "proto/object/object_fields.h"

#define MANAGED "kube-aggregator.kubernetes.io/automanaged"
#define LOCALLY "Local APIServices are always available"

struct api_version { /* The parsed name of an APIService, such as "v1.apps". */
    struct str group, version;
    bool custom;
    /* The version is built in but is served only with legacy behavior, which is disabled. */
    bool is_removed;
};

struct apiservice_controller {
    struct reconciler reconciler;
    struct tally custom; /* Counts the CRDs that serve each "version.group". */
};

static struct tally *custom_versions(struct reconciler *r)
{
    return &container_of(r, struct apiservice_controller, reconciler)->custom;
}

static void count_definition(struct reconciler *r, const struct object *crd, int sign)
{
    if (!crd || crd->deleted_s || !status_condition_is_true(crd->status, "Established")) return;
    struct str group = mp_str(doc_path(crd->body, "spec.group"));
    mp_each(it, doc_path(crd->body, "spec.versions")) {
        if (!mp_bool(mp_get(it.value, "served"), false)) continue;
        struct str version = mp_str(mp_get(it.value, "name"));
        mem_auto char *name = mem_printf("%.*s.%.*s", STR_ARGS(version), STR_ARGS(group));
        tally_add(custom_versions(r), str_of(name), sign);
    }
}

/* The API group that defines APIServices has no APIService itself. */
static bool has_apiservice(struct str group)
{
    return !str_is(group, kind_apiservice->group);
}

/* Returns a built-in kind in this group and version, or NULL. */
static const struct kind_version *find_built_in(const struct api_version *v)
{
    if (!has_apiservice(v->group)) return NULL;
    for (unsigned i = 0; i < kind_builtin_count(); i++)
        for (unsigned n = 0; n < kind_at(i)->version_count; n++)
            if (str_is(v->group, kind_at(i)->versions[n].group) &&
                str_is(v->version, kind_at(i)->versions[n].version))
                return &kind_at(i)->versions[n];
    return NULL;
}

static bool is_served(struct reconciler *r, struct str name, struct api_version *out)
{
    struct str rest = name;
    *out = (struct api_version){0};
    str_split(&rest, '.', &out->version);
    out->group = rest.p ? rest : STR("");
    const struct kind_version *built_in = find_built_in(out);
    out->is_removed = built_in && legacy_behavior_needed_for(built_in) &&
                      !legacy_behavior_is_enabled(legacy_holder(r->world));
    if (built_in && !out->is_removed) return true;
    out->custom = out->group.n && tally_get(custom_versions(r), name);
    return out->custom;
}

static struct doc *service_body(const struct api_version *v)
{
    struct api_priority p = api_priority_of(v->group, v->version, v->custom);
    return RECORD_DOC(
        FIELD_MAP("metadata",
                  FIELD_MAP("labels", FIELD_TEXT(MANAGED, v->custom ? "true" : "onstart"))),
        FIELD_MAP("spec", OMIT_EMPTY(FIELD_TEXT("group", v->group)),
                  FIELD_TEXT("version", v->version), FIELD_INT("groupPriorityMinimum", p.group),
                  FIELD_INT("versionPriority", p.version)));
}

static struct command *create_apiservice(struct reconciler *r, struct work_item *item,
                                         const struct api_version *v)
{
    struct command *create =
        work_item_create(item, kind_apiservice, NULL, work_item_name(item), service_body(v));
    create->status = status_with_condition(NULL, "Available", STR("True"), STR("Local"),
                                           STR(LOCALLY), controller_wall_s(r->system), NULL);
    return create;
}

static void apiservice_reconcile(struct reconciler *r, struct work_item *item)
{
    struct api_version v;
    const struct object *o = world_get(r->world, kind_apiservice, NULL, work_item_name(item));
    bool served = is_served(r, work_item_name(item), &v);
    if (o && o->deleted_s) return;
    if (!o) {
        if (served && (v.custom || legacy_holder(r->world)))
            work_item_send(item, create_apiservice(r, item, &v));
    } else if (!served &&
               mp_is(mp_get(object_labels(o), MANAGED), v.is_removed ? "onstart" : "true")) {
        work_item_send(item, command_on(COMMAND_DELETE, o, r->queue.user, item->cause));
    } else if (!api_service_is_remote(doc_path(o->body, "spec")) &&
               (!status_condition_is_true(o->status, "Available") || api_service_is_available(o))) {
        work_item_send(item, command_condition(o, r->queue.user, item->cause, "Available", "True",
                                               "Local", LOCALLY));
    }
}

static void add_version(struct work_queue *q, struct str version, struct str group, uint64_t cause)
{
    mem_auto char *name = mem_printf("%.*s.%.*s", STR_ARGS(version), STR_ARGS(group));
    work_queue_add(q, kind_apiservice, NULL, str_of(name), cause);
}

static void add_definition(struct work_queue *q, const struct object *crd, uint64_t cause)
{
    if (!crd || q->is_closed) return;
    struct mp group = doc_path(crd->body, "spec.group");
    struct mp versions = doc_path(crd->body, "spec.versions");
    mp_each(it, versions) add_version(q, mp_str(mp_get(it.value, "name")), mp_str(group), cause);
}

static void add_built_in(struct reconciler *r, uint64_t cause)
{
    for (unsigned i = 0; i < kind_builtin_count(); i++) {
        const struct kind *k = kind_at(i);
        for (unsigned v = 0; v < k->version_count; v++)
            add_version(&r->queue, str_of(k->versions[v].version), str_of(k->versions[v].group),
                        cause);
    }
}

static void apiservice_changed(struct reconciler *r, const struct change *change)
{
    const struct object *any = change_object(change);
    if (any->id->kind == kind_crd) {
        count_definition(r, change->before, -1);
        count_definition(r, change->after, 1);
        add_definition(&r->queue, change->before, change->revision);
        add_definition(&r->queue, change->after, change->revision);
    } else if (any->id->kind == kind_apiservice) {
        work_queue_add(&r->queue, kind_apiservice, NULL, object_name(any), change->revision);
    } else if (legacy_is_changed_by(change)) {
        add_built_in(r, change->revision);
    }
}

static void apiservice_clear(struct reconciler *r)
{
    tally_clear(custom_versions(r));
}

static void apiservice_add_all(struct reconciler *r)
{
    add_built_in(r, 0);
    work_queue_scan(&r->queue, kind_crd, NULL, add_definition, 0);
    work_queue_add_all(&r->queue, kind_apiservice);
}

static const struct reconciler_type apiservice_type = {
    .name = "apiservices",
    .user = "system:apiserver",
    .size = sizeof(struct apiservice_controller),
    .takes = "customresourcedefinitions.apiextensions.k8s.io",
    .free = apiservice_clear,
    .restored = apiservice_clear,
    .changed = apiservice_changed,
    .add_all = apiservice_add_all,
    .reconcile = apiservice_reconcile};
const struct controller apiservice_controller = {.reconciler = &apiservice_type};
