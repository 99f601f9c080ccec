#include "proto/object/binding.h"

#include "proto/object/object_fields.h"
#include "proto/scalar/names.h"

/* Returns a description of what is wrong with the first invalid label, or NULL if all labels are valid. */
static const char *binding_label_problem(struct mp labels)
{
    const char *problem = NULL;
    for (struct mp_iter it = mp_items(labels); !problem && mp_iter_next(&it);) {
        problem = name_check_qualified(it.key);
        if (!problem) problem = name_check_label_value(mp_str(it.value));
    }
    return problem;
}

void binding_validate(struct mp binding, struct str pod, struct causes *errors)
{
    struct str kind = mp_str(mp_path(binding, "target.kind"));
    struct str node = mp_str(mp_path(binding, "target.name"));
    /* Kubernetes accepts any name, but here it would stay in memory for good, even if the binding fails. */
    const char *node_problem = name_check_dns_subdomain(node);
    const char *label_problem = binding_label_problem(mp_path(binding, "metadata.labels"));
    if (!pod.n)
        causes_add(errors, "FieldValueRequired", "metadata.name", "Required value");
    else if (kind.n && !str_is(kind, "Node") && !str_is(kind, "Minion"))
        causes_add(errors, "FieldValueNotSupported", "target.kind",
                   "Unsupported value: supported values: \"Node\", \"<empty>\"");
    else if (!node.n)
        causes_add(errors, "FieldValueRequired", "target.name", "Required value");
    else if (node_problem)
        causes_add(errors, "FieldValueInvalid", "target.name", "Invalid value: %s", node_problem);
    else if (label_problem)
        causes_add(errors, "FieldValueInvalid", "metadata.labels", "%s", label_problem);
}

struct doc *binding_patch(struct mp binding)
{
    struct mp metadata = mp_get(binding, "metadata");
    struct mp annotations = mp_get(metadata, "annotations"), labels = mp_get(metadata, "labels");
    if (!annotations.count && !labels.count) return NULL;
    return RECORD_DOC(
        FIELD_MAP("metadata", FIELD_IF(annotations.count, FIELD_VALUE("annotations", annotations)),
                  FIELD_IF(labels.count, FIELD_VALUE("labels", labels))));
}
