/* What namespaces ask of their pods (kube/admission/pod_security), for warnings: the core refuses pods itself.
 *
 * Belongs to the API's thread. The table follows the feed, so it may be a moment late. */
#ifndef LOGSHIP_API_SERVER_POD_POLICIES_H
#define LOGSHIP_API_SERVER_POD_POLICIES_H

#include "api/server/api_internal.h"
#include "kube/admission/pod_security/pod_security.h"

struct feed_batch;

struct pod_policies *pod_policies_new(void);
void pod_policies_free(struct pod_policies *p);
void pod_policies_load(struct api *a); /* reads all namespaces again */
void pod_policies_follow(struct pod_policies *p, const struct feed_batch *b);
/* NULL: the namespace asks for nothing. */
const struct pod_policy *pod_policies_find(const struct pod_policies *p, struct str ns);

#endif
