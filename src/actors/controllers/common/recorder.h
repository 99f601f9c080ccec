/* Records the core/v1 Event objects through which controllers and the scheduler report to users.
 *
 * If an event repeats within ten minutes with the same object, reason and message, the count of the existing Event is
 * incremented. Events that exceed the rate limit are dropped. Only the leader records events, and only the core thread
 * may use a recorder. */
#pragma once

#include "actors/system/system.h"

struct recorder;
/* Creates a recorder. `component` is the source of its Events, such as "replicaset-controller". The Events are written
 * in the name of `user`, or of "system:" followed by the component if `user` is NULL. */
struct recorder *recorder_new(struct system *s, const char *component, istr user);
void recorder_free(struct recorder *r);
/* Records an Event about an object. `type` is "Normal" or "Warning", and `reason` is one word in CamelCase, such as
 * "SuccessfulCreate". */
void recorder_event(struct recorder *r, const struct object *about, const char *type,
                    const char *reason, const char *format, ...)
    __attribute__((format(printf, 5, 6)));
