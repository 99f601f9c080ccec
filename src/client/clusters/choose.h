/* Turns the value of --clusters into a list of sites, by reading the kubeconfig files. */
#pragma once

#include "client/clusters/sites.h"
#include "client/past/past_cli.h"

enum { SITES_MAX = 100 };

/* Adds the sites of p->clusters, a comma-separated list. An entry is a context, a pattern such as "prod-*", "all", or
 * NAME=FILE for the current context of another kubeconfig. */
MUST_CHECK int sites_choose(const struct past_cli *p, struct site_list *out, struct error *err);
