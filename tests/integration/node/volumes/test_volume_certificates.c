/* Tests of trust bundles and pod certificates in projected volumes. */
#include "node/volumes/api_table.h"

#include "net/signer.h"
#include "net/tls/pki.h"
#include "proto/codec/base64.h"
#include "proto/record/record.h"

#include <time.h>

#define POD(source)                                                                                \
    "{\"spec\":{\"serviceAccountName\":\"robot\",\"containers\":[{\"name\":\"c\"}],\"volumes\":[{" \
    "\"name\":\"t\",\"projected\":{\"sources\":[" source "]}}]}}"
#define BUNDLES  "GET /apis/certificates.k8s.io/v1/clustertrustbundles?fieldSelector=*"
#define REQUESTS "/apis/certificates.k8s.io/v1/namespaces/shop/podcertificaterequests"
#define NO_ITEMS "{\"items\":[]}"

static char *list_of(struct record_field first, struct record_field second)
{
    struct buf json = BUF_INIT;
    record_write_json(&json, RECORD(FIELD_ARRAY("items", first, second)));
    return json.data;
}

#define BUNDLE(stage, pem)                                                                         \
    RECORD(FIELD_MAP("metadata", FIELD_MAP("labels", FIELD_TEXT("stage", stage))),                 \
           FIELD_MAP("spec", FIELD_TEXT("trustBundle", pem)))

static void forget_responses(void)
{
    api_cache_free(cache);
    cache = api_cache_new();
}

static void a_bundle_follows_its_objects_and_survives_errors(void **state)
{
    (void)state;
    buf_auto struct buf a = BUF_INIT, b = BUF_INIT;
    signer_put_ca(&a);
    signer_put_ca(&b);
    mem_auto char *before = list_of(BUNDLE("live", &a), BUNDLE("next", &b));
    mem_auto char *after = list_of(BUNDLE("old", &a), BUNDLE("live", &b));
    struct answer table[] = {{BUNDLES, 200, before}, {0}};
    struct fixture s;
    int64_t next;
    api_open(&s,
             POD("{\"clusterTrustBundle\":{\"signerName\":\"a.com/b\",\"optional\":true,\"path\":"
                 "\"ca\",\"labelSelector\":{\"matchLabels\":{\"stage\":\"live\"}}}}"),
             table);
    fixture_make(&s);
    expect_text(fixture_path(&s, "memory/volumes/t/ca"), a.data);
    buf_clear(&calls);
    assert_int_equal(volumes_refresh(&s.v, &next, &s.err), 0);
    assert_int_equal(calls.len, 0);
    assert_in_range(next, time(NULL) + 20, time(NULL) + 30);
    static const struct answer failures[] = {
        {BUNDLES, E_IO, NULL}, {BUNDLES, 404, "{}"}, {BUNDLES, 200, "{}"}};
    for (size_t i = 0; i < COUNT_OF(failures); i++) {
        table[0] = failures[i];
        forget_responses();
        assert_true(volumes_refresh(&s.v, &next, &s.err) < 0);
        assert_in_range(next, time(NULL) + 1, time(NULL) + 60);
        fixture_make(&s); /* The pod can still get a new sandbox. */
        expect_text(fixture_path(&s, "memory/volumes/t/ca"), a.data);
    }
    table[0] = (struct answer){BUNDLES, 200, after};
    fixture_make(&s); /* A pod that starts does not use the cached failure. */
    expect_text(fixture_path(&s, "memory/volumes/t/ca"), b.data);
    api_close(&s);
}

static void a_call_that_timed_out_is_not_repeated_at_once(void **state)
{
    (void)state;
    struct api_cache *c = api_cache_new();
    struct api_cached got = {.asked_ms = 0, .answered_ms = API_CACHE_MS, .rc = E_IO};
    buf_auto struct buf body = BUF_INIT;
    api_cache_keep(c, "/a", &got, STR(""));
    assert_true(api_cache_find(c, "/a", 2 * API_CACHE_MS - 1, &got, &body));
    assert_false(api_cache_find(c, "/a", 2 * API_CACHE_MS, &got, &body));
    api_cache_free(c);
}

static void a_missing_bundle_stops_the_pod_unless_it_is_optional(void **state)
{
    (void)state;
    static const struct answer table[] = {{BUNDLES, 200, NO_ITEMS}, {0}};
    struct fixture s;
    struct stat st;
    api_open(&s, POD("{\"clusterTrustBundle\":{\"name\":\"a.com:b:c\",\"path\":\"ca\"}}"), table);
    expect_failure(&s, "clustertrustbundle \"a.com:b:c\" not found");
    fixture_set(&s,
                POD("{\"clusterTrustBundle\":{\"name\":\"a\",\"optional\":true,\"path\":\"ca\"}}"),
                "[]");
    fixture_make(&s);
    assert_int_equal(stat(fixture_path(&s, "memory/volumes/t/ca"), &st), 0);
    assert_int_equal(st.st_size, 0);
    api_close(&s);
}

