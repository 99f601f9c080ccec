#include "api/write/node_restriction.h"

#include "actors/admission/issuers/certificates.h"
#include "api/auth/authorize.h"
#include "base/mem.h"
#include "kube/references/references.h"
#include "net/tls/csr.h"
#include "proto/codec/base64.h"
#include "proto/object/pod.h"
#include "proto/schema/device_kinds.h"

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

static bool label_is_restricted(struct str label)
{
    struct str rest = label, domain = {0};
    str_split(&rest, '/', &domain);
    if (!rest.p) return false; /* The label has no domain prefix. */
    if (is_below(domain, "node-restriction.kubernetes.io")) return true;
    return (is_below(domain, "kubernetes.io") || is_below(domain, "k8s.io")) &&
           !is_kubelet_label(label, domain);
}

/* Appends the restricted labels in `one` that are missing from `other`. If `values` is set, it also appends those whose
 * values differ. */
static void put_changed(struct mp one, struct mp other, bool values, struct buf *out)
{
    for (struct mp_iter it = mp_items(one); mp_iter_next(&it);) {
        struct mp there = mp_get_str(other, it.key);
        bool same = values ? mp_same(it.value, there) : there.type != MP_END;
        if (label_is_restricted(it.key) && !same)
            buf_printf(out, "%s%.*s", out->len ? ", " : "", STR_ARGS(it.key));
    }
}

static void check_labels(struct mp old, struct mp next, struct buf *why)
{
    struct mp was = mp_path(old, "metadata.labels"), is = mp_path(next, "metadata.labels");
    buf_auto struct buf changed = BUF_INIT;
    put_changed(is, was, true, &changed);
    put_changed(was, is, false, &changed);
    if (changed.len)
        buf_printf(why, "is not allowed to %s labels: %s",
                   old.type == MP_END ? "set the following" : "modify", changed.data);
}

/* An empty list equals a missing one. */
static bool same_list(struct mp old, struct mp next, const char *path)
{
    struct mp was = mp_path(old, path), is = mp_path(next, path);
    return (!was.count && !is.count) || mp_same(was, is);
}

static void check_node(struct mp old, struct mp next, struct buf *why)
{
    if (old.type != MP_END && !same_list(old, next, "spec.taints"))
        buf_puts(why, "is not allowed to modify taints");
    else if (!same_list(old, next, "metadata.ownerReferences"))
        buf_puts(why, "is not allowed to modify ownerReferences");
    else
        check_labels(old, next, why);
}

static void put_reference(void *why, const struct kind *kind, struct str name)
{
    struct buf *text = why;
    if (!text->len)
        buf_printf(text, "can not create pods that reference %s \"%.*s\"", kind->kind,
                   STR_ARGS(name));
}

/* With any owner other than the node, a mirror pod would count as part of that owner's workload. */
static bool is_owned_by_others(struct str node, struct mp pod)
{
    for (struct mp_iter it = mp_items(mp_path(pod, "metadata.ownerReferences")); mp_iter_next(&it);)
        if (!mp_is(mp_get(it.value, "apiVersion"), "v1") ||
            !mp_is(mp_get(it.value, "kind"), "Node") ||
            !str_eq(mp_str(mp_get(it.value, "name")), node))
            return true;
    return false;
}

/* A node may read the objects that its pods refer to, so it must not create pods with such references. */
static void check_mirror(struct str node, struct mp pod, struct buf *why)
{
    struct mp annotations = mp_path(pod, "metadata.annotations");
    if (mp_get(annotations, "kubernetes.io/config.mirror").type != MP_STR)
        buf_puts(why, "can only create mirror pods");
    else if (!str_eq(mp_str(mp_path(pod, "spec.nodeName")), node))
        buf_puts(why, "can only create pods with spec.nodeName set to itself");
    else if (is_owned_by_others(node, pod))
        buf_puts(why, "can only create pods with an owner reference set to itself");
    else if (mp_path(pod, "spec.resourceClaims").count)
        buf_puts(why, "can not create pods that reference resourceclaims");
    else
        references_each_config(mp_get(pod, "spec"), put_reference, why);
    for (struct mp_iter it = mp_items(mp_path(pod, "spec.volumes")); mp_iter_next(&it);) {
        char claim[CLAIM_NAME];
        if (pod_claim_name(STR("pod"), it.value, claim))
            put_reference(why, kind_pvc, str_of(claim));
    }
}

