/* The formats of a CRD that get a warning. */
#include "base/mem.h"
#include "kube/crd/formats.h"
#include "proto/codec/yaml.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct mp crd_with(const char *schema, struct buf *out)
{
    mem_auto char *text =
        mem_printf("spec: {versions: [{name: v1}, {schema: {openAPIV3Schema: %s}}]}", schema);
    assert_int_equal(yaml_parse(text, strlen(text), out, NULL), 0);
    return mp_read_buf(out);
}

static void collect(void *found, struct str format)
{
    buf_printf(found, "%.*s ", STR_ARGS(format));
}

static void each_new_format_without_an_effect_is_named_once(void **state)
{
    (void)state;
    static const struct {
        const char *schema, *old, *expected;
    } rows[] = {
        {"{anyOf: [{format: date-time}, {type: string, format: password}]}", "{}", ""},
        {"{oneOf: [{type: integer, format: int32}, {type: number, format: double}]}", "{}", ""},
        {"{allOf: [{type: integer, format: uint8}, {type: string, format: int32}]}", "{}",
         "uint8 int32 "},
        {"{type: array, format: uuid, items: {type: number, format: int64}}", "{}", "uuid int64 "},
        {"{properties: {format: {format: a}, b: {not: {format: a}}}}", "{}", "a "},
        {"{additionalProperties: {format: a}, default: {format: b}}", "{}", "a "},
        {"{additionalProperties: true, format: a, items: {format: b}}", "{not: {format: a}}", "b "},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        buf_auto struct buf crd = BUF_INIT, old = BUF_INIT, found = BUF_INIT;
        crd_formats_each_unrecognized(crd_with(rows[i].schema, &crd), crd_with(rows[i].old, &old),
                                      collect, &found);
        assert_string_equal(found.len ? found.data : "", rows[i].expected);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_new_format_without_an_effect_is_named_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
