#include "master/process/usable_cores.h"

#include "base/mem.h"
#include "base/text_file.h"

#include <uv.h>

/* Four edges keep the core thread busy. More would only multiply the limits that each edge has, such as those on
 * concurrent and incomplete requests. */
enum { CORES_PER_EDGE = 4, DEFAULT_EDGES_MAX = 4, CGROUP_FILE_MAX = 64 * 1024 };

static void cgroup_append_file(const char *root, struct str path, const char *name, struct buf *out)
{
    mem_auto char *file = mem_printf("%s%.*s/%s", root, STR_ARGS(path), name);
    if (!text_file_read_bytes(file, CGROUP_FILE_MAX, out, NULL) && out->len &&
        out->data[out->len - 1] == '\n')
        out->data[out->len - 1] = ' ';
}

unsigned usable_cores_of_quota(unsigned cores, struct str text)
{
    struct str word;
    uint64_t quota, period;
    if (!str_split(&text, ' ', &word) || !str_to_u64(word, &quota) ||
        !str_split(&text, ' ', &word) || !str_to_u64(word, &period) || !period)
        return cores;
    const uint64_t allowed = quota > period ? quota / period : 1;
    return allowed < cores ? (unsigned)allowed : cores;
}

/* Version 2 has the quota and its period in one file, and version 1 in two. */
static unsigned cgroup_limit_cores(unsigned cores, const char *root, struct str path, bool is_v2)
{
    buf_auto struct buf text = BUF_INIT;
    cgroup_append_file(root, path, is_v2 ? "cpu.max" : "cpu.cfs_quota_us", &text);
    if (!is_v2) cgroup_append_file(root, path, "cpu.cfs_period_us", &text);
    return usable_cores_of_quota(cores, buf_str(&text));
}

static bool cgroup_controls_cpu(struct str controllers)
{
    for (struct str name; str_split(&controllers, ',', &name);)
        if (str_is(name, "cpu")) return true;
    return false;
}

unsigned usable_cores_within(unsigned cores, const char *membership, const char *root)
{
    mem_auto char *v1_root = mem_printf("%s/cpu", root);
    for (struct str rest = str_of(membership), path, id, controllers; text_line(&rest, &path);) {
        if (!str_split(&path, ':', &id) || !str_split(&path, ':', &controllers)) continue;
        const bool is_v2 = !controllers.n;
        if (!is_v2 && !cgroup_controls_cpu(controllers)) continue;
        /* The walk includes the root, because a container may have its own cgroup mounted there. */
        for (size_t n = 0; path.n && n <= path.n; n++)
            if (n == path.n || path.p[n] == '/')
                cores = cgroup_limit_cores(cores, is_v2 ? root : v1_root, (struct str){path.p, n},
                                           is_v2);
    }
    return cores;
}

unsigned usable_cores(void)
{
    buf_auto struct buf membership = BUF_INIT;
    const unsigned cores = uv_available_parallelism();
    if (text_file_read_bytes("/proc/self/cgroup", CGROUP_FILE_MAX, &membership, NULL)) return cores;
    return usable_cores_within(cores, membership.data, "/sys/fs/cgroup");
}

unsigned usable_cores_edges(unsigned cores)
{
    const unsigned edges = cores / CORES_PER_EDGE;
    return edges < 1 ? 1 : edges > DEFAULT_EDGES_MAX ? DEFAULT_EDGES_MAX : edges;
}
