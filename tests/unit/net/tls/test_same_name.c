/* Servers whose certificate has the subject of its authority and names no key id, as Knative makes them. */
#include "net/fixture.h"

#include "net/tls/pki_internal.h"
#include "net/tls/tls_internal.h"

#include <openssl/err.h>
#include <openssl/pem.h>

#define HOST "hook.sea.svc"

struct identity {
    EVP_PKEY *key;
    X509 *cert;
};

/* How a certificate differs from a good one. */
struct flaws {
    const char *subject;
    bool expired, sha1;
    struct pki_extension extension;
};

static struct identity issue(const struct identity *by, struct pki_extension role, struct flaws f)
{
    struct identity id = {.key = EVP_EC_gen("P-256")};
    X509_NAME *name = pki_name_new(f.subject ? f.subject : HOST, NULL);
    id.cert = pki_cert_new(id.key, 1);
    assert_true(X509_set_subject_name(id.cert, name));
    assert_true(X509_set_issuer_name(id.cert, by ? X509_get_subject_name(by->cert) : name));
    if (f.extension.nid != role.nid) assert_true(pki_add_extensions(id.cert, id.cert, &role, 1));
    if (f.extension.nid) assert_true(pki_add_extensions(id.cert, id.cert, &f.extension, 1));
    if (f.expired) X509_gmtime_adj(X509_getm_notAfter(id.cert), -10);
    assert_true(X509_sign(id.cert, by ? by->key : id.key, f.sha1 ? EVP_sha1() : EVP_sha256()));
    X509_NAME_free(name);
    return id;
}

static struct identity authority(struct flaws f)
{
    return issue(NULL, (struct pki_extension){NID_basic_constraints, "critical,CA:TRUE"}, f);
}

static struct identity server_of(const struct identity *by, struct flaws f)
{
    return issue(by, (struct pki_extension){NID_subject_alt_name, "DNS:" HOST}, f);
}

static void identity_free(struct identity *id)
{
    X509_free(id->cert);
    EVP_PKEY_free(id->key);
}
#define identity_auto __attribute__((cleanup(identity_free))) struct identity

static struct tls_config *trusting(const struct identity *bundle, size_t count)
{
    struct tls_config *tls = NULL;
    BIO *pem = BIO_new(BIO_s_mem());
    char *text;
    for (size_t i = 0; i < count; i++) assert_true(PEM_write_bio_X509(pem, bundle[i].cert));
    size_t n = (size_t)BIO_get_mem_data(pem, &text);
    assert_int_equal(tls_config_from_texts(&tls, &(struct tls_client_texts){.ca = {text, n}}, NULL),
                     0);
    BIO_free(pem);
    return tls;
}

/* Shakes hands in memory, and returns what the client thinks of the server's certificate. */
static long verdict(const struct identity *server, const struct identity *bundle, size_t count)
{
    struct tls_config *tls = trusting(bundle, count);
    SSL_CTX *ctx = tls_context();
    SSL_CTX_set_security_level(ctx, 0); /* else it would not show a weak certificate */
    assert_true(SSL_CTX_use_cert_and_key(ctx, server->cert, server->key, NULL, 1));
    SSL *near = tls_new_session(tls, false), *far = SSL_new(ctx);
    BIO *one, *two;
    assert_true(BIO_new_bio_pair(&one, 0, &two, 0) && SSL_set1_host(near, HOST));
    SSL_set_bio(near, one, one);
    SSL_set_bio(far, two, two);
    SSL_do_handshake(near);
    SSL_accept(far);
    bool connected = SSL_do_handshake(near) == 1;
    long result = SSL_get_verify_result(near);
    assert_int_equal(connected, result == X509_V_OK);
    if (connected) assert_int_equal(ERR_peek_error(), 0);
    ERR_clear_error();
    SSL_free(near), SSL_free(far), SSL_CTX_free(ctx), tls_config_free(tls);
    return result;
}

