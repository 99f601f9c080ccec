#include "history/repair/loss_effect.h"

#include "history/repair/loss.h"
#include "history/repair/loss_objects.h"

void loss_effect_find(struct loss_effect *out, struct store *s, struct log_range lost)
{
    struct log_holes holes;
    struct log_range ranges[LOG_HOLES_MAX];
    struct lost_objects known;
    size_t count = 0;
    *out = (struct loss_effect){0};
    if (!lost.last) return;
    store_holes_get(s, &holes);
    for (const struct log_hole *h = holes.items; h < holes.items + holes.count; h++)
        if (h->entries.last >= lost.first && h->entries.first <= lost.last)
            ranges[count++] = h->entries;
    if (!count) ranges[count++] = lost; /* The hole was repaired or dropped after the replay. */
    loss_put_revisions(s, ranges, count, &out->what);
    lost_objects_load(&known, s);
    out->is_complete = true;
    for (size_t i = 0; i < count; i++) {
        buf_auto struct buf lines = BUF_INIT;
        out->is_complete &=
            lost_objects_list(&known, &ranges[i], 1, &lines) >= loss_count_revisions(s, ranges[i]);
    }
    lost_objects_list(&known, ranges, count, &out->objects);
    lost_objects_close(&known, s);
}

void loss_effect_free(struct loss_effect *e)
{
    buf_free(&e->what);
    buf_free(&e->objects);
}

static bool scope_part_matches(const char *wanted, struct str text)
{
    return !*wanted || str_is(text, wanted);
}

/* `line` is "RESOURCE NAMESPACE/NAME" or "RESOURCE NAME". */
static bool scope_has_object(const struct state_scope *scope, struct str line)
{
    struct str kind = {0}, ns = {0};
    (void)str_split(&line, ' ', &kind);
    if (line.n && memchr(line.p, '/', line.n)) (void)str_split(&line, '/', &ns);
    return scope_part_matches(scope->kind, kind) && scope_part_matches(scope->ns, ns) &&
           scope_part_matches(scope->name, line);
}

/* Returns the number of objects in the scope, and appends the first few to `out` unless that is NULL. */
static size_t list_in_scope(const struct loss_effect *e, const struct state_scope *scope,
                            struct buf *out)
{
    enum { SHOWN = 2 };
    size_t count = 0;
    for (struct str rest = buf_str(&e->objects), line; str_split(&rest, '\n', &line);) {
        if (!line.n || !scope_has_object(scope, line)) continue;
        if (out && count < SHOWN) buf_printf(out, "%s%.*s", count ? ", " : "", STR_ARGS(line));
        count++;
    }
    if (out && count > SHOWN) buf_printf(out, " and %zu more", count - SHOWN);
    return count;
}

bool loss_effect_touches(const struct loss_effect *e, const struct state_scope *scope)
{
    return list_in_scope(e, scope, NULL) > 0;
}

void loss_effect_put_warning(const struct loss_effect *e, const struct state_scope *scope,
                             struct buf *out)
{
    buf_auto struct buf names = BUF_INIT;
    const size_t count = list_in_scope(e, scope, &names);
    if (!e->what.len || (!count && e->is_complete)) return;
    buf_printf(out, "this result may lack changes, because %s", e->what.data);
    if (count && *scope->kind) buf_printf(out, ", with changes of %s", names.data);
}
