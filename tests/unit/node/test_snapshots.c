/* The read-only overlay mount that is made from containerd's mount of a container. */
#include "node/cri/snapshots.h"

#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static int layers_of(char **options, size_t count, struct overlay_layers *out)
{
    Cri__SnapshotMount mount = CRI__SNAPSHOT_MOUNT__INIT;
    mount.options = options;
    mount.n_options = count;
    return overlay_layers_read(&mount, "/fd", out, NULL);
}

static void layers_are_named_relative_to_their_directory(void **state)
{
    (void)state;
    char *options[] = {(char *)"index=off", (char *)"workdir=/a b/s/12/work",
                       (char *)"upperdir=/a b/s/12/fs", (char *)"lowerdir=/a b/s/11/fs:/a b/s/1/fs",
                       (char *)"userxattr"};
    struct overlay_layers layers = {0};
    assert_int_equal(layers_of(options, COUNT_OF(options), &layers), 0);
    assert_string_equal(layers.parent.data, "/a b/s/");
    assert_string_equal(layers.options.data, "lowerdir=/fd/12/fs:/fd/11/fs:/fd/1/fs,userxattr");
    overlay_layers_free(&layers);
}

static void mounts_without_layers_are_refused(void **state)
{
    (void)state;
    static const char *const cases[][2] = {{"upperdir=/s/2/fs", "ro"},
                                           {"lowerdir=/s/1/fs", "ro"},
                                           {"upperdir=", "lowerdir="},
                                           {"upperdir=/s/2/fs", "lowerdir=/s/1/fs:"},
                                           {"upperdir=a", "lowerdir=a"}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct overlay_layers layers = {0};
        char *options[] = {(char *)cases[i][0], (char *)cases[i][1]};
        assert_int_equal(layers_of(options, 2, &layers), E_UNSUPPORTED);
        overlay_layers_free(&layers);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(layers_are_named_relative_to_their_directory),
        cmocka_unit_test(mounts_without_layers_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
