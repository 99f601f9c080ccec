#include "actors/admission/pod_input.h"

#include "base/mem.h"
#include "proto/codec/lookup.h"
#include "proto/object/doc_split.h"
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
    mp_each(it, doc_path(body, "metadata.annotations"))
        if (annotation_is_input(it.key))
            record_list_add_pair(&reserved, it.key, FIELD_VALUE(NULL, it.value));
    return RECORD_DOC(
        FIELD_MAP("metadata", OMIT_EMPTY(FIELD_MAP("annotations", FIELD_PAIRS(&reserved)))),
        OMIT_EMPTY(FIELD_VALUE("spec", doc_path(body, "spec"))));
}

struct digest pod_input_key(const struct doc *body)
{
    buf_auto struct buf reserved = BUF_INIT;
    mp_each(it, doc_path(body, "metadata.annotations")) {
        if (!annotation_is_input(it.key)) continue;
        mp_put_str(&reserved, it.key);
        mp_put(&reserved, it.value);
    }
    struct str bytes = doc_path(body, "spec").raw;
    struct digest spec = body->part_count ? *doc_digest(doc_spec_part(body))
                                          : digest_of(str_not_null(bytes.p), bytes.n);
    const struct digest_part parts[] = {{&spec, sizeof spec},
                                        {str_not_null(reserved.data), reserved.len}};
    return digest_of_parts(parts, COUNT_OF(parts));
}

/* Collects the pod's annotations in their original order, followed by those that the plugins have added. */
static void annotations_merge(struct mp given, struct mp admitted, struct record_list *out)
{
    struct lookup lookup_auto before = lookup_map(given);
    struct lookup lookup_auto after = lookup_map(admitted);
    mp_each(it, given) {
        struct mp value = annotation_is_input(it.key) ? lookup_value(&after, it.key) : it.value;
        record_list_add_pair(out, it.key, OMIT_EMPTY(FIELD_VALUE(NULL, value)));
    }
    mp_each(it, admitted)
        if (lookup_find(&before, it.key) == LOOKUP_NONE)
            record_list_add_pair(out, it.key, FIELD_VALUE(NULL, it.value));
}

static struct doc *spec_merge(struct docs *table, const struct doc *body,
                              const struct doc *admitted)
{
    if (body->part_count && admitted->part_count) return doc_split_with_spec(table, body, admitted);
    doc_auto struct doc *whole = doc_whole(body);
    return record_doc(FIELD_EDIT(NULL, doc_root(whole),
                                 OMIT_EMPTY(FIELD_VALUE("spec", doc_path(admitted, "spec")))));
}

struct doc *pod_input_merge(struct docs *table, const struct doc *body, const struct doc *admitted)
{
    struct mp reserved = doc_path(admitted, "metadata.annotations");
    buf_auto struct buf annotations = BUF_INIT;
    if (reserved.count) {
        record_list_auto struct record_list all = {0};
        annotations_merge(doc_path(body, "metadata.annotations"), reserved, &all);
        record_write(&annotations, RECORD(FIELD_PAIRS(&all)));
    }
    struct doc *merged = spec_merge(table, body, admitted);
    if (!reserved.count) return merged;
    struct doc *annotated =
        doc_edit_metadata(merged, "metadata.annotations", buf_str(&annotations));
    doc_unref(merged);
    return annotated;
}
