#include "bench/run/leftovers.h"

#include "base/clock.h"

enum { LEFTOVERS_STALL_MS = 120000, LEFTOVERS_POLL_MS = 50 };

/* One page of a collection's labeled objects. */
struct leftovers {
    const char *collection, *selector;
    struct buf page;
    struct mp *items;
    size_t count;
    bool awaits_namespaces;
    bool finalize; /* No controller is removing the terminating namespaces. */
};

static bool leftover_is_terminating(struct mp object)
{
    return mp_is(mp_path(object, "status.phase"), "Terminating");
}

static int leftovers_list(struct api_client *api, struct leftovers *l)
{
    buf_auto struct buf path = BUF_INIT;
    buf_printf(&path, "%s?limit=2000", l->collection);
    session_put_param(&path, "labelSelector", l->selector);
    int rc = api_fetch(api, path.data, &l->page);
    if (rc) return rc;
    struct mp_iter it = mp_items(mp_get(mp_read_buf(&l->page), "items"));
    l->items = mem_resize(l->items, (it.left + 1ULL) * sizeof *l->items);
    for (l->count = 0; mp_iter_next(&it);)
        if (l->awaits_namespaces || !leftover_is_terminating(it.value))
            l->items[l->count++] = it.value;
    return 0;
}

static void leftover_next(struct api_task *t)
{
    const struct leftovers *l = t->job->owner;
    struct mp object = l->items[t->index], metadata = mp_get(object, "metadata");
    struct str name = mp_str(mp_get(metadata, "name"));
    if (leftover_is_terminating(object)) {
        if (l->finalize && !mp_path(object, "status.conditions").count)
            namespace_removal_next(t, name, l->selector);
    } else if (!t->stage && str_ends(str_of(l->collection), "/pods")) {
        api_request(t, "DELETE", TOLERATE_MISSING, FIELD_NONE,
                    "/api/v1/namespaces/%.*s/pods/%.*s?gracePeriodSeconds=0",
                    STR_ARGS(mp_str(mp_get(metadata, "namespace"))), STR_ARGS(name));
    } else if (!t->stage) {
        api_request(t, "DELETE", TOLERATE_MISSING | TOLERATE_CONFLICT, FIELD_NONE, "%s/%.*s",
                    l->collection, STR_ARGS(name));
    }
}

/* Deletes page after page until the list is empty. A page that repeats shows that the deletions take time. */
static int leftovers_remove_pages(struct api_client *api, struct leftovers *l, unsigned connections)
{
    buf_auto struct buf first = BUF_INIT;
    uint64_t since_ms = clock_now_ms();
    int rc;
    while (!(rc = leftovers_list(api, l)) && l->count) {
        struct str name = mp_str(mp_path(l->items[0], "metadata.name"));
        bool repeats = str_eq(name, buf_str(&first));
        if (!repeats) since_ms = clock_now_ms();
        uint64_t waited_ms = clock_now_ms() - since_ms;
        if (waited_ms > LEFTOVERS_STALL_MS)
            return api_fail(api, E_TIMEOUT, "%s still lists %.*s; check its finalizers",
                            l->collection, STR_ARGS(name));
        buf_clear(&first);
        buf_append(&first, name.p, name.n);
        l->finalize |= waited_ms > NAMESPACE_CONTROLLER_S * 1000;
        struct api_job job = {
            .next = leftover_next, .owner = l, .count = l->count, .parallel = connections};
        rc = api_job_run(api, &job);
        if (!rc && repeats) rc = api_pause(api, (LEFTOVERS_POLL_MS + (double)waited_ms / 10) / 1e3);
        if (rc) break;
    }
    return rc;
}

int leftovers_remove(struct api_client *api, const char *collection, const char *selector,
                     unsigned connections, bool await_namespaces)
{
    struct leftovers l = {
        .collection = collection, .selector = selector, .awaits_namespaces = await_namespaces};
    int rc = leftovers_remove_pages(api, &l, connections);
    buf_free(&l.page);
    mem_free(l.items);
    return rc;
}

void namespace_removal_next(struct api_task *t, struct str name, const char *label)
{
    /* Without controllers, a benchmark causes only these objects in addition to those that it deletes itself. */
    static const char *const collections[] = {"events", "serviceaccounts"};
    if (t->stage < COUNT_OF(collections))
        api_request(t, "DELETE", TOLERATE_MISSING, FIELD_NONE, "/api/v1/namespaces/%.*s/%s",
                    STR_ARGS(name), collections[t->stage]);
    else if (t->stage == COUNT_OF(collections))
        api_request(t, "PUT", TOLERATE_MISSING | TOLERATE_CONFLICT,
                    RECORD(FIELD_MAP("metadata", FIELD_TEXT("name", name),
                                     FIELD_MAP("labels", FIELD_TEXT(label, "true")))),
                    "/api/v1/namespaces/%.*s/finalize", STR_ARGS(name));
}
