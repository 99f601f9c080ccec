/* Lists the fields that a step changes. */
#include "change/plan/planner.h"

#include "kube/apply/difference.h"
#include "kube/manifest/noise.h"

struct field_walk {
    struct planner *planner;
    struct changed_field **end;
    struct buf path;
};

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
        struct changed_field *f = *w->end = arena_new_of(w->planner->memory, struct changed_field);
        *f = (struct changed_field){arena_text(w->planner->memory, buf_str(&w->path)), before,
                                    after, NULL};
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
    fields_add_leaves(w, d->before, d->after);
}

void fields_list(struct planner *p, struct plan_step *s, struct mp before, struct mp after)
{
    struct field_walk w = {p, &s->fields, BUF_INIT};
    difference_each(s->key.kind->custom ? NULL : s->key.kind->versions[0].type, before, after,
                    fields_see_difference, &w);
    buf_free(&w.path);
}
