/* A split pod body behaves exactly like the whole one, and shares its parts with other bodies. */
#include "base/mem.h"
#include "proto/object/doc_split.h"
#include "proto/object/edit.h"
#include "proto/object/object_fields.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static uint32_t draw(uint64_t *random, uint32_t below)
{
    *random = *random * 6364136223846793005ULL + 1442695040888963407ULL;
    return (uint32_t)(*random >> 33) % below;
}

/* Returns a text of one of a few lengths, around the size from which a value becomes a part. */
static struct str filler(uint64_t *random)
{
    static const size_t lengths[] = {0, 240, 252, 700};
    static char text[700];
    memset(text, 'x', sizeof text);
    return (struct str){text, lengths[draw(random, COUNT_OF(lengths))]};
}

static struct doc *random_body(uint64_t *random)
{
    record_list_auto struct record_list managers = {0};
    for (uint32_t i = draw(random, 4) ? draw(random, 3) : 12; i; i--)
        record_list_add(&managers, RECORD(FIELD_INT("manager", i),
                                          FIELD_MAP("fieldsV1", FIELD_TEXT("f", filler(random)))));
    uint32_t label = draw(random, 2), shape = draw(random, 8);
    struct str image = filler(random);
    return RECORD_DOC(
        FIELD_MAP("metadata", FIELD_MAP("labels", FIELD_INT("n", label)),
                  OMIT_EMPTY(FIELD_LIST("managedFields", &managers)),
                  FIELD_IF(shape == 0, FIELD_ARRAY("finalizers", FIELD_TEXT(NULL, "a")))),
        FIELD_MAP("spec", FIELD_ARRAY("containers", RECORD(FIELD_TEXT("image", image))),
                  FIELD_MAP("os", FIELD_TEXT("name", "linux"))),
        FIELD_IF(shape == 1, FIELD_INT("specific", 1)));
}

static void assert_same_path(const struct doc *split, const struct doc *whole, const char *path)
{
    struct mp found = doc_path(split, path), wanted = doc_path(whole, path);
    assert_int_equal(found.type, wanted.type);
    assert_true(str_eq(found.raw, wanted.raw));
}

static void check_reading(const struct doc *split, const struct doc *whole)
{
    static const char *const paths[] = {"spec",         "spec.containers",    "spec.os.name",
                                        "spec.missing", "specific",           "metadata.labels",
                                        "missing",      "metadata.finalizers"};
    buf_auto struct buf bytes = BUF_INIT;
    doc_auto struct doc *edited = edit_doc(split, "metadata.labels", STR("\x80"));
    doc_auto struct doc *wanted = edit_doc(whole, "metadata.labels", STR("\x80"));
    doc_put(split, &bytes);
    assert_true(str_eq(buf_str(&bytes), doc_bytes(whole)));
    assert_true(digest_equal(doc_digest(split), doc_digest(whole)));
    assert_true(doc_equal(split, whole) && doc_equal(whole, split) && doc_equal(edited, wanted));
    assert_true(doc_same_at(split, whole, NULL) && doc_same_at(split, edited, "spec"));
    assert_false(doc_same_at(split, edited, "metadata"));
    for (size_t i = 0; i < COUNT_OF(paths); i++) assert_same_path(split, whole, paths[i]);
    assert_false(doc_is_joined(split));
    assert_same_path(split, whole, "metadata");
    assert_same_path(split, whole, "metadata.managedFields");
    assert_true(str_eq(doc_root(split).raw, doc_bytes(whole)));
}

static void a_split_body_reads_like_the_whole_one(void **state)
{
    (void)state;
    uint64_t random = 1;
    unsigned most_parts = 0, unsplit = 0;
    for (int round = 0; round < 500; round++) {
        struct docs table = {0};
        doc_auto struct doc *whole = random_body(&random);
        doc_auto struct doc *split = docs_intern_pod(&table, doc_new(whole->own, whole->len));
        if (round % 2) docs_digest(&split, 1);
        check_reading(split, whole);
        unsplit += !split->part_count;
        if (split->part_count > most_parts) most_parts = split->part_count;
        docs_free(&table);
    }
    assert_int_equal(most_parts, DOC_PARTS_MAX);
    assert_in_range(unsplit, 50, 450);
}

