#include "proto/object/finalizers.h"

#include "proto/object/object_fields.h"

bool body_has_finalizer(const struct doc *body, const char *finalizer)
{
    return mp_list_has(doc_path(body, "metadata.finalizers"), str_of(finalizer));
}

bool body_has_finalizers(const struct doc *body)
{
    struct mp list = doc_path(body, "metadata.finalizers");
    return list.type == MP_ARRAY && list.count > 0;
}

struct doc *body_without_finalizer(struct doc *body, const char *finalizer)
{
    struct mp list = doc_path(body, "metadata.finalizers");
    if (!mp_list_has(list, str_of(finalizer))) return doc_ref(body);
    record_list_auto struct record_list rest = {0};
    mp_each(it, list)
        if (!mp_is(it.value, finalizer)) record_list_add(&rest, FIELD_VALUE(NULL, it.value));
    return edit_field(body, OMIT_EMPTY(FIELD_LIST("metadata.finalizers", &rest)));
}

struct doc *body_with_finalizer(struct doc *body, const char *finalizer)
{
    struct mp list = doc_path(body, "metadata.finalizers");
    if (mp_list_has(list, str_of(finalizer))) return doc_ref(body);
    record_list_auto struct record_list more = {0};
    mp_each(it, list) record_list_add(&more, FIELD_VALUE(NULL, it.value));
    record_list_add(&more, FIELD_TEXT(NULL, finalizer));
    return edit_field(body, FIELD_LIST("metadata.finalizers", &more));
}
