/* One HTTP GET with a connection of its own, for probes: any certificate is good, and only the first
 * bytes of the body count. Blocking. Not net/http_client, which checks certificates, needs an event loop,
 * and fails with other texts than those that kubelets put into Events. */
#ifndef LOGSHIP_NODE_PROBES_PROBE_HTTP_H
#define LOGSHIP_NODE_PROBES_PROBE_HTTP_H

#include "base/buf.h"
#include "base/str.h"
#include "node/host/dial.h"

#include <stdbool.h>

enum { PROBE_TEXT_MAX = 10 * 1024 }; /* of what a container answers */

struct probe_url {
    bool tls;
    char host[256]; /* a name or an address, without brackets */
    unsigned port;
    struct buf target; /* "/path?query" */
};
void probe_url_free(struct probe_url *u);
/* Appends "http://host:port/path". */
void probe_url_write(const struct probe_url *u, struct buf *out);
/* Where a redirect from `from` leads. False: nowhere. Pure. */
bool probe_url_follow(const struct probe_url *from, struct str location, struct probe_url *out);
/* A path as people write it, made fit for a request line. Pure. */
void probe_target_write(struct str path, struct buf *out);

struct probe_answer {
    unsigned status;
    struct buf location, body;
};
void probe_answer_free(struct probe_answer *a);
/* headers: lines that end with \r\n. The error is Go's text without the URL. */
int probe_get(const struct probe_url *url, struct str headers, const struct patience *p,
              struct probe_answer *out, struct error *err);

/* "10.1.2.3:80", or "[fd00::1]:80", for a host's name or address; a name is looked up. False: it is
 * not known. */
enum { PROBE_ADDRESS = 80 };
bool probe_address(const char *host, unsigned port, char out[PROBE_ADDRESS]);
/* Connects, with Go's texts for errors. */
int probe_dial(const char *host, unsigned port, const struct patience *p, int *fd,
               struct error *err);

#endif
