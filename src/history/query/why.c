/* The why query explains an object's state by following the chain of causes back from its last change. */
#include "history/index/routine.h"
#include "history/query/cause.h"
#include "history/query/release.h"
#include "history/query/sentence.h"
#include "proto/codec/mp_search.h"
#include "proto/log/admission_traces.h"
#include "proto/record/record.h"
#include "proto/scalar/timefmt.h"

enum { CHAIN_MAX = 64 };

struct chain {
    struct describer describer;
    struct record_list links;
};

/* Finds the version of the Lease that has a lost node's last heartbeat, which is written to the Lease when the node is
 * lost. If the Lease's next version has a later time instead, the node had not been heard from since the previous
 * version, so that one is used. */
static int last_heartbeat(struct chain *c, const struct past_event *lost, struct object **lease)
{
    enum { NEAR = 1000 };
    struct past_log *log = c->describer.log;
    struct error *err = &c->describer.q->err;
    uint64_t from = lost->revision,
             to = from + NEAR < log->last_revision ? from + NEAR : log->last_revision;
    struct str ns = STR("kube-node-lease"), name = lost->event.name;
    int rc = 0;
    for (uint64_t at = from; !rc && at <= to;) {
        struct past_events events = {0};
        rc = past_events_of(log, kind_lease, ns, name, &at, to, &events, err);
        uint64_t first = events.count ? events.items[0].revision : 0;
        past_events_clear(&events);
        if (!rc && first)
            rc = object_states_at(&c->describer.states, kind_lease, ns, name, first, lease, err);
        if (first) break;
    }
    int64_t heard_us;
    if (rc ||
        (*lease && time_parse(mp_str(doc_path((*lease)->body, "spec.renewTime")), &heard_us) &&
         heard_us / 1000 <= lost->time_ms))
        return rc;
    object_unref(*lease);
    *lease = NULL;
    return object_states_at(&c->describer.states, kind_lease, ns, name, from, lease, err);
}

static int put_lost_node(struct chain *c, const struct past_event *e, struct buf *text)
{
    struct object *lease = NULL;
    int rc = last_heartbeat(c, e, &lease);
    struct str at =
        !rc && lease ? mp_str(doc_path(lease->body, "spec.renewTime")) : (struct str){0};
    buf_printf(text, "Node %.*s was lost", STR_ARGS(e->event.name));
    if (at.n) buf_printf(text, ": its last heartbeat was at %.*s", STR_ARGS(at));
    object_unref(lease);
    return rc;
}

/* Adds the event in `at` to the chain, and replaces it with its cause. An empty list ends the chain. */
static int follow(struct chain *c, struct past_events *at)
{
    struct past_event *e = &at->items[0];
    struct past_events cause = {0};
    struct object *before = NULL, *after = NULL;
    struct describer *t = &c->describer;
    buf_auto struct buf text = BUF_INIT;
    record_list_auto struct record_list release = {0};
    int rc = object_states_around(&t->states, e, &before, &after, &t->q->err);
    if (!rc && sentence_is_lost_node(e, after))
        rc = put_lost_node(c, e, &text);
    else if (!rc)
        describer_put_sentence(t, e, before, after, &text);
    if (!rc) release_add_fields_of(t, e, before, after, &release);
    if (!rc) describer_add_released(t, e, &text, &release, &c->links);
    if (!rc) rc = past_cause_of(t->log, e, after, &cause, &t->q->err);
    /* The chain is complete if it ends with a person's change that was seen as it happened. */
    bool is_origin = t->q->coverage && !e->txn.cause && user_works_by_hand(e->txn.user) &&
                     mp_get(caller_find(&t->callers, &e->txn), "observed").type == MP_END;
    t->q->depends_from_ms = is_origin ? e->time_ms : 0;
    t->q->not_kept = e->txn.cause && e->txn.cause <= t->log->base_revision;
    object_unref(before);
    object_unref(after);
    past_events_clear(at);
    *at = cause;
    return rc;
}

