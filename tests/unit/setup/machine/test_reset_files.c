/* Tests which files a reset counts as Logship's. */
#include "setup/machine/reset/reset_files.h"

#include "base/files.h"
#include "store/scratch.h"

enum fate { DOOMED, KEPT };

static const struct {
    const char *path;
    enum fate fate;
} files[] = {
    /* `logship init` or `join` has chosen this name, so the whole directory is Logship's. */
    {.path = "m1/identity", .fate = DOOMED},
    {.path = "m1/notes", .fate = DOOMED},
    /* A user has chosen this one. */
    {.path = "master/identity", .fate = DOOMED},
    {.path = "master/notes", .fate = KEPT},
    {.path = "master/lives", .fate = DOOMED},
    {.path = "master/past", .fate = DOOMED},
    {.path = "master/members", .fate = DOOMED},
    {.path = "master/backfill", .fate = DOOMED},
    {.path = "master/erased", .fate = DOOMED},
    /* An interrupted verification or download of a backup leaves these. */
    {.path = "master/backup-check-0.partial", .fate = DOOMED},
    {.path = "fetched-backup.partial", .fate = DOOMED},
    {.path = "fetched-backup.download", .fate = DOOMED},
    {.path = "fetched-backup.mine", .fate = KEPT},
};

static bool lists(const struct option_list *paths, const char *path)
{
    for (size_t i = 0; i < paths->count; i++)
        if (strcmp(paths->items[i], path) == 0) return true;
    return false;
}

static void only_the_files_of_logship_are_doomed(void **state)
{
    struct scratch *t = *state;
    mem_auto char *dir = realpath(t->dir, NULL), *config_dir = mem_printf("%s/etc", dir);
    mem_auto char *named = mem_printf("%s/m1", dir), *chosen = mem_printf("%s/master", dir);
    assert_ok(t, files_make_dir(named, &t->err));
    assert_ok(t, files_make_dir(chosen, &t->err));
    for (size_t i = 0; i < COUNT_OF(files); i++) {
        mem_auto char *path = mem_printf("%s/%s", dir, files[i].path);
        assert_ok(t, files_replace(path, "", 0, 0600, false, &t->err));
    }
    struct reset_files found;
    reset_files_find(&(struct machine){.config_dir = config_dir, .data_dir = dir}, &found);
    for (size_t i = 0; i < COUNT_OF(files); i++) {
        mem_auto char *path = mem_printf("%s/%s", dir, files[i].path);
        if (lists(&found.doomed, path) != (files[i].fate == DOOMED) ||
            lists(&found.kept, path) != (files[i].fate == KEPT))
            fail_msg("%s must be %s", path, files[i].fate == KEPT ? "kept" : "deleted");
    }
    reset_files_free(&found);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_the_files_of_logship_are_doomed, scratch_setup,
                                        scratch_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
