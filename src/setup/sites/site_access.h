/* Calls /logship/sites (master/site_endpoints/sites_endpoint.h) on the masters of any site. All sites have the same
 * CA, so one kubeconfig works for all of them. */
#pragma once

#include "client/session.h"

#define SITES_AGENT "logship-site"

/* Fetches any master's description of the sites. Returns E_NOTFOUND if the cluster has only one site. */
MUST_CHECK int sites_fetch(struct session *s, struct session_answer *out, struct error *err);
/* Works like sites_fetch, but asks only the master with this API address. */
MUST_CHECK int sites_describe_at(const struct access_options *access, struct str api,
                                 struct session_answer *out, struct error *err);
/* Makes a change, such as "switch=west", on the master with this API address. Returns E_BUSY if it is worth retrying,
 * and E_UNKNOWN if it may have been made. */
MUST_CHECK int sites_change_at(const struct access_options *access, struct str api,
                               const char *query, struct session_answer *out, struct error *err);
/* Makes a change on the leader, and retries for some seconds while there is none or it is busy. */
MUST_CHECK int sites_change_on_leader(struct session *s, const struct access_options *access,
                                      const char *action, const char *subject, bool dry_run,
                                      struct session_answer *out, struct error *err);

/* Returns the first master in a description whose `field` is true or, unless `value` is NULL, has this value. Its type
 * is MP_END if there is none. */
struct mp sites_find_master(struct mp sites, const char *field, const char *value);
static inline struct str site_master_api(struct mp master)
{
    return mp_str(mp_get(master, "apiAddress"));
}
/* Returns whether a majority of the site's masters answers and is on the describing master's branch. */
bool sites_majority_is_back(struct mp sites, struct str site);
