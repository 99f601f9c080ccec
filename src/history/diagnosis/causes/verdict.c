/* Collects the suspects of a symptom and the circumstances that apply to all of them. */
#include "history/diagnosis/causes/analysis.h"

#include "proto/codec/base64.h"

#include <inttypes.h>
#include <stdlib.h>

enum { FLAPS_MS = 5 * MINUTE_MS, DEPTH_MAX = 8, LOG_BYTES = 16 * 1024 };

#define X(name, text) text,
const char *const verdict_check_texts[] = {VERDICT_CHECKS(X)};
#undef X

static const char *lost_node_sentence(struct window *w, const struct object_change *loss)
{
    unsigned times = 0;
    for (const struct object_change *c = loss->of->changes; c < loss->of->changes + loss->of->count;
         c++)
        times += change_loses_node(c) && llabs(c->event->time_ms - loss->event->time_ms) < FLAPS_MS;
    return window_printf(w, times > 1 ? "%s was lost: it came and went %u times" : "%s was lost",
                         timeline_title(w, loss->of), times);
}

bool is_precondition(const struct analysis *a, const struct object_change *c)
{
    /* An object that is created again replaces its predecessor, which is a change like any other. */
    return !c->before && c == c->of->changes && c->event->revision < a->worked_after &&
           a->symptom->from.ms - c->event->time_ms > SECOND_MS;
}

bool analysis_found(const struct analysis *a, fact_set any, fact_set none)
{
    for (size_t i = 0; i < a->verdict.count; i++)
        if (a->verdict.suspects[i].facts & any && !(a->verdict.suspects[i].facts & none))
            return true;
    return false;
}

struct suspect link_via(struct analysis *a, fact_set facts, const char *format, struct timeline *t)
{
    return (struct suspect){facts, window_printf(a->window, format, timeline_title(a->window, t)),
                            .via = {{t}, 1}};
}

uint64_t analysis_revision_before(const struct analysis *a, int64_t ms)
{
    const struct user_change *u = a->window->changes;
    while (u->event && u->event->time_ms >= a->symptom->from.ms - ms) u++;
    return u->event ? u->event->revision : a->window->first_revision;
}

void suspect_keep(struct analysis *a, struct suspect s)
{
    struct verdict *v = &a->verdict;
    for (size_t i = 0; i < v->count; i++) {
        if (v->suspects[i].change != s.change) continue;
        if (judge_points(s.facts) > judge_points(v->suspects[i].facts)) v->suspects[i] = s;
        return;
    }
    mem_grow(v->suspects, v->count, a->cap, 8);
    v->suspects[v->count++] = s;
}

void suspect_add(struct analysis *a, struct object_change *c, struct suspect s)
{
    if (!c || !(s.origin = origin_of(a->window, c->event))) return;
    /* What controllers fill in after the creation of an object is nobody's change. */
    if (s.origin != c && !s.origin->before && c->before && c->after &&
        !event_is_by_user(a->window, c->event))
        return;
    if (is_precondition(a, c)) return;
    if (is_precondition(a, s.origin) && !event_is_by_user(a->window, c->event)) return;
    if (is_precondition(a, s.origin)) s.origin = c;
    s.change = c;
    if (c->event->event.type == EVENT_UPDATED && event_is_partly_known(a->window, c->event)) {
        s.facts =
            (s.facts & FACT_INPUT ? FACT_INPUT : s.facts & FACTS_OF_CONNECTION) | FACT_UNCERTAIN;
        s.why = "the audit log does not show what it replaced, so it could explain the failure";
    }
    if (change_loses_node(s.origin)) {
        s.change = s.origin;
        s.sentence = lost_node_sentence(a->window, s.change);
        s.origin = NULL;
    }
    suspect_keep(a, s);
}

bool analysis_coincides(const struct analysis *a, const struct symptom *other, struct instant until)
{
    return symptom_overlaps(other, a->symptom->from, until) &&
           (!other->to.revision || a->symptom->to.revision);
}

/* How another symptom leads to the one that is being analyzed. */
struct inheritance {
    struct suspect link;
    const struct verdict *verdict;
    bool follows;  /* The subject needs what fails there. */
    bool explains; /* That failure is also serious and long enough to explain this one. */
};

