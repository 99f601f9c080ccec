#include "history/query/changed_before.h"

#include "base/mem.h"
#include "history/query/cause.h"
#include "history/query/sentence.h"
#include "kube/references/references.h"
#include "kube/selector/selector.h"
#include "proto/object/pod.h"

#include <stdlib.h>

/* The search reads increasingly long runs of blocks, and covers at most about 65,000 revisions. */
enum { RUN_MAX = 32, RUNS = 12, CHAIN_MAX = 64, OWNERS_MAX = 4 };

struct pod_owner {
    const struct kind *kind;
    char *name;
};

struct cause_search {
    struct describer *t;
    const struct changed_before *b;
    /* The pod's chain of owners, such as its ReplicaSet and Deployment. */
    struct pod_owner owners[OWNERS_MAX];
    unsigned owner_count;
    struct past_events found;
};

static bool is_by_person(struct describer *t, const struct past_event *e)
{
    return past_is_origin(&e->txn, &e->event) &&
           (past_is_person(e->txn.user) || past_is_person(past_impersonator(&t->callers, &e->txn)));
}

/* Returns whether the change, or a later one to the same object by the same user, is already listed. The last change is
 * enough, because programs write the same object repeatedly. */
static bool is_told(const struct cause_search *s, const struct past_event *e)
{
    for (size_t i = 0; i < s->found.count; i++) {
        const struct past_event *known = &s->found.items[i];
        if (known->revision == e->revision ||
            (known->revision > e->revision && known->event.kind == e->event.kind &&
             str_eq(known->event.ns, e->event.ns) && str_eq(known->event.name, e->event.name) &&
             str_eq(known->txn.user, e->txn.user)))
            return true;
    }
    return false;
}

static void take(struct cause_search *s, struct past_event *e)
{
    if (e->revision != s->b->end->revision && describer_may_show(s->t, &e->event) && !is_told(s, e))
        past_events_move(&s->found, e);
}

static bool is_too_old(const struct cause_search *s, const struct past_event *e)
{
    return e->time_ms < s->b->time_ms - SHORTLY_BEFORE_MS;
}

/* --- following the chain of causes --- */

static int find_cause(struct cause_search *s, const struct past_event *e, struct past_events *out)
{
    struct object *before = NULL, *after = NULL;
    struct error *err = &s->t->q->err;
    int rc = object_states_around(&s->t->states, e, &before, &after, err);
    if (!rc) rc = past_cause_of(s->t->log, e, after, out, err);
    object_unref(before);
    object_unref(after);
    return rc;
}

static int follow_causes(struct cause_search *s)
{
    struct past_events at = {0};
    int rc = find_cause(s, s->b->end, &at);
    for (int n = 0; n < CHAIN_MAX && !rc && at.count && !is_too_old(s, &at.items[0]); n++) {
        struct past_events next = {0};
        rc = find_cause(s, &at.items[0], &next);
        if (!rc && is_by_person(s->t, &at.items[0])) take(s, &at.items[0]);
        past_events_clear(&at);
        at = next;
    }
    past_events_clear(&at);
    return rc;
}

/* --- objects related to the pod --- */

static int find_owners(struct cause_search *s)
{
    struct object *o = object_ref((struct object *)s->b->pod);
    int rc = 0;
    while (o && !rc && s->owner_count < OWNERS_MAX) {
        struct mp owner = sentence_owner(o);
        struct str name = mp_str(mp_get(owner, "name"));
        const struct kind_version *version;
        const struct kind *kind = owner.type == MP_MAP
                                      ? kind_by_gvk(mp_str(mp_get(owner, "apiVersion")),
                                                    mp_str(mp_get(owner, "kind")), &version)
                                      : NULL;
        if (!kind) break;
        struct pod_owner *next = &s->owners[s->owner_count++];
        *next = (struct pod_owner){kind, mem_strndup(name.p, name.n)};
        object_unref(o);
        o = NULL;
        rc = object_states_at(&s->t->states, kind, kind->namespaced ? s->b->ns : (struct str){0},
                              str_of(next->name), s->b->revision, &o, &s->t->q->err);
    }
    object_unref(o);
    return rc;
}

struct reference {
    const struct event *to;
    bool found;
};

static void see_reference(void *ctx, const struct kind *kind, struct str name)
{
    struct reference *r = ctx;
    r->found |= kind == r->to->kind && str_eq(name, r->to->name);
}

