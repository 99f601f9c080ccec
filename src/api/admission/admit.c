#include "api/admission/admit.h"

#include "actors/admission/rule_index.h"
#include "actors/objects/world/node_revocation.h"
#include "api/auth/user_info.h"
#include "api/server/core_access.h"
#include "api/server/legacy_setting.h"
#include "api/server/reply.h"
#include "base/clock.h"
#include "base/mem.h"
#include "proto/object/edit.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/duration.h"
#include "proto/schema/kind_holds.h"

/* The state of one review as it travels to the core thread, on to the reviewer, and back. */
struct admitting {
    struct gate_query query;
    struct review_ticket ticket;
    struct inbox_task answer;
    struct request *request;
    struct review *review; /* The review, or NULL while the reviewer owns it. */
    /* The core has passed the review to the reviewer, so the `answer` task will run after the query completes. */
    bool is_reviewed;
    unsigned phases; /* The current phase and the phases that remain. */
    admit_fn *then;
};

static struct str admit_subresource(const struct request *r)
{
    if (r->route.bindings) return STR("binding");
    return r->route.sub ? str_of(r->route.sub->name) : r->route.connect;
}

bool admit_is_needed(const struct request *r, enum rule_operation operation, unsigned phases)
{
    const struct rule_target target = {r->route.kind, admit_subresource(r), operation};
    return phases & (r->is_readmitted ? REVIEW_BOTH
                                      : rule_filter_phases(r->api->options.gate->rules, &target));
}

void admit_describe(struct request *r, struct mp delete_options)
{
    buf_auto struct buf user = BUF_INIT;
    if (r->requester) return;
    user_info_put_writer(r, &user);
    struct record_field writing =
        FIELD_GROUP(OMIT_EMPTY(FIELD_TEXT("fieldManager", http_param(r->x, "fieldManager"))),
                    OMIT_EMPTY(FIELD_TEXT("fieldValidation", http_param(r->x, "fieldValidation"))));
    r->requester = RECORD_DOC(FIELD_VALUE("user", &user),
                              FIELD_MAP("options", delete_options.type == MP_MAP
                                                       ? FIELD_ITEMS_OF(delete_options)
                                                       : writing));
}

/* Returns a reference to r->requester, with the time that is left of the request's `timeout` parameter. It is not sent
 * as a deadline, because the leader has another clock. */
static struct doc *admit_requester(const struct request *r)
{
    struct str timeout = r->requester && r->x ? http_param(r->x, "timeout") : (struct str){0};
    struct error err = {0};
    int64_t ns = 0;
    if (!timeout.n || r->route.connect.n || legacy_setting_is_enabled(r->api) ||
        duration_parse(timeout, &ns, &err) || ns <= 0)
        return doc_ref(r->requester);
    int64_t left_ms = (ns / 1000 - (int64_t)(clock_now_us() - r->began_us)) / 1000;
    return RECORD_DOC(FIELD_ITEMS_OF(doc_root(r->requester)), FIELD_INT("timeoutMs", left_ms));
}

void admit_mark_command(const struct request *r, struct command *c)
{
    assert(r->sender != SENDER_MASTER);
    c->sender = r->sender;
    if (c->sender == SENDER_NODE)
        c->node_epoch = r->impersonates ? EPOCH_NEVER_REVOKED : r->revocable.epoch;
    c->can_restart = true;
    c->admitted = r->admitted;
    c->requester = r->admitted == REVIEW_BOTH ? NULL : admit_requester(r);
}

/* --- the result --- */

static void admitting_send(struct request *r, struct review *review, unsigned phases,
                           enum freshness freshness, admit_fn *then);

/* Records for the log which webhooks and policies mutated the object. If an update is retried, the new names replace
 * those of the previous attempt. */
static void admit_record_changers(struct request *r, const struct doc *notes)
{
    struct mp names = doc_path(notes, "changedBy");
    if (!r->client || (!names.count && !doc_path(r->client, "changedBy").count)) return;
    struct doc *before = r->client;
    r->client = edit_doc(before, "changedBy", names.count ? names.raw : (struct str){0});
    doc_unref(before);
}

