#include "kube/admission/nodes/node_restriction.h"

#include "base/mem.h"
#include "kube/references/references.h"
#include "proto/node/local_path.h"
#include "proto/object/pod.h"

/* Appends the reason for a refusal to `why`, and nothing if the write is allowed. */
typedef void restriction_fn(const struct node_write *w, struct buf *why);

/* An empty list or map equals a missing one. */
static bool same_items(struct mp one, struct mp other)
{
    return (!one.count && !other.count) || mp_same(one, other);
}

static struct mp old_metadata(const struct node_write *w, const char *field)
{
    return w->old ? mp_get(doc_path(w->old->body, "metadata"), field) : (struct mp){0};
}

static struct mp old_spec(const struct node_write *w, const char *field)
{
    return w->old ? mp_get(doc_path(w->old->body, "spec"), field) : (struct mp){0};
}

static bool changes_metadata(const struct node_write *w, const char *field)
{
    return w->metadata.type != MP_END &&
           !same_items(old_metadata(w, field), mp_get(w->metadata, field));
}

/* --- Nodes --- */

/* Returns whether `domain` is `top` or one of its subdomains. */
static bool is_below(struct str domain, const char *top)
{
    size_t n = strlen(top);
    return str_ends(domain, top) && (domain.n == n || domain.p[domain.n - n - 1] == '.');
}

/* Returns whether this is one of the labels in Kubernetes' own domains that a kubelet sets itself. */
static bool is_kubelet_label(struct str label, struct str domain)
{
    static const char *const labels[] = {
        "beta.kubernetes.io/arch",
        "beta.kubernetes.io/instance-type",
        "beta.kubernetes.io/os",
        "failure-domain.beta.kubernetes.io/region",
        "failure-domain.beta.kubernetes.io/zone",
        "kubernetes.io/arch",
        "kubernetes.io/hostname",
        "kubernetes.io/os",
        "topology.kubernetes.io/region",
        "topology.kubernetes.io/zone",
    };
    for (size_t i = 0; i < COUNT_OF(labels); i++)
        if (str_is(label, labels[i])) return true;
    return is_below(domain, "kubelet.kubernetes.io") || is_below(domain, "node.kubernetes.io");
}

bool node_restriction_allows_label(struct str label)
{
    struct str rest = label, domain = {0};
    str_split(&rest, '/', &domain);
    if (!rest.p) return true; /* The label has no domain prefix. */
    return !(is_below(domain, "kubernetes.io") || is_below(domain, "k8s.io")) ||
           is_kubelet_label(label, domain);
}

/* Appends the restricted labels in `one` that are missing from `other`. If `values` is set, it also appends those whose
 * values differ. */
static void put_changed_labels(struct mp one, struct mp other, bool values, struct buf *out)
{
    mp_each(it, one) {
        if (node_restriction_allows_label(it.key)) continue;
        struct mp there = mp_get_str(other, it.key);
        if (values ? !mp_same(it.value, there) : there.type == MP_END)
            buf_printf(out, "%s%.*s", out->len ? ", " : "", STR_ARGS(it.key));
    }
}

static void restrict_labels(const struct node_write *w, struct buf *why)
{
    struct mp was = old_metadata(w, "labels"), is = mp_get(w->metadata, "labels");
    buf_auto struct buf changed = BUF_INIT;
    put_changed_labels(is, was, true, &changed);
    put_changed_labels(was, is, false, &changed);
    if (changed.len)
        buf_printf(why, "is not allowed to %s labels: %s; an administrator can, with kubectl label",
                   w->old ? "modify" : "set the following", changed.data);
}

static void restrict_node(const struct node_write *w, struct buf *why)
{
    struct mp source = mp_get(w->spec, "configSource");
    if (!str_eq(w->name, w->node))
        buf_printf(why, "is not allowed to modify node \"%.*s\"", STR_ARGS(w->name));
    else if (w->metadata.type == MP_END)
        return;
    else if (source.type == MP_MAP && !mp_same(source, old_spec(w, "configSource")))
        buf_puts(why, "is not allowed to set a non-nil configSource");
    else if (w->old && !w->subresource.n &&
             !same_items(old_spec(w, "taints"), mp_get(w->spec, "taints")))
        buf_puts(why, "is not allowed to modify taints");
    else if (changes_metadata(w, "ownerReferences"))
        buf_puts(why, "is not allowed to modify ownerReferences");
    else
        restrict_labels(w, why);
}

/* --- pods --- */

static void put_reference(void *why, const struct kind *kind, struct str name)
{
    struct buf *text = why;
    if (!text->len)
        buf_printf(text, "can not create pods that reference %s \"%.*s\"", kind->kind,
                   STR_ARGS(name));
}

