/* The few writes that admission webhooks and policies do not see, so that a cluster can recover from a broken one.
 * docs/concepts/admission.md lists them for users. Pure. */
#ifndef LOGSHIP_KUBE_ADMISSION_WEBHOOK_EXEMPTIONS_H
#define LOGSHIP_KUBE_ADMISSION_WEBHOOK_EXEMPTIONS_H

#include "kube/admission/webhook/rules.h"
#include "proto/schema/causes.h"

/* Whether such a write is exempt if the cluster makes it itself. `subresource` and `ns` may be NULL. */
bool exemptions_cover_own_write(const struct kind *kind, const char *subresource, const char *ns);
/* Whether all writes of the kind are exempt from webhooks, or else from policies, whoever makes them. */
bool exemptions_cover_kind(const struct kind *kind, bool from_webhooks);
/* Adds a warning if the document is a webhook configuration or a policy, and a rule of it matches exempt writes. */
void exemptions_warn(const struct kind *kind, struct mp doc, struct causes *warnings);

#endif
