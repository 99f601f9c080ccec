/* Reads and writes certificates and private keys in PEM files. This header is internal to src/net/tls. */
#pragma once

#include "base/buf.h"
#include "base/error.h"

#include <openssl/x509.h>

/* A path from which OpenSSL can read a PEM file. OpenSSL cannot read files that have a byte-order mark or are in
 * UTF-16. For such a file, and for a pipe, `path` refers to a converted copy in memory. Otherwise it is the original
 * path. */
struct pem_file {
    const char *path;
    int fd; /* The file descriptor of the in-memory copy, or -1 if there is none. */
    char copy[32];
};
/* Prepares a PEM file for OpenSSL. Returns E_TOOBIG if the file is too large and must not be read. Other errors are not
 * reported here, but appear when OpenSSL opens f->path. */
int pem_file_open(struct pem_file *f, const char *path, struct error *err);
void pem_file_close(struct pem_file *f);
/* Reads a certificate and a private key from a file. Pass NULL for `cert` or `key` to skip that part. */
MUST_CHECK int pem_read(const char *path, X509 **cert, EVP_PKEY **key, struct error *err);
/* Writes `key`, or `cert` if `key` is NULL, and then syncs and closes the file. Returns false on failure. */
bool pem_write(int fd, X509 *cert, EVP_PKEY *key);

/* Appends the DNS names and common names of the first certificate in the PEM text, in lowercase and separated by
 * spaces. */
void pem_put_host_names(struct str certificate, struct buf *out);
