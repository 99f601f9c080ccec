/* Reads the machine's capacity and description for the Node object. */
#include "node/agent/agent.h"

#include "base/clock.h"
#include "node/host/huge_pages.h"
#include "node/host/paths.h"
#include "node/host/pids.h"
#include "node/runtime/housekeeping.h"
#include "node/runtime/runtime_features.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <sys/utsname.h>
#include <unistd.h>

/* Copies the value from the first line of the form NAME=value or NAME: value in a text file. */
static void line_value(const char *file, const char *name, char *out, size_t n)
{
    struct buf buf_auto text = BUF_INIT;
    if (path_read(file, &text, NULL) < 0 || !text.len) return;
    struct str rest = {text.data, text.len}, line;
    while (rest.p && str_split(&rest, '\n', &line)) {
        if (!str_starts(line, name)) continue;
        size_t skip = strlen(name);
        line.p += skip, line.n -= skip;
        while (line.n && strchr("=: \"", line.p[0])) line.p++, line.n--;
        while (line.n && line.p[line.n - 1] == '"') line.n--;
        snprintf(out, n, "%.*s", STR_ARGS(line));
        return;
    }
}

static int read_pid_policy(struct agent *a, int64_t reserved, struct error *err)
{
    int64_t capacity = pids_capacity("/proc");
    if (capacity && reserved >= capacity)
        return error_set(
            err, E_INVALID,
            "this machine has %lld process IDs, and reserving %lld leaves none for pods; "
            "lower --system-reserved or --kube-reserved",
            (long long)capacity, (long long)reserved);
    a->pids = (struct pid_policy){.reserved = reserved, .eviction = a->limits};
    return pid_limits_parse(a->options.pod_max_pids, &a->pids.pod_max, err);
}

/* Returns the disk of the nearest directory that exists, because --check runs before `dir` has been created. */
static struct statvfs disk_of(const char *dir)
{
    mem_auto char *path = mem_printf("%s%s/", *dir == '/' ? "" : "./", dir);
    struct statvfs disk;
    for (char *slash; (slash = strrchr(path, '/')); *slash = '\0') {
        slash[1] = '\0';
        if (statvfs(path, &disk) == 0) return disk;
    }
    return (struct statvfs){0};
}

int agent_info_resources(struct agent *a, struct error *err)
{
    const struct node_options *o = &a->options;
    struct node_info *f = &a->info;
    struct reservation reservation;
    char memory[64] = "0";
    line_value("/proc/meminfo", "MemTotal", memory, sizeof memory);
    snprintf(a->memory, sizeof a->memory, "%lldKi", strtoll(memory, NULL, 10));
    const struct statvfs disk = disk_of(o->dir);
    snprintf(a->storage, sizeof a->storage, "%lluKi",
             (unsigned long long)disk.f_blocks * disk.f_frsize / 1024);
    snprintf(a->cpu, sizeof a->cpu, "%ld", sysconf(_SC_NPROCESSORS_ONLN));
    f->cpu = o->cpu ? o->cpu : a->cpu;
    f->memory = o->memory ? o->memory : a->memory;
    f->storage = a->storage;
    const char *const capacity[RESERVED_RESOURCES] = {f->cpu, f->memory, f->storage};
    int rc = reservation_parse(o->system_reserved, o->kube_reserved, &reservation, err);
    if (!rc) rc = read_pid_policy(a, reservation.amount[RESERVED_PIDS], err);
    if (!rc) rc = reservation_subtract(&reservation, &a->limits, capacity, &f->reserved, err);
    huge_pages_put(HUGE_PAGES_DIR, &a->huge_pages);
    if (!rc && !o->memory)
        reservation_subtract_huge_pages(f->memory, huge_pages_total(mp_read_buf(&a->huge_pages)),
                                        &f->reserved);
    return rc;
}

void agent_info(struct agent *a)
{
    const struct node_options *o = &a->options;
    const struct node_info resources = a->info;
    struct utsname u;
    if (uname(&u) == 0) {
        snprintf(a->kernel, sizeof a->kernel, "%s", u.release);
        const char *arch = !strcmp(u.machine, "x86_64")    ? "amd64"
                           : !strcmp(u.machine, "aarch64") ? "arm64"
                                                           : u.machine;
        snprintf(a->arch, sizeof a->arch, "%s", arch);
    }
    line_value("/etc/os-release", "PRETTY_NAME", a->os_image, sizeof a->os_image);
    line_value("/etc/machine-id", "", a->machine_id, sizeof a->machine_id);
    runtime_put_images(a->runtime, &a->images);
    a->info = (struct node_info){
        .huge_pages = mp_read_buf(&a->huge_pages),
        .images = mp_read_buf(&a->images),
        .renewal = a->masters.renewal,
        .name = o->name,
        .address = a->network.address,
        .ranges = a->network.wanted,
        .range_count = a->network.wanted_count,
        .cpu = resources.cpu,
        .memory = resources.memory,
        .storage = resources.storage,
        .reserved = resources.reserved,
        .pods = o->pods ? o->pods : 110,
        .labels = o->labels,
        .boot_id = a->masters.boot,
        .machine_id = a->machine_id,
        .agent_id = a->id,
        .kernel = a->kernel,
        .os_image = a->os_image,
        .runtime = runtime_version(a->runtime),
        .runtime_features = runtime_features(a->runtime),
        .architecture = a->arch,
        .not_ready = a->problem[0] ? a->problem : NULL,
        .awaits_plugin = a->lacks_plugin,
        .ready_since_s = clock_wall_s(),
    };
}
