/* Tests that paths below a directory are opened without leaving it. */
#include "node/host/inside.h"

#include "node/host/changer.h"

static void put_file(int dir, const char *name)
{
    int fd = openat(dir, name, O_CREAT | O_WRONLY | O_CLOEXEC, 0644);
    assert_true(fd >= 0);
    close(fd);
}

/* The inode at the path, or the error. */
static int64_t find(struct changer *f, const char *path, int make)
{
    struct error err = {0};
    struct stat st;
    int fd = inside_open(f->root, str_of(path), make, &err);
    if (fd < 0) return fd;
    assert_int_equal(fstat(fd, &st), 0);
    close(fd);
    return (int64_t)st.st_ino;
}

static int64_t inode(struct changer *f, const char *path)
{
    struct stat st;
    assert_int_equal(fstatat(f->root, path, &st, AT_SYMLINK_NOFOLLOW), 0);
    return (int64_t)st.st_ino;
}

static void links_are_followed_inside(void **state)
{
    (void)state;
    struct changer f;
    changer_make(&f);
    assert_int_equal(mkdirat(f.root, "a", 0755), 0);
    assert_int_equal(mkdirat(f.root, "a/b", 0755), 0);
    put_file(f.root, "a/b/file");
    assert_int_equal(symlinkat("a/b", f.root, "link"), 0);
    assert_int_equal(symlinkat("../b/./file", f.root, "a/b/up"), 0);
    assert_int_equal(find(&f, "a/b/file", INSIDE_KEEP), inode(&f, "a/b/file"));
    assert_int_equal(find(&f, "link/file", INSIDE_KEEP), inode(&f, "a/b/file"));
    assert_int_equal(find(&f, "link/up", INSIDE_KEEP), inode(&f, "a/b/file"));
    assert_int_equal(find(&f, "a//b/../b/", INSIDE_KEEP), inode(&f, "a/b"));
    assert_int_equal(find(&f, "", INSIDE_KEEP), inode(&f, "."));
    assert_int_equal(find(&f, "a/c", INSIDE_KEEP), E_NOTFOUND);
    changer_remove(&f);
}

static void paths_and_links_out_are_refused(void **state)
{
    (void)state;
    struct changer f;
    changer_make(&f);
    assert_int_equal(symlinkat("../outside", f.root, "up"), 0);
    assert_int_equal(symlinkat("/", f.root, "top"), 0);
    assert_int_equal(symlinkat("loop", f.root, "loop"), 0);
    assert_int_equal(mkdirat(f.root, "a", 0755), 0);
    static const char *const out[] = {"up/secret", "up",   "top/etc",       "..",
                                      "a/../..",   "/etc", "a/../../volume"};
    for (size_t i = 0; i < sizeof out / sizeof *out; i++) {
        assert_int_equal(find(&f, out[i], INSIDE_KEEP), E_DENIED);
        assert_int_equal(find(&f, out[i], 0755), E_DENIED);
    }
    assert_int_equal(find(&f, "loop", INSIDE_KEEP), E_INVALID);
    assert_int_equal(inside_open(f.root, STR("a\0b"), INSIDE_KEEP, NULL), E_DENIED);
    changer_remove(&f);
}

static void missing_directories_are_made_with_the_mode(void **state)
{
    (void)state;
    struct changer f;
    struct stat st;
    changer_make(&f);
    mode_t mask = umask(077);
    assert_true(find(&f, "x/y", 0775) > 0);
    umask(mask);
    assert_int_equal(fstatat(f.root, "x/y", &st, 0), 0);
    assert_int_equal(st.st_mode & 07777, 0775);
    put_file(f.root, "file");
    assert_true(find(&f, "file/z", 0755) < 0);
    changer_remove(&f);
}

/* --- random trees that change all the time --- */

static void expect_below_the_volume(struct changer *c, int fd)
{
    char link[64], real[256] = "", volume[80];
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    int n = snprintf(volume, sizeof volume, "%s/volume", c->dir);
    assert_true(readlink(link, real, sizeof real - 1) > 0); /* the kernel knows where it is now */
    if (strncmp(real, volume, (size_t)n)) fail_msg("reached %s", real);
}

static void nothing_outside_is_reached_while_links_change(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 2; seed++) {
        struct changer c;
        uint64_t random = seed * 77777;
        unsigned opened = 0;
        char path[64];
        changer_make(&c);
        bool runs = changer_start(&c, seed);
        for (int i = 0; runs && i < 1000; i++) {
            if (i % 10 == 0) changer_allow(&c);
            random_path(&random, 6, path);
            int fd = inside_open(c.root, str_of(path), i % 2 ? 0755 : INSIDE_KEEP, NULL);
            if (fd < 0) continue;
            expect_below_the_volume(&c, fd);
            close(fd);
            opened++;
        }
        changer_stop(&c);
        changer_remove(&c);
        if (!runs) skip();
        if (!opened) fail_msg("seed %d opened nothing", (int)seed);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(links_are_followed_inside),
        cmocka_unit_test(paths_and_links_out_are_refused),
        cmocka_unit_test(missing_directories_are_made_with_the_mode),
        cmocka_unit_test(nothing_outside_is_reached_while_links_change),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
