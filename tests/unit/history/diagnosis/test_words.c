/* Tests that words and paths match only as a whole, and that the table of symptoms is consistent. */
#include "history/diagnosis/symptoms/reasons.h"
#include "history/diagnosis/window/objects.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

static void a_piece_of_a_word_does_not_match(void **state)
{
    (void)state;
    assert_true(text_has(STR("FailedMount"), "Volume|Mount"));
    assert_true(text_has(STR("TLSError"), "Error"));
    assert_true(text_has(STR("metadata data"), "data"));
    assert_true(text_has(STR("a://b"), "://"));
    assert_false(text_has(STR("FailedMount"), "Fail|ount"));
    assert_false(text_has(STR("metadata.labels"), "data"));
    assert_false(text_has(STR("exited with code 1370"), "code 137"));
    assert_false(text_has(STR("OOMKilled"), "OO|"));
}

static void a_path_is_matched_by_its_keys(void **state)
{
    const struct str path =
        STR("spec.template.spec.initContainers[name=ports].env[name=a.b].value");
    (void)state;
    assert_int_equal(path_find(path, "ports|name|initContainers.env|value"), 3);
    assert_int_equal(path_find(path, "Containers|containers|template.env|b"), 0);
    assert_int_equal(path_find(path, NULL), 0);
    assert_true(str_is(path_container(path), "ports"));
    assert_int_equal(path_container(STR("spec.volumes[name=containers].name")).n, 0);
    assert_true(path_has(STR("metadata.labels[\"pod-security.kubernetes.io/enforce\"]"),
                         "labels.pod-security"));
    assert_false(path_has(STR("data[\"app.replicas\"]"), "replicas"));
    assert_true(path_has(STR("data[\"a]b\"].replicas"), "replicas"));
}

/* The keys of users' maps can have any of the characters that structure a path, and NUL. */
static void any_text_is_a_path(void **state)
{
    static const char pieces[] = "[]\".=ab\\";
    unsigned seed = 1, found = 0;
    (void)state;
    for (int round = 0; round < 20000; round++) {
        size_t length = 1 + (size_t)rand_r(&seed) % 10;
        mem_auto char *text = mem_alloc(length);
        for (size_t i = 0; i < length; i++) text[i] = pieces[(size_t)rand_r(&seed) % sizeof pieces];
        bool has = path_has((struct str){text, length}, "a.b");
        assert_true(!has || (memchr(text, 'a', length) && memchr(text, 'b', length)));
        assert_int_equal(path_container((struct str){text, length}).n, 0);
        found += has;
    }
    assert_true(found);
}

static void each_symptom_has_its_own_word_and_depth(void **state)
{
    (void)state;
    for (int a = SYMPTOM_NONE + 1; a < SYMPTOM_REASON_COUNT; a++) {
        assert_true(reason_compare(a, SYMPTOM_NONE) < 0);
        assert_true(!reason_rows[a].of_pods || reason_has(a, TRAIT_PODS));
        for (int b = a + 1; b < SYMPTOM_REASON_COUNT; b++) {
            assert_int_not_equal(reason_compare(a, b), 0);
            assert_string_not_equal(reason_rows[a].word, reason_rows[b].word);
        }
    }
}

static void the_kinds_of_a_symptom_exist(void **state)
{
    (void)state;
    for (int reason = 0; reason < SYMPTOM_REASON_COUNT; reason++)
        for (struct str rest = str_of(reason_rows[reason].kinds), word;
             str_split(&rest, ' ', &word);) {
            mem_auto char *one = mem_strndup(word.p, word.n);
            bool exists = false;
            for (unsigned i = 0; i < schema_info_count; i++) {
                const struct kind *kind = kind_by_key(str_of(schema_info[i].key));
                exists |= kind && kind_is_among(kind, one);
            }
            if (!exists) fail_msg("no kind is among '%s'", one);
        }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_piece_of_a_word_does_not_match),
        cmocka_unit_test(a_path_is_matched_by_its_keys),
        cmocka_unit_test(any_text_is_a_path),
        cmocka_unit_test(each_symptom_has_its_own_word_and_depth),
        cmocka_unit_test(the_kinds_of_a_symptom_exist),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
