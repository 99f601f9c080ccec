/* Splits the Kubernetes form of an object into its stored parts, and reassembles it from them. */
#include "base/mem.h"
#include "proto/codec/lookup.h"
#include "proto/object/object.h"
#include "proto/object/unschedulable.h"
#include "proto/scalar/timefmt.h"

#include <assert.h>

/* The metadata fields that are not stored in the body. */
static const struct str own_fields[] = {
    STR("name"),
    STR("namespace"),
    STR("uid"),
    STR("resourceVersion"),
    STR("generation"),
    STR("creationTimestamp"),
    STR("deletionTimestamp"),
    STR("deletionGracePeriodSeconds"),
    STR("selfLink"),
};
/* These fields come first in the body's metadata, in this order. The other fields keep their original order. */
static const struct str leading_fields[] = {STR("generateName"), STR("labels"), STR("annotations"),
                                            STR("ownerReferences"), STR("finalizers")};
enum { LEADING_FIELDS = COUNT_OF(leading_fields) };

static bool field_in_list(struct str key, const struct str *list, size_t count, size_t *at)
{
    for (size_t i = 0; i < count; i++)
        if (str_eq(key, list[i])) {
            *at = i;
            return true;
        }
    return false;
}

/* An empty map or list, such as empty labels, is stored as a missing field, as in Kubernetes. */
static bool value_is_empty(struct mp v)
{
    bool container = v.type == MP_MAP || v.type == MP_ARRAY;
    return v.type == MP_NIL || (container && v.count == 0);
}

static int form_put_metadata(struct mp metadata, struct buf *out, struct error *err)
{
    struct mp first[LEADING_FIELDS] = {0};
    size_t at, mark;
    uint32_t pairs = 0;
    mp_put_z(out, "metadata");
    mark = mp_begin(out);
    if (metadata.type != MP_MAP && metadata.type != MP_END && metadata.type != MP_NIL)
        return error_set(err, E_INVALID, "metadata: must be an object");
    mp_each(it, metadata)
        if (!value_is_empty(it.value) && field_in_list(it.key, leading_fields, LEADING_FIELDS, &at))
            first[at] = it.value;
    for (at = 0; at < LEADING_FIELDS; at++) {
        if (first[at].type == MP_END) continue;
        mp_put_str(out, leading_fields[at]);
        mp_put(out, first[at]);
        pairs++;
    }
    mp_each(it, metadata) {
        if (it.value.type == MP_NIL || field_in_list(it.key, leading_fields, LEADING_FIELDS, &at) ||
            field_in_list(it.key, own_fields, COUNT_OF(own_fields), &at))
            continue;
        mp_put_str(out, it.key);
        mp_put(out, it.value);
        pairs++;
    }
    mp_end_map(out, mark, pairs);
    return 0;
}

static int form_text(struct mp v, const char *path, struct str *out, struct error *err)
{
    if (v.type == MP_STR)
        *out = v.s.n ? v.s : (struct str){0};
    else if (v.type != MP_END && v.type != MP_NIL)
        return error_set(err, E_INVALID, "%s: must be a string", path);
    return 0;
}

/* Extracts the identifying metadata fields in a single pass. Separate lookups would be slow, because managedFields is
 * long and most of these fields are missing. */
static int form_names(struct mp metadata, struct object_parts *out, struct error *err)
{
    const struct {
        struct str key;
        const char *path;
        struct str *slot;
    } texts[] = {
        {.key = STR("name"), .path = "metadata.name", .slot = &out->name},
        {.key = STR("namespace"), .path = "metadata.namespace", .slot = &out->ns},
        {.key = STR("generateName"), .path = "metadata.generateName", .slot = &out->generate_name},
        {.key = STR("uid"), .path = "metadata.uid", .slot = &out->uid},
        {.key = STR("resourceVersion"),
         .path = "metadata.resourceVersion",
         .slot = &out->resource_version}};
    enum { TEXTS = COUNT_OF(texts) };
    /* If a key is duplicated, the first one wins, as in mp_get. */
    bool seen[TEXTS + 1] = {false};
    int rc = 0;
    for (struct mp_iter it = mp_items(metadata); !rc && mp_iter_next(&it);) {
        size_t i = 0;
        while (i < TEXTS && !str_eq(it.key, texts[i].key)) i++;
        if (i == TEXTS && !str_is(it.key, "generation")) continue;
        if (seen[i]) continue;
        seen[i] = true;
        if (i < TEXTS)
            rc = form_text(it.value, texts[i].path, texts[i].slot, err);
        else
            out->generation = mp_i64(it.value, 0);
    }
    return rc;
}

