/* Compares the events of a watch with the log: it delivers every write of its kind once, in order,
 * without gaps, also across connections. A bookmark comes after all events before its revision. */
#include "clients/watch_clients.h"

#include "proto/codec/json.h"

bool watcher_wants(const struct watcher *w, const struct fact *f)
{
    const struct object_history *t = f->history;
    return t && !f->is_partial && t->kind == w->kind && (!w->ns || t->ns == w->ns) &&
           (!w->name || strcmp(t->name, w->name) == 0);
}

/* Fails if the watch has missed an event between its last one and `to`. */
static void watcher_check_gap(struct watcher *w, uint64_t to, const char *what)
{
    struct sim *s = w->client.sim;
    if (to > s->truth.revision)
        sim_fail(s, "%s: %s of revision %llu, which is not committed", w->client.name, what,
                 (unsigned long long)to);
    for (uint64_t r = w->at + 1; r <= to; r++)
        if (watcher_wants(w, truth_record(s, r)))
            sim_fail(s, "%s: %s of revision %llu, but revision %llu (%s) was not delivered",
                     w->client.name, what, (unsigned long long)to, (unsigned long long)r,
                     truth_record(s, r)->history->name);
}

static void watcher_event(struct watcher *w, const char *type, struct mp object)
{
    struct sim *s = w->client.sim;
    uint64_t revision = answer_revision(object);
    if (lie_now(s, LIE_WATCH_DROPS)) return;
    if (revision <= w->at)
        sim_fail(s, "%s: an event of revision %llu after %llu", w->client.name,
                 (unsigned long long)revision, (unsigned long long)w->at);
    watcher_check_gap(w, revision - 1, type);
    struct fact *f = truth_record(s, revision);
    if (f->is_partial)
        sim_fail(s, "%s: an event of revision %llu, which is only a part of a write",
                 w->client.name, (unsigned long long)revision);
    if (revision > s->truth.revision || !watcher_wants(w, f))
        sim_fail(s, "%s: an event of revision %llu, which is not of its kind", w->client.name,
                 (unsigned long long)revision);
    const char *right = f->begins ? "ADDED" : f->ends ? "DELETED" : "MODIFIED";
    if (lie_now(s, LIE_WATCH_TYPE)) right = "ANOTHER";
    if (strcmp(type, right) != 0)
        sim_fail(s, "%s: revision %llu is reported as %s, it was %s", w->client.name,
                 (unsigned long long)revision, type, right);
    struct str name =
        lie_now(s, LIE_WATCH_RENAMES) ? STR("another") : mp_str(mp_path(object, "metadata.name"));
    if (!str_eq(name, str_of(f->history->name)))
        sim_fail(s, "%s: revision %llu is reported for another object", w->client.name,
                 (unsigned long long)revision);
    w->at = revision;
    s->api_clients->watch_events++;
    if (lie_now(s, LIE_WATCH_REPEATS)) watcher_event(w, type, object);
}

static void watcher_initial(struct watcher *w, const char *type, struct mp object)
{
    struct sim *s = w->client.sim;
    if (strcmp(type, "ADDED") == 0) {
        mp_put(&w->objects, object);
        w->object_count++;
        return;
    }
    if (strcmp(type, "BOOKMARK") != 0)
        sim_fail(s, "%s: %s among the initial events", w->client.name, type);
    buf_auto struct buf all = BUF_INIT;
    mp_put_array(&all, w->object_count);
    buf_append(&all, w->objects.data, w->objects.len);
    w->at = answer_revision(object);
    object_history_check_list(s, w->kind, w->ns, w->at, mp_read(all.data, all.len), w->client.name);
    w->initial = false;
    s->api_clients->bookmarks++;
}

static void watcher_error(struct watcher *w, struct mp status)
{
    struct sim *s = w->client.sim;
    int64_t code = mp_i64(mp_get(status, "code"), 0);
    struct str text = mp_str(mp_get(status, "message"));
    if (code == 500 &&
        (disk_may_fail(&s->masters[w->client.at]) || s->masters[w->client.at].damaged)) {
        w->moves = true; /* another master can read it */
        return;
    }
    if (code != 410)
        sim_fail(s, "%s: a watch at m%u fails with %lld: %.*s", w->client.name, w->client.at + 1,
                 (long long)code, (int)text.n, text.p);
    s->api_clients->expired++;
    w->at = 0;
}

static void watcher_check_line(struct watcher *w, const char *json, size_t n)
{
    struct sim *s = w->client.sim;
    buf_auto struct buf b = BUF_INIT;
    struct error err = {0};
    if (json_parse(json, n, &b, &err))
        sim_fail(s, "%s: a line of a watch is not JSON: %s", w->client.name, err.text);
    struct mp event = mp_read(b.data, b.len), object = mp_get(event, "object");
    mem_auto char *type =
        mem_strndup(mp_str(mp_get(event, "type")).p, mp_str(mp_get(event, "type")).n);
    sim_mix(s, "watch", json, n);
    if (strcmp(type, "ERROR") == 0) {
        watcher_error(w, object);
    } else if (w->initial) {
        watcher_initial(w, type, object);
    } else if (strcmp(type, "BOOKMARK") == 0) {
        if (lie_now(s, LIE_BOOKMARK_EARLY)) w->at = 1;
        watcher_check_gap(w, answer_revision(object), "a bookmark");
        if (answer_revision(object) > w->at) w->at = answer_revision(object);
        s->api_clients->bookmarks++;
    } else {
        watcher_event(w, type, object);
    }
}

void watcher_receive_line(struct watcher *w, const char *json, size_t n)
{
    if (!w->initial && lie_now(w->client.sim, LIE_WATCH_SWAPS)) {
        w->held = mem_strndup(json, n);
        return;
    }
    watcher_check_line(w, json, n);
    mem_auto char *held = w->held;
    w->held = NULL;
    if (held) watcher_check_line(w, held, strlen(held));
}
