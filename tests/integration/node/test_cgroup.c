/* Tests of pods' control groups: on directories that look like the kernel's, and on the kernel's own
 * where the machine lets us. */
#include "node/host/cgroup.h"

#include "base/mem.h"
#include "node/host/huge_pages.h"
#include "node/host/paths.h"
#include "node/host/pids.h"
#include "node/runtime/allocatable.h"
#include "node/runtime/pod_stats.h"
#include "node/runtime/runtime_internal.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

static int setup(void **state)
{
    char root[] = "/tmp/cgroup-XXXXXX";
    assert_non_null(mkdtemp(root));
    *state = mem_strdup(root);
    return 0;
}

static int teardown(void **state)
{
    path_remove_tree(*state);
    mem_free(*state);
    return 0;
}

static void put(const char *root, const char *file, const char *text)
{
    mem_auto char *path = mem_printf("%s/%s", root, file), *dir = mem_strdup(path);
    *strrchr(dir, '/') = '\0';
    assert_int_equal(path_make_dir(dir, 0755, NULL), 0);
    assert_int_equal(path_write(path, str_of(text), 0644, NULL), 0);
}

static void assert_file(const char *root, const char *file, const char *expected)
{
    mem_auto char *path = mem_printf("%s/%s", root, file);
    struct buf buf_auto text = BUF_INIT;
    if (path_read(path, &text, NULL) < 0) fail_msg("%s is missing", file);
    assert_string_equal(text.data, expected);
}

static const struct cgroup_limits limits = {
    .cpu_shares = 1024, .cpu_quota = 50000, .memory = 1 << 20};

static void version_1_has_a_tree_for_each_controller(void **state)
{
    const char *root = *state;
    struct cgroups c = {.root = root};
    struct error err = {0};
    put(root, "cpu/x", ""), put(root, "cpuacct/x", ""), put(root, "memory/x", "");
    assert_int_equal(cgroup_make(&c, "/kubepods/pod1", &limits, &err), 0);
    assert_file(root, "cpu/kubepods/pod1/cpu.shares", "1024");
    assert_file(root, "cpu/kubepods/pod1/cpu.cfs_period_us", "100000");
    assert_file(root, "cpu/kubepods/pod1/cpu.cfs_quota_us", "50000");
    assert_file(root, "memory/kubepods/pod1/memory.limit_in_bytes", "1048576");
    put(root, "cpuacct/kubepods/pod1/cpuacct.usage", "7000999\n");
    put(root, "memory/kubepods/pod1/memory.usage_in_bytes", "1000\n");
    put(root, "memory/kubepods/pod1/memory.stat", "cache 5\ntotal_inactive_file 300\n");
    struct cgroup_usage usage;
    assert_true(cgroup_measure(&c, "/kubepods/pod1", &usage));
    assert_int_equal(usage.cpu_us, 7000);
    assert_int_equal(usage.memory, 700);
    assert_false(cgroup_measure(&c, "/kubepods/pod2", &usage));
}

/* Against the pods without requests, which get as little as possible. */
static void group_of_pods_has_the_shares_of_all(void **state)
{
    const char *root = *state;
    struct cgroups c = {.root = root};
    put(root, "cpu/kubepods/burstable/pod1/cpu.shares", "200\n");
    put(root, "cpu/kubepods/burstable/pod2/cpu.shares", "51\n");
    put(root, "cpu/kubepods/besteffort/pod3/cpu.shares", "2\n");
    cgroup_share_sum(&c, "/kubepods/burstable");
    cgroup_share_least(&c, "/kubepods/besteffort");
    assert_file(root, "cpu/kubepods/burstable/cpu.shares", "251");
    assert_file(root, "cpu/kubepods/besteffort/cpu.shares", "2");
    cgroup_share_sum(&c, "/kubepods/missing");
    c.unified = true;
    put(root, "kubepods/burstable/pod1/cpu.weight", "39\n");
    cgroup_share_sum(&c, "/kubepods/burstable");
    assert_file(root, "kubepods/burstable/cpu.weight", "39");
}

