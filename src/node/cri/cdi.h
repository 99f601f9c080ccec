/* Detects whether a runtime implements the Container Device Interface (CDI). CRI has no call for this, and a runtime
 * without CDI ignores the names of devices, so that a container would start without them. */
#pragma once

#include "node/cri/cri.h"

/* Returns 0 if the runtime applies CDI names, and otherwise an error with the cause and the fix. The result is not
 * cached, because a runtime can be replaced while the agent runs. The call blocks. */
MUST_CHECK int cdi_check_runtime(const struct cri *cri, struct error *err);
/* Decides the same without I/O. `config` is the JSON of that name in the runtime's verbose status, or "". */
MUST_CHECK int cdi_check_description(const char *name, const char *version, const char *config,
                                     struct error *err);