static long verdict_with(struct flaws of_authority, struct flaws of_server)
{
    identity_auto ca = authority(of_authority);
    identity_auto server = server_of(&ca, of_server);
    return verdict(&server, &ca, 1);
}

static const struct flaws none;

static struct flaws extension(int nid, const char *value)
{
    return (struct flaws){.extension = {nid, value}};
}

static void the_signature_of_the_authority_counts(void **state)
{
    (void)state;
    assert_int_equal(verdict_with(none, none), X509_V_OK);
    assert_int_equal(verdict_with(extension(NID_name_constraints, "permitted;DNS:sea.svc"), none),
                     X509_V_OK);
}

static void each_authority_of_a_bundle_is_tried(void **state)
{
    (void)state;
    struct identity bundle[] = {authority(none), authority(none)};
    for (size_t i = 0; i < 2; i++) {
        identity_auto same = server_of(&bundle[i], none);
        identity_auto other = server_of(&bundle[i], (struct flaws){.subject = "other"});
        assert_int_equal(verdict(&same, bundle, 2), X509_V_OK);
        assert_int_equal(verdict(&other, bundle, 2), X509_V_OK);
    }
    identity_free(&bundle[0]), identity_free(&bundle[1]);
}

static void another_key_under_the_same_name_is_refused(void **state)
{
    (void)state;
    identity_auto ca = authority(none);
    identity_auto stranger = authority(none);
    identity_auto same = server_of(&stranger, none);
    identity_auto other = server_of(&stranger, (struct flaws){.subject = "other"});
    identity_auto alone = server_of(NULL, none);
    assert_int_equal(verdict(&same, &ca, 1), X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT);
    assert_int_equal(verdict(&other, &ca, 1), X509_V_ERR_CERT_SIGNATURE_FAILURE);
    assert_int_equal(verdict(&alone, &ca, 1), X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT);
    assert_int_equal(verdict(&alone, &alone, 1), X509_V_OK);
}

static void the_certificate_of_the_server_is_still_checked(void **state)
{
    (void)state;
    assert_int_equal(verdict_with(none, (struct flaws){.expired = true}),
                     X509_V_ERR_CERT_HAS_EXPIRED);
    assert_int_equal(verdict_with(none, extension(NID_subject_alt_name, "DNS:other.sea.svc")),
                     X509_V_ERR_HOSTNAME_MISMATCH);
    assert_int_equal(verdict_with(none, extension(NID_ext_key_usage, "clientAuth")),
                     X509_V_ERR_INVALID_PURPOSE);
    assert_int_equal(verdict_with(none, (struct flaws){.sha1 = true}), X509_V_ERR_CA_MD_TOO_WEAK);
}

static void the_authority_is_still_checked(void **state)
{
    (void)state;
    assert_int_equal(verdict_with((struct flaws){.expired = true}, none),
                     X509_V_ERR_CERT_HAS_EXPIRED);
    assert_int_equal(verdict_with(extension(NID_basic_constraints, "CA:FALSE"), none),
                     X509_V_ERR_INVALID_CA);
    assert_int_equal(verdict_with(extension(NID_key_usage, "digitalSignature"), none),
                     X509_V_ERR_INVALID_CA);
    assert_int_equal(verdict_with(extension(NID_ext_key_usage, "clientAuth"), none),
                     X509_V_ERR_INVALID_CA);
    assert_int_equal(verdict_with(extension(NID_name_constraints, "permitted;DNS:land.svc"), none),
                     X509_V_ERR_PERMITTED_VIOLATION);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_signature_of_the_authority_counts),
        cmocka_unit_test(each_authority_of_a_bundle_is_tried),
        cmocka_unit_test(another_key_under_the_same_name_is_refused),
        cmocka_unit_test(the_certificate_of_the_server_is_still_checked),
        cmocka_unit_test(the_authority_is_still_checked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
