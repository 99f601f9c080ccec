/* Checks a master's --advertise-address before anything is changed. The machine's own node, pods and kubectl also use
 * that address, so connections from the machine itself must come back to it (hairpinning). */
#pragma once

#include "setup/machine/machine.h"

/* Returns 0 if the machine advertises no other address, or if the master's ports at that address lead to it. */
int nat_check(const struct machine *m, struct error *err);
