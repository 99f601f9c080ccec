#include "history/sandbox/trial/dry_run.h"

#include "api/webhooks/webhooks.h"
#include "base/mem.h"
#include "base/trace.h"

#include <uv.h>

struct dry_run {
    struct host host;
    struct world *world;
    struct system *system;
    struct reviewer reviewer;
    struct review *asked; /* The admission review that was requested and has not run yet. */
    struct gate gate;
    uv_loop_t loop; /* The loop never runs. Only its clock is read. */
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
    (void)h;
    memset(bytes, 0, n);
}

static void dry_query(struct gate *g, struct gate_query *q)
{
    q->on_core(q, container_of(g, struct dry_run, gate)->system);
    q->done(q, 0);
}

static void dry_review(struct reviewer *v, struct review *r)
{
    size_t kept = 0;
    for (size_t i = 0; i < r->configuration_count; i++) {
        struct object *o = r->configurations[i];
        if (doc_path(o->body, "webhooks").type == MP_END)
            r->configurations[kept++] = o;
        else
            object_unref(o);
    }
    r->configuration_count = kept;
    r->dry_run = false; /* Policies must see the request as they did originally. */
    container_of(v, struct dry_run, reviewer)->asked = r;
}

static void dry_reviewed(void *ctx, struct review *r)
{
    system_reviewed(((struct dry_run *)ctx)->system, r);
}

struct dry_run *dry_run_new(struct world *w)
{
    struct dry_run *d = mem_new(struct dry_run);
    if (uv_loop_init(&d->loop)) trace_fatal("trial", "no event loop can be made");
    d->world = w;
    d->host = (struct host){dry_monotonic_ms, dry_wall_ms, dry_random};
    d->reviewer.review = dry_review;
    d->gate.query = dry_query;
    /* This prevents calls to conversion webhooks. */
    atomic_store(&d->gate.missing_features, feature_bit(FEATURE_EXTENSIONS));
    d->system = system_new(
        &(struct system_options){.world = w, .host = &d->host, .reviewer = &d->reviewer});
    d->policies = webhooks_new(&(struct webhooks_options){.loop = &d->loop, .gate = &d->gate});
    return d;
}

void dry_run_free(struct dry_run *d)
{
    webhooks_free(d->policies);
    system_free(d->system);
    uv_loop_close(&d->loop);
    mem_free(d);
}

struct system *dry_run_system(struct dry_run *d)
{
    return d->system;
}

static void dry_answered(struct command *c, const struct result *r)
{
    struct dry_answer *a = c->data;
    a->http = r->http;
    if (r->http >= 400) buf_puts(&a->message, r->message);
    if (r->http < 400 && r->object && !r->removed) a->body = doc_ref(r->object->body);
    for (struct mp_iter it = mp_items(doc_path(r->notes, "warnings")); mp_iter_next(&it);)
        buf_printf(&a->warnings, "%s%.*s", a->warnings.len ? "; " : "", STR_ARGS(it.value.s));
}

void dry_run_decide(struct dry_run *d, struct command *c, struct dry_answer *out)
{
    *out = (struct dry_answer){0};
    c->dry_run = true;
    c->done = dry_answered;
    c->data = out;
    system_send(d->system, c);
    while (d->asked) {
        struct review *r = d->asked;
        d->asked = NULL;
        webhooks_review(d->policies, r, dry_reviewed, d);
    }
}

void dry_answer_free(struct dry_answer *a)
{
    buf_free(&a->message);
    buf_free(&a->warnings);
    doc_unref(a->body);
}
