#include "history/sandbox/trial/rules.h"

#include "actors/objects/world/world_edit.h"
#include "api/encoding/versions.h"
#include "base/mem.h"
#include "kube/defaults/defaults.h"
#include "kube/patch/patch.h"
#include "kube/validation/validate.h"
#include "proto/object/edit.h"
#include "proto/schema/schema_prune.h"

static const struct rule_kind {
    const struct kind *const *kind;
    bool merges, places;
    /* For a policy, the kind of binding that must name it before it takes effect. */
    const struct kind *const *bindings;
} rule_kinds[] = {
    {.kind = &kind_quota},
    {.kind = &kind_limitrange, .places = true},
    {.kind = &kind_namespace, .merges = true},
    {.kind = &kind_node, .merges = true, .places = true},
    {.kind = &kind_priorityclass},
    {.kind = &kind_runtimeclass, .places = true},
    {.kind = &kind_validating_policy, .bindings = &kind_validating_binding},
    {.kind = &kind_validating_binding},
    {.kind = &kind_mutating_policy, .places = true, .bindings = &kind_mutating_binding},
    {.kind = &kind_mutating_binding, .places = true},
    /* ConfigMaps, like custom resources, can be parameters of policies. */
    {.kind = &kind_configmap},
};

static const struct rule_kind *rule_kind_of(const struct kind *kind)
{
    for (size_t i = 0; i < COUNT_OF(rule_kinds); i++)
        if (*rule_kinds[i].kind == (kind->custom ? kind_configmap : kind)) return &rule_kinds[i];
    return NULL;
}

/* --- reading manifests --- */

static const struct kind *rule_crd_kind(struct world *w, struct mp manifest, bool *namespaced)
{
    struct str version = mp_str(mp_get(manifest, "apiVersion")), group;
    if (!str_split(&version, '/', &group)) return NULL;
    for (struct actor *a = world_first(w, kind_crd, NULL); a; a = world_next(a, NULL)) {
        struct mp spec = doc_path(a->object->body, "spec");
        *namespaced = mp_is(mp_get(spec, "scope"), "Namespaced");
        if (str_eq(mp_str(mp_get(spec, "group")), group) &&
            mp_same(mp_path(spec, "names.kind"), mp_get(manifest, "kind")))
            return kind_by_key(actor_name(a));
    }
    return NULL;
}

/* Validates the manifest and appends its stored form. A manifest that will be merged gets no defaults. */
static int rule_check(const struct kind_version *v, struct mp given, bool merges, struct buf *out,
                      struct error *err)
{
    buf_auto struct buf pruned = BUF_INIT, own = BUF_INIT, whole = BUF_INIT, why = BUF_INIT;
    struct causes unknown = {0}, wrong = {0};
    struct str name = mp_str(mp_path(given, "metadata.name"));
    int rc = schema_prune(v->type, given, &pruned, &unknown, err);
    if (!rc && unknown.count)
        rc = error_set(err, E_INVALID, "%s %.*s has the unknown field %s", v->kind->kind,
                       STR_ARGS(name), unknown.items[0].field);
    causes_free(&unknown);
    if (rc) return rc;
    struct mp stored = version_to_stored(v, mp_read_buf(&pruned), &own);
    defaults_apply(v->kind, stored, &whole);
    validate_document(v->kind, mp_read_buf(&whole), (struct mp){0}, NULL, &wrong);
    if (wrong.count) causes_put_message(&wrong, v->group, v->kind->kind, name, &why);
    causes_free(&wrong);
    mp_put(out, merges ? stored : mp_read_buf(&whole));
    return why.len ? error_set(err, E_INVALID, "%s", why.data) : 0;
}

static struct trial_rule *rule_find(const struct trial_rules *r, const struct kind *kind,
                                    struct str ns, struct str name)
{
    for (struct trial_rule *one = r->items; one && one < r->items + r->count; one++)
        if (one->kind == kind && str_is(name, one->name) && str_eq(ns, istr_str(one->ns)))
            return one;
    return NULL;
}

