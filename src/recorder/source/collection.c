/* Decides when each collection is listed, watched, retried or given up. */
#include "recorder/source/source_internal.h"

#include "base/backoff.h"
#include "proto/schema/kind_holds.h"

enum {
    LISTS_AT_ONCE = 8,
    WATCH_STARTS_AT_ONCE = 64,
    /* A request that takes longer, perhaps because a conversion webhook is down, does not hold up the others. */
    START_PATIENCE_MS = 5000,
    RETRY_FIRST_MS = 250,
    RETRY_MAX_MS = 30 * 1000,
    RETRY_DENIED_MAX_MS = 5 * 60 * 1000,
};

/* Owners are listed before their dependents. Operators own objects of all built-in kinds. */
static int collection_rank(const struct kind *k)
{
    if (k == kind_crd) return 0;
    if (k == kind_namespace || k == kind_node) return 1;
    if (k->custom) return 2;
    if (k == kind_deployment || k == kind_statefulset || k == kind_daemonset || k == kind_cronjob ||
        k == kind_service)
        return 3;
    if (k == kind_pod) return 5;
    return k == kind_endpoints || k == kind_endpointslice || k == kind_event ? 6 : 4;
}

struct collection *collection_get(struct recorder *r, const struct kind *kind, istr ns)
{
    mem_auto char *id = mem_printf("%s/%s", kind->key, str_not_null(ns));
    struct collection *c = map_get(&r->by_id, id, strlen(id));
    if (c) return c;
    c = mem_new(struct collection);
    *c = (struct collection){
        .kind = kind_retain(kind), .ns = ns, .id = mem_strdup(id), .state = COLLECTION_GONE};
    map_put(&r->by_id, c->id, strlen(id), c);
    struct collection **at = &r->collections;
    for (; *at; at = &(*at)->next) {
        int order = collection_rank((*at)->kind) - collection_rank(kind);
        if ((order ? order : strcmp((*at)->id, id)) > 0) break;
    }
    c->next = *at;
    *at = c;
    return c;
}

void collections_sweep(struct recorder *r)
{
    for (struct collection **at = &r->collections, *c; (c = *at);) {
        if (!c->kind->custom || c->state != COLLECTION_GONE || c->loss || c->queued ||
            c->has_own_gap || r->now_ms - c->rejected_ms <= SOURCE_REJECTION_GAP_MS) {
            at = &c->next;
            continue;
        }
        *at = c->next;
        collection_stop(c);
        map_del(&r->by_id, c->id, strlen(c->id));
        kind_release(c->kind);
        buf_free(&c->received);
        mem_free(c->id);
        mem_free(c);
    }
}

bool collection_is_failing(const struct collection *c)
{
    return c->state != COLLECTION_GONE && c->failures >= SOURCE_FAILURES_QUIET;
}

/* Among a thousand watches, some are always being resumed, so a start cannot wait until all of them run at once. */
bool collection_is_settled(const struct collection *c)
{
    return c->is_current || c->is_resuming || c->state == COLLECTION_GONE ||
           collection_is_failing(c);
}

void collection_stop(struct collection *c)
{
    transport_end(&c->call);
    listing_discard(c->listing);
    c->listing = NULL;
    c->is_current = c->is_resuming = false;
    if (c->state != COLLECTION_GONE) c->state = COLLECTION_WAITING;
}

void collection_fail(struct recorder *r, struct collection *c, const struct error *err)
{
    /* The engine has already repeated a throttled request for a long time. */
    unsigned throttled_ms = c->call.status == 429 ? c->call.request.pause_ms : 0;
    bool is_lasting = err->code == E_UNSUPPORTED || throttled_ms ||
                      (!c->listed_ms && (err->code == E_DENIED || err->code == E_TIMEOUT));
    uint64_t max_ms = err->code == E_DENIED ? RETRY_DENIED_MAX_MS : RETRY_MAX_MS;
    if (c->call.status == 404 && !collection_is_failing(c)) kinds_refresh_soon(r);
    collection_stop(c);
    /* Messages may differ with each attempt, and each new one would be written to the log. */
    if (!collection_is_failing(c) || err->code != c->problem.code) c->problem = *err;
    if (++c->failures < SOURCE_FAILURES_QUIET && is_lasting) c->failures = SOURCE_FAILURES_QUIET;
    c->due_ms = clock_now_ms() + throttled_ms + backoff_delay(RETRY_FIRST_MS, max_ms, c->failures);
    if (!collection_is_failing(c)) return;
    c->has_own_gap = true;
    if (!c->received.len) c->loss = LOSS_UNREAD;
}