/* Returns a list with the issued request for the pending key, and sets `chain` to its certificate. */
static char *issue(struct fixture *s, struct buf *chain)
{
    buf_auto struct buf file = BUF_INIT, stub = BUF_INIT;
    assert_int_equal(
        files_read_all(fixture_path(s, "memory/certificates/t.0.pending"), &file, NULL), 0);
    assert_true(base64_decode(mp_str(mp_get(mp_read_buf(&file), "stub")), &stub));
    buf_clear(chain);
    signer_put_leaf(buf_str(&stub), "web.example", chain);
    struct record_field issued = RECORD(FIELD_TEXT("type", "Issued"), FIELD_TEXT("status", "True"));
    return list_of(RECORD(FIELD_MAP("status", FIELD_ARRAY("conditions", issued),
                                    FIELD_TEXT("certificateChain", chain),
                                    FIELD_TIME("beginRefreshAt", time(NULL) + 3600))),
                   FIELD_NONE);
}

static void make_due(struct fixture *s, int64_t since_s)
{
    buf_auto struct buf file = BUF_INIT, next = BUF_INIT;
    const char *path = fixture_path(s, "memory/certificates/t.0");
    assert_int_equal(files_read_all(path, &file, NULL), 0);
    record_write(
        &next, FIELD_EDIT(NULL, mp_read_buf(&file), FIELD_INT("refreshAt", time(NULL) - since_s)));
    assert_int_equal(files_replace(path, next.data, next.len, 0600, false, NULL), 0);
}

static void expect_pair(struct fixture *s, const struct buf *chain)
{
    buf_auto struct buf key = BUF_INIT;
    assert_int_equal(files_read_all(fixture_path(s, "memory/volumes/t/key"), &key, NULL), 0);
    assert_int_equal(pki_check_pair(buf_str(chain), buf_str(&key), NULL), 0);
    expect_text(fixture_path(s, "memory/volumes/t/chain"), chain->data);
    buf_puts(&key, chain->data);
    expect_text(fixture_path(s, "memory/volumes/t/both"), key.data);
}

#define DENIED                                                                                     \
    "{\"items\":[{\"status\":{\"conditions\":[{\"type\":\"Denied\",\"status\":\"True\","           \
    "\"reason\":\"No\",\"message\":\"not today\"}]}}]}"

static void a_certificate_is_requested_once_and_kept_until_its_successor_arrives(void **state)
{
    (void)state;
    struct answer table[] = {{"GET " REQUESTS "?*", 200, NO_ITEMS},
                             {"POST " REQUESTS, E_UNKNOWN, NULL},
                             {"GET /api/v1/*", 200, "{\"metadata\":{\"uid\":\"u\"}}"},
                             {0}};
    buf_auto struct buf first = BUF_INIT, second = BUF_INIT;
    struct fixture s;
    int64_t next;
    api_open(&s,
             POD("{\"podCertificate\":{\"signerName\":\"a.com/b\",\"keyType\":\"ED25519\","
                 "\"credentialBundlePath\":\"both\",\"keyPath\":\"key\",\"certificateChainPath\":"
                 "\"chain\",\"userAnnotations\":{\"a.com/c\":\"d\"}}}"),
             table);
    expect_failure(&s, "while creating PodCertificateRequest");
    mem_auto char *sent = mem_strdup(strstr(calls.data, "POST"));
    assert_non_null(strstr(sent, "\"unverifiedUserAnnotations\":{\"a.com/c\":\"d\"}"));
    buf_clear(&calls);
    table[1] = (struct answer){"POST " REQUESTS, 409, "{}"};
    expect_failure(&s, "waits for the signer a.com/b");
    assert_string_equal(strstr(calls.data, "POST"), sent);
    table[0].json = DENIED;
    expect_failure(&s, "was denied: reason=\"No\" message=\"not today\"");
    mem_auto char *issued = issue(&s, &first);
    table[0].json = issued;
    fixture_make(&s);
    buf_clear(&calls);
    assert_int_equal(volumes_refresh(&s.v, &next, &s.err), 0);
    assert_int_equal(calls.len, 0);
    assert_in_range(next, time(NULL) + 3500, time(NULL) + 3720);
    expect_pair(&s, &first);

    /* The masters now answer with the certificate of the earlier key, which must not be paired with the new one. */
    make_due(&s, 1);
    assert_int_equal(volumes_refresh(&s.v, &next, &s.err), 0);
    assert_in_range(next, time(NULL) + 1, time(NULL) + 10);
    make_due(&s, 700);
    assert_true(volumes_refresh(&s.v, &next, &s.err) < 0);
    assert_non_null(strstr(s.err.text, "refresh overdue: leaf certificate was not issued to"));
    expect_pair(&s, &first);
    mem_auto char *renewed = issue(&s, &second);
    table[0].json = renewed;
    assert_int_equal(volumes_refresh(&s.v, &next, &s.err), 0);
    expect_pair(&s, &second);
    api_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_bundle_follows_its_objects_and_survives_errors),
        cmocka_unit_test(a_call_that_timed_out_is_not_repeated_at_once),
        cmocka_unit_test(a_missing_bundle_stops_the_pod_unless_it_is_optional),
        cmocka_unit_test(a_certificate_is_requested_once_and_kept_until_its_successor_arrives),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
