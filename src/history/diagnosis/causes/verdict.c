/* Collects the suspects of a symptom, and decides whether the evidence is enough to name anybody. */
#include "history/diagnosis/causes/analysis.h"

#include "proto/codec/base64.h"

#include <stdlib.h>

#define ERROR_WORDS                                                                                \
    "rror|RROR|ail|atal|FATAL|emerg|panic|nvalid|not |n't|denied|refused|nknown|issing|xception"

enum { FLAPS_MS = 5 * MINUTE_MS, DEPTH_MAX = 8 };

static const char *lost_node_sentence(struct window *w, const struct object_change *loss)
{
    unsigned times = 0;
    for (const struct object_change *c = loss->of->changes; c < loss->of->changes + loss->of->count;
         c++)
        times += change_loses_node(c) && llabs(c->event->time_ms - loss->event->time_ms) < FLAPS_MS;
    return window_printf(w, times > 1 ? "%s was lost: it came and went %u times" : "%s was lost",
                         timeline_title(w, loss->of), times);
}

void suspect_add(struct analysis *a, struct object_change *c, struct suspect s)
{
    struct verdict *v = &a->verdict;
    if (!s.evidence || !c || !(s.origin = origin_of(a->window, c->event))) return;
    /* What controllers fill in after the creation of an object is nobody's change. */
    if (s.origin != c && !s.origin->before && c->before && c->after &&
        !event_is_by_user(a->window, c->event))
        return;
    s.change = c;
    if (change_loses_node(s.origin)) {
        s.change = s.origin;
        s.sentence = lost_node_sentence(a->window, s.change);
        s.origin = NULL;
    }
    for (size_t i = 0; i < v->count; i++)
        if (v->suspects[i].change == s.change) {
            if (s.evidence > v->suspects[i].evidence) v->suspects[i] = s;
            return;
        }
    mem_grow(v->suspects, v->count, a->cap, 8);
    v->suspects[v->count++] = s;
}

bool analysis_coincides(const struct analysis *a, const struct symptom *other, struct instant until)
{
    return symptom_overlaps(other, a->symptom->from, until) &&
           (!other->to.revision || a->symptom->to.revision);
}

void analysis_inherit(struct analysis *a, struct symptom *other, enum evidence evidence,
                      const char *why)
{
    bool is_circular = other == a->symptom || (other->verdict && !other->verdict->root);
    if (is_circular || other->doubtful || (!other->verdict && a->all->depth == DEPTH_MAX)) return;
    const struct verdict *v = verdict_of(a->all, other);
    for (size_t i = 0; i < v->count; i++) {
        struct suspect s = v->suspects[i];
        s.evidence = i < v->likely ? evidence : EVIDENCE_WEAK;
        s.group = why ? (const void *)v : a;
        if (why) s.why = window_printf(a->window, "%s; %s", why, s.why);
        if (why) timelines_add(&s.via, other->subject);
        suspect_add(a, s.change, s);
    }
    if (evidence < EVIDENCE_NAMED) return;
    if (!a->verdict.root) a->verdict.root = v->root;
    if (v->likely || (other->minor && why) || (other->to.revision && !a->symptom->to.revision))
        return;
    a->needed = evidence;
    a->verdict.explanation =
        why ? window_printf(a->window, "%s; there, %s", why, v->explanation) : v->explanation;
    a->verdict.explained_by = v->explained_by;
    if (why) timelines_add(&a->verdict.explained_by, other->subject);
}

/* --- the decision --- */

static int by_evidence(const void *left, const void *right)
{
    const struct suspect *a = left, *b = right;
    if (a->evidence != b->evidence) return (int)b->evidence - (int)a->evidence;
    return (a->change->event->revision < b->change->event->revision) -
           (a->change->event->revision > b->change->event->revision);
}

static bool act_together(const struct suspect *a, const struct suspect *b)
{
    if (a->group && a->group == b->group) return true;
    if (!a->origin || !b->origin) return a->origin == b->origin;
    /* A program deploys the work of many people, so only the changes of one run belong together. */
    const struct past_event *one = a->origin->event, *other = b->origin->event;
    return str_eq(one->txn.user, other->txn.user) &&
           (!event_is_by_program(one) || llabs(one->time_ms - other->time_ms) < SECOND_MS);
}

static void decide(struct analysis *a)
{
    struct verdict *v = &a->verdict;
    size_t best = 0;
    bool together = true;
    if (v->count) qsort(v->suspects, v->count, sizeof *v->suspects, by_evidence);
    for (; best < v->count && v->suspects[best].evidence == v->suspects[0].evidence; best++)
        together &= act_together(&v->suspects[0], &v->suspects[best]);
    bool enough = best && v->suspects[0].evidence >= a->needed && !a->symptom->doubtful;
    if (enough && together) v->likely = best;
    if (enough && !together) {
        v->explanation = "any of several changes may be the cause";
        v->explained_by.count = 0;
    }
    if (a->symptom->doubtful) v->explanation = "it is too early to tell whether this is a failure";
    if (!v->explanation && v->count)
        v->explanation = "nothing shows that one of the suspected changes is the cause";
    if (!v->explanation)
        v->explanation = "nothing that it depends on has changed; look outside the cluster";
    if (!v->root) v->root = a->symptom;
}

bool analysis_may_see(const struct analysis *a, const struct timeline *t)
{
    return describer_may_show(a->window->describer,
                              &(struct event){.kind = t->kind, .ns = t->ns, .name = t->name});
}

/* Returns the last line that the client sent for one of the symptom's pods, and those that look like errors. */
static struct str error_lines(struct window *w, const struct symptom *s)
{
    buf_auto struct buf log = BUF_INIT, errors = BUF_INIT;
    struct str logs = str_of(w->describer->q->container_logs), item, pod;
    while (!log.len && str_split(&logs, ',', &item) && str_split(&item, ':', &pod))
        for (const struct symptom *o = s; o && !log.len; o = o->others)
            if (o->pod && str_eq(object_name(o->pod), pod) && !base64_decode(item, &log))
                break; /* The logs are optional evidence, so a malformed one is skipped. */
    for (struct str rest = buf_str(&log), line; str_split(&rest, '\n', &line);)
        if (!rest.n || text_has(line, ERROR_WORDS)) buf_printf(&errors, "%.*s\n", STR_ARGS(line));
    return str_of(arena_text(w->arena, buf_str(&errors)));
}

const struct verdict *verdict_of(struct symptoms *all, struct symptom *s)
{
    struct window *w = all->window;
    if (s->verdict) return s->verdict;
    /* Until it has a root, this verdict stops symptoms that lead back to this one. */
    s->verdict = arena_new_of(w->arena, struct verdict);
    struct analysis *a = arena_new_of(w->arena, struct analysis);
    *a = (struct analysis){
        w, all, s, s->from.revision, error_lines(w, s), .needed = EVIDENCE_INDIRECT};
    unsigned skipped = w->skipped;
    all->depth++;
    if (!window_is_late(w, 0)) analyze(a);
    all->depth--;
    if (window_is_late(w, 0)) a->needed = EVIDENCE_PROVEN;
    if (w->skipped != skipped)
        a->verdict.explanation = "the time for the analysis ran out; name one workload, or raise "
                                 "the masters' --history-query-ms";
    decide(a);
    if (a->verdict.suspects) arena_on_free(w->arena, a->verdict.suspects, free);
    *s->verdict = a->verdict;
    return s->verdict;
}
