/* The properties and transitions of each state of a use (one volume in one pod). use_state.h has a diagram of them. */
#include "node/csi/use_state.h"

const struct csi_use_state_info csi_use_states[CSI_USE_STATE_LIMIT] = {
    [CSI_USE_REQUESTED] =
        {
            .work = CSI_WORK_MOUNT,
            .next = {[CSI_ON_RECORD] = CSI_USE_MOUNTING, [CSI_ON_RELEASE] = CSI_USE_CANCELLED},
        },
    /* The pod may have been deleted while the agent was down, so nothing is mounted until the pod requests it. */
    [CSI_USE_RECOVERED] =
        {
            .recorded = true,
            .work = CSI_WORK_NONE,
            .next = {[CSI_ON_REQUEST] = CSI_USE_MOUNTING, [CSI_ON_RELEASE] = CSI_USE_UNMOUNTING},
        },
    [CSI_USE_MOUNTING] =
        {
            .recorded = true,
            .work = CSI_WORK_MOUNT,
            .next = {[CSI_ON_PUBLISH] = CSI_USE_PUBLISHED, [CSI_ON_RELEASE] = CSI_USE_UNMOUNTING},
        },
    [CSI_USE_PUBLISHED] =
        {
            .recorded = true,
            .work = CSI_WORK_HOUSEKEEPING,
            .next = {[CSI_ON_RELEASE] = CSI_USE_UNMOUNTING},
        },
    /* A mount job that is still running may write the record and call the driver, which then has to be undone. */
    [CSI_USE_CANCELLED] =
        {
            .released = true,
            .work = CSI_WORK_NONE,
            .next = {[CSI_ON_RECORD] = CSI_USE_UNMOUNTING},
        },
    [CSI_USE_UNMOUNTING] =
        {
            .recorded = true,
            .released = true,
            .work = CSI_WORK_UNMOUNT,
        },
};

enum csi_use_state csi_use_state_after(enum csi_use_state state, enum csi_use_event event)
{
    enum csi_use_state next = csi_use_states[state].next[event];
    return next ? next : state;
}
