/* Runs kubectl against an earlier state of the cluster. */
#pragma once

#include "client/past/past_cli.h"

/* Adds the connection options for the state at p->at to `args`, and replaces this process with kubectl. It returns only
 * after an error. */
MUST_CHECK int past_exec_kubectl(struct past_cli *p, struct arg_list *args, struct error *err);
