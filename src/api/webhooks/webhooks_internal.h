/* The state of an admission review in progress, which the files in this directory share.
 *
 *   webhooks.c           decides the order of the calls
 *   webhook.c            matches one webhook against the request, calls it, and applies its response
 *   reinvocation.c       runs the built-in plugins between the rounds of mutation
 *   review_conversion.c  converts objects whose kind has a conversion webhook
 *   own_pods.c           detects an unreachable webhook that would block its own pods */
#pragma once

#include "api/webhooks/admission_review.h"
#include "api/webhooks/condition_cache.h"
#include "api/webhooks/policies.h"
#include "api/webhooks/webhook_client.h"
#include "api/webhooks/webhook_metrics.h"
#include "api/webhooks/webhooks.h"
#include "proto/record/record.h"

struct webhooks {
    struct webhooks_options options;
    struct webhook_clients webhook_clients;
    struct converter *converter;
    struct webhook_metrics *metrics;
    struct policy_cache policies;
    struct condition_cache conditions;
};

struct webhook {
    struct admission_call *of;
    struct str name, configuration;
    const struct kind *configuration_kind;
    struct mp doc; /* The webhook's entry in its configuration. */
    /* The API version in which the webhook wants to see the object. */
    const struct kind_version *version;
    char uid[UID_TEXT];
    struct webhook_request call;
    uint64_t began_us;
    unsigned number; /* The webhook's index among all webhooks of the review. */
    bool called, unreached;
    /* The review's deadline comes before the webhook's timeoutSeconds would expire. */
    bool is_hurried;
    /* The value of admission_call.changes after the webhook's last response. */
    unsigned changes_seen;
    /* The webhook has denied the request if result.http is 400 or higher. */
    struct result result;
    /* The full message and details of the denial, which do not fit into `result` (see refusal_put). */
    struct buf refusal;
};

struct admission_call {
    struct webhooks *w;
    struct review *r;
    struct subject subject;
    struct policy_uses policies;
    struct webhook *list;
    size_t count, next;
    unsigned round, running, changes;
    bool has_rerun_plugins;
    uint64_t deadline_ms;
    uint64_t first_call_us; /* The time at which the first webhook was called, or 0. */
    struct record_list warnings, annotations;
    /* The webhooks and policies that mutated or denied the request, each as "webhook NAME" or "policy NAME". */
    struct record_list changers, refusers;
    /* The full message and details of the denial in the review's result (see refusal_put). */
    struct buf refusal;
    struct buf object_name; /* The storage for the result of admission_call_object_name. */
    void (*after_conversion)(struct admission_call *v);
    void (*done)(void *ctx, struct review *r);
    void *ctx;
};

/* Returns whether the webhook's rules and selectors match the request, and sets h->version (webhook.c). */
bool webhook_matches(struct webhook *h);
/* Returns whether the webhook has been called and has reinvocationPolicy: IfNeeded. */
bool webhook_may_be_reinvoked(const struct webhook *h);
/* Evaluates the webhook's matchConditions. The subject must already be shown in h->version. */
bool webhook_meets_conditions(struct webhook *h);
/* Starts the call to the webhook. Returns nonzero if no call is made, in which case h->result is already final. */
int webhook_call(struct webhook *h);
/* Sets h->result from the webhook's response, or from `err` if the call failed. It also applies a mutating webhook's
 * patch, collects the warnings and audit annotations, records the call in the metrics and the failure table, and frees
 * the call's buffers. */
void webhook_apply_response(struct webhook *h, const struct error *err);
/* Returns whether the request matches the namespaceSelector and objectSelector in `match`, which is a webhook or the
 * match criteria of a policy or binding. */
bool admission_call_selects(const struct admission_call *v, struct mp match);
/* Returns the object's name for a denial message, falling back to its generateName. It is valid until the next call. */
const char *admission_call_object_name(struct admission_call *v);
/* Adds an audit annotation, with a key such as "failed-open.validating.webhook.admission.k8s.io/round_0_index_2". */
void admission_call_annotate(struct admission_call *v, struct str key, struct str value);

/* Sets a denial in `result`, and writes the full message and the Status details to `out`, for the review's notes. */
void refusal_put(struct result *result, int http, const char *reason, const char *message,
                 struct mp details, struct buf *out);

/* Adds "webhook NAME" or "policy NAME" to the `changers` or `refusers` list, unless it is already there. */
void admission_call_add_name(struct record_list *list, const char *what, struct str name);

/* Continues the review after a webhook call has ended (webhooks.c). */
void admission_call_answered(struct webhook *h, const struct error *err);

/* Returns true if the second round of mutation can begin. Otherwise it runs the built-in plugins and calls `then`,
 * possibly synchronously; if a plugin rejected the object, the review's result is a denial by then (reinvocation.c). */
bool reinvocation_prepare(struct admission_call *v, void (*then)(struct admission_call *v));

/* Returns true if the subject is already available in this version. Otherwise it starts a conversion and calls `then`,
 * possibly synchronously; if the conversion failed, the review's result is a denial by then (review_conversion.c). */
bool admission_call_ensure_version(struct admission_call *v, const struct kind_version *version,
                                   void (*then)(struct admission_call *v));
/* Converts the parameters of the next policy to the version that it needs, and then calls `then`. */
void admission_call_convert_params(struct admission_call *v, struct policy_params *p,
                                   void (*then)(struct admission_call *v));
/* Converts the mutated object back to its stored version, puts it into the review, and then calls `then`. */
void admission_call_convert_back(struct admission_call *v, void (*then)(struct admission_call *v));

/* Determines whether the object is one of the pods that back the webhook's Service, or something that these pods need
 * in order to run and be reached. It passes the result to `then`, possibly synchronously (own_pods.c). */
void own_pods_find(struct webhook *h, void (*then)(struct webhook *h, bool own));
