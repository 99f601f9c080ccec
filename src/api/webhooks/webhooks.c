#include "api/webhooks/webhooks.h"

#include "api/webhooks/converter.h"
#include "api/webhooks/webhooks_internal.h"
#include "base/clock.h"
#include "base/mem.h"
#include "proto/object/object_fields.h"

#include <uv.h>

struct webhooks *webhooks_new(const struct webhooks_options *options)
{
    struct webhooks *w = mem_new(struct webhooks);
    w->options = *options;
    w->metrics = webhook_metrics_new();
    w->webhook_clients = (struct webhook_clients){
        .loop = options->loop, .dialer = options->dialer, .failures = options->failures};
    const struct service_dialer_options way = {options->loop, options->home, options->gate,
                                               options->node_tls};
    w->converter = converter_new(&way, options->failures);
    return w;
}

void webhooks_free(struct webhooks *w)
{
    if (!w) return;
    webhook_clients_close(&w->webhook_clients);
    converter_close(w->converter, NULL, NULL);
    converter_free(w->converter);
    webhook_metrics_free(w->metrics);
    policy_cache_free(&w->policies);
    condition_cache_clear(&w->conditions);
    mem_free(w);
}

void webhooks_put_metrics(struct webhooks *w, struct buf *out)
{
    webhook_metrics_put(w->metrics, out);
}

/* --- finishing a review --- */

static void admission_call_finish(struct admission_call *v)
{
    struct review *r = v->r;
    uint64_t webhook_us = v->first_call_us ? clock_now_us() - v->first_call_us : 0;
    if (webhook_us ||
        v->warnings.count + v->annotations.count + v->changers.count + v->refusers.count)
        r->notes =
            RECORD_DOC(FIELD_LIST("warnings", &v->warnings),
                       FIELD_MAP("annotations", FIELD_PAIRS(&v->annotations)),
                       FIELD_LIST("changedBy", &v->changers), FIELD_LIST("refusedBy", &v->refusers),
                       FIELD_UINT("webhookUs", webhook_us),
                       FIELD_IF(v->refusal.len, FIELD_VALUE("refusal", &v->refusal)));
    for (size_t i = 0; i < v->count; i++) {
        webhook_request_free(&v->list[i].call);
        buf_free(&v->list[i].refusal);
    }
    buf_free(&v->refusal);
    buf_free(&v->object_name);
    record_list_free(&v->warnings);
    record_list_free(&v->annotations);
    record_list_free(&v->changers);
    record_list_free(&v->refusers);
    policies_free(v);
    subject_close(&v->subject);
    mem_free(v->list);
    v->done(v->ctx, r);
    mem_free(v);
}

static void admission_call_end(struct admission_call *v)
{
    struct review *r = v->r;
    struct error err = {0};
    for (size_t i = 0; i < v->count; i++) {
        if (v->list[i].result.http < 400) continue;
        if (r->result.http < 400) {
            r->result = v->list[i].result;
            buf_append(&v->refusal, v->list[i].refusal.data, v->list[i].refusal.len);
        }
        admission_call_add_name(&v->refusers, "webhook", v->list[i].name);
    }
    if (r->result.http < 400 && v->subject.changed &&
        !admission_call_ensure_version(v, v->subject.used, admission_call_end))
        return;
    if (r->result.http < 400 && subject_store(&v->subject, r, &err) && r->result.http < 400)
        result_refuse(&r->result, 500, "InternalError",
                      "Internal error occurred: cannot store the object as mutated by webhooks: %s",
                      err.text);
    if (r->result.http < 400 && r->changed && r->next && v->subject.converts)
        admission_call_convert_back(v, admission_call_finish);
    else
        admission_call_finish(v);
}

/* --- mutating webhooks, which are called in sequence --- */

/* The second round calls only webhooks with reinvocationPolicy: IfNeeded, and only if the object has changed since
 * their first call. */
static bool is_due(struct webhook *h)
{
    const struct admission_call *v = h->of;
    bool again = h->changes_seen < v->changes && webhook_may_be_reinvoked(h);
    return (v->round == 0 || again) && webhook_matches(h);
}

static void webhook_settle(struct webhook *h);