/* Returns what the volume needs from the API besides ConfigMaps and Secrets that it names, or NULL. */
static const char *volume_needs(struct mp volume)
{
    static const struct {
        const char *field, *needs;
    } sources[] = {
        {.field = "persistentVolumeClaim", .needs = "persistentvolumeclaims"},
        {.field = "ephemeral", .needs = "persistentvolumeclaims"},
        {.field = "csi", .needs = "csidrivers"},
        {.field = "glusterfs", .needs = "endpoints"},
        {.field = "azureFile", .needs = "secrets"},
        {.field = "serviceAccountToken", .needs = "serviceaccounts"},
        {.field = "clusterTrustBundle", .needs = "clustertrustbundles"},
        {.field = "podCertificate", .needs = "podcertificates"},
    };
    for (size_t i = 0; i < COUNT_OF(sources); i++) {
        if (mp_get(volume, sources[i].field).type == MP_MAP) return sources[i].needs;
        mp_each(it, mp_path(volume, "projected.sources"))
            if (mp_get(it.value, sources[i].field).type == MP_MAP) return sources[i].needs;
    }
    return NULL;
}

/* A node may read the objects that its pods refer to, so it must not create pods with such references. */
static void restrict_references(struct mp spec, struct buf *why)
{
    const char *needs = mp_str(mp_get(spec, "serviceAccountName")).n ? "serviceaccounts"
                        : mp_get(spec, "resourceClaims").count       ? "resourceclaims"
                                                                     : NULL;
    for (struct mp_iter it = mp_items(mp_get(spec, "volumes")); !needs && mp_iter_next(&it);)
        needs = volume_needs(it.value);
    if (needs)
        buf_printf(why, "can not create pods that reference %s", needs);
    else
        references_each_config(spec, put_reference, why);
}

/* Returns why a mirror pod must not have these owner references, or NULL. Its only owner must be its Node, as the
 * controller: a workload would count a pod that names it as an owner, and would adopt one that has no controller. A pod
 * without owners passes here, because node_restriction_allows_owner decides about it. */
static const char *owners_objection(const struct node_write *w)
{
    struct mp owners = mp_get(w->metadata, "ownerReferences"), owner = mp_at(owners, 0);
    if (!owners.count) return NULL;
    if (owners.count > 1) return "can only create pods with a single owner reference set to itself";
    if (!mp_is(mp_get(owner, "apiVersion"), "v1") || !mp_is(mp_get(owner, "kind"), "Node") ||
        !str_eq(mp_str(mp_get(owner, "name")), w->node))
        return "can only create pods with an owner reference set to itself";
    if (!mp_bool(mp_get(owner, "controller"), false))
        return "can only create pods with a controller owner reference set to itself";
    return mp_bool(mp_get(owner, "blockOwnerDeletion"), false)
               ? "must not set blockOwnerDeletion on an owner reference"
               : NULL;
}

static void restrict_mirror(const struct node_write *w, struct buf *why)
{
    const char *objection = owners_objection(w);
    if (mp_get(mp_get(w->metadata, "annotations"), MIRROR_ANNOTATION).type != MP_STR)
        buf_puts(why, "can only create mirror pods");
    else if (!str_eq(w->bound_node, w->node))
        buf_puts(why, "can only create pods with spec.nodeName set to itself");
    else if (objection)
        buf_puts(why, objection);
    else
        restrict_references(w->spec, why);
}

static bool changes_pod_status(const struct node_write *w, const char *field)
{
    struct mp was = status_path(w->old->status, field), is = mp_get(w->status, field);
    if (w->status.type == MP_END || (w->is_report && is.type == MP_END)) return false;
    if (!was.count) return is.count > 0;
    buf_auto struct buf whole = BUF_INIT;
    status_fill(w->old->status, was, &whole);
    return !mp_same(mp_read_buf(&whole), is);
}

/* A node may read the claims that the status of its pods names. */
static void restrict_pod_status(const struct node_write *w, struct buf *why)
{
    if (changes_metadata(w, "labels"))
        buf_puts(why, "cannot update labels through pod status");
    else if (changes_pod_status(w, "resourceClaimStatuses"))
        buf_puts(why, "cannot update resource claim statuses");
    else if (changes_pod_status(w, "extendedResourceClaimStatus"))
        buf_puts(why, "cannot update extended resource claim status");
}

static void restrict_pod(const struct node_write *w, struct buf *why)
{
    bool is_status = str_is(w->subresource, "status");
    bool evicts = str_is(w->subresource, "eviction");
    if (w->subresource.n && !is_status && !evicts)
        buf_printf(why, "may not use the pod subresource \"%.*s\", only 'status' and 'eviction'",
                   STR_ARGS(w->subresource));
    else if (w->operation == NODE_CREATES)
        restrict_mirror(w, why);
    else if (w->operation == NODE_UPDATES && !is_status)
        buf_puts(why, "can only create and delete mirror pods");
    else if (!str_eq(istr_str(w->old->node), w->node))
        buf_printf(why, "can only %s pods with spec.nodeName set to itself",
                   is_status ? "update pod status for"
                   : evicts  ? "evict"
                             : "delete");
    else if (is_status)
        restrict_pod_status(w, why);
}

/* --- other kinds --- */

