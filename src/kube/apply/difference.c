#include "kube/apply/difference.h"

#include "proto/codec/json.h"
#include "proto/codec/lookup.h"

#include <ctype.h>

struct difference_walk {
    struct buf path;
    difference_fn *fn;
    void *ctx;
};

static void compare(struct difference_walk *w, struct typed_view v, struct mp before,
                    struct mp after);

static void tell(struct difference_walk *w, struct mp before, struct mp after)
{
    w->fn(w->ctx, &(struct difference){{w->path.data, w->path.len}, before, after});
}

void difference_put_key(struct buf *path, struct str key)
{
    bool plain = key.n > 0;
    for (size_t i = 0; plain && i < key.n; i++)
        plain = isalnum((unsigned char)key.p[i]) || key.p[i] == '-' || key.p[i] == '_';
    if (plain) {
        if (path->len) buf_putc(path, '.');
        buf_append(path, key.p, key.n);
        return;
    }
    buf_putc(path, '[');
    json_write_str(key, path);
    buf_putc(path, ']');
}

static void compare_member(struct difference_walk *w, struct typed_view map, struct str key,
                           struct mp before, struct mp after)
{
    size_t length = w->path.len;
    difference_put_key(&w->path, key);
    compare(w, view_member(map, key), before, after);
    w->path.len = length;
}

static void compare_maps(struct difference_walk *w, struct typed_view v, struct mp before,
                         struct mp after)
{
    struct lookup lookup_auto old = lookup_map(before), new = lookup_map(after);
    for (uint32_t i = 0; i < new.count; i++)
        compare_member(w, v, new.items[i].key, lookup_value(&old, new.items[i].key),
                       new.items[i].value);
    for (uint32_t i = 0; i < old.count; i++)
        if (lookup_find(&new, old.items[i].key) == LOOKUP_NONE)
            compare_member(w, v, old.items[i].key, old.items[i].value, (struct mp){0});
}

void difference_put_element(struct buf *out, struct typed_view list, struct mp element)
{
    struct str keys = str_of(list.field->list_keys ? list.field->list_keys : list.field->merge_key),
               key;
    char before = '[';
    while (str_split(&keys, ',', &key)) {
        struct mp value = mp_get_str(element, key);
        if (value.type == MP_END) continue;
        buf_putc(out, before);
        buf_append(out, key.p, key.n);
        buf_putc(out, '=');
        if (value.type == MP_STR)
            buf_append(out, value.s.p, value.s.n);
        else
            json_write(value, out);
        before = ',';
    }
    buf_puts(out, before == '[' ? "[]" : "]");
}

/* Indexes the elements of a list by the text of their keys. Returns false if two elements have the same keys, so that
 * they cannot be matched. */
static bool index_elements(struct typed_view list, struct mp elements, struct buf *texts,
                           struct lookup *out)
{
    size_t at = 0;
    mp_each(it, elements) {
        difference_put_element(texts, list, it.value);
        buf_putc(texts, '\0');
    }
    mp_each(it, elements) {
        struct str text = str_of(texts->data + at);
        at += text.n + 1;
        if (lookup_find(out, text) != LOOKUP_NONE) return false;
        lookup_add(out, text, it.value);
    }
    return true;
}

static void compare_element(struct difference_walk *w, struct typed_view list, struct str key,
                            struct mp before, struct mp after)
{
    size_t length = w->path.len;
    buf_append(&w->path, key.p, key.n);
    compare(w, view_element(list), before, after);
    w->path.len = length;
}

static void compare_lists(struct difference_walk *w, struct typed_view v, struct mp before,
                          struct mp after)
{
    buf_auto struct buf old_texts = BUF_INIT, new_texts = BUF_INIT;
    struct lookup lookup_auto old = {0}, new = {0};
    if (!index_elements(v, before, &old_texts, &old) ||
        !index_elements(v, after, &new_texts, &new)) {
        tell(w, before, after);
        return;
    }
    for (uint32_t i = 0; i < new.count; i++)
        compare_element(w, v, new.items[i].key, lookup_value(&old, new.items[i].key),
                        new.items[i].value);
    for (uint32_t i = 0; i < old.count; i++)
        if (lookup_find(&new, old.items[i].key) == LOOKUP_NONE)
            compare_element(w, v, old.items[i].key, old.items[i].value, (struct mp){0});
}

static void compare(struct difference_walk *w, struct typed_view v, struct mp before,
                    struct mp after)
{
    bool top = v.depth == 1, was = before.type != MP_END, is = after.type != MP_END;
    if ((was && is && str_eq(before.raw, after.raw)) ||
        (before.type <= MP_NIL && after.type <= MP_NIL))
        return;
    v.kind = view_kind_of_both(v, before, after);
    bool map = v.kind == VIEW_MAP || v.kind == VIEW_STRUCT || v.kind == VIEW_DEDUCED;
    if (map && (top || (was && is)))
        compare_maps(w, v, before, after);
    else if (v.kind == VIEW_LIST && was && is && view_step_kind(v) == STEP_KEY)
        compare_lists(w, v, before, after);
    else if (!was || !is || !mp_same(before, after))
        tell(w, before, after);
}

void difference_each(const struct type *type, struct mp before, struct mp after, difference_fn *fn,
                     void *ctx)
{
    struct difference_walk w = {.fn = fn, .ctx = ctx};
    struct typed_view root = type ? view_root(type) : (struct typed_view){.kind = VIEW_DEDUCED};
    compare_maps(&w, root, before, after);
    buf_free(&w.path);
}
