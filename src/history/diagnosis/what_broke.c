/* The query `what-broke` lists the symptoms of an object or a namespace, the most serious first, with their causes. */

#include "history/diagnosis/diagnosis.h"
#include "history/diagnosis/report.h"
#include "history/diagnosis/triage.h"
#include "history/replay/moment_fields.h"
#include "kube/selector/affinity.h"

#include <stdlib.h>

enum { LIMIT = 20, ANALYZED_MAX = 100, PODS_SHOWN = 10 };

struct entry {
    struct symptom *symptom;
    int closeness; /* The result of `relevance`. */
    int rank;      /* The highest rank comes first. */
    struct triage triage;
    uint64_t incident_since; /* This is the same for the equally ranked symptoms of one incident. */
};

struct selection {
    struct timeline *focus;  /* The object that was named, or NULL. */
    struct timelines around; /* The workloads that it stands for, and the Services in between. */
    struct timelines named;  /* The Services that those workloads name. */
    struct timelines behind; /* The workloads from whose failures its symptoms follow. */
    struct entry *entries;
    size_t count;
};

/* --- which symptoms are those of an object --- */

static void add_around(struct report *r, struct selection *c)
{
    struct window *w = &r->window;
    struct timeline *t = c->focus;
    struct timelines used = {0};
    struct mp pod;
    if (t->kind == kind_endpoints) t = window_timeline(w, kind_service, t->ns, t->name);
    timelines_add(&c->around, timeline_workload(w, t));
    if (!kind_has_pods(t->kind))
        value_add_references(w, timeline_field(w, t, w->end.revision, "spec"), t->ns, &used);
    for (unsigned i = 0; i < used.count; i++)
        if (used.items[i]->kind == kind_service || kind_is_workload(used.items[i]->kind))
            timelines_add(&c->around, used.items[i]);
    for (const struct user_change *u = w->changes; t->kind->custom && u->event; u++)
        if (timeline_owner(w, u->of) == t) timelines_add(&c->around, u->of);
    for (unsigned i = 0; i < c->around.count; i++) {
        struct timeline *service = c->around.items[i];
        if (kind_has_pods(service->kind))
            workload_add_services(w, service, w->end.revision, false, &c->named);
        const struct object *o =
            service->kind == kind_service ? timeline_at(w, service, w->end.revision) : NULL;
        if (o)
            window_each_workload(workload, pod, w, service->ns, w->end.revision)
                if (service_selects(o, pod)) timelines_add(&c->around, workload);
    }
}

/* Returns whether the symptom's pod runs on the node, or would if the node had space. */
static bool is_on_node(const struct symptom *s, const struct object *node)
{
    if (!node) return false;
    if (s->pod->node) return str_eq(istr_str(s->pod->node), object_name(node));
    return s->reason == SYMPTOM_FULL &&
           affinity_matches_node_selector(object_field(s->pod, "spec.nodeSelector"), node);
}

static bool is_used_by_workloads(const struct selection *c)
{
    return !kind_has_pods(c->around.items[0]->kind) && c->around.items[0]->kind != kind_service;
}

/* Returns 2 for a symptom of the object or of what it stands for, 1 for one that involves it, and 0 otherwise. */
static int relevance(struct report *r, const struct selection *c, struct symptom *s)
{
    struct window *w = &r->window;
    if (s->subject == c->focus || timelines_have(&c->around, s->subject)) return 2;
    if (s->verdict && s->verdict->is_followed && timelines_have(&c->behind, s->subject)) return 1;
    if (s->named == c->focus || timelines_have(&s->affected, c->focus)) return 1;
    for (unsigned i = 0; i < c->around.count; i++) {
        struct timeline *own = c->around.items[i];
        if (!kind_has_pods(own->kind)) continue;
        struct mp pod = object_pod_template(timeline_at(w, own, s->from.revision));
        if (pod.type != MP_MAP) continue;
        if (timelines_have(&s->affected, own)) return 1;
        if (s->subject->kind != kind_service || (s->reason == SYMPTOM_NETWORK && s->named))
            continue;
        if ((timelines_have(&c->named, s->subject) && !s->ready && s->reason != SYMPTOM_NETWORK) ||
            (str_eq(own->ns, s->subject->ns) &&
             service_selects(timeline_at(w, s->subject, s->from.revision - 1), pod)))
            return 1;
    }
    if (!is_used_by_workloads(c)) return 0;
    struct timelines used = {0};
    if (s->pod) value_add_references(w, object_field(s->pod, "spec"), s->subject->ns, &used);
    return timelines_have(&used, c->focus) ||
           (s->pod && c->focus->kind == kind_node &&
            is_on_node(s, timeline_at(w, c->focus, s->from.revision)));
}