static struct review *review_for_validation(const struct review *mutated)
{
    struct review *next = mem_new(struct review);
    *next = (struct review){.operation = mutated->operation,
                            .kind = kind_retain(mutated->kind),
                            .api_version = mutated->api_version,
                            .subresource = mutated->subresource,
                            .ns = mutated->ns,
                            .name = mem_strdup(mutated->name),
                            .posts_bindings = mutated->posts_bindings,
                            .dry_run = mutated->dry_run,
                            .old = object_ref(mutated->old),
                            .document = doc_ref(mutated->document)};
    return next;
}

static void admitting_go_on(struct admitting *a)
{
    struct request *r = a->request;
    struct review *review = a->review;
    struct str name = str_of(review->name);
    request_pass_notes(r, review->notes, name, review->dry_run);
    if (review->result.http == 404 && review->ns && !review->notes) {
        /* Only the namespace can be missing here. */
        reply_missing(r, kind_namespace->resource, r->route.ns);
    } else if (review->result.http >= 400) {
        review->result.notes = review->notes;
        reply_refusal(r, name, &review->result);
    } else {
        unsigned rest = a->phases & ~(unsigned)review->phase;
        r->admitted |= review->phase;
        if (review->phase == REVIEW_MUTATE) admit_record_changers(r, review->notes);
        if (rest)
            admitting_send(r, review_for_validation(review), rest, FRESH_ANY, a->then);
        else
            a->then(r, doc_root(review->document));
    }
}

static void admitting_end(struct admitting *a)
{
    if (a->request->x) admitting_go_on(a);
    request_unref(a->request);
    review_free(a->review);
    mem_free(a);
}

static void admitting_answered(struct inbox_task *task)
{
    admitting_end(container_of(task, struct admitting, answer));
}

/* --- on the core thread --- */

static void admitting_reviewed(struct review_ticket *t, struct review *answer)
{
    struct admitting *a = container_of(t, struct admitting, ticket);
    a->review = answer;
    a->answer.run = admitting_answered;
    inbox_post(a->query.home, &a->answer);
}

static void admitting_on_core(struct gate_query *q, struct system *s)
{
    struct admitting *a = container_of(q, struct admitting, query);
    a->is_reviewed = system_review(s, a->review, &a->ticket);
    if (a->is_reviewed) a->review = NULL;
}

/* --- starting a review --- */

static void admitting_queried(struct gate_query *q, int status)
{
    struct admitting *a = container_of(q, struct admitting, query);
    if (a->is_reviewed) return;
    /* A dry run does not need a quorum, so without one it is decided against this master's state. */
    if (status && a->review->dry_run && q->freshness != FRESH_ANY) {
        api_query(a->request->api, q, FRESH_ANY);
        return;
    }
    if (status) {
        result_refuse(&a->review->result, 503, "ServiceUnavailable",
                      "the masters currently have no leader or no quorum");
        a->review->result.retry_after_s = 1;
    }
    admitting_end(a);
}

static void admitting_send(struct request *r, struct review *review, unsigned phases,
                           enum freshness freshness, admit_fn *then)
{
    struct admitting *a = mem_new(struct admitting);
    review->phase = phases & REVIEW_MUTATE ? REVIEW_MUTATE : REVIEW_VALIDATE;
    review->requester = admit_requester(r);
    *a = (struct admitting){.query = {.on_core = admitting_on_core, .done = admitting_queried},
                            .ticket.done = admitting_reviewed,
                            .request = request_ref(r),
                            .review = review,
                            .phases = phases,
                            .then = then};
    api_query(r->api, &a->query, freshness);
}

void admit_request(struct request *r, const struct admit *a, unsigned phases, admit_fn *then)
{
    if (!admit_is_needed(r, a->operation, phases)) {
        then(r, a->document);
        return;
    }
    admit_describe(r, (struct mp){0});
    struct str subresource = admit_subresource(r);
    struct review *review = mem_new(struct review);
    *review = (struct review){
        .operation = a->operation,
        .kind = kind_retain(kind_identity(r->route.kind)),
        .api_version = kind_keep_text(r->route.kind, str_of(r->route.served->api_version)),
        .subresource = subresource.n ? istr_get(subresource) : NULL,
        .ns = r->route.ns.p ? istr_get(r->route.ns) : NULL,
        .name = mem_printf("%.*s", STR_ARGS(a->name)),
        .posts_bindings = r->route.bindings,
        .dry_run = a->dry_run,
        .old = object_ref(a->old),
        .document = doc_new(a->document.raw.p, a->document.raw.n)};
    admitting_send(r, review, phases, a->freshness, then);
}
