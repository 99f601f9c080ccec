#include "api/auth/nodes/node_index.h"

#include "base/mem.h"
#include "kube/gateway/gateway.h"
#include "kube/network/network_record.h"
#include "kube/references/references.h"
#include "proto/object/pod.h"
#include "proto/object/pod_claims.h"

struct node_pods {
    istr node;
    struct map pods; /* Maps each pod's UID to its latest version. */
};

struct node_index {
    struct map nodes;   /* Maps each node name to its struct node_pods. */
    struct map volumes; /* Maps each PersistentVolume's name to its latest version. */
    /* Maps "namespace/claim" to a struct claimed_volume, for volumes that name a Secret. */
    struct map claims;
    struct map attachments; /* Maps each VolumeAttachment's name to its latest version. */
    struct map slices;      /* Maps each ResourceSlice's name to its latest version. */
    struct map proxies;     /* The Nodes that are proxies for Ingresses, by name. */
    /* The latest versions of all Gateways and of the Ingresses that have certificates, by UID. */
    struct map ingresses;
    struct map grants; /* Maps each ReferenceGrant's UID to its latest version. */
    /* Maps "namespace/secret" to a struct certificate_use. For a reference from a Gateway in another namespace, the key
     * continues with a space and that namespace. */
    struct map certificates;
};

/* Counts the Ingresses and Gateways that name one Secret as their certificate. */
struct certificate_use {
    unsigned count;
    char key[];
};

struct claimed_volume {
    const struct object *volume; /* This pointer borrows the reference that `volumes` holds. */
    char key[];
};

struct node_index *node_index_new(void)
{
    return mem_new(struct node_index);
}

static void objects_clear(struct map *m)
{
    struct object *o;
    for (size_t i = 0; (o = map_next(m, &i));) object_unref(o);
    map_free(m);
}

static void node_pods_free(struct node_pods *n)
{
    objects_clear(&n->pods);
    mem_free(n);
}

void node_index_clear(struct node_index *x)
{
    struct node_pods *n;
    for (size_t i = 0; (n = map_next(&x->nodes, &i));) node_pods_free(n);
    map_free(&x->nodes);
    objects_clear(&x->volumes);
    objects_clear(&x->attachments);
    objects_clear(&x->slices);
    struct claimed_volume *claimed;
    for (size_t i = 0; (claimed = map_next(&x->claims, &i));) mem_free(claimed);
    map_free(&x->claims);
    objects_clear(&x->proxies);
    objects_clear(&x->ingresses);
    objects_clear(&x->grants);
    struct certificate_use *c;
    for (size_t i = 0; (c = map_next(&x->certificates, &i));) mem_free(c);
    map_free(&x->certificates);
}

void node_index_free(struct node_index *x)
{
    if (!x) return;
    node_index_clear(x);
    mem_free(x);
}

static bool is_attachment(const struct object *o)
{
    return !o->id->ns && strcmp(o->id->kind->key, "volumeattachments.storage.k8s.io") == 0;
}

bool node_index_holds(const struct object *o)
{
    const struct kind *k = o->id->kind;
    enum gateway_kind gateway = gateway_kind_of(k);
    return (k == kind_pod && o->node) || k == kind_pv || k == kind_node || k == kind_ingress ||
           gateway == GATEWAY_GATEWAY || gateway == GATEWAY_GRANT || is_attachment(o) ||
           k == kind_resourceslice;
}

static struct node_pods *pods_of(const struct node_index *x, struct str node)
{
    return map_get(&x->nodes, node.p, node.n);
}

/* --- tracking objects --- */

static void objects_put(struct map *m, const void *key, size_t n, struct object *o)
{
    object_unref(map_put(m, key, n, object_ref(o)));
}

/* --- volumes --- */

/* The Secrets that a node needs to mount a volume. It must not be able to read those for a CSI driver's controller. */
static const struct volume_secret {
    const char *name, *ns;
    bool defaults_to_claim; /* An empty namespace stands for that of the claim. */
} volume_secrets[] = {
#define SECRET_REF(path) .name = "spec." path ".name", .ns = "spec." path ".namespace"
    {SECRET_REF("csi.nodeStageSecretRef")},
    {SECRET_REF("csi.nodePublishSecretRef")},
    {SECRET_REF("csi.nodeExpandSecretRef")},
    {SECRET_REF("cinder.secretRef")},
    {SECRET_REF("storageos.secretRef")},
    {SECRET_REF("cephfs.secretRef"), .defaults_to_claim = true},
    {SECRET_REF("flexVolume.secretRef"), .defaults_to_claim = true},
    {SECRET_REF("iscsi.secretRef"), .defaults_to_claim = true},
    {SECRET_REF("rbd.secretRef"), .defaults_to_claim = true},
    {SECRET_REF("scaleIO.secretRef"), .defaults_to_claim = true},
    {.name = "spec.azureFile.secretName",
     .ns = "spec.azureFile.secretNamespace",
     .defaults_to_claim = true},
};