/* Returns whether the named object is a suspect of a symptom that does not visibly involve it. */
static bool is_suspected(struct report *r, const struct selection *c, struct symptom *s)
{
    if (!is_used_by_workloads(c)) return false;
    const struct verdict *v = verdict_of(&r->symptoms, s);
    for (size_t i = 0; i < v->count; i++)
        if (v->suspects[i].change->of == c->focus ||
            (v->suspects[i].origin && v->suspects[i].origin->of == c->focus))
            return true;
    return false;
}

static bool is_superseded(const struct symptom *s)
{
    return s->series && s->series->last != s && s->to.revision;
}

/* The symptoms that visibly involve the named object are analyzed before time is spent on all others. */
static void analyze_closest(struct report *r, struct selection *c)
{
    for (size_t i = 0, analyzed = 0; i < r->symptoms.count && analyzed < ANALYZED_MAX; i++) {
        struct symptom *s = r->symptoms.items[i];
        if (!report_covers(r, s) || is_superseded(s) || !relevance(r, c, s)) continue;
        verdict_of(&r->symptoms, s);
        analyzed++;
    }
    /* The containers behind those symptoms are listed too, so that the client sends their logs as evidence. */
    for (size_t i = 0; i < r->symptoms.count; i++) {
        const struct symptom *s = r->symptoms.items[i];
        if (s->verdict && s->verdict->is_followed && is_container_failure(s))
            timelines_add(&c->behind, s->subject);
    }
}

/* A minor symptom is listed only while it is new, and a node only in a namespace whose pods it affects. */
static bool is_news(const struct report *r, const struct symptom *s, struct str ns)
{
    bool began =
        r->since.revision ? s->from.revision >= r->since.revision : s->from.ms >= r->since.ms;
    bool lasts = reason_has(s->reason, TRAIT_FORGOTTEN);
    bool is_here = !ns.n || str_eq(s->subject->ns, ns) ||
                   (s->subject->kind == kind_namespace && str_eq(s->subject->name, ns)) ||
                   (s->affected.count && str_eq(s->affected.items[0]->ns, ns));
    return (began || lasts || !s->minor) && is_here;
}

/* --- their order --- */

/* Among equals, the newest incident comes first, and within it the symptom that is closest to the cause. */
static int by_rank(const void *left, const void *right)
{
    const struct entry *a = left, *b = right;
    const struct symptom *x = a->symptom, *y = b->symptom;
    if (a->rank != b->rank) return b->rank - a->rank;
    if (a->incident_since != b->incident_since)
        return a->incident_since < b->incident_since ? 1 : -1;
    if (x->reason != y->reason) return reason_compare(x->reason, y->reason);
    if (x->from.revision != y->from.revision) return x->from.revision < y->from.revision ? 1 : -1;
    return str_cmp(x->subject->name, y->subject->name);
}

/* The criteria are in order of importance. Whoever names an object wants to know what is wrong with it now, even if
 * that is nothing new. A CronJob tries again by itself, so its failure can wait if it has no suspect. */
static int rank_of(const struct selection *c, const struct entry *e)
{
    const struct symptom *s = e->symptom;
    const struct triage *t = &e->triage;
    const struct verdict *v = s->verdict;
    bool is_new = t->pattern == PATTERN_NEW, is_own = e->closeness == 2;
    bool matters = t->severity != SEVERITY_MINOR || (is_own && !s->trigger && !s->doubtful);

    bool may_do_harm = t->pattern == PATTERN_INTENDED && !s->planned &&
                       s->reason != SYMPTOM_DELETED && s->reason != SYMPTOM_SET_BACK;
    const bool criteria[] = {
        !is_superseded(s),
        c->focus && t->is_current,
        is_new && matters,
        t->is_current && (t->pattern != PATTERN_INTENDED || may_do_harm),
        matters,
        is_own,
        !c->focus && is_new && matters && t->is_regression && v && v->likely && !s->requested,
        t->severity == SEVERITY_OUTAGE,
        t->severity != SEVERITY_MINOR,
        !c->focus && !(s->requested && v && v->root == s),
        verdict_has_suspect(v) && t->is_regression,
        c->focus && v && v->likely,
        !c->focus && is_new && matters && t->is_regression && s->subject->kind != kind_cronjob,
        !c->focus && t->pattern == PATTERN_CHRONIC,
        !c->focus && may_do_harm,
        t->is_current};
    int rank = 0;
    for (size_t i = 0; i < COUNT_OF(criteria); i++) rank = rank << 1 | criteria[i];
    return rank;
}

