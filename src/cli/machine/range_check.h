/* Checks the cluster's pod and Service ranges against this machine's network, before the machine is set up. */
#ifndef LOGSHIP_CLI_MACHINE_RANGE_CHECK_H
#define LOGSHIP_CLI_MACHINE_RANGE_CHECK_H

#include "cli/machine/machine.h"
#include "net/tls/tls.h"

/* These two set m->ranges: from the options of the machine's own master, or by asking a master at this API address.
 * Masters of earlier builds do not tell their ranges, which then stay unknown. */
void range_check_read_options(struct machine *m);
int range_check_ask(struct machine *m, const char *master, struct tls_config *tls,
                    struct error *err);

enum range_check_occasion {
    RANGE_CHECK_INIT, /* The ranges can still be chosen. */
    RANGE_CHECK_JOIN, /* The cluster has its ranges, and the machine is new. */
    RANGE_CHECK_MEMBER, /* The machine is or was a member, so refusing it would only block a repair. */
};
/* Prints warnings on stderr. E_CONFLICT: a range contains an address that the machine needs. */
int range_check(const struct machine *m, enum range_check_occasion occasion, struct error *err);

#endif
