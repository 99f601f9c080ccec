/* Decides whether an owner that does not exist counts as deleted.
 *
 * As in Kubernetes, that requires an owner reference that can be resolved. A reference to an unknown kind, whose CRD
 * may be created later, does not cause a deletion. Neither does a reference from a cluster-scoped object to a
 * namespaced kind. */
#include "actors/controllers/garbage_collector/garbage_collector_internal.h"
#include "actors/objects/world/legacy.h"
#include "proto/object/owners.h"

enum scope { SCOPE_UNKNOWN, SCOPE_CLUSTER, SCOPE_NAMESPACE };

static struct str custom_key(struct buf *out, struct str group, struct str kind, enum scope scope)
{
    buf_clear(out);
    mp_put_str(out, group);
    mp_put_str(out, kind);
    mp_put_int(out, scope);
    return buf_str(out);
}

void owner_kinds_update(struct collector *c, const struct object *crd, int sign)
{
    buf_auto struct buf key = BUF_INIT;
    struct str group = mp_str(doc_path(crd->body, "spec.group"));
    struct str kind = mp_str(doc_path(crd->body, "spec.names.kind"));
    bool namespaced = mp_is(doc_path(crd->body, "spec.scope"), "Namespaced");
    tally_add(&c->crd_scopes,
              custom_key(&key, group, kind, namespaced ? SCOPE_NAMESPACE : SCOPE_CLUSTER), sign);
}

static enum scope scope_of_custom(const struct collector *c, struct str group, struct str kind)
{
    buf_auto struct buf key = BUF_INIT;
    if (tally_get(&c->crd_scopes, custom_key(&key, group, kind, SCOPE_NAMESPACE)))
        return SCOPE_NAMESPACE;
    if (tally_get(&c->crd_scopes, custom_key(&key, group, kind, SCOPE_CLUSTER)))
        return SCOPE_CLUSTER;
    return SCOPE_UNKNOWN;
}

static enum scope scope_of(const struct collector *c, struct mp reference)
{
    struct str version = mp_str(mp_get(reference, "apiVersion")), group = {0};
    struct str kind = mp_str(mp_get(reference, "kind"));
    const struct kind *builtin = kind_by_gvk(version, kind, NULL);
    if (builtin) return builtin->namespaced ? SCOPE_NAMESPACE : SCOPE_CLUSTER;
    return str_split(&version, '/', &group) && version.n ? scope_of_custom(c, group, kind)
                                                         : SCOPE_UNKNOWN;
}

bool owner_is_gone(const struct collector *c, const struct object *dependent, struct mp reference)
{
    struct uid uid;
    enum scope scope = scope_of(c, reference);
    if (!dependent->id->ns && scope == SCOPE_NAMESPACE) return false;
    if (scope != SCOPE_UNKNOWN) return true;
    struct owner *o = owner_reference_uid(reference, &uid) ? owners_find(c, &uid) : NULL;
    return o && o->gone;
}

/* Older versions kept these dependents, and neither an upgrade nor the disabling of legacy behavior may delete
 * anything. Only an object whose creation this collector has seen is certainly newer than both. The API server for
 * envtest has no old objects to protect. */
bool owner_made_up_counts(const struct collector *c, const struct object *dependent)
{
    bool is_new = dependent->id->created_revision > c->watching_since ||
                  system_get_options(c->system)->leader_actors == LEADER_ACTORS_API_SERVER;
    if (is_new && !legacy_behavior_is_enabled(legacy_holder(c->world))) return true;
    recorder_event(
        c->recorder, dependent, "Warning", "OwnerRefInvalidUID",
        "an owner reference has a uid that no object can have; it keeps this object, but "
        "Kubernetes would count that owner as deleted, so correct or remove the reference");
    return false;
}

void owner_check_namespace(const struct collector *c, const struct object *dependent,
                           struct mp reference)
{
    struct uid uid;
    const struct actor *a =
        owner_reference_uid(reference, &uid) ? world_by_uid(c->world, &uid) : NULL;
    istr ns = dependent->id->ns;
    if (a ? !a->ns || a->ns == ns : ns || scope_of(c, reference) != SCOPE_NAMESPACE) return;
    struct str kind = mp_str(mp_get(reference, "kind")), name = mp_str(mp_get(reference, "name"));
    recorder_event(c->recorder, dependent, "Warning", "OwnerRefInvalidNamespace",
                   "the owner %.*s \"%.*s\" does not exist in namespace \"%s\"; an owner must be "
                   "cluster-scoped or in the namespace of its dependent",
                   STR_ARGS(kind), STR_ARGS(name), ns ? ns : "");
}
