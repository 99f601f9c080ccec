#include "actors/objects/kinds/pod_topology.h"

#include "proto/object/doc_split.h"
#include "proto/object/object_fields.h"

#define ZONE   "topology.kubernetes.io/zone"
#define REGION "topology.kubernetes.io/region"

/* The selector is either a LabelSelector or the plain map of a ReplicationController. */
static bool selector_uses(struct mp selector, const char *key)
{
    mp_each(it, mp_get(selector, "matchExpressions"))
        if (mp_is(mp_get(it.value, "key"), key)) return true;
    return mp_get(mp_get(selector, "matchLabels"), key).type == MP_STR ||
           mp_get(selector, key).type == MP_STR;
}

static bool owner_selects_by(struct world *w, const struct doc *pod, const char *key)
{
    struct uid uid;
    mp_each(it, doc_path(pod, "metadata.ownerReferences")) {
        const struct actor *owner =
            uid_parse(mp_str(mp_get(it.value, "uid")), &uid) ? world_by_uid(w, &uid) : NULL;
        if (owner && owner->object &&
            selector_uses(doc_path(owner->object->body, "spec.selector"), key))
            return true;
    }
    return false;
}

/* The node's value replaces the pod's own, unless an owner selects the pod by this label. That owner would release the
 * pod and create a replacement, in an endless loop. */
static struct record_field topology_label(struct world *w, const struct doc *pod, struct mp labels,
                                          struct mp of_node, const char *key)
{
    struct mp value = mp_get(of_node, key);
    bool changes = value.type == MP_STR && !mp_same(value, mp_get(labels, key)) &&
                   !owner_selects_by(w, pod, key);
    return FIELD_IF(changes, FIELD_VALUE(key, value));
}

struct doc *pod_with_topology(struct world *w, struct doc *body, istr node)
{
    const struct object *o = node ? world_get(w, kind_node, NULL, istr_str(node)) : NULL;
    if (!o) return body;
    struct mp labels = doc_path(body, "metadata.labels"), of_node = object_labels(o);
    struct record_field region = topology_label(w, body, labels, of_node, REGION),
                        zone = topology_label(w, body, labels, of_node, ZONE);
    if (region.type == RECORD_ABSENT && zone.type == RECORD_ABSENT) return body;
    buf_auto struct buf all = BUF_INIT;
    record_write(&all, FIELD_EDIT(NULL, labels, region, zone));
    struct doc *labeled = doc_edit_metadata(body, "metadata.labels", buf_str(&all));
    doc_unref(body);
    /* Interning lets pods from the same template and in the same zone continue to share one body. */
    return docs_intern_pod(&w->docs, labeled);
}
