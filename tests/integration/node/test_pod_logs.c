/* Logs move to the directory of log collectors without losing a line, and only a pod's own links are removed. */
#include "node/runtime/pod_logs.h"

#include "node/host/paths.h"
#include "node/host/relocate.h"
#include "node/server/log_files.h"
#include "node/volumes/volumes_fixture.h"

#include <fcntl.h>

#define ENTRY  "logs/shop_web_1"
#define TARGET "pods/shop_web_1"

/* A node whose only container writes to ENTRY/main/1.log, as a runtime does. */
static struct {
    struct fixture s;
    int log;
    int reopen_result;
    bool keeps_old_file;
} node;

static const char *at(const char *name)
{
    return fixture_path(&node.s, name);
}

static void container_prints(const char *text)
{
    assert_int_equal(write(node.log, text, strlen(text)), strlen(text));
}

static int log_open(void)
{
    int fd = open(at(ENTRY "/main/1.log"), O_WRONLY | O_CREAT | O_APPEND, 0640);
    assert_true(fd >= 0); /* Like CRI-O, this runtime creates no directory. */
    return fd;
}

static int reopen(void *ctx, struct error *err)
{
    (void)ctx;
    if (node.reopen_result) return error_set(err, node.reopen_result, "the runtime is down");
    int next = log_open();
    close(node.keeps_old_file ? next : node.log);
    if (!node.keeps_old_file) node.log = next;
    return 0;
}

static int move(void)
{
    mem_auto char *entry = mem_strdup(at(ENTRY)), *target = mem_strdup(at(TARGET));
    mem_auto char *waiting = mem_strdup(at("logs/.moving_1"));
    const struct pod_logs_move m = {
        .entry = entry, .target = target, .waiting = waiting, .reopen = reopen};
    return pod_logs_move(&m, &node.s.err);
}

static void expect_log(const char *dir, unsigned attempt, const char *text)
{
    struct log_reader reader;
    char all[100] = "";
    assert_int_equal(log_reader_open(&reader, at(dir), attempt, -1, 0, NULL), 0);
    for (size_t n = 0, got = 1; got; n += got)
        got = log_reader_read(&reader, all + n, sizeof all - 1 - n, true);
    log_reader_close(&reader);
    assert_string_equal(all, text);
}

static int setup(void **state)
{
    (void)state;
    memset(&node, 0, sizeof node);
    (void)may_mount();
    fixture_open(&node.s, "{}", "[]");
    assert_int_equal(path_make_dir(at(ENTRY "/main"), 0755, NULL), 0);
    node.log = log_open();
    write_text(at(ENTRY "/main/0.log"), "earlier run\n");
    write_text(at(ENTRY "/main/1.log.20200101-000000"), "1\n");
    container_prints("2\n");
    return path_make_dir(at("pods"), 0750, NULL);
}

static int teardown(void **state)
{
    (void)state;
    close(node.log);
    mount_remove(at("pods"));
    fixture_close(&node.s);
    return 0;
}

static void expect_moved(void)
{
    container_prints("4\n");
    expect_log(TARGET "/main", 1, "1\n2\n3\n4\n");
    expect_log(ENTRY "/main", 0, "earlier run\n");
    assert_int_equal(mode_at(at(TARGET "/main/1.log")), 0640);
    assert_false(files_exists(at("logs/.moving_1")));
}

static void open_files_move_within_a_file_system(void **state)
{
    (void)state;
    node.reopen_result = E_IO;
    assert_int_equal(symlink(at(TARGET), at(TARGET)), 0); /* A crash has left this link. */
    assert_int_equal(move(), 0);
    container_prints("3\n");
    assert_int_equal(move(), 0);
    expect_moved();
}

