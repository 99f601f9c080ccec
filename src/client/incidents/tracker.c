#include "client/incidents/tracker.h"

#include "base/mem.h"
#include "client/catalog.h"
#include "client/incidents/listed.h"
#include "proto/log/recording.h"

enum {
    /* Pods that restart in a loop are starting for part of the time, so minor symptoms keep an incident open. They do
     * not keep it open forever, because the workload may have been scaled to zero. */
    MINOR_MS = 5 * 60 * 1000,
    /* How long an incident is remembered after it was last listed. */
    UNLISTED_MS = 60 * 60 * 1000,
    /* The tolerated difference between this machine's clock and the masters' clocks. */
    SKEW_MS = 5 * 60 * 1000,
    SYMPTOM_KEYS_MAX = 200,
};

static int64_t later_of(int64_t a, int64_t b)
{
    return a > b ? a : b;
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

static void tracker_put_first(struct mp item, struct buf *out)
{
    buf_clear(out);
    record_write(out, RECORD(FIELD_COPY("severity", item), FIELD_COPY("pattern", item),
                             FIELD_COPY("confidence", item), FIELD_COPY("resource", item),
                             FIELD_COPY("namespace", item), FIELD_COPY("name", item),
                             FIELD_COPY("text", item), FIELD_COPY("from", item)));
}

static struct tracked_incident *tracker_add(struct incident_tracker *t, const char *id,
                                            struct mp first)
{
    mem_grow(t->items, t->count, t->cap, 16);
    struct tracked_incident *k = &t->items[t->count++];
    *k = (struct tracked_incident){.id = mem_strdup(id)};
    tracker_put_first(first, &k->first);
    return k;
}

/* --- one update --- */

struct tracker_pass {
    struct incident_tracker *tracker;
    struct listed_incidents listed;
    int64_t now_ms;
    bool is_cut;        /* The response omits some of the symptoms that the master found. */
    bool is_unfinished; /* The master ran out of time, so any symptom may be missing. */
    incident_notice_fn *notify;
    void *ctx;
};

/* Returns whether the symptom has lasted for long enough. If it still may, the tracker becomes due at that time. */
static bool tracker_has_settled(const struct tracker_pass *p, const struct listed_symptom *s)
{
    int64_t left_ms = p->tracker->settle_ms - s->lasted_ms;
    if (left_ms > 0 && s->ongoing) tracker_wait_until(p->tracker, p->now_ms + left_ms);
    return left_ms <= 0;
}

/* Returns false if the symptom ended before the watch could have seen it. */
static bool tracker_is_current(const struct tracker_pass *p, const struct listed_symptom *s)
{
    int64_t checked_ms = p->tracker->checked_ms;
    return s->ongoing || s->paused || (checked_ms && s->ended_ms >= checked_ms - SKEW_MS);
}

/* A symptom's severity describes the present, whereas its duration counts from its start. When an older symptom becomes
 * an outage, it has to settle again, or one second without a ready replica would be reported. */
static void tracker_time_outages(const struct tracker_pass *p)
{
    struct incident_tracker *t = p->tracker;
    struct known_problems milder = {0};
    for (size_t i = 0; i < p->listed.count; i++)
        for (size_t n = 0; n < p->listed.items[i].count; n++) {
            struct listed_symptom *s = &p->listed.items[i].items[n];
            struct str key = str_of(s->key);
            int64_t since_ms = 0;
            if (s->urgency == URGENCY_MINOR || s->lasted_ms < t->settle_ms) continue;
            if (s->urgency == URGENCY_OUTAGE) {
                bool was_missed = !s->paused && s->ended_ms > t->checked_ms + SKEW_MS;
                if (was_missed || !known_problems_has(&t->milder, key)) continue;
                since_ms = known_problems_time(&t->milder, key);
                if (!since_ms || !s->ongoing) since_ms = p->now_ms;
                s->lasted_ms = p->now_ms - since_ms;
            }
            known_problems_note(&milder, key, s->ongoing ? since_ms : 0);
        }
    known_problems_free(&t->milder);
    t->milder = milder;
}

/* Adds the keys of the new symptoms that have lasted for `min_ms`. If there are too many, the oldest keys go. */
static void tracker_note_keys(struct tracked_incident *k, const struct listed_incident *l,
                              int64_t min_ms)
{
    record_list_auto struct record_list keys = {0};
    struct map added = {0};
    for (size_t i = 0; i < l->count && keys.count < SYMPTOM_KEYS_MAX; i++) {
        const struct listed_symptom *s = &l->items[i];
        if (s->urgency >= URGENCY_NEW && s->lasted_ms >= min_ms &&
            !map_put(&added, s->key, strlen(s->key), k))
            record_list_add(&keys, FIELD_TEXT(NULL, s->key));
    }
    for (struct mp_iter it = mp_items(mp_read_buf(&k->symptoms));
         keys.count < SYMPTOM_KEYS_MAX && mp_iter_next(&it);)
        if (mp_str(it.value).n && !map_get(&added, it.value.s.p, it.value.s.n))
            record_list_add(&keys, FIELD_VALUE(NULL, it.value));
    map_free(&added);
    buf_clear(&k->symptoms);
    record_write(&k->symptoms, FIELD_LIST(NULL, &keys));
}

static struct mp tracker_cause_of(struct mp symptom)
{
    struct mp suspect = mp_at(mp_get(symptom, "possible"), 0);
    return mp_bool(mp_get(suspect, "leading"), false) && !mp_get(symptom, "likely").count
               ? suspect
               : mp_at(mp_get(symptom, "likely"), 0);
}

/* The new symptoms come first, because the first one supplies the cause. */
static void tracker_announce(const struct tracker_pass *p, struct tracked_incident *k,
                             const struct listed_incident *l, bool is_attribution)
{
    record_list_auto struct record_list items = {0};
    for (int is_new = 1; is_new >= 0; is_new--)
        for (size_t i = 0; i < l->count; i++)
            if ((l->items[i].urgency >= URGENCY_NEW) == is_new)
                record_list_add(&items, FIELD_VALUE(NULL, l->items[i].item));
    struct mp symptoms = record_list_end(&items), cause = tracker_cause_of(mp_at(symptoms, 0));
    bool lacks_user = !is_attribution && user_is_unidentified(mp_str(mp_get(cause, "who")));
    k->unattributed = lacks_user ? mp_i64(mp_get(cause, "revision"), 0) : 0;
    p->notify(p->ctx, &(struct incident_notice){.id = k->id,
                                                .first = mp_read_buf(&k->first),
                                                .symptoms = symptoms,
                                                .is_attribution = is_attribution});
}

static void tracker_end(const struct tracker_pass *p, struct tracked_incident *k, int64_t ended_ms)
{
    k->ended = true;
    p->notify(p->ctx, &(struct incident_notice){.ended = true,
                                                .id = k->id,
                                                .first = mp_read_buf(&k->first),
                                                .ended_ms = ended_ms});
}

/* --- incidents that were reported before --- */

/* What a response says about a tracked incident. */
struct incident_update {
    struct map keys; /* The keys of the tracked incident's symptoms, and of their problems. */
    bool is_listed;
    /* Whether it has an ongoing symptom that is minor, recurring or chronic, new, or new and settled. */
    bool has_minor, has_familiar, has_new, has_settled;
    bool has_paused; /* Whether it has a crash loop that is between two crashes. */
    int64_t ended_ms;
    /* An outage that the incident's message did not announce, and the listed incident that has it. */
    const struct listed_symptom *outage;
    struct listed_incident *with_outage;
    /* The listed incident that names the user whom the message lacked, or NULL. */
    const struct listed_incident *attributed;
};

static void update_read_keys(struct incident_update *v, struct tracked_incident *k)
{
    mp_each(it, mp_read_buf(&k->symptoms)) {
        struct str key = mp_str(it.value);
        if (!key.n) continue;
        map_put(&v->keys, key.p, key.n, k);
        map_put(&v->keys, key.p, listed_problem_of_key(key).n, k);
    }
}

static bool update_has(const struct incident_update *v, struct str key)
{
    return map_get(&v->keys, key.p, key.n);
}

/* An ID changes with the cause. When a problem turns recurring or chronic, its start may change as well. */
static bool update_includes(const struct incident_update *v, const struct tracked_incident *k,
                            const struct listed_incident *l)
{
    if (strcmp(k->id, l->id) == 0) return true;
    for (size_t i = 0; i < l->count; i++) {
        const struct listed_symptom *s = &l->items[i];
        bool has_turned = s->urgency == URGENCY_FAMILIAR && !k->ended;
        if (s->urgency != URGENCY_MINOR && update_has(v, has_turned ? s->problem : str_of(s->key)))
            return true;
    }
    return false;
}

static bool update_is_escalation(const struct incident_update *v, const struct tracked_incident *k,
                                 const struct listed_symptom *s)
{
    if (s->urgency != URGENCY_OUTAGE) return false;
    if (mp_is(mp_get(mp_read_buf(&k->first), "severity"), "degraded")) return true;
    return k->is_familiar && !update_has(v, str_of(s->key));
}

static void update_add(struct incident_update *v, const struct tracker_pass *p,
                       const struct tracked_incident *k, struct listed_incident *l)
{
    v->is_listed = true;
    for (size_t i = 0; i < l->count; i++) {
        const struct listed_symptom *s = &l->items[i];
        struct mp cause = k->unattributed ? tracker_cause_of(s->item) : (struct mp){0};
        if (mp_i64(mp_get(cause, "revision"), -1) == k->unattributed &&
            !user_is_unidentified(mp_str(mp_get(cause, "who"))))
            v->attributed = l;
        /* A problem that was there before the incident does not keep it open. */
        if (s->urgency == URGENCY_FAMILIAR && !update_has(v, s->problem)) continue;
        if (s->urgency != URGENCY_MINOR) v->ended_ms = later_of(v->ended_ms, s->ended_ms);
        if (s->paused && s->urgency != URGENCY_MINOR) {
            v->has_paused = true;
            /* A container that restarts at once is hardly ever seen while it is down. */
            v->has_settled |=
                s->urgency >= URGENCY_NEW && s->ended_ms > k->clear_ms && tracker_has_settled(p, s);
        }
        if (!s->ongoing) continue;
        v->has_minor |= s->urgency == URGENCY_MINOR;
        v->has_familiar |= s->urgency == URGENCY_FAMILIAR;
        v->has_new |= s->urgency >= URGENCY_NEW;
        if (s->urgency < URGENCY_NEW || !tracker_has_settled(p, s)) continue;
        v->has_settled = true;
        if (v->outage || l->is_known_outage || !update_is_escalation(v, k, s)) continue;
        v->outage = s;
        v->with_outage = l;
    }
}

/* Finds the tracked incident in the response. Returns false if it has returned after its end, which makes it a new
 * incident. */
static bool update_find(struct incident_update *v, const struct tracker_pass *p,
                        struct tracked_incident *k)
{
    mem_auto bool *matches = mem_zalloc((p->listed.count + 1) * sizeof *matches);
    update_read_keys(v, k);
    for (size_t i = 0; i < p->listed.count; i++) {
        matches[i] = update_includes(v, k, &p->listed.items[i]);
        if (matches[i]) update_add(v, p, k, &p->listed.items[i]);
    }
    map_free(&v->keys);
    if (k->ended && v->has_settled) return false;
    for (size_t i = 0; i < p->listed.count; i++) {
        if (!matches[i]) continue;
        p->listed.items[i].is_tracked = true;
        p->listed.items[i].is_open |= !k->ended;
        tracker_note_keys(k, &p->listed.items[i], p->tracker->settle_ms);
    }
    return true;
}

/* Incidents merge when a common cause is found, and only one of them may announce the outage. */
static void tracker_mark_known_outage(const struct tracker_pass *p, struct tracked_incident *k)
{
    struct incident_update v = {0};
    if (k->ended || k->is_familiar || listed_urgency(mp_read_buf(&k->first)) != URGENCY_OUTAGE)
        return;
    update_read_keys(&v, k);
    for (size_t i = 0; i < p->listed.count; i++)
        p->listed.items[i].is_known_outage |= update_includes(&v, k, &p->listed.items[i]);
    map_free(&v.keys);
}

/* Returns false if the incident can be forgotten. */
static bool tracker_follow(const struct tracker_pass *p, struct tracked_incident *k)
{
    struct incident_update v = {0};
    if (!update_find(&v, p, k)) return false;
    if (v.is_listed) k->listed_ms = p->now_ms;
    if (k->ended) return p->now_ms - k->listed_ms < UNLISTED_MS;
    k->is_familiar |= v.has_familiar && !v.has_new;
    if (v.outage) {
        k->is_familiar = false;
        v.with_outage->is_known_outage = true;
        tracker_put_first(v.outage->item, &k->first);
        tracker_announce(p, k, v.with_outage, false);
    } else if (v.attributed) {
        tracker_announce(p, k, v.attributed, true);
    }
    if (v.has_new || v.has_familiar || v.has_paused) {
        k->clear_ms = 0;
        return true;
    }
    if (p->is_unfinished || (p->is_cut && !v.is_listed)) return true;
    if (!k->clear_ms) k->clear_ms = p->now_ms;
    int64_t due_ms = k->clear_ms + later_of(v.has_minor ? MINOR_MS : 0, p->tracker->settle_ms);
    if (p->now_ms >= due_ms)
        tracker_end(p, k, v.ended_ms ? v.ended_ms : k->clear_ms);
    else
        tracker_wait_until(p->tracker, due_ms);
    return true;
}

/* --- incidents that were not reported yet --- */

/* Returns whether `s` is better than `other` for the heading. A past outage must not label what is going on now. */
static bool tracker_prefers(const struct tracker_pass *p, const struct listed_symptom *s,
                            const struct listed_symptom *other)
{
    if (s->ongoing != other->ongoing) return s->ongoing;
    if (tracker_is_current(p, s) != tracker_is_current(p, other)) return tracker_is_current(p, s);
    return s->urgency > other->urgency;
}

static void tracker_consider_new(const struct tracker_pass *p, struct listed_incident *l)
{
    const struct listed_symptom *first = NULL;
    bool any_settled = false;
    for (size_t i = 0; i < l->count; i++) {
        const struct listed_symptom *s = &l->items[i];
        if (s->urgency < URGENCY_NEW) continue;
        bool settled = tracker_has_settled(p, s);
        any_settled |= settled;
        /* The symptoms of one failure begin moments apart, and should not get two messages. */
        bool settles_soon = s->ongoing && s->lasted_ms >= p->tracker->settle_ms / 3 * 2;
        if ((settled || settles_soon) && (!first || tracker_prefers(p, s, first))) first = s;
    }
    if (!first || !any_settled) return;
    struct tracked_incident *k = tracker_add(p->tracker, l->id, first->item);
    tracker_note_keys(k, l, 0);
    k->listed_ms = p->now_ms;
    k->ended = !tracker_is_current(p, first);
    l->is_tracked = true;
    if (k->ended) return;
    l->is_open = true;
    tracker_announce(p, k, l, false);
    if (!first->ongoing) tracker_follow(p, k);
}

/* Reports a recurring or chronic problem, unless it or another symptom of its incident has been reported. */
static void tracker_consider_familiar(const struct tracker_pass *p, const struct listed_incident *l)
{
    buf_auto struct buf brief = BUF_INIT, items = BUF_INIT;
    struct known_problems *known = &p->tracker->problems;
    const struct listed_symptom *first = NULL;
    bool is_known = l->is_open;
    for (size_t i = 0; i < l->count && !is_known; i++) {
        const struct listed_symptom *s = &l->items[i];
        if (s->urgency != URGENCY_FAMILIAR) continue;
        is_known = known_problems_has(known, s->problem);
        if (!is_known && !first && (s->ongoing || s->paused) && tracker_has_settled(p, s))
            first = s;
    }
    if (!is_known && !first) return;
    for (size_t i = 0; i < l->count; i++)
        if (l->items[i].urgency == URGENCY_FAMILIAR)
            known_problems_note(known, l->items[i].problem, p->now_ms);
    if (is_known) return;
    tracker_put_first(first->item, &brief);
    record_write(&items, FIELD_ARRAY(NULL, FIELD_VALUE(NULL, first->item)));
    p->notify(p->ctx, &(struct incident_notice){.id = l->id,
                                                .first = mp_read_buf(&brief),
                                                .symptoms = mp_read_buf(&items)});
}

void tracker_update(struct incident_tracker *t, struct mp answer, int64_t now_ms,
                    incident_notice_fn *notify, void *ctx)
{
    buf_auto struct buf replacement = BUF_INIT;
    answer = listed_unless_cut_off(answer, now_ms, &replacement);
    struct tracker_pass p = {.tracker = t,
                             .now_ms = now_ms,
                             .is_cut = mp_i64(mp_get(answer, "more"), 0) > 0,
                             .is_unfinished = mp_bool(mp_get(answer, "incomplete"), false),
                             .notify = notify,
                             .ctx = ctx};
    size_t kept = 0;
    listed_incidents_read(answer, &p.listed);
    t->due_ms = 0;
    tracker_time_outages(&p);
    for (size_t i = 0; i < t->count; i++) tracker_mark_known_outage(&p, &t->items[i]);
    for (size_t i = 0; i < t->count; i++) {
        if (tracker_follow(&p, &t->items[i]))
            t->items[kept++] = t->items[i];
        else
            tracked_incident_free(&t->items[i]);
    }
    t->count = kept;
    for (size_t i = 0; i < p.listed.count; i++)
        if (!p.listed.items[i].is_tracked) tracker_consider_new(&p, &p.listed.items[i]);
    for (size_t i = 0; i < p.listed.count; i++) tracker_consider_familiar(&p, &p.listed.items[i]);
    known_problems_expire(&t->problems, now_ms);
    listed_incidents_free(&p.listed);
    t->checked_ms = now_ms;
}

static void tracker_note_announcement(void *announces, const struct incident_notice *n)
{
    *(bool *)announces |= !n->ended;
}

bool tracker_would_announce(const struct incident_tracker *t, struct mp answer, int64_t now_ms)
{
    record_list_auto struct record_list incidents = {0}, problems = {0}, milder = {0};
    struct incident_tracker copy = {t->settle_ms, .checked_ms = t->checked_ms};
    bool announces = false;
    tracker_save(t, &incidents);
    known_problems_save(&t->problems, &problems);
    known_problems_save(&t->milder, &milder);
    tracker_load(&copy, record_list_end(&incidents));
    known_problems_load(&copy.problems, record_list_end(&problems));
    known_problems_load(&copy.milder, record_list_end(&milder));
    tracker_update(&copy, answer, now_ms, tracker_note_announcement, &announces);
    tracker_free(&copy);
    return announces;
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
                                    OMIT_EMPTY(FIELD_BOOL("familiar", k->is_familiar)),
                                    OMIT_EMPTY(FIELD_INT("unattributed", k->unattributed)),
                                    FIELD_BOOL("ended", k->ended)));
    }
}

void tracker_load(struct incident_tracker *t, struct mp incidents)
{
    mp_each(it, incidents) {
        mem_auto char *id = object_text(it.value, "incident");
        struct tracked_incident *k = tracker_add(t, id, mp_get(it.value, "first"));
        record_write(&k->symptoms, FIELD_VALUE(NULL, mp_get(it.value, "symptoms")));
        k->is_familiar = mp_bool(mp_get(it.value, "familiar"), false);
        k->unattributed = mp_i64(mp_get(it.value, "unattributed"), 0);
        k->listed_ms = listed_time_ms(it.value, "listed");
        k->clear_ms = listed_time_ms(it.value, "clear");
        k->ended = mp_bool(mp_get(it.value, "ended"), false);
    }
}

void tracker_free(struct incident_tracker *t)
{
    for (size_t i = 0; i < t->count; i++) tracked_incident_free(&t->items[i]);
    mem_free(t->items);
    known_problems_free(&t->problems);
    known_problems_free(&t->milder);
}
