#include "proto/schema/schema_prune.h"
#include "proto/codec/base64.h"
#include "proto/codec/mp_take.h"
#include "proto/scalar/quantity.h"
#include "proto/scalar/timefmt.h"
#include "proto/schema/field_path.h"

#include <assert.h>
#include <stdio.h>

/* One step of the path to the current value. The path is written out only for a message. */
struct prune_step {
    const struct prune_step *outer;
    enum field_shape shape; /* The shape of the container. */
    struct str key;
    uint32_t index;
};

/* The pruner reads the document in one pass. A function that gets a container has only its header, and finds the items
 * at the cursor. */
struct pruner {
    struct mp_cursor in;
    const struct prune_step *step;
    struct buf *out;
    struct buf path;
    struct causes *unknown;
    struct error *err;
};

static int prune_object(struct pruner *p, const struct type *type, struct mp v);

static const char *const type_names[] = {
    [MP_END] = "nothing",    [MP_NIL] = "null",        [MP_BOOL] = "a boolean",
    [MP_INT] = "an integer", [MP_UINT] = "an integer", [MP_DOUBLE] = "a number",
    [MP_STR] = "a string",   [MP_BIN] = "bytes",       [MP_ARRAY] = "a list",
    [MP_MAP] = "an object",
};

static void prune_put_path(const struct prune_step *step, struct buf *out)
{
    if (!step) return;
    prune_put_path(step->outer, out);
    if (step->shape == SHAPE_LIST)
        path_index(out, step->index);
    else if (step->shape == SHAPE_MAP)
        path_key(out, step->key);
    else
        path_field(out, step->key);
}

static const char *prune_path(struct pruner *p)
{
    path_cut(&p->path, 0);
    prune_put_path(p->step, &p->path);
    return path_text(&p->path);
}

/* Reads a scalar or the header of a container, after its key unless `key` is NULL. */
static bool prune_read(struct pruner *p, struct str *key, struct mp *out)
{
    if (key && !mp_take_str(&p->in, key)) return false;
    const char *start = p->in.p;
    *out = (struct mp){.type = MP_STR};
    if (!mp_take_short_str(&p->in, &out->s) && !mp_step(&p->in, out)) return false;
    out->raw = (struct str){start, (size_t)(p->in.p - start)};
    return true;
}

/* Reads the rest of the value that prune_read has begun. */
static bool prune_read_rest(struct pruner *p, struct mp *v)
{
    p->in.p = v->raw.p;
    return mp_next(&p->in, v);
}

static int prune_damaged(struct pruner *p)
{
    return error_set(p->err, E_INVALID, "the object is not valid msgpack");
}

static int wrong_type(struct pruner *p, const char *expected, struct mp v)
{
    return error_set(p->err, E_INVALID, "%s: expected %s, got %s",
                     p->step ? prune_path(p) : "the object", expected, type_names[v.type]);
}

static int prune_integer(struct pruner *p, struct mp v, int64_t low, int64_t high)
{
    if (v.type == MP_UINT || (v.type == MP_INT && (v.i < low || v.i > high)))
        return error_set(p->err, E_INVALID, "%s: the number is out of range", prune_path(p));
    if (v.type != MP_INT) return wrong_type(p, "an integer", v);
    mp_put(p->out, v);
    return 0;
}

static int prune_number(struct pruner *p, struct mp v)
{
    if (v.type != MP_INT && v.type != MP_UINT && v.type != MP_DOUBLE)
        return wrong_type(p, "a number", v);
    mp_put(p->out, v);
    return 0;
}

static int prune_quantity(struct pruner *p, struct mp v)
{
    char number[32];
    struct str text = v.s;
    if (v.type == MP_INT)
        text =
            (struct str){number, (size_t)snprintf(number, sizeof number, "%lld", (long long)v.i)};
    else if (v.type == MP_DOUBLE)
        text = (struct str){number, (size_t)snprintf(number, sizeof number, "%.15g", v.d)};
    else if (v.type != MP_STR)
        return wrong_type(p, "a quantity", v);
    for (; text.n && text.p[0] == ' '; text.n--) text.p++;
    while (text.n && text.p[text.n - 1] == ' ') text.n--;
    struct buf canonical buf_auto = BUF_INIT;
    if (!quantity_canonical(text, &canonical))
        return error_set(
            p->err, E_INVALID,
            "%s: \"%.*s\" is not a quantity: quantities must match the regular expression "
            "'^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'",
            prune_path(p), (int)(text.n < 64 ? text.n : 64), text.p);
    mp_put_str(p->out, buf_str(&canonical));
    return 0;
}