/* Adds the warning about what currently blocks the object, such as a missing class. */
static int tell_warning(struct chain *c, const struct past_event *last, uint64_t until)
{
    struct past_events found = {0};
    buf_auto struct buf text = BUF_INIT;
    struct describer *t = &c->describer;
    const struct past_warning wanted = {
        .about = &last->event, .since = last->revision + 1, .until = until};
    bool told = last->event.type == EVENT_REMOVED || last->event.type == EVENT_UNSCHEDULABLE;
    int rc = told ? 0 : past_last_warning(t->log, &wanted, &found, &t->q->err);
    const struct past_event *e =
        found.count && describer_may_show(t, &found.items[0].event) ? &found.items[0] : NULL;
    struct str message = e ? mp_str(doc_path(e->event.body, "message")) : (struct str){0},
               reason = e ? mp_str(doc_path(e->event.body, "reason")) : (struct str){0};
    if (!rc && message.n && !str_is(reason, REFUSAL_REASON) &&
        !mp_has_text(doc_root(last->event.status), message)) {
        sentence_put_object(&last->event, &text);
        buf_printf(&text, " has a problem: %.*s (%.*s)", STR_ARGS(message), STR_ARGS(reason));
        describer_add(t, e, &text, &c->links);
    }
    past_events_clear(&found);
    return rc;
}

/* Adds the last write to the object that admission rejected since this revision. The object need not exist. */
static int tell_refusal(struct chain *c, const struct event *object, uint64_t since, uint64_t until)
{
    struct past_events found = {0};
    buf_auto struct buf text = BUF_INIT;
    struct describer *t = &c->describer;
    const struct past_warning wanted = {
        .about = object, .since = since, .until = until, .reason = REFUSAL_REASON};
    int rc = past_last_warning(t->log, &wanted, &found, &t->q->err);
    if (!rc && found.count && describer_may_show(t, &found.items[0].event)) {
        struct str message = mp_str(doc_path(found.items[0].event.body, "message"));
        sentence_put_object(object, &text);
        buf_printf(&text, " was not written: %.*s", STR_ARGS(message));
        describer_add(t, &found.items[0], &text, &c->links);
    }
    past_events_clear(&found);
    return rc;
}

int past_why(struct past_question *q, struct past_log *log)
{
    struct past_filter f = {0};
    struct past_events at = {0};
    struct chain c = {.describer = describer_new(q, log)};
    if (!str_of(q->params.resource).n || !str_of(q->params.name).n)
        return error_set(&q->err, E_INVALID,
                         "name an object with the parameters resource, name and namespace");
    q->params.until = q->params.at;
    int rc = past_filter_read(q, log, &f);
    q->params.until = NULL;
    if (!rc) rc = past_filter_last(&f, false, &at, &q->err);
    const struct event object = {.kind = f.kind, .ns = f.ns, .name = str_of(q->params.name)};
    bool shown = !rc && describer_may_show(&c.describer, at.count ? &at.items[0].event : &object);
    if (shown)
        rc = tell_refusal(&c, at.count ? &at.items[0].event : &object,
                          at.count ? at.items[0].revision + 1 : 1, f.until);
    if (!rc && !at.count && !c.links.count && (rc = kept_past_set_error(log->store, &q->err)))
        error_wrap(&q->err, rc, "no change of %s '%.60s' is in the log", f.kind->resource,
                   q->params.name);
    if (!rc && (!shown || (!at.count && !c.links.count)))
        rc = error_set(&q->err, E_NOTFOUND, "the log has no %s '%.253s' up to then",
                       f.kind->resource, q->params.name);
    if (!rc && at.count) rc = tell_warning(&c, &at.items[0], f.until);
    while (!rc && at.count && c.links.count < CHAIN_MAX &&
           describer_may_show(&c.describer, &at.items[0].event))
        rc = follow(&c, &at);
    record_write_json(&q->json,
                      RECORD(FIELD_TEXT("kind", "Explanation"), FIELD_LIST("chain", &c.links)));
    buf_putc(&q->json, '\n');
    record_list_free(&c.links);
    past_events_clear(&at);
    describer_free(&c.describer);
    return rc;
}
