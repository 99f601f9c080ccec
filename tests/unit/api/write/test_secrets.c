/* Secrets are encrypted everywhere but at the edge. */
#include "api/encoding/seal.h"
#include "api/local_http.h"

#define SECRETS "/api/v1/namespaces/default/secrets"
#define APPLIED "kubectl.kubernetes.io/last-applied-configuration"

static struct object *inside(struct local_cluster *c, const char *name)
{
    return world_get(c->world, kind_secret, istr_of("default"), str_of(name));
}

static void secrets_are_stored_encrypted(void **state)
{
    struct local_cluster *c = *state;
    struct mp doc =
        request(c, "POST", SECRETS,
                "{\"metadata\":{\"name\":\"s\",\"annotations\":{\"" APPLIED
                "\":\"copy of hunter2\",\"other\":\"x\"}},\"stringData\":{\"pw\":\"hunter2\"},"
                "\"data\":{\"raw\":\"AAEC\",\"pw\":\"b2xk\"}}");
    assert_int_equal(last_response->status, 201);
    assert_text(doc, "data.pw", "aHVudGVyMg==");
    assert_text(doc, "data.raw", "AAEC");
    assert_true(mp_is(mp_get(mp_path(doc, "metadata.annotations"), APPLIED), "copy of hunter2"));
    assert_int_equal(mp_get(doc, "stringData").type, MP_END);
    const struct doc *body = inside(c, "s")->body;
    assert_int_equal(doc_path(body, "data").type, MP_END);
    assert_int_equal(doc_path(body, "sealed").type, MP_BIN);
    assert_null(memmem(body->own, body->len, "hunter2", 7));
    assert_null(memmem(body->own, body->len, "aHVudGVyMg", 10));
    for (size_t i = 0; i < c->entry_count; i++) {
        assert_null(memmem(c->entries[i].bytes.data, c->entries[i].bytes.len, "hunter2", 7));
        assert_null(memmem(c->entries[i].bytes.data, c->entries[i].bytes.len, "aHVudGVyMg", 10));
    }
}

static void secrets_are_decrypted_for_every_kind_of_read(void **state)
{
    struct local_cluster *c = *state;
    request(c, "POST", SECRETS, "{\"metadata\":{\"name\":\"s\"},\"stringData\":{\"pw\":\"x\"}}");
    assert_text(request(c, "GET", SECRETS "/s", NULL), "data.pw", "eA==");
    struct mp doc = request(c, "GET", SECRETS, NULL);
    assert_text(mp_at(mp_get(doc, "items"), 0), "data.pw", "eA==");
    struct response *w = watch_open(c, SECRETS "?watch=true");
    watch_wait(c, w, 1);
    assert_text(watch_event(w, 0), "object.data.pw", "eA==");
    response_free(c, w);
    doc = request_with(c, "GET", SECRETS,
                       "Accept: application/json;as=Table;v=v1;g=meta.k8s.io\r\n", (struct str){0});
    struct mp cells = mp_get(mp_at(mp_get(doc, "rows"), 0), "cells");
    assert_int_equal(mp_i64(mp_at(cells, 2), -1), 1); /* the number of keys */
}

static void a_patch_changes_the_encrypted_data(void **state)
{
    struct local_cluster *c = *state;
    request(c, "POST", SECRETS,
            "{\"metadata\":{\"name\":\"s\"},\"stringData\":{\"a\":\"1\",\"b\":\"2\"}}");
    struct mp doc = request_patch(c, "merge-patch", SECRETS "/s", "{\"stringData\":{\"a\":\"3\"}}");
    assert_int_equal(last_response->status, 200);
    assert_text(doc, "data.a", "Mw==");
    assert_text(doc, "data.b", "Mg==");
    assert_text(doc, "metadata.resourceVersion", "3");
    doc = request_patch(c, "merge-patch", SECRETS "/s", "{\"data\":{\"a\":\"Mw==\"}}");
    assert_text(doc, "metadata.resourceVersion", "3"); /* nothing changed */
    doc = request_patch(c, "merge-patch", SECRETS "/s", "{\"data\":null}");
    assert_int_equal(mp_get(doc, "data").type, MP_END);
}

