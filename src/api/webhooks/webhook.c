#include "api/webhooks/webhooks_internal.h"

#include "api/audit/audit_event.h"
#include "api/webhooks/webhook_failures.h"
#include "base/clock.h"
#include "base/histogram.h"
#include "base/mem.h"
#include "kube/selector/selector.h"
#include "proto/record/record.h"

#include <uv.h>

enum { TIMEOUT_DEFAULT_S = 10, DENIAL_CODE_LEAST = 400 };

/* --- matching --- */

static bool selects(struct mp selector, struct mp labels)
{
    struct selector *s = NULL;
    bool everything = !selector.count; /* The selector is missing or {}. */
    if (!everything && selector_from_doc(selector, &s, NULL)) return false;
    bool good = everything || selector_matches(s, labels);
    selector_free(s);
    return good;
}

static bool selects_space(const struct admission_call *v, struct mp selector)
{
    const struct review *r = v->r;
    if (r->kind == kind_namespace)
        return selects(selector,
                       subject_labels(&v->subject, !v->subject.now.len || r->subresource));
    return !r->ns || selects(selector, r->space ? object_labels(r->space) : (struct mp){0});
}

/* The options of a connect request have no labels, so only an empty selector matches them. */
static bool selects_object(const struct admission_call *v, struct mp selector)
{
    const struct subject *s = &v->subject;
    if (v->r->operation == RULE_CONNECT)
        return !mp_get(selector, "matchLabels").count &&
               !mp_get(selector, "matchExpressions").count;
    return (s->now.len && selects(selector, subject_labels(s, false))) ||
           (s->old.len && selects(selector, subject_labels(s, true)));
}

bool admission_call_selects(const struct admission_call *v, struct mp match)
{
    return selects_space(v, mp_get(match, "namespaceSelector")) &&
           selects_object(v, mp_get(match, "objectSelector"));
}

/* If the matchConditions cannot be evaluated and the failurePolicy is not Ignore, this sets a denial and returns true,
 * so that the webhook is treated as having denied the request. */
bool webhook_meets_conditions(struct webhook *h)
{
    struct mp list = mp_get(h->doc, "matchConditions");
    const struct review *r = h->of->r;
    struct review_view view = {0};
    struct error err = {0};
    if (!list.count) return true;
    const struct match_conditions *m = condition_cache_get(&h->of->w->conditions, list);
    const struct policy_input in = review_view_make(&view, h->of, h->version);
    enum match_result match = match_conditions_evaluate(m, &in, &err);
    review_view_free(&view);
    if (match != MATCH_ERROR) return match == MATCH_YES;
    if (mp_is(mp_get(h->doc, "failurePolicy"), "Ignore")) return false;
    result_refuse(&h->result, 403, "Forbidden", "%s \"%s\" is forbidden: %s", r->kind->key,
                  admission_call_object_name(h->of), err.text);
    return true;
}

bool webhook_matches(struct webhook *h)
{
    h->version = subject_match_rules(&h->of->subject, mp_get(h->doc, "rules"),
                                     mp_is(mp_get(h->doc, "matchPolicy"), "Exact"));
    return h->version && admission_call_selects(h->of, h->doc);
}

bool webhook_may_be_reinvoked(const struct webhook *h)
{
    return h->called && mp_is(mp_get(h->doc, "reinvocationPolicy"), "IfNeeded");
}

/* --- outcomes --- */

static bool is_check(const struct webhook *h)
{
    return h->of->r->phase == REVIEW_VALIDATE;
}

const char *admission_call_object_name(struct admission_call *v)
{
    struct mp metadata = mp_get(mp_read_buf(&v->subject.now), "metadata");
    struct str name = subject_name(&v->subject);
    if (!name.n) name = mp_str(mp_get(metadata, "name"));
    if (!name.n) name = mp_str(mp_get(metadata, "generateName"));
    buf_clear(&v->object_name);
    buf_printf(&v->object_name, "%.*s", STR_ARGS(name.n ? name : STR("Unknown")));
    return v->object_name.data;
}

void admission_call_annotate(struct admission_call *v, struct str key, struct str value)
{
    record_list_add_pair(&v->annotations, key, FIELD_TEXT(NULL, value));
}

void admission_call_add_name(struct record_list *list, const char *what, struct str name)
{
    enum { NAMES_MAX = 32 }; /* The list is limited because it is stored in the log. */
    mem_auto char *text = mem_printf("%s %.*s", what, STR_ARGS(name));
    struct mp_cursor at = {list->items.data,
                           list->count ? list->items.data + list->items.len : NULL};
    for (struct mp known; list->count && mp_next(&at, &known);)
        if (mp_is(known, text)) return;
    if (list->count < NAMES_MAX) record_list_add(list, FIELD_TEXT(NULL, text));
}

