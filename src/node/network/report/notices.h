/* What this node does not serve of an object, and why. Pure. */
#ifndef LOGSHIP_NODE_NETWORK_REPORT_NOTICES_H
#define LOGSHIP_NODE_NETWORK_REPORT_NOTICES_H

#include "node/network/view/view_object.h"

enum notice_type {
    /* These become an Event about the object, and a condition of the Node. */
    NOTICE_REFUSED,
    NOTICE_CERTIFICATE_REFUSED,
    /* These become an Event only: nothing is wrong with the node. */
    NOTICE_PATH_TAKEN,
    NOTICE_TLS_HOST_TAKEN,
    /* This is only logged, because the masters record an Event if the Secret stays away. */
    NOTICE_CERTIFICATE_MISSING,
    /* This is about no object, and becomes a condition of the Node. */
    NOTICE_NODE_FAILURE,
};

struct notice {
    enum notice_type type;
    struct view_object object;
    char *text; /* one line of printable ASCII */
};

struct notices {
    struct notice *items;
    size_t count, cap;
};

/* `all` may be NULL, and `object` is NULL for NOTICE_NODE_FAILURE. A notice that directly follows one
 * of the same type and object is dropped, so a thousand paths of one Ingress make one. */
void notices_add(struct notices *all, enum notice_type type, const struct view_object *object,
                 const char *format, ...) __attribute__((format(printf, 4, 5)));
void notices_append(struct notices *all, const struct notices *more);
void notices_free(struct notices *all); /* The list can be used again. */

#endif