static void a_new_label_keeps_the_ciphertext(void **state)
{
    struct local_cluster *c = *state;
    request(c, "POST", SECRETS, "{\"metadata\":{\"name\":\"s\"},\"stringData\":{\"a\":\"1\"}}");
    struct str before = mp_str(doc_path(inside(c, "s")->body, "sealed"));
    mem_auto char *copy = mem_copy(before.p, before.n);
    request_patch(c, "merge-patch", SECRETS "/s", "{\"metadata\":{\"labels\":{\"l\":\"1\"}}}");
    struct str after = mp_str(doc_path(inside(c, "s")->body, "sealed"));
    assert_int_equal(after.n, before.n);
    assert_memory_equal(after.p, copy, after.n);
}

static void immutable_secrets_cannot_change(void **state)
{
    struct local_cluster *c = *state;
    request(c, "POST", SECRETS,
            "{\"metadata\":{\"name\":\"s\"},\"immutable\":true,\"stringData\":{\"a\":\"1\"}}");
    request_patch(c, "merge-patch", SECRETS "/s", "{\"stringData\":{\"a\":\"2\"}}");
    assert_int_equal(last_response->status, 422);
    request_patch(c, "merge-patch", SECRETS "/s", "{\"metadata\":{\"labels\":{\"l\":\"1\"}}}");
    assert_int_equal(last_response->status, 200);
}

static void assert_refused_for_key(struct local_cluster *c, const char *method, const char *path,
                                   const char *body)
{
    struct mp doc = request(c, method, path, body);
    struct str message = mp_str(mp_get(doc, "message"));
    assert_int_equal(last_response->status, 500);
    assert_non_null(memmem(message.p, message.n, "--seal-key", 10));
}

/* The server's key is changed under it, as if its master had been started with another file. */
static void with_another_key_a_secret_is_an_error_and_never_changes(void **state)
{
    struct local_cluster *c = *state;
    request(c, "POST", SECRETS, "{\"metadata\":{\"name\":\"s\"},\"stringData\":{\"a\":\"1\"}}");
    c->seal_key.keys[0][0] ^= 1;
    assert_refused_for_key(c, "GET", SECRETS "/s", NULL);
    assert_refused_for_key(c, "GET", SECRETS, NULL);
    assert_refused_for_key(c, "GET", SECRETS "?resourceVersion=2&resourceVersionMatch=Exact", NULL);
    assert_refused_for_key(c, "PUT", SECRETS "/s",
                           "{\"metadata\":{\"name\":\"s\"},\"stringData\":{\"a\":\"2\"}}");
    request_patch(c, "merge-patch", SECRETS "/s", "{\"metadata\":{\"annotations\":{\"l\":\"1\"}}}");
    assert_int_equal(last_response->status, 500);
    struct response *w = watch_open(c, SECRETS "?watch=true");
    watch_wait(c, w, 1);
    assert_text(watch_event(w, 0), "type", "ERROR");
    response_free(c, w);
    w = watch_open(c, SECRETS "?watch=true&resourceVersion=1");
    watch_wait(c, w, 1);
    assert_text(watch_event(w, 0), "type", "ERROR");
    response_free(c, w);
    c->seal_key.keys[0][0] ^= 1;
    struct mp doc = request(c, "GET", SECRETS "/s", NULL);
    assert_text(doc, "data.a", "MQ==");
    assert_text(doc, "metadata.resourceVersion", "2");
}

static void one_with_a_foreign_key_can_be_deleted(void **state)
{
    struct local_cluster *c = *state;
    request(c, "POST", SECRETS, "{\"metadata\":{\"name\":\"s\"},\"stringData\":{\"a\":\"1\"}}");
    c->seal_key.keys[0][0] ^= 1;
    request(c, "DELETE", SECRETS "/s", NULL);
    assert_int_equal(last_response->status, 200);
    request(c, "GET", SECRETS, NULL);
    assert_int_equal(last_response->status, 200);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, local_setup, local_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(secrets_are_stored_encrypted),
        TEST(secrets_are_decrypted_for_every_kind_of_read),
        TEST(a_patch_changes_the_encrypted_data),
        TEST(a_new_label_keeps_the_ciphertext),
        TEST(immutable_secrets_cannot_change),
        TEST(with_another_key_a_secret_is_an_error_and_never_changes),
        TEST(one_with_a_foreign_key_can_be_deleted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
