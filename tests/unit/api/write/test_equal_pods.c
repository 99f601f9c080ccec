/* What was made of a request is used again only for one that differs in the pod's name. */
#include "api/write/equal_pods.h"

#include "base/mem.h"
#include "proto/codec/json.h"
#include "proto/object/edit.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static struct pod_request request_of(const char *body)
{
    return (struct pod_request){STR("/api/v1/namespaces/default/pods"), STR("kubectl"),
                                str_of(body), istr_of("anna"), 1000};
}

/* Whether `second` is answered with what was made of `first`, whose name is NULL if it is generated. */
static bool is_equal(const char *first, const char *name, const struct pod_request *second,
                     struct object_parts *out)
{
    struct equal_pods *e = equal_pods_new();
    struct pod_request known = request_of(first);
    struct object_parts made = {.name = str_of(name), .body = doc_empty()};
    equal_pods_keep(e, &known, &made);
    doc_unref(made.body);
    bool found = equal_pods_find(e, second, out);
    equal_pods_free(e);
    return found;
}

static bool is_equal_text(const char *first, const char *name, const char *second)
{
    struct pod_request r = request_of(second);
    struct object_parts parts = {0};
    bool found = is_equal(first, name, &r, &parts);
    doc_unref(parts.body);
    return found;
}

static void only_the_name_may_differ(void **state)
{
    (void)state;
    const char *a = "{\"metadata\":{\"name\": \"a\"},\"spec\":{\"hostname\":\"h\"}}";
    assert_true(is_equal_text(a, "a", a));
    assert_true(is_equal_text(
        a, "a", "{\"metadata\":{\"name\": \"b.c-1\"},\"spec\":{\"hostname\":\"h\"}}"));
    assert_false(
        is_equal_text(a, "a", "{\"metadata\":{\"name\": \"a\"},\"spec\":{\"hostname\":\"i\"}}"));
    assert_false(
        is_equal_text(a, "a", "{\"metadata\":{\"name\": \"\"},\"spec\":{\"hostname\":\"h\"}}"));
    assert_false(
        is_equal_text(a, "a", "{\"metadata\":{\"name\": \"B\"},\"spec\":{\"hostname\":\"h\"}}"));
    assert_false(is_equal_text(a, "a",
                               "{\"metadata\":{\"name\": \"b\",\"labels\":{\"x\":\"y\"}},"
                               "\"spec\":{\"hostname\":\"h\"}}"));
    assert_false(is_equal_text(a, "a", "{\"metadata\":"));
    const char *generated = "{\"metadata\":{\"generateName\":\"a-\"}}";
    assert_true(is_equal_text(generated, NULL, generated));
    assert_false(is_equal_text(generated, NULL, "{\"metadata\":{\"generateName\":\"b-\"}}"));
}

static void whatever_else_matters_is_compared(void **state)
{
    (void)state;
    const char *body = "{\"metadata\":{\"name\":\"a\"}}";
    struct object_parts parts;
    struct pod_request others[] = {request_of(body), request_of(body), request_of(body),
                                   request_of(body)};
    others[0].target = STR("/api/v1/namespaces/other/pods");
    others[1].manager = STR("curl");
    others[2].user = istr_of("ben");
    others[3].now_s++;
    for (unsigned i = 0; i < 4; i++) assert_false(is_equal(body, "a", &others[i], &parts));
}

static unsigned draw(uint64_t *seed, unsigned below)
{
    *seed = *seed * 6364136223846793005ULL + 1442695040888963407ULL;
    return (unsigned)((*seed >> 33) % below);
}

/* Few texts, so that the name often stands elsewhere too, also in other spellings. */
static const char *draw_text(uint64_t *seed)
{
    static const char *const texts[] = {"a", "b", "\\u0061", "a\\\"name\\\":\\\"b", "\\\"a", "c.d"};
    return texts[draw(seed, sizeof texts / sizeof *texts)];
}

static void draw_pod(uint64_t *seed, struct buf *out)
{
    static const char *const forms[] = {
        "{\"metadata\":{\"name\":\"%s\",\"labels\":{\"name\":\"%s\"}}}",
        "{\"metadata\":{\"labels\":{\"name\" : \"%s\"},\"name\":\n\"%s\"}}",
        "{\"spec\":{\"containers\":[{\"name\":\"%s\"}]},\"metadata\":{\"name\":\"%s\"}}",
        "{\"metadata\":{\"name\":\"%s\"},\"spec\":{\"containers\":[{\"name\":\"%s\"}]}}",
        "{\"metadata\":{\"name\":\"%s\",\"name\":\"%s\"}}",
    };
    const char *first = draw_text(seed), *second = draw_text(seed);
    char text[256];
    snprintf(text, sizeof text, forms[draw(seed, sizeof forms / sizeof *forms)], first, second);
    buf_clear(out);
    buf_puts(out, text);
}

/* The document without the pod's name. */
static struct str read_pod(const struct buf *json, struct buf *whole, struct buf *rest)
{
    struct error err = {0};
    buf_clear(whole);
    buf_clear(rest);
    assert_int_equal(json_parse(json->data, json->len, whole, &err), 0);
    struct mp doc = mp_read(whole->data, whole->len);
    edit_put(rest, doc, "metadata.name", (struct str){0});
    return mp_str(mp_path(doc, "metadata.name"));
}

static void random_pods_are_equal_only_when_they_are(void **state)
{
    (void)state;
    buf_auto struct buf a = BUF_INIT, b = BUF_INIT, whole_a = BUF_INIT, whole_b = BUF_INIT,
                        rest_a = BUF_INIT, rest_b = BUF_INIT;
    uint64_t seed = 1;
    unsigned found = 0;
    for (unsigned i = 0; i < 60000; i++) {
        draw_pod(&seed, &a);
        draw_pod(&seed, &b);
        struct str name_a = read_pod(&a, &whole_a, &rest_a),
                   name_b = read_pod(&b, &whole_b, &rest_b);
        mem_auto char *name = mem_strndup(name_a.p, name_a.n);
        struct pod_request r = request_of(b.data);
        struct object_parts parts = {0};
        if (!is_equal(a.data, name, &r, &parts)) continue;
        found++;
        doc_unref(parts.body);
        assert_int_equal(rest_a.len, rest_b.len);
        assert_memory_equal(rest_a.data, rest_b.data, rest_a.len);
        assert_true(str_eq(parts.name, name_b));
    }
    assert_in_range(found, 100, 1000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_name_may_differ),
        cmocka_unit_test(whatever_else_matters_is_compared),
        cmocka_unit_test(random_pods_are_equal_only_when_they_are),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
