/* A minimal blocking HTTP client for probes. Each GET uses its own connection, any TLS certificate is accepted, and
 * only the start of the body is read. Probes cannot use net/http_client, because it verifies certificates, needs an
 * event loop, and has error messages that differ from those that the kubelet puts into Events. */
#pragma once

#include "base/buf.h"
#include "base/str.h"
#include "node/host/dial.h"

/* The maximum number of bytes that are kept from a container's response. */
enum { PROBE_TEXT_MAX = 10 * 1024 };

struct probe_url {
    bool tls;
    char host[256]; /* A host name or an IP address, without brackets. */
    unsigned port;
    struct buf target; /* The request target, such as "/path?query". */
};
void probe_url_free(struct probe_url *u);
/* Appends the URL in the form "http://host:port/path". */
void probe_url_write(const struct probe_url *u, struct buf *out);
/* Resolves the Location header of a redirect relative to `from`. Returns false if it is not a usable HTTP or HTTPS URL.
 * It does no I/O. */
bool probe_url_follow(const struct probe_url *from, struct str location, struct probe_url *out);
/* Appends a user-supplied path in a form that is valid in a request line: with a leading slash, without a fragment, and
 * with spaces and unprintable bytes percent-encoded. It does no I/O. */
void probe_target_write(struct str path, struct buf *out);

struct probe_answer {
    unsigned status;
    struct buf location, body;
};
void probe_answer_free(struct probe_answer *a);
/* Sends a GET request and reads the response. `headers` consists of lines that end with \r\n. The error message is the
 * one that Go would give, without the URL. */
int probe_get(const struct probe_url *url, struct str headers, const struct patience *p,
              struct probe_answer *out, struct error *err);

/* The size of the buffer for probe_address. */
enum { PROBE_ADDRESS = 80 };
/* Formats a host and port as "10.1.2.3:80" or "[fd00::1]:80", resolving the host if it is a name. Returns false if the
 * name cannot be resolved. */
bool probe_address(const char *host, unsigned port, char out[PROBE_ADDRESS]);
/* Opens a TCP connection. The error messages match those of Go. */
int probe_dial(const char *host, unsigned port, const struct patience *p, int *fd,
               struct error *err);
