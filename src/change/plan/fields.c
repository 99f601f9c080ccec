/* Lists the fields that a step changes. */
#include "change/plan/planner.h"

#include "kube/apply/difference.h"
#include "kube/manifest/noise.h"

struct field_walk {
    struct planner *planner;
    struct changed_field **end;
    struct buf path;
    /* While a whole element of a list is added or removed, these are the offsets of its subscript in the path. */
    size_t subscript, after_subscript;
    struct map added; /* The values in added elements, by their path without that subscript. */
};

/* A port or a variable whose key changes looks like one element that is removed and another that is added. What the two
 * have in common has not changed. Returns whether this value was such a one. */
static bool fields_pair(struct field_walk *w, struct changed_field *f)
{
    buf_auto struct buf key = BUF_INIT;
    buf_printf(&key, "%.*s%s=", (int)w->subscript, f->path, f->path + w->after_subscript);
    mp_put(&key, f->after.type ? f->after : f->before);
    struct changed_field *added = map_get(&w->added, key.data, key.len);
    if (f->after.type)
        map_put(&w->added, arena_text(w->planner->memory, buf_str(&key)), key.len, f);
    else if (added)
        added->before = added->after;
    return added && !f->after.type;
}

/* A difference may be a whole list or map, but a line belongs to one value. */
static void fields_add_leaves(struct field_walk *w, struct mp before, struct mp after)
{
    size_t length = w->path.len;
    struct mp shape = after.type ? after : before;
    if (mp_same(before, after) ||
        field_is_noise(&(struct difference){buf_str(&w->path), before, after}))
        return;
    if ((shape.type != MP_MAP && shape.type != MP_ARRAY) || !shape.count ||
        (before.type && before.type != shape.type)) {
        struct changed_field *f = arena_new_of(w->planner->memory, struct changed_field);
        *f = (struct changed_field){arena_text(w->planner->memory, buf_str(&w->path)), before,
                                    after, NULL};
        if (w->subscript && fields_pair(w, f)) return;
        *w->end = f;
        w->end = &f->next;
        return;
    }
    struct mp_iter old = mp_items(before), new = mp_items(after);
    for (unsigned i = 0; old.left || new.left; i++, w->path.len = length) {
        bool is_new = mp_iter_next(&new),
             is_old = (shape.type == MP_ARRAY || !is_new) && mp_iter_next(&old);
        if (shape.type == MP_ARRAY) {
            buf_printf(&w->path, "[%u]", i);
            fields_add_leaves(w, is_old ? old.value : (struct mp){0},
                              is_new ? new.value : (struct mp){0});
        } else if (is_new || !mp_get_str(after, old.key).type) {
            difference_put_key(&w->path, is_new ? new.key : old.key);
            fields_add_leaves(w, is_new ? mp_get_str(before, new.key) : old.value,
                              is_new ? new.value : (struct mp){0});
        }
    }
}

static void fields_see_difference(void *walk, const struct difference *d)
{
    struct field_walk *w = walk;
    buf_clear(&w->path);
    buf_append(&w->path, d->path.p, d->path.n);
    bool is_element =
        (!d->before.type || !d->after.type) && str_ends(d->path, "]") && !str_ends(d->path, "\"]");
    const char *bracket = is_element ? memrchr(d->path.p, '[', d->path.n) : NULL;
    w->subscript = bracket ? (size_t)(bracket - d->path.p) : 0;
    w->after_subscript = d->path.n;
    fields_add_leaves(w, d->before, d->after);
}

void fields_list(struct planner *p, struct plan_step *s, struct mp before, struct mp after)
{
    struct field_walk w = {p, &s->fields, .path = BUF_INIT};
    difference_each(s->key.kind->custom ? NULL : s->key.kind->versions[0].type, before, after,
                    fields_see_difference, &w);
    for (struct changed_field **f = &s->fields; *f;)
        if (mp_same((*f)->before, (*f)->after))
            *f = (*f)->next;
        else
            f = &(*f)->next;
    map_free(&w.added);
    buf_free(&w.path);
}