static bool differs_beside(struct mp one, struct mp other, const char *const *free_fields)
{
    mp_each(it, one) {
        const char *const *field = free_fields;
        while (*field && !str_is(it.key, *field)) field++;
        if (!*field && !mp_same(it.value, mp_get_str(other, it.key))) return true;
    }
    return false;
}

/* A node may update a PersistentVolumeClaim only to complete a volume expansion. */
static void restrict_claim(const struct node_write *w, struct buf *why)
{
    static const char *const expansion[] = {"capacity", "conditions", "allocatedResources",
                                            "allocatedResourceStatuses", NULL};
    if (!str_is(w->subresource, "status")) {
        buf_puts(why, "may only update PVC status");
        return;
    }
    struct mp was = doc_root(status_doc(w->old->status));
    struct mp is = w->status.type == MP_END ? was : w->status;
    if (differs_beside(was, is, expansion) || differs_beside(is, was, expansion) ||
        changes_metadata(w, "labels") || changes_metadata(w, "annotations") ||
        changes_metadata(w, "finalizers") || changes_metadata(w, "ownerReferences"))
        buf_puts(why, "is not allowed to update fields other than status.capacity, "
                      "status.conditions and status.allocatedResources");
}

static void restrict_name(const struct node_write *w, struct buf *why)
{
    if (!str_eq(w->name, w->node))
        buf_printf(why, "may write only the %s that has its own name", w->kind->kind);
}

static void restrict_lease(const struct node_write *w, struct buf *why)
{
    if (str_is(w->ns, "kube-node-lease"))
        restrict_name(w, why);
    else
        buf_puts(why, "can only access leases in the \"kube-node-lease\" system namespace");
}

/* The node of a ResourceSlice is immutable. */
static void restrict_slice(const struct node_write *w, struct buf *why)
{
    if (!str_eq(mp_str(w->old ? old_spec(w, "nodeName") : mp_get(w->spec, "nodeName")), w->node))
        buf_puts(why, "can only write ResourceSlices with spec.nodeName set to itself");
}

static void restrict_to_creation(const struct node_write *w, struct buf *why)
{
    if (w->operation != NODE_CREATES) buf_printf(why, "can only create a %s", w->kind->kind);
}

/* Kubernetes has no such rule, because its nodes have no permission to delete volumes. */
static void restrict_volume(const struct node_write *w, struct buf *why)
{
    if (w->operation == NODE_DELETES && !str_eq(local_path_node(doc_root(w->old->body)), w->node))
        buf_puts(why, "can only delete PersistentVolumes whose data it holds");
}

/* Kubernetes has no such rule either. Here, Events are evidence: they record who read a Secret, and the diagnosis
 * relies on those of the controllers. An Event that names no reporter is nobody's. */
static void restrict_event(const struct node_write *w, struct buf *why)
{
    if (!w->old) return;
    const struct doc *event = w->old->body;
    struct str host = mp_str(doc_path(event, "source.host"));
    if (!host.n) host = mp_str(doc_path(event, "reportingInstance"));
    bool names_reporter = host.n || mp_str(doc_path(event, "source.component")).n ||
                          mp_str(doc_path(event, "reportingComponent")).n;
    if (names_reporter && !str_eq(host, w->node))
        buf_puts(why, "can only change Events with source.host set to itself");
}

static restriction_fn *restriction_of(const struct kind *kind)
{
    if (kind == kind_pod) return restrict_pod;
    if (kind == kind_event) return restrict_event;
    if (kind == kind_node) return restrict_node;
    if (kind == kind_lease) return restrict_lease;
    if (kind == kind_pvc) return restrict_claim;
    if (kind == kind_pv) return restrict_volume;
    if (kind == kind_resourceslice) return restrict_slice;
    if (kind == kind_podcertificate) return restrict_to_creation;
    return strcmp(kind->key, "csinodes.storage.k8s.io") == 0 ? restrict_name : NULL;
}

static bool refuse(const struct node_write *w, const char *reason, struct buf *why)
{
    buf_printf(why, "node \"%.*s\" %s", STR_ARGS(w->node), reason);
    return false;
}

bool node_restriction_allows(const struct node_write *w, struct buf *why)
{
    assert(!w->old == (w->operation == NODE_CREATES));
    buf_auto struct buf reason = BUF_INIT;
    restriction_fn *restriction = restriction_of(w->kind);
    if (restriction) restriction(w, &reason);
    return !reason.len || refuse(w, reason.data, why);
}

bool node_restriction_allows_owner(const struct node_write *w, const struct object *node,
                                   struct buf *why)
{
    struct mp owner = mp_at(mp_get(w->metadata, "ownerReferences"), 0);
    struct uid uid;
    if (owner.type != MP_MAP)
        return refuse(w, "can only create pods with an owner reference set to itself", why);
    return (node && uid_parse(mp_str(mp_get(owner, "uid")), &uid) &&
            uid_equal(&uid, &node->id->uid)) ||
           refuse(w, "can only create pods whose owner reference has the UID of its Node", why);
}
