/* What Kubernetes' signers demand of a request, and the certificates that they make. */
#include "master/process/certificate_issuer.h"

#include "actors/objects/world/world.h"
#include "base/mem.h"
#include "net/tls/csr.h"
#include "net/tls/pki.h"
#include "proto/codec/base64.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static struct master_certificate_issuer issuer;
static struct world *world;
static X509 *ca;
static EVP_PKEY *key;

static int setup(void **state)
{
    char dir[] = "/tmp/logship-signer-XXXXXX";
    (void)state;
    if (!mkdtemp(dir)) return -1;
    mem_auto char *ca_file = mem_printf("%s/ca.crt", dir), *ca_key = mem_printf("%s/ca.key", dir);
    struct error err = {0};
    int rc = pki_make_ca(ca_file, ca_key, "test", &err);
    if (!rc) rc = master_certificate_issuer_open(&issuer, ca_file, ca_key, &err);
    FILE *f = fopen(ca_file, "re");
    ca = PEM_read_X509(f, NULL, NULL, NULL);
    fclose(f);
    unlink(ca_file), unlink(ca_key), rmdir(dir);
    key = EVP_EC_gen("P-256");
    world = world_new("5f0e2c0a-0000-4000-8000-000000000001");
    return rc;
}

static int teardown(void **state)
{
    (void)state;
    csr_ca_free(issuer.ca);
    world_free(world);
    X509_free(ca);
    EVP_PKEY_free(key);
    return 0;
}

/* subject: "O=system:nodes/CN=x"; names: as OpenSSL configures them, or NULL. */
static void make_request(const char *subject, const char *names, struct buf *pem)
{
    X509_REQ *request = X509_REQ_new();
    X509_NAME *name = X509_REQ_get_subject_name(request);
    struct str rest = str_of(subject), part;
    while (str_split(&rest, '/', &part)) {
        struct str value = part, field;
        str_split(&value, '=', &field);
        mem_auto char *type = mem_strndup(field.p, field.n);
        X509_NAME_add_entry_by_txt(name, type, MBSTRING_UTF8, (const unsigned char *)value.p,
                                   (int)value.n, -1, 0);
    }
    if (names) {
        STACK_OF(X509_EXTENSION) *all = sk_X509_EXTENSION_new_null();
        sk_X509_EXTENSION_push(all, X509V3_EXT_conf_nid(NULL, NULL, NID_subject_alt_name, names));
        X509_REQ_add_extensions(request, all);
        sk_X509_EXTENSION_pop_free(all, X509_EXTENSION_free);
    }
    X509_REQ_set_pubkey(request, key);
    assert_true(X509_REQ_sign(request, key, EVP_sha256()) > 0);
    BIO *out = BIO_new(BIO_s_mem());
    char *text;
    PEM_write_bio_X509_REQ(out, request);
    long n = BIO_get_mem_data(out, &text);
    buf_append(pem, text, (size_t)n);
    BIO_free(out);
    X509_REQ_free(request);
}

static int issue(const char *signer, const char *usages, int seconds, const struct buf *pem,
                 struct buf *cert, struct error *err)
{
    buf_auto struct buf request = BUF_INIT, spec = BUF_INIT;
    base64_encode((struct str){pem->data, pem->len}, &request);
    mem_auto char *json =
        mem_printf("{\"spec\":{\"signerName\":\"kubernetes.io/%s\",\"usages\":[%s],"
                   "\"expirationSeconds\":%d,\"request\":\"%s\"}}",
                   signer, usages, seconds, request.data);
    assert_int_equal(json_parse(json, strlen(json), &spec, err), 0);
    struct object *o = object_new(ident_new(kind_csr, NULL, STR("csr")), doc_from_buf(&spec), NULL);
    int rc = issuer.base.issue(&issuer.base, world, o, cert, err);
    object_unref(o);
    return rc;
}

#define CLIENT  "kube-apiserver-client"
#define KUBELET "kube-apiserver-client-kubelet"
#define SERVING "kubelet-serving"
#define AUTH    "\"digital signature\",\"client auth\""
#define SERVE   "\"key encipherment\",\"server auth\""
#define NODE    "O=system:nodes/CN=system:node:n1"

static const struct {
    const char *signer, *usages, *subject, *names;
    const char *why; /* NULL: it is signed */
} table[] = {
    {CLIENT, AUTH, "O=devs/O=ops/CN=jane", NULL, NULL},
    {CLIENT, AUTH, "CN=jane", "DNS:x", NULL},
    {CLIENT, AUTH, "O=devs/O=system:masters/CN=jane", NULL, "system:masters is not allowed"},
    {CLIENT, AUTH, "CN=logship-node-client-0", NULL, "reserved for masters"},
    {CLIENT, SERVE, "CN=jane", NULL, "the usage \"server auth\" is not allowed"},
    {CLIENT, "\"digital signature\"", "CN=jane", NULL, "the usage \"client auth\" is required"},
    {CLIENT, AUTH, "CN=jane/CN=system:admin", NULL, "several common names"},
    {KUBELET, AUTH, NODE, NULL, NULL},
    {KUBELET, AUTH, NODE, "DNS:n1", "subjectAltNames are not allowed"},
    {KUBELET, AUTH, "O=devs/CN=system:node:n1", NULL, "organization is not system:nodes"},
    {KUBELET, AUTH, "O=devs/" NODE, NULL, "organization is not system:nodes"},
    {KUBELET, AUTH, "O=system:nodes/CN=n1", NULL, "does not begin with system:node:"},
    {SERVING, SERVE, NODE, "DNS:n1,IP:192.0.2.1", NULL},
    {SERVING, SERVE, NODE, NULL, "DNS or IP subjectAltName is required"},
    {SERVING, SERVE, NODE, "DNS:n1,email:a@b.c", "other than DNS names and IP addresses"},
    {SERVING, AUTH, NODE, "DNS:n1", "the usage \"client auth\" is not allowed"},
};

