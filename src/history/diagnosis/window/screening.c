/* Follows each object through the vitals, and notes which ones a diagnosis needs. */
#include "history/diagnosis/window/screening_internal.h"

#include "base/clock.h"
#include "base/compare.h"
#include "base/hash.h"
#include "history/replay/replay.h"

#include <stdlib.h>

static struct family *family_get(struct screening *s, uint32_t key)
{
    struct family *f = map_get(&s->families, &key, sizeof key);
    if (f) return f;
    f = arena_new_of(s->arena, struct family);
    *f = (struct family){key, .wanted = VITALS_UNKNOWN_COUNT, .problem_from_ms = INT64_MAX};
    map_put(&s->families, &f->key, sizeof key, f);
    return f;
}

static void need_members_around(struct screened *o)
{
    for (int i = 0; o && o->newer && i < MEMBERS_AFTER; i++) o = o->newer;
    for (int i = 0; o && i < MEMBERS_BEFORE + MEMBERS_AFTER; i++, o = o->older) o->is_needed = true;
}

/* A Job that a user ran, such as a migration, may be a cause although it succeeded. */
static void need_recent_jobs(struct screening *s, uint32_t ns)
{
    struct screened *job = map_get(&s->newest_jobs, &ns, sizeof ns);
    for (int i = 0; job && i < RECENT_KEPT; i++, job = job->older_job) job->is_needed = true;
}

/* A workload that has grown since the last good start may have taken the space or the quota. */
static void need_grown(struct screening *s, int64_t started_ms)
{
    for (size_t i = 0; i < RECENT_KEPT && s->grown[i]; i++)
        s->grown[i]->is_needed |= s->grown[i]->rollouts->grown_ms + SLOW_START_MS >= started_ms;
}

static void note_problem(struct screening *s, struct screened *o, int64_t from_ms, int64_t to_ms)
{
    struct family *f = o->family;
    if (!o->has_problem) need_recent_jobs(s, o->ns);
    if (!o->has_problem) need_members_around(f->newest);
    if (!o->has_problem) {
        need_grown(s, f->started_ms);
        mem_grow(s->problems, s->problem_count, s->problem_cap, 16);
        s->problems[s->problem_count++] = (struct problem_start){s->revision, f->started_ms};
    }
    if (o->role == VITALS_REPLICASET) map_put(&s->alarmed, &o->ns, sizeof o->ns, o);
    o->is_needed = o->has_problem = f->has_problem = true;
    if (from_ms < f->problem_from_ms) f->problem_from_ms = from_ms;
    if (to_ms > f->problem_to_ms) f->problem_to_ms = to_ms;
}

static void follow_health(struct screening *s, struct screened *o, const struct vitals *v)
{
    int64_t ms = v->time_ms;
    bool is_pod = o->role == VITALS_POD,
         ends = v->type == EVENT_DELETING || v->type == EVENT_REMOVED;
    if (v->health == HEALTH_ALARM) note_problem(s, o, ms, ms);
    o->family->lost_old_pod |= is_pod && ends && !o->created;
    if (is_pod && o->is_deleted) return;
    /* A pod that was changed may have left its Service. */
    if (is_pod && v->type == EVENT_UPDATED && v->by_user) note_problem(s, o, ms, ms);
    if (!ends && (v->health == HEALTH_UNCHANGED || v->health == o->health)) return;
    bool was_slow = o->health == HEALTH_STARTING &&
                    ms - o->since_ms >= (ends ? ABORTED_START_MS : SLOW_START_MS);
    if (was_slow || o->health >= HEALTH_FAILING) note_problem(s, o, o->since_ms, ms);
    if (is_pod && v->type != EVENT_CREATED && !ends &&
        (v->health == HEALTH_STARTING || o->health == HEALTH_DONE))
        note_problem(s, o, ms, ms + SLOW_START_MS);
    if (is_pod && o->health == HEALTH_STARTING && v->health == HEALTH_WELL)
        o->family->started_ms = o->since_ms;
    o->health = ends ? HEALTH_DONE : v->health;
    o->since_ms = ms;
}

