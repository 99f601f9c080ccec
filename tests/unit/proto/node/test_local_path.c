/* Which volumes are directories of a node, and where. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/mem.h"
#include "proto/codec/json.h"
#include "proto/node/local_path.h"

static struct buf volume_of(const char *provisioner, const char *path, const char *policy)
{
    struct buf out = BUF_INIT;
    struct error err = {0};
    mem_auto char *json = mem_printf(
        "{\"metadata\":{\"annotations\":{\"pv.kubernetes.io/provisioned-by\":\"%s\","
        "\"logship.io/node\":\"n1\"}},\"spec\":{\"persistentVolumeReclaimPolicy\":\"%s\","
        "\"local\":{\"path\":\"%s\"}}}",
        provisioner, policy, path);
    assert_int_equal(json_parse(json, strlen(json), &out, &err), 0);
    return out;
}

static bool is_directory(const char *path)
{
    buf_auto struct buf volume = volume_of(LOCAL_PATH_PROVISIONER, path, "Delete");
    struct mp v = mp_read(volume.data, volume.len);
    struct str directory = local_path_directory(v);
    if (directory.n) assert_true(str_is(directory, path));
    assert_int_equal(local_path_node(v).n, directory.n ? 2 : 0);
    return directory.n > 0;
}

static void a_directory_is_below_that_of_the_node(void **state)
{
    (void)state;
    static const char *const good[] = {"pvc-0a1b", "fast/pvc-0a1b", "0/pvc-"};
    static const char *const bad[] = {"",         "/pvc-1",   "/etc",      "etc",
                                      "..",       "../pvc-1", "./pvc-1",   "pvc-1/",
                                      "pvc-1/..", "a//pvc-1", "a/b/pvc-1", "-a/pvc-1",
                                      "pvc-1/a",  "pvc-A",    "pvc-1 ",    "pvc-1\\u0000"};
    for (size_t i = 0; i < sizeof good / sizeof *good; i++) assert_true(is_directory(good[i]));
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) assert_false(is_directory(bad[i]));
}

static void volumes_of_others_are_left_alone(void **state)
{
    (void)state;
    buf_auto struct buf volume = volume_of("example.com/disks", "pvc-1", "Delete");
    struct mp v = mp_read(volume.data, volume.len);
    assert_int_equal(local_path_directory(v).n, 0);
    assert_int_equal(local_path_node(v).n, 0);
    assert_false(local_path_should_delete(v, STR("Released")));
}

static void a_released_volume_goes_if_its_policy_says_so(void **state)
{
    (void)state;
    buf_auto struct buf goes = volume_of(LOCAL_PATH_PROVISIONER, "pvc-1", "Delete");
    buf_auto struct buf stays = volume_of(LOCAL_PATH_PROVISIONER, "pvc-1", "Retain");
    assert_true(local_path_should_delete(mp_read(goes.data, goes.len), STR("Released")));
    assert_false(local_path_should_delete(mp_read(goes.data, goes.len), STR("Bound")));
    assert_false(local_path_should_delete(mp_read(goes.data, goes.len), STR("")));
    assert_false(local_path_should_delete(mp_read(stays.data, stays.len), STR("Released")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_directory_is_below_that_of_the_node),
        cmocka_unit_test(volumes_of_others_are_left_alone),
        cmocka_unit_test(a_released_volume_goes_if_its_policy_says_so),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
