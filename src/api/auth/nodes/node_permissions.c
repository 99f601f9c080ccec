#include "api/auth/nodes/node_permissions.h"

#include "base/mem.h"
#include "proto/node/local_path.h"

/* Which objects a right is about. */
enum scope {
    ALL,
    OWN,         /* that has the node's name */
    BOUND_POD,   /* the pods that are bound to the node */
    USED,        /* by one of its pods */
    VOLUME,      /* used by one of its pods, or on the node */
    OVER_VOLUME, /* on the node, and no longer needed */
    ATTACHMENT,  /* of a volume to the node */
    SELECTED,    /* by a field selector that names the node */
};

#define READ  "get,list,watch"
#define WRITE "update,patch"

static const struct node_right {
    const char *group, *resource, *verbs;
    enum scope scope;
    const char *ns; /* NULL: any */
} permissions[] = {
    {"", "services", READ, ALL, NULL},
    {"node.k8s.io", "runtimeclasses", READ, ALL, NULL},
    {"storage.k8s.io", "csidrivers", READ, ALL, NULL},
    {"", "events", "create," WRITE, ALL, NULL},
    {"events.k8s.io", "events", "create," WRITE, ALL, NULL},
    /* To decide about clients of its own. */
    {"authentication.k8s.io", "tokenreviews", "create", ALL, NULL},
    {"authorization.k8s.io", "subjectaccessreviews", "create", ALL, NULL},
    {"authorization.k8s.io", "localsubjectaccessreviews", "create", ALL, NULL},
    {"certificates.k8s.io", "certificatesigningrequests", "create," READ, ALL, NULL},
    /* The name of a new object is checked with its content. */
    {"", "nodes", "create", ALL, NULL},
    {"", "nodes", READ "," WRITE, OWN, NULL},
    {"", "nodes/status", "get," WRITE, OWN, NULL},
    {"coordination.k8s.io", "leases", "create", ALL, "kube-node-lease"},
    {"coordination.k8s.io", "leases", "get,delete," WRITE, OWN, "kube-node-lease"},
    {"storage.k8s.io", "csinodes", "create", ALL, NULL},
    {"storage.k8s.io", "csinodes", "get,delete," WRITE, OWN, NULL},
    {"", "pods", "create", ALL, NULL}, /* mirror pods */
    {"", "pods", READ ",delete", BOUND_POD, NULL},
    {"", "pods/status", "get," WRITE, BOUND_POD, NULL},
    {"", "pods/eviction", "create", BOUND_POD, NULL},
    {"", "secrets", READ, USED, NULL},
    {"", "configmaps", READ, USED, NULL},
    {"", "persistentvolumeclaims", READ, USED, NULL},
    {"", "persistentvolumeclaims/status", "get," WRITE, USED, NULL},
    {"storage.k8s.io", "volumeattachments", "get", ATTACHMENT, NULL},
    /* A kubelet deletes these when it starts, and tries until that works. */
    {"resource.k8s.io", "resourceslices", "list,watch,deletecollection", SELECTED, NULL},
    {"", "serviceaccounts", READ, USED, NULL},
    {"", "serviceaccounts/token", "create", USED, NULL},
    {"", "persistentvolumes", READ, VOLUME, NULL},
    {"", "persistentvolumes", "delete", OVER_VOLUME, NULL},
};

struct str node_of_user(const struct rbac_user *u)
{
    struct str prefix = STR("system:node:"), name = u->name;
    if (name.n <= prefix.n || memcmp(name.p, prefix.p, prefix.n) != 0) return (struct str){0};
    if (!rbac_user_in_group(u, "system:nodes")) return (struct str){0};
    return (struct str){name.p + prefix.n, name.n - prefix.n};
}

static bool has_verb(const char *verbs, struct str wanted)
{
    struct str rest = str_of(verbs), verb;
    while (str_split(&rest, ',', &verb))
        if (str_eq(verb, wanted)) return true;
    return false;
}

/* `resource` may have a subresource: "pods/status". */
static bool is_resource(const char *resource, const struct rbac_access *a)
{
    struct str sub = str_of(resource), name;
    str_split(&sub, '/', &name);
    return str_eq(name, a->resource) && str_eq(sub, a->subresource);
}

static const struct node_right *find_right(const struct rbac_access *a)
{
    for (size_t i = 0; i < COUNT_OF(permissions) && !a->path.p; i++) {
        const struct node_right *r = &permissions[i];
        if (is_resource(r->resource, a) && str_is(a->group, r->group) &&
            has_verb(r->verbs, a->verb))
            return r;
    }
    return NULL;
}

static bool uses_volume(const struct node_index *x, struct str node, const struct object *volume)
{
    struct mp claim = doc_path(volume->body, "spec.claimRef");
    return node_index_uses(x, node, kind_pvc, mp_str(mp_get(claim, "namespace")),
                           mp_str(mp_get(claim, "name")));
}

static bool allows_volume(const struct node_index *x, struct str node, const struct rbac_access *a,
                          bool over)
{
    const struct object *volume = node_index_volume(x, a->name);
    if (!volume) return false;
    struct mp body = doc_root(volume->body);
    bool here = str_eq(local_path_node(body), node);
    if (over) return here && local_path_is_over(body, mp_str(status_path(volume->status, "phase")));
    return here || uses_volume(x, node, volume);
}

bool node_allows(const struct node_index *x, struct str node, const struct rbac_access *a)
{
    if (a->path.p) return str_is(a->path, "/logship/network") && str_is(a->verb, "get");
    const struct node_right *r = find_right(a);
    if (!r || (r->ns && !str_is(a->ns, r->ns))) return false;
    if (r->scope == ALL) return true;
    if (r->scope == OWN) return str_eq(a->name, node);
    if (r->scope == SELECTED) return str_eq(a->of_node, node);
    if (!a->name.n) /* a list of what belongs to the node */
        return (r->scope == BOUND_POD || r->scope == VOLUME) && str_eq(a->of_node, node);
    if (r->scope == BOUND_POD) return node_index_pod(x, node, a->ns, a->name) != NULL;
    if (r->scope == ATTACHMENT) return node_index_is_attached(x, node, a->name);
    if (r->scope != USED) return allows_volume(x, node, a, r->scope == OVER_VOLUME);
    return node_index_uses(x, node, kind_by_key(a->resource), a->ns, a->name);
}

bool node_right_is_relative(const struct rbac_access *a)
{
    const struct node_right *r = find_right(a);
    return r && r->scope != ALL;
}