static bool volume_is_in_phase(const struct object *volume, const char *phase)
{
    return mp_is(status_path(volume->status, "phase"), phase);
}

/* Returns the key "namespace/claim" of a volume that names a Secret and is bound to or reserved for a claim. Returns
 * NULL for any other volume, including a released one, whose claim may have a namesake by now. */
static char *claim_key_of(const struct object *volume)
{
    struct mp ref = doc_path(volume->body, "spec.claimRef");
    struct str ns = mp_str(mp_get(ref, "namespace")), name = mp_str(mp_get(ref, "name"));
    if (!ns.n || !name.n || volume_is_in_phase(volume, "Released") ||
        volume_is_in_phase(volume, "Failed"))
        return NULL;
    for (size_t i = 0; i < COUNT_OF(volume_secrets); i++)
        if (mp_str(doc_path(volume->body, volume_secrets[i].name)).n)
            return mem_printf("%.*s/%.*s", STR_ARGS(ns), STR_ARGS(name));
    return NULL;
}

static void volume_remove(struct node_index *x, struct str name)
{
    struct object *old = map_del(&x->volumes, name.p, name.n);
    mem_auto char *key = old ? claim_key_of(old) : NULL;
    const struct claimed_volume *claimed = key ? map_get(&x->claims, key, strlen(key)) : NULL;
    if (claimed && claimed->volume == old) mem_free(map_del(&x->claims, key, strlen(key)));
    object_unref(old);
}

static void volume_put(struct node_index *x, struct object *o)
{
    mem_auto char *key = claim_key_of(o);
    volume_remove(x, object_name(o));
    objects_put(&x->volumes, o->id->name, o->id->name_len, o);
    if (!key) return;
    size_t n = strlen(key);
    const struct claimed_volume *rival = map_get(&x->claims, key, n);
    if (rival && volume_is_in_phase(rival->volume, "Bound") && !volume_is_in_phase(o, "Bound"))
        return;
    struct claimed_volume *claimed = mem_alloc(sizeof *claimed + n);
    claimed->volume = o;
    memcpy(claimed->key, key, n);
    mem_free(map_del(&x->claims, key, n));
    map_put(&x->claims, claimed->key, n, claimed);
}

static bool volume_names_secret(const struct object *volume, struct str ns, struct str name)
{
    for (size_t i = 0; i < COUNT_OF(volume_secrets); i++) {
        const struct volume_secret *s = &volume_secrets[i];
        if (!str_eq(mp_str(doc_path(volume->body, s->name)), name)) continue;
        struct str in = mp_str(doc_path(volume->body, s->ns));
        if (!in.n && s->defaults_to_claim)
            in = mp_str(doc_path(volume->body, "spec.claimRef.namespace"));
        if (in.n && str_eq(in, ns)) return true;
    }
    return false;
}

static bool volumes_name_secret(const struct node_index *x, const struct object *pod, struct str ns,
                                struct str name)
{
    char claim[CLAIM_NAME];
    mp_each(it, doc_path(pod->body, "spec.volumes")) {
        if (!pod_claim_name(object_name(pod), it.value, claim)) continue;
        mem_auto char *key = mem_printf("%s/%s", pod->id->ns, claim);
        const struct claimed_volume *claimed = map_get(&x->claims, key, strlen(key));
        if (claimed && volume_names_secret(claimed->volume, ns, name)) return true;
    }
    return false;
}

/* --- certificates of Ingresses and Gateways --- */

/* Returns the key in `certificates`. `from` is the namespace of the object that names the Secret. */
static char *certificate_key(struct str ns, struct str name, struct str from)
{
    if (str_eq(ns, from)) return mem_printf("%.*s/%.*s", STR_ARGS(ns), STR_ARGS(name));
    return mem_printf("%.*s/%.*s %.*s", STR_ARGS(ns), STR_ARGS(name), STR_ARGS(from));
}

