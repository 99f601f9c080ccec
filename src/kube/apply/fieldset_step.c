/* Builds the canonical text of path steps, and formats steps for error messages and for FieldsV1. */
#include "kube/apply/arena_copy.h"
#include "kube/apply/fieldset.h"
#include "proto/codec/json.h"

#include <stdio.h>
#include <stdlib.h>

static int step_field_order(const void *x, const void *y)
{
    const struct step_field *a = x, *b = y;
    return str_cmp(a->name, b->name);
}

struct step step_of_key(struct arena *a, struct step_field *fields, uint32_t count)
{
    buf_auto struct buf text = BUF_INIT;
    if (count > 2 || (count == 2 && step_field_order(fields, fields + 1) > 0))
        qsort(fields, count, sizeof *fields, step_field_order);
    buf_putc(&text, '{');
    for (uint32_t i = 0; i < count; i++) {
        if (i) buf_putc(&text, ',');
        json_write_str(fields[i].name, &text);
        buf_putc(&text, ':');
        json_write(fields[i].value, &text);
    }
    buf_putc(&text, '}');
    return (struct step){STEP_KEY, arena_copy_str(a, buf_str(&text))};
}

struct step step_of_value(struct arena *a, struct mp value)
{
    buf_auto struct buf text = BUF_INIT;
    json_write(value, &text);
    return (struct step){STEP_VALUE, arena_copy_str(a, buf_str(&text))};
}

struct step step_of_index(struct arena *a, uint32_t index)
{
    char text[16];
    int n = snprintf(text, sizeof text, "%u", index);
    return (struct step){STEP_INDEX, arena_copy_str(a, (struct str){text, (size_t)n})};
}

/* Appends the JSON key of a list element in the form [containerPort=80,protocol="TCP"]. */
static void step_format_key(struct str json, struct buf *out)
{
    buf_auto struct buf packed = BUF_INIT;
    bool first = true;
    buf_putc(out, '[');
    if (json_parse(json.p, json.n, &packed, NULL) == 0)
        mp_each(it, mp_read_buf(&packed)) {
            buf_printf(out, "%s%.*s=", first ? "" : ",", STR_ARGS(it.key));
            json_write(it.value, out);
            first = false;
        }
    buf_putc(out, ']');
}

void step_write(struct step step, struct buf *out)
{
    mp_put_str_head(out, step.text.n + 2);
    buf_append(out, (char[]){(char)step.kind, ':'}, 2);
    buf_append(out, step.text.p, step.text.n);
}

void step_format(struct step step, struct buf *out)
{
    switch (step.kind) {
    case STEP_FIELD:
        buf_printf(out, ".%.*s", STR_ARGS(step.text));
        break;
    case STEP_KEY:
        step_format_key(step.text, out);
        break;
    case STEP_VALUE:
        buf_printf(out, "[=%.*s]", STR_ARGS(step.text));
        break;
    case STEP_INDEX:
        buf_printf(out, "[%.*s]", STR_ARGS(step.text));
        break;
    }
}
