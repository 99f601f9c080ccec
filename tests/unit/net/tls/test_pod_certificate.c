/* The checks of trust bundles, and of the keys and chains of pod certificates. */
#include "net/signer.h"

#include "base/mem.h"
#include "net/tls/pki.h"
#include "net/tls/pod_certificate.h"
#include "net/tls/trust_bundle.h"

#include <setjmp.h>
#include <stdarg.h>
#include <time.h>

#include <cmocka.h>

static void assert_refused(int rc, const struct error *err, const char *part)
{
    assert_int_equal(rc, E_INVALID);
    if (!strstr(err->text, part)) fail_msg("\"%s\" is not in \"%s\"", part, err->text);
}

static void a_bundle_holds_distinct_ca_certificates(void **state)
{
    (void)state;
    buf_auto struct buf a = BUF_INIT, b = BUF_INIT, key = BUF_INIT, stub = BUF_INIT,
                        leaf = BUF_INIT;
    struct error err = {0};
    signer_put_ca(&a);
    signer_put_ca(&b);
    assert_int_equal(pod_certificate_make_key(STR("ED25519"), &key, &stub, NULL), 0);
    signer_put_leaf(buf_str(&stub), "a.example", &leaf);
    const char *const rows[][2] = {
        {a.data, "duplicate trust anchor (indices [0 2])"},
        {key.data, "entry 2 has bad block type: PRIVATE KEY"},
        {leaf.data, "entry 2 does not have the CA bit set"},
        {"-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n",
         "entry 2 does not parse"},
        {"-----BEGIN CERTIFICATE-----\nA: b\n\nAAAA\n-----END CERTIFICATE-----\n", "block headers"},
        {"-----BEGIN CERTIFICATE-----\nAAAA\n", "entry 2 is not a valid PEM block"}};
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        mem_auto char *text = mem_printf("%s%s%s", a.data, b.data, rows[i][0]);
        assert_refused(trust_bundle_check(str_of(text), &err), &err, rows[i][1]);
    }
    assert_refused(trust_bundle_check(STR("text"), &err), &err, "at least one trust anchor");
}

/* Seeded mixtures of the same certificates, as different systems save them, always give the same file. */
static void merging_ignores_order_repetition_and_form(void **state)
{
    (void)state;
    enum { ANCHORS = 4, ROUNDS = 50 };
    struct buf anchors[ANCHORS] = {0};
    buf_auto struct buf first = BUF_INIT;
    unsigned seed = 1;
    for (unsigned i = 0; i < ANCHORS; i++) signer_put_ca(&anchors[i]);
    for (unsigned round = 0; round < ROUNDS; round++) {
        buf_auto struct buf one = BUF_INIT, other = BUF_INIT, merged = BUF_INIT;
        buf_puts(&one, rand_r(&seed) % 2 ? "\xef\xbb\xbf" : "# A comment.\n");
        for (unsigned i = 0, start = (unsigned)rand_r(&seed); i < ANCHORS + round % 3; i++) {
            struct buf *to = rand_r(&seed) % 2 ? &one : &other;
            bool is_windows = rand_r(&seed) % 2;
            for (const char *p = anchors[(start + i) % ANCHORS].data; *p; p++) {
                if (*p == '\n' && is_windows) buf_putc(to, '\r');
                buf_putc(to, *p);
            }
        }
        const struct str pems[] = {buf_str(&one), buf_str(&other)};
        assert_int_equal(trust_bundle_merge(pems, 2, &merged, NULL), 0);
        if (!round) buf_append(&first, merged.data, merged.len);
        assert_string_equal(merged.data, first.data);
    }
    assert_int_equal(trust_bundle_check(buf_str(&first), NULL), 0);
    for (unsigned i = 0; i < ANCHORS; i++) {
        assert_non_null(strstr(first.data, anchors[i].data));
        buf_free(&anchors[i]);
    }
}

static void a_key_fits_its_stub_and_only_its_own_certificate(void **state)
{
    (void)state;
    static const char *const types[] = {"ED25519", "ECDSAP256", "ECDSAP384", "ECDSAP521",
                                        "RSA3072"};
    buf_auto struct buf earlier = BUF_INIT;
    struct certificate_validity validity;
    struct error err = {0};
    signer_put_ca(&earlier);
    for (size_t i = 0; i < COUNT_OF(types); i++) {
        buf_auto struct buf key = BUF_INIT, stub = BUF_INIT, chain = BUF_INIT;
        assert_int_equal(pod_certificate_make_key(str_of(types[i]), &key, &stub, NULL), 0);
        assert_int_equal(pod_certificate_check_stub(buf_str(&stub), NULL), 0);
        assert_refused(
            pod_certificate_check_chain(buf_str(&earlier), buf_str(&stub), &validity, &err), &err,
            "not issued to the requested public key");
        signer_put_leaf(buf_str(&stub), "a.example", &chain);
        assert_int_equal(pki_check_pair(buf_str(&chain), buf_str(&key), NULL), 0);
        buf_puts(&chain, earlier.data);
        assert_int_equal(
            pod_certificate_check_chain(buf_str(&chain), buf_str(&stub), &validity, NULL), 0);
        assert_in_range(validity.not_after_s, time(NULL) + 86000, time(NULL) + 86400);
        buf_puts(&chain, key.data);
        assert_refused(
            pod_certificate_check_chain(buf_str(&chain), buf_str(&stub), &validity, &err), &err,
            "entirely of CERTIFICATE");
        stub.data[stub.len - 2] ^= 1;
        assert_refused(pod_certificate_check_stub(buf_str(&stub), &err), &err, "invalid signature");
    }
}

static void weak_keys_and_ambiguous_names_are_refused(void **state)
{
    (void)state;
    buf_auto struct buf key = BUF_INIT, stub = BUF_INIT, chain = BUF_INIT;
    struct certificate_validity validity;
    struct error err = {0};
    assert_int_equal(pod_certificate_make_key(STR("ED25519"), &key, &stub, NULL), 0);
    signer_put_leaf(buf_str(&stub), "a..example", &chain);
    assert_refused(pod_certificate_check_chain(buf_str(&chain), buf_str(&stub), &validity, &err),
                   &err, "should not contain '..'");
    EVP_PKEY *weak = EVP_EC_gen("P-224");
    X509_REQ *request = X509_REQ_new();
    unsigned char *der = NULL;
    X509_REQ_set_pubkey(request, weak);
    X509_REQ_sign(request, weak, EVP_sha256());
    int size = i2d_X509_REQ(request, &der);
    assert_refused(pod_certificate_check_stub((struct str){(char *)der, (size_t)size}, &err), &err,
                   "the key must be");
    OPENSSL_free(der);
    X509_REQ_free(request);
    EVP_PKEY_free(weak);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_bundle_holds_distinct_ca_certificates),
        cmocka_unit_test(merging_ignores_order_repetition_and_form),
        cmocka_unit_test(a_key_fits_its_stub_and_only_its_own_certificate),
        cmocka_unit_test(weak_keys_and_ambiguous_names_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
