#include "change/client/import/plan.h"

#include "base/mem.h"
#include "proto/record/record.h"

#define ADMISSION ".admissionregistration.k8s.io"

/* The order in which types are written, and their traits. The row without a key stands for all other types, which
 * include custom resources.
 *
 * Data precedes the custom resources that own it, so that an operator finds its Secrets instead of generating new ones.
 * Custom resources precede workloads, so that an imported operator starts only when they are complete. Revisions
 * precede their workloads, which adopt them. Quotas, policies and webhooks come last, because the source has already
 * admitted these objects, possibly under older rules. */
static const struct {
    const char *key;
    unsigned traits;
} known_types[] = {
    {.key = "namespaces"},
    {.key = "customresourcedefinitions.apiextensions.k8s.io"},
    {.key = "nodes", .traits = IMPORT_INFRASTRUCTURE | IMPORT_DROPS_FINALIZERS},
    {.key = "priorityclasses.scheduling.k8s.io"},
    {.key = "runtimeclasses.node.k8s.io", .traits = IMPORT_INFRASTRUCTURE},
    {.key = "deviceclasses.resource.k8s.io", .traits = IMPORT_INFRASTRUCTURE},
    {.key = "devicetaintrules.resource.k8s.io", .traits = IMPORT_INFRASTRUCTURE},
    {.key = "csidrivers.storage.k8s.io", .traits = IMPORT_INFRASTRUCTURE},
    {.key = "storageclasses.storage.k8s.io", .traits = IMPORT_INFRASTRUCTURE},
    {.key = "ingressclasses.networking.k8s.io", .traits = IMPORT_INFRASTRUCTURE},
    {.key = "gatewayclasses.gateway.networking.k8s.io", .traits = IMPORT_INFRASTRUCTURE},
    {.key = "serviceaccounts"},
    {.key = "clusterroles.rbac.authorization.k8s.io"},
    {.key = "roles.rbac.authorization.k8s.io"},
    {.key = "clusterrolebindings.rbac.authorization.k8s.io"},
    {.key = "rolebindings.rbac.authorization.k8s.io"},
    {.key = "networkpolicies.networking.k8s.io"},
    {.key = "secrets"},
    {.key = "configmaps"},
    {.key = "persistentvolumes", .traits = IMPORT_DROPS_FINALIZERS},
    {.key = "persistentvolumeclaims", .traits = IMPORT_DROPS_FINALIZERS},
    {.key = "services", .traits = IMPORT_DROPS_FINALIZERS},
    {.key = "endpoints"},
    {.key = "ingresses.networking.k8s.io", .traits = IMPORT_DROPS_FINALIZERS},
    {.key = "limitranges"},
    {.key = NULL},
    {.key = "controllerrevisions.apps", .traits = IMPORT_HISTORY},
    {.key = "replicasets.apps", .traits = IMPORT_HISTORY | IMPORT_WORKLOAD},
    {.key = "replicationcontrollers", .traits = IMPORT_WORKLOAD},
    {.key = "deployments.apps", .traits = IMPORT_WORKLOAD},
    {.key = "statefulsets.apps", .traits = IMPORT_WORKLOAD},
    {.key = "daemonsets.apps", .traits = IMPORT_WORKLOAD},
    {.key = "pods", .traits = IMPORT_WORKLOAD},
    {.key = "jobs.batch", .traits = IMPORT_WORKLOAD},
    {.key = "cronjobs.batch", .traits = IMPORT_WORKLOAD},
    {.key = "horizontalpodautoscalers.autoscaling"},
    {.key = "resourcequotas"},
    {.key = "mutatingadmissionpolicybindings" ADMISSION},
    {.key = "validatingadmissionpolicybindings" ADMISSION},
    {.key = "apiservices.apiregistration.k8s.io", .traits = IMPORT_CALLS_SERVICE},
    {.key = "mutatingwebhookconfigurations.admissionregistration.k8s.io",
     .traits = IMPORT_CALLS_SERVICE},
    {.key = "validatingwebhookconfigurations.admissionregistration.k8s.io",
     .traits = IMPORT_CALLS_SERVICE},
    {.key = "events", .traits = IMPORT_NEVER},
    {.key = "events.events.k8s.io", .traits = IMPORT_NEVER},
    /* These are the same objects as those of networking.k8s.io. */
    {.key = "ingresses.extensions", .traits = IMPORT_NEVER},
    {.key = "certificatesigningrequests.certificates.k8s.io", .traits = IMPORT_NEVER},
    {.key = "podcertificaterequests.certificates.k8s.io", .traits = IMPORT_NEVER},
    {.key = "storageversionmigrations.storagemigration.k8s.io", .traits = IMPORT_NEVER},
    {.key = "csinodes.storage.k8s.io", .traits = IMPORT_NEVER},
    {.key = "csistoragecapacities.storage.k8s.io", .traits = IMPORT_NEVER},
    {.key = "volumeattachments.storage.k8s.io", .traits = IMPORT_NEVER},
    {.key = "ipaddresses.networking.k8s.io", .traits = IMPORT_NEVER},
    {.key = "servicecidrs.networking.k8s.io", .traits = IMPORT_NEVER},
    {.key = "resourceslices.resource.k8s.io", .traits = IMPORT_NEVER},
    {.key = "storageversions.internal.apiserver.k8s.io", .traits = IMPORT_NEVER},
};

void import_plan_init(struct import_plan *p)
{
    *p = (struct import_plan){.memory = arena_new()};
}

