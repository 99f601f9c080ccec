/* Takes this machine out of its cluster, after showing what will be lost and asking for confirmation. */
#pragma once

#include "setup/machine/machine.h"

struct reset_args {
    struct machine machine;
    const char *kubeconfig;
    bool yes, force, dry_run;
};

MUST_CHECK int reset_run(struct reset_args *w, struct error *err);