static void follow_endpoints(struct screening *s, struct screened *o, const struct vitals *v,
                             uint64_t revision)
{
    struct loss *open = o->losses && !o->losses->to ? o->losses : NULL;
    struct family *before = o->family;
    if (v->value) o->family = family_get(s, v->family);
    bool is_plain = v->value && before == o->family && !before->is_ambiguous;
    unsigned ready = v->value, wanted = is_plain ? before->wanted : VITALS_UNKNOWN_COUNT;
    /* What the first change replaced is unknown, so it may end an outage, unless it is a step of a rollout. */
    bool is_rollout = ready > wanted || (before->lost_old_pod && 2 * ready > wanted);
    o->is_needed |= o->value == VITALS_UNKNOWN_COUNT && v->type != EVENT_CREATED && !is_rollout &&
                    (int64_t)v->time_ms >= s->since_ms;
    if (!open && v->type != EVENT_CREATED && ready < o->value && ready < wanted) {
        open = arena_new_of(s->arena, struct loss);
        *open = (struct loss){revision,         .from_ms = v->time_ms,     .level = o->value,
                              .family = before, .nearest = before->newest, .earlier = o->losses};
        o->losses = open;
    }
    o->value = ready;
    if (!open) return;
    open->to_ms = v->time_ms;
    open->matters |=
        !is_plain || !before->newest || v->by_user || open->from_ms - o->since_ms < SLOW_START_MS;
    if (ready >= open->level || ready >= wanted) open->to = revision;
}

/* Returns whether the change may be a symptom by itself: a new shape, a stop, a leap in size, or a move in a fight. */
static bool follow_rollout(struct screening *s, struct screened *o, const struct vitals *v)
{
    if (!o->rollouts) o->rollouts = arena_new_of(s->arena, struct rollouts);
    struct rollouts *r = o->rollouts;
    const struct vitals last = r->count ? r->last : *v;
    bool scales = v->value != last.value, rolls = v->pod_spec != last.pod_spec, returns = false;
    if (r->count && !v->by_user && !scales && !rolls) return v->shape != last.shape;
    for (size_t i = 0; i < SPECS_KEPT; i++) returns |= rolls && r->specs[i] == v->pod_spec;
    if (rolls) r->specs[r->spec_count++ % SPECS_KEPT] = last.pod_spec;
    bool may_fight = scales ? r->scaler && r->scaler != v->author
                            : v->author != last.author && (returns || !rolls);
    if (scales) r->scaler = v->author;
    bool grows = v->value > last.value || v->type == EVENT_CREATED;
    if (grows) s->grown[s->grown_count++ % RECENT_KEPT] = o;
    if (grows) r->grown_ms = v->time_ms;
    r->rollbacks += returns;
    r->last = *v;
    /* What the first change replaced is unknown, which is acceptable only before the period that was asked about. */
    if (!r->count++) return v->type != EVENT_CREATED && (int64_t)v->time_ms >= s->since_ms;
    return may_fight || v->shape != last.shape || !v->value || v->value > 2 * last.value + 1;
}

static void follow_workload(struct screening *s, struct screened *o, const struct vitals *v)
{
    struct family *f = o->family;
    f->is_ambiguous |= f->workload && f->workload != o;
    f->is_daemonset |= v->role == VITALS_DAEMONSET;
    f->workload = o;
    if (v->role == VITALS_WORKLOAD && (v->type == EVENT_CREATED || v->type == EVENT_UPDATED)) {
        f->wanted = v->value;
        o->is_needed |= follow_rollout(s, o, v);
    }
    o->is_needed |= v->type == EVENT_DELETING || v->type == EVENT_REMOVED;
    /* Other pods on their nodes may have depended on those of a workload that stops. */
    if (v->by_user && (!f->wanted || v->type == EVENT_DELETING || v->type == EVENT_REMOVED))
        need_members_around(f->newest);
}

/* A struct screened begins with its key, so these two functions accept either. */
static uint64_t screened_hash(const void *key)
{
    return hash_bytes(key, sizeof(uint64_t));
}

static bool screened_has_key(const void *o, const void *key)
{
    return *(const uint64_t *)o == *(const uint64_t *)key;
}

struct screened *screened_find(const struct screening *s, uint64_t key)
{
    return hash_set_find(&s->objects, screened_hash(&key), screened_has_key, &key);
}

