/* The one path by which devices reach a pod. A device source is either the manager of device plugins or the support for
 * DRA drivers. The runtime calls each source at fixed points in a pod's life, and the agent asks it what to report.
 *
 * Any thread may call a source. Only `prepare`, `edit` and `release` may block, and they never run concurrently for the
 * same pod. All functions are also called for pods without devices, and must then be cheap. */
#pragma once

#include "base/arena.h"
#include "base/error.h"
#include "proto/codec/mp.h"

/* If `prepare` fails with this reason, the pod fails for good. With any other reason it waits. */
#define DEVICE_ADMISSION_ERROR "UnexpectedAdmissionError"

struct device_pod {
    const char *ns, *name, *uid;
    struct mp spec;
    /* The pod's status.extendedResourceClaimStatus. The resources that it maps come from DRA, not from plugins. */
    struct mp extended_claim;
    /* A descriptor that becomes readable when the pod no longer waits for the call, or 0 for none. */
    int cancel;
};

enum device_edit_kind {
    DEVICE_EDIT_ENV,
    DEVICE_EDIT_ANNOTATION,
    DEVICE_EDIT_MOUNT,
    DEVICE_EDIT_NODE,
    DEVICE_EDIT_CDI
};
/* One addition to a container's configuration. */
struct device_edit {
    enum device_edit_kind kind;
    /* The name of a variable, annotation or CDI device, or a path in the container. */
    const char *key;
    const char *value;       /* The value, or the path on the host. */
    const char *permissions; /* The access to a device node, such as "rwm". */
    bool readonly;           /* The mount is read-only. */
    struct device_edit *next;
};
/* The additions of all sources to one container. An empty list has only `arena` set. */
struct device_edits {
    struct arena *arena;
    struct device_edit *first;
};
/* Appends a copy of the edit and its strings, unless the list has one of the same kind and key. */
void device_edits_add(struct device_edits *edits, struct device_edit edit);
/* Returns whether the edits take effect only in a runtime that supports CDI. */
bool device_edits_need_cdi(const struct device_edits *edits);

/* A device of a container, for the pod's status and the PodResources API. */
struct held_device {
    /* The name in allocatedResourcesStatus: an extended resource, or "claim:NAME" or "claim:NAME/REQUEST". */
    const char *resource;
    const char *id; /* The plugin's ID of the device, or its name in the driver's pool. */
    /* "Healthy", "Unhealthy" or "Unknown". NULL leaves the device out of the pod's status. */
    const char *health;
    const char *health_message; /* The driver's explanation, which may be NULL or empty. */
    const int64_t *numa_nodes;
    size_t numa_count;
    /* The remaining fields are set only for DRA. `claim` names the ResourceClaim, and share_id may be NULL. */
    const char *claim, *driver, *pool, *share_id;
    const char *const *cdi_names;
    size_t cdi_count;
};
/* The device is valid only during the call, which must not call the source. */
typedef void held_device_fn(void *arg, const struct held_device *device);

struct device_source {
    void *ctx;
    /* Gets the pod's devices ready. It is called before each attempt to create a sandbox, and so again after a reboot.
     * On failure, *reason and the error become an Event and the waiting message of the pod's containers. */
    int (*prepare)(void *ctx, const struct device_pod *pod, const char **reason, struct error *err);
    /* Adds the devices of a container before each of its starts. After a restart of the agent, it is called without a
     * `prepare` before it. On failure, the container waits and shows the error. */
    int (*edit)(void *ctx, const struct device_pod *pod, struct mp container,
                struct device_edits *edits, struct error *err);
    /* Frees the devices of a pod whose containers have all been stopped. It is repeated until it succeeds. */
    int (*release)(void *ctx, const char *uid, struct error *err);
    /* Returns whether `release` has work left. Until then, the pod does not get a terminal phase. */
    bool (*holds)(void *ctx, const char *uid);
    /* Calls `fn` for each pod that holds devices, so that those of unknown pods are released too. */
    void (*each_pod)(void *ctx, void (*fn)(void *arg, struct str uid), void *arg);
    /* Calls `fn` for each device of a container, in a stable order that keeps those of one `resource` together. */
    void (*each_device)(void *ctx, const struct device_pod *pod, struct mp container,
                        held_device_fn *fn, void *arg);
};

/* The sources of a node. The following functions call each of them in turn. */
struct device_sources {
    struct device_source items[2];
    unsigned count;
};
void device_sources_add(struct device_sources *all, struct device_source source);
MUST_CHECK int device_sources_prepare(const struct device_sources *all,
                                      const struct device_pod *pod, const char **reason,
                                      struct error *err);
MUST_CHECK int device_sources_edit(const struct device_sources *all, const struct device_pod *pod,
                                   struct mp container, struct device_edits *edits,
                                   struct error *err);
MUST_CHECK int device_sources_release(const struct device_sources *all, const char *uid,
                                      struct error *err);
bool device_sources_hold(const struct device_sources *all, const char *uid);
void device_sources_each_pod(const struct device_sources *all,
                             void (*fn)(void *arg, struct str uid), void *arg);
void device_sources_each_device(const struct device_sources *all, const struct device_pod *pod,
                                struct mp container, held_device_fn *fn, void *arg);
/* Appends the array for a container's allocatedResourcesStatus, or nothing if it has no devices. */
void device_sources_put_status(const struct device_sources *all, const struct device_pod *pod,
                               struct mp container, struct buf *out);
