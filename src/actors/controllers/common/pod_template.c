#include "actors/controllers/common/pod_template.h"

#include "kube/defaults/defaults.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/names.h"
#include "proto/schema/schema_plain.h"

/* A pod name consists of at most this many characters of the owner's name, a dash and five random characters. That
 * makes 63 in total, as in Kubernetes. */
enum { NAME_MAX_LEN = 57 };
static struct str name_prefix(const struct object *owner, char text[NAME_MAX_LEN + 1])
{
    struct str name = object_name(owner);
    size_t n = name.n > NAME_MAX_LEN ? NAME_MAX_LEN : name.n;
    memcpy(text, name.p, n);
    text[n] = '-';
    return (struct str){text, n + 1};
}

struct doc *pod_template_body(const struct object *owner, struct mp template, istr *node)
{
    struct mp spec = mp_get(template, "spec");
    struct str name = mp_str(mp_get(spec, "nodeName"));
    *node = name.n ? istr_get(name) : NULL;
    buf_auto struct buf b = BUF_INIT, whole = BUF_INIT;
    struct mp metadata = mp_get(template, "metadata");
    char prefix[NAME_MAX_LEN + 1];
    record_write(
        &b, RECORD(FIELD_MAP("metadata", FIELD_TEXT("generateName", name_prefix(owner, prefix)),
                             FIELD_COPY("labels", metadata), FIELD_COPY("annotations", metadata),
                             FIELD_COPY("finalizers", metadata), FIELD_OWNERS(owner)),
                   FIELD_EDIT("spec", spec, FIELD_REMOVED("nodeName"))));
    /* Pods have defaults that templates do not have, most importantly for resource requests. */
    defaults_apply(kind_pod, mp_read_buf(&b), &whole);
    return doc_from_buf(&whole);
}

/* Returns whether `a` and `b` set the same field to different values, in which case defaulting cannot make them
 * equal. */
static bool template_contradicts(struct mp a, struct mp b)
{
    if (a.type == MP_NIL || b.type == MP_NIL) return false;
    if (a.type != b.type || (a.type != MP_MAP && a.type != MP_ARRAY)) return !mp_same(a, b);
    if (a.type == MP_ARRAY && a.count != b.count) return a.count && b.count;
    struct mp_iter in_b = mp_items(b);
    for (struct mp_iter it = mp_items(a); mp_iter_next(&it);) {
        if (a.type == MP_ARRAY) mp_iter_next(&in_b);
        struct mp other = a.type == MP_MAP ? mp_get_str(b, it.key) : in_b.value;
        if (other.type != MP_END && template_contradicts(it.value, other)) return true;
    }
    return false;
}

static void put_with_defaults(struct mp template, struct buf *out)
{
    buf_auto struct buf whole = BUF_INIT, complete = BUF_INIT;
    record_write(&whole, RECORD(FIELD_MAP("spec", FIELD_VALUE("template", template))));
    defaults_apply(kind_replicaset, mp_read_buf(&whole), &complete);
    pod_template_plain(mp_path(mp_read_buf(&complete), "spec.template"), out);
}

void pod_template_plain(struct mp template, struct buf *out)
{
    schema_plain(type_by_name("core.v1.PodTemplateSpec"), template, out);
}

static bool buf_same(const struct buf *a, const struct buf *b)
{
    return a->len == b->len && memcmp(a->data, b->data, a->len) == 0;
}

bool pod_template_same(struct mp a, struct mp b)
{
    if (str_eq(mp_get(a, "metadata").raw, mp_get(b, "metadata").raw) &&
        str_eq(mp_get(a, "spec").raw, mp_get(b, "spec").raw))
        return true;
    if (template_contradicts(mp_get(a, "spec"), mp_get(b, "spec"))) return false;
    buf_auto struct buf one = BUF_INIT, two = BUF_INIT, whole = BUF_INIT, other = BUF_INIT;
    pod_template_plain(a, &one);
    pod_template_plain(b, &two);
    if (buf_same(&one, &two)) return true;
    put_with_defaults(a, &whole);
    put_with_defaults(b, &other);
    return buf_same(&whole, &other);
}

void pod_template_hash(const struct object *owner, char out[POD_TEMPLATE_HASH])
{
    struct mp template = doc_path(owner->body, "spec.template");
    int64_t collisions = mp_i64(status_path(owner->status, "collisionCount"), 0);
    struct digest_part parts[] = {{template.raw.p, template.raw.n},
                                  {&collisions, sizeof collisions}};
    name_of_hash(digest_of_parts(parts, 2).lane[0], out);
}
