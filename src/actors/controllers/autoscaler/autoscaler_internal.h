/* Declarations shared by the files of the HorizontalPodAutoscaler (HPA) controller.
 *
 *   autoscaler.c        runs the reconciler, which evaluates every HPA every 15 seconds
 *   scaler_pods.c       tracks the pods of each HPA, and is updated on every change
 *   evaluation.c        evaluates one HPA, and writes the new replica count and the status
 *   metrics.c           computes the replica count that each metric in the spec recommends
 *   metric_calls.c      queries the aggregated metrics APIs
 *   pod_usage.c         collects the resource usage of the target's pods
 *   replica_count.h     holds the arithmetic for one metric
 *   scaling_rules.h     limits how fast an HPA may scale
 *   scale_target.h      reads and updates the object that is scaled
 *
 * All state, including metrics, past recommendations and past scaling steps, exists only in the leader's memory. A new
 * leader waits for reports from all nodes that run the pods (scaler_knows_nodes), and starts the stabilization windows
 * with the current replica count. */
#pragma once

#include "actors/controllers/autoscaler/replica_count.h"
#include "actors/controllers/autoscaler/scale_target.h"
#include "actors/controllers/autoscaler/scaling_rules.h"
#include "actors/controllers/common/pod_finder.h"
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/recorder.h"
#include "actors/controllers/common/selector_index.h"

struct autoscaler {
    struct reconciler reconciler;
    struct recorder *recorder;
    uint32_t sync_ms;
    uint64_t leads_since_ms;
    unsigned term;      /* Counts how often the controller has begun to lead. */
    unsigned calls;     /* The number of requests to metrics APIs that are in flight. */
    struct map scalers; /* Maps the UID of an HPA to its struct scaler. */
    struct selector_index selectors; /* The pod selectors of all scalers. */
    struct pod_finder finder;
};

/* The response of a metrics API for one metric in an HPA's spec. */
struct metric_answer {
    struct scaler *scaler;
    /* True if the values come from a metrics API, and false if they come from the usage reports of the nodes. */
    bool remote;
    struct api_call *call; /* The request in flight, or NULL. */
    struct doc *doc;       /* The response body, or NULL. */
    struct error err;
    struct usage_scope *usage; /* What scaler_collect_usage has collected, or NULL. */
};

/* What the current evaluation has learned about the pods. Visiting them can take many turns. */
struct pod_summary {
    bool is_complete;    /* `rival` and `ready` are complete. */
    struct ident *rival; /* A reference to another HPA that selects one of the pods, or NULL. */
    size_t ready;        /* The number of pods that are running and ready. */
    struct list *next;   /* The link at which scaler_visit_pods continues, or NULL at the start. */
};

struct scaler {       /* The controller's state for one HorizontalPodAutoscaler. */
    struct ident *id; /* The scaler holds a reference to the HPA's identity. */
    uint64_t next_ms; /* The earliest time of the next evaluation. */
    struct scaling_history history;
    /* The selector of the target's pods, or NULL if it is not known yet. */
    struct selector *selector;
    struct buf selector_text;
    struct selector_index_entry entry;
    struct pod_search *search; /* The unfinished search for the pods of a new selector, or NULL. */
    struct map pods;           /* Maps the UID of each selected pod to its struct scaler_pod. */
    struct list pod_list;      /* The same pods, with the last one added first. */
    struct pod_summary summary;
    unsigned term; /* The controller's term to which `next_ms`, `history` and `answers` belong. */
    struct autoscaler *controller;
    /* The HPA body for which `answers` were requested, or NULL if there are none. */
    struct doc *asked_for;
    uint64_t asked_cause;
    struct metric_answer *answers; /* An array with one element for each metric in the spec. */
    unsigned answer_count, answers_missing;
};

