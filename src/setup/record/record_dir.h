/* Creates, opens and locks the directory of a recording. */
#pragma once

#include "setup/local/cluster_dir.h"
#include "setup/record/record.h"

/* Also chooses the address of the API, which is stored in args->listen, and writes the kubeconfig for it. */
MUST_CHECK int record_dir_open(struct record_args *args, struct cluster_dir *out,
                               struct error *err);
