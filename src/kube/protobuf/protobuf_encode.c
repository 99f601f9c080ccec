/* Encodes documents as protobuf messages. protobuf_decode.c handles the opposite direction. */
#include "kube/protobuf/protobuf.h"
#include "kube/protobuf/protobuf_internal.h"
#include "kube/protobuf/protobuf_wire.h"
#include "proto/codec/base64.h"
#include "proto/codec/json.h"
#include "proto/scalar/timefmt.h"

static void encode_message(const struct type *type, struct mp doc, struct buf *out);

static void encode_inside(unsigned number, const struct type *type, struct mp doc, struct buf *out)
{
    size_t mark = wire_begin(out, number);
    encode_message(type, doc, out);
    wire_end(out, mark);
}

static void encode_time(struct mp v, struct buf *out)
{
    enum { SECOND = 1000000, NANOS = 1000 };
    int64_t us;
    if (v.type != MP_STR || !time_parse(v.s, &us)) return;
    int64_t rest = (us % SECOND + SECOND) % SECOND;
    wire_put_int(out, 1, (us - rest) / SECOND);
    wire_put_int(out, 2, rest * NANOS);
}

static void encode_int_or_string(struct mp v, struct buf *out)
{
    bool text = v.type == MP_STR;
    wire_put_int(out, 1, text);
    wire_put_int(out, 2, text ? 0 : mp_i64(v, 0));
    wire_put_text(out, 3, mp_str(v));
}

/* Encodes a list of strings or of schemas as a repeated field. */
static void encode_any_list(unsigned number, const struct type *schema, struct mp list,
                            struct buf *out)
{
    mp_each(it, list)
        if (it.value.type == MP_STR)
            wire_put_text(out, number, it.value.s);
        else
            encode_inside(number, schema, it.value, out);
}

static void encode_any(const struct field *f, struct mp v, struct buf *out)
{
    buf_auto struct buf json = BUF_INIT;
    enum any_form form = protobuf_any_form(f);
    if (form == ANY_EMPTY) return;
    if (form == ANY_JSON) {
        json_write(v, &json);
        wire_put_text(out, 1, buf_str(&json));
    } else if (form == ANY_OR_BOOL) {
        wire_put_int(out, 1, v.type == MP_MAP || mp_bool(v, false));
        if (v.type == MP_MAP) encode_inside(2, protobuf_any_schema(f), v, out);
    } else if (v.type == MP_MAP) {
        encode_inside(1, protobuf_any_schema(f), v, out);
    } else {
        encode_any_list(form == ANY_TEXTS ? 1 : 2, protobuf_any_schema(f), v, out);
    }
}

/* Encodes a value that is a scalar in JSON but a message in protobuf. */
static void encode_wrapped(const struct field *f, struct mp v, struct buf *out)
{
    if (f->scalar == SCALAR_TIME || f->scalar == SCALAR_MICROTIME)
        encode_time(v, out);
    else if (f->scalar == SCALAR_QUANTITY)
        wire_put_text(out, 1, mp_str(v));
    else if (f->scalar == SCALAR_INT_OR_STRING)
        encode_int_or_string(v, out);
    else
        encode_any(f, v, out);
}

static void encode_value(unsigned number, const struct field *f, struct mp v, struct buf *out)
{
    buf_auto struct buf bytes = BUF_INIT;
    size_t mark;
    if (f->type) {
        encode_inside(number, f->type, v, out);
        return;
    }
    switch ((enum scalar)f->scalar) {
    case SCALAR_STRING:
        wire_put_text(out, number, mp_str(v));
        return;
    case SCALAR_BYTES:
        /* Like the other scalars, a value of the wrong type becomes the zero value. */
        wire_put_text(out, number, base64_decode(mp_str(v), &bytes) ? buf_str(&bytes) : STR(""));
        return;
    case SCALAR_INT32:
    case SCALAR_INT64:
        wire_put_int(out, number, mp_i64(v, 0));
        return;
    case SCALAR_BOOL:
        wire_put_int(out, number, mp_bool(v, false));
        return;
    case SCALAR_DOUBLE:
        wire_put_double(out, number, v);
        return;
    default:
        mark = wire_begin(out, number);
        encode_wrapped(f, v, out);
        wire_end(out, mark);
    }
}

