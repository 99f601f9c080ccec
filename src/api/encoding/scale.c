#include "api/encoding/scale.h"

#include "kube/crd/served.h"
#include "kube/selector/selector.h"
#include "proto/object/edit.h"
#include "proto/object/object_fields.h"

#include <inttypes.h>

static struct definition_scale scale_paths(const struct kind_version *version)
{
    if (version->kind->custom) return definition_of(version->kind)->scale;
    return (struct definition_scale){"spec.replicas", "status.replicas", NULL};
}

const char *scale_replicas_path(const struct kind_version *version)
{
    return scale_paths(version).spec_replicas;
}

/* Appends the object's selector in the string form that kubectl and autoscalers read, such as "app=web,tier in
 * (a,b)". */
static void scale_selector(const struct object *o, struct buf *text)
{
    struct mp from = doc_path(o->body, "spec.selector");
    struct selector *selector = NULL;
    int rc = o->id->kind == kind_rc ? selector_from_map(from, &selector, NULL)
                                    : selector_from_doc(from, &selector, NULL);
    if (rc == 0) selector_format(selector, text);
    if (rc == 0) selector_free(selector);
}

void scale_put_doc(const struct kind_version *version, const struct object *o, struct buf *out)
{
    struct definition_scale paths = scale_paths(version);
    buf_auto struct buf whole = BUF_INIT, text = BUF_INIT;
    served_put_doc(o, version, &whole);
    struct mp doc = mp_read_buf(&whole);
    struct str selector = {0};
    if (version->kind->custom) {
        if (paths.selector) selector = mp_str(mp_path(doc, paths.selector));
    } else {
        scale_selector(o, &text);
        selector = buf_str(&text);
    }
    struct record_field metadata = FIELD_MAP(
        "metadata", FIELD_TEXT("name", o->id->name), OMIT_EMPTY(FIELD_TEXT("namespace", o->id->ns)),
        FIELD_UID("uid", &o->id->uid), FIELD_DIGITS("resourceVersion", object_resource_version(o)),
        FIELD_TIME("creationTimestamp", o->id->created_s));
    int64_t wanted = mp_i64(mp_path(doc, paths.spec_replicas), 0);
    int64_t current = mp_i64(mp_path(doc, paths.status_replicas), 0);
    /* As in Kubernetes, spec.replicas is omitted if it is 0, but status.replicas is not. */
    record_write(out,
                 RECORD(FIELD_TEXT("kind", "Scale"), FIELD_TEXT("apiVersion", "autoscaling/v1"),
                        metadata, FIELD_MAP("spec", OMIT_EMPTY(FIELD_INT("replicas", wanted))),
                        FIELD_MAP("status", FIELD_INT("replicas", current),
                                  OMIT_EMPTY(FIELD_TEXT("selector", selector)))));
}

const char *scale_missing_path(const struct kind_version *version, const struct object *o)
{
    buf_auto struct buf whole = BUF_INIT;
    if (!version->kind->custom) return NULL;
    const char *path = scale_paths(version).spec_replicas;
    served_put_doc(o, version, &whole);
    return mp_path(mp_read_buf(&whole), path).type == MP_END ? path : NULL;
}

int scale_apply(const struct kind_version *version, struct mp whole, struct mp scale,
                struct buf *out, struct error *err)
{
    struct mp wanted = mp_path(scale, "spec.replicas");
    /* A missing count means 0, which is the default of the Scale type. */
    int64_t replicas = wanted.type == MP_END || wanted.type == MP_NIL ? 0 : mp_i64(wanted, -1);
    /* Custom resources are validated by their schema instead. */
    if (!version->kind->custom && (replicas < 0 || replicas > INT32_MAX))
        return error_set(err, E_INVALID, "Invalid value: %lld: must be greater than or equal to 0",
                         (long long)replicas);
    buf_auto struct buf number = BUF_INIT;
    mp_put_int(&number, replicas);
    edit_put(out, whole, scale_paths(version).spec_replicas, buf_str(&number));
    return 0;
}
