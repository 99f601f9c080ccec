#include "history/sandbox/trial/dry_run.h"

#include "actors/admission/issuers/account_tokens.h"
#include "actors/admission/rule_index.h"
#include "api/webhooks/webhooks.h"
#include "base/mem.h"

#include <uv.h>

struct dry_run {
    struct dry_run_options options;
    struct rule_filter rules;
    struct host host;
    struct world *world;
    struct system *system;
    struct reviewer reviewer;
    struct buf asked;    /* Pointers to the admission reviews that have not run yet. */
    struct buf proposed; /* The entry that dry_run_turn commits next. */
    uint64_t random;
    struct gate gate;
    uv_loop_t loop; /* The dry run only reads its clock. */
    struct webhooks *policies;
};

static uint64_t dry_monotonic_ms(struct host *h)
{
    return (uint64_t)container_of(h, struct dry_run, host)->world->time_ms;
}

static int64_t dry_wall_ms(struct host *h)
{
    return container_of(h, struct dry_run, host)->world->time_ms;
}

static void dry_random(struct host *h, void *bytes, size_t n)
{
    struct dry_run *d = container_of(h, struct dry_run, host);
    /* The seed stays 0 unless the dry run leads, because only controllers need distinct names. */
    for (unsigned char *p = bytes; n--; d->random *= 6364136223846793005U) *p++ = d->random >> 56;
}

static void dry_query(struct gate *g, struct gate_query *q)
{
    q->on_core(q, container_of(g, struct dry_run, gate)->system);
    q->done(q, 0);
}

static void dry_review(struct reviewer *v, struct review *r)
{
    struct dry_run *d = container_of(v, struct dry_run, reviewer);
    size_t kept = 0;
    for (size_t i = 0; i < r->configuration_count; i++) {
        struct object *o = r->configurations[i];
        if (doc_path(o->body, "webhooks").type == MP_END) {
            r->configurations[kept++] = o;
            continue;
        }
        if (d->options.skips) d->options.skips(d->options.ctx, r, o);
        object_unref(o);
    }
    r->configuration_count = kept;
    r->dry_run = false; /* Policies must see the request as they did originally. */
    buf_append(&d->asked, &r, sizeof(void *));
}

static void dry_reviewed(void *ctx, struct review *r)
{
    system_reviewed(((struct dry_run *)ctx)->system, r);
}

static void dry_propose(void *ctx, struct str entry, uint64_t first_revision, int64_t time_ms)
{
    (void)first_revision;
    (void)time_ms;
    buf_append(&((struct dry_run *)ctx)->proposed, entry.p, entry.n);
}

static void run_reviews(struct dry_run *d)
{
    for (size_t at = 0; at < d->asked.len; at += sizeof(void *)) {
        struct review *r = *(struct review **)(d->asked.data + at);
        if (r->result.http >= 400)
            dry_reviewed(d, r);
        else
            webhooks_review(d->policies, r, dry_reviewed, d);
    }
    buf_clear(&d->asked);
}

struct dry_run *dry_run_new(struct world *w, const struct dry_run_options *options)
{
    static const struct token_issuer no_tokens;
    struct dry_run *d = mem_new(struct dry_run);
    if (uv_loop_init(&d->loop)) {
        mem_free(d);
        return NULL;
    }
    d->world = w;
    d->options = *options;
    d->host = (struct host){dry_monotonic_ms, dry_wall_ms, dry_random, NULL};
    d->reviewer.review = dry_review;
    d->gate.query = dry_query;
    /* This prevents calls to conversion webhooks. */
    atomic_store(&d->gate.missing_features, feature_bit(FEATURE_EXTENSIONS));
    d->system = system_new(
        &(struct system_options){.world = w,
                                 .host = &d->host,
                                 .reviewer = &d->reviewer,
                                 .propose = dry_propose,
                                 .token_issuer = options->needs_accounts ? &no_tokens : NULL,
                                 .rule_filter = &d->rules,
                                 .service_ranges = d->options.service_ranges,
                                 .service_range_count = options->service_range_count,
                                 .ctx = d});
    d->policies = webhooks_new(&(struct webhooks_options){.loop = &d->loop, .gate = &d->gate});
    return d;
}

void dry_run_free(struct dry_run *d)
{
    webhooks_free(d->policies);
    system_free(d->system);
    uv_loop_close(&d->loop);
    buf_free(&d->asked);
    buf_free(&d->proposed);
    mem_free(d);
}

struct system *dry_run_system(struct dry_run *d)
{
    return d->system;
}

struct uv_loop_s *dry_run_loop(struct dry_run *d)
{
    return &d->loop;
}

void dry_run_stop(struct dry_run *d)
{
    run_reviews(d);
    system_lead(d->system, false);
}

static void dry_answered(struct command *c, const struct result *r)
{
    struct dry_answer *a = c->data;
    a->http = r->http;
    if (r->http >= 400) buf_puts(&a->message, r->message);
    if (r->http < 400 && r->object && !r->removed) a->body = doc_ref(r->object->body);
    mp_each(it, doc_path(r->notes, "warnings"))
        buf_printf(&a->warnings, "%s%.*s", a->warnings.len ? "; " : "", STR_ARGS(it.value.s));
}

void dry_run_decide(struct dry_run *d, struct command *c, struct dry_answer *out)
{
    *out = (struct dry_answer){0};
    c->dry_run = true;
    c->done = dry_answered;
    c->data = out;
    system_send(d->system, c);
    run_reviews(d);
}

bool dry_run_turn(struct dry_run *d)
{
    d->random |= 1;
    system_lead(d->system, true);
    system_turn(d->system, (uint64_t)d->world->time_ms);
    bool busy = d->asked.len || d->proposed.len;
    run_reviews(d);
    buf_auto struct buf entry = d->proposed;
    d->proposed = (struct buf){0};
    if (entry.len) system_committed(d->system, d->world->index + 1, buf_str(&entry));
    if (entry.len) system_proposed(d->system, 0);
    return busy || system_has_work(d->system);
}

void dry_answer_free(struct dry_answer *a)
{
    buf_free(&a->message);
    buf_free(&a->warnings);
    doc_unref(a->body);
}
