#include "net/tls/pem.h"

#include "base/file_calls.h"
#include "base/files.h"
#include "base/text_file.h"
#include "net/tls/pki.h"
#include "net/tls/tls_internal.h"

#include <assert.h>
#include <ctype.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/* Returns whether the path is not a regular file and so may be readable only once, like the pipe that a shell creates
 * for <(program). */
static bool is_read_once(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 && !S_ISREG(st.st_mode);
}

int pem_file_open(struct pem_file *f, const char *path, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    *f = (struct pem_file){path, -1, ""};
    struct error why;
    int rc = path ? text_file_read_bytes(path, TEXT_FILE_MAX, &text, &why) : E_NOTFOUND;
    if (rc) return rc == E_TOOBIG ? error_set(err, rc, "%s", why.text) : 0;
    size_t length = text.len;
    text_decode(&text);
    /* OpenSSL can read the original file. */
    if (text.len == length && !file_is_brokered(path) && !is_read_once(path)) return 0;
    int fd = memfd_create("pem", MFD_CLOEXEC);
    if (fd < 0) return 0;
    if (files_write_at(fd, text.data, text.len, 0)) {
        close(fd);
        return 0;
    }
    f->fd = fd;
    snprintf(f->copy, sizeof f->copy, "/proc/self/fd/%d", fd);
    f->path = f->copy;
    return 0;
}

void pem_file_close(struct pem_file *f)
{
    if (f->fd >= 0) close(f->fd);
    f->fd = -1;
}

int pem_read(const char *path, X509 **cert, EVP_PKEY **key, struct error *err)
{
    struct pem_file file;
    if (pem_file_open(&file, path, err)) return E_TOOBIG;
    BIO *in = BIO_new_file(file.path, "r");
    pem_file_close(&file);
    if (!in) return tls_file_error(err, path, "certificate or key");
    if (cert) *cert = PEM_read_bio_X509(in, NULL, NULL, NULL);
    if (key) *key = PEM_read_bio_PrivateKey(in, NULL, NULL, NULL);
    BIO_free(in);
    if (cert && !*cert) return tls_file_error(err, path, "certificate");
    return key && !*key ? tls_file_error(err, path, "private key") : 0;
}

bool pem_write(int fd, X509 *cert, EVP_PKEY *key)
{
    BIO *out = BIO_new_fd(fd, BIO_NOCLOSE);
    assert(out);
    bool good = key ? PEM_write_bio_PKCS8PrivateKey(out, key, NULL, NULL, 0, NULL, NULL) == 1
                    : PEM_write_bio_X509(out, cert) == 1;
    BIO_free(out);
    good = good && fsync(fd) == 0;
    return close(fd) == 0 && good;
}

static X509 *first_certificate(struct str text)
{
    BIO *in = BIO_new_mem_buf(text.n ? text.p : "", (int)text.n);
    X509 *cert = PEM_read_bio_X509(in, NULL, NULL, (void *)"");
    BIO_free(in);
    ERR_clear_error();
    return cert;
}

int64_t pki_expires(struct str certificate)
{
    X509 *cert = first_certificate(certificate);
    int64_t end = cert ? tls_expires(cert) : 0;
    X509_free(cert);
    return end;
}

bool pki_is_for_host(struct str certificate, struct str host)
{
    X509 *cert = first_certificate(certificate);
    bool fits = cert && host.n && X509_check_host(cert, host.p, host.n, 0, NULL) == 1;
    X509_free(cert);
    return fits;
}

static void put_host_name(const ASN1_STRING *name, struct buf *out)
{
    const unsigned char *bytes = ASN1_STRING_get0_data(name);
    size_t n = (size_t)ASN1_STRING_length(name);
    if (!n || memchr(bytes, ' ', n)) return;
    if (out->len) buf_putc(out, ' ');
    for (size_t i = 0; i < n; i++) buf_putc(out, (char)tolower(bytes[i]));
}

void pem_put_host_names(struct str certificate, struct buf *out)
{
    X509 *cert = first_certificate(certificate);
    if (!cert) return;
    GENERAL_NAMES *names = X509_get_ext_d2i(cert, NID_subject_alt_name, NULL, NULL);
    for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
        const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);
        if (name->type == GEN_DNS) put_host_name(name->d.dNSName, out);
    }
    const X509_NAME *subject = X509_get_subject_name(cert);
    for (int i = -1; (i = X509_NAME_get_index_by_NID(subject, NID_commonName, i)) >= 0;)
        put_host_name(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, i)), out);
    GENERAL_NAMES_free(names);
    X509_free(cert);
    ERR_clear_error();
}

static bool issuers_differ(X509 *a, X509 *b)
{
    const ASN1_OCTET_STRING *key_a = X509_get0_authority_key_id(a),
                            *key_b = X509_get0_authority_key_id(b);
    if (X509_issuer_name_cmp(a, b) != 0) return true;
    if (key_a && key_b) return ASN1_OCTET_STRING_cmp(key_a, key_b) != 0;
    return X509_self_signed(a, 1) == 1 && X509_verify(b, X509_get0_pubkey(a)) != 1;
}

bool pki_issuers_differ(struct str one, struct str other)
{
    X509 *a = first_certificate(one), *b = first_certificate(other);
    bool differ = a && b && issuers_differ(a, b);
    X509_free(a);
    X509_free(b);
    ERR_clear_error();
    return differ;
}

int pki_check_pair(struct str certificate, struct str key, struct error *err)
{
    BIO *key_in = BIO_new_mem_buf(key.n ? key.p : "", (int)key.n);
    X509 *cert = first_certificate(certificate);
    EVP_PKEY *private_key = PEM_read_bio_PrivateKey(key_in, NULL, NULL, (void *)"");
    int rc = 0;
    if (!cert || !private_key)
        rc = error_set(err, E_INVALID, "there is no %s in PEM",
                       cert ? "private key without a password" : "certificate");
    else if (X509_check_private_key(cert, private_key) != 1)
        rc = error_set(err, E_DENIED, "the private key does not match the certificate");
    X509_free(cert);
    EVP_PKEY_free(private_key);
    BIO_free(key_in);
    ERR_clear_error();
    return rc;
}
