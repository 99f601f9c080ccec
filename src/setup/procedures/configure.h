/* Puts a configuration file into effect on a machine that `logship init` or `join` has set up. */
#pragma once

#include "setup/machine/machine.h"

/* Checks the options of both services with m->new_config, and only then restarts those that it changes. If one of them
 * is not ready within `timeout_s`, the machine goes back to its previous configuration. */
MUST_CHECK int configure_run(struct machine *m, unsigned timeout_s, struct error *err);
