/* A table of the Pod Security levels that namespaces require (kube/admission/pod_security). The API server uses it
 * for warnings and audit annotations; the core enforces the levels itself.
 *
 * The table belongs to the instance's thread. It is updated from the feed, so it may lag slightly. */
#pragma once

#include "api/server/api_internal.h"
#include "kube/admission/pod_security/pod_security.h"

struct feed_batch;

struct pod_policies *pod_policies_new(void);
void pod_policies_free(struct pod_policies *p);
void pod_policies_load(struct api *a); /* Clears the table and reads all namespaces again. */
void pod_policies_follow(struct pod_policies *p, const struct feed_batch *b);
/* Returns the namespace's policy, or NULL if it sets no level. */
const struct pod_policy *pod_policies_find(const struct pod_policies *p, struct str ns);
