/* What users did, for Events: nobody crowds out the others. */
#include "api/auth/findings.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct finding *find(struct findings *all, const char *user, const char *verb, unsigned n,
                            const char *others)
{
    char key[100];
    snprintf(key, sizeof key, "%s may not %s thing-%u", user, verb, n);
    return finding_of(all, istr_of(user), str_of(key), others);
}

static void one_user_leaves_room_for_the_others(void **state)
{
    (void)state;
    struct findings all = {0};
    struct finding *last = NULL;
    for (unsigned i = 0; i < 5000; i++) last = find(&all, "eve", "read", i, "may not do much else");
    assert_non_null(last);
    assert_true(last->is_others);
    assert_string_equal(last->key, "eve may not do much else");
    assert_int_equal(all.by_key.count, FINDINGS_OF_USER_MAX + 1);
    assert_int_equal(all.lost, 0);
    assert_null(find(&all, "eve", "write", 1, NULL));
    assert_int_equal(all.lost, 1);

    struct finding *first = find(&all, "eve", "read", 0, NULL),
                   *bob = find(&all, "bob", "read", 0, NULL);
    assert_string_equal(first->key, "eve may not read thing-0");
    assert_string_equal(bob->key, "bob may not read thing-0");
    assert_string_equal(bob->user, "bob");
    assert_false(bob->is_others);
    findings_clear(&all);
}

static void a_dropped_finding_makes_room(void **state)
{
    (void)state;
    struct findings all = {0};
    for (unsigned round = 0; round < 3; round++) {
        struct finding *f;
        for (unsigned i = 0; i < FINDINGS_OF_USER_MAX; i++)
            assert_non_null(find(&all, "eve", "read", i, NULL));
        assert_null(find(&all, "eve", "read", FINDINGS_OF_USER_MAX, NULL));
        for (size_t i = 0; (f = findings_next(&all, &i));) finding_drop(&all, f);
        assert_int_equal(all.by_key.count, 0);
        assert_int_equal(all.by_user.count, 0);
    }
    findings_clear(&all);
}

static void all_findings_together_are_limited(void **state)
{
    (void)state;
    struct findings all = {0};
    char user[32];
    for (unsigned i = 0; i < 2 * FINDINGS_MAX; i++) {
        snprintf(user, sizeof user, "user-%u", i);
        assert_int_equal(find(&all, user, "read", 0, "may not do much else") != NULL,
                         i < FINDINGS_MAX);
    }
    assert_int_equal(all.lost, FINDINGS_MAX);
    assert_int_equal(all.by_user.count, FINDINGS_MAX);
    findings_clear(&all);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_user_leaves_room_for_the_others),
        cmocka_unit_test(a_dropped_finding_makes_room),
        cmocka_unit_test(all_findings_together_are_limited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
