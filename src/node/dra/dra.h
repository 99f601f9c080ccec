/* The node's part of dynamic resource allocation (DRA). It has drivers prepare the devices of ResourceClaims before a
 * pod starts, and unprepare them after the last pod that uses the claim has stopped.
 *
 * A claim is recorded on disk before the first call to its drivers, and the record is removed only after the last one.
 * Whatever a driver may have done is therefore undone, if necessary by a later agent. As long as the record exists, no
 * other claim gets its devices, even if the masters consider them free because a pod was deleted by force.
 *
 * Any thread may call these functions. */
#pragma once

#include "node/csi/plugin_handler.h"
#include "node/pod/device_source.h"

struct dra;
struct node_api;

struct dra_options {
    const char *dir;  /* The node's directory. The records are in DIR/claims. */
    const char *node; /* The node's name, which must outlive the struct dra. */
    struct node_api *api;
    /* Signals that a driver has registered or a claim was released, so that waiting pods should try again, or that
     * the health of a device has changed. */
    void (*changed)(void *ctx);
    void *ctx;
};
/* Loads the records of previous agents. */
MUST_CHECK int dra_open(struct dra **out, const struct dra_options *options, struct error *err);
void dra_close(struct dra *d);
struct device_source dra_device_source(struct dra *d);
struct plugin_handler dra_plugin_handler(struct dra *d);

/* Makes the health of devices unknown whose drivers have not reported it in time. Call it periodically. */
void dra_expire_health(struct dra *d, uint64_t now_ms);

/* A driver that restarts within this time keeps its ResourceSlices. */
enum { DRA_ABSENCE_MS = 30 * 1000 };
/* Deletes the node's ResourceSlices whose driver is absent, so that their devices are no longer allocated. Call it
 * periodically, from one thread at a time. It blocks. */
void dra_wipe_slices(struct dra *d, uint64_t now_ms);
