/* The functions that find symptoms. A new one needs only a row in one of these two lists. */
#pragma once

#include "history/diagnosis/symptoms/symptom.h"

enum { FIND_RESERVE_MS = 2000 }; /* The finders leave this much time for the causes. */

/* A finder reads what has happened to an object. It is called for objects of every kind. */
typedef void finder_fn(struct symptoms *all, struct timeline *t);
#define FINDERS(X)                                                                                 \
    X(find_pod_failures)                                                                           \
    X(find_bad_statuses)                                                                           \
    X(find_lasting_warnings)                                                                       \
    X(find_requested_states)                                                                       \
    X(find_displaced_daemons)                                                                      \
    X(find_fights)

/* Some failures appear in no status, such as a connection that a policy drops. A check computes them. It returns
 * whether something that worked for `t` at the revision `before` does not work at `after`, and describes it in *out.
 * If `before` is 0, it looks only for what fails as time passes.
 *
 * The diagnosis runs these checks across each recent change, and a plan across its own. A row has the kinds that the
 * check is about, and those whose changes can make it fail, as for kind_is_among. */
typedef bool check_fn(struct symptoms *all, struct timeline *t, uint64_t before, uint64_t after,
                      struct symptom *out);
#define CHECKS(X)                                                                                  \
    X(check_service_route, "services", "services workloads")                                       \
    X(check_routing_fields, "gateway.networking.k8s.io", "gateway.networking.k8s.io")              \
    X(check_ingress_route, "ingresses", "ingresses services secrets")                              \
    X(check_workload_certificates, "workloads", "secrets")

#define X(name) finder_fn name;
FINDERS(X)
#undef X
#define X(name, subjects, causes) check_fn name;
CHECKS(X)
#undef X

/* Runs the check across each recent change by a user to one of these kinds (kind_is_among). */
void check_changes(struct symptoms *all, struct timeline *t, const char *kinds, check_fn *check);

/* These finders run in a fixed order, because they need the symptoms of the others or a whole namespace. */
void find_lost_permissions(struct symptoms *all, struct str ns);
void find_blocked_connections(struct symptoms *all, struct timeline *t);
void find_outages(struct symptoms *all, struct timeline *endpoints);
/* Links the similar episodes among the symptoms from the index `first` on. */
void find_series(struct symptoms *all, size_t first);
/* Runs the CHECKS that are about the object. */
void find_by_checks(struct symptoms *all, struct timeline *t);