/* Writes a pod's spec without nodeName, so that the pods of one template can share their body. */
static int form_put_pod_spec(struct mp spec, struct str *node, struct buf *out, struct error *err)
{
    uint32_t pairs = 0;
    size_t mark = mp_begin(out);
    int rc = 0;
    for (struct mp_iter it = mp_items(spec); !rc && mp_iter_next(&it);) {
        if (str_is(it.key, "nodeName")) {
            rc = form_text(it.value, "spec.nodeName", node, err);
            continue;
        }
        mp_put_str(out, it.key);
        mp_put(out, it.value);
        pairs++;
    }
    mp_end_map(out, mark, pairs);
    return rc;
}

/* Writes the body to `out`, and stores everything else in `parts` and *status. */
static int form_put_body(const struct kind *kind, struct mp whole, struct object_parts *parts,
                         struct mp *status, struct buf *out, struct error *err)
{
    uint32_t pairs = 1;
    size_t mark = mp_begin(out);
    struct mp metadata = mp_get(whole, "metadata");
    bool apart = !kind->custom || kind->has_status;
    int rc = form_put_metadata(metadata, out, err);
    if (!rc) rc = form_names(metadata, parts, err);
    for (struct mp_iter it = mp_items(whole); !rc && mp_iter_next(&it);) {
        if (str_is(it.key, "metadata") || str_is(it.key, "apiVersion") || str_is(it.key, "kind"))
            continue;
        if (apart && str_is(it.key, "status")) {
            *status = it.value;
            continue;
        }
        mp_put_str(out, it.key);
        if (kind == kind_pod && it.value.type == MP_MAP && str_is(it.key, "spec"))
            rc = form_put_pod_spec(it.value, &parts->node, out, err);
        else
            mp_put(out, it.value);
        pairs++;
    }
    mp_end_map(out, mark, pairs);
    return rc;
}

int object_split(const struct kind *kind, struct mp whole, struct object_parts *out,
                 struct error *err)
{
    buf_auto struct buf body = BUF_INIT;
    struct object_parts parts = {0};
    struct mp status = {0};
    if (whole.type != MP_MAP) return error_set(err, E_INVALID, "must be an object");
    buf_reserve(&body, whole.raw.n);
    int rc = form_put_body(kind, whole, &parts, &status, &body, err);
    if (rc) return rc;
    if (status.type != MP_MAP && status.type != MP_END && status.type != MP_NIL)
        return error_set(err, E_INVALID, "status: must be an object");
    parts.body = doc_new(body.data, body.len);
    if (status.type == MP_MAP) parts.status = doc_new(status.raw.p, status.raw.n);
    *out = parts;
    return 0;
}

static void form_pair(struct buf *out, const char *key, struct str value)
{
    mp_put_z(out, key);
    mp_put_str(out, value);
}

static void form_pair_time(struct buf *out, const char *key, int64_t unix_s)
{
    char text[TIME_TEXT];
    time_format_s(unix_s, text);
    form_pair(out, key, str_of(text));
}

static void form_pair_decimal(struct buf *out, const char *key, uint64_t value)
{
    char text[24];
    size_t at = sizeof text;
    do {
        text[--at] = (char)('0' + value % 10);
        value /= 10;
    } while (value);
    form_pair(out, key, (struct str){text + at, sizeof text - at});
}

static void form_put_identity(const struct object *o, struct mp metadata, struct buf *out)
{
    char uid[UID_TEXT];
    struct mp generate_name = mp_get(metadata, "generateName");
    bool deleting = o->deleted_s != 0;
    /* metadata.count already includes generateName. The constant 2 counts uid and creationTimestamp. */
    mp_put_map(out, metadata.count + (o->id->name_len > 0) + (o->id->ns != NULL) + 2 +
                        (o->revision > 0) + (object_generation(o) > 0) + deleting +
                        object_has_grace(o));
    if (o->id->name_len) form_pair(out, "name", object_name(o));
    if (generate_name.type != MP_END) {
        mp_put_z(out, "generateName");
        mp_put(out, generate_name);
    }
    if (o->id->ns) form_pair(out, "namespace", istr_str(o->id->ns));
    uid_text(&o->id->uid, uid);
    form_pair(out, "uid", str_of(uid));
    if (o->revision) form_pair_decimal(out, "resourceVersion", object_resource_version(o));
    if (object_generation(o)) {
        mp_put_z(out, "generation");
        mp_put_uint(out, object_generation(o));
    }
    form_pair_time(out, "creationTimestamp", o->id->created_s);
    if (!deleting) return;
    form_pair_time(out, "deletionTimestamp", o->deleted_s);
    if (!object_has_grace(o)) return;
    mp_put_z(out, "deletionGracePeriodSeconds");
    mp_put_int(out, o->grace_s);
}

