/* Removes the namespaces of a benchmark from a cluster that has no namespace controller. */
#pragma once

#include "client/concurrent/api_jobs.h"

/* The namespace controllers of Kubernetes and Logship remove an empty namespace after 5 s. If nothing has happened
 * after this time, the cluster is assumed to have none. */
enum { NAMESPACE_CONTROLLER_S = 8 };

/* Prepares the task's next request for finalizing a terminating namespace that has no pods left. The namespace keeps
 * the label `label`, so that a later cleanup finds it if this one fails. */
void namespace_removal_next(struct api_task *t, struct str name, const char *label);
