#include "actors/admission/pod_input.h"

#include "proto/codec/lookup.h"
#include "proto/object/object_fields.h"

/* The annotations of kubectl are left out although they are reserved, because last-applied-configuration differs for
 * every pod. */
static bool annotation_is_input(struct str key)
{
    struct str prefix;
    str_split(&key, '/', &prefix);
    return str_ends(prefix, "kubernetes.io") && !str_is(prefix, "kubectl.kubernetes.io");
}

struct doc *pod_input_of(const struct doc *body)
{
    record_list_auto struct record_list reserved = {0};
    for (struct mp_iter it = mp_items(doc_path(body, "metadata.annotations")); mp_iter_next(&it);)
        if (annotation_is_input(it.key))
            record_list_add_pair(&reserved, it.key, FIELD_VALUE(NULL, it.value));
    return RECORD_DOC(
        FIELD_MAP("metadata", OMIT_EMPTY(FIELD_MAP("annotations", FIELD_PAIRS(&reserved)))),
        OMIT_EMPTY(FIELD_VALUE("spec", doc_path(body, "spec"))));
}

/* Collects the pod's annotations in their original order, followed by those that the plugins have added. */
static void annotations_merge(struct mp given, struct mp admitted, struct record_list *out)
{
    struct lookup lookup_auto before = lookup_map(given);
    struct lookup lookup_auto after = lookup_map(admitted);
    for (struct mp_iter it = mp_items(given); mp_iter_next(&it);) {
        struct mp value = annotation_is_input(it.key) ? lookup_value(&after, it.key) : it.value;
        record_list_add_pair(out, it.key, OMIT_EMPTY(FIELD_VALUE(NULL, value)));
    }
    for (struct mp_iter it = mp_items(admitted); mp_iter_next(&it);)
        if (lookup_find(&before, it.key) == LOOKUP_NONE)
            record_list_add_pair(out, it.key, FIELD_VALUE(NULL, it.value));
}

struct doc *pod_input_merge(const struct doc *body, const struct doc *admitted)
{
    doc_auto struct doc *whole = doc_whole(body);
    struct mp root = doc_root(whole), reserved = doc_path(admitted, "metadata.annotations");
    struct record_field spec = OMIT_EMPTY(FIELD_VALUE("spec", doc_path(admitted, "spec")));
    if (!reserved.count) return record_doc(FIELD_EDIT(NULL, root, spec));
    record_list_auto struct record_list all = {0};
    struct mp metadata = mp_get(root, "metadata");
    annotations_merge(mp_get(metadata, "annotations"), reserved, &all);
    return record_doc(FIELD_EDIT(
        NULL, root, FIELD_EDIT("metadata", metadata, FIELD_MAP("annotations", FIELD_PAIRS(&all))),
        spec));
}
