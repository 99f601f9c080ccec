/* Does a change have to do with a trouble, and could it do that harm? connections.c has the table of these questions;
 * the tests that it names are declared here. */
#ifndef LOGSHIP_HISTORY_DIAGNOSIS_CAUSES_CLUE_H
#define LOGSHIP_HISTORY_DIAGNOSIS_CAUSES_CLUE_H

#include "history/diagnosis/causes/verdict.h"

/* A change whose pods took room, quota or a place from those in trouble. */
struct taker {
    struct scene *scene;
    struct object_change *change;
    int64_t size; /* in thousandths of the resource */
};

enum { TAKERS_MAX = 32 };

/* What is known of one trouble. */
struct inquiry {
    struct scene *scene;
    const struct trouble *trouble;
    struct history *workload; /* or a pod without one; NULL: the trouble is none of pods */
    struct mp pod;            /* the first pod in trouble, or else the workload's template */
    struct str pod_name;
    struct taker takers[TAKERS_MAX];
    unsigned taker_count;
    int64_t lacking;                /* what the pods in trouble need, like a taker's size */
    const struct object *preemptor; /* the pod for which they were ended */
};
void inquiry_find_takers(struct inquiry *in);

/* One change, beside one trouble. */
struct clue {
    struct inquiry *in;
    const struct trouble *trouble;
    struct scene *scene; /* of the change */
    struct history *of;
    const struct past_event *event;
    /* Only for the second kind of tests: */
    struct object_change *change;
    const struct object *then; /* the changed object when the trouble began */
    int64_t size;              /* a test may set it */
};
typedef bool clue_test(struct clue *clue);

struct connection {
    unsigned reasons;    /* a bit for each enum trouble_reason */
    const char *kinds;   /* their resources; NULL: any */
    clue_test *concerns; /* by the object's name alone; NULL: any */
    const char *fields;  /* as for change_lasts; NULL: any */
    clue_test *harms;    /* NULL: no more is asked */
    int weight;
    bool lasting; /* however long ago */
    const char *evidence;
};
/* The heaviest connection that holds, or NULL. */
const struct connection *connection_of(struct clue *clue);

/* Whether it concerns the trouble. */
clue_test is_the_trouble, is_subject, is_own, is_used, is_named, is_used_and_named, is_own_node,
    is_own_namespace, is_taker, is_class_of_preemptor, is_behind_service, is_own_endpoints,
    is_backend_secret;

/* Whether it could do the harm: a change of the workload (own_changes.c), */
clue_test made_the_pods, made_pods_that_never_worked, made_pods_that_soon_failed,
    brought_what_is_named, lowered_memory, asks_for_more, added_replicas, left_no_replicas,
    came_just_before, ended_pods_alone, is_in_use, is_not_doubtful;
/* and one of anything else (other_changes.c). */
clue_test changed_what_pods_read, removed_named_key, changed_named_key, tightened_quota,
    let_no_pod_in, has_named_webhook, sets_limits, sets_pod_security, took_node_away,
    took_own_node_away, struck_node, took_what_lacks, gave_the_priority, is_class_of_claim,
    selects_pods, cut_a_connection, scales_workload;

/* --- for the tests --- */

/* Was a pod of the workload made between the change and the trouble, and ready for so long until this instant? -1:
 * it need not have been ready. */
bool clue_pod_worked(struct clue *clue, int64_t ms, struct instant until);
/* How long a pod must have been ready to count as one that worked. */
int64_t clue_working_ms(const struct clue *clue);
/* Was the object made before the workload, or together with it? */
bool clue_is_setup(const struct object_change *c, const struct inquiry *in);
/* What a pod asks for of the resource that the trouble's message says is short, in thousandths. */
int64_t inquiry_demand(const struct inquiry *in, struct mp pod);

#endif
