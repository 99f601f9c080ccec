/* Records from tables of fields: both writers, and the reader. */
#include "proto/codec/json.h"
#include "proto/object/object_fields.h"
#include "sample_record.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

/* Both writers must give this text. */
static void expect_record(struct record_field record, const char *text)
{
    buf_auto struct buf packed = BUF_INIT, converted = BUF_INIT, json = BUF_INIT;
    record_write(&packed, record);
    assert_true(mp_valid(packed.data, packed.len));
    json_write(mp_read_buf(&packed), &converted);
    assert_string_equal(converted.data, text);
    record_write_json(&json, record);
    assert_string_equal(json.data, text);
}

static struct mp parsed_record(const char *text, struct buf *to)
{
    struct error err;
    buf_clear(to);
    assert_int_equal(json_parse(text, strlen(text), to, &err), 0);
    return mp_read_buf(to);
}

static void every_type_is_written(void **state)
{
    (void)state;
    struct uid uid = {{1}};
    expect_record(
        RECORD(FIELD_NULL("a"), FIELD_BOOL("b", 2), FIELD_INT("c", -1), FIELD_UINT("d", UINT64_MAX),
               FIELD_DOUBLE("e", 0.25), FIELD_DIGITS("f", 7)),
        "{\"a\":null,\"b\":true,\"c\":-1,\"d\":18446744073709551615,\"e\":0.25,\"f\":\"7\"}");
    expect_record(
        FIELD_ARRAY(NULL, FIELD_TIME(NULL, 1), FIELD_TIME_MS(NULL, 1), FIELD_TIME_US(NULL, 1)),
        "[\"1970-01-01T00:00:01Z\",\"1970-01-01T00:00:00.001Z\","
        "\"1970-01-01T00:00:00.000001Z\"]");
    expect_record(
        RECORD(FIELD_TEXT("a", "\","), FIELD_BYTES("b", "abc", 3), FIELD_UID("c", &uid)),
        "{\"a\":\"\\\",\",\"b\":\"YWJj\",\"c\":\"01000000-0000-0000-0000-000000000000\"}");
}

static void empty_fields_are_written_omitted_or_null(void **state)
{
    (void)state;
    struct record_list none = {0};
    const struct uid *nobody = NULL;
    expect_record(RECORD(FIELD_INT("a", 0), FIELD_TEXT("b", STR("")), FIELD_LIST("c", &none),
                         FIELD_MAP("d", FIELD_NONE), FIELD_VALUE("e", (struct mp){0})),
                  "{\"a\":0,\"b\":\"\",\"c\":[],\"d\":{},\"e\":null}");
    expect_record(
        RECORD(OMIT_EMPTY(FIELD_INT("a", 0)), OMIT_EMPTY(FIELD_LIST("b", &none)),
               OMIT_EMPTY(FIELD_MAP("c", OMIT_EMPTY(FIELD_TEXT("d", "")), FIELD_PAIRS(&none))),
               FIELD_IF(nobody, FIELD_INT("e", nobody->bytes[0])),
               NULL_IF_EMPTY(FIELD_TIME("f", 0)), OMIT_EMPTY(FIELD_MAP("g", FIELD_INT("h", 0)))),
        "{\"f\":null,\"g\":{\"h\":0}}");
}

static void lists_groups_and_pairs_join_a_table(void **state)
{
    (void)state;
    buf_auto struct buf map = BUF_INIT, array = BUF_INIT;
    record_list_auto struct record_list list = {0}, pairs = {0};
    for (int i = 0; i < 18; i++) record_list_add(&list, OMIT_EMPTY(FIELD_INT(NULL, i % 10)));
    record_list_add_pair(&pairs, STR("p"), FIELD_INT(NULL, 1));
    record_list_add_pair(&pairs, STR("q"), FIELD_NONE);
    struct mp labels = parsed_record("{\"l\":1}", &map), items = parsed_record("[1,2]", &array);
    expect_record(
        RECORD(FIELD_GROUP(FIELD_LIST("a", &list), FIELD_PAIRS(&pairs)), FIELD_ITEMS_OF(labels),
               FIELD_ITEMS_OF(items),
               FIELD_ARRAY("b", FIELD_ITEMS_OF(items), FIELD_VALUE(NULL, labels))),
        "{\"a\":[1,2,3,4,5,6,7,8,9,1,2,3,4,5,6,7],\"p\":1,\"l\":1,\"b\":[1,2,{\"l\":1}]}");
    expect_record(FIELD_VALUE(NULL, record_list_end(&list)), "[1,2,3,4,5,6,7,8,9,1,2,3,4,5,6,7]");
}