static void version_2_passes_controllers_down(void **state)
{
    const char *root = *state;
    struct cgroups c;
    struct error err = {0};
    put(root, "cgroup.controllers", "cpu memory pids\n");
    put(root, "kubepods/cgroup.controllers", "cpu memory\n");
    put(root, "kubepods/burstable/cgroup.controllers", "memory\n");
    (void)cgroups_open(&c, root, &err);
    assert_true(c.unified);
    assert_int_equal(cgroup_make(&c, "/kubepods/burstable/pod1", &limits, &err), 0);
    /* The kernel takes one controller at a time; a file keeps the last. */
    assert_file(root, "cgroup.subtree_control", "+pids");
    assert_file(root, "kubepods/cgroup.subtree_control", "+memory");
    assert_file(root, "kubepods/burstable/cgroup.subtree_control", "+memory");
    assert_file(root, "kubepods/burstable/pod1/cpu.weight", "39");
    assert_file(root, "kubepods/burstable/pod1/cpu.max", "50000 100000");
    assert_file(root, "kubepods/burstable/pod1/memory.max", "1048576");
    put(root, "kubepods/burstable/pod1/cpu.stat", "usage_usec 12\nuser_usec 5\n");
    put(root, "kubepods/burstable/pod1/memory.current", "1000\n");
    put(root, "kubepods/burstable/pod1/memory.stat", "anon 5\ninactive_file 3000\n");
    struct cgroup_usage usage;
    assert_true(cgroup_measure(&c, "/kubepods/burstable/pod1", &usage));
    assert_int_equal(usage.cpu_us, 12);
    assert_int_equal(usage.memory, 0);
}

static void containers_are_measured_where_their_runtime_puts_them(void **state)
{
    static const char *const runtimes[][2] = {{"containerd", "c1"}, {"cri-o", "crio-c1"}};
    struct container_usage used;
    struct buf buf_auto body = BUF_INIT;
    mp_put_map(&body, 0);
    struct pod_brief pod = {.uid = "u", .body = doc_new(body.data, body.len)};
    for (size_t i = 0; i < 2; i++) {
        const struct runtime r = {.name = (char *)runtimes[i][0],
                                  .cgroups = {.root = *state, .unified = true}};
        mem_auto char *cpu = mem_printf("kubepods/besteffort/podu/%s/cpu.stat", runtimes[i][1]),
                      *memory =
                          mem_printf("kubepods/besteffort/podu/%s/memory.current", runtimes[i][1]);
        assert_false(runtime_measure(&r, &pod, "c1", &used));
        put(*state, cpu, "usage_usec 12\n"), put(*state, memory, "4096\n");
        assert_true(runtime_measure(&r, &pod, "c1", &used));
        assert_int_equal(used.memory, 4096);
    }
    doc_unref(pod.body);
}

static void systemd_has_slices_for_pods_and_scopes_for_containers(void **state)
{
    static const char *const runtimes[][2] = {{"containerd", "cri-containerd-"},
                                              {"cri-o", "crio-"}};
    struct buf buf_auto body = BUF_INIT;
    mp_put_map(&body, 0);
    struct pod_brief pod = {.uid = "u-1", .body = doc_new(body.data, body.len)};
    for (size_t i = 0; i < 2; i++) {
        const struct runtime r = {.name = (char *)runtimes[i][0],
                                  .cgroups = {.root = *state, .unified = true, .systemd = true}};
        mem_auto char *file =
            mem_printf("kubepods.slice/kubepods-besteffort.slice/"
                       "kubepods-besteffort-podu_1.slice/%sc1.scope/%scgroup.procs",
                       runtimes[i][1], i ? "container/" : "");
        struct buf buf_auto path = BUF_INIT;
        runtime_cgroup_of(&r, &pod, "c1", &path);
        assert_int_equal(cgroup_process(&r.cgroups, path.data), 0);
        put(*state, file, "4711\n");
        assert_int_equal(cgroup_process(&r.cgroups, path.data), 4711);
    }
    doc_unref(pod.body);
}

static void all_pods_get_what_the_nodes_of_their_machine_offer(void **state)
{
    const char *dir = *state;
    const struct allocatable machine = {4000, 1000};
    assert_int_equal(allocatable_sum(dir, machine).memory, 1000);
    assert_int_equal(allocatable_publish(dir, "/n1", (struct allocatable){1500, 300}, NULL), 0);
    assert_int_equal(allocatable_publish(dir, "/n2", (struct allocatable){3000, 200}, NULL), 0);
    assert_int_equal(allocatable_sum(dir, machine).memory, 500);
    assert_int_equal(allocatable_sum(dir, machine).cpu_milli, 4000);
    allocatable_withdraw(dir, "/n2");
    assert_int_equal(allocatable_sum(dir, machine).cpu_milli, 1500);
    put(dir, "0123456789ab", "damaged");
    assert_int_equal(allocatable_sum(dir, machine).memory, 1000);
}

