/* Reads and updates the entries of status.conditions. A status has at most one condition of each type, such as "Ready"
 * or "PodScheduled". These functions do no I/O.
 *
 * The `status` field of a condition is the string "True", "False" or "Unknown". */
#pragma once

#include "proto/object/object_status.h"

struct record_list;

/* The string fields of a condition, accessible by name or as an array in the same order. */
union condition_texts {
    struct {
        struct str type, status, reason, message;
    };
    struct str all[4];
};

/* Returns the first condition of this type in the list, or MP_END if there is none. */
struct mp condition_find(struct mp conditions, struct str type);
/* Returns whether the list has a condition of this type whose status is "True". */
bool condition_is_true(struct mp conditions, struct str type);
/* Adds the conditions of all other types to `out`. */
void conditions_list_others(struct mp conditions, const char *type, struct record_list *out);

/* Returns the condition of this type from an object as clients see it, or MP_END if there is none. */
static inline struct mp object_condition(struct mp object, const char *type)
{
    return condition_find(mp_path(object, "status.conditions"), str_of(type));
}
static inline bool object_condition_is_true(struct mp object, const char *type)
{
    return condition_is_true(mp_path(object, "status.conditions"), str_of(type));
}

/* Returns the condition of this type from a status document, or MP_END if there is none. */
static inline struct mp doc_condition(const struct doc *status, const char *type)
{
    return condition_find(doc_path(status, "conditions"), str_of(type));
}
static inline bool doc_condition_is_true(const struct doc *status, const char *type)
{
    return condition_is_true(doc_path(status, "conditions"), str_of(type));
}

/* Returns the condition of this type from an object's status, or MP_END if there is none. For a pod, lastTransitionTime
 * may be a placeholder and must be read with status_value. */
static inline struct mp status_condition(struct object_status status, const char *type)
{
    return condition_find(status_path(status, "conditions"), str_of(type));
}
static inline bool status_condition_is_true(struct object_status status, const char *type)
{
    return condition_is_true(status_path(status, "conditions"), str_of(type));
}

/* Returns a new reference to a copy of the status in which this condition is added or replaced. Empty strings are
 * omitted, and lastTransitionTime changes only if `value` changes.
 *
 * Some kinds have a second timestamp that is refreshed at every check: lastHeartbeatTime, lastProbeTime or
 * lastUpdateTime. `stamp` names the one to set to `now_s`. If it is NULL, these timestamps are left unchanged. */
struct doc *status_with_condition(struct doc *status, const char *type, struct str value,
                                  struct str reason, struct str message, int64_t now_s,
                                  const char *stamp);
/* Sets a condition like status_with_condition, but takes over the reference to `status`. Returns the same document if
 * the condition already has this value, reason and message. */
struct doc *status_update_condition(struct doc *status, const char *type, struct str value,
                                    struct str reason, struct str message, int64_t now_s);
/* Takes over the reference to `status`, and returns it without the condition of this type. */
struct doc *status_without_condition(struct doc *status, const char *type);
