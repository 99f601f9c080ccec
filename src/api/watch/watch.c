/* Serves GET with ?watch=true: parses the request and starts the watch. */
#include "api/watch/watch.h"

#include "api/auth/access_events.h"
#include "api/auth/authorize.h"
#include "api/read/list.h"
#include "api/server/conversion.h"
#include "api/server/reply.h"
#include "api/server/request_metrics.h"
#include "api/watch/handlers.h"
#include "base/mem.h"

#include <sodium.h>

static void watch_free(void *state)
{
    struct watch *w = state;
    topic_leave(w);
    list_remove(&w->link);
    w->hub->lease_watches -= w->is_of_leases;
    watch_hub_note_watches(w->hub);
    filter_free(&w->filter);
    watch_backlog_free(w->backlog);
    objects_free(w->objects, w->count);
    mem_free(w->ns);
    mem_free(w->name);
    mem_free(w);
}

static struct watch *watch_new(struct request *r)
{
    struct watch *w = mem_new(struct watch);
    w->request = r;
    w->hub = r->api->watches;
    w->encoder = request_encoder(r);
    if (request_converts(r)) w->backlog = watch_backlog_new();
    list_init(&w->link);
    list_init(&w->by_topic);
    w->is_of_leases = r->route.kind == kind_lease;
    w->hub->lease_watches += w->is_of_leases;
    watch_hub_note_watches(w->hub);
    r->state = w;
    r->state_free = watch_free;
    return w;
}

static char *watch_text(struct str s)
{
    return s.p ? mem_strndup(s.p, s.n) : NULL;
}

/* Ends the watch. A running history query has its own reference, and keeps the request alive until it is done. */
static void watch_disconnected(struct http_exchange *x, void *data)
{
    (void)x;
    struct request *r = data;
    struct watch *w = r->state;
    request_ends(r);
    r->x = NULL;
    watch_end(w);
    request_unref(r);
}

/* Returns whether the kind's CRD has changed since the request was routed. */
static bool watch_is_outdated(const struct request *r)
{
    const struct kind *k = r->route.kind;
    if (!r->definition) return false;
    const struct definition_version *now =
        definitions_find(r->api->definitions, str_of(k->group), str_of(r->route.served->version),
                         str_of(k->resource));
    return !now || now->definition != r->definition;
}

static void watch_begin(struct watch *w)
{
    struct request *r = w->request;
    bool protobuf = r->form.protobuf;
    /* As in Kubernetes, each event is one WebSocket message, whatever the subprotocol. */
    if (http_wants_websocket(r->x))
        http_stream_begin_websocket(r->x, http_websocket_offer(r->x, 0), !protobuf,
                                    reply_headers(r));
    else
        http_stream_begin(r->x, 200,
                          protobuf ? "application/vnd.kubernetes.protobuf;stream=watch"
                                   : "application/json",
                          reply_headers(r));
    http_set_data(r->x, r, watch_disconnected);
    list_push(&w->hub->watches, &w->link);
    watch_hub_note_watches(w->hub);
    /* An outdated watch ends immediately, so that the client reconnects and sees the current CRD. */
    if (watch_is_outdated(r))
        watch_end(w);
    else if (list_has_source_version(r) && !w->initial_events)
        watch_fail(w, &(struct status){.code = 410, .message = LIST_SOURCE_VERSION_MESSAGE});
    else
        watch_pump(w);
}

static void watch_traced(struct request *r)
{
    watch_begin(r->state);
}

/* A read of old Secrets is recorded before the watch starts. A client without that permission needs no record, because
 * its watch fails with "too old resource version". */
static void watch_compared(struct request *r, struct fetch *f)
{
    struct watch *w = r->state;
    if (f->unchanged || !authorize_past_quietly(r))
        watch_begin(w);
    else
        access_note_old_route(r, "since revision", w->at, watch_traced);
}

static void watch_open(struct watch *w)
{
    struct request *r = w->request;
    if (watch_needs_old_secrets(w))
        fetch_unchanged(r, r->route.kind, r->route.ns, w->at, FRESH_ANY, watch_compared);
    else
        watch_begin(w);
}

static void watch_fetched(struct request *r, struct fetch *f)
{
    struct watch *w = r->state;
    if (f->revision < w->at) {
        reply_version_too_large(r, w->at, f->revision);
        return;
    }
    if (w->phase == WATCH_OBJECTS) {
        w->objects = f->objects;
        w->count = f->count;
        f->objects = NULL;
        w->at = f->revision;
    }
    if (!w->at) w->at = f->revision; /* The watch sends only future changes. */
    watch_open(w);
}

static bool watch_parse_times(struct request *r, struct watch *w)
{
    enum { DAY_S = 86400, DEFAULT_S = 1800 };
    int64_t limit, seconds;
    uint64_t now = uv_now(r->api->options.loop);
    if (!list_number(r, "limit", &limit) || !list_number(r, "timeoutSeconds", &seconds))
        return false;
    /* The default timeout is random, between 30 and 60 minutes, so that clients do not all reconnect at the same
     * time. */
    if (!seconds) seconds = DEFAULT_S + randombytes_uniform(DEFAULT_S);
    if (seconds > DAY_S) seconds = DAY_S;
    w->end_ms = now + (seconds > 0 ? (uint64_t)seconds * 1000 : 0);
    w->bookmark_ms = now + 10000;
    return true;
}

void serve_watch(struct request *r)
{
    struct watch *w = watch_new(r);
    if (!watch_parse_times(r, w) || !filter_parse(r, &w->filter) || !list_check(r) ||
        !list_version(r, &w->at))
        return;
    struct str name = r->route.name.p ? r->route.name : filter_name(&w->filter);
    struct str selected = filter_name(&w->filter);
    if (r->route.name.p && w->filter.fields && !str_eq(selected, r->route.name)) {
        reply_error(r, 400, NULL, "fieldSelector metadata.name doesn't match requested name");
        return;
    }
    w->ns = watch_text(r->route.ns);
    w->name = watch_text(name);
    w->bookmarks = request_flag(r, "allowWatchBookmarks");
    w->initial_events = request_flag(r, "sendInitialEvents");
    bool only_later = http_param(r->x, "sendInitialEvents").n && !w->initial_events;
    w->phase = (w->at && !w->initial_events) || only_later ? WATCH_RING : WATCH_OBJECTS;
    struct str one =
        name.p && (r->route.ns.p || !r->route.kind->namespaced) ? name : (struct str){0};
    struct str node = filter_node(&w->filter, r->route.kind);
    if (w->phase == WATCH_OBJECTS && node.p && !one.p)
        fetch_node_pods(r, r->route.ns, node, list_freshness(r), watch_fetched);
    else if (w->phase == WATCH_OBJECTS)
        fetch_start(r, r->route.kind, r->route.ns, one, list_freshness(r), watch_fetched);
    else if (!w->at || w->at > w->hub->last || !w->hub->started)
        fetch_start(r, NULL, one, one, FRESH_LINEARIZABLE, watch_fetched);
    else if (w->is_of_leases) /* See feed_listener.ignores_leases. */
        fetch_start(r, NULL, one, one, FRESH_ANY, watch_fetched);
    else
        watch_open(w);
}
