/* The state of the search for one symptom's causes, and the functions that the files of this directory share. */
#pragma once

#include "history/diagnosis/causes/verdict.h"

/* A running container sees a change of a mounted file or of its servers within MOUNT_MS. */
enum { MOUNT_MS = 3 * MINUTE_MS };

struct analysis {
    struct window *window;
    struct symptoms *all;
    struct symptom *symptom;
    uint64_t onset; /* The revision at which the symptom started. */
    /* The lines of the failing container's log that look like errors. It is empty if the client sent no log. */
    struct str errors;
    struct verdict verdict;
    size_t cap;
    /* The weakest evidence with which a suspect is reported as the likely cause. It is raised when something else may
     * explain the symptom. */
    enum evidence needed;
    enum evidence leads; /* The weakest evidence with which a suspect is named in the headline. */
    /* The subject came to work after this revision, so what was created before it is a precondition and no cause. */
    uint64_t worked_after;
    /* The container reports a failure of something around it, such as a server or a disk. */
    bool blames_surroundings;
    bool lacks_server; /* It reports that it cannot use a server at all. */
};

/* Runs the statement for each change by a user after this revision, newest first. */
#define analysis_each_change(u, a, after)                                                          \
    for (const struct user_change *u = (a)->window->changes;                                       \
         u->event && u->event->revision > (after); u++)
