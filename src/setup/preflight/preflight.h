/* The checks of `logship preflight`. Each prints its findings as it goes, and counts them in struct preflight. A check
 * returns an error only if it is pointless to continue, for example because the server does not respond. */
#pragma once

#include "client/session.h"
#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

struct definition;

/* How many things were checked, and how many of them have a finding. */
struct preflight_count {
    unsigned long long all, bad;
};

struct preflight {
    struct session *session;
    struct preflight_count built_in, custom, pods, webhooks, servers;
    unsigned long long unusable_crds;
    unsigned long long unread; /* The number of lists and objects that could not be read. */
};

/* Returns whether the checks have found anything, or are incomplete. */
static inline bool preflight_has_findings(const struct preflight *p)
{
    return p->built_in.bad || p->custom.bad || p->pods.bad || p->webhooks.bad || p->servers.bad ||
           p->unusable_crds || p->unread;
}

/* Checks all objects of built-in kinds and all custom resources, and the Pod Security of pods (objects.c). */
int preflight_objects(struct preflight *p, struct error *err);
/* Checks that admission webhooks and aggregated APIs have a server, and lists the admission policies (servers.c). */
int preflight_servers(struct preflight *p, struct error *err);
/* Checks that the CRD's conversion webhook, if it needs one, has a server. */
int preflight_conversion(struct preflight *p, const struct definition *d, struct str name,
                         struct error *err);

/* --- reading (read.c) --- */

typedef int preflight_item_fn(struct preflight *p, const struct kind_version *listed,
                              struct mp item, void *arg, struct error *err);
/* Calls `fn` for each object of the kind, page by page, in the first of its API versions that the server has. An older
 * server may have none. A list that cannot be read is reported and counted in `unread`. */
int preflight_list(struct preflight *p, const struct kind *kind, preflight_item_fn *fn, void *arg,
                   struct error *err);
/* Fetches one object. If it cannot be read, that is reported and counted as for a list, and out->status is 0. The
 * status is 200 or 404 otherwise. */
int preflight_get(struct preflight *p, const char *path, struct session_answer *out,
                  struct error *err);