static void certificate_count(struct node_index *x, struct str ns, struct str name, struct str from,
                              bool more)
{
    mem_auto char *key = certificate_key(ns, name, from);
    size_t n = strlen(key);
    struct certificate_use *c = map_get(&x->certificates, key, n);
    if (!c) {
        c = mem_zalloc(sizeof *c + n + 1);
        memcpy(c->key, key, n);
        map_put(&x->certificates, c->key, n, c);
    }
    c->count += more ? 1u : -1u;
    if (c->count) return;
    map_del(&x->certificates, c->key, n);
    mem_free(c);
}

static void listener_count(struct node_index *x, struct str ns, struct mp listener, bool more)
{
    struct mp refs = mp_path(listener, "tls.certificateRefs");
    mp_each(it, refs) {
        struct gateway_reference r = certificate_reference(ns, it.value);
        if (!r.group.n && str_is(r.kind, "Secret")) certificate_count(x, r.ns, r.name, ns, more);
    }
}

static void certificates_count(struct node_index *x, const struct object *o, bool more)
{
    struct str ns = istr_str(o->id->ns);
    bool is_ingress = o->id->kind == kind_ingress;
    struct mp users = doc_path(o->body, is_ingress ? "spec.tls" : "spec.listeners");
    mp_each(it, users) {
        struct str name = mp_str(mp_get(it.value, "secretName"));
        if (!is_ingress)
            listener_count(x, ns, it.value, more);
        else if (name.n)
            certificate_count(x, ns, name, ns, more);
    }
}

static void ingress_remove(struct node_index *x, const struct object *o)
{
    struct object *old = map_del(&x->ingresses, o->id->uid.bytes, sizeof o->id->uid.bytes);
    if (old) certificates_count(x, old, false);
    object_unref(old);
}

static void ingress_put(struct node_index *x, struct object *o)
{
    ingress_remove(x, o);
    if (o->id->kind == kind_ingress && doc_path(o->body, "spec.tls").type != MP_ARRAY) return;
    objects_put(&x->ingresses, o->id->uid.bytes, sizeof o->id->uid.bytes, o);
    certificates_count(x, o, true);
}

static void node_put(struct node_index *x, struct object *o)
{
    if (node_is_ingress_proxy(o))
        objects_put(&x->proxies, o->id->name, o->id->name_len, o);
    else
        object_unref(map_del(&x->proxies, o->id->name, o->id->name_len));
}

/* Returns whether a Gateway in another namespace names the Secret and a ReferenceGrant permits it to. */
static bool gateway_uses(const struct node_index *x, struct str ns, struct str name)
{
    const struct object *grant;
    for (size_t i = 0; (grant = map_next(&x->grants, &i));) {
        struct mp spec = doc_path(grant->body, "spec");
        if (!str_is(ns, grant->id->ns)) continue;
        mp_each(it, mp_get(spec, "from")) {
            struct str from = mp_str(mp_get(it.value, "namespace"));
            const struct gateway_reference r = {STR("Gateway"), from, STR(""),
                                                STR("Secret"),  ns,   name};
            mem_auto char *key = certificate_key(ns, name, from);
            if (grant_allows(spec, &r) && map_get(&x->certificates, key, strlen(key))) return true;
        }
    }
    return false;
}

static bool proxy_uses(const struct node_index *x, struct str node, struct str ns, struct str name)
{
    if (!map_get(&x->proxies, node.p, node.n)) return false;
    mem_auto char *key = certificate_key(ns, name, ns);
    return map_get(&x->certificates, key, strlen(key)) || gateway_uses(x, ns, name);
}

/* --- all objects --- */

void node_index_put(struct node_index *x, struct object *o)
{
    if (o->id->kind == kind_node) {
        node_put(x, o);
        return;
    }
    enum gateway_kind gateway = gateway_kind_of(o->id->kind);
    if (o->id->kind == kind_ingress || gateway == GATEWAY_GATEWAY) {
        ingress_put(x, o);
        return;
    }
    if (gateway == GATEWAY_GRANT) {
        objects_put(&x->grants, o->id->uid.bytes, sizeof o->id->uid.bytes, o);
        return;
    }
    if (is_attachment(o)) {
        objects_put(&x->attachments, o->id->name, o->id->name_len, o);
        return;
    }
    if (o->id->kind == kind_resourceslice) {
        objects_put(&x->slices, o->id->name, o->id->name_len, o);
        return;
    }
    if (o->id->kind != kind_pod) {
        volume_put(x, o);
        return;
    }
    struct node_pods *n = pods_of(x, istr_str(o->node));
    if (!n) {
        n = mem_new(struct node_pods);
        n->node = o->node;
        map_put(&x->nodes, n->node, strlen(n->node), n);
    }
    objects_put(&n->pods, o->id->uid.bytes, sizeof o->id->uid.bytes, o);
}

