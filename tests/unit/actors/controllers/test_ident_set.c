/* The ordered set of objects that controllers walk over many turns. */
#include "actors/fixture.h"

#include "actors/controllers/common/ident_set.h"

/* The CRDs in a capsule can share their creation revision and their owner. */
static void objects_of_the_same_age_can_be_removed(void **state)
{
    enum { COUNT = 16 };
    (void)state;
    struct ident_set set = {0};
    struct ident *ids[COUNT];
    for (unsigned i = 0; i < COUNT; i++) {
        ids[i] = ident_new(kind_crd, NULL, STR("widgets.example.com"));
        ids[i]->uid = cluster_uid("capsule", i);
        ids[i]->created_revision = 1;
        assert_true(ident_set_update(&set, ids[i], 1));
    }
    for (unsigned i = 0; i < COUNT; i++) {
        assert_true(ident_set_update(&set, ids[i], -1));
        ident_unref(ids[i]);
    }
    assert_int_equal(ident_set_count(&set), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(objects_of_the_same_age_can_be_removed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