static void a_lower_limit_waits_until_the_group_fits(void **state)
{
    const char *root = *state;
    const struct cgroups c = {.root = root, .unified = true};
    put(root, "kubepods/memory.max", "max\n");
    put(root, "kubepods/memory.current", "2097152\n");
    assert_int_equal(cgroup_adjust(&c, "/kubepods", 2048, 1 << 20, NULL), 0);
    assert_file(root, "kubepods/cpu.weight", "79");
    assert_file(root, "kubepods/memory.max", "max\n");
    put(root, "kubepods/memory.current", "4096\n");
    assert_int_equal(cgroup_adjust(&c, "/kubepods", 2048, 1 << 20, NULL), 0);
    assert_file(root, "kubepods/memory.max", "1048576");
}

static void the_smaller_kernel_limit_is_the_capacity_of_process_ids(void **state)
{
    const char *proc = *state;
    assert_int_equal(pids_capacity(proc), 0);
    put(proc, "sys/kernel/pid_max", "4194304\n");
    assert_int_equal(pids_capacity(proc), 4194304);
    put(proc, "sys/kernel/threads-max", "15637\n");
    assert_int_equal(pids_capacity(proc), 15637);
    put(proc, "sys/kernel/pid_max", "4096\n");
    assert_int_equal(pids_capacity(proc), 4096);
    put(proc, "loadavg", "0.10 0.20 0.30 2/403 9999\n");
    assert_int_equal(pids_used(proc), 403);
}

static void process_ids_are_limited_with_both_versions(void **state)
{
    const char *root = *state;
    for (int unified = 0; unified < 2; unified++) {
        const struct cgroups c = {.root = root, .unified = unified};
        assert_false(pids_can_limit(&c));
        put(root, unified ? "cgroup.controllers" : "pids/tasks", "cpu memory pids\n");
        assert_true(pids_can_limit(&c));
        assert_int_equal(pids_cgroup_set_limit(&c, "/pod", 100, NULL), 0);
        assert_int_equal(pids_cgroup_limit(&c, "/pod"), CGROUP_UNLIMITED);
        put(root, unified ? "pod/memory.max" : "memory/pod/tasks", "");
        assert_int_equal(pids_cgroup_set_limit(&c, "/pod", 100, NULL), 0);
        put(root, unified ? "pod/pids.current" : "pids/pod/pids.current", "7\n");
        assert_int_equal(pids_cgroup_used(&c, "/pod"), 7);
        assert_int_equal(pids_cgroup_limit(&c, "/pod"), 100);
        assert_int_equal(pids_cgroup_set_limit(&c, "/pod", CGROUP_UNLIMITED, NULL), 0);
        assert_file(root, unified ? "pod/pids.max" : "pids/pod/pids.max", "max");
    }
}

static void the_largest_reservation_of_process_ids_counts(void **state)
{
    const char *dir = *state;
    assert_int_equal(allocatable_publish(dir, "/n1", (struct allocatable){1500, 300}, NULL), 0);
    assert_int_equal(allocatable_reserve_pids(dir, "/n1", 100, NULL), 0);
    assert_int_equal(allocatable_reserve_pids(dir, "/n2", 300, NULL), 0);
    assert_int_equal(allocatable_pids(dir, 1000), 700);
    assert_int_equal(allocatable_sum(dir, (struct allocatable){4000, 1000}).memory, 300);
    allocatable_withdraw(dir, "/n2");
    assert_int_equal(allocatable_pids(dir, 1000), 900);
    assert_int_equal(allocatable_reserve_pids(dir, "/n1", 0, NULL), 0);
    assert_int_equal(allocatable_pids(dir, 1000), 1000);
}

static void swap_accounting_is_detected_in_a_child_cgroup(void **state)
{
    mem_auto char *file = mem_printf("logship-probe-%d/memory.swap.max", (int)getpid());
    const struct cgroups c = {.root = *state, .unified = true};
    put(*state, "cgroup.controllers", "memory\n");
    assert_false(runtime_has_swap_accounting(&c));
    put(*state, file, "max\n");
    assert_true(runtime_has_swap_accounting(&c));
}

static void huge_pages_are_counted_by_size(void **state)
{
    buf_auto struct buf sizes = BUF_INIT;
    put(*state, "hugepages-2048kB/nr_hugepages", "512\n");
    put(*state, "hugepages-1048576kB/nr_hugepages", "0\n");
    huge_pages_put(*state, &sizes);
    assert_int_equal(mp_read_buf(&sizes).count, 2);
    assert_true(mp_is(mp_get(mp_read_buf(&sizes), "hugepages-2Mi"), "1Gi"));
    assert_true(mp_is(mp_get(mp_read_buf(&sizes), "hugepages-1Gi"), "0"));
}

