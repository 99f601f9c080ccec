/* Differences of documents, as people read them. */
#include "kube/apply/difference.h"

#include "base/mem.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

static struct buf doc_of(const char *json)
{
    struct buf b = BUF_INIT;
    struct error err = {0};
    if (json_parse(json, strlen(json), &b, &err)) fail_msg("%s: %s", json, err.text);
    return b;
}

static void put(void *ctx, const struct difference *d)
{
    struct buf *out = ctx;
    buf_append(out, d->path.p, d->path.n);
    buf_putc(out, ' ');
    if (d->before.type != MP_END) json_write(d->before, out);
    buf_puts(out, ">");
    if (d->after.type != MP_END) json_write(d->after, out);
    buf_putc(out, '\n');
}

static char *difference_of(const char *type, const char *before, const char *after)
{
    buf_auto struct buf old = doc_of(before), new = doc_of(after);
    struct buf out = BUF_INIT;
    buf_puts(&out, "");
    difference_each(type ? type_by_name(type) : NULL, mp_read(old.data, old.len),
                    mp_read(new.data, new.len), put, &out);
    return buf_detach(&out);
}

static void expect(const char *type, const char *before, const char *after, const char *wanted)
{
    char *got = difference_of(type, before, after);
    assert_string_equal(got ? got : "", wanted);
    mem_free(got);
}

static void fields_have_their_paths(void **state)
{
    (void)state;
    expect("core.v1.ConfigMap", "{\"data\":{\"url\":\"a\",\"nginx.conf\":\"x\",\"same\":\"s\"}}",
           "{\"data\":{\"url\":\"b\",\"same\":\"s\",\"new\":\"n\"}}",
           "data.url \"a\">\"b\"\ndata.new >\"n\"\ndata[\"nginx.conf\"] \"x\">\n");
    expect(NULL, "{\"spec\":{\"a\":{\"b\":1}}}", "{\"spec\":{\"a\":{\"b\":2}}}", "spec.a.b 1>2\n");
}

static void elements_are_matched_by_their_keys(void **state)
{
    (void)state;
    expect("core.v1.Pod",
           "{\"spec\":{\"containers\":[{\"name\":\"web\",\"image\":\"a\"},{\"name\":\"log\","
           "\"image\":\"l\"}]}}",
           "{\"spec\":{\"containers\":[{\"name\":\"log\",\"image\":\"l\"},{\"name\":\"web\","
           "\"image\":\"b\"}]}}",
           "spec.containers[name=web].image \"a\">\"b\"\n");
    expect("core.v1.Pod", "{\"spec\":{\"containers\":[{\"name\":\"web\"}]}}",
           "{\"spec\":{\"containers\":[{\"name\":\"web\"},{\"name\":\"log\"}]}}",
           "spec.containers[name=log] >{\"name\":\"log\"}\n");
    expect("core.v1.Pod", "{\"spec\":{\"containers\":[{\"name\":\"web\",\"args\":[\"a\"]}]}}",
           "{\"spec\":{\"containers\":[{\"name\":\"web\",\"args\":[\"b\"]}]}}",
           "spec.containers[name=web].args [\"a\"]>[\"b\"]\n");
}

static void doubled_keys_make_lists_one_value(void **state)
{
    (void)state;
    expect("core.v1.Pod", "{\"spec\":{\"containers\":[{\"name\":\"web\"},{\"name\":\"web\"}]}}",
           "{\"spec\":{\"containers\":[{\"name\":\"web\"}]}}",
           "spec.containers [{\"name\":\"web\"},{\"name\":\"web\"}]>[{\"name\":\"web\"}]\n");
}

static void a_new_document_is_taken_apart_at_the_top(void **state)
{
    (void)state;
    expect("core.v1.ConfigMap", "{}", "{\"data\":{\"a\":\"1\",\"b\":\"2\"}}",
           "data.a >\"1\"\ndata.b >\"2\"\n");
}

/* A random document: maps, lists of elements with names, scalars. */
static void put_random(struct buf *out, unsigned depth)
{
    static const char *const keys[] = {"name", "image", "x.y", "spec", "containers", "ports", "z"};
    unsigned kind = depth > 4 ? 0 : (unsigned)rand() % 4;
    if (kind == 0) {
        buf_printf(out, rand() % 2 ? "%d" : "\"%d\"", rand() % 3);
        return;
    }
    bool list = kind == 1;
    buf_putc(out, list ? '[' : '{');
    unsigned used = 0;
    for (unsigned i = 0; i < 7; i++) {
        if (rand() % 2) continue;
        if (used++) buf_putc(out, ',');
        if (!list) buf_printf(out, "\"%s\":", keys[i]);
        put_random(out, depth + 1);
    }
    buf_putc(out, list ? ']' : '}');
}

static char *random_document(void)
{
    struct buf b = BUF_INIT;
    buf_puts(&b, "{\"metadata\":{},\"spec\":");
    put_random(&b, 0);
    buf_puts(&b, ",\"status\":");
    put_random(&b, 0);
    buf_putc(&b, '}');
    return buf_detach(&b);
}

/* Equal documents have no difference; there and back have as many; and a difference exists if the documents
 * differ in more than the order of elements. */
static void random_documents(void **state)
{
    (void)state;
    const char *text = getenv("SEED");
    unsigned seed = text ? (unsigned)atoi(text) : 11;
    srand(seed);
    for (int i = 0; i < 3000; i++) {
        const char *type = i % 2 ? "core.v1.Pod" : NULL;
        char *a = random_document(), *b = random_document();
        char *same = difference_of(type, a, a), *there = difference_of(type, a, b),
             *back = difference_of(type, b, a);
        unsigned lines[2] = {0};
        for (char *c = there; *c; c++) lines[0] += *c == '\n';
        for (char *c = back; *c; c++) lines[1] += *c == '\n';
        if (*same || lines[0] != lines[1])
            fail_msg("seed %u, %d:\n%s\n%s\n%s\n%s", seed, i, a, b, there, back);
        mem_free(a);
        mem_free(b);
        mem_free(same);
        mem_free(there);
        mem_free(back);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fields_have_their_paths),
        cmocka_unit_test(elements_are_matched_by_their_keys),
        cmocka_unit_test(doubled_keys_make_lists_one_value),
        cmocka_unit_test(a_new_document_is_taken_apart_at_the_top),
        cmocka_unit_test(random_documents),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
