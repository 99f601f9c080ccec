/* Derives from the versions of pods and ResourceClaims who held which device, and for how long. It does no I/O. */
#pragma once

#include "proto/object/object.h"

struct hold_moment {
    uint64_t revision; /* This is 0 if the time comes from an object instead of the log. */
    int64_t time_ms;
    bool or_earlier;
};

/* An uninterrupted period in which a pod, or a claim that no pod uses, had a device. */
struct hold {
    struct str resource; /* An extended resource, or the driver of a claim's device. */
    /* The ID that a device plugin gave, or POOL/DEVICE. It is empty if only the count is known. */
    struct str device;
    /* This is 0 if the hold was replaced by others, which name its devices. */
    int64_t count;
    struct str node, ns, pod, uid, owner, claim;
    bool admin_access;
    struct hold_moment from, to; /* `to` is zero while the hold lasts. */
    const struct hold *older;
};

/* Selects holds. An empty text matches all, and `device` may be any part of RESOURCE/DEVICE. */
struct hold_filter {
    struct str pod, claim, node, device;
};

struct holds;
struct holds *holds_new(const struct hold_filter *filter);
void holds_free(struct holds *h);

/* Returns the version that was last applied, or NULL. */
struct object *holds_object(struct holds *h, const struct kind *kind, struct str ns,
                            struct str name);
/* Applies the next version of a pod or a claim, which is NULL after its removal. For the state at which a period
 * starts, `at` has no revision, and the pods must come before the claims. */
void holds_apply(struct holds *h, const struct ident *id, struct object *after,
                 struct hold_moment at);

const struct hold *holds_newest(const struct holds *h);
/* Returns false for a hold that was replaced, or whose node was unknown at first and is not the selected one. */
bool holds_is_listed(const struct holds *h, const struct hold *hold);
size_t holds_count(const struct holds *h);
/* Iterates in arbitrary order over the objects that still exist. *cursor starts at 0. */
const struct object *holds_next_object(const struct holds *h, size_t *cursor);