static void inherit_suspect(struct analysis *a, const struct inheritance *from, size_t index)
{
    const struct verdict *v = from->verdict;
    const struct suspect *link = &from->link;
    struct suspect s = v->suspects[index];
    buf_auto struct buf why = BUF_INIT;
    if (link->why) buf_printf(&why, "%s; ", link->why);
    judge_put_evidence(s.rank ? 0 : s.facts, s.why, &why);
    s.why = arena_text(a->window->arena, buf_str(&why));
    /* Changes that are each shown to have broken something that the subject needs are all causes. */
    bool is_proven = s.facts & FACT_PROVEN, is_shown = is_proven || !link->why;
    s.group = from->follows && is_shown ? (const void *)a : v;
    /* A conclusion is no more certain than its premise. */
    s.facts = link->facts & FACT_PROVEN && !is_proven ? FACT_NEEDED : link->facts;
    if (index >= v->likely + v->leading)
        s.facts = FACT_RELATED;
    else if (index >= v->likely && from->follows && !from->explains)
        s.facts = FACT_INPUT;
    if (index >= v->likely) s.facts |= FACT_UNSETTLED;
    s.rank = index + 1;
    for (unsigned i = 0; i < link->via.count; i++) timelines_add(&s.via, link->via.items[i]);
    suspect_keep(a, s);
}

/* The other symptom explains this one but has no likely cause itself, which clears the changes that are nearer. */
static void inherit_explanation(struct analysis *a, const struct inheritance *from)
{
    const struct verdict *v = from->verdict;
    struct verdict *own = &a->verdict;
    a->circumstances |= FACT_CLEARED;
    own->unfinished |= v->unfinished;
    memcpy(own->checked, v->checked, sizeof v->checked);
    own->explanation = v->explanation;
    if (from->link.why)
        own->explanation =
            window_printf(a->window, "%s; there, %s", from->link.why, v->explanation);
    own->explained_by = v->explained_by;
    for (unsigned i = 0; i < from->link.via.count; i++)
        timelines_add(&own->explained_by, from->link.via.items[i]);
}

void analysis_inherit(struct analysis *a, struct symptom *other, struct suspect link)
{
    bool is_circular = other == a->symptom || (other->verdict && !other->verdict->root);
    bool is_too_deep = !other->verdict && a->all->depth == DEPTH_MAX;
    if (is_circular || is_too_deep || other->doubtful) return;
    const struct verdict *v = verdict_of(a->all, other);
    if (link.why) timelines_add(&link.via, other->subject);
    struct inheritance from = {.link = link, .verdict = v};
    bool ended_earlier = other->to.revision && !a->symptom->to.revision;
    from.follows = link.facts & (FACT_NEEDED | FACT_PROVEN) && !(link.facts & FACT_UNRELATED);
    from.explains = from.follows && !ended_earlier && !(other->minor && link.why);
    size_t count = link.why ? v->likely + v->leading : v->count;
    for (size_t i = 0; i < count; i++) inherit_suspect(a, &from, i);
    other->verdict->is_followed |= from.follows;
    if (from.follows && !a->verdict.root) a->verdict.root = v->root;
    if (from.explains && !v->likely) inherit_explanation(a, &from);
}

/* The lack of a suspect only says something about what was compared. */
static const char *explain_absence(const struct analysis *a)
{
    buf_auto struct buf list = BUF_INIT;
    if (a->verdict.unfinished) return "there were too many changes to examine them all";
    for (enum verdict_check check = 0; check < CHECK_COUNT; check++)
        if (a->verdict.checked[check])
            buf_printf(&list, "%s%s", list.len ? ", " : "", verdict_check_texts[check]);
    if (!list.len) return "found no change that explains it";
    const struct window *w = a->window;
    if (w->cut.revision > a->worked_after)
        buf_printf(&list, "; completely only for the last %" PRId64 " minutes",
                   (w->end.ms - w->cut.ms) / MINUTE_MS);
    return window_printf(a->window, "found no change%s (checked: %s)",
                         a->verdict.count ? " that explains it" : "", list.data);
}

