#include "history/repair/loss_objects.h"

#include "actors/objects/world/world.h"
#include "base/mem.h"
#include "base/trace.h"
#include "proto/log/entry_bases.h"

#include <inttypes.h>
#include <stdio.h>

#define FILE_NAME "lost-objects"
/* This marker is stored in the file, so its wording must not change. */
#define COMPARED "(compared with the next keyframe)"
enum { FILE_MAX = 16 << 20, DAMAGED_ENTRIES_MAX = 10000 };

void lost_objects_load(struct lost_objects *l, struct store *s)
{
    *l = (struct lost_objects){0};
    if (store_text_get(s, FILE_NAME, &l->lines, NULL)) buf_clear(&l->lines);
}

void lost_objects_close(struct lost_objects *l, struct store *s)
{
    struct error err = {0};
    if (l->is_changed && store_text_set(s, FILE_NAME, buf_str(&l->lines), &err))
        trace_warn("repair", "cannot save the list of lost objects: %s", err.text);
    buf_free(&l->lines);
}

/* Damaged bytes can be anything, and must neither break a line nor reach a terminal. */
static void put_printable(struct buf *out, struct str text)
{
    for (size_t i = 0; i < text.n; i++)
        buf_append(out, text.p[i] >= ' ' && text.p[i] <= '~' ? &text.p[i] : "?", 1);
}

void lost_objects_add(struct lost_objects *l, uint64_t index, const struct kind *kind,
                      struct str ns, struct str name)
{
    if (l->lines.len > FILE_MAX) return;
    buf_printf(&l->lines, "%" PRIu64 " ", index);
    put_printable(&l->lines, str_of(kind->key));
    buf_puts(&l->lines, " ");
    put_printable(&l->lines, ns);
    if (ns.n) buf_puts(&l->lines, "/");
    put_printable(&l->lines, name);
    buf_puts(&l->lines, "\n");
    l->is_changed = true;
}

struct naming {
    struct lost_objects *objects;
    uint64_t index;
    struct world *before;
};

static bool event_fits(struct world *w, const struct event *e)
{
    if (e->type == EVENT_CREATED)
        return !e->ns.n || world_get(w, kind_namespace, NULL, e->ns) != NULL;
    istr ns = e->ns.n ? istr_find(e->ns) : NULL;
    return (ns || !e->ns.n) && world_get(w, e->kind, ns, e->name) != NULL;
}

static bool name_event(void *ctx, const struct txn *txn, uint64_t revision,
                       const struct event *head)
{
    const struct naming *n = ctx;
    (void)txn, (void)revision;
    if (event_changes_object(head->type) && (!n->before || event_fits(n->before, head)))
        lost_objects_add(n->objects, n->index, head->kind, head->ns, head->name);
    return false;
}

void lost_objects_add_damaged(struct lost_objects *l, struct store *s, struct log_range entries,
                              struct world *before)
{
    for (uint64_t i = entries.first; i <= entries.last && i - entries.first < DAMAGED_ENTRIES_MAX;
         i++) {
        buf_auto struct buf bytes = BUF_INIT;
        struct naming n = {l, i, before};
        if (store_read_damaged(s, i, &bytes))
            (void)entry_find_with(buf_str(&bytes), &deltas_as_empty, name_event, NULL, &n, NULL);
    }
}

void lost_objects_mark_compared(struct lost_objects *l, uint64_t index)
{
    buf_printf(&l->lines, "%" PRIu64 " " COMPARED "\n", index);
    l->is_changed = true;
}

static bool next_line(struct str *rest, uint64_t *index, struct str *object)
{
    for (struct str number; str_split(rest, '\n', object);)
        if (str_split(object, ' ', &number) && str_to_u64(number, index) && object->n) return true;
    return false;
}

bool lost_objects_are_compared(const struct lost_objects *l, uint64_t index)
{
    uint64_t at;
    for (struct str rest = buf_str(&l->lines), object; next_line(&rest, &at, &object);)
        if (at == index && str_is(object, COMPARED)) return true;
    return false;
}

static int object_order(const void *a, const void *b)
{
    const struct str *x = a, *y = b;
    int order = memcmp(x->p, y->p, x->n < y->n ? x->n : y->n);
    return order ? order : (x->n > y->n) - (x->n < y->n);
}

size_t lost_objects_list(const struct lost_objects *l, const struct log_range *holes, size_t count,
                         struct buf *out)
{
    mem_auto struct str *found = NULL;
    size_t n = 0, cap = 0, distinct = 0;
    uint64_t at;
    for (struct str rest = buf_str(&l->lines), object; next_line(&rest, &at, &object);)
        for (size_t i = 0; i < count; i++) {
            if (at < holes[i].first || at > holes[i].last || str_is(object, COMPARED)) continue;
            mem_grow(found, n, cap, 16);
            found[n++] = object;
        }
    if (n) qsort(found, n, sizeof *found, object_order);
    for (size_t i = 0; i < n; i++) {
        if (i && str_eq(found[i], found[i - 1])) continue;
        put_printable(out, found[i]);
        buf_puts(out, "\n");
        distinct++;
    }
    return distinct;
}
