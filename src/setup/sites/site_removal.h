/* Removes a standby site or one standby master, and prints the result. */
#pragma once

#include "setup/sites/takeover.h"

/* `name` is a site or an API address. A site that has taken over is removed only with `force`. */
MUST_CHECK int site_removal_run(struct session *s, const struct access_options *access,
                                const char *name, bool force, enum takeover_consent consent,
                                struct error *err);
