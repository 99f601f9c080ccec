/* A window holds the recent history of the cluster-scoped objects and of some namespaces in memory.
 *
 * It is read backward from the log, through the index. Each kind has its own budget, so that pods that come and go do
 * not displace the changes of a Deployment. A namespace is loaded when one of its objects is first requested, which
 * lets a diagnosis follow dependencies. Everything lives as long as the window, and only one thread may use it.
 *
 * In a long window, a screening (screening.h) defers the events of healthy objects. Such an object has a timeline
 * without events, or none if it is deleted, until it is folded or one of the window_load functions asks for it. */
#pragma once

#include "base/arena.h"
#include "base/mem.h"
#include "history/diagnosis/window/screening.h"
#include "history/query/describer.h"

enum { SECOND_MS = 1000, MINUTE_MS = 60 * SECOND_MS, HOUR_MS = 60 * MINUTE_MS };
enum { READ_RESERVE_MS = 4000 }; /* Reading leaves this much time for the analysis. */
#define ALL_NAMESPACES ((struct str){0})

struct instant {
    uint64_t revision; /* The revision is 0 if there is no such instant. */
    int64_t ms;
};
static inline struct instant instant_of(const struct past_event *e)
{
    return (struct instant){e->revision, e->time_ms};
}

struct object_change {
    struct timeline *of;
    const struct past_event *event;
    struct object *before, *after; /* Each is NULL if the object did not exist. */
    struct object_change *origin;  /* The result of origin_of, once `is_traced` is set. */
    bool is_traced;
    bool changes_template, is_compared; /* The first is known once the second is set. */
};

/* One write of a Kubernetes Event of the type Warning. Lists are ordered from oldest to newest. */
struct warning {
    const struct past_event *event;
    struct str reason, message;
    struct warning *next;
};

/* The history of one object, including earlier objects with the same name. */
struct timeline {
    const struct kind *kind;
    struct str ns, name;
    struct past_events events; /* The events within the window. */
    struct object *present;    /* The current version, or NULL if it is deleted or unknown. */
    struct screened *screened;
    struct object *shape;
    size_t large_bytes; /* The size of the large versions among the events. */
    /* If these have used up their budget, the revision of the oldest event, and otherwise 0. */
    uint64_t cut;
    struct warning *warnings;
    struct timeline *next_in_namespace, *next_of_kind, *next_of_name, *next;
    /* timeline_fold sets these fields. The changes reach back to the object's last change before the window. */
    struct object_change *changes;
    size_t count;
    struct object *first; /* The version before the first of the changes. */
    bool folded;
    struct past_events older;
    /* These fields are caches. A Namespace heads the list of its workloads, and a workload that of its pods. */
    struct timeline *workload, *next_workload, *first_pod, *next_pod;
    bool is_indexed, is_linked, is_reloaded;
    struct pod_run *runs;
    struct workload_record *record;
    struct listed_workload {
        const struct object *version;
        struct mp pod;
        int64_t wanted;
    } listed;
};

/* A change of an object's specification that a client requested, as opposed to a status or a controller's reaction. */
struct user_change {
    struct timeline *of;
    const struct past_event *event;
};

struct window {
    struct describer *describer;
    struct arena *arena;
    int64_t oldest_ms,
        since_ms; /* The starts of the window, and of the period that was asked about. */
    struct instant end;
    uint64_t first_revision; /* The revision that corresponds to oldest_ms. */
    struct instant cut;      /* A budget ran out here, so older changes of some kind are missing. */
    bool too_short;          /* A comparison needed history from before first_revision. */
    unsigned lookups;        /* How many more objects may be traced back to before the window. */
    bool incomplete;         /* The lookups or the time ran out. */
    bool is_partial;         /* That happened so early that changes or symptoms may be missing. */
    unsigned skipped;        /* How often work was left out for lack of time. */
    int rc;                  /* The first error. Nothing more is read after it. */
    /* The changes by users, newest first, up to an element without an event. Loading replaces the array. */
    const struct user_change *changes;
    size_t change_count;
    /* The same with the creations of deferred objects, which are no suspects, because they have worked ever since. */
    const struct user_change *all_changes;
    struct warning *denials; /* The requests that authorization denied. */
    struct timeline *all;
    struct screening *screening;
    size_t deferred_bytes; /* The size of the deferred events that have been read after all. */
    bool is_hurried;       /* A screening of the whole period would take too long. */
    bool is_loading;
    struct map timelines, lists, loaded, kinds_by_name, decrypted;
};