/* Ranks and sorts the entries. It uses the verdicts that are known so far. */
static void sort_entries(struct window *w, struct selection *c)
{
    struct entry *end = c->entries + c->count;
    int64_t news_ms = 0;
    for (struct entry *e = c->entries; e < end; e++) {
        const struct triage *t = &e->triage;
        e->triage = triage_of(w, e->symptom);
        bool is_loss = t->severity == SEVERITY_OUTAGE || (t->severity && t->is_regression &&
                                                          verdict_has_suspect(e->symptom->verdict));
        if (t->pattern == PATTERN_NEW && t->is_current && is_loss && t->since.ms > news_ms)
            news_ms = t->since.ms;
    }
    for (struct entry *e = c->entries; e < end; e++) {
        if (!c->focus) triage_compare_with_news(&e->triage, news_ms);
        e->rank = rank_of(c, e);
        e->incident_since = e->triage.since.revision;
    }
    qsort(c->entries, c->count, sizeof *c->entries, by_rank);
    if (c->count > ANALYZED_MAX) end = c->entries + ANALYZED_MAX;
    for (struct entry *e = c->entries; e < end; e++)
        for (const struct entry *head = c->entries; head < e; head++) {
            const struct verdict *own = e->symptom->verdict, *other = head->symptom->verdict;
            if (!own || !other || head->rank != e->rank || own->incident != other->incident)
                continue;
            e->incident_since = head->incident_since;
            break;
        }
    qsort(c->entries, c->count, sizeof *c->entries, by_rank);
}

/* Returns whether a later episode of a problem that is no news stands for this one. An episode in which new pods failed
 * may have had a cause of its own. */
static bool is_routine_episode(struct report *r, struct symptom *s)
{
    struct window *w = &r->window;
    if (!is_superseded(s) || s->trigger || triage_of(w, s->series->last).pattern == PATTERN_NEW)
        return false;
    return !s->pod || s->was_ready || s->minor || !verdict_of(&r->symptoms, s)->likely ||
           triage_of(w, s).pattern != PATTERN_NEW;
}

/* The most urgent symptoms get their verdicts first, in case the time runs out. */
static void analyze_entries(struct report *r, struct selection *c)
{
    size_t kept = 0;
    sort_entries(&r->window, c);
    for (size_t i = 0; i < c->count; i++) {
        struct symptom *s = c->entries[i].symptom;
        if (is_routine_episode(r, s)) continue;
        c->entries[kept++] = c->entries[i];
        if (kept > ANALYZED_MAX) continue;
        /* Pods that are slow to start are serious once something serious follows from them. */
        struct symptom *root = verdict_of(&r->symptoms, s)->root;
        root->minor &= s->minor || !symptom_is_of_pods(root);
    }
    c->count = kept;
    sort_entries(&r->window, c);
}