void node_index_remove(struct node_index *x, const struct object *o)
{
    if (o->id->kind == kind_node) {
        object_unref(map_del(&x->proxies, o->id->name, o->id->name_len));
        return;
    }
    enum gateway_kind gateway = gateway_kind_of(o->id->kind);
    if (o->id->kind == kind_ingress || gateway == GATEWAY_GATEWAY) {
        ingress_remove(x, o);
        return;
    }
    if (gateway == GATEWAY_GRANT) {
        object_unref(map_del(&x->grants, o->id->uid.bytes, sizeof o->id->uid.bytes));
        return;
    }
    if (is_attachment(o)) {
        object_unref(map_del(&x->attachments, o->id->name, o->id->name_len));
        return;
    }
    if (o->id->kind == kind_resourceslice) {
        object_unref(map_del(&x->slices, o->id->name, o->id->name_len));
        return;
    }
    if (o->id->kind != kind_pod) {
        volume_remove(x, object_name(o));
        return;
    }
    struct node_pods *n = pods_of(x, istr_str(o->node));
    if (!n) return;
    object_unref(map_del(&n->pods, o->id->uid.bytes, sizeof o->id->uid.bytes));
    if (n->pods.count) return;
    map_del(&x->nodes, n->node, strlen(n->node));
    node_pods_free(n);
}

/* --- queries --- */

const struct object *node_index_pod(const struct node_index *x, struct str node, struct str ns,
                                    struct str name)
{
    const struct node_pods *n = pods_of(x, node);
    const struct object *pod;
    for (size_t i = 0; n && (pod = map_next(&n->pods, &i));)
        if (str_eq(object_name(pod), name) && str_eq(istr_str(pod->id->ns), ns)) return pod;
    return NULL;
}

struct reference_search {
    const struct kind *kind;
    struct str name;
    bool found;
};

static void search_reference(void *ctx, const struct kind *kind, struct str name)
{
    struct reference_search *s = ctx;
    if (kind == s->kind && str_eq(name, s->name)) s->found = true;
}

static bool pod_mounts_claim(const struct object *pod, struct mp spec, struct str claim)
{
    char name[CLAIM_NAME];
    mp_each(it, mp_get(spec, "volumes"))
        if (pod_claim_name(object_name(pod), it.value, name) && str_is(claim, name)) return true;
    return false;
}

static bool pod_uses(const struct object *pod, const struct kind *kind, struct str name)
{
    struct mp spec = doc_path(pod->body, "spec");
    if (kind == kind_serviceaccount)
        return str_eq(mp_str(mp_get(spec, "serviceAccountName")), name);
    if (kind == kind_pvc) return pod_mounts_claim(pod, spec, name);
    if (kind == kind_resourceclaim) return pod_uses_resource_claim(pod, name);
    struct reference_search s = {kind, name, false};
    references_each_config(doc_path(pod->body, "spec"), search_reference, &s);
    return s.found;
}

bool node_index_uses(const struct node_index *x, struct str node, const struct kind *kind,
                     struct str ns, struct str name)
{
    const struct node_pods *n = pods_of(x, node);
    const struct object *pod;
    for (size_t i = 0; n && name.n && (pod = map_next(&n->pods, &i));) {
        if (str_eq(istr_str(pod->id->ns), ns) && pod_uses(pod, kind, name)) return true;
        if (kind == kind_secret && x->claims.count && volumes_name_secret(x, pod, ns, name))
            return true;
    }
    return name.n && kind == kind_secret && proxy_uses(x, node, ns, name);
}

bool node_index_is_attached(const struct node_index *x, struct str node, struct str attachment)
{
    const struct object *o = map_get(&x->attachments, attachment.p, attachment.n);
    return o && str_eq(mp_str(doc_path(o->body, "spec.nodeName")), node);
}

bool node_index_has_slice(const struct node_index *x, struct str node, struct str slice)
{
    const struct object *o = map_get(&x->slices, slice.p, slice.n);
    return o && str_eq(mp_str(doc_path(o->body, "spec.nodeName")), node);
}

const struct object *node_index_volume(const struct node_index *x, struct str name)
{
    return map_get(&x->volumes, name.p, name.n);
}
