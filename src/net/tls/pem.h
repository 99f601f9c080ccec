/* Certificates and private keys in PEM files. Internal to src/net/tls. */
#ifndef LOGSHIP_NET_TLS_PEM_H
#define LOGSHIP_NET_TLS_PEM_H

#include "base/buf.h"
#include "base/error.h"

#include <openssl/x509.h>
#include <stdbool.h>

/* OpenSSL does not read PEM files with a byte-order mark or in UTF-16. This has a path to a copy without either, if the
 * file needs one or is a pipe, else the file's own. */
struct pem_file {
    const char *path;
    int fd; /* of the copy, or -1 */
    char copy[32];
};
/* E_TOOBIG: the file must not be read. Other failures show when OpenSSL opens the path. */
int pem_file_open(struct pem_file *f, const char *path, struct error *err);
void pem_file_close(struct pem_file *f);
/* Reads a certificate and a private key; either may be NULL. */
int pem_read(const char *path, X509 **cert, EVP_PKEY **key, struct error *err);
/* Writes the key, or the certificate if it is NULL, and syncs and closes the file. */
bool pem_write(int fd, X509 *cert, EVP_PKEY *key);

/* Appends the DNS names and the common names of the first certificate in a text, in lower case and
 * separated by blanks. */
void pem_put_host_names(struct str certificate, struct buf *out);

#endif
