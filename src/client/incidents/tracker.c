#include "client/incidents/tracker.h"

#include "base/mem.h"
#include "client/catalog.h"
#include "proto/scalar/timefmt.h"

#include <inttypes.h>

enum {
    /* Pods that restart in a loop are starting for part of the time, so minor symptoms keep an incident open. They do
     * not keep it open forever, because the workload may have been scaled to zero. */
    MINOR_MS = 5 * 60 * 1000,
    /* How long an incident is remembered after it was last listed. */
    UNLISTED_MS = 60 * 60 * 1000,
    /* The tolerated difference between this machine's clock and the masters' clocks. */
    SKEW_MS = 5 * 60 * 1000,
    SYMPTOM_KEYS_MAX = 50,
};

/* The items of one response that belong to the same incident. */
struct listed_incident {
    char *id;
    struct record_list items, keys;
    struct mp symptoms, symptom_keys; /* The finished lists. */
    bool serious, lingers;            /* Whether a serious or a minor symptom is ongoing. */
    /* The duration of the longest serious symptom, or -1 if there is none, and of the longest that is ongoing. */
    int64_t lasted_ms, ongoing_ms;
    int64_t ended_ms;
    bool known;
};

struct listed_incidents {
    struct listed_incident *items;
    size_t count, cap;
};

static int64_t time_ms_at(struct mp item, const char *path)
{
    int64_t us = 0;
    return time_parse(mp_str(mp_path(item, path)), &us) ? us / 1000 : 0;
}

