#include "history/repair/loss_effect.h"

#include "history/repair/loss.h"
#include "history/repair/loss_objects.h"
#include "store/keyframe/keyframe.h"

/* Returns the index of the first keyframe at or after this entry, or the entry's own if there is none. */
static uint64_t keyframe_index_from(struct store *s, uint64_t index)
{
    struct keyframe *k;
    if (keyframe_find_from(s, index, &k, NULL)) return index;
    index = keyframe_meta(k)->index;
    keyframe_close(k);
    return index;
}

/* Changed objects are found by comparing a replay with the next keyframe. That does not show which lost entry changed
 * an object, so all holes before that keyframe are counted together. */
void loss_effect_find(struct loss_effect *out, struct store *s, struct log_range lost)
{
    struct log_holes holes;
    struct log_range ranges[LOG_HOLES_MAX];
    struct lost_objects known;
    size_t count = 0, crossed = 0;
    *out = (struct loss_effect){0};
    if (!lost.last) return;
    const uint64_t end = keyframe_index_from(s, lost.last);
    store_holes_get(s, &holes);
    for (const struct log_hole *h = holes.items; h < holes.items + holes.count; h++) {
        if (h->entries.last < lost.first || h->entries.first > end) continue;
        ranges[count++] = h->entries;
        crossed += h->entries.first <= lost.last;
    }
    if (!crossed) { /* The hole was repaired or dropped after the replay. */
        ranges[0] = lost;
        count = crossed = 1;
    }
    loss_put_revisions(s, ranges, crossed, &out->what);
    lost_objects_load(&known, s);
    uint64_t objects = lost_objects_list(&known, ranges, count, &out->objects);
    lost_objects_close(&known, s);
    out->is_complete = true;
    for (size_t i = 0; out->is_complete && i < count; i++) {
        const uint64_t revisions = loss_count_revisions(s, ranges[i]);
        out->is_complete = revisions <= objects;
        objects -= revisions;
    }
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
