/* The files that a stored audit-log-path may and may not name. */
#include "master/audit/audit_path.h"

#include "base/files.h"
#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

static char top[] = "/tmp/logship-audit-XXXXXX";

static istr in_top(const char *name)
{
    mem_auto char *path = mem_printf("%s/%s", top, name);
    return istr_of(path);
}

static int prepare(const char *name)
{
    return audit_path_prepare(in_top(name), in_top("data"), &(struct error){0});
}

static void new_files_and_audit_logs_are_accepted(void **state)
{
    (void)state;
    struct stat st;
    assert_int_equal(prepare("data/audit/a.log"), 0);
    assert_int_equal(stat(in_top("data"), &st), 0);
    assert_int_equal(st.st_mode & 0777, 0700);
    assert_int_equal(prepare("x/y/a.log"), 0);
    assert_int_equal(files_update(in_top("x/y/a.log"), STR("{\"kind\":\"Event\"}\n"), 0600, NULL),
                     0);
    assert_int_equal(prepare("x/y/a.log"), 0);
}

static void other_files_are_refused(void **state)
{
    (void)state;
    assert_int_equal(files_update(in_top("other.log"), STR("started\n"), 0600, NULL), 0);
    assert_int_equal(symlink("absent", in_top("link.log")), 0);
    assert_int_equal(symlink("data", in_top("alias")), 0);
    assert_int_equal(mkfifo(in_top("pipe.log"), 0600), 0);
    const char *const names[] = {"other.log", "link.log", "pipe.log", "data/backup/a.log",
                                 "alias/backup/a.log"};
    for (size_t i = 0; i < COUNT_OF(names); i++) assert_int_equal(prepare(names[i]), E_DENIED);
    assert_false(files_exists(in_top("data/backup")));
}

static int setup(void **state)
{
    (void)state;
    return !mkdtemp(top);
}

static int teardown(void **state)
{
    (void)state;
    mem_auto char *command = mem_printf("rm -rf '%s'", top);
    return system(command);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(new_files_and_audit_logs_are_accepted),
        cmocka_unit_test(other_files_are_refused),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
