/* The lifecycle of a use, which is one volume in one pod (struct csi_use).
 *
 *                              RECOVERED
 *                                  | request
 *                   record         v         publish
 *     REQUESTED --------------> MOUNTING --------------> PUBLISHED
 *         |                        |                         |
 *         | release                | release                 | release
 *         v         record         v                         |
 *     CANCELLED -------------> UNMOUNTING <------------------+
 *
 * A new use starts as REQUESTED. A use that is loaded from the record of an earlier agent starts as UNMOUNTING if it
 * was released, as PUBLISHED if its mount still exists, and as RECOVERED otherwise. Releasing a RECOVERED use also
 * leads to UNMOUNTING. A CANCELLED use is freed when its job has finished, and an UNMOUNTING use when an unmount has
 * succeeded.
 *
 * A failed call or a missing driver does not change the state, because the job of the state is simply retried. */
#pragma once

/* The states start at 1, so that 0 can mean "no transition" in the table. */
enum csi_use_state {
    CSI_USE_REQUESTED = 1, /* The pod needs the volume, and no record is known to be on disk. */
    /* An earlier agent recorded the mount, which may be gone. The pod has not requested it again. */
    CSI_USE_RECOVERED,
    CSI_USE_MOUNTING,  /* The pod needs the volume, and the driver may have been called. */
    CSI_USE_PUBLISHED, /* The pod can use the volume. */
    /* The pod released the volume before any record of the mount was known to be on disk. */
    CSI_USE_CANCELLED,
    CSI_USE_UNMOUNTING, /* The pod released the volume, and the driver must undo its work. */
    CSI_USE_STATE_LIMIT
};

enum csi_use_event {
    CSI_ON_REQUEST, /* The pod has called csi_mount. */
    CSI_ON_RECORD,  /* A job has finished, successfully or not, and the record is on disk. */
    CSI_ON_PUBLISH, /* A mount job has succeeded. CSI_ON_RECORD always precedes this event. */
    CSI_ON_RELEASE, /* The pod has called csi_release. */
    CSI_USE_EVENT_LIMIT
};

/* A volume runs one job at a time. When several of its uses are due, the highest value goes first. */
enum csi_work { CSI_WORK_NONE, CSI_WORK_HOUSEKEEPING, CSI_WORK_MOUNT, CSI_WORK_UNMOUNT };

struct csi_use_state_info {
    bool recorded;      /* The record is on disk, so a driver may have been called. */
    bool released;      /* The pod no longer needs the volume. */
    enum csi_work work; /* This job runs when the use is due. */
    enum csi_use_state next[CSI_USE_EVENT_LIMIT]; /* Read this through csi_use_state_after. */
};

extern const struct csi_use_state_info csi_use_states[CSI_USE_STATE_LIMIT];

/* Returns the state that follows the event. An event without a transition leaves the state unchanged and is not an
 * error, because pods repeat their requests and a job can finish after its use was released. */
enum csi_use_state csi_use_state_after(enum csi_use_state state, enum csi_use_event event);