static void change_next(struct admission_call *v)
{
    for (; v->round < 2 && v->r->result.http < 400; v->round++, v->next = v->policies.next = 0) {
        if (v->round && !reinvocation_prepare(v, change_next)) return;
        if (!policies_evaluate(v, change_next)) return;
        while (v->next < v->count && v->r->result.http < 400) {
            struct webhook *h = &v->list[v->next];
            bool due = is_due(h);
            if (due && !admission_call_ensure_version(v, h->version, change_next)) return;
            v->next++;
            if (!due || !webhook_meets_conditions(h)) continue;
            if (webhook_call(h)) webhook_settle(h);
            return; /* admission_call_settled continues the loop. */
        }
    }
    admission_call_end(v);
}

/* --- validating webhooks, which are called in parallel --- */

static void check_done(struct admission_call *v)
{
    if (--v->running == 0) admission_call_end(v);
}

static void check_rest(struct admission_call *v)
{
    if (v->r->result.http < 400 && !policies_evaluate(v, check_rest)) return;
    while (v->next < v->count && v->r->result.http < 400) {
        struct webhook *h = &v->list[v->next];
        bool due = webhook_matches(h);
        if (due && !admission_call_ensure_version(v, h->version, check_rest)) return;
        v->next++;
        if (!due || !webhook_meets_conditions(h)) continue;
        v->running++;
        if (webhook_call(h)) webhook_settle(h);
    }
    check_done(v);
}

static void check_all(struct admission_call *v)
{
    v->running = 1; /* check_rest releases this count once it has started all calls. */
    check_rest(v);
}

/* --- responses --- */

static void admission_call_settled(struct webhook *h, bool own)
{
    struct admission_call *v = h->of;
    if (own) {
        buf_auto struct buf text = BUF_INIT;
        buf_printf(&text, "webhook \"%.*s\" cannot be reached, and was skipped for its own pods",
                   STR_ARGS(h->name));
        record_list_add(&v->warnings, FIELD_TEXT(NULL, &text));
        h->result = (struct result){0};
    }
    if (v->r->phase == REVIEW_VALIDATE)
        check_done(v);
    else if (h->result.http >= 400)
        admission_call_end(v);
    else
        change_next(v);
}

static void webhook_settle(struct webhook *h)
{
    if (h->unreached)
        own_pods_find(h, admission_call_settled);
    else
        admission_call_settled(h, false);
}

void admission_call_answered(struct webhook *h, const struct error *err)
{
    webhook_apply_response(h, err);
    webhook_settle(h);
}

/* --- starting a review --- */

static size_t count_webhooks(const struct review *r)
{
    size_t count = 0;
    for (size_t i = 0; i < r->configuration_count; i++)
        count += doc_path(r->configurations[i]->body, "webhooks").count;
    return count;
}

static void list_webhooks(struct admission_call *v)
{
    const struct review *r = v->r;
    v->list = mem_zalloc((count_webhooks(r) + 1) * sizeof *v->list);
    for (size_t i = 0; i < r->configuration_count; i++)
        for (struct mp_iter it = mp_items(doc_path(r->configurations[i]->body, "webhooks"));
             mp_iter_next(&it); v->count++)
            v->list[v->count] =
                (struct webhook){.of = v,
                                 .name = mp_str(mp_get(it.value, "name")),
                                 .configuration = object_name(r->configurations[i]),
                                 .doc = it.value,
                                 .configuration_kind = r->configurations[i]->id->kind,
                                 .number = (unsigned)v->count};
}

void webhooks_review(struct webhooks *w, struct review *r,
                     void (*done)(void *ctx, struct review *r), void *ctx)
{
    struct admission_call *v = mem_new(struct admission_call);
    struct error err = {0};
    *v = (struct admission_call){.w = w, .r = r, .done = done, .ctx = ctx};
    uv_update_time(w->options.loop);
    v->deadline_ms = uv_now(w->options.loop) + r->timeout_ms;
    bool may_convert = gate_has_feature(w->options.gate, FEATURE_EXTENSIONS);
    if (subject_open(&v->subject, r, w->options.seal_key, may_convert, &err)) {
        result_refuse(&r->result, 500, "InternalError",
                      "Internal error occurred: cannot prepare the object for webhooks: %s",
                      err.text);
        admission_call_end(v);
        return;
    }
    list_webhooks(v);
    policies_find(v, r->phase == REVIEW_VALIDATE ? check_all : change_next);
}
