/* Inside the controller of HorizontalPodAutoscalers.
 *
 *   autoscaler.c        its turns: every autoscaler is evaluated every 15 seconds
 *   scaler_pods.c       which pods each autoscaler looks at, updated with every change
 *   evaluation.c        one evaluation: target, metrics, rules, then the new size and the status
 *   metrics.c           what each metric of the spec asks for
 *   metric_calls.c      asks the metrics APIs of other programs
 *   pod_usage.c         the figures of the target's pods
 *   replica_count.h     the arithmetic of a metric
 *   scaling_rules.h     how fast an autoscaler may follow
 *   scale_target.h      what is scaled
 *
 * All state is the leader's and in memory: figures, former wishes and steps. A new leader waits for
 * reports from all nodes of the pods (scaler_knows_nodes), and begins the stabilization windows with
 * the present number of replicas. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_AUTOSCALER_AUTOSCALER_INTERNAL_H
#define LOGSHIP_ACTORS_CONTROLLERS_AUTOSCALER_AUTOSCALER_INTERNAL_H

#include "actors/controllers/autoscaler/replica_count.h"
#include "actors/controllers/autoscaler/scale_target.h"
#include "actors/controllers/autoscaler/scaling_rules.h"
#include "actors/controllers/common/pod_finder.h"
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/recorder.h"
#include "actors/controllers/common/selector_index.h"

struct autoscaler {
    struct reconciler reconciler;
    const struct kind *kind; /* HorizontalPodAutoscaler */
    struct recorder *recorder;
    uint32_t sync_ms;
    uint64_t leads_since_ms;
    unsigned calls;                  /* of metrics APIs, under way */
    struct map scalers;              /* uid -> struct scaler */
    struct selector_index selectors; /* of the scalers' pods */
    struct pod_finder finder;
};

/* What a metrics API has said of one metric of the spec. */
struct metric_answer {
    struct scaler *scaler;
    bool remote;           /* false: the nodes' reports have the figures */
    struct api_call *call; /* under way, or NULL */
    struct doc *doc;       /* or NULL */
    struct error err;
};

struct scaler {       /* one HorizontalPodAutoscaler */
    struct ident *id; /* a reference */
    uint64_t next_ms; /* it is not evaluated before */
    struct scaling_history history;
    struct selector *selector; /* of its pods; NULL: none yet */
    struct buf selector_text;
    struct selector_index_entry entry;
    struct map pods; /* uid -> struct object, the world's version */
    struct autoscaler *controller;
    struct doc
        *asked_for; /* the autoscaler's body that the answers are for; NULL: there are none */
    uint64_t asked_cause;
    struct metric_answer *answers; /* one for each metric */
    unsigned answer_count, answers_missing;
};

/* scaler_pods.c */
struct scaler *scaler_get(struct autoscaler *c, const struct object *hpa); /* makes it */
void scaler_remove(struct autoscaler *c, const struct uid *uid);
void scalers_clear(struct autoscaler *c);
/* Follows the target's selector, which it takes over. */
void scaler_select(struct autoscaler *c, struct scaler *s, struct selector *selector);
/* Makes a scaler for every autoscaler, and passes over the pods once for all of them. */
void scalers_rebuild(struct autoscaler *c);
void scalers_pod_changed(struct autoscaler *c, const struct object *before, struct object *after);
/* Another autoscaler whose selector matches one of the same pods, or NULL. */
const struct scaler *scaler_rival(struct autoscaler *c, const struct scaler *s);
/* False: a node with one of the pods has not reported yet, and may still do so. */
bool scaler_knows_nodes(struct autoscaler *c, const struct scaler *s, uint64_t now_ms);

/* metric_calls.c. True: s->answers are complete. Else they have been asked for, and the autoscaler is due when the
 * last one has come. */
bool scaler_has_answers(struct scaler *s, struct object *hpa, uint64_t cause);
void scaler_forget_answers(struct scaler *s);
/* Some of its figures come from the reports of nodes. */
bool scaler_needs_nodes(struct autoscaler *c, const struct object *hpa);

/* pod_usage.c */
struct usage_question {
    struct str resource;  /* "cpu" or "memory"; empty: a custom metric */
    struct str container; /* count only the container with this name; empty: all */
    bool with_requests;
    const struct metric_answer *answer; /* a PodMetricsList or MetricValueList, if it is `remote` */
};
/* How much each of the autoscaler's pods uses. *out gets one item for each pod (s->pods.count); the caller frees it.
 * On an error, its text says which figure is missing. */
int scaler_usage(const struct scaler *s, const struct usage_question *question,
                 struct replica **out, struct error *err);
/* In thousandths. False: it is no quantity, or beyond what can be added up. */
bool metric_value(struct mp quantity, int64_t *out);

/* metrics.c */
struct metrics_result {
    int32_t replicas;    /* -1: unknown */
    char reason[160];    /* why so many: the metric that asks for the most */
    struct buf statuses; /* status.currentMetrics */
    /* Of the first metric without a result; the reason of ScalingActive, or NULL. */
    const char *failure;
    struct error why;
    unsigned failed, count;
};
void metrics_evaluate(const struct scaler *s, const struct object *hpa, int32_t current,
                      struct metrics_result *out);

/* Whether any metric moved by a tenth of its target or more between two status.currentMetrics. */
bool metrics_moved(struct mp spec, struct mp before, struct mp after);

/* evaluation.c. False: too early, since figures are still missing: of a metrics API, or after a change
 * of leader. */
bool evaluate(struct autoscaler *c, struct scaler *s, struct object *hpa, uint64_t cause);

#endif