static struct screened *screened_get(struct screening *s, const struct vitals *v)
{
    uint64_t key = v->object;
    struct screened **recent = &s->recent[key % COUNT_OF(s->recent)], *o = *recent;
    if (!o || o->key != key) o = *recent = screened_find(s, key);
    if (o && o->role != VITALS_WARNING) return o;
    if (!o) {
        o = arena_new_of(s->arena, struct screened);
        *o = (struct screened){key, .ns = v->ns, .value = VITALS_UNKNOWN_COUNT,
                               .family = family_get(s, v->family), .next = s->all};
        hash_set_add(&s->objects, screened_hash(o), o);
        s->all = *recent = o;
    }
    /* A Warning does not tell the role of its subject, so the subject's first own event does. */
    o->role = v->role == VITALS_SERVICE ? VITALS_ENDPOINTS : v->role;
    if (!is_member(o)) return o;
    o->older = o->family->newest;
    if (o->older) o->older->newer = o;
    if (o->role == VITALS_JOB && v->by_user)
        o->older_job = map_put(&s->newest_jobs, &o->ns, sizeof o->ns, o);
    return o->family->newest = o;
}

/* Returns whether the event is routine. */
static bool follow_event(struct screening *s, struct screened *o, const struct vitals *v,
                         uint64_t revision)
{
    bool is_status = screened_event_at(s, revision)->is_status, repeats;
    if (v->role == VITALS_WARNING) {
        if (v->value) map_put(&s->alarmed, &o->ns, sizeof o->ns, o);
        if (v->health == HEALTH_ALARM || !o->created) note_problem(s, o, v->time_ms, v->time_ms);
        return true;
    }
    switch (v->role) {
    case VITALS_SERVICE:
        if (v->type != EVENT_CREATED) o->since_ms = v->time_ms;
        return false;
    case VITALS_ENDPOINTS:
        follow_endpoints(s, o, v, revision);
        o->is_needed |= v->by_user;
        return true;
    case VITALS_DATA:
        repeats = v->type == EVENT_UPDATED && v->author == o->value;
        o->value = v->author;
        return repeats;
    case VITALS_OTHER:
        repeats = is_status && v->health == HEALTH_WELL && o->health == HEALTH_WELL;
        o->health = is_status ? v->health : HEALTH_UNCHANGED;
        repeats &= v->shape == o->value;
        o->value = v->shape;
        return repeats;
    case VITALS_WORKLOAD:
    case VITALS_DAEMONSET:
        follow_workload(s, o, v);
        follow_health(s, o, v);
        return is_status || (v->role == VITALS_WORKLOAD && v->type == EVENT_UPDATED);
    default:
        follow_health(s, o, v);
        o->is_needed |= v->by_user && (o->role != VITALS_JOB || v->type == EVENT_UPDATED);
        return true;
    }
}

static void screening_add(struct screening *s, const struct vitals *v, uint64_t revision)
{
    if (v->type == EVENT_ATTRIBUTED) {
        struct screened *known = screened_find(s, v->object);
        if (known && !(known->rollouts && known->rollouts->last.by_user))
            known->is_needed |= v->by_user;
        return;
    }
    if (revision > s->last) return;
    struct screened *o = screened_get(s, v);
    struct screened_event *e = screened_event_at(s, revision);
    bool is_own = v->role == o->role;
    if (is_own && v->type == EVENT_CREATED) {
        if (!o->last) o->created = revision;
        o->is_deleted = o->is_removed = false;
    }
    *e = (struct screened_event){o->last ? (uint32_t)(revision - o->last) : 0, v->size,
                                 .is_status =
                                     v->type == EVENT_STATUS || v->type == EVENT_REPLICAS_OBSERVED};
    e->is_routine = follow_event(s, o, v, revision);
    /* A change is compared with the version just before it. */
    if (!e->is_routine && o->role >= VITALS_DATA) (e - e->distance)->is_routine = false;
    o->last = revision;
    o->count++;
    o->is_deleted |= is_own && v->type == EVENT_DELETING;
    o->is_removed |= is_own && v->type == EVENT_REMOVED;
}