static void maps_are_copied_with_changes(void **state)
{
    (void)state;
    buf_auto struct buf b = BUF_INIT;
    struct mp map = parsed_record("{\"a\":1,\"b\":2,\"c\":3}", &b);
    expect_record(FIELD_EDIT(NULL, map, FIELD_INT("d", 4), FIELD_REMOVED("c"), FIELD_INT("a", 0),
                             FIELD_IF(false, FIELD_INT("b", 0)), FIELD_REMOVED("e")),
                  "{\"a\":0,\"b\":2,\"d\":4}");
    expect_record(
        RECORD(FIELD_OTHERS(map), FIELD_COPY("a", map), FIELD_COPY("e", map), FIELD_REMOVED("b")),
        "{\"c\":3,\"a\":1}");
    const struct record_field a = FIELD_REMOVED("a"), c = FIELD_REMOVED("c"),
                              all = FIELD_OTHERS(map);
    expect_record(RECORD(OMIT_EMPTY(FIELD_EDIT("w", map, a, c, FIELD_REMOVED("b"))),
                         OMIT_EMPTY(FIELD_MAP("x", all, a, c, FIELD_REMOVED("b"))),
                         OMIT_EMPTY(FIELD_EDIT("y", map, a, c)),
                         OMIT_EMPTY(FIELD_MAP("z", all, a, c))),
                  "{\"y\":{\"b\":2},\"z\":{\"b\":2}}");
}

static void json_takes_json_text_and_fixed_decimals(void **state)
{
    (void)state;
    buf_auto struct buf json = BUF_INIT;
    record_list_auto struct record_list list = {0};
    record_list_add_json(&list, RECORD(FIELD_DECIMAL("s", 1.5, 3)));
    record_list_add_json(&list, FIELD_JSON(NULL, "[1]"));
    record_write_json(&json, RECORD(FIELD_LIST("items", &list), FIELD_JSON("none", "")));
    assert_string_equal(json.data, "{\"items\":[{\"s\":1.500},[1]],\"none\":null}");
}

static void an_array_lacks_only_empty_members_at_its_end(void **state)
{
    (void)state;
    struct sample_part parts[] = {{1, "a", 0, {0}}, {1, "a", 2, {0}}, {1, "a", 0, STR("z")}};
    expect_record(FIELD_STRUCTS(NULL, &sample_part_layout, parts, 3),
                  "[[1,\"a\"],[1,\"a\",2],[1,\"a\",0,\"z\"]]");
    expect_record(FIELD_ARRAY(NULL, FIELD_INT(NULL, 0), FIELD_MEMBERS(&sample_part_layout, parts)),
                  "[0,1,\"a\"]");
}

static void the_reader_names_the_first_problem_and_reads_the_rest(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"{}", "the record is not an array"},           {"[1]", "name is missing"},
        {"[65536,\"a\"]", "port has the wrong type"},   {"[-1,2]", "port has the wrong type"},
        {"[1,\"a\",null]", "later has the wrong type"},
    };
    buf_auto struct buf b = BUF_INIT;
    struct error err;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct sample_part part = {0};
        struct mp value = parsed_record(cases[i][0], &b);
        assert_int_equal(record_read(&sample_part_layout, value, &part, &err), E_INVALID);
        assert_string_equal(err.text, cases[i][1]);
    }
    struct sample s = {.large = 9};
    struct mp value = parsed_record("{\"new\":1,\"one\":[1,\"abcdefä\"],\"small\":2,\"large\":\"\","
                                    "\"parts\":[[],[],[],[]]}",
                                    &b);
    assert_int_equal(record_read(&sample_layout, value, &s, NULL), E_INVALID);
    assert_true(s.small == 2 && s.large == 9 && s.part_count == 0);
    assert_string_equal(s.one.name, "abcdef");
}