static void each_signer_signs_what_it_allows(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        buf_auto struct buf pem = BUF_INIT, cert = BUF_INIT;
        struct error err = {0};
        make_request(table[i].subject, table[i].names, &pem);
        int rc = issue(table[i].signer, table[i].usages, 3600, &pem, &cert, &err);
        bool good = table[i].why ? rc == E_INVALID && strstr(err.text, table[i].why) && !cert.len
                                 : rc == 0 && cert.len;
        if (!good) fail_msg("%s for %s: %d %s", table[i].signer, table[i].subject, rc, err.text);
    }
    assert_true(issuer.base.has_signer(&issuer.base, STR("kubernetes.io/kubelet-serving")));
    assert_false(issuer.base.has_signer(&issuer.base, STR("example.com/mine")));
}

static X509 *certificate(const struct buf *pem)
{
    BIO *in = BIO_new_mem_buf(pem->data, (int)pem->len);
    X509 *cert = PEM_read_bio_X509(in, NULL, NULL, NULL);
    BIO_free(in);
    assert_non_null(cert);
    return cert;
}

static int days_left(const X509 *cert, int *seconds)
{
    int days;
    assert_int_equal(ASN1_TIME_diff(&days, seconds, NULL, X509_get0_notAfter(cert)), 1);
    return days;
}

static void a_certificate_has_the_names_uses_and_time_that_were_asked_for(void **state)
{
    buf_auto struct buf pem = BUF_INIT, text = BUF_INIT, longest = BUF_INIT;
    struct error err = {0};
    int seconds;
    (void)state;
    make_request(NODE, "DNS:n1,IP:192.0.2.1", &pem);
    assert_int_equal(issue(SERVING, SERVE, 7200, &pem, &text, &err), 0);
    X509 *cert = certificate(&text);
    assert_int_equal(X509_verify(cert, X509_get0_pubkey(ca)), 1);
    assert_int_equal(EVP_PKEY_eq(X509_get0_pubkey(cert), key), 1);
    assert_int_equal(X509_check_host(cert, "n1", 2, 0, NULL), 1);
    assert_int_equal(X509_check_ip_asc(cert, "192.0.2.1", 0), 1);
    assert_int_equal(X509_check_ca(cert), 0);
    assert_int_equal(X509_get_extended_key_usage(cert), XKU_SSL_SERVER);
    assert_int_equal(X509_get_key_usage(cert), KU_DIGITAL_SIGNATURE | KU_KEY_ENCIPHERMENT);
    assert_int_equal(days_left(cert, &seconds), 0);
    assert_in_range(seconds, 7100, 7200);
    X509_free(cert);
    assert_int_equal(issue(SERVING, SERVE, 2000000000, &pem, &longest, &err), 0);
    cert = certificate(&longest);
    assert_in_range(days_left(cert, &seconds), 364, 365);
    X509_free(cert);
}

static void requests_that_prove_nothing_are_refused(void **state)
{
    buf_auto struct buf pem = BUF_INIT, locked = BUF_INIT;
    struct csr *csr = NULL;
    struct error err = {0};
    (void)state;
    make_request("CN=jane", NULL, &pem);
    /* A character of the signature, which fills the last lines. */
    char *end = strstr(pem.data, "\n-----END");
    end[-12] = end[-12] == 'A' ? 'B' : 'A';
    assert_int_equal(csr_read((struct str){pem.data, pem.len}, &csr, &err), E_INVALID);
    /* Nobody is asked for a password. */
    buf_puts(&locked, "-----BEGIN CERTIFICATE REQUEST-----\nProc-Type: 4,ENCRYPTED\n"
                      "DEK-Info: AES-128-CBC,00112233445566778899AABBCCDDEEFF\n\n"
                      "AAAAAAAAAAAAAAAAAAAAAA==\n-----END CERTIFICATE REQUEST-----\n");
    assert_int_equal(csr_read((struct str){locked.data, locked.len}, &csr, &err), E_INVALID);
    assert_int_equal(csr_read(STR(""), &csr, &err), E_INVALID);
    assert_null(csr);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_signer_signs_what_it_allows),
        cmocka_unit_test(a_certificate_has_the_names_uses_and_time_that_were_asked_for),
        cmocka_unit_test(requests_that_prove_nothing_are_refused),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
