#include "history/versions/members.h"

#include "base/arena.h"
#include "base/mem.h"
#include "kube/apply/difference.h"
#include "proto/codec/json.h"

struct typed_view members_root(const struct type *type)
{
    return type ? view_root(type) : (struct typed_view){.kind = VIEW_DEDUCED};
}

enum members_shape members_shape(struct typed_view v, struct mp value)
{
    enum view_kind kind = view_kind_of(v, value);
    return kind == VIEW_LEAF ? MEMBERS_NONE : kind == VIEW_LIST ? MEMBERS_OF_LIST : MEMBERS_OF_MAP;
}

static void put_step(struct typed_view list, struct mp element, struct buf *out)
{
    if (view_step_kind(list) == STEP_KEY) {
        difference_put_element(out, list, element);
        return;
    }
    buf_putc(out, '[');
    json_write(element, out);
    buf_putc(out, ']');
}

static void add_elements(struct members *m, struct typed_view list, struct mp elements)
{
    buf_auto struct buf step = BUF_INIT;
    mem_auto unsigned *repeats = mem_zalloc((elements.count + 1) * sizeof *repeats);
    m->steps = arena_new();
    for (struct mp_iter it = mp_items(elements); mp_iter_next(&it); buf_clear(&step)) {
        put_step(list, it.value, &step);
        uint32_t first = lookup_find(&m->all, buf_str(&step));
        if (first != LOOKUP_NONE) buf_printf(&step, "#%u", ++repeats[first] + 1);
        lookup_add(&m->all, (struct str){arena_text(m->steps, buf_str(&step)), step.len}, it.value);
    }
}

struct members members_of(struct typed_view v, struct mp value)
{
    struct members m = {0};
    enum members_shape shape = members_shape(v, value);
    if (shape == MEMBERS_OF_MAP) m.all = lookup_map(value);
    if (shape == MEMBERS_OF_LIST) add_elements(&m, v, value);
    return m;
}

void members_free(struct members *m)
{
    lookup_free(&m->all);
    arena_free(m->steps);
}

struct typed_view members_enter(struct typed_view v, enum members_shape shape, struct str key,
                                struct buf *path)
{
    if (shape == MEMBERS_OF_MAP) {
        difference_put_key(path, key);
        return view_member(v, key);
    }
    buf_append(path, key.p, key.n);
    return view_element(v);
}

bool values_same(struct mp a, struct mp b)
{
    if (a.type == MP_END || b.type == MP_END) return a.type == b.type;
    return str_eq(a.raw, b.raw) || mp_same(a, b);
}

bool value_mentions(struct mp value, struct str text)
{
    mp_each(it, value)
        if (value_mentions(it.value, text)) return true;
    return value.type == MP_STR && str_eq(value.s, text);
}
