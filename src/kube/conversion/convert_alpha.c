/* Conversion functions for the alpha versions of RBAC subjects and RuntimeClasses, which differ from the stored form by
 * more than field names. */
#include "kube/conversion/convert.h"
#include "proto/record/record.h"
#include "proto/schema/schema_tables.h"

#define RBAC "rbac.authorization.k8s.io"

/* ---- RBAC subjects: the alpha version has apiVersion (group and version) where the stored form has apiGroup */

static struct str group_of(struct str api_version)
{
    const char *slash = memrchr(api_version.p ? api_version.p : "", '/', api_version.n);
    size_t n = slash ? (size_t)(slash - api_version.p) : 0;
    return (struct str){api_version.p, n};
}

convert_fn convert_rbac_subject;
void convert_rbac_subject(enum conversion how, struct mp object, struct buf *out)
{
    buf_auto struct buf text = BUF_INIT;
    struct mp version = mp_get(object, "apiVersion");
    struct str group = mp_str(mp_get(object, "apiGroup"));
    if (how == TO_STORED) {
        bool has_group = version.type == MP_STR && !mp_is(mp_get(object, "kind"), "ServiceAccount");
        record_write(out, RECORD(FIELD_OTHERS(object), FIELD_REMOVED("apiVersion"),
                                 FIELD_IF(has_group, FIELD_TEXT("apiGroup", group_of(version.s)))));
        return;
    }
    if (group.n) buf_printf(&text, "%.*s/v1alpha1", STR_ARGS(group));
    record_write(out, RECORD(FIELD_OTHERS(object), FIELD_REMOVED("apiGroup"),
                             FIELD_TEXT("apiVersion", group.n ? buf_str(&text) : STR("v1"))));
}

/* ---- RuntimeClasses: the fields in the spec of the alpha version are stored at the top level */

convert_fn convert_runtime_class;
void convert_runtime_class(enum conversion how, struct mp object, struct buf *out)
{
    struct mp spec = mp_get(object, "spec");
    if (how == TO_STORED) {
        record_write(out, RECORD(FIELD_OTHERS(object), FIELD_REMOVED("spec"),
                                 OMIT_EMPTY(FIELD_VALUE("handler", mp_get(spec, "runtimeHandler"))),
                                 FIELD_COPY("overhead", spec), FIELD_COPY("scheduling", spec)));
        return;
    }
    struct record_field alpha =
        FIELD_MAP("spec", OMIT_EMPTY(FIELD_VALUE("runtimeHandler", mp_get(object, "handler"))),
                  FIELD_COPY("overhead", object), FIELD_COPY("scheduling", object));
    record_write(out, RECORD(FIELD_OTHERS(object), FIELD_REMOVED("handler"),
                             FIELD_REMOVED("overhead"), FIELD_REMOVED("scheduling"), alpha));
}
