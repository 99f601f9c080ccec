/* Input: a file of statistics from a cgroup or /proc. A pod chooses the names of its interfaces, and none that is
 * reported can make a page invalid. */
#include "base/mem.h"
#include "master/process/usable_cores.h"
#include "node/stats/kernel_text.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct str text = {(const char *)data, size};
    struct interface_traffic interface;
    struct device_ios io = {0};
    struct device_io disk;
    uint64_t number;
    (void)kernel_number(text, NULL, 1, &number);
    (void)kernel_number(text, "max", 0, &number);
    (void)kernel_stalls(text);
    for (struct str rest = text; kernel_next_interface(&rest, &interface);)
        assert(interface.name[0] && str_is_utf8(str_of(interface.name)));
    for (struct str rest = text, name; kernel_next_disk(&rest, &name, &disk);) assert(name.n);
    kernel_cgroup_io(text, IO_FORMAT_V2, &io);
    kernel_cgroup_io(text, IO_FORMAT_V1_BYTES, &io);
    mem_free(io.items);
    const unsigned cores = usable_cores_of_quota(64, text);
    assert(cores >= 1 && cores <= 64);
    mem_auto char *membership = mem_printf("%.*s", STR_ARGS(text));
    assert(usable_cores_within(64, membership, "/dev/null/none") == 64);
    return 0;
}