/* Returns the encoded pairs of a map, without the map's header. */
static struct str form_pairs(struct mp map)
{
    struct mp_iter it = mp_items(map);
    return (struct str){it.c.p, it.c.p ? (size_t)(it.c.end - it.c.p) : 0};
}

static void form_put_metadata_out(const struct object *o, struct mp metadata, struct buf *out)
{
    form_put_identity(o, metadata, out);
    if (mp_get(metadata, "generateName").type == MP_END) {
        mp_put_raw(out, form_pairs(metadata));
        return;
    }
    mp_each(it, metadata) {
        if (str_is(it.key, "generateName")) continue;
        mp_put_str(out, it.key);
        mp_put(out, it.value);
    }
}

static void form_put_bound_spec(struct mp spec, istr node, struct buf *out)
{
    mp_put_z(out, "spec");
    mp_put_map(out, spec.type == MP_MAP ? spec.count + 1 : 1);
    if (spec.type == MP_MAP) mp_put_raw(out, form_pairs(spec));
    form_pair(out, "nodeName", istr_str(node));
}

static const struct kind_version *form_stored_version(const struct kind *kind)
{
    static const struct kind unnamed = {.kind = ""};
    static const struct kind_version unknown = {.kind = &unnamed, .api_version = ""};
    return kind->custom ? &unknown : &kind->versions[0];
}

void object_put_doc(const struct object *o, const struct kind_version *version, struct buf *out)
{
    doc_auto struct doc *whole = doc_whole(o->body);
    struct mp body = doc_root(whole);
    assert(body.type == MP_MAP);
    /* The body is read in one pass, because each search would skip its large values again. */
    lookup_auto struct lookup fields = lookup_map(body);
    struct mp metadata = lookup_get(&fields, "metadata");
    if (metadata.type != MP_MAP) metadata = (struct mp){0};
    if (!version) version = form_stored_version(o->id->kind);
    bool custom = o->id->kind->custom;
    bool status_apart = o->status.form && !(custom && lookup_get(&fields, "status").type != MP_END);
    /* Earlier versions stored an empty status in the body of a scheduled Job. It must not hide the real one. */
    bool drops_status = status_apart && o->id->kind == kind_job;
    buf_reserve(out, o->body->len + status_size(o->status) + 1024);
    bool spec_missing = o->node && lookup_get(&fields, "spec").type == MP_END;
    uint32_t pairs = 3 + (uint32_t)spec_missing + (uint32_t)status_apart;
    size_t mark = mp_begin(out);
    form_pair(out, "apiVersion", str_of(version->api_version));
    form_pair(out, "kind", str_of(version->kind->kind));
    mp_put_z(out, "metadata");
    form_put_metadata_out(o, metadata, out);
    for (uint32_t i = 0; i < fields.count; i++) {
        const struct lookup_member *f = &fields.items[i];
        if (str_is(f->key, "metadata") || (custom && str_is(f->key, "apiVersion"))) continue;
        if (drops_status && str_is(f->key, "status")) continue;
        pairs++;
        if (o->node && str_is(f->key, "spec")) {
            form_put_bound_spec(f->value, o->node, out);
            continue;
        }
        mp_put_str(out, f->key);
        mp_put(out, f->value);
    }
    if (spec_missing) form_put_bound_spec((struct mp){0}, o->node, out);
    mp_end_map(out, mark, pairs);
    if (!status_apart) return;
    mp_put_z(out, "status");
    doc_auto struct doc *shown = unschedulable_shown_status(o);
    if (shown)
        mp_put(out, doc_root(shown));
    else
        status_fill(o->status, doc_root(o->status.form), out);
}
