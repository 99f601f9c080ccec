#include "kube/cel/fields.h"

#include "kube/cel/lexer.h"

#include <stdlib.h>

void cel_fields_add(struct cel_fields *f, struct str key, const struct cel_type *type)
{
    struct buf name buf_auto = BUF_INIT;
    if (!cel_escape(key, &name)) return;
    struct str copy = {arena_text(f->memory, buf_str(&name)), name.len};
    f->items[f->count++] = (struct cel_field){copy, key, type};
    if (cel_is_reserved(key) && !cel_is_keyword(key))
        f->items[f->count++] = (struct cel_field){key, key, type};
}

static int by_name(const void *a, const void *b)
{
    return str_cmp(((const struct cel_field *)a)->name, ((const struct cel_field *)b)->name);
}

void cel_fields_sort(struct cel_fields *f)
{
    if (f->count) qsort(f->items, f->count, sizeof *f->items, by_name);
}
