/* The state of one plan, which the files of this directory share. They work in this order:
 *
 *   steps.c       turns the request into steps, including those of pruning and of a Helm upgrade
 *   scope.c       decides what to read
 *   snapshot.c    holds what was read, and fills in what could not be
 *   writes.c      carries out the steps in the changed fork, and nodes.c those that concern nodes
 *   workloads.c   compares the pods of the two forks, objects.c and endpoints.c the rest, and losses.c what is gone
 *   latent.c      evicts, recreates and rolls out pods in both forks
 *   unchecked.c   names the programs that would have acted
 *   causes.c      finds the step behind a consequence, and the field among those that fields.c has listed
 *   report.c      collects and sorts the results */
#pragma once

#include "actors/controllers/common/object_body.h"
#include "actors/controllers/common/pods.h"
#include "change/plan/plan.h"
#include "history/diagnosis/symptoms/symptom.h"
#include "history/sandbox/simulation/simulation.h"
#include "proto/object/object_fields.h"
#include "proto/schema/kind_holds.h"

#define MERGE_PATCH "application/merge-patch+json"

struct object_key {
    const struct kind *kind; /* It is NULL for no object. */
    istr ns;
    struct str name;
};
static inline struct object_key object_key_of(const struct object *o)
{
    return (struct object_key){o->id->kind, o->id->ns, object_name(o)};
}
static inline struct object *world_find(struct world *w, struct object_key k)
{
    return k.kind ? world_get(w, k.kind, k.ns, k.name) : NULL;
}
#define world_each(a, w, kind, ns)                                                                 \
    for (struct actor *a = world_first((w), (kind), (ns)); a; a = world_next(a, (ns)))
