/* Tests that trees are walked and removed without following links or entering mounts. */
#include "node/host/tree_walk.h"

#include "base/files.h"
#include "base/mem.h"
#include "node/host/changer.h"
#include "node/host/mounts.h"
#include "node/volumes/volumes_fixture.h"

#include <fcntl.h>

struct scratch {
    char dir[64];
    int fd;
};

static void scratch_open(struct scratch *f)
{
    *f = (struct scratch){.dir = "/tmp/logship-tree.XXXXXX"};
    assert_non_null(mkdtemp(f->dir));
    f->fd = open(f->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    assert_true(f->fd >= 0);
}

static void scratch_close(struct scratch *f)
{
    close(f->fd);
    assert_int_equal(tree_erase(f->dir, NULL), 0);
    assert_false(files_exists(f->dir));
}

static void put_file(int dir, const char *name)
{
    int fd = openat(dir, name, O_CREAT | O_WRONLY | O_CLOEXEC, 0644);
    assert_true(fd >= 0);
    close(fd);
}

static int note(void *data, int parent, const char *name, const struct statx *st, struct error *err)
{
    (void)parent, (void)err;
    buf_printf(data, "%s%s ", name, S_ISDIR(st->stx_mode) ? "/" : "");
    return 0;
}

static void directories_are_visited_after_their_contents(void **state)
{
    (void)state;
    struct scratch f;
    struct buf buf_auto seen = BUF_INIT;
    scratch_open(&f);
    mkdirat(f.fd, "a", 0755);
    mkdirat(f.fd, "a/b", 0755);
    put_file(f.fd, "a/b/c");
    symlinkat("/etc", f.fd, "a/b/c2");
    unlinkat(f.fd, "a/b/c2", 0);
    assert_int_equal(tree_walk(f.fd, note, &seen, NULL), 0);
    assert_string_equal(seen.data, "c b/ a/ ");
    scratch_close(&f);
}

static void links_are_removed_but_not_followed(void **state)
{
    (void)state;
    struct scratch kept, f;
    scratch_open(&kept);
    scratch_open(&f);
    put_file(kept.fd, "data");
    mkdirat(f.fd, "a", 0755);
    assert_int_equal(symlinkat(kept.dir, f.fd, "link"), 0);
    assert_int_equal(symlinkat(kept.dir, f.fd, "a/link"), 0);
    scratch_close(&f);
    assert_int_equal(faccessat(kept.fd, "data", F_OK, 0), 0);
    mem_auto char *link = mem_printf("%s.link", kept.dir);
    assert_int_equal(symlink(kept.dir, link), 0);
    assert_int_equal(tree_erase(link, NULL), 0);
    assert_int_equal(faccessat(kept.fd, "data", F_OK, 0), 0);
    scratch_close(&kept);
    assert_int_equal(tree_erase("/tmp/logship/no/such/path", NULL), 0);
}

/* Deeper than a process may open files or a path may be long. */
static void deep_trees_are_removed(void **state)
{
    (void)state;
    struct scratch f;
    scratch_open(&f);
    int at = dup(f.fd);
    for (int i = 0; i < 1100; i++) {
        assert_int_equal(mkdirat(at, "deep", 0755), 0);
        int next = openat(at, "deep", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        close(at);
        at = next;
    }
    close(at);
    scratch_close(&f);
}

static void a_hung_mount_does_not_stop_the_walk(void **state)
{
    (void)state;
    need_mounts();
    int server = open("/dev/fuse", O_RDWR | O_CLOEXEC); /* Nobody answers on it. */
    if (server < 0) skip();
    struct scratch f;
    struct buf buf_auto seen = BUF_INIT;
    scratch_open(&f);
    mkdirat(f.fd, "hung", 0755);
    put_file(f.fd, "file");
    mem_auto char *dir = mem_printf("%s/hung", f.dir);
    mem_auto char *options = mem_printf("fd=%d,rootmode=40000,user_id=0,group_id=0", server);
    assert_int_equal(mount("none", dir, "fuse", 0, options), 0);
    assert_int_equal(tree_walk(f.fd, note, &seen, NULL), 0);
    assert_string_equal(seen.data, "file ");
    close(server);
    assert_int_equal(umount2(dir, MNT_DETACH), 0);
    scratch_close(&f);
}

static void mounts_are_not_entered(void **state)
{
    (void)state;
    need_mounts();
    struct scratch kept, f;
    scratch_open(&kept);
    scratch_open(&f);
    put_file(kept.fd, "data");
    mkdirat(f.fd, "a", 0755);
    mkdirat(f.fd, "a/mount", 0755);
    put_file(f.fd, "a/file");
    put_file(f.fd, "a/other");
    mem_auto char *dir = mem_printf("%s/a/mount", f.dir), *file = mem_printf("%s/a/file", f.dir);
    mem_auto char *data = mem_printf("%s/data", kept.dir);
    /* of the same file system, so that only the mount tells */
    assert_int_equal(mount(kept.dir, dir, NULL, MS_BIND, NULL), 0);
    assert_int_equal(mount(data, file, NULL, MS_BIND, NULL), 0);
    struct buf buf_auto seen = BUF_INIT;
    assert_int_equal(tree_walk(f.fd, note, &seen, NULL), 0);
    assert_string_equal(seen.data, "other a/ ");
    assert_int_equal(tree_erase(dir, NULL), E_BUSY);
    assert_int_equal(tree_erase(f.dir, NULL), E_BUSY);
    assert_int_equal(faccessat(kept.fd, "data", F_OK, 0), 0);
    assert_int_equal(faccessat(f.fd, "a/other", F_OK, 0), -1);
    struct mount_points m = {0};
    mount_points_find(f.dir, &m);
    assert_int_equal(m.count, 2);
    mount_points_free(&m);
    mount_detach(dir);
    mount_detach(file);
    assert_false(mount_points_has(dir));
    scratch_close(&f);
    assert_int_equal(faccessat(kept.fd, "data", F_OK, 0), 0);
    scratch_close(&kept);
}

/* Removes a volume's directories again and again while others, and links, take their places. */
static void removal_stays_inside_while_links_change(void **state)
{
    (void)state;
    struct changer c;
    changer_make(&c);
    bool runs = changer_start(&c, 3);
    for (int i = 0; runs && i < 400; i++) {
        mem_auto char *path = mem_printf("%s/volume/%c", c.dir, "abcd"[i % 4]);
        changer_allow(&c);
        int rc = tree_erase(path, NULL);
        if (rc < 0 && rc != E_BUSY && rc != E_NOTFOUND && rc != E_IO) fail_msg("error %d", rc);
    }
    changer_stop(&c);
    changer_remove(&c);
    if (!runs) skip();
}

static void mount_points_are_read_with_their_escapes(void **state)
{
    (void)state;
    static const char text[] = "22 1 8:1 / / rw - ext4 /dev/sda rw\n"
                               "30 22 8:1 /x /pods/a\\040b rw shared:1 - ext4 /dev/sda rw\n"
                               "31 30 0:9 / /pods/a\\040b/c\\134d rw - tmpfs t rw\n"
                               "32 22 0:9 / /pods/a\\040bc rw - tmpfs t rw\nbroken\n";
    struct mount_points m = {0};
    mount_points_parse(str_of(text), "/pods/a b", &m);
    assert_int_equal(m.count, 2);
    assert_string_equal(m.items[0], "/pods/a b");
    assert_string_equal(m.items[1], "/pods/a b/c\\d");
    mount_points_free(&m);
}

static void network_file_systems_are_known_without_touching_them(void **state)
{
    (void)state;
    static const char text[] = "30 22 8:1 / /a rw - ext4 /dev/sda rw\n"
                               "31 22 0:9 / /b rw shared:1 master:2 - nfs4 10.0.0.1:/x rw\n"
                               "32 22 0:9 / /a/nfs rw - tmpfs nfs rw\nbroken\n";
    assert_true(mount_is_remote_in(str_of(text), "/b"));
    assert_false(mount_is_remote_in(str_of(text), "/a"));
    assert_false(mount_is_remote_in(str_of(text), "/a/nfs"));
    assert_false(mount_is_remote_in(str_of(text), "/c"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(directories_are_visited_after_their_contents),
        cmocka_unit_test(links_are_removed_but_not_followed),
        cmocka_unit_test(deep_trees_are_removed),
        cmocka_unit_test(mounts_are_not_entered),
        cmocka_unit_test(a_hung_mount_does_not_stop_the_walk),
        cmocka_unit_test(removal_stays_inside_while_links_change),
        cmocka_unit_test(mount_points_are_read_with_their_escapes),
        cmocka_unit_test(network_file_systems_are_known_without_touching_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