/* Runs the statement for each symptom, including those that are found meanwhile. `break` acts like `continue`. */
#define analysis_each_symptom(s, a)                                                                \
    for (size_t s##_at = 0; s##_at < (a)->all->count; s##_at++)                                    \
        for (struct symptom *s = (a)->all->items[s##_at]; s; s = NULL)

#define DNS_WORDS "bad address|no such host|t resolve|name resolution|ENOTFOUND|UnknownHost"
#define ERROR_WORDS                                                                                \
    "rror|RROR|ail|atal|FATAL|emerg|panic|nvalid|not |n't|denied|refused|nknown|issing|xception|"  \
    "timed out|expired|bad |o such|nable to|orbidden|nauthorized|nreachable|xceeded|xhausted|oo "  \
    "many"

#define NO_EVIDENCE ((struct suspect){0})
static inline struct suspect evidence_of(enum evidence evidence, const char *why)
{
    return (struct suspect){.evidence = evidence, .why = why};
}
/* Adds a suspect for the change, unless it has no evidence or no user is behind the change. */
void suspect_add(struct analysis *a, struct object_change *c, struct suspect s);
/* Adds a suspect whose change and origin are already set. */
void suspect_keep(struct analysis *a, struct suspect s);
/* Returns whether the change is the creation of an object with which the subject has worked since. */
bool is_precondition(const struct analysis *a, const struct object_change *c);
/* Returns the best evidence that any suspect has so far. */
enum evidence analysis_best(const struct analysis *a);
/* Adds the suspects of `other`, a symptom that led to this one. `why` is put in front of the text of their evidence,
 * unless it is NULL. */
void analysis_inherit(struct analysis *a, struct symptom *other, enum evidence evidence,
                      const char *why);
/* Returns whether `other` was present between the onset and `until`, and has not ended while this symptom lasts. */
bool analysis_coincides(const struct analysis *a, const struct symptom *other,
                        struct instant until);
/* Adds the suspects of the symptoms that a Service had when this symptom started. It ignores those that began before
 * the revision `good`, at which the subject still worked. */
void analysis_follow_service(struct analysis *a, struct timeline *service, uint64_t good,
                             enum evidence most);
/* Finds the suspects in the way that suits the kind of symptom (methods.c). */
void analyze(struct analysis *a);
/* Suspects the creation of a workload that has never worked. */
void suspect_creation(struct analysis *a, const char *why);

/* Follows an event back through controllers and operators, and returns the change by a user that started it, or the
 * loss of a node. Returns NULL if the log shows neither (origin.c). */
struct object_change *origin_of(struct window *w, const struct past_event *e);
/* Returns whether the change more than doubles the pods of a workload. */
bool is_large_scale_up(const struct object_change *c);
bool change_loses_node(const struct object_change *c);

/* --- comparisons (compare.c and pods/) --- */

/* These fields of a pod decide where it runs. */
#define PLACEMENT_FIELDS                                                                           \
    "nodeSelector|affinity|tolerations|topologySpread|priority|preemption|schedul|nodeName|"       \
    "resourceClaims"
#define NAMED_BY_FAILURE "the failure names what it changed"

/* One field that a change touched, and that differs between the good and the bad version of its object. */
struct changed_field {
    struct object_change *change;
    struct str path; /* The path is "(created)" or "(deleted)" for the whole object. */
    struct mp before, after;
    struct str key;   /* The name of the key, variable or field. */
    struct str words; /* The words that only one of the two values has, unless they are secret. */
    bool is_addition; /* The field is new. */
    bool only_adds;   /* The change removed no line or list element. */
};
/* Appends the words that `other` lacks, from the lines that only `value` has. With `with_settings`, the first word of
 * such a line in a file counts too. Returns whether there is such a line, apart from comments and empty lines. */
bool put_own_words(struct mp value, struct mp other, bool with_settings, struct buf *out);
/* Returns the name of the variable in a path, or else its last key. */
struct str key_of_path(struct str path);
/* Returns whether a list from put_difference_path has the path, or one above or below it. */
bool paths_overlap(struct str paths, struct str path);
/* Returns whether the client may list the object. Only such objects are matched against a container log from the
 * client, because a made-up log could otherwise be used to guess their values. */
bool analysis_may_see(const struct analysis *a, const struct timeline *t);
/* Returns whether `text`, such as an error message, contains the name of the changed field, or a word that the change
 * added to its value or removed from it. */
bool field_is_named(const struct changed_field *f, struct str text);
typedef struct suspect judge_fn(void *ctx, const struct changed_field *f);
/* Judges each field that differs between two revisions of an object, for each change in between that touched it. */
void compare_versions(struct analysis *a, struct timeline *t, uint64_t good, uint64_t bad,
                      judge_fn *judge, void *ctx);
/* Compares the subject, which may be of any kind, and the objects that it refers to or that the message names. */
void compare_subject(struct analysis *a, uint64_t good);
/* Compares the webhooks and policies that the symptom's message names. */
void compare_admission(struct analysis *a, uint64_t good);
/* Adds suspects by comparing the spec, ConfigMaps and Secrets of the first failing pod with those of `good`, the last
 * pod that worked. It also examines the Services and permissions that the pod depends on. */
void compare_pods(struct analysis *a, struct pod_run good);
/* Compares the template, ConfigMaps and Secrets of a workload at the revision `good` with those at the start of the
 * symptom. `most` limits the evidence. If it has a text, the subject only depends on that workload. */
void compare_workload(struct analysis *a, struct timeline *workload, uint64_t good,
                      struct suspect most);

/* Adds suspects from what the failing pods depend on: the Services that they name, their peers, their permissions and
 * their certificates. `is_script` means that the container runs a shell script, so its command shows everything that it
 * uses (dependencies.c). */
void follow_dependencies(struct analysis *a, struct pod_run good, bool is_script);
/* Adds the recent changes of a workload that the failing pods depend on, or with which they share something. */
void compare_neighbor(struct analysis *a, struct timeline *workload, uint64_t good,
                      struct suspect most);
/* Adds suspects that act through the node of the failing pod, with changes after the revision `since` (node.c). */
void follow_node(struct analysis *a, struct pod_run good, uint64_t since);
/* Does the same for a workload behind a Service that keeps its traffic on the client's node. */
void follow_local_server(struct analysis *a, struct timeline *server, uint64_t since);
/* Returns the revision before the changes that users made in this time before the symptom. */
uint64_t analysis_revision_before(const struct analysis *a, int64_t ms);

/* --- experiments (experiment.c and fork.c) --- */

/* Undoes each change since `good` in a fork. Returns whether that found changes without which the symptom is gone. */
bool experiment_run(struct analysis *a, uint64_t good);

struct fork_plan {
    uint64_t revision;
    struct timeline *subject; /* A Service, a workload, or an object with a status. */
    int64_t endpoints;        /* How many endpoints a Service must have. */
    bool with_all_pods;       /* The pods of all namespaces compete for the nodes. */
    /* All pods of the workload are created again, and not only the failing ones. */
    bool replaces_pods;
    bool
        restarts; /* The subject's template is rolled out again, as it is when a change of it is undone. */
    enum symptom_reason reason;
    struct object_change *const *undone;
    size_t undone_count;
};
/* Returns whether forks have the objects of this kind. They lack the kinds that no built-in decision depends on. */
bool fork_holds(const struct kind *kind);
struct fork_outcome {
    const char *recovery; /* How the subject has recovered, such as "has 2 endpoints", or NULL. */
    bool has_symptom; /* The fork ran to its end, and the subject fails for the plan's reason. */
};
/* Runs the controllers, admission and the scheduler on a copy of the state without some changes. */
struct fork_outcome fork_run(struct window *w, const struct fork_plan *plan);
