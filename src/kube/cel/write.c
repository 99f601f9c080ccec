#include "kube/cel/write.h"

#include "kube/cel/container.h"
#include "kube/cel/text.h"
#include "proto/codec/base64.h"

#include <math.h>

struct writer {
    struct cel_run *run;
    struct buf *out;
    size_t end;
    struct error *err;
};

static int write_value(struct writer *w, struct cel_value v, unsigned depth);

static int write_items(struct writer *w, struct cel_value v, unsigned depth)
{
    size_t mark = mp_begin(w->out);
    uint32_t count = 0;
    int rc = 0;
    for (struct cel_iter it = cel_items(v); !rc && cel_next(w->run, &it); count++) {
        if (v.kind != CEL_LIST && it.key.kind != CEL_STRING)
            return error_set(w->err, E_INVALID, "a key must be a string, not %s",
                             cel_kind_name(it.key.kind));
        if (v.kind != CEL_LIST) mp_put_str(w->out, it.key.s);
        rc = write_value(w, it.value, depth + 1);
    }
    if (w->run->stopped) return error_set(w->err, E_TOOBIG, "%s", w->run->stopped);
    if (v.kind == CEL_LIST)
        mp_end_array(w->out, mark, count);
    else
        mp_end_map(w->out, mark, count);
    return rc;
}

static int write_text(struct writer *w, struct cel_value v)
{
    struct buf text buf_auto = BUF_INIT;
    if (v.kind == CEL_BYTES)
        base64_encode(v.s, &text);
    else if (!cel_text_of(v, &text))
        return error_set(w->err, E_INVALID, "a value of type %s cannot be represented in JSON",
                         cel_kind_name(v.kind));
    mp_put_str(w->out, buf_str(&text));
    return 0;
}

static int write_value(struct writer *w, struct cel_value v, unsigned depth)
{
    if (w->out->len > w->end || depth > MP_DEPTH_MAX)
        return error_set(w->err, E_TOOBIG, "the result is too large");
    switch (v.kind) {
    case CEL_NULL:
        mp_put_nil(w->out);
        return 0;
    case CEL_BOOL:
        mp_put_bool(w->out, v.b);
        return 0;
    case CEL_INT:
        mp_put_int(w->out, v.i);
        return 0;
    case CEL_UINT:
        mp_put_uint(w->out, v.u);
        return 0;
    case CEL_DOUBLE:
        if (!isfinite(v.d))
            return error_set(w->err, E_INVALID, "NaN and infinity cannot be represented in JSON");
        mp_put_double(w->out, v.d);
        return 0;
    case CEL_STRING:
        mp_put_str(w->out, v.s);
        return 0;
    case CEL_LIST:
    case CEL_MAP:
    case CEL_OBJECT:
        return write_items(w, v, depth);
    case CEL_ERROR:
        return error_set(w->err, E_INVALID, "%.*s", STR_ARGS(v.s));
    default:
        return write_text(w, v);
    }
}

int cel_write(struct cel_run *run, struct cel_value v, struct buf *out, struct error *err)
{
    struct writer w = {run, out, out->len + CEL_WRITE_MAX, err};
    return write_value(&w, v, 0);
}
