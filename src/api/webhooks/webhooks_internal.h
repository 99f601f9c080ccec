/* Shared by the files of this folder: one review that is under way.
 *
 *   webhooks.c    the order of the calls
 *   webhook.c     one webhook: is it for the object, what has it said
 *   review_conversion.c  objects that a conversion webhook converts
 *   own_pods.c    whether an unreachable webhook stands in its own way */
#ifndef LOGSHIP_API_WEBHOOKS_WEBHOOKS_INTERNAL_H
#define LOGSHIP_API_WEBHOOKS_WEBHOOKS_INTERNAL_H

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
    struct mp doc;                      /* from its configuration */
    const struct kind_version *version; /* that it wants */
    char uid[UID_TEXT];
    struct webhook_request call;
    uint64_t began_us;
    unsigned number; /* among all of the review */
    bool called, unreached;
    bool is_hurried;       /* The review ends before its timeoutSeconds would. */
    unsigned changes_seen; /* of the object, when it had answered */
    struct result result;  /* http >= 400: its refusal */
    struct buf refusal;    /* what does not fit into that, from refusal_put */
};

struct admission_call {
    struct webhooks *w;
    struct review *r;
    struct subject subject;
    struct policy_uses policies;
    struct webhook *list;
    size_t count, next;
    unsigned round, running, changes;
    uint64_t deadline_ms;
    struct record_list warnings, annotations;
    struct record_list changers, refusers; /* "webhook NAME", "policy NAME" */
    struct buf refusal;                    /* of the review's result, from refusal_put */
    struct buf object_name;                /* for admission_call_object_name */
    void (*after_conversion)(struct admission_call *v);
    void (*done)(void *ctx, struct review *r);
    void *ctx;
};

/* webhook.c. Whether its rules and selectors are for the object; sets its version. */
bool webhook_wants(struct webhook *h);
bool webhook_meets_conditions(struct webhook *h); /* once the object is shown in that version */
/* Begins its call. Nonzero: there will be none, and it has its result. */
int webhook_call(struct webhook *h);
/* Sets the result from the answer, or from why there is none. */
void webhook_apply_response(struct webhook *h, const struct error *err);
/* By the namespaceSelector and objectSelector in `match`: of a webhook, or of the rules of a policy. */
bool admission_call_selects(const struct admission_call *v, struct mp match);
/* The name of the object in a refusal, which may be its generateName. It is valid until the next call. */
const char *admission_call_object_name(struct admission_call *v);
/* Notes an annotation of the audit: "failed-open.validating.webhook.admission.k8s.io/round_0_index_2". */
void admission_call_annotate(struct admission_call *v, struct str key, struct str value);

/* Refuses in `result`, and writes the whole message and the details of the Status to `out`, for the review's notes. */
void refusal_put(struct result *result, int http, const char *reason, const char *message,
                 struct mp details, struct buf *out);

/* Adds a "webhook" or "policy" to the changers or refusers, once. */
void admission_call_name(struct record_list *list, const char *what, struct str name);

/* webhooks.c: goes on after an answer. */
void admission_call_answered(struct webhook *h, const struct error *err);

/* review_conversion.c. True: the subject is shown in this version.
 * Else it is converted, and `then` is called, now or later, perhaps with a refusal in the review. */
bool admission_call_shows(struct admission_call *v, const struct kind_version *version,
                          void (*then)(struct admission_call *v));
/* Likewise converts the parameters of the next policy. */
void admission_call_convert_params(struct admission_call *v, struct policy_params *p,
                                   void (*then)(struct admission_call *v));
/* Gives the review the changed object in its stored version. */
void admission_call_convert_back(struct admission_call *v, void (*then)(struct admission_call *v));

/* own_pods.c. Calls `then` later: is the object one of the pods behind the webhook's Service, or does it make
 * them? */
void own_pods_find(struct webhook *h, void (*then)(struct webhook *h, bool own));

#endif