/* --- scaler_pods.c --- */
/* Returns the HPA's scaler, and creates it if necessary. */
struct scaler *scaler_get(struct autoscaler *c, const struct object *hpa);
void scaler_remove(struct autoscaler *c, const struct uid *uid);
void scalers_clear(struct autoscaler *c);
/* Sets the scaler's pod selector, and begins a search for pods if it has changed. Takes ownership of `selector`. */
void scaler_select(struct autoscaler *c, struct scaler *s, struct selector *selector);
void scalers_pod_changed(struct autoscaler *c, const struct object *before, struct object *after);
/* The next three functions return false if the item has yielded, and continue when they are called again.
 * scaler_visit_pods leaves out the pods that are added meanwhile, and scaler_summarize_pods fills in s->summary. */
bool scaler_find_pods(struct scaler *s, struct work_item *item);
bool scaler_visit_pods(struct scaler *s, struct work_item *item, pod_finder_fn *fn, void *ctx);
bool scaler_summarize_pods(struct scaler *s, struct work_item *item);
/* Returns false if a node that runs one of the pods has not reported its usage to this leader yet, and may still do
 * so. */
bool scaler_knows_nodes(struct autoscaler *c, const struct scaler *s, uint64_t now_ms);

/* Returns true if s->answers are complete. Otherwise it sends the requests to the metrics APIs, unless they were
 * already sent or too many requests are in flight. The HPA is queued when the last response arrives. It is defined in
 * metric_calls.c. */
bool scaler_has_answers(struct scaler *s, struct object *hpa, uint64_t cause);
/* Drops the answers and the summary, so that the next evaluation starts again. */
void scaler_forget_answers(struct scaler *s);
/* Returns whether any metric of the HPA comes from the nodes' usage reports. */
bool scaler_needs_nodes(struct autoscaler *c, const struct object *hpa);

/* Selects the values that scaler_collect_usage (pod_usage.c) collects. */
struct usage_question {
    struct str resource;  /* "cpu" or "memory", or empty for a custom metric. */
    struct str container; /* The name of the only container to count, or empty to count all. */
    bool with_requests;
    /* The response of the metrics API. If answer->remote is set, it is a PodMetricsList or a MetricValueList. */
    struct metric_answer *answer;
};
/* Collects the usage of each of the scaler's pods in question->answer. Returns false if the item has yielded. */
bool scaler_collect_usage(struct scaler *s, const struct usage_question *question,
                          struct work_item *item);
/* Returns the collected usage as a borrowed array. On failure, `err` says which value is missing. */
int scaler_usage(const struct metric_answer *answer, const struct replica **out, size_t *count,
                 struct error *err);
void usage_scope_free(struct usage_scope *q);
/* Parses a quantity into thousandths. Returns false if it is not a quantity or is too large to be summed safely. */
bool metric_value(struct mp quantity, int64_t *out);

/* The combined result of all metrics of an HPA, as metrics_evaluate (metrics.c) computes it. */
struct metrics_result {
    int32_t replicas;    /* The recommended replica count, or -1 if it is unknown. */
    char reason[160];    /* A description of the metric that recommends the most replicas. */
    struct buf statuses; /* The encoded value of status.currentMetrics. */
    /* The reason for the ScalingActive condition, taken from the first metric that failed, or NULL if none failed. */
    const char *failure;
    struct error why;
    unsigned failed, count;
};
/* Collects the usage that metrics_evaluate needs. Returns false if the item has yielded. */
bool metrics_collect(struct scaler *s, const struct object *hpa, struct work_item *item);
void metrics_evaluate(const struct scaler *s, const struct object *hpa, int32_t current,
                      struct metrics_result *out);

/* Returns whether any metric changed by at least a tenth of its target between two values of status.currentMetrics. */
bool metrics_moved(struct mp spec, struct mp before, struct mp after);

enum evaluation_result {
    EVALUATION_DONE,
    /* A metrics API has not responded yet, or nodes have not reported since a leader change. */
    EVALUATION_WAITS,
    EVALUATION_YIELDS,
};
/* Evaluates one HPA (evaluation.c). */
enum evaluation_result evaluate(struct autoscaler *c, struct scaler *s, struct object *hpa,
                                struct work_item *item);