static int prune_time(struct pruner *p, struct mp v, bool micro)
{
    int64_t us;
    char text[TIME_TEXT];
    if (v.type != MP_STR) return wrong_type(p, "a time", v);
    if (!time_parse(v.s, &us))
        return error_set(p->err, E_INVALID, "%s: \"%.*s\" is not an RFC 3339 time", prune_path(p),
                         (int)(v.s.n < 64 ? v.s.n : 64), v.s.p);
    if (micro)
        time_format_us(us, text);
    else
        time_format_s(us / 1000000 - (us % 1000000 < 0), text);
    mp_put_z(p->out, text);
    return 0;
}

static int prune_bytes(struct pruner *p, struct mp v)
{
    struct buf bytes buf_auto = BUF_INIT;
    if (v.type != MP_STR) return wrong_type(p, "base64 text", v);
    if (!base64_decode_lenient(v.s, &bytes))
        return error_set(p->err, E_INVALID, "%s: the text is not valid base64", prune_path(p));
    /* The bytes are encoded again, because the client's text may contain line breaks. */
    struct buf text buf_auto = BUF_INIT;
    base64_encode(buf_str(&bytes), &text);
    mp_put_str(p->out, buf_str(&text));
    return 0;
}

static int prune_scalar(struct pruner *p, enum scalar scalar, struct mp v)
{
    switch (scalar) {
    case SCALAR_STRING:
        if (v.type != MP_STR) return wrong_type(p, "a string", v);
        break;
    case SCALAR_BOOL:
        if (v.type != MP_BOOL) return wrong_type(p, "a boolean", v);
        break;
    case SCALAR_INT32:
        return prune_integer(p, v, INT32_MIN, INT32_MAX);
    case SCALAR_INT64:
        return prune_integer(p, v, INT64_MIN, INT64_MAX);
    case SCALAR_DOUBLE:
        return prune_number(p, v);
    case SCALAR_INT_OR_STRING:
        if (v.type != MP_STR && v.type != MP_INT && v.type != MP_UINT)
            return wrong_type(p, "an integer or a string", v);
        if (v.type != MP_STR) return prune_integer(p, v, INT32_MIN, INT32_MAX);
        break;
    case SCALAR_QUANTITY:
        return prune_quantity(p, v);
    case SCALAR_TIME:
        return prune_time(p, v, false);
    case SCALAR_MICROTIME:
        return prune_time(p, v, true);
    case SCALAR_BYTES:
        return prune_bytes(p, v);
    case SCALAR_ANY:
        if (!prune_read_rest(p, &v)) return prune_damaged(p);
        break;
    case SCALAR_NONE:
        assert(false);
    }
    mp_put(p->out, v);
    return 0;
}

/* A null in a list or map becomes the zero value of the type. */
static void put_zero(struct pruner *p, const struct field *f)
{
    if (f->type)
        mp_put_map(p->out, 0);
    else if (f->scalar == SCALAR_BOOL)
        mp_put_bool(p->out, false);
    else if (f->scalar == SCALAR_INT32 || f->scalar == SCALAR_INT64 || f->scalar == SCALAR_DOUBLE)
        mp_put_int(p->out, 0);
    else
        mp_put_z(p->out, f->scalar == SCALAR_QUANTITY ? "0" : "");
}

static int prune_element(struct pruner *p, const struct field *f, struct mp v)
{
    if (v.type == MP_NIL && f->scalar != SCALAR_ANY) {
        put_zero(p, f);
        return 0;
    }
    return f->type ? prune_object(p, f->type, v) : prune_scalar(p, f->scalar, v);
}

