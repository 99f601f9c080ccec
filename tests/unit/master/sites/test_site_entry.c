/* A standby master stores no entry that it could never fold. */
#include "master/sites/sites_internal.h"

#include "proto/log/listed_doc.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static int check_delta_from(struct world *w, uint64_t base_index)
{
    const struct listed_doc delta = {.bytes = STR("\xc4\x01\x80"),
                                     .size = 1,
                                     .base = {.index = base_index,
                                              .kind_key = STR("configmaps"),
                                              .ns = STR("default"),
                                              .name = STR("a")}};
    buf_auto struct buf entry = BUF_INIT;
    uint64_t revision = 0;
    mp_put_array(&entry, 5);
    mp_put_uint(&entry, feature_level(FEATURE_DELTAS));
    mp_put_uint(&entry, 1000);
    mp_put_uint(&entry, 1);
    mp_put_array(&entry, 1);
    listed_delta_put(&delta, &entry);
    mp_put_array(&entry, 0);
    const struct record r = {.index = 7, .first_revision = 1, .payload = buf_str(&entry)};
    return site_entry_check(w, &r, &revision, NULL);
}

static void a_base_must_be_in_the_state_or_still_to_be_folded(void **state)
{
    (void)state;
    struct world *w = world_new("5f0e2c0a-0000-4000-8000-000000000001");
    w->index = 5;
    assert_int_equal(check_delta_from(w, 6), 0);
    assert_int_equal(check_delta_from(w, 5), E_BUSY);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_base_must_be_in_the_state_or_still_to_be_folded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
