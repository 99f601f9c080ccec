/* Formats events for the Kubernetes audit log (audit.k8s.io/v1) as lines of JSON. This code does no I/O. */
#pragma once

#include "api/audit/audit_policy.h"

/* The key prefix of the annotations that record the patches of mutating webhooks. They contain parts of objects, so
 * they require at least the audit level Request. */
#define AUDIT_PATCH_ANNOTATION "patch.webhook.admission.k8s.io/"

/* The objectRef of an audit event. Empty fields are omitted. */
struct audit_object {
    struct str resource, ns, name, uid, group, version, revision, subresource;
};

struct audit_event {
    enum audit_level level;
    enum audit_stage stage;
    struct str id, uri, verb, agent;
    /* The authenticated user and the impersonated user, as JSON. `acting_user` is empty without impersonation. */
    struct str user, acting_user;
    struct str constraint;      /* The verb that permitted a constrained impersonation. */
    struct str addresses;       /* The source IP addresses, as a JSON array. */
    struct audit_object object; /* The event has no objectRef if object.resource is empty. */
    struct str status; /* The response status as JSON, or empty if there is no response yet. */
    /* The request and response bodies as JSON. Either may be empty. */
    struct str request, response;
    int64_t received_us, stage_us;
    /* The annotations, as alternating msgpack strings for keys and values. */
    struct str annotations;
};
/* Appends the event as JSON, followed by a newline. */
void audit_event_put(const struct audit_event *e, struct buf *out);

/* Appends an object or a list as JSON. */
void audit_put_document(struct mp document, bool without_managed_fields, struct buf *json);
/* Appends a JSON array of the addresses through which the request came. The addresses from proxy headers come first,
 * followed by the IP address of the connection's `peer`, which has the form "10.0.0.7:52110". */
void audit_put_addresses(struct str forwarded_for, struct str real_ip, struct str peer,
                         struct buf *json);
