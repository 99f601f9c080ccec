/* Clients that resume their watch again and again: after resets, timeouts and crashes of masters,
 * from the last revision seen, from an old one, or from a new list. Some read slowly, or stop
 * reading for a while. */
#include "clients/watch_clients.h"

struct watch_clients {
    struct watcher *watchers;
    unsigned count;
};

static const struct {
    const char *path, *kind, *ns, *name;
} watchable[] = {
    {"/api/v1/namespaces/default/configmaps", "configmaps", "default", NULL},
    {"/api/v1/configmaps", "configmaps", NULL, NULL},
    {"/api/v1/namespaces/default/configmaps", "configmaps", "default", "k0"},
    {"/api/v1/namespaces/default/pods", "pods", "default", NULL},
    {"/api/v1/pods", "pods", NULL, NULL},
    {"/api/v1/nodes", "nodes", NULL, NULL},
    {"/apis/apps/v1/namespaces/default/replicasets", "replicasets.apps", "default", NULL},
    {"/api/v1/events", "events", NULL, NULL},
};

static void watcher_begin(void *arg);

static void watcher_begin_later(struct watcher *w, uint64_t within_us)
{
    sim_after(w->client.sim, NULL, random_below(w->client.sim, within_us), watcher_begin, w);
}

static void watcher_status(struct http_call *c, int status, struct str type)
{
    (void)type;
    ((struct watcher *)http_call_data(c))->http = status;
}

static void watcher_bytes(struct http_call *c, const void *bytes, size_t n)
{
    struct watcher *w = http_call_data(c);
    if (w->http != 200) return;
    buf_append(&w->line, bytes, n);
    size_t from = 0;
    for (char *end; (end = memchr(w->line.data + from, '\n', w->line.len - from));) {
        watcher_receive_line(w, w->line.data + from, (size_t)(end - w->line.data) - from);
        from = (size_t)(end - w->line.data) + 1;
    }
    buf_consume(&w->line, from);
}

static void watcher_done(struct http_call *c, const struct error *err)
{
    struct watcher *w = http_call_data(c);
    struct sim *s = w->client.sim;
    w->call = NULL;
    if (!err->code && w->http == 200 && w->line.len)
        sim_fail(s, "%s: a watch ends in the middle of a line", w->client.name);
    if (!err->code && w->http != 200 && w->http < 500 && w->http != 429)
        sim_fail(s, "%s: a watch is answered %d", w->client.name, w->http);
    sim_log(s, "%s: the watch at m%u is over at r%llu (%d %s)", w->client.name, w->client.at + 1,
            (unsigned long long)w->at, w->http, err->code ? err->text : "ended");
    if (err->code || w->http != 200 || w->moves) api_client_reconnect(&w->client);
    w->moves = false;
    watcher_begin_later(w, 300 * MS);
}

static void watcher_listed(void *arg, const struct api_answer *a)
{
    struct watcher *w = arg;
    struct sim *s = w->client.sim;
    if (a->http == 200) {
        w->at = answer_revision(a->doc);
        if (!w->name)
            object_history_check_list(s, w->kind, w->ns, w->at, mp_get(a->doc, "items"),
                                      w->client.name);
    } else {
        api_client_reconnect(&w->client);
    }
    watcher_begin_later(w, 50 * MS);
}

static void watcher_open(struct watcher *w)
{
    static const struct http_call_events events = {watcher_status, watcher_bytes, watcher_done};
    struct sim *s = w->client.sim;
    buf_auto struct buf target = BUF_INIT;
    buf_printf(&target, "%s?watch=true&allowWatchBookmarks=true&timeoutSeconds=%llu", w->path,
               (unsigned long long)random_between(s, 3, 90));
    if (w->name) buf_printf(&target, "&fieldSelector=metadata.name%%3D%s", w->name);
    if (w->initial)
        buf_puts(&target,
                 "&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&resourceVersion=");
    else
        buf_printf(&target, "&resourceVersion=%llu", (unsigned long long)w->at);
    w->http = 0;
    w->paused = false;
    w->object_count = 0;
    buf_clear(&w->line);
    buf_clear(&w->objects);
    w->call = api_client_stream(&w->client, target.data, &events, w);
}

static void watcher_begin(void *arg)
{
    struct watcher *w = arg;
    struct sim *s = w->client.sim;
    uint64_t how = random_below(s, 10);
    w->initial = false;
    if (!w->at && how < 3 && s->truth.revision) w->at = 1 + random_below(s, s->truth.revision);
    if (!w->at && how < 6 && !w->name) w->initial = true;
    if (w->at || w->initial)
        watcher_open(w);
    else
        api_client_call(&w->client, "GET", w->path, NULL, NULL, watcher_listed, w);
}

/* Pauses a watch, or cancels it, so that it begins again, perhaps at another master. */
static void watcher_disturb(void *arg)
{
    struct watcher *w = arg;
    struct sim *s = w->client.sim;
    sim_after(s, NULL, random_between(s, 100 * MS, 6 * US), watcher_disturb, w);
    if (!w->call) return;
    if (s->faults_over) {
        if (w->paused) http_call_pause(w->call, w->paused = false);
    } else if (w->slow && random_chance(s, 700)) {
        w->paused = !w->paused;
        http_call_pause(w->call, w->paused);
    } else if (random_chance(s, 100)) {
        w->moves = true;
        if (random_chance(s, 200)) w->at = 0; /* it has to begin anew */
        http_call_cancel(w->call);
    }
    api_clients_wake(s);
}

const char *watch_clients_behind(struct sim *s)
{
    static char why[200];
    struct watch_clients *all = s->api_clients->watches;
    for (unsigned i = 0; i < all->count; i++) {
        struct watcher *w = &all->watchers[i];
        for (uint64_t r = w->at + 1; r <= s->truth.revision; r++) {
            if (w->at && !w->initial && !watcher_wants(w, truth_record(s, r))) continue;
            snprintf(why, sizeof why, "watch %s at m%u is at revision %llu of %llu", w->client.name,
                     w->client.at + 1, (unsigned long long)w->at,
                     (unsigned long long)s->truth.revision);
            return why;
        }
    }
    return NULL;
}

void watch_clients_start(struct sim *s)
{
    struct watch_clients *all = s->api_clients->watches = mem_new(struct watch_clients);
    all->count = (unsigned)random_between(s, 1, 6);
    s->api_clients->most_watches = all->count;
    all->watchers = mem_zalloc(all->count * sizeof *all->watchers);
    for (unsigned i = 0; i < all->count; i++) {
        struct watcher *w = &all->watchers[i];
        size_t what = random_below(s, sizeof watchable / sizeof *watchable);
        mem_auto char *name = mem_printf("w%u", i + 1);
        api_client_init(&w->client, s, name);
        w->client.patience_ms = 45000;
        w->kind = kind_by_key(str_of(watchable[what].kind));
        w->path = watchable[what].path;
        w->ns = watchable[what].ns ? istr_of(watchable[what].ns) : NULL;
        w->name = watchable[what].name ? mem_strdup(watchable[what].name) : NULL;
        w->slow = random_chance(s, 300);
        watcher_begin_later(w, 3 * US);
        sim_after(s, NULL, random_below(s, 6 * US), watcher_disturb, w);
    }
}
