/* POST pods/x/binding and POST bindings: the decision of an external scheduler. */
#include "api/server/reply.h"
#include "api/write/handlers.h"
#include "api/write/write.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/names.h"

static void bind_answer(struct request *r, const struct result *result)
{
    if (result->http >= 400)
        reply_refusal(r, r->route.name, result);
    else
        reply_status(r, &(struct status){.code = 201});
}

/* A merge patch that adds the binding's annotations and labels to the pod, or NULL. */
static struct doc *bind_patch(struct mp metadata)
{
    struct mp annotations = mp_get(metadata, "annotations"), labels = mp_get(metadata, "labels");
    if (!annotations.count && !labels.count) return NULL;
    return RECORD_DOC(
        FIELD_MAP("metadata", FIELD_IF(annotations.count, FIELD_VALUE("annotations", annotations)),
                  FIELD_IF(labels.count, FIELD_VALUE("labels", labels))));
}

/* Says what is wrong with the first label that a pod may not have, or returns NULL. */
static const char *bind_label_problem(struct mp labels)
{
    const char *problem = NULL;
    for (struct mp_iter it = mp_items(labels); !problem && mp_iter_next(&it);) {
        problem = name_check_qualified(it.key);
        if (!problem) problem = name_check_label_value(mp_str(it.value));
    }
    return problem;
}

void serve_bind(struct request *r)
{
    struct write_options options;
    buf_auto struct buf body = BUF_INIT;
    if (!write_options_parse(r, &options)) return;
    if (!body_read(r, type_by_name("core.v1.Binding"), false, &body)) return;
    struct mp doc = mp_read_buf(&body), target = mp_get(doc, "target");
    struct str name = r->route.name.p ? r->route.name : mp_str(mp_path(doc, "metadata.name"));
    struct str node = mp_str(mp_get(target, "name")), kind = mp_str(mp_get(target, "kind"));
    if (!body_check_path(r, doc)) return;
    const char *label_problem = bind_label_problem(mp_path(doc, "metadata.labels"));
    if (!name.n) {
        reply_invalid_field(r, "", "Binding", name, "FieldValueRequired", "metadata.name",
                            "Required value");
    } else if (kind.n && !str_is(kind, "Node") && !str_is(kind, "Minion")) {
        reply_invalid_field(r, "", "Binding", name, "FieldValueNotSupported", "target.kind",
                            "Unsupported value: supported values: \"Node\", \"<empty>\"");
    } else if (!node.n) {
        reply_invalid_field(r, "", "Binding", name, "FieldValueRequired", "target.name",
                            "Required value");
    } else if (label_problem) {
        reply_invalid_field(r, "", "Binding", name, "FieldValueInvalid", "metadata.labels",
                            label_problem);
    } else {
        struct command *c = write_command(r, COMMAND_BIND, name, &options);
        struct str uid = mp_str(mp_path(doc, "metadata.uid"));
        c->node = istr_get(node);
        c->body = bind_patch(mp_get(doc, "metadata"));
        c->has_uid = uid.n && uid_parse(uid, &c->uid);
        request_command(r, c, bind_answer);
    }
}
