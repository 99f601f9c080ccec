/* Identifies a certificate that no CA has signed, such as that of a node's server, by its SHA-256. */
#ifndef LOGSHIP_NET_TLS_TLS_FINGERPRINT_H
#define LOGSHIP_NET_TLS_TLS_FINGERPRINT_H

struct tls_config;

/* Writes the SHA-256 of the configuration's own certificate in hexadecimal, or "" if it has none. */
void tls_config_fingerprint(struct tls_config *c, char out[65]);

#endif