static bool differs_beside(struct mp one, struct mp other, const char *const *free_fields)
{
    for (struct mp_iter it = mp_items(one); mp_iter_next(&it);) {
        const char *const *field = free_fields;
        while (*field && !str_is(it.key, *field)) field++;
        if (!*field && !mp_same(it.value, mp_get_str(other, it.key))) return true;
    }
    return false;
}

static bool changes_beside(struct mp old, struct mp next, const char *part,
                           const char *const *free_fields)
{
    return differs_beside(mp_get(old, part), mp_get(next, part), free_fields) ||
           differs_beside(mp_get(next, part), mp_get(old, part), free_fields);
}

/* A node may update a PersistentVolumeClaim only to complete a volume expansion. */
static void check_claim_status(struct mp old, struct mp next, struct buf *why)
{
    static const char *const status[] = {"capacity", "conditions", "allocatedResources",
                                         "allocatedResourceStatuses", NULL};
    static const char *const metadata[] = {"managedFields", "resourceVersion", NULL};
    if (changes_beside(old, next, "status", status) ||
        changes_beside(old, next, "metadata", metadata))
        buf_puts(why, "is not allowed to update fields other than status.capacity, "
                      "status.conditions and status.allocatedResources");
}

/* Approvers of kubelet CSRs rely on no node being able to request a certificate in another node's name. */
static void check_certificate_request(struct str node, struct mp spec, struct buf *why)
{
    struct mp signer = mp_get(spec, "signerName");
    if (!mp_is(signer, KUBELET_CLIENT_SIGNER) && !mp_is(signer, KUBELET_SERVING_SIGNER)) return;
    mem_auto char *user = mem_printf("system:node:%.*s", STR_ARGS(node));
    buf_auto struct buf pem = BUF_INIT;
    struct csr *csr = NULL;
    if (!base64_decode(mp_str(mp_get(spec, "request")), &pem) ||
        csr_read(buf_str(&pem), &csr, NULL) ||
        strcmp(csr_info(csr)->subject.common_name, user) != 0)
        buf_printf(why, "can only create a node CSR with CN=%s", user);
    csr_free(csr);
}

/* Checks that a Node, Lease or CSINode has the node's own name. This matters for creations, because updates of other
 * names were already rejected. */
static bool names_itself(const struct kind *kind, struct str node, struct str name, struct buf *why)
{
    bool own = kind == kind_node || kind == kind_lease ||
               strcmp(kind->key, "csinodes.storage.k8s.io") == 0;
    if (!own || str_eq(name, node)) return true;
    buf_printf(why, "may write only the %s that has its own name", kind->kind);
    return false;
}

bool node_restriction_check(struct request *r, struct mp old, struct mp next)
{
    struct str node = authorize_node(r), name = mp_str(mp_path(next, "metadata.name"));
    const struct kind *kind = r->route.kind;
    buf_auto struct buf why = BUF_INIT, text = BUF_INIT;
    if (!node.n) return true;
    if (names_itself(kind, node, name, &why) && kind == kind_node) check_node(old, next, &why);
    if (kind == kind_csr && old.type == MP_END)
        check_certificate_request(node, mp_get(next, "spec"), &why);
    if (kind == kind_pvc) check_claim_status(old, next, &why);
    if (kind == kind_pod && old.type == MP_END)
        check_mirror(node, next, &why);
    else if (kind == kind_pod && !same_list(old, next, "metadata.labels"))
        buf_puts(&why, "cannot update labels through pod status");
    else if (kind == kind_pod && !same_list(old, next, "status.resourceClaimStatuses"))
        buf_puts(&why, "cannot update resource claim statuses");
    else if (kind == kind_pod && !same_list(old, next, "status.extendedResourceClaimStatus"))
        buf_puts(&why, "cannot update extended resource claim status");
    if (kind == kind_resourceslice && !str_eq(mp_str(mp_path(next, "spec.nodeName")), node))
        buf_puts(&why, "can only write ResourceSlices with spec.nodeName set to itself");
    if (!why.len) return true;
    buf_printf(&text, "node \"%.*s\" %s", STR_ARGS(node), why.data);
    authorize_refuse(r, name, text.data);
    return false;
}