/* What is still under way at the end may yet turn out to be a problem. The objects from `known` on are done. */
static void screening_conclude(struct screening *s, const struct screened *known, int64_t end_ms)
{
    for (struct screened *o = s->all; o != known; o = o->next) {
        if (o->role >= VITALS_DATA) {
            /* The newest version has not yet proven to be like the others. */
            struct screened_event *last = screened_event_at(s, o->last);
            last->is_routine = (last - last->distance)->is_routine = false;
            continue;
        }
        bool is_starting = o->health == HEALTH_STARTING;
        if (o->health >= HEALTH_FAILING || (is_starting && end_ms - o->since_ms >= NEAR_MS))
            note_problem(s, o, o->since_ms, INT64_MAX);
        o->is_needed |= !o->is_removed && (is_starting || o->is_deleted ||
                                           (o->role == VITALS_JOB && o->health != HEALTH_DONE) ||
                                           (o->role == VITALS_ENDPOINTS && !o->value));
        const struct rollouts *r = o->rollouts;
        o->is_needed |= r && (r->count < HABIT || (r->rollbacks && r->rollbacks < HABIT) ||
                              (r->grown_ms && map_get(&s->alarmed, &o->ns, sizeof o->ns)));
        /* A DaemonSet that loses its nodes looks healthy. */
        o->is_needed |= o->role == VITALS_POD && o->family->is_daemonset;
        if (o->has_problem && is_member(o)) need_members_around(o);
        if (o->role == VITALS_JOB) need_recent_jobs(s, o->ns);
    }
    for (struct screened *o = s->all; o != known; o = o->next) {
        if (o->family->has_problem && o == o->family->newest) need_members_around(o);
        for (struct loss *l = o->losses; l; l = l->earlier) {
            if (!l->to) l->to_ms = end_ms;
            l->matters |= l->to_ms - l->from_ms >= ROLLOUT_MS ||
                          (l->from_ms - NEAR_MS <= l->family->problem_to_ms &&
                           l->to_ms + NEAR_MS >= l->family->problem_from_ms);
            o->is_needed |= l->matters;
            if (l->matters) need_members_around(l->nearest);
        }
    }
}

/* Judges by the first chunks of a pass. Reading what the pass picks takes about as long again. */
static bool would_be_late(const struct window *w, size_t done, uint64_t began_ms)
{
    size_t count = w->screening->chunk_count;
    return count > USUAL_CHUNKS && done == USUAL_CHUNKS / 2 &&
           began_ms + 2 * (clock_now_ms() - began_ms) * count / done + READ_RESERVE_MS >
               w->describer->q->end_ms;
}

/* Fills `order` with the indexes of a chunk's vitals in these buckets, sorted by revision, and returns their number. */
static size_t order_vitals(const struct screening *s, const struct buf *items, uint64_t buckets,
                           uint16_t order[VITALS_CHUNK_REVISIONS])
{
    const struct vitals *v = (const struct vitals *)items->data;
    uint64_t taken[VITALS_CHUNK_REVISIONS / 64] = {0};
    size_t count = 0;
    for (size_t i = 0; i < items->len / sizeof *v && i < VITALS_CHUNK_REVISIONS; i++) {
        unsigned offset = v[i].offset % VITALS_CHUNK_REVISIONS;
        if (!(buckets >> chunk_bucket(v[i].ns) & 1)) continue;
        order[offset] = (uint16_t)i;
        taken[offset / 64] |= UINT64_C(1) << offset % 64;
        if (v[i].type == EVENT_CREATED)
            hash_set_prefetch(&s->objects, screened_hash(&(uint64_t){v[i].object}));
    }
    for (size_t word = 0; word < COUNT_OF(taken); word++)
        for (uint64_t bits = taken[word]; bits; bits &= bits - 1)
            order[count++] = order[word * 64 + (size_t)__builtin_ctzll(bits)];
    return count;
}

int screening_follow(struct window *w, bool cluster_scope, struct str ns)
{
    struct screening *s = w->screening;
    struct error *err = &w->describer->q->err;
    uint64_t began_ms = clock_now_ms();
    struct chunk_sections scope =
        cluster_scope ? (struct chunk_sections){0, 1} : vitals_sections(ns);
    if (s->chunk_count <= FEW_CHUNKS) scope = vitals_sections(ALL_NAMESPACES);
    uint64_t buckets = ((1ULL << scope.end) - (1ULL << scope.first)) & ~s->followed;
    if (!buckets) return 0;
    buf_auto struct buf items = BUF_INIT;
    uint16_t order[VITALS_CHUNK_REVISIONS] = {0};
    const struct screened *known = s->all;
    size_t problem = 0, problems = s->problem_count;
    if (problems) qsort(s->problems, problems, sizeof *s->problems, compare_u64s);
    memset(s->grown, 0, sizeof s->grown);
    s->grown_count = 0;
    s->followed |= buckets;
    for (size_t age = s->chunk_count; age--;) {
        if (would_be_late(w, s->chunk_count - age, began_ms)) {
            w->is_hurried = true;
            return error_set(err, E_TOOBIG, "the query takes too long: ask about a shorter period");
        }
        if (!chunk_file_unpack(&s->chunks[age], scope, &items))
            return error_set(err, E_CORRUPT, "the history index is damaged: delete past-index");
        uint64_t first = (vitals_chunk_of(s->last) - age) * VITALS_CHUNK_REVISIONS + 1;
        for (size_t i = 0, count = order_vitals(s, &items, buckets, order); i < count; i++) {
            const struct vitals *v = (const struct vitals *)items.data + order[i];
            s->revision = first + v->offset % VITALS_CHUNK_REVISIONS;
            if (s->revision < s->first) continue;
            while (problem < problems && s->problems[problem].revision < s->revision)
                need_grown(s, s->problems[problem++].started_ms);
            screening_add(s, v, s->revision);
        }
    }
    while (problem < problems) need_grown(s, s->problems[problem++].started_ms);
    s->revision = UINT64_MAX;
    screening_conclude(s, known, w->end.ms);
    return 0;
}