static int limit_huge_pages(const char *root, const char *amount, struct error *err)
{
    buf_auto struct buf sizes = BUF_INIT, body = BUF_INIT;
    mem_auto char *json = mem_printf(
        "{\"spec\":{\"containers\":[{\"resources\":{\"limits\":{\"hugepages-2Mi\":\"%s\"}}}]}}",
        amount);
    assert_int_equal(json_parse(json, strlen(json), &body, err), 0);
    huge_pages_put(root, &sizes);
    const struct runtime r = {.cgroups.root = root, .offer.huge_pages = mp_read_buf(&sizes)};
    const struct pod_context pod = {.body = mp_read_buf(&body), .uid = STR("1")};
    return runtime_limit_huge_pages(&r, &pod, err);
}

static void only_pods_with_huge_pages_need_the_controller(void **state)
{
    struct error err = {0};
    mem_auto char *control = mem_printf("%s/unified/cgroup.subtree_control", (char *)*state);
    put(*state, "hugepages-2048kB/nr_hugepages", "8\n");
    put(*state, "unified/cgroup.controllers", "hugetlb\n");
    put(control, "x", ""); /* A directory makes the write fail, even for root. */
    assert_int_equal(limit_huge_pages(*state, "0", &err), 0);
    assert_int_equal(limit_huge_pages(*state, "4Mi", &err), E_IO);
    assert_non_null(strstr(err.text, "no processes of its own"));
    path_remove_tree(control);
    assert_int_equal(limit_huge_pages(*state, "0", &err), 0);
    assert_file(*state, "unified/kubepods/besteffort/pod1/hugetlb.2MB.max", "0");
}

static void an_empty_mount_point_is_not_a_hierarchy(void **state)
{
    const struct cgroups c = {.root = *state};
    put(*state, "hugetlb/x", "");
    assert_false(huge_pages_can_limit(&c));
    put(*state, "unified/cgroup.controllers", "hugetlb\n");
    assert_int_equal(huge_pages_limit(&c, "/pod", 2 << 20, 0, NULL), 0);
    assert_file(*state, "unified/pod/hugetlb.2MB.max", "0");
    put(*state, "hugetlb/cgroup.procs", "");
    assert_int_equal(huge_pages_limit(&c, "/pod", 2 << 20, 0, NULL), 0);
    assert_file(*state, "hugetlb/pod/hugetlb.2MB.limit_in_bytes", "0");
}

static void shares_become_weights(void **state)
{
    static const int cases[][2] = {{2, 1}, {1024, 39}, {262144, 10000}, {1, 1}, {300000, 10000}};
    struct cgroups c = {.root = *state, .unified = true};
    put(*state, "cgroup.controllers", "cpu\n");
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        mem_auto char *expected = mem_printf("%d", cases[i][1]);
        struct cgroup_limits one = {.cpu_shares = cases[i][0]};
        assert_int_equal(cgroup_make(&c, "/pod", &one, NULL), 0);
        assert_file(*state, "pod/cpu.weight", expected);
    }
}

static void groups_exist_where_limits_cannot_be_set(void **state)
{
    const char *root = *state;
    struct cgroups c;
    struct error err = {0};
    put(root, "cpu/x", ""); /* no memory controller */
    assert_int_equal(cgroups_open(&c, root, &err), E_UNSUPPORTED);
    assert_non_null(strstr(err.text, "CPU and memory limits cannot be enforced on this machine: "));
    assert_true(c.no_limits);
    assert_int_equal(cgroup_make(&c, "/kubepods/pod1", &limits, &err), 0);
    mem_auto char *group = mem_printf("%s/cpu/kubepods/pod1", root),
                  *file = mem_printf("%s/cpu.shares", group);
    assert_true(path_exists(group));
    assert_false(path_exists(file));
}

