/* The steps of `logship site switch`, `promote` and `yield`. Each prints what it does. It reaches single masters with
 * `access`, the options with which the session was opened. */
#pragma once

#include "client/session.h"

/* Hands the cluster over to `site`. If that is NULL, it is the site of the standby master that the kubeconfig leads to,
 * or else the only site that follows. */
MUST_CHECK int takeover_switch(struct session *s, const struct access_options *access,
                               const char *site, bool dry_run, struct error *err);

enum takeover_consent { TAKEOVER_ASKS, TAKEOVER_CONFIRMED, TAKEOVER_DRY_RUN };
/* Promotes the site of the standby master that the kubeconfig leads to. */
MUST_CHECK int takeover_promote(struct session *s, const struct access_options *access,
                                enum takeover_consent consent, struct error *err);
/* Makes the site that the kubeconfig leads to follow the one that was promoted as well. */
MUST_CHECK int takeover_yield(struct session *s, const struct access_options *access,
                              enum takeover_consent consent, struct error *err);
