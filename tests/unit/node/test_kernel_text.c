/* The parsers of the kernel's statistics (node/stats/kernel_text.h). */
#include "node/stats/kernel_text.h"

#include "base/mem.h"
#include "node/host/machine_report.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/sysmacros.h>

#include <cmocka.h>

#define HEAD                                                                                       \
    "Inter-|   Receive                                                |  Transmit\n"               \
    " face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs "     \
    "drop fifo colls carrier compressed\n"

static void interfaces_but_loopback_and_veths_count(void **state)
{
    (void)state;
    struct interface_traffic t;
    struct str rest = STR(
        HEAD "    lo:     100       1    0    0    0     0          0         0      100       "
             "1    0    0    0     0       0          0\n"
             "  eth0: 5000      40    1    2    0     0          0         0     7000      50    "
             "3    4    0     0       0          0\n"
             "veth12: 1 1 1 1 0 0 0 0 1 1 1 1 0 0 0 0\n"
             "  net1:9 0 0 0 0 0 0 0 8 0 0 0 0 0 0 0\n");
    assert_true(kernel_next_interface(&rest, &t));
    assert_string_equal(t.name, "eth0");
    assert_true(t.received[TRAFFIC_BYTES] == 5000 && t.received[TRAFFIC_PACKETS] == 40 &&
                t.received[TRAFFIC_ERRORS] == 1 && t.received[TRAFFIC_DROPPED] == 2);
    assert_true(t.sent[TRAFFIC_BYTES] == 7000 && t.sent[TRAFFIC_PACKETS] == 50 &&
                t.sent[TRAFFIC_ERRORS] == 3 && t.sent[TRAFFIC_DROPPED] == 4);
    assert_true(kernel_next_interface(&rest, &t));
    assert_string_equal(t.name, "net1");
    assert_int_equal(t.received[TRAFFIC_BYTES], 9);
    assert_false(kernel_next_interface(&rest, &t));
}

static void other_texts_are_none(void **state)
{
    (void)state;
    static const char *const texts[] = {"",
                                        HEAD,
                                        "eth0",
                                        "eth0:",
                                        "eth0: 1 2 3 4 5 6 7 8 9",
                                        "eth0: 1 2 3 4 5 6 7 8 9 10 11 x",
                                        "\xff: 1 2 3 4 5 6 7 8 9 10 11 12"};
    struct interface_traffic t;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct str rest = str_of(texts[i]);
        assert_false(kernel_next_interface(&rest, &t));
    }
}

static void numbers_are_found_by_key_and_column(void **state)
{
    (void)state;
    uint64_t n;
    assert_true(kernel_number(STR("file_mapped 1\nfile   2 3\n"), "file", 1, &n) && n == 3);
    assert_true(kernel_number(STR("max 100000\n"), NULL, 1, &n) && n == 100000);
    assert_false(kernel_number(STR("file_mapped 1\n"), "file", 0, &n));
    assert_false(kernel_number(STR("1\n2\n"), NULL, 1, &n));
    assert_false(kernel_number((struct str){0}, NULL, 0, &n));
    static const char *const unlimited[] = {"max\n", "-1\n", "9223372036854771712\n",
                                            "9223372036854710272\n"};
    for (size_t i = 0; i < COUNT_OF(unlimited); i++)
        assert_true(kernel_number(str_of(unlimited[i]), NULL, 0, &n) && n == KERNEL_UNLIMITED);
}

static void stalls_need_their_first_line(void **state)
{
    (void)state;
    struct stalls s = kernel_stalls(STR("some avg10=92.29 avg60=0.05 avg300=1.00 total=337\n"));
    assert_true(s.known && s.some.averages[0] == 9229 && s.some.averages[1] == 5 &&
                s.some.total_us == 337 && s.full.total_us == 0);
    assert_false(kernel_stalls(STR("some avg10=1.00 avg60=0.05\n")).known);
    assert_false(kernel_stalls(STR("")).known);
}

static void io_belongs_to_the_last_device_on_its_line(void **state)
{
    (void)state;
    struct device_ios io = {0};
    kernel_cgroup_io(STR("7:0 259:1 rbytes=1 wbytes=2 rios=3 wios=4 dbytes=5 dios=6\n"
                         "8:0 rbytes=0 wbytes=0 rios=0 wios=0\n"),
                     IO_FORMAT_V2, &io);
    const struct device_io wanted = {makedev(259, 1), {1, 2, 3, 4}};
    assert_int_equal(io.count, 1);
    assert_memory_equal(io.items, &wanted, sizeof wanted);
    mem_free(io.items);
}

static void disks_count_sectors_of_512_bytes(void **state)
{
    (void)state;
    struct str rest = STR(" 254       0 vda 10 1 80 5 20 2 160 6 0 7 8\n"), name;
    struct device_io disk;
    const struct device_io wanted = {makedev(254, 0), {40960, 81920, 10, 20}};
    assert_true(kernel_next_disk(&rest, &name, &disk) && str_is(name, "vda"));
    assert_memory_equal(&disk, &wanted, sizeof wanted);
    assert_false(kernel_next_disk(&rest, &name, &disk));
}

static void a_report_of_mounts_has_no_options_of_file_systems(void **state)
{
    (void)state;
    buf_auto struct buf text = BUF_INIT;
    machine_report_put_mounts(
        STR("30 1 0:5 / /data rw,noatime shared:1 master:2 - cifs //host/share ro,user=ann\n"
            "31 1 8:1 / / rw - ext4 /dev/sda1 rw\n32 1 8:1 / /cut rw -\n"),
        &text);
    assert_string_equal(text.data,
                        "//host/share on /data type cifs (rw,noatime), a read-only file system\n"
                        "/dev/sda1 on / type ext4 (rw)\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_report_of_mounts_has_no_options_of_file_systems),
        cmocka_unit_test(interfaces_but_loopback_and_veths_count),
        cmocka_unit_test(other_texts_are_none),
        cmocka_unit_test(numbers_are_found_by_key_and_column),
        cmocka_unit_test(stalls_need_their_first_line),
        cmocka_unit_test(io_belongs_to_the_last_device_on_its_line),
        cmocka_unit_test(disks_count_sectors_of_512_bytes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
