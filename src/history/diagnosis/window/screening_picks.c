/* Answers questions about a finished screening, and picks the events to read. */
#include "history/diagnosis/window/screening_internal.h"

uint64_t screening_start(const struct screening *s)
{
    return s ? s->first : UINT64_MAX;
}

struct screened *screening_find(const struct screening *s, const struct kind *kind, struct str ns,
                                struct str name)
{
    return s ? screened_find(s, vitals_object(kind, ns, name)) : NULL;
}

bool screened_is_deferred(const struct screened *o)
{
    return o && o->is_deferred;
}

static const struct family *family_find(const struct screening *s, struct str ns,
                                        struct str workload)
{
    return map_get(&s->families, &(uint32_t){vitals_family(ns, workload)}, sizeof(uint32_t));
}

uint32_t screening_quiet_family(const struct screening *s, const struct screened *o, struct str ns,
                                struct str name)
{
    if (!s) return 0;
    const struct family *f = o ? o->family : family_find(s, ns, name);
    return f && f->has_deferred && !f->has_problem ? f->key : 0;
}

bool screening_clears_loss(const struct screening *s, const struct screened *endpoints,
                           uint64_t revision)
{
    if (!endpoints || revision < s->first) return false;
    const struct loss *l = endpoints->losses;
    while (l && l->from > revision) l = l->earlier;
    return !l || !l->matters || (l->to && l->to < revision);
}

bool screening_is_large(const struct screening *s)
{
    return s->count > LARGE_SCREENING;
}

bool screened_may_exist(const struct screened *o, uint64_t revision)
{
    return o->created <= revision && (!o->is_removed || o->last > revision);
}

void screened_set_present(struct screened *o, uint64_t revision)
{
    o->present = revision;
}

static bool is_in_scope(const struct screened *o, bool cluster_scope, uint32_t ns)
{
    return ns ? o->ns == ns : cluster_scope == !o->ns;
}

void screening_pick_scope(struct screening *s, bool cluster_scope, struct str name)
{
    uint32_t ns = vitals_namespace(name);
    size_t count = 0, rollouts = 0, rewrites = 0;
    s->picked_state = 0;
    screening_each(o, s) {
        if (!is_in_scope(o, cluster_scope, ns)) continue;
        count += o->count;
        rewrites += o->role >= VITALS_DATA && o->count <= FEW_EVENTS ? o->count - 1 : 0;
        rollouts += o->rollouts ? o->rollouts->count : 0;
    }
    screening_each(o, s) {
        if (!is_in_scope(o, cluster_scope, ns)) continue;
        bool is_workload = o->role == VITALS_WORKLOAD || o->role == VITALS_DAEMONSET;
        bool drops_statuses = is_workload || o->role == VITALS_OTHER;
        bool is_whole =
            count <= SMALL_SCOPE || (drops_statuses && o->family->has_problem) ||
            (o->role >= VITALS_DATA && o->count <= (rewrites <= SMALL_SCOPE ? FEW_EVENTS : HABIT));
        bool is_needed = is_whole || o->is_needed || (is_workload && rollouts <= FEW_ROLLOUTS);
        bool defers = !is_needed && is_member(o);
        if (!defers)
            screened_each_event(e, s, o) {
                if (!is_whole && drops_statuses && e->is_status && e->is_routine) continue;
                s->picks[e - s->events] = (char)(is_needed || !e->is_routine);
                defers |= !is_needed && e->is_routine;
            }
        if (!o->is_covered) o->is_deferred = defers;
        o->family->has_deferred |= o->is_deferred && o->role != VITALS_DATA;
        o->is_covered = s->has_picks = true;
    }
}

void screening_pick_object(struct screening *s, struct screened *o)
{
    if (!o->is_deferred) return;
    o->is_deferred = false;
    screened_each_event(e, s, o)
        s->picks[e - s->events] =
            (char)(o->role > VITALS_ENDPOINTS ? !e->is_status : e->is_routine);
    s->has_picks = true;
}

void screening_pick_pods(struct screening *s, struct str ns, struct str workload, uint64_t revision)
{
    const struct family *f = family_find(s, ns, workload);
    struct screened *o = f ? f->newest : NULL;
    while (o && o->created > revision) o = o->older;
    for (int i = 0; o && i < MEMBERS_BEFORE; i++, o = o->older) screening_pick_object(s, o);
}

void screening_pick_state(struct screening *s, struct str name, uint64_t revision)
{
    uint32_t ns = vitals_namespace(name);
    /* Each fork of an experiment asks for the same state, and the list may have a million objects. */
    if (revision == s->picked_state) return;
    if (!ns) s->picked_state = revision;
    screening_each(o, s)
        if (o->role == VITALS_POD && (!ns || o->ns == ns) && screened_may_exist(o, revision) &&
            (!o->present || o->present > revision))
            screening_pick_object(s, o);
}

uint64_t screening_next_pick(const struct screening *s, uint64_t revision)
{
    if (!s->has_picks || revision > s->last) return UINT64_MAX;
    const char *next = memchr(s->picks + (revision - s->first), 1, s->last - revision + 1);
    return next ? s->first + (uint64_t)(next - s->picks) : UINT64_MAX;
}

uint64_t screening_stretch(const struct screening *s, uint64_t top, size_t bytes)
{
    size_t end = (block_last(top) < s->last ? block_last(top) : s->last) - s->first + 1;
    for (size_t sum = 0; end && sum < bytes;) {
        const char *pick = memrchr(s->picks, 1, end);
        end = pick ? (size_t)(pick - s->picks) : 0;
        sum += sizeof(struct past_event) + (size_t)s->events[end].size * VITALS_SIZE_UNIT;
    }
    return block_of(s->first + end);
}

void screening_clear_picks(struct screening *s)
{
    memset(s->picks, 0, s->last - s->first + 1);
    s->has_picks = false;
}
