/* Builds the objects that a workload creates, as msgpack. This code does no I/O.
 *
 * scheduler_perf runs an API server without the ServiceAccount, Priority and TaintNodesByCondition admission plugins.
 * The functions here adapt its objects so that an ordinary cluster treats them in the same way. */
#pragma once

#include "bench/workload/go_template.h"
#include "bench/workload/workload_plan.h"
#include "proto/record/record.h"

/* Every object without a namespace that a run creates has this label, with the value "true". */
#define BENCH_LABEL "logship.io/bench"

/* Expands a template for one index of a step, and appends an array with an object for each YAML document. `kind` is
 * the core kind that the step requires, or NULL if the template must name its own. */
int workload_objects_expand(const struct go_template *t, const struct plan_step *step,
                            const char *kind, uint64_t index, struct buf *out, struct error *err);

/* Sets the field at a dotted path of the object in the buffer. The name of `value` is the path. */
void workload_object_set(struct buf *object, struct record_field value);
/* Sets one entry of the map at a dotted path. The key may contain dots. */
void workload_object_set_entry(struct buf *object, const char *path, const char *key,
                               struct str value);

/* Appends the object's name. If it has only a generateName, each `serial` gives a different name. */
void workload_object_name(struct mp object, uint64_t serial, struct buf *out);

struct pod_adaptation {
    bool confined; /* Pods may run only on the nodes that the run has created. */
    bool updated;  /* A later step replaces pods, so admission must not add to their spec. */
    const char *scheduler; /* The schedulerName of pods that have none, or NULL. */
};
/* Adapts a Pod, or the pod template of any other object. If it sets a priority without a class, the PriorityClass that
 * it now needs is appended to `priority_class`. */
void workload_adapt_pod(struct buf *object, struct pod_adaptation how, struct buf *priority_class);

/* Gives a Node its hostname label, its Ready condition and the effects of the step's prepare strategy. */
void workload_adapt_node(struct buf *node, const struct plan_step *step, uint64_t index,
                         struct str name);
/* Taints the object if it is a Node, so that only confined pods are scheduled to it. */
void workload_reserve_node(struct buf *object);
/* Appends the CSINode of a step with a nodeAllocatableStrategy. */
void workload_csi_node(const struct plan_step *step, struct str name, struct buf *out);
/* Appends the ResourceSlice that a createResourceDriver step publishes for a node. */
void workload_resource_slice(const struct plan_step *step, const char *node, struct buf *out);
