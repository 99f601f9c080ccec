/* Keeps the beta labels of a node equal to the stable ones, because older manifests select on them. It does no I/O. */
#include "actors/controllers/node_lifecycle/node_lifecycle_internal.h"
#include "base/mem.h"
#include "proto/object/object_fields.h"

static const struct {
    const char *stable, *beta;
} label_pairs[] = {
    {.stable = "kubernetes.io/arch", .beta = "beta.kubernetes.io/arch"},
    {.stable = "kubernetes.io/os", .beta = "beta.kubernetes.io/os"},
};

static struct doc *body_with_label(const struct doc *body, const char *key, struct mp value)
{
    record_list_auto struct record_list labels = {0};
    mp_each(it, doc_path(body, "metadata.labels"))
        if (!str_is(it.key, key))
            record_list_add_pair(&labels, it.key, FIELD_VALUE(NULL, it.value));
    record_list_add_pair(&labels, str_of(key), FIELD_VALUE(NULL, value));
    return edit_field(body, FIELD_MAP("metadata.labels", FIELD_PAIRS(&labels)));
}

struct doc *node_labeled_body(const struct object *node, struct doc *changed)
{
    for (size_t i = 0; i < COUNT_OF(label_pairs); i++) {
        const struct doc *body = changed ? changed : node->body;
        struct mp labels = doc_path(body, "metadata.labels");
        struct mp value = mp_get(labels, label_pairs[i].stable);
        if (value.type != MP_STR || mp_same(value, mp_get(labels, label_pairs[i].beta))) continue;
        struct doc *next = body_with_label(body, label_pairs[i].beta, value);
        doc_unref(changed);
        changed = next;
    }
    return changed;
}
