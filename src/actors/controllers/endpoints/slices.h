/* Writes the EndpointSlices of one Service or one Endpoints object.
 *
 * A controller specifies the endpoints that the slices must contain in total. An endpoint that is already in a slice
 * stays there, so adding or removing one pod writes only one slice, even if the Service has thousands of pods.
 * slice_plan.c distributes the endpoints, and slice_write.c sends the commands. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_ENDPOINTS_SLICES_H
#define LOGSHIP_ACTORS_CONTROLLERS_ENDPOINTS_SLICES_H

#include "actors/system/system.h"

/* --- the desired endpoints (slice_content.c) --- */

struct slice_span { /* A range of encoded bytes in the arena of a slice_content. */
    size_t at, len;
};
struct slice_endpoint {
    struct str address;
    const char *type;  /* The address type, which is "IPv4" or "IPv6". */
    struct uid target; /* The UID of the endpoint's pod, or zero if it has none. */
    /* The encoded ports. All endpoints in one slice have the same ports. */
    struct slice_span ports;
    struct slice_span doc; /* The endpoint, encoded as it appears in the slice. */
    /* The remaining fields are used by slice_plan.c. */
    /* The index of the next endpoint in the same slice plus one, or 0 if this is the last. */
    size_t next;
    size_t group;
    bool placed;
};
/* A list of desired endpoints. A zeroed struct is empty. The address strings are borrowed. */
struct slice_content {
    struct slice_endpoint *items;
    size_t count, cap;
    struct buf arena;
};
/* Appends a zeroed endpoint and returns it. */
struct slice_endpoint *slice_content_add(struct slice_content *w);
void slice_content_free(struct slice_content *w);
static inline struct str slice_content_bytes(const struct slice_content *w, struct slice_span span)
{
    return (struct str){span.len ? w->arena.data + span.at : NULL, span.len};
}
/* Returns "IPv4" or "IPv6", or NULL if the string is not an IP address. */
const char *slice_address_type(struct str address);
/* Encodes ports into the arena in the EndpointSlice format, where every port has a name even if it is empty. */
struct slice_span slice_content_put_ports(struct slice_content *w, struct mp ports);

/* --- writing the slices (slice_write.c) --- */

struct slice_job {
    struct system *system;
    istr user;
    /* The Service or Endpoints object that owns the slices. They get their name prefix and labels from it, and are
     * deleted with it. */
    const struct object *owner;
    struct str manager;      /* The value of the endpointslice.kubernetes.io/managed-by label. */
    bool headless;           /* The slices get the service.kubernetes.io/headless label. */
    bool copies_annotations; /* The slices get the owner's annotations. */
    /* The time of the first unpublished change of the endpoints, or empty if it is unknown. */
    struct str trigger_time;
    /* Maps a UID to its struct object, for each slice that the owner already has. */
    const struct map *existing;
    struct slice_content *wanted;
    unsigned endpoints_max; /* The maximum number of endpoints in one slice. */
    /* The address types for which one empty slice is kept if there are no endpoints of that type. Unused entries are
     * NULL. */
    const char *keeps_empty[2];
    void (*send)(void *ctx, struct command *c);
    void *ctx;
};
/* Sends a command for each slice that has to be created, updated or deleted. */
void slices_reconcile(struct slice_job *job);

/* Returns `d` with the last-change-trigger-time annotation set to `when`, or removed if `when` is empty. It consumes
 * the reference to `d` and returns a new one. It works for Endpoints bodies too. */
struct doc *slice_with_trigger_time(struct doc *d, struct str when);

/* --- assigning endpoints to slices (slice_plan.c) --- */

struct slice_plan_slice {
    /* The existing slice, or NULL if the slice must be created. */
    const struct object *existing;
    /* The index of the slice's group, or PLAN_NONE if the slice must be deleted. */
    size_t group;
    /* The indexes of the slice's first and last endpoint plus one, or 0 if it is empty. */
    size_t first, last;
    unsigned count;
    bool altered; /* The slice has to be written even if no endpoint is added to it. */
};
/* A group of endpoints that can share a slice because they have the same address type and ports. */
struct slice_plan_group {
    const char *type;
    struct str ports;
    size_t endpoints, slices, surplus;
    /* The group has no endpoints, but one empty slice must be kept or created for it. */
    bool needs_empty;
};
#define PLAN_NONE SIZE_MAX
struct slice_plan {
    /* The existing slices, oldest first, followed by those that must be created. */
    struct slice_plan_slice *slices;
    size_t slice_count, slice_cap, existing_count;
    struct slice_plan_group *groups;
    size_t group_count;
};
struct slice_plan slice_plan_make(struct slice_job *job);
void slice_plan_free(struct slice_plan *p);

#endif
