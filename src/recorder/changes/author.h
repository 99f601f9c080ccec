/* Infers who made an observed change and what it reacted to, from the objects alone. The result is a component of
 * Kubernetes, a program or nobody, but never a person. */
#pragma once

#include "recorder/changes/tracked.h"

struct observed_change {
    enum event_type type; /* The type of its first event. */
    const struct object *before, *after;
    struct str manager, subresource; /* From managedFields. They are empty if it does not tell. */
    int64_t time_ms;
};

struct author {
    /* The user name of a component of Kubernetes, or NULL if no component is known to have made the change. */
    const char *component;
    struct str node; /* For a kubelet, the rest of that name. */
    uint64_t cause;
};

struct author author_infer(struct tracked_objects *t, const struct observed_change *c);