static int rule_keep(struct trial_rules *r, const struct kind *kind, struct mp doc, struct str ns,
                     struct error *err)
{
    struct object_parts parts;
    struct str name = mp_str(mp_path(doc, "metadata.name"));
    if (r->count == TRIAL_RULES_MAX)
        return error_set(err, E_TOOBIG, "at most %d objects can be tested at once",
                         TRIAL_RULES_MAX);
    if (rule_find(r, kind, ns, name))
        return error_set(err, E_INVALID, "%s/%.*s is given twice", kind->key, STR_ARGS(name));
    int rc = object_split(kind, doc, &parts, err);
    if (rc) return rc;
    mem_grow(r->items, r->count, r->cap, 8);
    r->items[r->count++] = (struct trial_rule){.kind = kind,
                                               .ns = ns.n ? istr_get(ns) : NULL,
                                               .name = mem_strndup(name.p, name.n),
                                               .body = parts.body,
                                               .status = kind == kind_node ? parts.status : NULL,
                                               .merges = rule_kind_of(kind)->merges};
    if (kind != kind_node) doc_unref(parts.status);
    return 0;
}

int trial_rules_add(struct trial_rules *r, struct mp manifest, const char *ns, struct world *w,
                    struct error *err)
{
    buf_auto struct buf placed = BUF_INIT, value = BUF_INIT, stored = BUF_INIT;
    const struct kind_version *v = NULL;
    struct str api = mp_str(mp_get(manifest, "apiVersion")),
               name = mp_str(mp_get(manifest, "kind")),
               space = mp_str(mp_path(manifest, "metadata.namespace"));
    size_t length = mp_str(mp_path(manifest, "metadata.name")).n;
    if (!api.n || !name.n || !length || length > ACTOR_NAME_MAX)
        return error_set(err, E_INVALID, "a manifest needs apiVersion, kind and metadata.name");
    const struct kind *kind = kind_by_gvk(api, name, &v);
    bool namespaced = kind && kind->namespaced;
    if (!kind && !(kind = rule_crd_kind(w, manifest, &namespaced)))
        return error_set(err, E_INVALID, "there is no kind %.*s in %.*s", STR_ARGS(name),
                         STR_ARGS(api));
    if (!rule_kind_of(kind))
        return error_set(err, E_INVALID,
                         "a %.*s cannot be tested against history. These can: ResourceQuota, "
                         "LimitRange, Namespace, Node, PriorityClass, RuntimeClass, and admission "
                         "policies with their bindings and parameters. Webhooks are never called",
                         STR_ARGS(name));
    space = !namespaced ? (struct str){0} : space.n ? space : str_of(ns);
    if (space.n) mp_put_str(&value, space);
    edit_put(&placed, manifest, "metadata.namespace", buf_str(&value));
    int rc = kind->custom
                 ? 0
                 : rule_check(v, mp_read_buf(&placed), rule_kind_of(kind)->merges, &stored, err);
    if (!rc) rc = rule_keep(r, kind, mp_read_buf(kind->custom ? &placed : &stored), space, err);
    if (rc) return rc;
    struct trial_rule *one = &r->items[r->count - 1];
    one->guessed = namespaced && !mp_str(mp_path(manifest, "metadata.namespace")).n;
    if (kind->custom) one->definition = object_ref(world_get(w, kind_crd, NULL, str_of(kind->key)));
    return 0;
}

void trial_rules_free(struct trial_rules *r)
{
    for (size_t i = 0; i < r->count; i++) {
        mem_free(r->items[i].name);
        doc_unref(r->items[i].body);
        doc_unref(r->items[i].status);
        object_unref(r->items[i].definition);
    }
    mem_free(r->items);
}

bool trial_rules_affect_placement(const struct trial_rules *r)
{
    for (size_t i = 0; i < r->count; i++)
        if (rule_kind_of(r->items[i].kind)->places) return true;
    return false;
}

/* --- during a trial --- */

struct doc *trial_rule_merge(struct doc *d, const struct doc *patch)
{
    buf_auto struct buf merged = BUF_INIT;
    if (!d || !patch || patch_merge(doc_root(d), doc_root(patch), &merged, NULL)) return doc_ref(d);
    return doc_from_buf(&merged);
}

