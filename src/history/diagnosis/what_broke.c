/* "What broke it?": the troubles of an object or a namespace, the gravest first, each with its causes. */
#include "base/mem.h"
#include "history/diagnosis/incident.h"
#include "history/diagnosis/report.h"

#include <stdlib.h>

enum { LOOKUPS = 200, LIMIT = 20, HEARD_MAX = 100, PODS_SHOWN = 10, JUST_OVER_MS = MINUTE_MS };

/* --- which troubles are those of an object --- */

struct focus {
    struct history *object;
    struct trouble
        around; /* its `affected`: the workloads that the object stands for, and Services of an Ingress */
};

static void focus_on_service(struct scene *s, struct focus *f, struct history *service)
{
    struct sample samples[SAMPLES_MAX];
    const struct object *o = history_at(s, service, s->end.revision);
    size_t count = o ? scene_samples(s, service->ns, s->end.revision, samples) : 0;
    for (size_t i = 0; i < count; i++)
        if (service_selects(o, mp_path(samples[i].pod, "metadata.labels")))
            trouble_add_affected(&f->around, samples[i].workload);
    trouble_add_affected(&f->around, service);
}

static void focus_on_backends(struct scene *s, struct focus *f, struct mp part)
{
    struct str name = mp_str(mp_path(part, "service.name"));
    if (name.n) focus_on_service(s, f, scene_history(s, kind_service, f->object->ns, name));
    for (struct mp_iter it = mp_items(part); mp_iter_next(&it);) focus_on_backends(s, f, it.value);
}

static struct focus focus_new(struct scene *s, struct history *h)
{
    struct focus f = {.object = h};
    const struct kind_version *version;
    struct mp spec = history_field(s, h, s->end.revision, "spec"),
              target = mp_get(spec, "scaleTargetRef");
    const struct kind *scaled = target.type == MP_MAP
                                    ? kind_by_gvk(mp_str(mp_get(target, "apiVersion")),
                                                  mp_str(mp_get(target, "kind")), &version)
                                    : NULL;
    if (h->kind == kind_service || h->kind == kind_endpoints)
        focus_on_service(s, &f, scene_history(s, kind_service, h->ns, h->name));
    else if (h->kind == kind_ingress)
        focus_on_backends(s, &f, spec);
    else if (scaled)
        trouble_add_affected(&f.around,
                             scene_history(s, scaled, h->ns, mp_str(mp_get(target, "name"))));
    else if (h->kind == kind_pod || kind_is_workload(h->kind))
        trouble_add_affected(&f.around, history_top_owner(s, h));
    return f;
}

/* A Service that selects the workload's pods, and has lost a port. */
static bool is_entrance(struct scene *s, const struct trouble *t, struct history *workload)
{
    struct mp pod = object_pod_template(history_at(s, workload, t->onset.revision));
    return t->subject->kind == kind_service && str_eq(t->subject->ns, workload->ns) &&
           (service_selects(history_at(s, t->subject, t->onset.revision - 1),
                            mp_path(pod, "metadata.labels")) ||
            (!t->ready && t->reason != TROUBLE_NETWORK && pod.type == MP_MAP &&
             pod_names_service(s, pod, workload->ns, t->subject->name, t->onset.revision)));
}

static bool focus_has(struct report *r, const struct focus *f, struct trouble *t)
{
    struct history *h = f->object;
    if (t->subject == h || t->named == h || trouble_affects(&f->around, t->subject)) return true;
    for (unsigned i = 0; i < f->around.affected_count; i++) {
        struct history *own = f->around.affected[i];
        if (own->kind != kind_service &&
            (trouble_affects(t, own) || is_entrance(&r->scene, t, own)))
            return true;
    }
    if (f->around.affected_count) return false;
    for (const struct trouble *o = t; o; o = o->others)
        if (o->pod && (h->kind == kind_node ? str_eq(istr_str(o->pod->node), h->name)
                                            : pod_uses(doc_root(o->pod->body), object_name(o->pod),
                                                       h->kind, h->name)))
            return true;
    if (h->kind == kind_node && t->reason == TROUBLE_FULL)
        return !t->pod || t->pod->node ||
               node_accepts(history_at(&r->scene, h, t->onset.revision), doc_root(t->pod->body));
    const struct trouble_verdict *v = verdict_of(&r->troubles, t);
    for (size_t i = 0; i < v->count && v->items[i].weight; i++)
        if (v->items[i].object == h) return true;
    return false;
}

