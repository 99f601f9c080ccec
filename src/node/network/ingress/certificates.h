/* The certificates of the proxy: read from Secrets, tried with HAProxy, and written where it finds them.
 * Blocking; one call at a time. */
#ifndef LOGSHIP_NODE_NETWORK_INGRESS_CERTIFICATES_H
#define LOGSHIP_NODE_NETWORK_INGRESS_CERTIFICATES_H

#include "base/error.h"
#include "node/network/ingress/routes.h"

struct node_api;

/* What is known about one Secret. */
struct certificate {
    enum { CERTIFICATE_MISSING, CERTIFICATE_REFUSED, CERTIFICATE_USABLE } state;
    struct error why;    /* unless it is usable */
    struct buf names;    /* the hosts that it is issued for, separated by blanks */
    struct digest tried; /* of the contents that `state` is about */
    char *file;          /* in the proxy's directory */
};

/* Begins as {.api = api}. */
struct certificates {
    struct node_api *api;
    struct map by_file;
    bool
        changed; /* A file has new contents. The caller clears this when HAProxy has loaded them. */
};

/* Reads the Secrets that the routes name, several at a time, and writes a file into `dir` for each that
 * HAProxy accepts. One that cannot be read now stays as it was. Others are forgotten. */
int certificates_update(struct certificates *all, const char *dir, const struct routes *r,
                        struct error *err);
/* NULL: the routes of the last update did not name this Secret. */
const struct certificate *certificates_find(const struct certificates *all,
                                            const struct route_certificate *wanted);
/* Deletes the files of all but the usable ones, so that private keys are not kept longer than needed. */
void certificates_tidy(const struct certificates *all, const char *dir);
void certificates_free(struct certificates *all); /* It can be used again. */

#endif
