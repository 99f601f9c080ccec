/* TLS configurations (1.2 and later) for links, the HTTP server and its client.
 *
 * A tls_config is a certificate, its key, and the CA to verify peers with, which need not be a root. All threads may
 * use it, also while one of them refreshes it. pki.h issues the certificates. */
#ifndef LOGSHIP_NET_TLS_TLS_H
#define LOGSHIP_NET_TLS_TLS_H

#include "base/error.h"
#include "base/str.h"

#include <stdbool.h>
#include <stdint.h>

struct tls_config;

enum tls_verify {
    TLS_PEER_REQUIRED, /* the peer must have a certificate of the CA: between masters */
    TLS_PEER_OPTIONAL, /* clients may have one, which must then be valid: between masters and nodes */
    TLS_PEER_REQUESTED, /* a client with an invalid one counts as having none: the API, which also accepts tokens */
    TLS_PEER_NONE, /* outgoing only: accept any server, such as nodes' self-signed certificates */
};

/* ca_file may be NULL when verify is TLS_PEER_NONE. */
int tls_config_load(struct tls_config **out, const char *cert_file, const char *key_file,
                    const char *ca_file, enum tls_verify verify, struct error *err);
/* For a client without a certificate of its own, which trusts ca_file. */
int tls_config_client(struct tls_config **out, const char *ca_file, struct error *err);
/* The same from PEM texts in memory, as kubeconfigs hold them. */
struct tls_client_texts {
    struct str ca;        /* p == NULL: the system's certificates */
    struct str cert, key; /* p == NULL: none */
    bool insecure;        /* accept any server */
};
int tls_config_from_texts(struct tls_config **out, const struct tls_client_texts *texts,
                          struct error *err);
void tls_config_free(struct tls_config *c);
/* If the files of tls_config_load have changed, reads them again, for the connections from now on. One thread at a
 * time; cheap enough for every few seconds. 1: they had changed; 0: they had not. E_*: they cannot be used, as when the
 * key does not belong to the certificate yet: all stays as it was, and the next call tries again. */
int tls_config_refresh(struct tls_config *c, struct error *err);

/* When the configuration's own certificate expires, and the authority that signed it, as Unix times. 0: it has none,
 * or the authority is not known. For the thread that refreshes it. */
struct tls_expiry {
    int64_t certificate_s, authority_s;
};
struct tls_expiry tls_config_expiry(const struct tls_config *c);

/* The peer's identity from its certificate, as Kubernetes reads it; empty without one. */
struct tls_peer {
    char common_name[256]; /* the last one of the subject */
    char *uid;             /* Kubernetes' attribute for the user's UID, or NULL */
    char **organizations;  /* Kubernetes groups */
    unsigned organization_count;
    int64_t expires_s;    /* Unix time; 0: unknown */
    char fingerprint[65]; /* SHA-256 of the certificate, in hexadecimal digits */
    /* With TLS_PEER_REQUESTED: why the certificate that the client showed does not count; otherwise NULL. */
    const char *rejection;
};
/* Does the certificate name a user at this time? A connection may outlive the certificate that it began with. */
bool tls_peer_is_user(const struct tls_peer *peer, int64_t now_s);
bool tls_peer_is_in(const struct tls_peer *peer, const char *group, int64_t now_s);
#define TLS_REJECTION_EXPIRED "has expired: get a new one"
enum { TLS_ORGANIZATIONS_MAX = 1000 }; /* a certificate with more is refused */
/* Of the first certificate in this text, which is not verified. tls_peer_clear, also after a failure. */
int tls_peer_of_pem(struct str pem, struct tls_peer *out, struct error *err);
void tls_peer_clear(struct tls_peer *peer);

#endif
