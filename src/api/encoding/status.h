/* Kubernetes' Status objects: the body of every refusal and of some successes. */
#ifndef LOGSHIP_API_ENCODING_STATUS_H
#define LOGSHIP_API_ENCODING_STATUS_H

#include "base/buf.h"
#include "proto/codec/mp.h"
#include "proto/schema/causes.h"
#include "proto/schema/schema.h"

struct status {
    int code;
    const char *reason; /* NULL: the usual one for the code */
    const char *message;
    /* The details. Empty and absent ones are left out. */
    struct str name;
    const char *group, *kind;
    const char *uid;
    const struct causes *causes;
    struct mp foreign_details; /* a map: a webhook's, which stand for all of the above */
    bool detailed;             /* write the details even if they are empty */
    unsigned retry_after_s;
    const char *next; /* a continue token for the rest of a list, or NULL */
};

/* Appends the JSON. Codes below 400 say Success. Of an invalid object kubectl prints only the causes, so such a status
 * gets its message as a cause if it has none. */
void status_put(const struct status *s, struct buf *json);
const char *status_reason(int code);
/* Appends the header line of a warning. */
void status_put_warning(struct str text, struct buf *headers);
/* "pods" or "replicasets.apps": how messages name a resource. */
void status_resource(const struct kind_version *v, struct buf *out);

#endif