/* Applies the failurePolicy when the webhook could not be called or its response is unusable. */
static void apply_response_failure(struct webhook *h, const char *what, const struct error *err)
{
    if (!mp_is(mp_get(h->doc, "failurePolicy"), "Ignore")) {
        result_refuse(&h->result, 500, "InternalError",
                      "Internal error occurred: failed calling webhook \"%.*s\": %s%s",
                      STR_ARGS(h->name), what, err->text);
        h->unreached = true;
        return;
    }
    buf_auto struct buf key = BUF_INIT;
    buf_printf(&key, "failed-open.%s.webhook.admission.k8s.io/round_%u_index_%u",
               is_check(h) ? "validating" : "mutation", h->of->round, h->number);
    admission_call_annotate(h->of, buf_str(&key), h->name);
}

void refusal_put(struct result *result, int http, const char *reason, const char *message,
                 struct mp details, struct buf *out)
{
    /* The size limit of the message and of the details, which are sent on to the master that received the request. */
    enum { PART_MAX = 64 << 10 };
    struct str text = str_of(message);
    if (text.n > PART_MAX)
        for (text.n = PART_MAX; (message[text.n] & 0xc0) == 0x80;) text.n--;
    mem_auto char *kept = mem_printf("%.*s%s", STR_ARGS(text), message[text.n] ? "..." : "");
    result_refuse(result, http, reason, "%s", message);
    buf_clear(out);
    record_write(out, RECORD(FIELD_IF(str_is_utf8(text), FIELD_TEXT("message", kept)),
                             FIELD_IF(details.type == MP_MAP && details.raw.n <= PART_MAX,
                                      FIELD_VALUE("details", details))));
}

static void apply_response_refusal(struct webhook *h, const struct admission_answer *a)
{
    struct str why = a->message.n ? a->message : a->reason;
    int code = a->code < DENIAL_CODE_LEAST || a->code > 599 ? DENIAL_CODE_LEAST : a->code;
    mem_auto char *message =
        mem_printf("admission webhook \"%.*s\" denied the request%s%.*s", STR_ARGS(h->name),
                   why.n ? ": " : " without explanation", STR_ARGS(why));
    refusal_put(&h->result, code, a->reason.n && a->reason.n < 64 ? istr_get(a->reason) : "",
                message, a->details, &h->refusal);
}

static void note_words(struct webhook *h, const struct admission_answer *a)
{
    struct admission_call *v = h->of;
    mp_each(it, a->warnings) record_list_add(&v->warnings, OMIT_EMPTY(FIELD_TEXT(NULL, it.value)));
    mp_each(it, a->annotations) {
        buf_auto struct buf key = BUF_INIT;
        buf_printf(&key, "%.*s/%.*s", STR_ARGS(h->name), STR_ARGS(it.key));
        admission_call_annotate(v, buf_str(&key), mp_str(it.value));
    }
}

static void annotate_mutation(struct webhook *h, const char *prefix, struct record_field what)
{
    /* The size is limited because the annotation travels with the result to the master that received the request. */
    enum { VALUE_MAX = 64 << 10 };
    buf_auto struct buf key = BUF_INIT, value = BUF_INIT;
    buf_printf(&key, "%sround_%u_index_%u", prefix, h->of->round, h->number);
    record_write_json(&value, RECORD(FIELD_TEXT("configuration", h->configuration),
                                     FIELD_TEXT("webhook", h->name), what));
    if (value.len <= VALUE_MAX) admission_call_annotate(h->of, buf_str(&key), buf_str(&value));
}

static void apply_response_patch(struct webhook *h, const struct buf *patch)
{
    struct admission_call *v = h->of;
    struct error err = {0};
    unsigned before = v->changes;
    bool was = v->subject.changed;
    v->subject.changed = false;
    if (subject_patch(&v->subject, h->version, mp_read_buf(patch), &err))
        result_refuse(
            &h->result, 500, "InternalError",
            "Internal error occurred: the patch of webhook \"%.*s\" cannot be applied: %s",
            STR_ARGS(h->name), err.text);
    v->changes = before + v->subject.changed;
    if (v->subject.changed) admission_call_add_name(&v->changers, "webhook", h->name);
    if (h->result.http < 400 && mp_read_buf(patch).count)
        annotate_mutation(
            h, AUDIT_PATCH_ANNOTATION,
            FIELD_GROUP(FIELD_VALUE("patch", patch), FIELD_TEXT("patchType", "JSONPatch")));
    v->subject.changed |= was;
}

/* Returns whether the request's time ended before the webhook's. Each step of a connection gets only a share of the
 * time that is left, and the first gets a quarter or more, so a later failure may also be due to the limit. */
static bool was_cut_short(const struct webhook *h, const struct error *err)
{
    if (!h->is_hurried || !err->code) return false;
    const uint64_t now_ms = uv_now(h->of->w->options.loop), end_ms = h->of->deadline_ms;
    const uint64_t used_ms = (clock_now_us() - h->began_us) / 1000;
    return err->code == E_TIMEOUT || (!h->call.status && now_ms + 3 * used_ms >= end_ms);
}