/* Applies the rule at a revision that no real event has, because a new object's uid is derived from its revision. */
static void rule_impose(struct trial_rule *one, struct world *w, uint64_t revision)
{
    const struct object *old = world_get(w, one->kind, one->ns, str_of(one->name));
    const struct entry_head head = {.time_ms = w->time_ms};
    struct event e = {.type = old ? EVENT_UPDATED : EVENT_CREATED,
                      .kind = one->kind,
                      .ns = istr_str(one->ns),
                      .name = str_of(one->name)};
    one->met = one->merges ? old != NULL : !one->ns || world_get(w, kind_namespace, NULL, e.ns);
    if (one->merges && !old) return;
    e.body = one->merges ? trial_rule_merge(old->body, one->body) : doc_ref(one->body);
    if (one->merges) {
        e.type = EVENT_STATUS;
        e.status = trial_rule_merge(status_doc(old->status), one->status);
    }
    world_fold_event(w, &head, &(struct txn){0}, revision, &e);
    doc_unref(e.body);
    doc_unref(e.status);
}

/* Creates the CRD in advance, so that the real creation event finds it and changes nothing. The documents are copied,
 * because they belong to another world. */
static void rule_define(const struct object *definition, struct world *w, uint64_t revision)
{
    const struct doc *body = definition->body, *status = status_doc(definition->status);
    const struct event e = {.type = EVENT_CREATED,
                            .kind = kind_crd,
                            .name = object_name(definition),
                            .body = doc_new(doc_bytes(body).p, body->len),
                            .status = status ? doc_new(doc_bytes(status).p, status->len) : NULL};
    world_fold_event(w, &(struct entry_head){.time_ms = w->time_ms}, &(struct txn){0}, revision,
                     &e);
    doc_unref(e.body);
    doc_unref(e.status);
}

void trial_rules_impose(struct trial_rules *r, struct world *w)
{
    uint64_t revision = w->revision;
    for (size_t i = 0; i < r->count; i++) {
        if (r->items[i].definition) rule_define(r->items[i].definition, w, INT64_MAX - 2 * i - 1);
        rule_impose(&r->items[i], w, INT64_MAX - 2 * i);
    }
    w->revision = revision;
}

const struct trial_rule *trial_rules_match_event(struct trial_rules *r, const struct event *e)
{
    struct trial_rule *found = rule_find(r, e->kind, e->ns, e->name);
    if (found) found->met = true;
    for (size_t i = 0; e->kind == kind_namespace && i < r->count; i++)
        r->items[i].met |= str_eq(e->name, istr_str(r->items[i].ns));
    return found;
}

static bool rule_is_bound(const struct trial_rule *one, const struct kind *bindings,
                          struct world *w)
{
    for (struct actor *a = world_first(w, bindings, NULL); a; a = world_next(a, NULL))
        if (mp_is(doc_path(a->object->body, "spec.policyName"), one->name)) return true;
    return false;
}

static bool rule_lacks_policy(const struct trial_rule *one, struct world *w)
{
    struct str policy = mp_str(doc_path(one->body, "spec.policyName"));
    for (size_t i = 0; i < COUNT_OF(rule_kinds); i++)
        if (rule_kinds[i].bindings && *rule_kinds[i].bindings == one->kind)
            return !world_get(w, *rule_kinds[i].kind, NULL, policy);
    return false;
}

void trial_rules_put_ineffective(const struct trial_rules *r, struct world *w, struct buf *out)
{
    for (size_t i = 0; i < r->count; i++) {
        const struct trial_rule *one = &r->items[i];
        const struct kind *const *bindings = rule_kind_of(one->kind)->bindings;
        const char *kind = one->kind->resource;
        if (!one->met && one->merges)
            buf_printf(out, "%s/%s had no effect: no object had that name.\n", kind, one->name);
        else if (!one->met)
            buf_printf(out, "%s/%s had no effect: its namespace, %s, is not part of the replay.\n",
                       kind, one->name, one->ns);
        else if (bindings && !rule_is_bound(one, *bindings, w))
            buf_printf(out, "%s/%s had no effect: no binding names it.\n", kind, one->name);
        else if (rule_lacks_policy(one, w))
            buf_printf(out, "%s/%s had no effect: its policy does not exist.\n", kind, one->name);
        else if (one->guessed && world_count(w, kind_namespace) > 1)
            buf_printf(out, "%s/%s names no namespace, and was tested in %s.\n", kind, one->name,
                       one->ns);
    }
}
