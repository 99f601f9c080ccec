/* Which filesystems count as network filesystems. */
#include "master/process/filesystem.h"

#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include <linux/magic.h>
#include <sys/sysmacros.h>

static void only_network_filesystems_are_named(void **state)
{
    (void)state;
    static const char mounts[] = "\n1 2\n"
                                 "30 1 0:51 / /a rw shared:1 - fuse.sshfs host:/ rw\n"
                                 "31 1 0:5 / /b rw - fuse.fuse-overlayfs overlay rw\n"
                                 "32 1 0:6 / /c rw -";
    static const struct {
        uint32_t magic, minor;
        const char *type;
    } rows[] = {
        {EXT4_SUPER_MAGIC, 51, ""},    {OVERLAYFS_SUPER_MAGIC, 1, ""},
        {NFS_SUPER_MAGIC, 1, "NFS"},   {CIFS_SUPER_MAGIC, 1, "CIFS"},
        {SMB2_SUPER_MAGIC, 1, "SMB"},  {CEPH_SUPER_MAGIC, 1, "CephFS"},
        {V9FS_MAGIC, 1, "9p"},         {FUSE_SUPER_MAGIC, 51, "fuse.sshfs"},
        {FUSE_SUPER_MAGIC, 5, ""},     {FUSE_SUPER_MAGIC, 6, "fuse"},
        {FUSE_SUPER_MAGIC, 7, "fuse"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        mem_auto char *type =
            filesystem_classify(rows[i].magic, makedev(0, rows[i].minor), str_of(mounts));
        assert_string_equal(str_not_null(type), rows[i].type);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_network_filesystems_are_named)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
