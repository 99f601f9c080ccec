/* What users did, for Events: nobody crowds out the others. */
#include "api/auth/pending_events.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static struct pending_event *find(struct pending_events *all, const char *user, const char *verb,
                                  unsigned n, const char *others)
{
    char key[100];
    snprintf(key, sizeof key, "%s may not %s thing-%u", user, verb, n);
    return pending_event_of(all, istr_of(user), str_of(key), others);
}

static void one_user_leaves_room_for_the_others(void **state)
{
    (void)state;
    struct pending_events all = {0};
    struct pending_event *last = NULL;
    for (unsigned i = 0; i < 5000; i++) last = find(&all, "eve", "read", i, "may not do much else");
    assert_non_null(last);
    assert_true(last->is_others);
    assert_string_equal(last->key, "eve may not do much else");
    assert_int_equal(all.by_key.count, PENDING_EVENTS_OF_USER_MAX + 1);
    assert_int_equal(all.lost, 0);
    assert_null(find(&all, "eve", "write", 1, NULL));
    assert_int_equal(all.lost, 1);

    struct pending_event *first = find(&all, "eve", "read", 0, NULL),
                         *bob = find(&all, "bob", "read", 0, NULL);
    assert_string_equal(first->key, "eve may not read thing-0");
    assert_string_equal(bob->key, "bob may not read thing-0");
    assert_string_equal(bob->user, "bob");
    assert_false(bob->is_others);
    pending_events_clear(&all);
}

static void a_dropped_pending_event_makes_room(void **state)
{
    (void)state;
    struct pending_events all = {0};
    for (unsigned round = 0; round < 3; round++) {
        struct pending_event *f;
        for (unsigned i = 0; i < PENDING_EVENTS_OF_USER_MAX; i++)
            assert_non_null(find(&all, "eve", "read", i, NULL));
        assert_null(find(&all, "eve", "read", PENDING_EVENTS_OF_USER_MAX, NULL));
        for (size_t i = 0; (f = pending_events_next(&all, &i));) pending_event_drop(&all, f);
        assert_int_equal(all.by_key.count, 0);
        assert_int_equal(all.by_user.count, 0);
    }
    pending_events_clear(&all);
}

static void all_pending_events_together_are_limited(void **state)
{
    (void)state;
    struct pending_events all = {0};
    char user[32];
    for (unsigned i = 0; i < 2 * PENDING_EVENTS_MAX; i++) {
        snprintf(user, sizeof user, "user-%u", i);
        assert_int_equal(find(&all, user, "read", 0, "may not do much else") != NULL,
                         i < PENDING_EVENTS_MAX);
    }
    assert_int_equal(all.lost, PENDING_EVENTS_MAX);
    assert_int_equal(all.by_user.count, PENDING_EVENTS_MAX);
    pending_events_clear(&all);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_user_leaves_room_for_the_others),
        cmocka_unit_test(a_dropped_pending_event_makes_room),
        cmocka_unit_test(all_pending_events_together_are_limited),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
