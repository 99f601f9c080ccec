#include "kube/admission/pod_security/violation.h"

#include "base/compare.h"
#include "base/mem.h"

#include <stdlib.h>

void texts_free(struct texts *t)
{
    mem_free(t->items);
    arena_free(t->memory);
}

void texts_add(struct texts *t, struct str text)
{
    mem_grow(t->items, t->count, t->cap, 4);
    t->items[t->count++] = text;
}

void texts_add_copy(struct texts *t, struct str text)
{
    if (!t->memory) t->memory = arena_new();
    texts_add(t, (struct str){arena_text(t->memory, text), text.n});
}

void texts_sort(struct texts *t)
{
    size_t kept = 0;
    if (t->count) qsort(t->items, t->count, sizeof *t->items, compare_strs);
    for (size_t i = 0; i < t->count; i++)
        if (!kept || !str_eq(t->items[kept - 1], t->items[i])) t->items[kept++] = t->items[i];
    t->count = kept;
}

void texts_put(const struct texts *t, struct buf *out)
{
    for (size_t i = 0; i < t->count; i++)
        buf_printf(out, "%s\"%.*s\"", i ? ", " : "", STR_ARGS(t->items[i]));
}

void texts_join(const struct texts *t, struct buf *out)
{
    for (size_t i = 0; i < t->count; i++)
        buf_printf(out, "%s%.*s", i ? ", " : "", STR_ARGS(t->items[i]));
}

void texts_put_containers(const struct texts *names, struct buf *out)
{
    buf_puts(out, plural(names->count, "container ", "containers "));
    texts_put(names, out);
}

void texts_put_setters(bool pod, const struct texts *names, struct buf *out)
{
    if (pod) buf_puts(out, "pod");
    if (pod && names->count) buf_puts(out, " and ");
    if (names->count) texts_put_containers(names, out);
}