static void a_copy_waits_until_the_runtime_has_closed_the_file(void **state)
{
    (void)state;
    need_mounts();
    assert_int_equal(mount_tmpfs(at("pods"), "size=100m", NULL), 0);
    node.reopen_result = E_CLOSED;
    assert_int_equal(move(), E_CLOSED);
    node.reopen_result = 0;
    node.keeps_old_file = true;
    assert_int_equal(move(), E_BUSY);
    container_prints("3\n");
    node.keeps_old_file = false;
    assert_int_equal(move(), 0);
    expect_moved();
    expect_text(at(TARGET "/main/1.log"), "4\n");
}

static void logs_stay_if_the_other_file_system_is_nearly_full(void **state)
{
    (void)state;
    need_mounts();
    assert_int_equal(mount_tmpfs(at("pods"), "size=1m", NULL), 0);
    assert_int_equal(move(), E_FULL);
    container_prints("3\n");
    expect_log(ENTRY "/main", 1, "1\n2\n3\n");
    assert_false(files_exists(at(TARGET)));
}

static void logs_stay_if_their_copy_would_fill_the_other_file_system(void **state)
{
    (void)state;
    need_mounts();
    assert_int_equal(mount_tmpfs(at("pods"), "size=66m", NULL), 0);
    assert_int_equal(posix_fallocate(node.log, 0, 4 << 20), 0);
    assert_int_equal(move(), E_FULL);
    assert_false(files_exists(at(TARGET)));
}

static void logs_stay_if_their_directory_is_mounted_for_collectors(void **state)
{
    (void)state;
    need_mounts();
    mem_auto char *own = mem_strdup(at("logs"));
    assert_int_equal(relocate_bind(own, at("pods"), NULL), 0);
    assert_int_equal(move(), 0);
    container_prints("3\n");
    expect_moved();
    path_remove_tree(at(ENTRY));
    assert_int_equal(move(), 0);
    assert_int_equal(path_make_dir(at(ENTRY "/main"), 0755, NULL), 0);
}

static bool has_link(const char *name)
{
    struct stat st;
    mem_auto char *path = mem_printf("%s/%s", at("links"), name);
    return lstat(path, &st) == 0;
}

static void start_run(const char *links, struct pod_logs_run run, const char *id, unsigned attempt)
{
    run.id = id;
    run.attempt = attempt;
    pod_logs_unlink_earlier(links, &run);
    assert_int_equal(pod_logs_link(links, &run, NULL), 0);
}

static void each_log_has_one_link_as_long_as_it_exists(void **state)
{
    (void)state;
    mem_auto char *links = mem_strdup(at("links")), *dir = mem_strdup(at(TARGET));
    struct pod_logs_run run = {.dir = dir, .ns = "shop", .pod = "web", .container = "main"};
    assert_int_equal(move(), 0);
    start_run(links, run, "a", 0);
    assert_int_equal(symlink(at(TARGET "0/main/0.log"), at("links/another-pod.log")), 0);
    start_run(links, run, "b", 1);
    start_run(links, run, "c", 1);
    assert_true(has_link("web_shop_main-a.log") && has_link("web_shop_main-c.log"));
    assert_false(has_link("web_shop_main-b.log"));
    assert_int_equal(unlink(at(TARGET "/main/0.log")), 0);
    start_run(links, run, "without-log", 2);
    assert_false(has_link("web_shop_main-a.log") || has_link("web_shop_main-without-log.log"));
    mem_auto char *pod = mem_printf("%0253d", 0), *shortened = mem_printf("%.251s.log", pod);
    run.pod = pod;
    start_run(links, run, "d", 1);
    assert_true(has_link(shortened));
    pod_logs_remove(links, dir);
    assert_false(has_link(shortened) || files_exists(dir));
    assert_true(has_link("another-pod.log"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(open_files_move_within_a_file_system),
        TEST(a_copy_waits_until_the_runtime_has_closed_the_file),
        TEST(logs_stay_if_the_other_file_system_is_nearly_full),
        TEST(logs_stay_if_their_copy_would_fill_the_other_file_system),
        TEST(logs_stay_if_their_directory_is_mounted_for_collectors),
        TEST(each_log_has_one_link_as_long_as_it_exists),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
