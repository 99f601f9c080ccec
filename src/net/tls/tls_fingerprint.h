/* Identifies a certificate that no CA has signed, such as that of a node's server, by its SHA-256. */
#pragma once

struct tls_config;

/* Writes the SHA-256 of the configuration's own certificate in hexadecimal, or "" if it has none. */
void tls_config_fingerprint(struct tls_config *c, char out[65]);
