#include "actors/objects/volumes/claims.h"

#include "kube/selector/affinity.h"
#include "kube/selector/selector.h"
#include "proto/node/kubelet.h"
#include "proto/node/local_path.h"
#include "proto/object/edit.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/quantity.h"

/* Annotation keys contain dots, so they cannot be part of an edit_doc path. */
struct doc *body_with_annotation(const struct doc *body, const char *key, struct str value)
{
    buf_auto struct buf text = BUF_INIT, all = BUF_INIT;
    if (value.p) mp_put_str(&text, value);
    const struct edit edit = {key, value.p ? buf_str(&text) : (struct str){0}};
    edit_map(doc_path(body, "metadata.annotations"), &edit, 1, &all);
    return edit_doc(body, "metadata.annotations", buf_str(&all));
}

/* --- storage classes --- */

static struct mp older_class_name(struct mp body)
{
    return mp_get(mp_path(body, "metadata.annotations"), "volume.beta.kubernetes.io/storage-class");
}

struct str storage_class_name(struct mp body)
{
    struct mp older = older_class_name(body);
    return mp_str(older.type == MP_STR ? older : mp_path(body, "spec.storageClassName"));
}

bool storage_class_is_given(struct mp claim)
{
    return older_class_name(claim).type == MP_STR ||
           mp_path(claim, "spec.storageClassName").type == MP_STR;
}

struct object *storage_class_of(struct world *w, const struct object *claim)
{
    struct str name = storage_class_name(doc_root(claim->body));
    return name.n ? world_get(w, kind_storageclass, NULL, name) : NULL;
}

static bool is_default(const struct object *class)
{
    return str_is(object_annotation(class, "storageclass.kubernetes.io/is-default-class"),
                  "true") ||
           str_is(object_annotation(class, "storageclass.beta.kubernetes.io/is-default-class"),
                  "true");
}

/* The newest default class wins, and then the lowest name. The built-in class loses a tie, because a script can create
 * its own class in the second in which the cluster starts. */
static bool takes_precedence(const struct object *a, const struct object *b)
{
    if (a->id->created_s != b->id->created_s) return a->id->created_s > b->id->created_s;
    if (str_is(object_name(a), STORAGE_CLASS_BUILT_IN)) return false;
    return str_is(object_name(b), STORAGE_CLASS_BUILT_IN) ||
           str_cmp(object_name(a), object_name(b)) < 0;
}

struct object *storage_class_default(struct world *w)
{
    struct object *best = NULL;
    for (struct actor *a = world_first(w, kind_storageclass, NULL); a; a = world_next(a, NULL))
        if (is_default(a->object) && (!best || takes_precedence(a->object, best))) best = a->object;
    return best;
}

bool storage_class_waits(const struct object *class)
{
    return class && mp_is(doc_path(class->body, "volumeBindingMode"), "WaitForFirstConsumer");
}

bool storage_class_provisions(const struct object *class)
{
    struct str provisioner = class ? mp_str(doc_path(class->body, "provisioner")) : STR("");
    return provisioner.n && !str_is(provisioner, NO_PROVISIONER);
}

/* A term matches if, for each of its keys, the node has that label with one of the listed values. */
static bool term_allows(struct mp term, struct mp labels)
{
    mp_each(it, mp_get(term, "matchLabelExpressions")) {
        struct mp label = mp_get_str(labels, mp_str(mp_get(it.value, "key")));
        bool found = false;
        mp_each(v, mp_get(it.value, "values"))
            found |= label.type == MP_STR && str_eq(label.s, mp_str(v.value));
        if (!found) return false;
    }
    return true;
}

bool storage_class_allows(const struct object *class, const struct object *node)
{
    struct mp terms = doc_path(class->body, "allowedTopologies");
    if (mp_is(doc_path(class->body, "provisioner"), LOCAL_PATH_PROVISIONER) &&
        node_runs_kubelet(node))
        return false;
    if (!terms.count) return true;
    mp_each(it, terms)
        if (term_allows(it.value, object_labels(node))) return true;
    return false;
}

/* --- claims and volumes --- */

bool claim_is_bound(const struct object *claim)
{
    return mp_str(doc_path(claim->body, "spec.volumeName")).n &&
           mp_is(status_path(claim->status, "phase"), "Bound");
}

bool volume_is_for(const struct object *volume, const struct object *claim)
{
    struct mp ref = doc_path(volume->body, "spec.claimRef");
    struct str uid = mp_str(mp_get(ref, "uid"));
    struct uid wanted;
    return str_eq(mp_str(mp_get(ref, "name")), object_name(claim)) &&
           str_eq(mp_str(mp_get(ref, "namespace")), istr_str(claim->id->ns)) &&
           (!uid.n || (uid_parse(uid, &wanted) && uid_equal(&wanted, &claim->id->uid)));
}