static void choose_symptoms(struct report *r, void *ctx)
{
    struct selection *c = ctx;
    const struct past_filter *asked = &r->filter;
    struct window *w = &r->window;
    bool is_namespace = asked->kind == kind_namespace;
    mem_free(c->entries);
    *c = (struct selection){0};
    struct str ns = is_namespace ? asked->name : asked->ns;
    if (asked->name.n && !is_namespace) c->focus = window_timeline(w, asked->kind, ns, asked->name);
    if (c->focus) ns = c->focus->ns;
    if (c->focus) window_load_object(w, c->focus);
    r->symptoms.focus = c->focus;
    /* The clients that NetworkPolicies keep from a Service may be in any namespace. */
    if (c->focus && window_first(w, kind_networkpolicy, ns) &&
        (asked->kind == kind_service || asked->kind == kind_networkpolicy))
        ns = ALL_NAMESPACES;
    report_examine(r, ns);
    if (c->focus) add_around(r, c);
    /* The namespaces that have been loaded by now are those that the object depends on. */
    for (struct timeline *t = w->all; t && c->focus && w->loaded.count > 1; t = t->next)
        symptoms_examine(&r->symptoms, t->ns);
    if (c->focus) analyze_closest(r, c);
    size_t found = r->symptoms.count;
    c->entries = mem_alloc((found + 1) * sizeof *c->entries);
    for (size_t i = 0; i < found; i++) {
        struct symptom *s = r->symptoms.items[i];
        if (!report_covers(r, s)) continue;
        int closeness = c->focus ? relevance(r, c, s) : is_news(r, s, ns);
        if (c->focus && !closeness) closeness = is_suspected(r, c, s);
        if (closeness && report_may_see(r, s->subject))
            c->entries[c->count++] = (struct entry){s, .closeness = closeness};
        else
            r->hidden += closeness > 0;
    }
    analyze_entries(r, c);
}

/* --- the response --- */

/* Returns how to introduce the symptom's likely cause. A minor symptom that a change requested has one only if it is
 * part of a serious incident, or if all that there is to report goes back to the same person. */
static const char *label_of(const struct selection *c, const struct symptom *s)
{
    const struct verdict *own = s->verdict;
    if (!s->minor || !own || !own->likely ||
        (!s->trigger && !s->planned && (c->focus || !s->to.revision)))
        return LIKELY_CAUSE;
    bool is_alone = !s->to.revision;
    for (size_t i = 0; i < c->count && i < ANALYZED_MAX; i++) {
        const struct symptom *other = c->entries[i].symptom;
        const struct verdict *v = other->verdict;
        if (!v || other->doubtful || (other->to.revision && !s->to.revision)) continue;
        if (!other->minor && v->likely && v->suspects[0].change == own->suspects[0].change)
            return LIKELY_CAUSE;
        enum pattern pattern = c->entries[i].triage.pattern;
        if (pattern == PATTERN_CHRONIC || pattern == PATTERN_RECURRING) continue;
        is_alone &= v->likely && events_have_same_user(v->suspects[0].change->event,
                                                       own->suspects[0].change->event);
    }
    if (!is_alone) return NULL;
    return c->focus ? LIKELY_CAUSE : "Possibly intended";
}

static void add_symptom(struct report *r, const struct entry *e, const char *label,
                        struct record_list *items)
{
    struct symptom *s = e->symptom;
    const struct triage *t = &e->triage;
    bool recurs =
        t->pattern == PATTERN_RECURRING && report_reaches(r, s->subject, t->since.revision);
    buf_auto struct buf text = BUF_INIT;
    record_list_auto struct record_list members = {0}, pods = {0};
    const struct symptom *first[PODS_SHOWN];
    size_t count = symptom_pods(s, first, PODS_SHOWN);
    for (size_t i = 0; i < count && i < PODS_SHOWN; i++) {
        const struct symptom *o = first[i];
        bool has_log = is_container_failure(o) && o->container.n;
        bool restarts = (o->reason != SYMPTOM_PROBE || o->killed) &&
                        !mp_is(object_field(o->pod, "spec.restartPolicy"), "Never");
        if (report_may_see(r, o->source))
            record_list_add(&pods,
                            RECORD(FIELD_TEXT("name", object_name(o->pod)),
                                   OMIT_EMPTY(FIELD_TEXT("node", o->pod->node)),
                                   FIELD_IF(has_log, FIELD_TEXT("container", o->container)),
                                   FIELD_IF(has_log && restarts, FIELD_BOOL("previous", true))));
    }
    const struct timeline *healthy = symptom_healthy_pod(&r->window, s);
    if (healthy && report_may_see(r, healthy))
        report_add_field(&members, FIELD_TEXT("healthyPod", healthy->name));
    report_put_text(r, s, &text);
    report_add_time(r, s, &members);
    report_add_verdict(r, s, label, &members);
    struct str message = report_may_see_source(r, s) ? s->message : (struct str){0};
    while (message.n && message.p[message.n - 1] == '\n') message.n--;
    bool has_output = message.n && s->without_output.p == message.p;
    record_list_add_json(
        items,
        RECORD(
            FIELD_TEXT("resource", s->subject->kind->key),
            OMIT_EMPTY(FIELD_TEXT("namespace", s->subject->ns)),
            FIELD_TEXT("name", s->subject->name), FIELD_TEXT("reason", reason_rows[s->reason].word),
            FIELD_TEXT("text", &text), OMIT_EMPTY(FIELD_TEXT("message", message)),
            FIELD_IF(has_output, FIELD_TEXT("messageWithoutOutput", s->without_output)),
            FIELD_BOOL("minor", t->severity == SEVERITY_MINOR),
            FIELD_TEXT("severity", triage_severity_word(t)),
            FIELD_TEXT("pattern", triage_pattern_word(t)),
            OMIT_EMPTY(FIELD_BOOL("mayCrashAgain", t->is_current && s->to.revision)),
            FIELD_IF(recurs, FIELD_UINT("occurrences", s->series ? s->series->count : s->times)),
            FIELD_IF(recurs, FIELD_MAP("firstSeen", MOMENT_FIELDS(t->since.revision, t->since.ms))),
            FIELD_UINT("times", s->times), FIELD_LIST("pods", &pods), FIELD_UINT("podCount", count),
            FIELD_PAIRS(&members)));
}