/* A failure that the subject already had before a change is no evidence against that change. */
static void consider_earlier_episodes(struct analysis *a)
{
    const struct symptom *s = a->symptom;
    struct symptom *first = s->series ? s->series->first : NULL;
    if (!first || first == s || s->trigger || a->all->depth >= DEPTH_MAX || !s->pod) return;
    /* A new pod that has never worked fails in another way than pods that recover by themselves. */
    if (!s->was_ready && s->subject->kind != kind_cronjob && (!s->to.revision || s->replaced))
        return;
    /* One brief lapse says nothing about a failure that lasts. */
    if (!s->to.revision && s->series->count == 2 && symptom_ms(a->window, first) < PROMPT_MS &&
        symptom_ms(a->window, s) > PROMPT_MS)
        return;
    if (verdict_of(a->all, first)->likely) return;
    for (size_t i = 0; i < a->verdict.count; i++) {
        struct suspect *x = &a->verdict.suspects[i];
        if (x->change->event->revision > first->from.revision &&
            !(x->facts & (FACT_PROVEN | FACT_NEEDED | FACT_NAMED)))
            x->facts |= FACT_CLEARED;
    }
    if (!a->verdict.count && first->source == s->source)
        analysis_inherit(a, first, LINK(FACT_INPUT, NULL));
}

/* If the cause may be missing from a recording, nothing is cleared, and only a change of an input is accused. */
static void consider_missing_history(struct analysis *a)
{
    enum { LEAD_MS = 15 * MINUTE_MS };
    const struct symptom *s = a->symptom;
    const struct window *w = a->window;
    const char *reason =
        recorded_is_from_audit_log(w, s->from.ms)
            ? "the audit log, which has only a part of that time, does not settle it"
        : recorded_is_too_young(w, s->from.ms) ? "it began before the recording did"
        : recorded_has_gap(w, s->subject, s->from.ms - LEAD_MS, s->from.ms)
            ? "the recording has a gap shortly before it, which may hide the cause"
        : recorded_has_exclusions(w, s->subject, s->from.ms - LEAD_MS)
            ? "the recording excludes some objects, which may hide the cause"
            : NULL;
    if (s->reason == SYMPTOM_CERTIFICATE || !reason) return;
    a->verdict.explanation = reason;
    memset(a->verdict.checked, 0, sizeof a->verdict.checked);
    for (size_t i = 0; i < a->verdict.count; i++) {
        struct suspect *x = &a->verdict.suspects[i];
        if (x->facts & (FACT_SERVER | FACT_RELATED) ||
            (x->facts & FACT_INPUT && !x->change->before))
            x->facts |= FACT_UNCERTAIN;
    }
}

bool analysis_may_see(const struct analysis *a, const struct timeline *t)
{
    return describer_may_show(a->window->describer,
                              &(struct event){.kind = t->kind, .ns = t->ns, .name = t->name});
}

/* Replaces `out` by the end of the log that the client sent for this pod, and returns whether there is one. */
static bool read_log(const struct analysis *a, struct str pod, struct buf *out)
{
    struct str logs = str_of(a->window->describer->q->container_logs), item, name;
    mem_auto char *own = mem_printf("%" PRIu64 "/", a->onset);
    buf_clear(out);
    while (!out->len && str_split(&logs, ',', &item) && str_split(&item, ':', &name)) {
        if (str_starts(name, own)) name = text_after(name, own);
        /* The logs are optional evidence, so a malformed one is skipped. */
        if (str_eq(name, pod) && !base64_decode(item, out)) buf_clear(out);
    }
    if (out->len > LOG_BYTES) buf_consume(out, out->len - LOG_BYTES);
    return out->len;
}

static struct str keep_text(struct window *w, const struct buf *text)
{
    return str_of(arena_text(w->arena, buf_str(text)));
}

static void read_last_words(struct analysis *a)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    buf_auto struct buf words = BUF_INIT, healthy = BUF_INIT;
    /* A container that is killed stops in the middle of whatever it was doing. */
    if (s->reason != SYMPTOM_CRASH || symptom_is_signal(s)) return;
    if (!a->log.n || a->verdict.failure & ~(FAILURE_SETTING | FAILURE_BUG)) return;
    failure_put_last_words(a->log, &words);
    a->last_words = keep_text(w, &words);
    const struct timeline *pod = symptom_healthy_pod(w, s);
    if (pod && read_log(a, pod->name, &healthy)) a->healthy_log = keep_text(w, &healthy);
}

