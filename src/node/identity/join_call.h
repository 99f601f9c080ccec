/* The calls with which a machine joins, and later renews its certificate (master/join/join_endpoint.h). They block. */
#ifndef LOGSHIP_NODE_IDENTITY_JOIN_CALL_H
#define LOGSHIP_NODE_IDENTITY_JOIN_CALL_H

#include "net/tls/key_list.h"
#include "net/tls/tls.h"
#include "proto/codec/mp.h"

/* Appends the answer as msgpack. An empty body asks with GET. A refusal is E_DENIED or E_INVALID, with the master's
 * text; E_BUSY: the master asks to repeat the call; E_CORRUPT: TLS has failed; E_CLOSED: it does not answer. */
int join_call(const char *address, struct tls_config *tls, const char *path, struct str json,
              unsigned timeout_ms, struct buf *answer, struct error *err);

/* Gives the holder, which has its key, the certificate in this answer, and saves both. */
int join_save_certificate(struct key_list *holder, struct mp answer, const char *file,
                          struct error *err);
/* From the answer to a GET: saves the CA's certificates, and a line "API NODE" with the addresses of each master. */
int join_save_authority(struct mp answer, const char *ca_file, struct error *err);
int join_save_masters(struct mp answer, const char *masters_file, struct error *err);

enum { KNOWN_MASTERS_MAX = 16 };
struct known_masters {
    unsigned count;
    char api[KNOWN_MASTERS_MAX][272], node[KNOWN_MASTERS_MAX][272];
};
int known_masters_load(struct known_masters *out, const char *file, struct error *err);

#endif