static int64_t later_of(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

static char *symptom_key(struct mp item)
{
    struct str resource = mp_str(mp_get(item, "resource")), ns = mp_str(mp_get(item, "namespace")),
               name = mp_str(mp_get(item, "name")), reason = mp_str(mp_get(item, "reason"));
    return mem_printf("%.*s/%.*s/%.*s/%.*s/%" PRId64, STR_ARGS(resource), STR_ARGS(ns),
                      STR_ARGS(name), STR_ARGS(reason), mp_i64(mp_path(item, "from.revision"), 0));
}

/* Older masters do not name incidents, so their symptoms are grouped by cause. */
static char *incident_id(struct mp item)
{
    int64_t cause = mp_i64(mp_get(mp_at(mp_get(item, "likely"), 0), "revision"), 0);
    if (mp_str(mp_get(item, "incident")).n) return object_text(item, "incident");
    return cause ? mem_printf("%" PRId64, cause) : symptom_key(item);
}

static struct listed_incident *listed_incident_of(struct listed_incidents *all, struct mp item)
{
    mem_auto char *id = incident_id(item);
    for (size_t i = 0; i < all->count; i++)
        if (strcmp(all->items[i].id, id) == 0) return &all->items[i];
    mem_grow(all->items, all->count, all->cap, 16);
    all->items[all->count] = (struct listed_incident){.id = mem_strdup(id), .lasted_ms = -1};
    return &all->items[all->count++];
}

/* The master measures the duration, so that it does not depend on this machine's clock. */
static int64_t symptom_lasted_ms(struct mp item)
{
    struct mp value = mp_get(item, "seconds");
    double seconds = value.type == MP_DOUBLE ? value.d : (double)mp_i64(value, 0);
    return seconds > 0 && seconds < 1e12 ? (int64_t)(seconds * 1000) : 0;
}

static void listed_incident_add(struct listed_incident *l, struct mp item)
{
    mem_auto char *key = symptom_key(item);
    bool minor = mp_bool(mp_get(item, "minor"), false), ongoing = mp_get(item, "to").type != MP_MAP;
    record_list_add(&l->items, FIELD_VALUE(NULL, item));
    l->lingers |= ongoing && minor;
    if (minor) return;
    if (l->keys.count < SYMPTOM_KEYS_MAX) record_list_add(&l->keys, FIELD_TEXT(NULL, key));
    l->serious |= ongoing;
    l->lasted_ms = later_of(l->lasted_ms, symptom_lasted_ms(item));
    if (ongoing) l->ongoing_ms = later_of(l->ongoing_ms, symptom_lasted_ms(item));
    l->ended_ms = later_of(l->ended_ms, time_ms_at(item, "to.time"));
}

static void listed_incidents_read(struct mp answer, struct listed_incidents *all)
{
    for (struct mp_iter it = mp_items(mp_get(answer, "items")); mp_iter_next(&it);)
        if (it.value.type == MP_MAP && !mp_is(mp_get(it.value, "reason"), "unseen"))
            listed_incident_add(listed_incident_of(all, it.value), it.value);
    for (size_t i = 0; i < all->count; i++) {
        all->items[i].symptoms = record_list_end(&all->items[i].items);
        all->items[i].symptom_keys = record_list_end(&all->items[i].keys);
    }
}

static bool is_same_incident(const struct tracked_incident *k, const struct listed_incident *l)
{
    struct mp keys = mp_read_buf(&k->symptoms);
    if (strcmp(k->id, l->id) == 0) return true;
    for (struct mp_iter it = mp_items(l->symptom_keys); mp_iter_next(&it);)
        if (mp_list_has(keys, mp_str(it.value))) return true;
    return false;
}

static void tracker_wait_until(struct incident_tracker *t, int64_t due_ms)
{
    if (!t->due_ms || due_ms < t->due_ms) t->due_ms = due_ms;
}

static void tracked_incident_free(struct tracked_incident *k)
{
    mem_free(k->id);
    buf_free(&k->first);
    buf_free(&k->symptoms);
}

static struct tracked_incident *tracker_add(struct incident_tracker *t, const char *id,
                                            struct mp first, struct mp symptom_keys)
{
    mem_grow(t->items, t->count, t->cap, 16);
    struct tracked_incident *k = &t->items[t->count++];
    *k = (struct tracked_incident){.id = mem_strdup(id)};
    record_write(&k->first, RECORD(FIELD_COPY("resource", first), FIELD_COPY("namespace", first),
                                   FIELD_COPY("name", first), FIELD_COPY("text", first),
                                   FIELD_COPY("from", first)));
    record_write(&k->symptoms, FIELD_VALUE(NULL, symptom_keys));
    return k;
}

/* --- one update --- */

struct tracker_pass {
    struct incident_tracker *tracker;
    struct listed_incidents listed;
    int64_t now_ms;
    bool complete; /* Whether the response lists every incident. */
    incident_notice_fn *notify;
    void *ctx;
};

static void tracker_end(const struct tracker_pass *p, struct tracked_incident *k, int64_t ended_ms)
{
    k->ended = true;
    p->notify(p->ctx, &(struct incident_notice){.ended = true,
                                                .id = k->id,
                                                .first = mp_read_buf(&k->first),
                                                .ended_ms = ended_ms});
}

/* Updates an incident that was reported before. Returns false if it can be forgotten. */
static bool tracker_follow(const struct tracker_pass *p, struct tracked_incident *k)
{
    struct incident_tracker *t = p->tracker;
    bool listed = false, serious = false, lingers = false;
    int64_t ended_ms = 0;
    for (size_t i = 0; i < p->listed.count; i++) {
        struct listed_incident *l = &p->listed.items[i];
        if (!is_same_incident(k, l)) continue;
        /* An incident that returns after its end was reported is a new one, once it has settled again. */
        if (k->ended && l->serious && l->ongoing_ms >= t->settle_ms) return false;
        if (k->ended && l->serious) tracker_wait_until(t, p->now_ms + t->settle_ms - l->ongoing_ms);
        listed = l->known = true;
        serious |= l->serious;
        lingers |= l->lingers;
        ended_ms = later_of(ended_ms, l->ended_ms);
    }
    if (listed) k->listed_ms = p->now_ms;
    if (k->ended) return p->now_ms - k->listed_ms < UNLISTED_MS;
    k->clear_ms = serious ? 0 : k->clear_ms ? k->clear_ms : p->now_ms;
    if (serious) return true;
    int64_t wait_ms = !listed && !p->complete ? UNLISTED_MS : lingers ? MINOR_MS : 0;
    int64_t due_ms = k->clear_ms + later_of(wait_ms, t->settle_ms);
    if (p->now_ms >= due_ms)
        tracker_end(p, k, ended_ms ? ended_ms : k->clear_ms);
    else
        tracker_wait_until(t, due_ms);
    return true;
}

static void tracker_consider(const struct tracker_pass *p, const struct listed_incident *l)
{
    struct incident_tracker *t = p->tracker;
    if (l->lasted_ms < t->settle_ms) {
        if (l->serious) tracker_wait_until(t, p->now_ms + t->settle_ms - l->ongoing_ms);
        return;
    }
    struct tracked_incident *k = tracker_add(t, l->id, mp_at(l->symptoms, 0), l->symptom_keys);
    k->listed_ms = p->now_ms;
    k->ended = !l->serious && (!t->checked_ms || l->ended_ms < t->checked_ms - SKEW_MS);
    if (k->ended) return;
    p->notify(p->ctx, &(struct incident_notice){
                          .id = k->id, .first = mp_read_buf(&k->first), .symptoms = l->symptoms});
    if (!l->serious) tracker_follow(p, k);
}

void tracker_update(struct incident_tracker *t, struct mp answer, int64_t now_ms,
                    incident_notice_fn *notify, void *ctx)
{
    struct tracker_pass p = {.tracker = t,
                             .now_ms = now_ms,
                             .complete = !mp_i64(mp_get(answer, "more"), 0) &&
                                         !mp_bool(mp_get(answer, "incomplete"), false),
                             .notify = notify,
                             .ctx = ctx};
    size_t kept = 0;
    listed_incidents_read(answer, &p.listed);
    t->due_ms = 0;
    for (size_t i = 0; i < t->count; i++) {
        if (tracker_follow(&p, &t->items[i]))
            t->items[kept++] = t->items[i];
        else
            tracked_incident_free(&t->items[i]);
    }
    t->count = kept;
    for (size_t i = 0; i < p.listed.count; i++)
        if (!p.listed.items[i].known) tracker_consider(&p, &p.listed.items[i]);
    for (size_t i = 0; i < p.listed.count; i++) {
        mem_free(p.listed.items[i].id);
        record_list_free(&p.listed.items[i].items);
        record_list_free(&p.listed.items[i].keys);
    }
    mem_free(p.listed.items);
    t->checked_ms = now_ms;
}

/* --- the stored form --- */

void tracker_save(const struct incident_tracker *t, struct record_list *out)
{
    for (size_t i = 0; i < t->count; i++) {
        const struct tracked_incident *k = &t->items[i];
        record_list_add(out, RECORD(FIELD_TEXT("incident", k->id), FIELD_VALUE("first", &k->first),
                                    FIELD_VALUE("symptoms", &k->symptoms),
                                    FIELD_TIME_MS("listed", k->listed_ms),
                                    FIELD_IF(k->clear_ms, FIELD_TIME_MS("clear", k->clear_ms)),
                                    FIELD_BOOL("ended", k->ended)));
    }
}

void tracker_load(struct incident_tracker *t, struct mp incidents)
{
    for (struct mp_iter it = mp_items(incidents); mp_iter_next(&it);) {
        mem_auto char *id = object_text(it.value, "incident");
        struct tracked_incident *k =
            tracker_add(t, id, mp_get(it.value, "first"), mp_get(it.value, "symptoms"));
        k->listed_ms = time_ms_at(it.value, "listed");
        k->clear_ms = time_ms_at(it.value, "clear");
        k->ended = mp_bool(mp_get(it.value, "ended"), false);
    }
}

void tracker_free(struct incident_tracker *t)
{
    for (size_t i = 0; i < t->count; i++) tracked_incident_free(&t->items[i]);
    mem_free(t->items);
}
