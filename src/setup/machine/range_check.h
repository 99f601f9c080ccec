/* Checks the cluster's pod and Service ranges against this machine's network, before the machine is set up. */
#pragma once

#include "proto/codec/mp.h"
#include "setup/machine/machine.h"

/* These two functions set m->ranges, either from the options of the machine's own master or from another master's
 * response. Older versions do not report their ranges, which then stay unknown. */
void range_check_read_options(struct machine *m);
void range_check_read_answer(struct machine *m, struct mp answer);

enum range_check_occasion {
    RANGE_CHECK_INIT, /* The ranges can still be chosen. */
    RANGE_CHECK_JOIN, /* The cluster's ranges are already fixed, and the machine is new. */
    RANGE_CHECK_MEMBER, /* The machine is or was a member, so refusing it would only block a repair. */
};
/* Checks m->ranges against this machine's network. It is an error if a range contains an address that the machine
 * needs. */
void range_check(const struct machine *m, enum range_check_occasion occasion,
                 struct check_report *r);
