/* Starts and stops this machine's master and node agent. They run as systemd units where possible. Otherwise they run
 * as background processes, which nothing restarts when they exit, and have a .pid and a .log file in the data directory
 * (such as master.pid). */
#pragma once

#include "setup/machine/machine.h"

/* Writes the service's options file, and the machine's new configuration file. */
int service_save(const struct machine *m, struct service *s, struct error *err);
/* Saves the service's options and starts it. A running service is restarted only if its options have changed or `again`
 * is set. */
int service_start(const struct machine *m, struct service *s, bool again, struct error *err);
/* Returns whether the service is running with the options in `s`. */
bool service_is_current(const struct machine *m, const struct service *s);
int service_stop(const struct machine *m, const struct service *s, struct error *err);
bool service_runs(const struct machine *m, const struct service *s);

/* Polls `is_ready` until it returns true. Until then, `is_ready` describes in `why` what is still missing. If the
 * service exits or the timeout expires, prints the last lines of its log and returns an error. */
int service_await(const struct machine *m, const struct service *s, unsigned seconds,
                  bool (*is_ready)(const struct machine *m, struct error *why), struct error *err);
/* Stops the service and disables its unit, even if its options file is missing. */
int service_remove(const struct machine *m, const struct service *s, struct error *err);
