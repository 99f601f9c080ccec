/* TLS sessions for connections, and OpenSSL's errors. Internal to src/net. */
#ifndef LOGSHIP_NET_TLS_TLS_INTERNAL_H
#define LOGSHIP_NET_TLS_TLS_INTERNAL_H

#include "net/tls/tls.h"

#include <openssl/ssl.h>

SSL_CTX *tls_context(void); /* with the options that all configurations have */
struct tls_config *tls_config_of(SSL_CTX *ctx, enum tls_verify verify); /* takes ctx */
SSL *tls_new_session(struct tls_config *c, bool server);
/* A client's verify callback. It accepts a server whose certificate a trusted authority has signed, even if OpenSSL
 * does not find that authority. OpenSSL then goes on to check the certificate's names, purpose and time. */
int tls_verify_by_signer(int good, X509_STORE_CTX *chain);
int64_t tls_expires(const X509 *cert); /* Unix time; 0: unknown */
struct tls_expiry tls_context_expiry(SSL_CTX *ctx);
void tls_offer_http2(SSL *ssl);   /* to clients of this connection, beside HTTP/1.1 */
void tls_ask_for_http2(SSL *ssl); /* the same as a client */
bool tls_speaks_http2(const SSL *ssl);
/* Reads the peer's identity. *out is freed with tls_peer_clear and mem_free, and stays NULL without a verified
 * certificate. A name that is too long is an error, because cut off it could be another peer's. */
int tls_read_peer(SSL *ssl, struct tls_peer **out, struct error *err);
bool tls_admits_invalid_peers(const SSL *ssl); /* its configuration has TLS_PEER_REQUESTED */
/* The last common name, or an empty text. */
int tls_read_common_name(X509_NAME *name, char out[256], struct error *err);
/* The common name, the UID and the organizations; tls_peer_clear, also after a failure. */
int tls_read_names(X509_NAME *name, struct tls_peer *peer, struct error *err);
bool tls_checks_server(const struct tls_config *c);           /* false: TLS_PEER_NONE */
int tls_error(struct error *err, int code, const char *what); /* appends OpenSSL's last error */
/* After OpenSSL could not read a file: says whether it is missing, unreadable or without `wanted`
 * ("certificate", "private key"). */
int tls_file_error(struct error *err, const char *path, const char *wanted);

#endif