/* A screening cannot judge the first change that it sees of a workload, because it lacks the version before. If that
 * change is within the queried period, the whole workload is read. To avoid reading all of them, the period is made to
 * begin FEW_CHUNKS after the screening does. The response reports that revision as `searchedFrom`. */
static void shorten_period(struct window *w, struct screening *s)
{
    struct instant start = {s->first - 1 + (uint64_t)FEW_CHUNKS * VITALS_CHUNK_REVISIONS, 0};
    if (start.revision >= s->last || w->rc) return;
    w->rc = window_time_of(w->describer, start.revision, &start.ms);
    if (w->rc || start.ms <= s->since_ms) return;
    w->cut = start;
    s->since_ms = start.ms;
}

struct screening *screening_new(struct window *w)
{
    struct past_log *log = w->describer->log;
    uint64_t from = w->first_revision, to = w->end.revision, end_ms = w->describer->q->end_ms;
    end_ms = end_ms > SCREENING_RESERVE_MS ? end_ms - SCREENING_RESERVE_MS : 0;
    if (to < from + VITALS_CHUNK_REVISIONS) return NULL;
    struct screening *s = mem_new(struct screening);
    s->arena = arena_new();
    s->objects.hash = screened_hash;
    s->first = s->last = to;
    s->since_ms = w->since_ms;
    uint64_t since;
    if (replay_revision_at(log->store, w->since_ms, &since, NULL) || since < from) since = from;
    for (uint64_t chunk = vitals_chunk_of(to); s->chunk_count < CHUNKS_MAX; chunk--) {
        chunk_file_auto struct chunk_file f = {0};
        uint64_t block = chunk * CHUNK_BLOCKS;
        if (s->chunk_count >= USUAL_CHUNKS &&
            (w->is_hurried || chunk + FEW_CHUNKS < vitals_chunk_of(since)))
            break;
        /* A restore skips billions of revisions, and the screening starts after them. */
        if (past_index_after(log, NULL, 0, block) >= block + CHUNK_BLOCKS ||
            !vitals_get(log, chunk, end_ms, &f))
            break;
        mem_grow(s->chunks, s->chunk_count, s->chunk_cap, 16);
        s->chunks[s->chunk_count++] = f;
        s->count += f.head.plain[CHUNK_BUCKETS] / sizeof(struct vitals);
        f.bytes = BUF_INIT;
        s->first = block_first(block > block_of(from) ? block : block_of(from));
        if (s->first <= from) break;
    }
    if (s->count < VITALS_CHUNK_REVISIONS / 4) {
        screening_free(s);
        return NULL;
    }
    if (w->is_hurried && since < s->first) shorten_period(w, s);
    s->picks = mem_zalloc(to - s->first + 1);
    s->events = mem_zalloc((to - s->first + 1) * sizeof *s->events);
    return s;
}

void screening_free(struct screening *s)
{
    if (!s) return;
    while (s->chunk_count) chunk_file_free(&s->chunks[--s->chunk_count]);
    mem_free(s->chunks);
    mem_free(s->problems);
    hash_set_free(&s->objects);
    map_free(&s->families);
    map_free(&s->alarmed);
    map_free(&s->newest_jobs);
    arena_free(s->arena);
    mem_free(s->events);
    mem_free(s->picks);
    mem_free(s);
}