static void removal_takes_what_is_below(void **state)
{
    const char *root = *state;
    struct cgroups c = {.root = root};
    static const char *const dirs[] = {"cpu/kubepods/pod1/container/own", "pids/kubepods/pod1"};
    for (unsigned i = 0; i < 2; i++) {
        mem_auto char *dir = mem_printf("%s/%s", root, dirs[i]);
        assert_int_equal(path_make_dir(dir, 0755, NULL), 0);
    }
    assert_int_equal(cgroup_remove(&c, "/kubepods/pod1", NULL), 0);
    for (unsigned i = 0; i < 2; i++) {
        mem_auto char *dir = mem_printf("%s/%s/kubepods", root, i ? "pids" : "cpu"),
                      *pod = mem_printf("%s/pod1", dir);
        assert_true(path_exists(dir));
        assert_false(path_exists(pod));
    }
    assert_int_equal(cgroup_remove(&c, "/kubepods/pod1", NULL), 0);
}

static void kernel_takes_the_limits(void **state)
{
    (void)state;
    struct cgroups c;
    struct error err = {0};
    mem_auto char *path = mem_printf("/logship-test-%d", (int)getpid());
    if (cgroups_open(&c, "/sys/fs/cgroup", &err) < 0) {
        print_message("%s\n", err.text);
        skip();
    }
    assert_int_equal(cgroup_make(&c, path, &limits, &err), 0);
    mem_auto char *file = mem_printf(c.unified ? "%s/memory.max" : "memory%s/memory.limit_in_bytes",
                                     c.unified ? path + 1 : path);
    struct cgroup_usage usage;
    assert_file(c.root, file, "1048576\n");
    assert_true(cgroup_measure(&c, path, &usage));
    assert_int_equal(cgroup_remove(&c, path, &err), 0);
    assert_false(cgroup_measure(&c, path, &usage));
}

/* Starts a process like the `runc init` that a timed-out sandbox leaves behind. */
static pid_t stray_start(const struct cgroups *c, const char *path)
{
    assert_int_equal(cgroup_make(c, path, &(struct cgroup_limits){0}, NULL), 0);
    pid_t pid = fork();
    if (!pid) _exit((int)sleep(20));
    mem_auto char *file =
                      mem_printf("%s%s%s/cgroup.procs", c->root, c->unified ? "" : "/memory", path),
                  *number = mem_printf("%d", (int)pid);
    assert_int_equal(path_write(file, str_of(number), 0644, NULL), 0);
    return pid;
}

/* The agent also calls again if a killed process has not exited yet, as on a busy machine. */
static void assert_kills(int (*remove)(const struct cgroups *, const char *, struct error *),
                         const struct cgroups *c, const char *path, pid_t stray)
{
    int status, rc = remove(c, path, NULL);
    assert_int_equal(waitpid(stray, &status, 0), stray);
    assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
    assert_int_equal(rc == E_BUSY ? remove(c, path, NULL) : rc, 0);
}

static void processes_that_the_runtime_forgot_are_killed(void **state)
{
    (void)state;
    struct cgroups c;
    struct cgroup_usage usage;
    mem_auto char *pod = mem_printf("/logship-test-%d", (int)getpid()),
                  *sandbox = mem_printf("%s/sandbox", pod);
    if (cgroups_open(&c, "/sys/fs/cgroup", NULL) < 0) skip();
    assert_kills(cgroup_clear, &c, pod, stray_start(&c, sandbox));
    assert_false(cgroup_measure(&c, sandbox, &usage));
    assert_true(cgroup_measure(&c, pod, &usage));
    assert_kills(cgroup_remove, &c, pod, stray_start(&c, sandbox));
    assert_false(cgroup_measure(&c, pod, &usage));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(group_of_pods_has_the_shares_of_all),
        TEST(version_1_has_a_tree_for_each_controller),
        TEST(version_2_passes_controllers_down),
        TEST(containers_are_measured_where_their_runtime_puts_them),
        TEST(systemd_has_slices_for_pods_and_scopes_for_containers),
        TEST(all_pods_get_what_the_nodes_of_their_machine_offer),
        TEST(a_lower_limit_waits_until_the_group_fits),
        TEST(the_smaller_kernel_limit_is_the_capacity_of_process_ids),
        TEST(process_ids_are_limited_with_both_versions),
        TEST(the_largest_reservation_of_process_ids_counts),
        TEST(swap_accounting_is_detected_in_a_child_cgroup),
        TEST(huge_pages_are_counted_by_size),
        TEST(only_pods_with_huge_pages_need_the_controller),
        TEST(an_empty_mount_point_is_not_a_hierarchy),
        TEST(shares_become_weights),
        TEST(groups_exist_where_limits_cannot_be_set),
        TEST(removal_takes_what_is_below),
        cmocka_unit_test(kernel_takes_the_limits),
        cmocka_unit_test(processes_that_the_runtime_forgot_are_killed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
