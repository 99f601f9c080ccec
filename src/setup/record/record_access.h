/* Sets the options of a recording's master that decide how clients reach it, and who they may be. */
#pragma once

#include "master/master.h"
#include "setup/local/cluster_dir.h"
#include "setup/record/record.h"

MUST_CHECK int record_access_configure(const struct record_args *args, const struct cluster_dir *d,
                                       struct master_options *options, struct error *err);