/* Prunes the items of a list or map. */
static int prune_items(struct pruner *p, const struct field *f, uint32_t count)
{
    struct prune_step step = {.outer = p->step, .shape = (enum field_shape)f->shape};
    struct str *key = f->shape == SHAPE_MAP ? &step.key : NULL;
    for (struct mp item; step.index < count; step.index++) {
        if (!prune_read(p, key, &item)) return prune_damaged(p);
        if (key) mp_put_str(p->out, *key);
        p->step = &step;
        int rc = prune_element(p, f, item);
        p->step = step.outer;
        if (rc) return rc;
    }
    return 0;
}

static int prune_list(struct pruner *p, const struct field *f, struct mp v)
{
    if (v.type != MP_ARRAY) return wrong_type(p, "a list", v);
    mp_put_array(p->out, v.count);
    return prune_items(p, f, v.count);
}

static int prune_map(struct pruner *p, const struct field *f, struct mp v)
{
    if (v.type != MP_MAP) return wrong_type(p, "an object", v);
    mp_put_map(p->out, v.count);
    return prune_items(p, f, v.count);
}

static int prune_field(struct pruner *p, const struct field *f, struct mp v)
{
    switch ((enum field_shape)f->shape) {
    case SHAPE_LIST:
        return prune_list(p, f, v);
    case SHAPE_MAP:
        return prune_map(p, f, v);
    case SHAPE_OBJECT:
    case SHAPE_SCALAR:
        break;
    }
    return prune_element(p, f, v);
}

/* Returns whether the value is null, or is one that Kubernetes cannot distinguish from a missing field: an empty list
 * or map, or the zero value of a plain scalar field. */
static bool is_absent(const struct field *f, struct mp v)
{
    if (v.type == MP_NIL) return true;
    if (f->required || f->proto_presence || f->shape == SHAPE_OBJECT) return false;
    if (f->shape != SHAPE_SCALAR)
        return v.type == (f->shape == SHAPE_LIST ? MP_ARRAY : MP_MAP) && !v.count;
    switch ((enum scalar)f->scalar) {
    case SCALAR_STRING:
    case SCALAR_BYTES:
        return v.type == MP_STR && !v.s.n;
    case SCALAR_BOOL:
        return v.type == MP_BOOL && !mp_bool(v, true);
    case SCALAR_INT32:
    case SCALAR_INT64:
    case SCALAR_DOUBLE:
        return v.type == MP_INT && !v.i;
    default:
        return false;
    }
}

static int prune_member(struct pruner *p, const struct type *type, struct mp v, uint32_t *kept)
{
    const struct field *f = type_field(type, p->step->key);
    if (!f && p->unknown) {
        const char *path = prune_path(p);
        causes_add(p->unknown, "FieldValueInvalid", path, "unknown field \"%s\"", path);
    }
    if (!f) return prune_read_rest(p, &v) ? 0 : prune_damaged(p);
    if (is_absent(f, v)) return 0;
    mp_put_str(p->out, p->step->key);
    ++*kept;
    return prune_field(p, f, v);
}

static int prune_object(struct pruner *p, const struct type *type, struct mp v)
{
    if (v.type != MP_MAP) return wrong_type(p, "an object", v);
    uint32_t kept = 0;
    size_t begin = mp_begin(p->out);
    struct prune_step step = {.outer = p->step, .shape = SHAPE_OBJECT};
    for (struct mp member; step.index < v.count; step.index++) {
        if (!prune_read(p, &step.key, &member)) return prune_damaged(p);
        p->step = &step;
        int rc = prune_member(p, type, member, &kept);
        p->step = step.outer;
        if (rc) return rc;
    }
    mp_end_map(p->out, begin, kept);
    return 0;
}

int schema_prune(const struct type *type, struct mp doc, struct buf *out, struct causes *unknown,
                 struct error *err)
{
    struct pruner p = {.in = mp_items(doc).c, .out = out, .unknown = unknown, .err = err};
    size_t before = out->len;
    buf_reserve(out, doc.raw.n);
    int rc = prune_object(&p, type, doc);
    if (rc && out->data) {
        out->len = before;
        out->data[before] = '\0';
    }
    buf_free(&p.path);
    return rc;
}