#define world_each_kind(kind, w)                                                                   \
    for (unsigned kind##_at = 0; kind##_at < (w)->kind_count; kind##_at++)                         \
        for (const struct kind *kind = world_kind_at((w), kind##_at); kind; kind = NULL)

struct changed_field {
    const char *path;
    struct mp before, after;
    struct changed_field *next;
};

struct plan_step {
    enum plan_verb verb;
    const struct plan_write *write; /* It is NULL for an object that is pruned. */
    struct api_type type;           /* Its key is NULL if the cluster does not serve the kind. */
    bool has_new_type;              /* Another step defines the kind. */
    struct object_key key;
    struct mp manifest;
    const char *outcome; /* A word such as "created" or "refused", or NULL if nothing changes. */
    bool has_effect;
    struct changed_field *fields;
    struct plan_step *next;
};
#define plan_each_step(s, p) for (struct plan_step *s = (p)->steps; s; s = s->next)

enum plan_phase { PHASE_NOW, PHASE_RESTART, PHASE_ROLLOUT, PHASE_DRAIN };

struct planner {
    struct plan_source *source;
    const struct plan_request *request;
    struct arena *memory;
    struct error *err;
    struct plan_step *steps, **steps_end;
    struct map steps_by_key;
    struct map types;        /* The source's types by their key, and by "API-VERSION KIND". */
    struct map focus;        /* The namespaces that the steps concern, as a set of istr. */
    struct buf wanted;       /* The plan_reads of the next snapshot_fetch. */
    struct map asked, known; /* These sets have the keys of reads. */
    struct buf newer_fields; /* The names of the unknown fields that the cluster's objects have. */
    struct world *snapshot;
    struct simulation *unchanged, *changed;
    bool is_upgrade;  /* The Helm release exists. */
    bool is_changing; /* The forks have come to rest, and the steps have begun. */
    enum plan_phase phase;
    struct map mutated; /* The namespaces in which a webhook would have changed a pod. */
    struct map findings, harmed, notes;
    bool omitted_harm, omitted_warnings;
    struct record_list deleted;
};

char *plan_text(struct arena *memory, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* These functions return a value or an object that lives as long as the plan. */
struct mp plan_keep(struct planner *p, struct record_field value);
struct object *plan_hold(struct planner *p, struct object *o);
/* The fork's clock leaps, so a Job with a deadline would end before its pods are examined. */
struct mp plan_without_deadline(struct planner *p, struct mp job);
void *plan_map_get(const struct map *m, struct object_key k);
void plan_map_put(struct planner *p, struct map *m, struct object_key k, void *value);
const struct api_type *plan_type(struct planner *p, const char *key);
const struct api_type *plan_type_named(struct planner *p, struct mp reference);
const char *plan_kind_name(struct planner *p, const struct kind *kind);
/* Returns a name such as "Deployment shop/web". */
const char *plan_title(struct planner *p, struct object_key k);

MUST_CHECK int steps_read(struct planner *p);
MUST_CHECK int steps_expand(struct planner *p);
/* Returns the step that has changed or deleted the object, or NULL. */
struct plan_step *steps_find_effective(struct planner *p, struct object_key k);
/* Returns whether a step has changed an object of these kinds (kind_is_among), in the namespace or for the whole
 * cluster. With a NULL `ns`, all namespaces count. */
bool steps_change(struct planner *p, const char *kinds, istr ns);
bool steps_may_prune(struct planner *p, const struct api_type *t);
bool steps_release_owns(struct planner *p, struct mp object);

MUST_CHECK int scope_read(struct planner *p);

void snapshot_want(struct planner *p, const struct api_type *t, const char *ns, struct str name,
                   const char *labels);
MUST_CHECK int snapshot_fetch(struct planner *p);
/* Returns whether the object was read if it exists. An empty name or a NULL namespace stands for all. */
bool snapshot_knows(struct planner *p, struct object_key k);
void snapshot_fill_gaps(struct planner *p);
/* Returns a fork at rest, or NULL without file descriptors. For the unchanged one, it only reads the planner. */
struct simulation *snapshot_fork(struct planner *p, bool is_changed);

void writes_carry_out(struct planner *p, struct plan_step *s);
/* Sends a request about the object, and returns the status. `call.path` is only what follows the object's path. */
int writes_send(struct simulation *fork, const char *api_version, struct object_key k,
                struct simulation_call call, struct buf *response);
/* Sends such a request for a built-in kind. Returns why it is refused, or NULL, also if it is moot. */
const char *writes_try(struct planner *p, struct simulation *fork, struct object_key k,
                       struct simulation_call call);
void nodes_carry_out(struct planner *p);
/* Returns the reason why the eviction is refused, or NULL. */
const char *nodes_evict(struct planner *p, struct simulation *fork, const struct object *pod,
                        bool is_dry);
/* Creates a removed pod again without its node, as its operator would. Returns the refusal, or NULL. */
const char *nodes_recreate(struct planner *p, struct simulation *fork, const struct object *pod);

/* The state of a topmost workload, or of a pod without one. */
struct workload {
    const struct object *object, *failing;
    struct workload_pod {
        struct object *pod;
        struct workload_pod *next;
    } * pods;
    int64_t ready, lacking;
    struct str refusal; /* Why its controller cannot create something. */
    struct workload *next;
};
struct census {
    struct workload *first;
    struct map by_key;
};
const struct census *workloads_count(struct planner *p, struct simulation *fork);
struct object *workloads_topmost(struct world *w, struct object *o);
void workloads_compare(struct planner *p, const struct census *before, const struct census *after);
MUST_CHECK int objects_compare(struct planner *p);
void endpoints_compare(struct planner *p, struct symptoms *all, struct timeline *t);
void losses_compare(struct planner *p);
void latent_provoke(struct planner *p, const struct census *before, const struct census *after);

void unchecked_note_webhooks(void *planner, struct review *r, const struct object *configuration);
void unchecked_note_programs(struct planner *p);
/* Returns whether a custom resource among the manifests may make its operator create the missing object. */
bool unchecked_may_supply(struct planner *p, istr ns, struct str name);

struct consequence {
    enum symptom_reason reason;
    struct object_key subject;
    const char *text; /* It follows the subject's name, and precedes that of `named`. */
    struct object_key named;
    struct str message;
    bool is_warning;
    struct object_key affected[TIMELINES_MAX];
    unsigned affected_count;
    struct plan_step *cause; /* The cause and its field are set if they are known for certain. */
    const char *field;
};
static inline void consequence_affect(struct consequence *c, struct object_key k)
{
    if (c->affected_count < TIMELINES_MAX) c->affected[c->affected_count++] = k;
}
void fields_list(struct planner *p, struct plan_step *s, struct mp before, struct mp after);
/* Fills in the cause, and returns whether it is certain. */
bool causes_find(struct planner *p, struct consequence *c);
void report_add(struct planner *p, struct consequence *c);
/* Turns the harm that a workload suffers at once into a warning. */
void report_excuse(struct planner *p, struct object_key subject);
struct mp report_object(struct planner *p, struct object_key k);
void report_write(struct planner *p, struct buf *out);
