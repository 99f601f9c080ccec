/* The files that fileKeyRef may read. */
#include "node/host/paths.h"
#include "node/pod/env_file.h"
#include "node/volumes/volumes.h"
#include "node/volumes/volumes_fixture.h"

static void env_files_are_regular_files_inside_the_volume(void **state)
{
    (void)state;
    static const struct {
        const char *path;
        int rc;
    } rows[] = {{"env", 0},
                {"/env", 0},
                {"near", 0},
                {"none", E_NOTFOUND},
                {"up", E_DENIED},
                {"absolute", E_DENIED},
                {"../other", E_DENIED},
                {"pipe", E_INVALID},
                {".", E_INVALID},
                {"large", E_TOOBIG}};
    struct fixture s;
    fixture_open(&s, "{\"spec\":{\"volumes\":[{\"name\":\"v\",\"emptyDir\":{}}]}}", "[]");
    fixture_make(&s);
    mem_auto char *other = mem_strdup(fixture_path(&s, "disk/other"));
    assert_int_equal(path_write(other, STR("A='other'"), 0600, NULL), 0);
    assert_int_equal(path_write(fixture_path(&s, "disk/v/env"), STR("A='1'"), 0600, NULL), 0);
    assert_int_equal(path_write(fixture_path(&s, "disk/v/large"), STR(""), 0600, NULL), 0);
    assert_int_equal(truncate(fixture_path(&s, "disk/v/large"), ENV_FILE_MAX + 1), 0);
    assert_int_equal(symlink("env", fixture_path(&s, "disk/v/near")), 0);
    assert_int_equal(symlink("../other", fixture_path(&s, "disk/v/up")), 0);
    assert_int_equal(symlink(other, fixture_path(&s, "disk/v/absolute")), 0);
    assert_int_equal(mkfifo(fixture_path(&s, "disk/v/pipe"), 0600), 0);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        buf_auto struct buf text = BUF_INIT;
        assert_int_equal(volumes_read_env_file(&s.v, STR("v"), str_of(rows[i].path), &text, &s.err),
                         rows[i].rc);
        if (!rows[i].rc) assert_string_equal(text.data, "A='1'");
    }
    fixture_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(env_files_are_regular_files_inside_the_volume),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