void import_plan_free(struct import_plan *p)
{
    mem_free(p->items);
    mem_free(p->advice.at);
    mem_free(p->unread.at);
    map_free(&p->namespaces);
    map_free(&p->types);
    map_free(&p->by_name);
    map_free(&p->by_uid);
    arena_free(p->memory);
    *p = (struct import_plan){0};
}

const char *import_text(struct import_plan *p, const char *format, ...)
{
    buf_auto struct buf text = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    return text.len ? arena_text(p->memory, buf_str(&text)) : "";
}

void import_note(struct import_notes *notes, const struct import_item *item, const char *text)
{
    mem_grow(notes->at, notes->count, notes->cap, 16);
    notes->at[notes->count++] = (struct import_note){.item = item, .text = text};
}

void import_add_namespace(struct import_plan *p, struct str name)
{
    char *kept = arena_text(p->memory, name);
    map_put(&p->namespaces, kept, name.n, kept);
}

bool import_has_namespace(const struct import_plan *p, struct str name)
{
    return name.n && map_get(&p->namespaces, name.p, name.n);
}

struct import_type *import_add_type(struct import_plan *p, const struct api_type *api)
{
    struct import_type *t = map_get(&p->types, api->key, strlen(api->key));
    if (!t) t = arena_new_of(p->memory, struct import_type);
    *t = (struct import_type){
        .api = *api, .is_custom = !kind_by_gvk(str_of(api->api_version), str_of(api->kind), NULL)};
    for (unsigned i = 0; i < COUNT_OF(known_types); i++) {
        bool is_named = known_types[i].key && strcmp(known_types[i].key, api->key) == 0;
        if (is_named || !known_types[i].key) t->rank = i, t->traits = known_types[i].traits;
        if (is_named) break;
    }
    map_put(&p->types, api->key, strlen(api->key), t);
    return t;
}

void import_add(struct import_plan *p, struct import_type *type, struct mp object)
{
    struct mp metadata = mp_get(object, "metadata");
    struct str name = mp_str(mp_get(metadata, "name")), uid = mp_str(mp_get(metadata, "uid"));
    struct str ns = type->api.namespaced ? mp_str(mp_get(metadata, "namespace")) : STR("");
    if (!name.n || import_find(p, type->api.key, ns, name)) return;
    buf_auto struct buf typed = BUF_INIT;
    record_write(&typed, RECORD(FIELD_TEXT("apiVersion", type->api.api_version),
                                FIELD_TEXT("kind", type->api.kind), FIELD_OTHERS(object)));
    struct import_item *i = arena_new_of(p->memory, struct import_item);
    *i =
        (struct import_item){.type = type,
                             .ns = import_text(p, "%.*s", STR_ARGS(ns)),
                             .name = arena_text(p->memory, name),
                             .source = mp_whole(arena_text(p->memory, buf_str(&typed)), typed.len)};
    const char *key = import_text(p, "%s/%s/%s", type->api.key, i->ns, i->name);
    map_put(&p->by_name, key, strlen(key), i);
    if (uid.n) map_put(&p->by_uid, arena_text(p->memory, uid), uid.n, i);
    // NOLINTNEXTLINE(bugprone-sizeof-expression)
    mem_grow(p->items, p->count, p->cap, 256);
    p->items[p->count++] = i;
}

static int compare_items(const void *a, const void *b)
{
    const struct import_item *x = *(struct import_item *const *)a,
                             *y = *(struct import_item *const *)b;
    if (x->type->rank != y->type->rank) return x->type->rank < y->type->rank ? -1 : 1;
    int order = strcmp(x->type->api.key, y->type->api.key);
    /* Services that keep their addresses come first, so that no other Service is assigned one of them. */
    if (!order) order = (int)x->is_readdressed - (int)y->is_readdressed;
    if (!order) order = strcmp(x->ns, y->ns);
    return order ? order : strcmp(x->name, y->name);
}

void import_sort(struct import_plan *p)
{
    if (p->count) qsort(p->items, p->count, sizeof(struct import_item *), compare_items);
}

struct import_item *import_find(const struct import_plan *p, const char *type, struct str ns,
                                struct str name)
{
    mem_auto char *key = mem_printf("%s/%.*s/%.*s", type, STR_ARGS(ns), STR_ARGS(name));
    return map_get(&p->by_name, key, strlen(key));
}

struct import_item *import_find_owner(const struct import_plan *p, struct mp owner_reference)
{
    struct str uid = mp_str(mp_get(owner_reference, "uid"));
    return uid.n ? map_get(&p->by_uid, uid.p, uid.n) : NULL;
}

struct import_item *import_history_owner(const struct import_plan *p, const struct import_item *i)
{
    if (!(i->type->traits & IMPORT_HISTORY)) return NULL;
    struct import_item *owner = import_find_owner(p, object_controller(i->source));
    return owner && owner->type->traits & IMPORT_WORKLOAD ? owner : NULL;
}

struct import_item *import_bound_to(const struct import_plan *p, const struct import_item *i)
{
    if (import_is(i, kind_pvc))
        return import_find(p, kind_pv->key, STR(""), mp_str(mp_path(i->source, "spec.volumeName")));
    if (!import_is(i, kind_pv)) return NULL;
    return import_find_owner(p, mp_path(i->source, "spec.claimRef"));
}

bool import_is(const struct import_item *i, const struct kind *kind)
{
    return strcmp(i->type->api.key, kind->key) == 0;
}

bool import_is_wanted(const struct import_item *i)
{
    return i && i->action != IMPORT_UNNEEDED && i->action != IMPORT_OMIT;
}

bool import_is_token(const struct import_item *i)
{
    return import_is(i, kind_secret) &&
           mp_is(mp_get(i->source, "type"), "kubernetes.io/service-account-token");
}
