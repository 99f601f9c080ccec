/* Troubles: what is or was wrong in a scene, since when, and with which pods. Finders see symptoms, such as one pod
 * that is not ready; the symptoms of one object that belong together become one trouble. */
#ifndef LOGSHIP_HISTORY_DIAGNOSIS_TROUBLES_TROUBLE_H
#define LOGSHIP_HISTORY_DIAGNOSIS_TROUBLES_TROUBLE_H

#include "history/diagnosis/scene/facts.h"

/* Each with its word in answers; how grave it is (1: it may be meant so); and what is said of its pods, if it is a
 * trouble of pods. Of several reasons for one pod, the first one here counts. */
#define TROUBLE_REASONS(X)                                                                         \
    X(NODE, "node", 3, "hit by trouble of a node")                                                 \
    X(IMAGE, "image", 3, "without an image")                                                       \
    X(CONFIG, "config", 3, "without a ConfigMap, Secret or volume")                                \
    X(MEMORY, "memory", 3, "killed for lack of memory")                                            \
    X(CRASH, "crash", 3, "with a container that fails")                                            \
    X(PROBE, "probe", 3, "not ready")                                                              \
    X(CLAIM, "claim", 3, "without a volume")                                                       \
    X(FULL, "full", 3, "without room on a node")                                                   \
    X(PLACEMENT, "placement", 3, "without a suitable node")                                        \
    X(PREEMPTED, "preempted", 3, "displaced by a higher priority")                                 \
    X(QUOTA, "quota", 3, NULL)                                                                     \
    X(REFUSED, "refused", 3, NULL)                                                                 \
    X(NETWORK, "network", 3, NULL)                                                                 \
    X(RIGHTS, "rights", 3, NULL)                                                                   \
    X(CERTIFICATE, "certificate", 3, NULL)                                                         \
    X(FIGHT, "fight", 3, NULL)                                                                     \
    X(PILE_UP, "pile-up", 3, NULL)                                                                 \
    X(ENDPOINTS, "endpoints", 2, NULL)                                                             \
    X(PORT, "port", 2, NULL)                                                                       \
    X(WARNING, "warning", 2, NULL)                                                                 \
    X(SET_BACK, "set-back", 1, NULL)                                                               \
    X(ZERO, "scaled-to-zero", 1, NULL)                                                             \
    X(PAUSED, "paused", 1, NULL)                                                                   \
    X(SUSPENDED, "suspended", 1, NULL)                                                             \
    X(DELETED, "deleted", 1, NULL)                                                                 \
    X(UNSEEN, "unseen", 0, NULL)

enum trouble_reason {
#define X(name, word, gravity, pods) TROUBLE_##name,
    TROUBLE_REASONS(X)
#undef X
        TROUBLE_NONE
};
const char *trouble_word(enum trouble_reason reason);

enum { AFFECTED_MAX = 8 };

struct trouble {
    enum trouble_reason reason;
    struct history *subject;
    struct instant from, to; /* to.revision 0: it goes on */
    struct instant
        onset;        /* its causes are before this; `from`, unless it is part of a longer story */
    const char *text; /* what follows the subject's name; NULL: it is told by its pods */
    struct history *named;  /* another object that ends the text, or NULL */
    struct str message;     /* what the cluster said */
    struct history *source; /* whose message that is: only who may see this gets it */
    bool doubtful; /* it may be no trouble: a pod that is only starting, a right that nobody uses */
    bool minor;    /* it may be meant so */
    bool
        told_by_event; /* the message is that of an Event, which the client must be allowed to see, too */
    const struct object *pod;      /* the first one that had it */
    const struct past_event *sign; /* the change in which it showed */
    struct object_change *made_by; /* the change that is the trouble, such as replicas set to 0 */
    const char *fight;             /* the sentence that names both sides */
    struct history *affected[AFFECTED_MAX]; /* workloads: behind a Service, or cut off from it */
    unsigned affected_count;
    int64_t ready, wanted;  /* endpoints, at its worst */
    bool is_planned;        /* the pods that left the endpoints were being deleted */
    bool has_ill_pods;      /* the workloads behind the Service had a trouble at that time */
    unsigned times;         /* how often it came */
    struct trouble *others; /* its next symptom */
    struct trouble_verdict *verdict;
};

struct troubles {
    struct scene *scene;
    struct trouble **items;
    size_t count, cap;
};

/* All that the scene shows. The caller frees `items`. */
struct troubles troubles_find(struct scene *s);
int trouble_gravity(const struct trouble *t);
bool trouble_affects(const struct trouble *t, const struct history *workload);
/* Did it go on at some time between the two, give or take a moment? */
bool trouble_overlaps(const struct trouble *t, struct instant from, struct instant to);
/* Was the other one there when this one began? Pods that were deleted are missed until their successors have failed. */
bool trouble_may_follow(const struct trouble *t, const struct trouble *other);
int64_t trouble_ms(const struct scene *s, const struct trouble *t);
/* Each pod once. Returns their number, which may be above `max`. */
size_t trouble_pods(const struct trouble *t, const struct object **out, size_t max);
/* "Deployment web: 2 pods not ready" */
void trouble_put_text(const struct trouble *t, bool may_see_named, struct buf *out);

/* --- for the finders, a file each --- */

struct trouble *troubles_add(struct troubles *all, const struct trouble *symptom);
void trouble_add_affected(struct trouble *t, struct history *workload);

/* How long the pod was ready without a break at most, between this revision and this instant; -1: never. */
int64_t pod_ready_ms(struct scene *s, struct history *pod, uint64_t first, struct instant until);
/* Does it give the template of a workload a value that it had before, and that was replaced? */
bool change_sets_back(struct scene *s, struct object_change *c);
/* Can the client reach the server, as far as the NetworkPolicies of their namespace go? Both are pods or templates. */
bool network_allows(struct scene *s, struct str ns, struct mp client, struct mp server,
                    uint64_t revision);

void find_pod_troubles(struct troubles *all);
void find_lost_nodes(struct troubles *all);
void find_workload_troubles(struct troubles *all);
void find_piles_of_jobs(struct troubles *all);
void find_warned_troubles(struct troubles *all);
void find_fights(struct troubles *all);
void find_cut_connections(struct troubles *all);
void find_lost_rights(struct troubles *all);
void find_bad_certificates(struct troubles *all);
void find_service_troubles(struct troubles *all); /* after those of pods */

#endif
