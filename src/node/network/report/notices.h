/* A notice says which part of an API object this node does not serve, and why. This file collects notices in lists, and
 * does no I/O. */
#pragma once

#include "node/network/view/view_object.h"

enum notice_type {
    /* NOTICE_REFUSED and NOTICE_CERTIFICATE_REFUSED become an Event about the object, and a Node condition. */
    NOTICE_REFUSED,
    NOTICE_CERTIFICATE_REFUSED,
    /* These three become only an Event, because nothing is wrong with the node. */
    NOTICE_PATH_TAKEN,
    NOTICE_TLS_HOST_TAKEN,
    NOTICE_PORT_TAKEN,
    /* This notice is only logged, because the masters record an Event if the Secret remains missing. */
    NOTICE_CERTIFICATE_MISSING,
    /* This notice concerns no particular object, and becomes a Node condition. */
    NOTICE_NODE_FAILURE,
};

struct notice {
    enum notice_type type;
    struct view_object object;
    char *text; /* The message, as one line of printable ASCII. */
};

struct notices {
    struct notice *items;
    size_t count, cap;
};

/* Adds a notice, unless `all` is NULL. `object` is NULL for NOTICE_NODE_FAILURE. A notice is dropped if the previous
 * one has the same type and object, so that a thousand paths of one Ingress produce a single notice. */
void notices_add(struct notices *all, enum notice_type type, const struct view_object *object,
                 const char *format, ...) __attribute__((format(printf, 4, 5)));
void notices_append(struct notices *all, const struct notices *more);
/* Frees the notices. The list can be used again afterwards. */
void notices_free(struct notices *all);
