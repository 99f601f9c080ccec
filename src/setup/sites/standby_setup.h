/* Sets this machine up as a standby master, and starts it. */
#pragma once

#include "proto/node/join_token.h"
#include "setup/machine/machine.h"

struct standby_setup {
    struct machine machine;
    const char *site, *leading_site;
    struct join_token token;
};

MUST_CHECK int standby_setup_run(struct standby_setup *w, struct error *err);