/* Whoever asks about an object may know of a symptom that the cluster cannot see. */
static int add_unseen(struct report *r, struct selection *c, struct record_list *items)
{
    struct window *w = &r->window;
    struct timeline *t = c->focus;
    if (!t->present && !timeline_fold(w, t) && !t->first && !w->incomplete)
        return error_set(&r->describer.q->err, E_NOTFOUND, "the log has no %s '%.253s' up to then",
                         t->kind->resource, r->describer.q->params.name);
    struct symptom s = {SYMPTOM_UNSEEN, t, w->end, .source = t, .minor = true, .times = 1};
    s.affected = c->around;
    s.text = "reports no failure, but Logship sees neither its traffic nor its output";
    if (!timeline_at(w, t, w->end.revision))
        s.text = recorded_has_exclusions(w, t, r->since.ms)
                     ? "was deleted, or is excluded from the recording"
                     : "does not exist";
    if (recorded_has_gap(w, t, r->since.ms, w->end.ms))
        s.text = "was not fully checked, because the recording has a gap";
    if (w->incomplete) s.text = "was not fully checked, because the search reached its limit";
    add_symptom(r, &(struct entry){.symptom = &s}, NULL, items);
    return 0;
}

static int check_names(struct past_question *q, const struct past_filter *f)
{
    if (!f->kind != !f->name.n)
        return error_set(&q->err, E_INVALID,
                         "the parameters 'resource' and 'name' must be given together");
    if (f->kind && f->kind->namespaced && !f->kind->custom && !f->ns.n)
        return error_set(&q->err, E_INVALID, "name the namespace of the object");
    return 0;
}

int diagnosis_what_broke(struct past_question *q, struct past_log *log)
{
    struct report r;
    struct selection c = {0};
    record_list_auto struct record_list items = {.json = true}, members = {0};
    uint64_t limit = LIMIT, next = 0;
    int rc = report_begin(&r, q, log, HOUR_MS);
    if (!rc) rc = check_names(q, &r.filter);
    if (!rc) rc = past_page_read(q, &limit, &next);
    if (!rc) rc = report_analyze(&r, choose_symptoms, &c);
    for (size_t i = 0; !rc && i < c.count && i < limit; i++)
        add_symptom(&r, &c.entries[i], label_of(&c, c.entries[i].symptom), &items);
    r.more = (unsigned)(c.count - items.count);
    if (!rc && c.focus && !c.count) rc = add_unseen(&r, &c, &items);
    if (!rc) rc = r.window.rc;
    report_add_limits(&r, &members);
    record_write_json(&q->json, RECORD(FIELD_TEXT("kind", "TroubleList"),
                                       FIELD_LIST("items", &items), FIELD_PAIRS(&members)));
    buf_putc(&q->json, '\n');
    mem_free(c.entries);
    report_free(&r);
    return rc;
}
