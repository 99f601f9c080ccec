/* Connects the support for DRA drivers (node/dra) to the agent. */
#pragma once

#include "node/agent/agent.h"
#include "node/csi/plugin_handler.h"

/* Adds DRA as a source of devices. Call it after agent_devices_open. */
MUST_CHECK int agent_dra_open(struct agent *a, struct error *err);
struct plugin_handler agent_dra_handler(const struct agent *a);
/* Starts a job that deletes the ResourceSlices of absent drivers. It is called periodically. */
void agent_dra_wipe_slices(struct agent *a);
/* Frees everything. Call it after agent_csi_close, which ends the registration of drivers. */
void agent_dra_close(struct agent *a);
