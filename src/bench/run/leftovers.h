/* Deletes the objects of a benchmark from a cluster that outlives it, and that may have no kubelets or controllers. */
#pragma once

#include "client/concurrent/api_jobs.h"

#define NODE_LEASES "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"

/* Deletes the objects of a collection that match a label selector, and waits until they are gone. Unless
 * `await_namespaces` is set, namespaces are left to the cluster's namespace controller, which takes a few seconds. */
int leftovers_remove(struct api_client *api, const char *collection, const char *selector,
                     unsigned connections, bool await_namespaces);

/* The namespace controllers of Kubernetes and Logship remove an empty namespace after 5 s. If nothing has happened
 * after this time, the cluster is assumed to have none. */
enum { NAMESPACE_CONTROLLER_S = 8 };

/* Prepares the task's next request for finalizing a terminating namespace that has no pods left. The namespace keeps
 * the label `label`, so that a later cleanup finds it if this one fails. */
void namespace_removal_next(struct api_task *t, struct str name, const char *label);