static bool uses(const struct object *pod, const struct event *e)
{
    struct reference r = {e, false};
    char claim[CLAIM_NAME];
    struct mp volumes = doc_path(pod->body, "spec.volumes");
    references_each_config(doc_path(pod->body, "spec"), see_reference, &r);
    for (struct mp_iter it = mp_items(volumes); e->kind == kind_pvc && mp_iter_next(&it);)
        r.found |= pod_claim_name(object_name(pod), it.value, claim) && str_is(e->name, claim);
    return r.found;
}

static bool is_selected_by(const struct object *pod, const struct object *policy)
{
    struct selector *selector = NULL;
    if (!policy || selector_from_doc(doc_path(policy->body, "spec.podSelector"), &selector, NULL))
        return false;
    bool matches = selector_matches(selector, doc_path(pod->body, "metadata.labels"));
    selector_free(selector);
    return matches;
}

static bool is_connected(const struct cause_search *s, const struct event *e,
                         const struct object *before, const struct object *after)
{
    const struct object *pod = s->b->pod;
    if (e->kind == kind_service || e->kind == kind_endpoints) return str_eq(e->name, s->b->service);
    if (!pod) return false;
    if (e->kind == kind_pod) return str_eq(e->name, object_name(pod));
    if (e->kind == kind_networkpolicy)
        return is_selected_by(pod, before) || is_selected_by(pod, after);
    for (unsigned i = 0; i < s->owner_count; i++)
        if (s->owners[i].kind == e->kind && str_is(e->name, s->owners[i].name)) return true;
    return uses(pod, e);
}

static int take_connected(struct cause_search *s, struct past_event *e)
{
    struct object *before = NULL, *after = NULL;
    int rc = past_log_load(s->t->log, e, &s->t->q->err);
    /* A deletion event does not say which pods the policy selected. */
    if (!rc && e->event.kind == kind_networkpolicy)
        rc = object_states_around(&s->t->states, e, &before, &after, &s->t->q->err);
    if (!rc && is_connected(s, &e->event, before, after)) take(s, e);
    past_event_defer(e);
    object_unref(before);
    object_unref(after);
    return rc;
}

static int search_namespace(struct cause_search *s)
{
    struct past_filter f = {.log = s->t->log,
                            .ns = s->b->ns,
                            .origins = true,
                            .people = true,
                            .defers = true,
                            .since = s->t->log->first_revision,
                            .until = s->b->revision};
    f.terms[f.term_count++] = term_within(term_of_people(), f.ns);
    f.terms[f.term_count++] = term_of_namespace(f.ns);
    uint64_t block = past_filter_before(&f, block_of(f.until));
    /* The number of blocks to read at once. It starts small, because most matches are near. */
    unsigned run = 1;
    bool more = true;
    for (int n = 0; block != NO_BLOCK && more && n < RUNS; n++) {
        struct past_events found = {0};
        int rc = past_filter_run(&f, &block, run, false, &found, &s->t->q->err);
        for (size_t i = found.count; i && more && !rc; i--) {
            more = !is_too_old(s, &found.items[i - 1]) && s->found.count < CHANGES_BEFORE_MAX;
            if (more) rc = take_connected(s, &found.items[i - 1]);
        }
        past_events_clear(&found);
        if (rc) return rc;
        block = past_filter_before(&f, block ? block - 1 : NO_BLOCK);
        if (run < RUN_MAX) run *= 2;
    }
    return 0;
}

/* --- the response --- */

static int newest_first(const void *a, const void *b)
{
    uint64_t left = ((const struct past_event *)a)->revision,
             right = ((const struct past_event *)b)->revision;
    return (left < right) - (left > right);
}

static int put_found(struct cause_search *s, struct record_list *list)
{
    int rc = 0;
    if (s->found.count) qsort(s->found.items, s->found.count, sizeof *s->found.items, newest_first);
    for (size_t i = 0; i < s->found.count && i < CHANGES_BEFORE_MAX && !rc; i++) {
        const struct past_event *e = &s->found.items[i];
        struct object *before = NULL, *after = NULL;
        buf_auto struct buf text = BUF_INIT;
        rc = object_states_around(&s->t->states, e, &before, &after, &s->t->q->err);
        describer_put_sentence(s->t, e, before, after, &text);
        describer_add(s->t, e, &text, list);
        object_unref(before);
        object_unref(after);
    }
    return rc;
}

int changed_before_put(struct describer *t, const struct changed_before *b,
                       struct record_list *list)
{
    struct cause_search s = {.t = t, .b = b};
    int rc = follow_causes(&s);
    if (!rc && b->pod) rc = find_owners(&s);
    if (!rc) rc = search_namespace(&s);
    if (!rc) rc = put_found(&s, list);
    for (unsigned i = 0; i < s.owner_count; i++) mem_free(s.owners[i].name);
    past_events_clear(&s.found);
    return rc;
}
