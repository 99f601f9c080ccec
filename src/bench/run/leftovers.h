/* Deletes the objects of replays from a cluster that outlives them. */
#pragma once

#include "client/concurrent/api_jobs.h"

#define REPLAY_LEASES "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"

/* Deletes everything that has the label of a replay, including what an aborted one has left, and waits until it is
 * gone. It needs neither kubelets nor a controller manager. Unless `await_namespaces` is set, the emptied namespaces
 * are left to the cluster's namespace controller, which takes a few seconds. */
int replay_cleanup(struct api_client *api, unsigned connections, bool await_namespaces);
