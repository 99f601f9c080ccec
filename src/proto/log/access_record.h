/* What the log keeps of requests that change nothing and yet give access: shells, port-forwards, reads of Secrets, and
 * tokens. Each is an ordinary Event in kube-system by AUDIT_USER, with the caller of the request (callers.h), so
 * masters of any build store it. Beside its sentence it has:
 *
 *   reason           which of the four it is
 *   involvedObject   the user whose rights counted
 *   action           exec, attach, portforward, get, list, watch, create ...
 *   related          the pod with its container, the Secret, or the service account; of a list without a name
 *   annotations      what has no field in an Event
 *
 * Pure. */
#ifndef LOGSHIP_PROTO_LOG_ACCESS_RECORD_H
#define LOGSHIP_PROTO_LOG_ACCESS_RECORD_H

#include "proto/object/doc.h"

#define AUDIT_USER  "system:audit"
#define ACCESS_PAST "past" /* the verb of a read of old Secrets, where questions tell of one */

enum access_type { ACCESS_SHELL, ACCESS_PORT_FORWARD, ACCESS_SECRET_READ, ACCESS_TOKEN };

struct access_record {
    enum access_type type;
    struct str user, verb;
    struct str ns, name; /* empty: all */
    struct str container;
    struct str workload; /* of the pod: "StatefulSet/db" */
    struct str detail;   /* the command, the ports, the selectors of a list, "JTI=..." */
    bool names_only;     /* the answer had no values of Secrets */
};

const char *access_reason(enum access_type type);
const struct kind *access_kind(enum access_type type); /* of its object */
/* "opened a shell in the pod shop/db-0", without user and detail. */
void access_put_words(const struct access_record *a, struct buf *out);

/* The Event's body, but for its times and its count. Long texts are cut. */
struct doc *access_record_write(const struct access_record *a);
/* Slices of the body. False: it is another Event, or one of a build that wrote only the sentence. */
bool access_record_read(struct mp body, struct access_record *out);

#endif
