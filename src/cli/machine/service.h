/* Starts and stops this machine's master and node agent: as systemd's units, or, where those cannot be used, as
 * processes in the background, with DATA/VERB.pid and DATA/VERB.log. Nothing starts these again when they end. */
#ifndef LOGSHIP_CLI_MACHINE_SERVICE_H
#define LOGSHIP_CLI_MACHINE_SERVICE_H

#include "cli/machine/machine.h"

int service_save(const struct machine *m, struct service *s, struct error *err); /* its options */
/* Saves them, too. One that runs is restarted only if they have changed, or if `again`. */
int service_start(const struct machine *m, struct service *s, bool again, struct error *err);
bool service_is_current(const struct machine *m,
                        const struct service *s); /* It runs with these options. */
int service_stop(const struct machine *m, const struct service *s, struct error *err);
bool service_runs(const struct machine *m, const struct service *s);
bool service_is_unit(const struct machine *m, const struct service *s);

/* Asks `is_ready` again and again; that leaves in `why` what is missing. If the service ends or the time is over, the
 * last lines of its log are printed. */
int service_await(const struct machine *m, const struct service *s, unsigned seconds,
                  bool (*is_ready)(const struct machine *m, struct error *why), struct error *err);

#endif
