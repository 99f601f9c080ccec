/* The steps of `logship switch`, `logship promote` and `logship site yield`. Each prints what it does. */
#pragma once

#include "client/access.h"

/* Hands the cluster over to `site`. If that is NULL, it is the site of the follower that the kubeconfig leads to, or
 * else the only site that follows. */
MUST_CHECK int takeover_switch(const struct access_options *access, const char *site, bool dry_run,
                               struct error *err);

enum takeover_consent { TAKEOVER_ASKS, TAKEOVER_CONFIRMED, TAKEOVER_DRY_RUN };
/* Promotes the site of the follower that the kubeconfig leads to. */
MUST_CHECK int takeover_promote(const struct access_options *access, enum takeover_consent consent,
                                struct error *err);
/* Makes the site that the kubeconfig leads to follow the one that was promoted as well. */
MUST_CHECK int takeover_yield(const struct access_options *access, enum takeover_consent consent,
                              struct error *err);
