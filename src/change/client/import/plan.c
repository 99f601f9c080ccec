#include "change/client/import/plan.h"

#include "base/mem.h"
#include "proto/record/record.h"

/* Returns the type's place in the order of an import, which differs from that of a restore in three phases.
 *
 * Custom resources precede workloads, so that an imported operator starts only when they are complete. Their data still
 * precedes them, so that an operator finds its Secrets instead of generating new ones. Limits follow the claims and
 * quotas follow the workloads, because the source has already admitted those, possibly under older rules. */
static unsigned import_rank(enum kind_order order, bool is_custom)
{
    enum { PLACES = 3 }; /* Each phase leaves room for two others after it. */
    if (is_custom && order == ORDER_CONTROLS) order = ORDER_OTHER;
    switch (order) {
    case ORDER_LIMITS:
        return PLACES * ORDER_ENDPOINTS + 1;
    case ORDER_OTHER:
        return PLACES * ORDER_ENDPOINTS + 2;
    case ORDER_QUOTAS:
        return PLACES * ORDER_CONTROLS;
    default:
        return PLACES * order;
    }
}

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
    const struct kind_info *info = kind_info_by_key(str_of(api->key));
    bool is_custom = !kind_by_gvk(str_of(api->api_version), str_of(api->kind), NULL);
    *t = (struct import_type){.api = *api,
                              .info = info,
                              .rank =
                                  import_rank(info->order, !kind_builtin_by_key(str_of(api->key))),
                              .is_custom = is_custom};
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
    if (!(i->type->info->traits & KIND_REVISION)) return NULL;
    struct import_item *owner = import_find_owner(p, object_controller(i->source));
    return owner && owner->type->info->traits & KIND_WORKLOAD ? owner : NULL;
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

bool import_calls_service(const struct import_item *i)
{
    return i->type->info->order == ORDER_WEBHOOKS;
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