static void equal_bodies_and_equal_specs_exist_once(void **state)
{
    (void)state;
    enum { BODIES = 120 };
    uint64_t random = 2;
    struct docs table = {0};
    struct doc *whole[BODIES], *split[BODIES];
    for (int i = 0; i < BODIES; i++) {
        whole[i] = random_body(&random);
        split[i] = docs_intern_pod(&table, doc_new(whole[i]->own, whole[i]->len));
        for (int k = 0; k < i; k++) {
            bool equal = doc_equal(whole[i], whole[k]);
            assert_int_equal(split[i] == split[k], equal);
            assert_int_equal(doc_equal(split[i], whole[k]), equal);
            if (split[i]->part_count && split[k]->part_count)
                assert_int_equal(doc_spec_part(split[i]) == doc_spec_part(split[k]),
                                 doc_same_at(whole[i], whole[k], "spec"));
        }
    }
    for (int i = 0; i < BODIES; i++) {
        doc_unref(whole[i]);
        doc_unref(split[i]);
    }
    /* Erased values must leave memory, so the parts go with the last body that uses them. */
    for (int pass = 0; pass < 4; pass++) docs_sweep(&table, SIZE_MAX);
    assert_int_equal(table.by_bytes.count, 0);
    docs_free(&table);
}

static void a_body_is_split_like_its_sibling_only_if_the_long_way_agrees(void **state)
{
    (void)state;
    struct docs table = {0};
    uint64_t random = 1;
    unsigned shortcuts = 0, invalid = 0;
    for (int trial = 0; trial < 4000; trial++) {
        uint64_t same = random;
        doc_auto struct doc *sibling = docs_intern_pod(&table, random_body(&random));
        doc_auto struct doc *body = random_body(trial % 4 ? &same : &random);
        body->own[draw(&random, trial % 2 ? 60 : body->len) % body->len] = (char)draw(&random, 256);
        doc_auto struct doc *quick = doc_split_like(body, sibling);
        invalid += !mp_valid(body->own, body->len);
        if (!quick) continue;
        shortcuts++;
        assert_true(mp_valid(body->own, body->len));
        doc_auto struct doc *slow = docs_intern_pod(&table, doc_ref(body));
        assert_true(str_eq(doc_identity(quick), doc_identity(slow)));
    }
    assert_true(shortcuts > 100 && invalid > 100);
    docs_free(&table);
}

static void editing_the_outline_equals_editing_the_whole_body(void **state)
{
    (void)state;
    uint64_t random = 3;
    unsigned edits = 0;
    struct docs table = {0}, foreign = {0};
    for (int round = 0; round < 500; round++) {
        doc_auto struct doc *body = docs_intern_pod(&foreign, random_body(&random));
        doc_auto struct doc *other = docs_intern_pod(&table, random_body(&random));
        const char *path = round % 2 ? "metadata.labels" : "metadata.finalizers";
        struct str text = filler(&random);
        doc_auto struct doc *labels = RECORD_DOC(FIELD_IF(text.n, FIELD_TEXT("zone", text)));
        if (!body->part_count || !other->part_count) continue;
        doc_auto struct doc *merged = doc_split_with_spec(&table, body, other);
        doc_auto struct doc *found =
            docs_intern_pod(&table, doc_edit_metadata(merged, path, doc_bytes(labels)));
        doc_auto struct doc *whole = edit_doc(body, "spec", doc_path(other, "spec").raw);
        doc_auto struct doc *wanted =
            docs_intern_pod(&table, edit_doc(whole, path, doc_bytes(labels)));
        check_reading(merged, whole);
        assert_ptr_equal(found, wanted);
        edits++;
    }
    assert_true(edits > 100);
    docs_free(&table);
    docs_free(&foreign);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_split_body_reads_like_the_whole_one),
        cmocka_unit_test(a_body_is_split_like_its_sibling_only_if_the_long_way_agrees),
        cmocka_unit_test(equal_bodies_and_equal_specs_exist_once),
        cmocka_unit_test(editing_the_outline_equals_editing_the_whole_body),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
