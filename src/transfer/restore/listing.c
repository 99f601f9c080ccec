#include "transfer/restore/listing.h"

#include "base/arena.h"
#include "proto/record/record.h"

struct listed_object {
    struct mp value;
};

/* Writes the item with its apiVersion and kind, which the items of a list omit. */
static void put_whole(const struct api_type *t, struct mp item, struct buf *out)
{
    record_write(out, RECORD(FIELD_TEXT("apiVersion", t->api_version), FIELD_TEXT("kind", t->kind),
                             FIELD_OTHERS(item)));
}

static void listing_take(void *ctx, struct mp object)
{
    struct listing *l = ctx;
    if (!l->memory) l->memory = arena_new();
    struct listed_object *o = arena_new_of(l->memory, struct listed_object);
    o->value = mp_read(arena_text(l->memory, object.raw), object.raw.n);
    struct str name = mp_str(mp_path(o->value, "metadata.name"));
    map_put(&l->by_name, name.p, name.n, o);
}

int listing_fetch(struct listing *l, struct past_cli *past, const char *prefix,
                  const struct api_type *t, const char *ns, struct error *err)
{
    return listing_each(past, prefix, t, ns, listing_take, l, err);
}

int listing_each(struct past_cli *past, const char *prefix, const struct api_type *t,
                 const char *ns, void (*fn)(void *ctx, struct mp object), void *ctx,
                 struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    buf_auto struct buf next = BUF_INIT;
    do {
        buf_auto struct buf path = BUF_INIT;
        buf_puts(&path, prefix);
        type_path(t, ns, NULL, &path);
        session_put_param(&path, "limit", "500");
        if (next.len) session_put_param(&path, "continue", next.data);
        int rc = past_cli_ask(past, path.data, &answer, err);
        if (rc) return rc;
        struct mp list = mp_read_buf(&answer.packed);
        struct str more = mp_str(mp_path(list, "metadata.continue"));
        buf_clear(&next);
        buf_append(&next, more.p ? more.p : "", more.n);
        for (struct mp_iter it = mp_items(mp_get(list, "items")); mp_iter_next(&it);) {
            buf_auto struct buf whole = BUF_INIT;
            put_whole(t, it.value, &whole);
            fn(ctx, mp_read_buf(&whole));
        }
    } while (next.len);
    return 0;
}

struct mp listing_get(const struct listing *l, struct str name)
{
    const struct listed_object *o = map_get(&l->by_name, name.p, name.n);
    return o ? o->value : (struct mp){0};
}

bool listing_next(const struct listing *l, size_t *i, struct mp *out)
{
    const struct listed_object *o = map_next(&l->by_name, i);
    if (o) *out = o->value;
    return o != NULL;
}

void listing_free(struct listing *l)
{
    map_free(&l->by_name);
    if (l->memory) arena_free(l->memory);
    *l = (struct listing){0};
}