/* --- their order --- */

struct entry {
    struct trouble *trouble;
    int rank; /* the highest first */
};

static int by_rank(const void *left, const void *right)
{
    const struct entry *a = left, *b = right;
    const struct trouble *x = a->trouble, *y = b->trouble;
    if (a->rank != b->rank) return b->rank - a->rank;
    if (x->onset.revision != y->onset.revision)
        return x->onset.revision < y->onset.revision ? 1 : -1;
    if (x->from.revision != y->from.revision) return x->from.revision < y->from.revision ? 1 : -1;
    return x->reason != y->reason ? (int)x->reason - (int)y->reason
                                  : str_cmp(x->subject->name, y->subject->name);
}

/* What is surely a trouble before what may be meant so; then what goes on; then by gravity. The lowest bit is left for
 * having a cause. */
static int rank_of(const struct scene *s, const struct trouble *t)
{
    bool fresh = !t->to.revision || s->end.ms - t->to.ms < JUST_OVER_MS;
    int gravity = trouble_gravity(t);
    return (gravity > 1) << 5 | fresh << 4 | gravity << 2 | !t->to.revision << 1;
}

/* What somebody stopped or deleted is no news for ever; nor is a node that no pod of the namespace has missed. */
static bool is_news(const struct report *r, const struct trouble *t)
{
    bool meant = trouble_gravity(t) < 3 && (t->reason != TROUBLE_ENDPOINTS || t->is_planned) &&
                 t->reason != TROUBLE_PAUSED && t->reason != TROUBLE_SUSPENDED;
    bool began =
        r->since.revision ? t->from.revision >= r->since.revision : t->from.ms >= r->since.ms;
    return (began || !meant) &&
           (!r->scene.ns.n || t->subject->ns.n || t->subject->kind != kind_node);
}

/* `entries` has room for all troubles. */
static size_t choose(struct report *r, const struct focus *f, struct entry *entries)
{
    size_t count = 0, kept = 0;
    for (size_t i = 0; i < r->troubles.count; i++) {
        struct trouble *t = r->troubles.items[i];
        if (report_covers(r, t) && (f ? focus_has(r, f, t) : is_news(r, t)))
            entries[count++] = (struct entry){t, rank_of(&r->scene, t)};
    }
    qsort(entries, count, sizeof *entries, by_rank);
    for (size_t i = 0; i < count; i++) {
        if (!report_may_see(r, entries[i].trouble->subject)) {
            r->hidden++;
            continue;
        }
        if (kept < HEARD_MAX)
            entries[i].rank |= verdict_has_cause(verdict_of(&r->troubles, entries[i].trouble));
        entries[kept++] = entries[i];
    }
    qsort(entries, kept, sizeof *entries, by_rank);
    return kept;
}

/* --- the answer --- */

static void add_trouble(struct report *r, struct trouble *t, struct record_list *items)
{
    buf_auto struct buf text = BUF_INIT;
    record_list_auto struct record_list members = {0}, pods = {0};
    const struct object *first[PODS_SHOWN];
    size_t count = trouble_pods(t, first, PODS_SHOWN);
    for (size_t i = 0; i < count && i < PODS_SHOWN; i++)
        if (report_may_see(
                r, scene_history(&r->scene, kind_pod, t->subject->ns, object_name(first[i]))))
            record_list_add(&pods, RECORD(FIELD_TEXT("name", object_name(first[i])),
                                          OMIT_EMPTY(FIELD_TEXT("node", first[i]->node))));
    report_put_text(r, t, &text);
    report_add_time(r, t, &members);
    report_add_verdict(r, t, &members);
    struct history *events = scene_history(&r->scene, kind_event, t->subject->ns, (struct str){0});
    bool shown = t->message.n && report_may_see(r, t->source) &&
                 (!t->told_by_event || report_may_see(r, events));
    struct str message = shown ? t->message : (struct str){0};
    while (message.n && message.p[message.n - 1] == '\n') message.n--;
    record_list_add_json(items, RECORD(FIELD_TEXT("resource", t->subject->kind->key),
                                       OMIT_EMPTY(FIELD_TEXT("namespace", t->subject->ns)),
                                       FIELD_TEXT("name", t->subject->name),
                                       FIELD_TEXT("reason", trouble_word(t->reason)),
                                       FIELD_TEXT("text", &text),
                                       OMIT_EMPTY(FIELD_TEXT("message", message)),
                                       FIELD_UINT("times", t->times), FIELD_LIST("pods", &pods),
                                       FIELD_UINT("podCount", count), FIELD_PAIRS(&members)));
}

