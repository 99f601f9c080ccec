/* Reads Kubernetes lists in pages. */
#include "client/session.h"

#include "base/arena.h"
#include "base/map.h"
#include "base/mem.h"
#include "net/http_client/http_client.h"

enum { LIST_PAGE_SIZE = 200, LIST_EXPIRIES_MAX = 10 };

void session_put_param(struct buf *path, const char *name, const char *value)
{
    if (!value) return;
    buf_printf(path, "%c%s=", strchr(path->data, '?') ? '&' : '?', name);
    http_put_escaped(str_of(value), "", path);
}

struct list_progress {
    struct map seen; /* The namespaces and names of the items that were passed on. */
    struct arena *names;
    unsigned expiries;
    bool has_restarted;
};

static bool list_has_objects(struct mp items)
{
    for (struct mp_iter it = mp_items(items); mp_iter_next(&it);)
        if (!mp_str(mp_path(it.value, "metadata.name")).n) return false;
    return items.type == MP_ARRAY || items.type == MP_NIL;
}

static int list_take_page(struct mp items, const struct session_listing *listing,
                          struct list_progress *p, struct error *err)
{
    int rc = 0;
    for (struct mp_iter it = mp_items(items); !rc && mp_iter_next(&it);) {
        struct mp metadata = mp_get(it.value, "metadata");
        mem_auto char *name =
            mem_printf("%.*s/%.*s", STR_ARGS(mp_str(mp_get(metadata, "namespace"))),
                       STR_ARGS(mp_str(mp_get(metadata, "name"))));
        bool was_seen = map_put(&p->seen, arena_text(p->names, str_of(name)), strlen(name), p);
        if (!was_seen || !p->has_restarted) rc = listing->item(listing->ctx, it.value, err);
    }
    return rc;
}

static int list_read_pages(struct session *s, const struct session_call *call,
                           const struct session_listing *listing, struct list_progress *p,
                           struct session_answer *last, struct error *err)
{
    mem_auto char *limit =
        mem_printf("%u", listing->page_size ? listing->page_size : LIST_PAGE_SIZE);
    for (const char *token = NULL;;) {
        buf_auto struct buf path = BUF_INIT;
        struct session_call next = *call;
        buf_puts(&path, call->path);
        session_put_param(&path, "limit", limit);
        session_put_param(&path, "continue", token);
        next.path = path.data;
        int rc = session_fetch(s, &next, last, err);
        struct mp page = mp_read_buf(&last->packed), items = mp_get(page, "items");
        struct str rest = mp_str(mp_path(page, "metadata.continue"));
        /* The response to an expired token may have another, which continues in the current state. Otherwise the list
         * starts over. */
        if (token && last->status == 410 && p->expiries++ < LIST_EXPIRIES_MAX) {
            p->has_restarted |= !rest.n;
            token = rest.n ? arena_text(p->names, rest) : NULL;
            continue;
        }
        if (rc) return rc;
        if (!list_has_objects(items))
            return error_set(err, E_INVALID, "the response of %s for %s is not a list of objects",
                             session_server(s), call->path);
        rc = list_take_page(items, listing, p, err);
        if (rc || !rest.n) return rc;
        token = arena_text(p->names, rest);
    }
}

int session_list(struct session *s, const struct session_call *call,
                 const struct session_listing *listing, struct session_answer *last,
                 struct error *err)
{
    session_answer_auto struct session_answer unused = {0};
    struct list_progress progress = {.names = arena_new()};
    int rc = list_read_pages(s, call, listing, &progress, last ? last : &unused, err);
    map_free(&progress.seen);
    arena_free(progress.names);
    return rc;
}
