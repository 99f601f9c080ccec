/* Encodes msgpack values as protobuf messages according to the tables in openapi_gnostic.c. */
#include "kube/openapi/openapi_protobuf.h"

#include "kube/openapi/openapi_gnostic.h"
#include "kube/protobuf/protobuf_wire.h"
#include "proto/codec/json.h"
#include "proto/codec/yaml_write.h"

static void message_put(const struct message_type *t, struct mp value, struct buf *out);

static void any_put(unsigned number, struct mp value, struct buf *out)
{
    buf_auto struct buf yaml = BUF_INIT;
    if (yaml_write(value, &yaml)) json_write(value, &yaml);
    size_t mark = wire_begin(out, number);
    wire_put_text(out, 2, buf_str(&yaml));
    wire_end(out, mark);
}

static void message_put_in(unsigned number, unsigned wrap, const struct message_type *t,
                           struct mp value, struct buf *out)
{
    size_t outer = wire_begin(out, number);
    size_t inner = wrap ? wire_begin(out, wrap) : 0;
    message_put(t, value, out);
    if (wrap) wire_end(out, inner);
    wire_end(out, outer);
}

/* Encodes a map as a list of named values, which is wrapped in a separate message. */
static void named_put(const struct message_field *f, struct mp map, struct buf *out)
{
    size_t whole = wire_begin(out, f->number);
    mp_each(it, map) {
        size_t pair = wire_begin(out, f->entry);
        wire_put_text(out, 1, it.key);
        message_put_in(2, f->inner, f->of, it.value, out);
        wire_end(out, pair);
    }
    wire_end(out, whole);
}

static void texts_put(unsigned number, struct mp value, struct buf *out)
{
    if (value.type == MP_STR) wire_put_text(out, number, value.s);
    if (value.type != MP_ARRAY) return;
    mp_each(it, value) wire_put_text(out, number, mp_str(it.value));
}

static void field_put_texts(const struct message_field *f, struct mp value, struct buf *out)
{
    if (!f->wrap) {
        texts_put(f->number, value, out);
        return;
    }
    size_t mark = wire_begin(out, f->number);
    texts_put(f->wrap, value, out);
    wire_end(out, mark);
}

static void field_put_schema_or_bool(const struct message_field *f, struct mp value,
                                     struct buf *out)
{
    if (value.type == MP_MAP) {
        message_put_in(f->number, 1, f->of, value, out);
        return;
    }
    size_t mark = wire_begin(out, f->number);
    wire_put_int(out, 2, mp_bool(value, false));
    wire_end(out, mark);
}

static void field_put_number(const struct message_field *f, struct mp value, struct buf *out)
{
    if (f->form == FORM_DOUBLE) {
        wire_put_double(out, f->number, value);
        return;
    }
    wire_put_int(out, f->number, f->form == FORM_BOOL ? mp_bool(value, false) : mp_i64(value, 0));
}

static void field_put(const struct message_field *f, struct mp value, struct buf *out)
{
    switch ((enum field_form)f->form) {
    case FORM_TEXT:
        wire_put_text(out, f->number, mp_str(value));
        break;
    case FORM_TEXTS:
        field_put_texts(f, value, out);
        break;
    case FORM_BOOL:
    case FORM_INT:
    case FORM_DOUBLE:
        field_put_number(f, value, out);
        break;
    case FORM_ANY:
        any_put(f->number, value, out);
        break;
    case FORM_ANYS:
        mp_each(it, value) any_put(f->number, it.value, out);
        break;
    case FORM_MESSAGE:
        message_put_in(f->number, f->wrap, f->of, value, out);
        break;
    case FORM_MESSAGES:
        mp_each(it, value) message_put_in(f->number, f->wrap, f->of, it.value, out);
        break;
    case FORM_NAMED:
        named_put(f, value, out);
        break;
    case FORM_SCHEMA_BOOL:
        field_put_schema_or_bool(f, value, out);
        break;
    }
}

static const struct message_field *message_find_field(const struct message_type *t, struct str key)
{
    for (unsigned i = 0; i < t->count; i++)
        if (str_is(key, t->fields[i].key)) return &t->fields[i];
    return NULL;
}

static void extension_put(unsigned number, struct str name, struct mp value, struct buf *out)
{
    size_t mark = wire_begin(out, number);
    wire_put_text(out, 1, name);
    any_put(2, value, out);
    wire_end(out, mark);
}

static void message_put_chosen(const struct message_type *t, struct mp value, struct buf *out)
{
    const char *path;
    size_t marks[4];
    unsigned depth = 0;
    t = t->choose(value, &path);
    for (; path[depth]; depth++) marks[depth] = wire_begin(out, (unsigned char)path[depth]);
    message_put(t, value, out);
    while (depth) wire_end(out, marks[--depth]);
}

static void message_put(const struct message_type *t, struct mp value, struct buf *out)
{
    if (t->choose) {
        message_put_chosen(t, value, out);
        return;
    }
    mp_each(it, value) {
        const struct message_field *f = message_find_field(t, it.key);
        if (f)
            field_put(f, it.value, out);
        else if (t->extensions && str_starts(it.key, "x-"))
            extension_put(t->extensions, it.key, it.value, out);
    }
}

void openapi_put_protobuf(struct mp root, struct buf *out)
{
    message_put(&openapi_document_message, root, out);
}
