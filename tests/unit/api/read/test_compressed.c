/* Large answers are compressed for clients that accept gzip. */
#include "api/encoding/gzip.h"
#include "api/local_http.h"

#define ZLIB_CONST
#include <zlib.h>

#define GZIP "Accept-Encoding: gzip\r\n"

static void create_large(struct local_cluster *c, unsigned number, size_t bytes)
{
    buf_auto struct buf body = BUF_INIT;
    buf_printf(&body, "{\"metadata\":{\"name\":\"c%u\"},\"data\":{\"k\":\"", number);
    for (uint64_t n = number; body.len < bytes; n = n * 6364136223846793005u + 1)
        buf_put_uint(&body, n >> 40);
    buf_puts(&body, "\"}}");
    request(c, "POST", CONFIGMAPS, body.data);
    assert_int_equal(last_response->status, 201);
}

/* Asks with and without gzip. Both must have the same content. */
static bool is_compressed(struct local_cluster *c, const char *target, const char *headers)
{
    buf_auto struct buf plain = BUF_INIT;
    request_with(c, "GET", target, headers, (struct str){0});
    assert_int_equal(last_response->status, 200);
    buf_append(&plain, last_response->body.data, last_response->body.len);
    mem_auto char *both = mem_printf("%s" GZIP, headers);
    request_with(c, "GET", target, both, (struct str){0});
    struct str got = buf_str(&last_response->body);
    if (str_eq(got, buf_str(&plain))) return false;
    mem_auto unsigned char *unpacked = mem_alloc(plain.len + 1);
    z_stream z = {.next_in = (const unsigned char *)got.p,
                  .avail_in = (unsigned)got.n,
                  .next_out = unpacked,
                  .avail_out = (unsigned)plain.len + 1};
    assert_int_equal(inflateInit2(&z, MAX_WBITS + 16), Z_OK);
    assert_int_equal(inflate(&z, Z_FINISH), Z_STREAM_END);
    inflateEnd(&z);
    assert_int_equal(z.avail_in, 0);
    assert_true(str_eq((struct str){(const char *)unpacked, z.total_out}, buf_str(&plain)));
    assert_true(got.n < plain.len);
    return true;
}

static void only_large_answers_are_compressed(void **state)
{
    struct local_cluster *c = *state;
    create_large(c, 1, GZIP_ABOVE / 2);
    create_large(c, 2, GZIP_ABOVE / 4);
    assert_false(is_compressed(c, CONFIGMAPS, ""));
    create_large(c, 3, GZIP_ABOVE + 1);
    assert_true(is_compressed(c, CONFIGMAPS, ""));
    assert_true(is_compressed(c, CONFIGMAPS "/c3", ""));
    assert_false(is_compressed(c, CONFIGMAPS "/c1", ""));
    assert_false(is_compressed(c, CONFIGMAPS "?watch=true&timeoutSeconds=1", ""));
}

static void lists_are_compressed_in_every_form(void **state)
{
    struct local_cluster *c = *state;
    for (unsigned i = 0; i < 12; i++) create_large(c, i, 50000);
    assert_true(is_compressed(c, CONFIGMAPS, ""));
    assert_true(is_compressed(c, CONFIGMAPS "?pretty=true", ""));
    assert_true(is_compressed(c, CONFIGMAPS, "Accept: application/yaml\r\n"));
    assert_true(is_compressed(c, CONFIGMAPS, "Accept: application/vnd.kubernetes.protobuf\r\n"));
}

static void openapi_documents_are_compressed(void **state)
{
    assert_true(is_compressed(*state, "/openapi/v3/api/v1", ""));
}

static void a_client_may_leave_a_compressed_answer(void **state)
{
    struct local_cluster *c = *state;
    for (unsigned i = 0; i < 8; i++) create_large(c, i, 500000);
    static const char *const targets[] = {CONFIGMAPS, "/openapi/v2"};
    for (size_t i = 0; i < 2; i++) {
        struct response *a = request_begin(c, "GET", targets[i], GZIP, (struct str){0});
        while (!a->body.len && !a->done) uv_run(&c->loop, UV_RUN_ONCE);
        assert_int_equal(a->status, 200);
        response_free(c, a);
    }
    assert_true(is_compressed(c, CONFIGMAPS "/c0", ""));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, local_setup, local_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_large_answers_are_compressed),
        TEST(lists_are_compressed_in_every_form),
        TEST(openapi_documents_are_compressed),
        TEST(a_client_may_leave_a_compressed_answer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
