/* The scene of an incident: the recent history of the objects of one namespace, or of all, in memory.
 *
 * It is read backwards from the log, through the index. Each kind has a budget of its own, so pods that come and go
 * do not push the changes of a Deployment out, and a long log costs no more than a short one. What an object was
 * before is looked up only when somebody asks. Everything here lives as long as the scene. One thread. */
#ifndef LOGSHIP_HISTORY_DIAGNOSIS_SCENE_SCENE_H
#define LOGSHIP_HISTORY_DIAGNOSIS_SCENE_SCENE_H

#include "base/arena.h"
#include "history/query/describer.h"

enum { SECOND_MS = 1000, MINUTE_MS = 60 * SECOND_MS, HOUR_MS = 60 * MINUTE_MS };

struct instant {
    uint64_t revision; /* 0: none */
    int64_t ms;
};
static inline struct instant instant_of(const struct past_event *e)
{
    return (struct instant){e->revision, e->time_ms};
}

struct object_change {
    struct history *of;
    const struct past_event *event;
    struct object *before, *after; /* NULL: it did not exist */
    const char *paths;             /* see change_touches */
};

/* An Event of the type Warning. */
struct warning {
    const struct past_event *event;
    struct str reason, message;
    struct history *about; /* NULL: a user, whose request was refused */
    struct warning *next;  /* about the same, and later */
};

/* One object, and earlier ones with its name. */
struct history {
    const struct kind *kind;
    struct str ns, name;
    struct past_events events; /* those in the scene */
    struct object *present;    /* as it is now; NULL: gone, or not known */
    struct warning *warnings;
    struct history *next_in_namespace, *next_of_kind;
    /* After history_fold: */
    struct object_change
        *changes; /* the events, and older ones back to its last change before the scene */
    size_t count;
    struct object *first; /* before the first of the changes */
    /* Private: */
    bool folded;
    struct past_events older;
    struct history *top_owner;
};

/* A change that a person or a program of theirs has asked for; no mere status. */
struct deed {
    struct history *of;
    const struct past_event *event;
};

struct scene {
    struct describer *describer;
    struct arena *arena;
    struct str ns; /* empty: all */
    int64_t oldest_ms;
    struct instant end;
    struct instant cut; /* a budget ran out here: older changes of some kind are missing */
    unsigned lookups;   /* how many more objects may be followed to before the scene */
    bool incomplete;    /* more were needed */
    int rc;             /* the first error; what is asked after it is not found */
    struct deed *deeds; /* the newest first */
    size_t deed_count;
    struct warning *refusals;
    /* Private: */
    struct map histories, lists;
    struct past_events warning_events;
    struct scene *everywhere;
};

/* Fills a scene whose describer, ns, oldest_ms, end and lookups are set. It must be freed after an error, too. */
int scene_read(struct scene *s);
void scene_free(struct scene *s);
/* When this revision was written; *ms stays if the log does not have it. */
int scene_time_of(struct describer *t, uint64_t revision, int64_t *ms);
/* The same time in all namespaces: pods of any of them compete for nodes. */
struct scene *scene_everywhere(struct scene *s);

/* Of any name: the history of what never was is empty. */
struct history *scene_history(struct scene *s, const struct kind *kind, struct str ns,
                              struct str name);
/* Those that the scene knows, in one namespace, or with an empty one in all. */
struct history *scene_first(struct scene *s, const struct kind *kind, struct str ns);
#define scene_each(h, s, kind, in)                                                                 \
    for (struct history *h = scene_first((s), (kind), (in)); h;                                    \
         h = (in).n ? h->next_in_namespace : h->next_of_kind)

/* Makes `changes`, and returns their number. */
size_t history_fold(struct scene *s, struct history *h);
/* The object at a revision, or NULL. */
const struct object *history_at(struct scene *s, struct history *h, uint64_t revision);
/* The same for an object's body. */
struct mp history_field(struct scene *s, struct history *h, uint64_t revision, const char *path);
/* The body of some version, for what does not change, such as owners. */
const struct doc *history_some_body(struct scene *s, struct history *h);
/* The change with this revision, or NULL. */
struct object_change *history_change(struct scene *s, struct history *h, uint64_t revision);
/* The Deployment of a pod, the CronJob of a Job; itself if no workload owns it. */
struct history *history_top_owner(struct scene *s, struct history *h);
void history_clear(struct history *h);

bool event_is_status(const struct event *e);
bool scene_is_deed(struct scene *s, const struct past_event *e);
/* Does the path of a changed field hold one of these words, which spaces separate? A creation has only the path
 * "(created)", a deletion "(deleted)". */
bool change_touches(struct scene *s, struct object_change *c, const char *words);
/* The same, but only fields count that `later` still has as the change left them. */
bool change_lasts(struct object_change *c, const char *words, const struct object *later);

char *scene_printf(struct scene *s, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
