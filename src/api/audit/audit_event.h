/* Events in the form of Kubernetes' audit log (audit.k8s.io/v1), as lines of JSON. Pure. */
#ifndef LOGSHIP_API_AUDIT_AUDIT_EVENT_H
#define LOGSHIP_API_AUDIT_AUDIT_EVENT_H

#include "api/audit/audit_policy.h"

/* The keys of what mutating webhooks have changed. They hold parts of objects, so they need the level Request. */
#define AUDIT_PATCH_ANNOTATION "patch.webhook.admission.k8s.io/"

/* Empty texts are left out. */
struct audit_object {
    struct str resource, ns, name, uid, group, version, revision, subresource;
};

struct audit_event {
    enum audit_level level;
    enum audit_stage stage;
    struct str id, uri, verb, agent;
    struct str user, acting_user; /* JSON; acting_user: as whom the user acts, or n == 0 */
    struct str addresses;         /* a JSON list */
    struct audit_object object;   /* without a resource there is none */
    struct str status;            /* JSON; n == 0: there is none yet */
    struct str request, response; /* JSON, or n == 0 */
    int64_t received_us, stage_us;
    struct str annotations; /* pairs of msgpack texts */
};
void audit_event_put(const struct audit_event *e, struct buf *out); /* with a line break */

/* Appends an object or a list as JSON. */
void audit_put_document(struct mp document, bool without_managed_fields, struct buf *json);
/* Appends a list of the addresses through which the request came: what proxies say, then the `peer`
 * ("10.0.0.7:52110") of the connection. */
void audit_put_addresses(struct str forwarded_for, struct str real_ip, struct str peer,
                         struct buf *json);

#endif