/* Loads the cluster-scoped objects into a window whose describer, oldest_ms, end and lookups are set. */
void window_open(struct window *w);
/* A window may instead compare two states, without a log or a describer. The states have these revisions, and all
 * their objects must have higher ones. */
enum { PAIR_BEFORE = 1, PAIR_AFTER = 2 };
void window_open_pair(struct window *w);
static inline bool window_is_pair(const struct window *w)
{
    return !w->describer;
}
/* Adds an object that is in at least one of the states. */
struct timeline *window_put_pair(struct window *w, struct object *before, struct object *after);
/* Loads a namespace, or all of them if `ns` is empty. */
void window_load(struct window *w, struct str ns);
/* These load deferred objects of the loaded namespaces, as the screening_pick functions with the same names choose. */
void window_load_object(struct window *w, struct timeline *t);
void window_load_pods(struct window *w, const struct timeline *workload, uint64_t revision);
void window_load_state(struct window *w, struct str ns, uint64_t revision);
void window_free(struct window *w);
bool window_is_namespaced(struct window *w, const struct kind *kind);
/* Returns whether the query's time has run out, apart from this reserve, and marks the window as incomplete if so. */
bool window_is_late(struct window *w, unsigned reserve_ms);
/* Sets *ms to the time of a revision, unless the log does not have it. */
int window_time_of(struct describer *t, uint64_t revision, int64_t *ms);

/* Returns the timeline of any name. It is empty for an object that never existed. */
struct timeline *window_timeline(struct window *w, const struct kind *kind, struct str ns,
                                 struct str name);
/* Returns the timeline that an owner reference, or a similar map with apiVersion, kind and name, refers to, or NULL. */
struct timeline *window_resolve(struct window *w, struct mp reference, struct str ns);
/* Returns the first loaded timeline with this kind and namespace. With a NULL kind, `ns` is the name to look for. */
struct timeline *window_first(struct window *w, const struct kind *kind, struct str ns);
#define window_each(t, w, kind, in)                                                                \
    for (struct timeline *t = window_first((w), (kind), (in)); t;                                  \
         t = (in).n ? t->next_in_namespace : t->next_of_kind)
#define window_each_named(t, w, name)                                                              \
    for (struct timeline *t = window_first((w), NULL, (name)); t; t = t->next_of_name)
char *window_printf(struct window *w, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Runs the statement for each event of the timeline within the window, oldest first. */
#define timeline_each_event(e, t)                                                                  \
    for (const struct past_event *e = (t)->events.items,                                           \
                                 *e##_end = e ? e + (t)->events.count : NULL;                      \
         e != e##_end; e++)
/* Fills in `changes`, and returns their number. */
size_t timeline_fold(struct window *w, struct timeline *t);
/* Returns the object at a revision, or NULL if it did not exist. */
const struct object *timeline_at(struct window *w, struct timeline *t, uint64_t revision);
/* Works like timeline_at, but for a deferred workload it returns any version, because all have the same shape (struct
 * vitals). */
const struct object *timeline_shape_at(struct window *w, struct timeline *t, uint64_t revision);
struct mp timeline_field(struct window *w, struct timeline *t, uint64_t revision, const char *path);
/* Returns the body of any version, for fields that rarely change, such as owners. */
const struct doc *timeline_some_body(struct window *w, struct timeline *t);
/* Returns the change with this revision, or NULL. */
struct object_change *timeline_change(struct window *w, struct timeline *t, uint64_t revision);
/* Returns the object's controller or, without one, its first owner. It returns NULL if there is no owner. */
struct timeline *timeline_owner(struct window *w, struct timeline *t);
/* Returns the topmost workload, such as the Deployment of a pod, or `t` itself if no workload owns it. */
struct timeline *timeline_workload(struct window *w, struct timeline *t);
/* Works like window_timeline, but loads nothing. */
struct timeline *timeline_make(struct window *w, const struct kind *kind, struct str ns,
                               struct str name);
/* Returns the timeline if the window has it, and otherwise NULL. */
struct timeline *timeline_find(struct window *w, const struct kind *kind, struct str ns,
                               struct str name);
void timeline_clear(struct timeline *t);

bool event_is_status(const struct event *e);
bool event_is_by_user(struct window *w, const struct past_event *e);
/* Returns whether the change is a routine write of an add-on that is never a cause itself. */
bool event_is_bookkeeping(struct window *w, const struct past_event *e);
/* Returns whether a program requested the change through the API, which built-in controllers do not. */
bool event_is_by_program(const struct past_event *e);