static void count_call(const struct webhook *h, const struct error *failure, bool is_cut_short)
{
    bool failed = failure->code != 0;
    /* Any client can ask for a timeout that no webhook meets, so such a call says nothing about the webhook. */
    if (!is_cut_short)
        webhook_failures_note(h->of->w->webhook_clients.failures,
                              &(struct webhook_call_outcome){h->configuration_kind,
                                                             h->configuration, h->name, h->doc,
                                                             failure, h->call.status != 0});
    const struct webhook_outcome o = {
        .name = h->name,
        .type = is_check(h) ? "validating" : "admit",
        .operation = rule_operation_name(h->of->r->operation),
        .failed = failed,
        .code = h->result.http >= 400 ? h->result.http : 200,
        .us = clock_now_us() - h->began_us,
    };
    webhook_metrics_count(h->of->w->metrics, &o);
}

void webhook_apply_response(struct webhook *h, const struct error *err)
{
    struct admission_answer answer = {0};
    struct error bad = {0};
    bool may_patch = !is_check(h);
    const char *version = admission_review_version(mp_get(h->doc, "admissionReviewVersions"));
    unsigned changes = h->of->changes;
    const bool is_cut_short = was_cut_short(h, err);
    if (is_cut_short) {
        /* The failurePolicy is not applied, because that could admit the request unchecked. */
        result_refuse(&h->result, 504, "Timeout",
                      "the server was unable to return a response in the time allotted, because it "
                      "was waiting for webhook \"%.*s\"",
                      STR_ARGS(h->name));
    } else if (err->code) {
        mem_auto char *what = mem_printf("failed to call webhook: Post \"%s\": ", h->call.url);
        apply_response_failure(h, what, err);
    } else if (admission_answer_read(buf_str(&h->call.answer), version, h->uid, may_patch, &answer,
                                     &bad)) {
        apply_response_failure(h, "received invalid webhook response: ", &bad);
    } else {
        note_words(h, &answer);
        if (!answer.allowed)
            apply_response_refusal(h, &answer);
        else if (answer.patch.len)
            apply_response_patch(h, &answer.patch);
    }
    if (!is_check(h))
        annotate_mutation(h, "mutation.webhook.admission.k8s.io/",
                          FIELD_BOOL("mutated", h->of->changes != changes));
    h->changes_seen = h->of->changes;
    count_call(h, err->code ? err : &bad, is_cut_short);
    admission_answer_free(&answer);
    webhook_request_free(&h->call);
}

/* --- calling --- */

static void call_done(struct webhook_request *c, const struct error *err)
{
    admission_call_answered(container_of(c, struct webhook, call), err);
}

static bool bears_dry_run(const struct webhook *h)
{
    struct mp effects = mp_get(h->doc, "sideEffects");
    return mp_is(effects, "None") || mp_is(effects, "NoneOnDryRun");
}

static unsigned time_for(struct webhook *h)
{
    uint64_t now = uv_now(h->of->w->options.loop), end = h->of->deadline_ms;
    uint64_t wanted = (uint64_t)mp_i64(mp_get(h->doc, "timeoutSeconds"), TIMEOUT_DEFAULT_S) * 1000;
    uint64_t left = end > now ? end - now : 1;
    h->is_hurried = left < wanted;
    return (unsigned)(h->is_hurried ? left : wanted);
}

int webhook_call(struct webhook *h)
{
    struct admission_call *v = h->of;
    struct error err = {0};
    buf_auto struct buf json = BUF_INIT;
    const char *version = admission_review_version(mp_get(h->doc, "admissionReviewVersions"));
    h->called = true;
    h->unreached = false;
    h->began_us = clock_now_us();
    if (!h->of->first_call_us) h->of->first_call_us = h->began_us;
    /* A denial is already set if the matchConditions could not be evaluated. */
    if (h->result.http >= 400) return h->result.http;
    if (v->r->dry_run && !bears_dry_run(h)) {
        result_refuse(&h->result, 400, "BadRequest",
                      "admission webhook \"%.*s\" does not support dry run", STR_ARGS(h->name));
        return 400;
    }
    struct webhook_client *to =
        webhook_client_get(&v->w->webhook_clients, mp_get(h->doc, "clientConfig"), &err);
    if (to && !version)
        error_set(&err, E_INVALID, "it supports neither v1 nor v1beta1 of AdmissionReview");
    if (!err.code) {
        admission_review_uid(h->uid);
        admission_review_put(&v->subject, h->version, version, h->uid, &json);
        h->call.done = call_done;
        webhook_client_post(&v->w->webhook_clients, to, &h->call, buf_str(&json), time_for(h));
        return 0;
    }
    apply_response_failure(h, "", &err);
    count_call(h, &err, false);
    webhook_request_free(&h->call);
    return err.code;
}
