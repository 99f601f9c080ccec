/* Checks the proxy settings that `logship init` and `join` take over from the shell. */
#pragma once

#include "setup/machine/check_report.h"
#include "setup/machine/machine.h"

/* All findings are warnings, and none quotes a URL, which may contain a password. */
void proxy_check(const struct machine *m, bool as_master, bool pulls_images,
                 struct check_report *r);
