/* Reports schema violations with the same messages as Kubernetes' validator. */
#include "kube/validation/structural_internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

const char *json_type_name(struct mp v)
{
    static const char *const names[] = {
        [MP_END] = "null",     [MP_NIL] = "null",      [MP_BOOL] = "boolean", [MP_INT] = "integer",
        [MP_UINT] = "integer", [MP_DOUBLE] = "number", [MP_STR] = "string",   [MP_BIN] = "string",
        [MP_ARRAY] = "array",  [MP_MAP] = "object",
    };
    return names[v.type];
}

/* Uses the fewest digits that identify the number exactly, and an exponent where Go's %v would use one. */
void put_go_number(double d, struct buf *out)
{
    char text[40];
    int digits = 0;
    do snprintf(text, sizeof text, "%.*e", digits, d);
    while (strtod(text, NULL) != d && ++digits < 17);
    const char *e = strchr(text, 'e');
    long exponent = e ? strtol(e + 1, NULL, 10) : 0;
    if (!e || exponent < -4 || exponent >= 6)
        buf_puts(out, text);
    else
        buf_printf(out, "%.*f", digits > exponent ? digits - (int)exponent : 0, d);
}

static void put_value(const struct structural_walk *w, struct mp v, struct buf *out)
{
    if (v.type == MP_DOUBLE)
        put_go_number(v.d, out);
    else
        causes_put_value(w->causes, v, out);
}

static const char *report_path(const struct structural_walk *w)
{
    return w->path.len ? w->path.data : "";
}

static const char *body_path(const struct structural_walk *w)
{
    if (w->path.len <= w->base_len) return "";
    const char *rest = w->path.data + w->base_len;
    return w->base_len && *rest == '.' ? rest + 1 : rest;
}

void report_invalid(struct structural_walk *w, struct mp value, const char *format, ...)
{
    buf_auto struct buf shown = BUF_INIT, what = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&what, format, args);
    va_end(args);
    put_value(w, value, &shown);
    causes_add(w->causes, "FieldValueInvalid", report_path(w), "Invalid value: %s: %s in body %s",
               shown.data, body_path(w), what.data);
}

void report_too_few(struct structural_walk *w, uint32_t count, int64_t least, const char *what)
{
    causes_add(w->causes, "FieldValueInvalid", report_path(w),
               "Invalid value: %" PRIu32 ": %s in body should have at least %" PRId64 " %s", count,
               body_path(w), least, what);
}

void report_too_many(struct structural_walk *w, uint32_t count, int64_t most)
{
    causes_add(w->causes, "FieldValueTooMany", report_path(w),
               "Too many: %" PRIu32 ": must have at most %" PRId64 " %s", count, most,
               most == 1 ? "item" : "items");
}

void report_too_long(struct structural_walk *w, int64_t most)
{
    causes_add(w->causes, "FieldValueTooLong", report_path(w),
               "Too long: may not be more than %" PRId64 " %s", most, most == 1 ? "byte" : "bytes");
}

void report_wrong_type(struct structural_walk *w, const char *wanted, struct mp value)
{
    const char *got = json_type_name(value);
    causes_add(w->causes, "FieldValueTypeInvalid", report_path(w),
               "Invalid value: \"%s\": %s in body must be of type %s: \"%s\"", got, body_path(w),
               wanted, got);
}

void report_wrong_format(struct structural_walk *w, const char *format, struct mp value)
{
    buf_auto struct buf shown = BUF_INIT;
    put_value(w, value, &shown);
    causes_add(w->causes, "FieldValueTypeInvalid", report_path(w),
               "Invalid value: %s: %s in body must be of type %s: %s", shown.data, body_path(w),
               format, shown.data);
}

void report_out_of_range(struct structural_walk *w, const char *type, const char *format)
{
    causes_add(w->causes, "FieldValueInvalid", "<nil>",
               "Invalid value: \"\": Checked value must be of type %s with format %s in %s", type,
               format, body_path(w));
}

void report_forbidden_property(struct structural_walk *w, struct str name)
{
    buf_auto struct buf shown = BUF_INIT;
    causes_put_text(name, &shown);
    causes_add(w->causes, "FieldValueInvalid", report_path(w),
               "Invalid value: %s: %s.%.*s in body is a forbidden property", shown.data,
               body_path(w), STR_ARGS(name));
}

void report_required(struct structural_walk *w, struct str field)
{
    size_t mark = path_field(&w->path, field);
    causes_add(w->causes, "FieldValueRequired", report_path(w), "Required value");
    path_cut(&w->path, mark);
}

void report_unsupported(struct structural_walk *w, struct mp value, struct mp choices)
{
    buf_auto struct buf shown = BUF_INIT, list = BUF_INIT;
    put_value(w, value, &shown);
    mp_each(it, choices) {
        buf_puts(&list, list.len ? ", " : "");
        if (it.value.type != MP_STR) buf_putc(&list, '"');
        causes_put_value(w->causes, it.value, &list);
        if (it.value.type != MP_STR) buf_putc(&list, '"');
    }
    causes_add(w->causes, "FieldValueNotSupported", report_path(w),
               "Unsupported value: %s: supported values: %s", shown.data, list.data);
}

void report_duplicate(struct structural_walk *w, struct mp value)
{
    buf_auto struct buf shown = BUF_INIT;
    put_value(w, value, &shown);
    causes_add(w->causes, "FieldValueDuplicate", report_path(w), "Duplicate value: %s", shown.data);
}

/* For anyOf and similar keywords, Kubernetes puts the path in the message instead of in the cause's field. */
void report_subschemas(struct structural_walk *w, const char *format, ...)
{
    buf_auto struct buf what = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&what, format, args);
    va_end(args);
    causes_add(w->causes, "FieldValueInvalid", "<nil>", "Invalid value: \"\": \"%s\" %s",
               body_path(w), what.data);
}
