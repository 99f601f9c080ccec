/* Tests of the files of config maps and secrets: their names, modes, and that readers see whole sets. */
#include "node/volumes/volume_files.h"
#include "node/volumes/volumes_fixture.h"

#include <dirent.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>

struct scratch {
    char dir[64];
    struct volume_files files;
    struct error err;
};

static void scratch_open(struct scratch *f)
{
    *f = (struct scratch){.dir = "/tmp/logship-files.XXXXXX"};
    assert_non_null(mkdtemp(f->dir));
}

static void scratch_close(struct scratch *f)
{
    volume_files_free(&f->files);
    mem_auto char *command = mem_printf("rm -rf %s", f->dir);
    assert_int_equal(system(command), 0);
}

static void add(struct scratch *f, const char *path, const char *text)
{
    struct volume_file *file = volume_files_add(&f->files, str_of(path), &f->err);
    if (!file) fail_msg("%s", f->err.text);
    buf_puts(&file->bytes, text);
    file->mode = 0640;
}

static void write_files(struct scratch *f)
{
    if (volume_files_write(&f->files, f->dir, NOBODY, &f->err) < 0) fail_msg("%s", f->err.text);
}

static const char *at(struct scratch *f, const char *name)
{
    static thread_local char path[300];
    snprintf(path, sizeof path, "%s/%s", f->dir, name);
    return path;
}

/* Names in the directory, apart from "." and "..". */
static unsigned count_names(struct scratch *f)
{
    DIR *d = opendir(f->dir);
    unsigned count = 0;
    while (readdir(d)) count++;
    closedir(d);
    return count - 2;
}

static void files_appear_under_their_paths(void **state)
{
    (void)state;
    struct scratch f;
    scratch_open(&f);
    add(&f, "key", "1");
    add(&f, "sub//./dir/key", "2");
    add(&f, ".hidden", "");
    add(&f, "a..b", "4");
    add(&f, "key", "5"); /* the last one wins, as in a projected volume */
    write_files(&f);
    expect_text(at(&f, "key"), "5");
    expect_text(at(&f, "sub/dir/key"), "2");
    expect_text(at(&f, ".hidden"), "");
    expect_text(at(&f, "a..b"), "4");
    assert_int_equal(mode_at(at(&f, "key")), 0640);
    assert_int_equal(count_names(&f), 4 + 2);
    scratch_close(&f);
}

static void paths_out_of_the_volume_are_refused(void **state)
{
    (void)state;
    static const char *const bad[] = {"",       "/etc/passwd", "../x", "a/../../x",
                                      "..data", "..x/y",       ".",    "./"};
    struct scratch f;
    scratch_open(&f);
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        assert_null(volume_files_add(&f.files, str_of(bad[i]), &f.err));
        assert_int_equal(f.err.code, E_INVALID);
    }
    assert_null(volume_files_add(&f.files, STR("a\0b"), &f.err));
    scratch_close(&f);
}

static void changes_replace_the_set_and_nothing_else(void **state)
{
    (void)state;
    struct scratch f;
    struct stat before, after;
    scratch_open(&f);
    add(&f, "a", "1");
    add(&f, "b/c", "1");
    write_files(&f);
    assert_int_equal(stat(at(&f, "a"), &before), 0);
    assert_int_equal(mkdir(at(&f, "..left_by_a_crash"), 0755), 0);
    assert_int_equal(mkdir(at(&f, "mounted"), 0755), 0); /* where another volume is mounted */
    write_files(&f);
    assert_int_equal(stat(at(&f, "a"), &after), 0);
    assert_int_equal(before.st_ino, after.st_ino); /* not written again */
    assert_false(files_exists(at(&f, "..left_by_a_crash")));
    volume_files_free(&f.files);
    add(&f, "a", "2");
    add(&f, "mounted", "hidden by the mount");
    write_files(&f);
    expect_text(at(&f, "a"), "2");
    assert_false(files_exists(at(&f, "b")));
    assert_int_equal(count_names(&f), 4); /* ..data and its directory, a, mounted */
    volume_files_free(&f.files);
    write_files(&f);
    assert_int_equal(count_names(&f), 3);
    scratch_close(&f);
}

enum { FILES = 5, CHANGES = 200 };

struct reader {
    struct scratch *f;
    atomic_bool stop;
    atomic_uint sets, mixtures;
};

/* Reads all files of one set, as a program does that opens ..data once. */
static void *read_sets(void *data)
{
    struct reader *r = data;
    while (!atomic_load(&r->stop)) {
        int dir = open(at(r->f, "..data"), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        char texts[FILES][8] = {{0}};
        bool whole = dir >= 0;
        for (int i = 0; i < FILES && whole; i++) {
            char name[2] = {(char)('a' + i), 0};
            int fd = openat(dir, name, O_RDONLY | O_CLOEXEC);
            whole = fd >= 0 && read(fd, texts[i], 7) > 0; /* else the set was just removed */
            if (fd >= 0) close(fd);
        }
        if (dir >= 0) close(dir);
        r->sets += whole;
        for (int i = 1; i < FILES && whole; i++) r->mixtures += strcmp(texts[0], texts[i]) != 0;
    }
    return NULL;
}

static void readers_never_see_a_mixture(void **state)
{
    (void)state;
    struct scratch f;
    scratch_open(&f);
    struct reader r = {.f = &f};
    pthread_t thread;
    add(&f, "a", "x");
    write_files(&f);
    volume_files_free(&f.files);
    for (int n = 0; n < CHANGES || !atomic_load(&r.sets); n++) {
        for (int i = 0; i < FILES; i++) {
            char name[2] = {(char)('a' + i), 0}, text[16];
            snprintf(text, sizeof text, "%d", 1000 + n);
            add(&f, name, text);
        }
        write_files(&f);
        volume_files_free(&f.files);
        if (n == 0) assert_int_equal(pthread_create(&thread, NULL, read_sets, &r), 0);
    }
    atomic_store(&r.stop, true);
    pthread_join(thread, NULL);
    assert_int_equal(r.mixtures, 0);
    scratch_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(files_appear_under_their_paths),
        cmocka_unit_test(paths_out_of_the_volume_are_refused),
        cmocka_unit_test(changes_replace_the_set_and_nothing_else),
        cmocka_unit_test(readers_never_see_a_mixture),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