/* Classifies the log that the client sent for one of the symptom's pods, and the cluster's own message. */
static void read_failure(struct analysis *a)
{
    struct window *w = a->window;
    const struct symptom *s = a->symptom;
    buf_auto struct buf log = BUF_INIT, text = BUF_INIT, errors = BUF_INIT;
    for (const struct symptom *o = s; o; o = o->others)
        if (o->pod && read_log(a, object_name(o->pod), &log)) break;
    a->verdict.failure = failure_classify(buf_str(&log), &text, &errors);
    a->log = keep_text(w, &text);
    a->errors = keep_text(w, &errors);
    a->verdict.used_log = a->log.n;
    /* The message of a probe is about the container itself, however much it sounds like a failure of a server. */
    enum failure_class said =
        s->reason == SYMPTOM_PROBE ? FAILURE_UNKNOWN : failure_classify(s->message, &text, &errors);
    if (said) a->verdict.failure = said;
    /* Exit code 127 is how a shell reports "command not found". */
    if (!a->verdict.failure && text_has(s->message, "exited with code 127"))
        a->verdict.failure = FAILURE_IMAGE;
    read_last_words(a);
}

static struct candidate candidate_of(const struct suspect *s)
{
    struct candidate c = {s->facts, s->rank, s->change->event->revision, .group = s->group,
                          .item = s};
    if (!s->origin) return c;
    const struct past_event *e = s->origin->event;
    c.author = e->txn.user;
    c.time_ms = e->time_ms;
    /* A program deploys the work of many people. */
    c.is_shared = event_is_by_program(e) || event_has_unidentified_user(e);
    return c;
}

/* Replaces the suspects by a sorted list that lives as long as the window. */
static void judge_suspects(struct window *w, struct verdict *v)
{
    mem_auto struct suspect *unsorted = v->suspects;
    mem_auto struct candidate *candidates = mem_alloc((v->count + 1) * sizeof *candidates);
    for (size_t i = 0; i < v->count; i++) candidates[i] = candidate_of(&unsorted[i]);
    v->likely = judge_candidates(candidates, v->count, &v->leading);
    v->suspects = arena_array(w->arena, struct suspect, v->count + 1);
    for (size_t i = 0; i < v->count; i++)
        v->suspects[i] = *(const struct suspect *)candidates[i].item;
}

static void conclude(struct analysis *a)
{
    struct verdict *v = &a->verdict;
    for (size_t i = 0; i < v->count; i++) {
        fact_set *facts = &v->suspects[i].facts;
        if (!(*facts & (FACT_PROVEN | FACT_NEEDED | FACT_NAMED))) *facts |= a->circumstances;
        if (!(*facts & FACT_PROVEN) && window_is_late(a->window, 0)) *facts |= FACT_UNCERTAIN;
    }
    judge_suspects(a->window, v);
    if (a->symptom->doubtful) {
        v->explanation = "it is too early to tell whether this is a failure";
        /* A pod that takes its time to start is suspicious only if it logs errors. */
        v->leading = v->used_log && v->failure ? v->leading + v->likely : 0;
        v->likely = 0;
    }
    if (a->symptom->reason == SYMPTOM_UNSEEN) v->likely = v->leading = 0;
    if (!v->explanation) v->explanation = explain_absence(a);
    if (!v->root) v->root = a->symptom;
    if (!v->incident)
        v->incident =
            v->likely ? v->suspects[v->likely - 1].change->event->revision : v->root->from.revision;
}

const struct verdict *verdict_of(struct symptoms *all, struct symptom *s)
{
    struct window *w = all->window;
    if (s->verdict) return s->verdict;
    /* Until it has a root, this verdict stops symptoms that lead back to this one. */
    s->verdict = arena_new_of(w->arena, struct verdict);
    struct analysis *a = arena_new_of(w->arena, struct analysis);
    *a = (struct analysis){w, all, s, .onset = s->from.revision};
    unsigned skipped = w->skipped;
    bool was_too_short = w->too_short;
    read_failure(a);
    all->depth++;
    if (!window_is_late(w, 0)) analyze(a);
    consider_earlier_episodes(a);
    all->depth--;
    /* A brief symptom that is over is not worth reading the whole log for, unless it was asked about. */
    if (!all->focus && s->to.revision && symptom_ms(w, s) < STARTING_MS)
        w->too_short = was_too_short;
    a->verdict.unfinished |= window_is_late(w, 0) || w->skipped != skipped || w->is_partial;
    consider_missing_history(a);
    if (w->is_partial)
        a->verdict.explanation = "the search reached its limit before it had read all changes; "
                                 "name one workload, or a shorter period";
    if (w->skipped != skipped)
        a->verdict.explanation = "the time for the analysis ran out; name one workload, or raise "
                                 "the server's --history-query-ms";
    conclude(a);
    *s->verdict = a->verdict;
    return s->verdict;
}