/* Often 0, and of every size. */
static uint64_t sample_number(uint64_t *seed)
{
    *seed = *seed * 6364136223846793005u + 1442695040888963407u;
    return *seed >> 62 ? *seed >> (*seed >> 32) % 64 : 0;
}

static struct sample_part sample_part_of(uint64_t *seed)
{
    struct sample_part part = {.port = (uint16_t)sample_number(seed)};
    part.later = (uint8_t)sample_number(seed);
    part.last = (struct str){"last", sample_number(seed) % 5};
    snprintf(part.name, sizeof part.name, "%u", (unsigned)(sample_number(seed) % 10000000));
    return part;
}

static void expect_same_part(const struct sample_part *a, const struct sample_part *b)
{
    assert_true(a->port == b->port && a->later == b->later && str_eq(a->last, b->last));
    assert_string_equal(a->name, b->name);
}

static void random_structs_are_read_as_they_were_written(void **state)
{
    (void)state;
    for (uint64_t round = 1; round <= 2000; round++) {
        buf_auto struct buf packed = BUF_INIT, json = BUF_INIT;
        uint64_t seed = round;
        struct sample a = {.array = STR("\x91\x01")}, b = {0};
        a.flag = sample_number(&seed) & 1;
        a.small = (int)sample_number(&seed);
        a.large = (int64_t)sample_number(&seed);
        a.at_s = (int64_t)(sample_number(&seed) % INT32_MAX);
        a.at_ms = (int64_t)(sample_number(&seed) % INT32_MAX);
        a.revision = sample_number(&seed);
        a.share = (double)sample_number(&seed) / 7;
        a.text = (struct str){"a\"<\n,and a text of more than 31 bytes", sample_number(&seed) % 37};
        a.map = sample_number(&seed) ? STR("\x81\xa1k\x01") : STR("");
        a.binary = a.text;
        a.any = mp_read(a.map.p, a.map.n);
        a.bytes[3] = (unsigned char)sample_number(&seed);
        a.one = sample_part_of(&seed);
        a.part_count = sample_number(&seed) % 4;
        for (unsigned i = 0; i < a.part_count; i++) a.parts[i] = sample_part_of(&seed);

        record_write(&packed, FIELD_STRUCT(NULL, &sample_layout, &a));
        assert_int_equal(record_read(&sample_layout, mp_read_buf(&packed), &b, NULL), 0);
        assert_true(a.flag == b.flag && a.small == b.small && a.large == b.large);
        assert_true(a.at_s == b.at_s && a.at_ms == b.at_ms && a.revision == b.revision);
        assert_true(a.share == b.share && str_eq(a.text, b.text) && str_eq(a.map, b.map));
        assert_true(str_eq(a.array, b.array) && a.any.type == b.any.type &&
                    str_eq(a.binary, b.binary));
        assert_memory_equal(a.bytes, b.bytes, sizeof a.bytes);
        expect_same_part(&a.one, &b.one);
        assert_int_equal(a.part_count, b.part_count);
        for (unsigned i = 0; i < a.part_count; i++) expect_same_part(&a.parts[i], &b.parts[i]);
        json_write(mp_read_buf(&packed), &json);
        expect_record(FIELD_STRUCT(NULL, &sample_layout, &b), json.data);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_type_is_written),
        cmocka_unit_test(empty_fields_are_written_omitted_or_null),
        cmocka_unit_test(lists_groups_and_pairs_join_a_table),
        cmocka_unit_test(maps_are_copied_with_changes),
        cmocka_unit_test(json_takes_json_text_and_fixed_decimals),
        cmocka_unit_test(an_array_lacks_only_empty_members_at_its_end),
        cmocka_unit_test(the_reader_names_the_first_problem_and_reads_the_rest),
        cmocka_unit_test(random_structs_are_read_as_they_were_written),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