void collection_lose(struct recorder *r, struct collection *c, const char *reason)
{
    collection_stop(c);
    buf_clear(&c->received);
    c->written = c->bridge_end = 0;
    c->is_incomplete = c->needs_bridge = false;
    c->loss = reason;
    if (c->kind == kind_crd) kinds_forget_crds(r);
    r->must_save = true;
}

void collection_set_position(struct collection *c, uint64_t version)
{
    buf_clear(&c->received);
    buf_put_uint(&c->received, version);
}

void collection_put_exact(struct buf *path, uint64_t version, const char *name)
{
    buf_auto struct buf selector = BUF_INIT;
    session_put_param(path, "resourceVersionMatch", "Exact");
    buf_printf(path, "&resourceVersion=%llu", (unsigned long long)version);
    if (!name) return;
    buf_puts(&selector, "metadata.name=");
    for (; *name; name++) buf_printf(&selector, "%s%c", strchr("\\,=", *name) ? "\\" : "", *name);
    session_put_param(path, "fieldSelector", selector.data);
}

/* Returns false if it is too early to tell: a starting API server may not serve all of its kinds yet. */
static bool collection_retire(struct recorder *r, struct collection *c)
{
    if (c->queued) output_flush(r, INT64_MAX);
    recorded_list_auto struct recorded_list left = recorded_list(r, c->kind, c->ns);
    bool is_lossless = !left.count && (c->has_ended || !c->listed_ms);
    if (!is_lossless && c->failures + 1 < SOURCE_FAILURES_QUIET) return false;
    collection_lose(r, c,
                    is_lossless && (!c->loss || !c->listed_ms)
                        ? NULL
                        : "the resource was removed from the cluster");
    listing_remove_all(r, c);
    output_flush(r, left.count ? INT64_MAX : 0);
    output_put(r, RECORDING_DEFINITIONS, c->kind->key, FIELD_NONE);
    c->listed_ms = r->now_ms;
    c->state = COLLECTION_GONE;
    return true;
}

static bool collection_needs_list(const struct collection *c)
{
    return !c->received.len || c->is_incomplete || c->bridge_end;
}

static void collection_start(struct recorder *r, struct collection *c)
{
    struct error err;
    int rc = kinds_choose(r, c, &err);
    if (rc == E_NOTFOUND && collection_retire(r, c)) return;
    if (rc)
        collection_fail(r, c, &err);
    else if (c->bridge_end && !bridge_is_affordable(r, c))
        collection_lose(r, c, LOSS_EXPIRED);
    else if (collection_needs_list(c))
        listing_start(r, c);
    else
        watching_start(r, c);
}

static bool collection_holds_up_lists(const struct recorder *r, const struct collection *c)
{
    return c->state == COLLECTION_LISTING && r->now_ms - c->call.heard_ms < START_PATIENCE_MS;
}

static bool collection_holds_up_watches(const struct recorder *r, const struct collection *c)
{
    return (c->state == COLLECTION_CHECKING || c->state == COLLECTION_WATCHING) &&
           !c->call.status && r->now_ms - c->call.sent_ms < START_PATIENCE_MS;
}

void collections_step(struct recorder *r)
{
    unsigned lists = 0, watches = 0;
    const struct collection *listed = NULL;
    uint64_t now_ms = clock_now_ms();
    each_collection(c, r) {
        if (c->listing)
            listing_step(r, c);
        else if (c->state == COLLECTION_CHECKING || c->state == COLLECTION_WATCHING)
            watching_step(r, c);
        lists += collection_holds_up_lists(r, c);
        watches += collection_holds_up_watches(r, c);
    }
    each_collection(c, r) {
        bool may_list = lists < LISTS_AT_ONCE &&
                        (!listed || collection_rank(listed->kind) == collection_rank(c->kind));
        if (c->state == COLLECTION_WAITING && now_ms >= c->due_ms &&
            (collection_needs_list(c) ? may_list : watches < WATCH_STARTS_AT_ONCE)) {
            collection_start(r, c);
            lists += c->state == COLLECTION_LISTING;
            watches += collection_holds_up_watches(r, c);
        } else if (may_list && c->reread_due_ms && now_ms >= c->reread_due_ms && c->is_current &&
                   !c->loss && !r->outage) {
            listing_reread(r, c);
            lists++;
        }
        if (!listed && collection_holds_up_lists(r, c)) listed = c;
    }
}