void put_claim_ref(struct buf *b, const struct object *claim)
{
    record_write(b, RECORD(FIELD_IDENTITY(claim), FIELD_TEXT("apiVersion", "v1"),
                           FIELD_DIGITS("resourceVersion", claim->revision)));
}

struct doc *volume_body_claimed(const struct object *volume, const struct object *claim)
{
    buf_auto struct buf ref = BUF_INIT;
    put_claim_ref(&ref, claim);
    struct doc *body = edit_doc(volume->body, "spec.claimRef", buf_str(&ref));
    if (doc_path(volume->body, "spec.claimRef").type == MP_MAP) return body;
    struct doc *marked = body_with_annotation(body, BOUND_BY_CONTROLLER, STR("yes"));
    doc_unref(body);
    return marked;
}

bool volume_is_accessible_from(const struct object *volume, const struct object *node)
{
    struct mp required = doc_path(volume->body, "spec.nodeAffinity.required");
    return required.type != MP_MAP || affinity_matches_any_term(required, node);
}

unsigned access_modes_of(struct mp spec)
{
    static const char *const known[ACCESS_MODES] = {"ReadWriteOnce", "ReadOnlyMany",
                                                    "ReadWriteMany", "ReadWriteOncePod"};
    unsigned modes = 0;
    mp_each(it, mp_get(spec, "accessModes"))
        for (unsigned i = 0; i < ACCESS_MODES; i++)
            if (mp_is(it.value, known[i])) modes |= 1U << i;
    return modes;
}

static int64_t bytes_of(struct mp quantity)
{
    int64_t bytes = 0;
    quantity_value(mp_str(quantity), &bytes);
    return bytes;
}

int64_t volume_bytes(const struct object *volume)
{
    return bytes_of(doc_path(volume->body, "spec.capacity.storage"));
}

static bool is_block(const struct object *o)
{
    return mp_is(doc_path(o->body, "spec.volumeMode"), "Block");
}

bool volume_is_block(const struct object *volume)
{
    return is_block(volume);
}

struct str attributes_class_of(const struct object *o)
{
    return mp_str(doc_path(o->body, "spec.volumeAttributesClassName"));
}

struct claim_needs claim_needs_of(const struct object *claim)
{
    struct mp spec = doc_path(claim->body, "spec"), selector = mp_get(spec, "selector");
    struct claim_needs w = {.class = storage_class_name(doc_root(claim->body)),
                            .attributes = attributes_class_of(claim),
                            .bytes = bytes_of(mp_path(spec, "resources.requests.storage")),
                            .access_modes = access_modes_of(spec),
                            .block = is_block(claim),
                            .selects = selector.type == MP_MAP};
    if (w.selects && selector_from_doc(selector, &w.selector, NULL)) w.selector = NULL;
    return w;
}

void claim_needs_free(struct claim_needs *w)
{
    if (w->selector) selector_free(w->selector);
    w->selector = NULL;
}

const struct claim_need claim_need_rows[CLAIM_NEEDS] = {
    {.field = "resources.requests.storage", .refusal = "requested PV is too small"},
    {.field = "storageClassName", .refusal = "storageClassName does not match"},
    {.field = "volumeAttributesClassName", .refusal = "volumeAttributesClassName does not match"},
    {.field = "volumeMode", .refusal = "incompatible volumeMode"},
    {.field = "accessModes", .refusal = "incompatible accessMode"},
    {.field = "selector"},
};

unsigned claim_needs_differences(const struct claim_needs *w, const struct object *volume)
{
    struct mp labels = doc_path(volume->body, "metadata.labels");
    const bool is_unmet[CLAIM_NEEDS] = {
        volume_bytes(volume) < w->bytes,
        !str_eq(storage_class_name(doc_root(volume->body)), w->class),
        !str_eq(attributes_class_of(volume), w->attributes),
        volume_is_block(volume) != w->block,
        w->access_modes & ~access_modes_of(doc_path(volume->body, "spec")),
        w->selects && !(w->selector && selector_matches(w->selector, labels)),
    };
    unsigned differences = 0;
    for (unsigned i = 0; i < CLAIM_NEEDS; i++) differences |= (unsigned)is_unmet[i] << i;
    return differences;
}

const char *claim_needs_unmet(const struct claim_needs *w, const struct object *volume)
{
    unsigned differences = claim_needs_differences(w, volume);
    return differences ? claim_need_rows[__builtin_ctz(differences)].refusal : NULL;
}
