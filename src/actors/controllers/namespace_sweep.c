#include "actors/controllers/namespace_sweep.h"

#include "actors/system/api_call.h"
#include "base/mem.h"
#include "kube/aggregation/api_service.h"

enum {
    SWEEP_AGAIN_MS = 1000,
    SWEEP_FAILED_MS = 5000,
    SWEEPS_ACTIVE_MAX = 8,
    SWEEP_RESOURCES_MAX = 256, /* The limit on resources per server. */
    SWEEP_DELETIONS_MAX = 64,  /* The limit on deletions per sweep. */
};

struct sweep_round {
    struct system *system;
    struct namespace_sweeps *all;
    struct list link; /* Links the round into all->queued until it starts. */
    istr ns, user;
    uint64_t queued_ms;
    struct api_call *call; /* The request in flight, or NULL. */
    /* The requests still to be sent, as a stack of struct api_call pointers. */
    struct buf waiting;
    unsigned deletions;
    bool failed;
    /* The reason why the namespace cannot be removed. Its code is 0 if none was found so far. */
    struct error obstacle;
    struct error before; /* The obstacle that the previous round found. */
};

static void round_add_call(struct sweep_round *r, struct api_call *c,
                           void (*done)(struct api_call *c))
{
    c->done = done;
    buf_append(&r->waiting, (const void *)&c, sizeof(struct api_call *));
}

static struct api_call *round_take_call(struct sweep_round *r)
{
    if (!r->waiting.len) return NULL;
    struct api_call *c;
    r->waiting.len -= sizeof(struct api_call *);
    memcpy((void *)&c, r->waiting.data + r->waiting.len, sizeof(struct api_call *));
    return c;
}

static void round_continue(struct sweep_round *r)
{
    r->call = round_take_call(r);
    if (r->call)
        api_call_start(r->system, r->call, r->call->done, r);
    else
        r->all->active--;
}

/* `code` is as in namespace_sweep_obstacle. */
static void round_fail(struct sweep_round *r, const struct object *service, int code,
                       const char *why)
{
    r->failed = true;
    error_set(&r->obstacle, code, "%s: %s; repair or delete this APIService", service->id->name,
              why);
}

static void sweeps_begin_queued(struct namespace_sweeps *all);

static void round_end_call(struct api_call *c, int code)
{
    struct sweep_round *r = c->data;
    if (c->err.code && c->status != 404) round_fail(r, c->service, code, c->err.text);
    round_continue(r);
    sweeps_begin_queued(r->all);
}

static void round_answered(struct api_call *c)
{
    round_end_call(c, E_BUSY);
}

static void round_listed(struct api_call *c)
{
    struct sweep_round *r = c->data;
    struct mp items = c->err.code ? (struct mp){0} : doc_path(c->answer, "items");
    mp_each(it, items) {
        struct str name = mp_str(mp_path(it.value, "metadata.name"));
        if (!r->obstacle.code) error_set(&r->obstacle, E_BUSY, "%s still has objects", c->path);
        if (!name.n || mp_str(mp_path(it.value, "metadata.deletionTimestamp")).n) continue;
        if (r->deletions++ >= SWEEP_DELETIONS_MAX) break;
        struct api_call *deletion = api_call_new(c->service, r->user, "");
        mem_free(deletion->path);
        deletion->path = mem_printf("%s/%.*s", c->path, STR_ARGS(name));
        deletion->method = "DELETE";
        round_add_call(r, deletion, round_answered);
    }
    round_answered(c);
}

static bool is_stored(struct mp resource)
{
    struct str name = mp_str(mp_get(resource, "name"));
    struct mp verbs = mp_get(resource, "verbs");
    return name.n && !memchr(name.p, '/', name.n) &&
           mp_bool(mp_get(resource, "namespaced"), false) && mp_list_has(verbs, STR("list")) &&
           mp_list_has(verbs, STR("delete"));
}

static void round_discovered(struct api_call *c)
{
    struct sweep_round *r = c->data;
    struct mp all = doc_path(c->answer, "resources");
    unsigned count = 0;
    for (struct mp_iter it = mp_items(all); count < SWEEP_RESOURCES_MAX && mp_iter_next(&it);) {
        if (!is_stored(it.value)) continue;
        struct str name = mp_str(mp_get(it.value, "name"));
        mem_auto char *rest = mem_printf("/namespaces/%s/%.*s", r->ns, STR_ARGS(name));
        struct api_call *list = api_call_new(c->service, r->user, rest);
        list->params[0].name = "limit";
        buf_puts(&list->params[0].value, "500");
        round_add_call(r, list, round_listed);
        count++;
    }
    round_end_call(c, E_NOTFOUND);
}

static void round_begin(struct sweep_round *r)
{
    struct world *w = system_world(r->system);
    for (struct actor *a = world_first(w, kind_apiservice, NULL); a; a = world_next(a, NULL)) {
        struct object *service = api_call_service(r->system, actor_name(a));
        if (!service || str_ends(actor_name(a), ".metrics.k8s.io")) continue;
        if (api_service_is_available(service))
            round_add_call(r, api_call_new(service, r->user, ""), round_discovered);
        else
            round_fail(r, service, E_NOTFOUND, "its server is not available");
    }
    r->all->active++;
    round_continue(r);
}

static void sweeps_begin_queued(struct namespace_sweeps *all)
{
    while (all->active < SWEEPS_ACTIVE_MAX && !list_empty(&all->queued))
        round_begin(container_of(list_shift(&all->queued), struct sweep_round, link));
}

static bool round_has_ended(const struct sweep_round *r)
{
    return !r->call && list_empty(&r->link);
}

static bool round_is_due_again(const struct sweep_round *r, uint64_t now_ms)
{
    return round_has_ended(r) && r->obstacle.code &&
           now_ms >= r->queued_ms + (r->failed ? SWEEP_FAILED_MS : SWEEP_AGAIN_MS);
}

bool namespace_sweep_is_done(struct namespace_sweep *s, struct namespace_sweeps *all,
                             struct system *system, istr ns, istr user, uint64_t now_ms)
{
    struct sweep_round *r = s->round;
    if (!r || round_is_due_again(r, now_ms)) {
        if (!r) r = s->round = mem_new(struct sweep_round);
        const struct error before = r->obstacle;
        buf_free(&r->waiting);
        *r = (struct sweep_round){.system = system,
                                  .all = all,
                                  .ns = ns,
                                  .user = user,
                                  .queued_ms = now_ms,
                                  .before = before};
        list_push(&all->queued, &r->link);
    }
    sweeps_begin_queued(all);
    return round_has_ended(r) && !r->obstacle.code;
}

const struct error *namespace_sweep_obstacle(const struct namespace_sweep *s)
{
    if (!s->round) return NULL;
    const struct error *known = round_has_ended(s->round) ? &s->round->obstacle : &s->round->before;
    return known->code ? known : NULL;
}

void namespace_sweep_free(struct namespace_sweep *s)
{
    struct sweep_round *r = s->round;
    if (!r) return;
    list_remove(&r->link);
    if (r->call) {
        r->call->done = NULL;
        r->all->active--;
    }
    for (struct api_call *unsent; (unsent = round_take_call(r));) {
        unsent->done = NULL;
        api_call_end(unsent);
    }
    buf_free(&r->waiting);
    mem_free(r);
    s->round = NULL;
}
