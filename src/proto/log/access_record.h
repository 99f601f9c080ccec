/* Audit records for requests that change nothing but still grant access: shells, port-forwards, reads of Secrets, and
 * issued tokens.
 *
 * Each record is an ordinary Kubernetes Event in kube-system, so masters of any version can store it. It is written by
 * AUDIT_USER and logged with the caller of the request (callers.h). Besides its message, the Event has these fields:
 *
 *   reason           which of the four kinds of access it was
 *   involvedObject   the user whose permissions applied
 *   action           exec, attach, portforward, get, list, watch, create ...
 *   related          the pod and its container, the Secret, or the service account; for a list it has no name
 *   annotations      the details for which an Event has no field
 *
 * These functions do no I/O. */
#pragma once

#include "proto/object/doc.h"

#define AUDIT_USER "system:audit"
/* The verb that history queries report for a read of old versions of Secrets. */
#define ACCESS_PAST "past"

enum access_type { ACCESS_SHELL, ACCESS_PORT_FORWARD, ACCESS_SECRET_READ, ACCESS_TOKEN };

struct access_record {
    enum access_type type;
    struct str user, verb;
    /* The namespace and name of the accessed object. An empty one means all namespaces or all objects. */
    struct str ns, name;
    struct str container;
    struct str workload; /* The workload that the pod belongs to, such as "StatefulSet/db". */
    /* The command, the forwarded ports, the selectors of a list, or a token's ID as "JTI=...". */
    struct str detail;
    bool names_only; /* The response contained no Secret values. */
};

const char *access_reason(enum access_type type);
/* Returns the kind of object that this type of access is about. */
const struct kind *access_kind(enum access_type type);
/* Appends a description such as "ran a command in the pod shop/db-0". It includes neither the user nor the detail. */
void access_put_description(const struct access_record *a, struct buf *out);

/* Returns a new reference to the body of the Event, without its timestamps and count. Long strings are truncated. */
struct doc *access_record_write(const struct access_record *a);
/* Parses the body of an Event into *out, whose strings then point into the body. Returns false if the Event is not an
 * access record, or if it comes from an older version that wrote only the message. */
MUST_CHECK bool access_record_read(struct mp body, struct access_record *out);
