/* Checks the cluster's pod and Service ranges against this machine's network, before the machine is set up. */
#ifndef LOGSHIP_CLI_MACHINE_RANGE_CHECK_H
#define LOGSHIP_CLI_MACHINE_RANGE_CHECK_H

#include "cli/machine/machine.h"
#include "net/tls/tls.h"

/* These two functions set m->ranges, either from the options of the machine's own master or by querying the master at
 * the given API address. Older versions do not report their ranges, which then stay unknown. */
void range_check_read_options(struct machine *m);
int range_check_ask(struct machine *m, const char *master, struct tls_config *tls,
                    struct error *err);

enum range_check_occasion {
    RANGE_CHECK_INIT, /* The ranges can still be chosen. */
    RANGE_CHECK_JOIN, /* The cluster's ranges are already fixed, and the machine is new. */
    RANGE_CHECK_MEMBER, /* The machine is or was a member, so refusing it would only block a repair. */
};
/* Checks m->ranges against this machine's network, and prints warnings to stderr. Returns E_CONFLICT if a range
 * contains an address that the machine needs. With RANGE_CHECK_MEMBER or --allow-range-overlap, that is only a
 * warning. */
int range_check(const struct machine *m, enum range_check_occasion occasion, struct error *err);

#endif
