/* The client side of the calls with which a machine joins the cluster and later renews its certificate
 * (master/join/join_endpoint.h). The functions block. */
#pragma once

#include "net/tls/key_list.h"
#include "net/tls/tls.h"
#include "proto/codec/mp.h"

/* Sends `json` with POST, or a GET if `json` is empty, and stores the response in `answer` as msgpack. Returns E_DENIED
 * with the master's message if it rejects the request, and E_INVALID if it does not offer this way of joining. Returns
 * E_BUSY if the master asks for a retry, E_CORRUPT if TLS fails, and E_CLOSED if the master does not respond. */
int join_call(const char *address, struct tls_config *tls, const char *path, struct str json,
              unsigned timeout_ms, struct buf *answer, struct error *err);

/* Replaces the certificates in `holder`, which contains the machine's key, with those in the master's response. It then
 * saves the key and the certificates to `file`. */
int join_save_certificate(struct key_list *holder, struct mp answer, const char *file,
                          struct error *err);
/* Saves the CA's certificates from the response to a GET. */
int join_save_ca(struct mp answer, const char *ca_file, struct error *err);
/* Saves the masters from the response to a GET. Each line of the file has a master's API address and node address.
 *
 * A shared API address has a word in place of the node address, so older versions take it for an unreachable master.
 * The word is "cluster" for the address that the masters publish, "site" for that of another site, and "joined" for
 * `joined_at`, the address in the join token. If `joined_at` is NULL, the file keeps its "joined" lines. */
int join_save_masters(struct mp answer, const char *joined_at, const char *masters_file,
                      struct error *err);

enum { KNOWN_MASTERS_MAX = 16, KNOWN_JOINED_MAX = 3, KNOWN_SITES_MAX = 8 };
enum { KNOWN_SHARED_MAX = KNOWN_JOINED_MAX + 1 + KNOWN_SITES_MAX };
struct known_masters {
    unsigned count;
    char api[KNOWN_MASTERS_MAX][272], node[KNOWN_MASTERS_MAX][272];
    /* API addresses that are not a master's own, such as that of a load balancer or of a forwarded port. */
    unsigned shared_count;
    char shared[KNOWN_SHARED_MAX][272];
    bool is_joined[KNOWN_SHARED_MAX]; /* The address comes from a "joined" line. */
};
MUST_CHECK int known_masters_load(struct known_masters *out, const char *file, struct error *err);
