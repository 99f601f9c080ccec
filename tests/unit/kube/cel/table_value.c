#include "base/mem.h"
#include "kube/cel/equality.h"
#include "kube/cel/text.h"
#include "kube/cel/time.h"
#include "proto/codec/json.h"
#include "table.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

struct mp table_json(struct arena *memory, struct str text)
{
    struct buf doc buf_auto = BUF_INIT;
    struct error err = {0};
    if (!text.n) return (struct mp){0};
    if (json_parse(text.p, text.n, &doc, &err)) {
        fprintf(stderr, "bad JSON in the table: %.*s: %s\n", (int)text.n, text.p, err.text);
        exit(2);
    }
    return mp_read(arena_text(memory, (struct str){doc.data, doc.len}), doc.len);
}

static struct str hex(struct cel_run *run, struct str digits)
{
    char *bytes = arena_alloc(run->memory, digits.n / 2 + 1);
    for (size_t i = 0; i + 1 < digits.n; i += 2) {
        char pair[3] = {digits.p[i], digits.p[i + 1]};
        bytes[i / 2] = (char)strtol(pair, NULL, 16);
    }
    return (struct str){bytes, digits.n / 2};
}

static struct cel_value container(struct cel_run *run, struct mp list, bool map)
{
    struct cel_builder all = {0};
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it);) {
        if (map) cel_add(run, &all, table_value(run, mp_at(it.value, 0)));
        cel_add(run, &all, table_value(run, map ? mp_at(it.value, 1) : it.value));
    }
    return map ? cel_map(run, all.items, all.count / 2, false) : cel_list(all.items, all.count);
}

struct cel_value table_value(struct cel_run *run, struct mp typed)
{
    struct mp_iter it = mp_items(typed);
    struct cel_value v = cel_null();
    if (!mp_iter_next(&it)) return v;
    struct str kind = it.key, text = mp_str(it.value);
    const char *z = arena_text(run->memory, text);
    if (str_is(kind, "bool")) return cel_bool(it.value.b);
    if (str_is(kind, "int")) return cel_int(strtoll(z, NULL, 10));
    if (str_is(kind, "uint")) return cel_uint(strtoull(z, NULL, 10));
    if (str_is(kind, "double")) return cel_double(strtod(z, NULL));
    if (str_is(kind, "string")) return cel_string(text);
    if (str_is(kind, "bytes")) return cel_bytes(hex(run, text));
    if (str_is(kind, "list") || str_is(kind, "map"))
        return container(run, it.value, str_is(kind, "map"));
    if (str_is(kind, "timestamp")) (void)cel_time_parse(text, &v);
    if (str_is(kind, "duration")) (void)cel_duration_parse(text, &v);
    if (str_is(kind, "type")) {
        v.kind = CEL_TYPE;
        v.type = cel_type_of(cel_kind_named(text));
    }
    return v;
}

void table_show(struct cel_value v, struct buf *out)
{
    buf_puts(out, cel_kind_name(v.kind));
    buf_putc(out, ' ');
    if (v.kind == CEL_ERROR) buf_append(out, v.s.p, v.s.n);
    if (v.kind == CEL_TYPE) buf_puts(out, cel_kind_name(v.type->kind));
    (void)cel_text_of(v, out);
}

void table_compare(struct cel_run *run, struct cel_value found, struct str expected,
                   struct buf *wrong)
{
    struct cel_value want = table_value(run, table_json(run->memory, expected));
    bool both_nan =
        found.kind == CEL_DOUBLE && want.kind == CEL_DOUBLE && isnan(found.d) && isnan(want.d);
    bool mapping = cel_is_mapping(found) && cel_is_mapping(want);
    if (both_nan || ((found.kind == want.kind || mapping) && cel_equal(run, found, want))) return;
    buf_puts(wrong, "gives ");
    table_show(found, wrong);
    buf_printf(wrong, ", not %.*s", (int)expected.n, expected.p);
}

const struct cel_type *table_type(struct arena *memory, struct str *text)
{
    size_t n = 0;
    while (n < text->n && !strchr("(), ", text->p[n])) n++;
    enum cel_kind kind = cel_kind_named((struct str){text->p, n});
    *text = (struct str){text->p + n, text->n - n};
    if (!text->n || text->p[0] != '(') return cel_type_of(kind);
    *text = (struct str){text->p + 1, text->n - 1};
    const struct cel_type *key = NULL, *item = table_type(memory, text);
    if (text->p[0] == ',') {
        *text = (struct str){text->p + 2, text->n - 2};
        key = item;
        item = table_type(memory, text);
    }
    *text = (struct str){text->p + 1, text->n - 1};
    return key ? cel_type_map(memory, key, item) : cel_type_with(memory, kind, item);
}