static void encode_field(const struct field *f, struct mp v, struct buf *out)
{
    if (f->shape != SHAPE_LIST && f->shape != SHAPE_MAP) {
        encode_value(f->proto_number, f, v, out);
        return;
    }
    mp_each(it, v) {
        if (f->shape == SHAPE_LIST) {
            encode_value(f->proto_number, f, it.value, out);
            continue;
        }
        size_t entry = wire_begin(out, f->proto_number);
        wire_put_text(out, 1, it.key);
        encode_value(2, f, it.value, out);
        wire_end(out, entry);
    }
}

/* Returns whether the document has the field, and the field is inside the wrapper messages that `around` names. If so,
 * *value is set to the field's value. */
static bool encode_has(const struct field *f, struct mp doc, unsigned mask, unsigned around,
                       struct mp *value)
{
    if (!f->proto_number || (f->proto_outer & mask) != around) return false;
    *value = mp_get(doc, f->name);
    return value->type != MP_END && value->type != MP_NIL;
}

/* Some fields are wrapped in a message that exists only in protobuf. The fields of one wrapper are written together, at
 * the position of the first of them. `around` holds the field numbers of the `depth` enclosing wrappers, encoded as in
 * proto_outer. */
static void encode_fields(const struct type *type, struct mp doc, unsigned around, unsigned depth,
                          struct buf *out)
{
    unsigned mask = (1u << 8 * depth) - 1, deeper = mask << 8 | 0xff;
    struct mp v;
    for (unsigned i = 0; i < type->field_count; i++) {
        const struct field *f = &type->fields[i];
        if (!encode_has(f, doc, mask, around, &v)) continue;
        if (f->proto_outer == around) {
            encode_field(f, v, out);
            continue;
        }
        unsigned inner = f->proto_outer & deeper;
        bool earlier = false;
        for (unsigned n = 0; n < i; n++)
            earlier |= encode_has(&type->fields[n], doc, deeper, inner, &v);
        if (earlier) continue;
        size_t mark = wire_begin(out, inner >> 8 * depth);
        encode_fields(type, doc, inner, depth + 1, out);
        wire_end(out, mark);
    }
}

static void encode_message(const struct type *type, struct mp doc, struct buf *out)
{
    encode_fields(type, doc, 0, 0, out);
}

/* If `type` is NULL, only the object's metadata is encoded. */
static void encode_object(const struct type *type, struct mp doc, struct buf *out)
{
    if (type)
        encode_message(type, doc, out);
    else
        encode_inside(1, type_by_name("apis.meta.v1.ObjectMeta"), mp_get(doc, "metadata"), out);
}

static void encode_list(const struct type *type, struct mp doc, struct buf *out)
{
    encode_inside(1, type_by_name("apis.meta.v1.ListMeta"), mp_get(doc, "metadata"), out);
    mp_each(it, mp_get(doc, "items")) {
        size_t mark = wire_begin(out, 2);
        encode_object(type, it.value, out);
        wire_end(out, mark);
    }
}

bool protobuf_encode(struct mp doc, struct buf *out)
{
    struct str version = mp_str(mp_get(doc, "apiVersion")), kind = mp_str(mp_get(doc, "kind"));
    bool list = mp_get(doc, "items").type == MP_ARRAY && str_ends(kind, "List");
    struct str of = {kind.p, kind.n - (list ? strlen("List") : 0)};
    bool partial = str_is(of, "PartialObjectMetadata");
    const struct type *type = partial ? NULL : protobuf_type(version, of);
    if (!partial && !type) return false;
    buf_append(out, "k8s", 4);
    size_t meta = wire_begin(out, 1);
    wire_put_text(out, 1, version);
    wire_put_text(out, 2, kind);
    wire_end(out, meta);
    size_t raw = wire_begin(out, 2);
    if (list)
        encode_list(type, doc, out);
    else
        encode_object(type, doc, out);
    wire_end(out, raw);
    return true;
}

bool protobuf_encode_event(struct mp event, struct buf *out)
{
    size_t begin = out->len;
    buf_append(out, "\0\0\0", 4);
    wire_put_text(out, 1, mp_str(mp_get(event, "type")));
    size_t object = wire_begin(out, 2), raw = wire_begin(out, 1);
    if (!protobuf_encode(mp_get(event, "object"), out)) {
        out->len = begin;
        return false;
    }
    wire_end(out, raw);
    wire_end(out, object);
    size_t n = out->len - begin - 4;
    for (unsigned i = 0; i < 4; i++) out->data[begin + i] = (char)(n >> (24 - 8 * i));
    return true;
}