/* A Service that never had endpoints has had no outage. */
static const char *unseen_text(struct scene *s, struct history *h)
{
    const struct object *o = history_at(s, h, s->end.revision);
    if (!o) return "does not exist";
    if (h->kind != kind_service || object_field(o, "spec.selector").type != MP_MAP)
        return "shows no trouble";
    struct history *endpoints = scene_history(s, kind_endpoints, h->ns, h->name);
    struct mp subsets = history_field(s, endpoints, s->end.revision, "subsets");
    return mp_at(subsets, 0).type == MP_MAP ? "shows no trouble" : "selects no pod that runs";
}

/* Who asks about an object knows of a trouble that its state may not show. */
static int add_unseen(struct report *r, struct focus *f, struct record_list *items)
{
    struct history *h = f->object;
    struct trouble *t = &f->around;
    if (!h->present && !history_fold(&r->scene, h) && !h->first && !r->scene.incomplete)
        return error_set(&r->describer.q->err, E_NOTFOUND, "the log has no %s '%.253s' up to then",
                         h->kind->resource, r->describer.q->params.name);
    if (t->affected_count && t->affected[0]->kind == kind_service) t->affected_count = 0;
    t->reason = TROUBLE_UNSEEN;
    t->subject = t->source = h;
    t->from = t->onset = r->scene.end;
    t->times = 1;
    t->text = unseen_text(&r->scene, h);
    add_trouble(r, t, items);
    return 0;
}

static int add_troubles(struct report *r, uint64_t limit, struct record_list *items)
{
    const struct past_filter *asked = &r->filter;
    struct focus f = {0};
    bool focused = asked->name.n && asked->kind != kind_namespace;
    int rc = report_read_scene(r,
                               asked->kind == kind_namespace         ? asked->name
                               : focused && !asked->kind->namespaced ? (struct str){0}
                                                                     : asked->ns,
                               LOOKUPS);
    if (rc) return rc;
    if (focused) { /* first, while lookups are left */
        f = focus_new(&r->scene, scene_history(&r->scene, asked->kind, asked->ns, asked->name));
        history_fold(&r->scene, f.object);
    }
    r->troubles = troubles_find(&r->scene);
    mem_auto struct entry *entries = mem_alloc((r->troubles.count + 1) * sizeof *entries);
    size_t count = choose(r, focused ? &f : NULL, entries);
    for (size_t i = 0; i < count && i < limit; i++) add_trouble(r, entries[i].trouble, items);
    r->more = (unsigned)(count - items->count);
    if (focused && !count) rc = add_unseen(r, &f, items);
    return r->scene.rc ? r->scene.rc : rc;
}

static int check_names(struct past_question *q, const struct past_filter *f)
{
    if (!f->kind != !f->name.n)
        return error_set(&q->err, E_INVALID, "name one object with resource and name, or none");
    if (f->kind && f->kind->namespaced && !f->kind->custom && !f->ns.n)
        return error_set(&q->err, E_INVALID, "name the namespace of the object");
    return 0;
}

int incident_what_broke(struct past_question *q, struct past_log *log)
{
    struct report r;
    record_list_auto struct record_list items = {.json = true}, members = {0};
    uint64_t limit = LIMIT, next = 0;
    int rc = report_begin(&r, q, log, HOUR_MS);
    if (!rc) rc = check_names(q, &r.filter);
    if (!rc) rc = past_page_read(q, &limit, &next);
    if (!rc) rc = add_troubles(&r, limit, &items);
    report_add_limits(&r, &members);
    record_write_json(&q->json, RECORD(FIELD_TEXT("kind", "TroubleList"),
                                       FIELD_LIST("items", &items), FIELD_PAIRS(&members)));
    buf_putc(&q->json, '\n');
    report_free(&r);
    return rc;
}
