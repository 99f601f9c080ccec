#include "bench/run/leftovers.h"

#include "base/clock.h"
#include "base/mem.h"
#include "bench/arrivals/arrival_objects.h"
#include "bench/run/namespace_removal.h"
#include "net/http_client/http_client.h"

enum { REPLAY_CLEANUP_STALL_MS = 120000, REPLAY_POLL_MS = 50 };

/* One page of a collection's labeled objects. */
struct leftovers {
    const char *collection;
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
    buf_printf(&path, "%s?limit=2000&labelSelector=", l->collection);
    http_put_escaped(STR(ARRIVAL_LABEL), "", &path);
    int status = api_call(api, "GET", path.data, FIELD_NONE, &l->page);
    struct mp page = mp_read_buf(&l->page);
    if (status != 200)
        return api_fail(api, E_DENIED, "GET %s: HTTP status %d: %.*s", l->collection, status,
                        STR_ARGS(mp_str(mp_get(page, "message"))));
    struct mp_iter it = mp_items(mp_get(page, "items"));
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
            namespace_removal_next(t, name, ARRIVAL_LABEL);
    } else if (!t->stage && strcmp(l->collection, "/api/v1/pods") == 0) {
        api_request(t, "DELETE", TOLERATE_MISSING, FIELD_NONE,
                    "/api/v1/namespaces/%.*s/pods/%.*s?gracePeriodSeconds=0",
                    STR_ARGS(mp_str(mp_get(metadata, "namespace"))), STR_ARGS(name));
    } else if (!t->stage) {
        api_request(t, "DELETE", TOLERATE_MISSING | TOLERATE_CONFLICT, FIELD_NONE, "%s/%.*s",
                    l->collection, STR_ARGS(name));
    }
}

/* Deletes page after page until the list is empty. A page that repeats shows that the deletions take time. */
static int leftovers_remove(struct api_client *api, struct leftovers *l, unsigned connections)
{
    buf_auto struct buf first = BUF_INIT;
    uint64_t since_ms = clock_now_ms();
    int rc;
    while (!(rc = leftovers_list(api, l)) && l->count) {
        struct str name = mp_str(mp_path(l->items[0], "metadata.name"));
        bool repeats = str_eq(name, buf_str(&first));
        if (!repeats) since_ms = clock_now_ms();
        uint64_t waited_ms = clock_now_ms() - since_ms;
        if (waited_ms > REPLAY_CLEANUP_STALL_MS)
            return api_fail(api, E_TIMEOUT, "%s still lists %.*s; check its finalizers",
                            l->collection, STR_ARGS(name));
        buf_clear(&first);
        buf_append(&first, name.p, name.n);
        l->finalize |= waited_ms > NAMESPACE_CONTROLLER_S * 1000;
        struct api_job job = {
            .next = leftover_next, .owner = l, .count = l->count, .parallel = connections};
        rc = api_job_run(api, &job);
        for (uint64_t until_ms = clock_now_ms() + REPLAY_POLL_MS + waited_ms / 10;
             !rc && repeats && clock_now_ms() < until_ms;)
            rc = api_turn(api);
        if (rc) break;
    }
    return rc;
}

int replay_cleanup(struct api_client *api, unsigned connections, bool await_namespaces)
{
    static const char *const collections[] = {"/api/v1/pods", "/api/v1/nodes", REPLAY_LEASES,
                                              "/apis/scheduling.k8s.io/v1/priorityclasses",
                                              "/api/v1/namespaces"};
    int rc = 0;
    for (size_t i = 0; !rc && i < COUNT_OF(collections); i++) {
        struct leftovers l = {.collection = collections[i], .awaits_namespaces = await_namespaces};
        rc = leftovers_remove(api, &l, connections);
        buf_free(&l.page);
        mem_free(l.items);
    }
    return rc;
}
