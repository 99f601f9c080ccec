#include "node/runtime/housekeeping.h"

#include "base/clock.h"
#include "base/compare.h"
#include "base/mem.h"
#include "base/trace.h"
#include "node/host/exec.h"
#include "node/host/paths.h"
#include "node/host/relocate.h"
#include "node/runtime/pod_logs.h"
#include "node/runtime/runtime_internal.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

/* --- logs --- */

#define STAMP_FORMAT "%Y%m%d-%H%M%S"

/* Lists the rotated log files of one run. Their names contain the time, so sorting puts the oldest first. */
static size_t rotated_list(const char *dir, const char *prefix, char ***out)
{
    DIR *d = opendir(dir);
    struct dirent *entry;
    char **names = NULL;
    size_t count = 0, cap = 0;
    while (d && (entry = readdir(d))) {
        if (strncmp(entry->d_name, prefix, strlen(prefix)) != 0) continue;
        mem_grow(names, count, cap, 8);
        names[count++] = mem_printf("%s/%s", dir, entry->d_name);
    }
    if (d) closedir(d);
    if (count) qsort(names, count, sizeof *names, compare_c_strings);
    *out = names;
    return count;
}

/* Returns the time for the name of the next rotated file. It must sort last even if the clock was set back, or it would
 * be removed as the oldest. */
static time_t rotated_next_time(const char *dir, const char *prefix)
{
    char **names;
    struct tm last = {0};
    time_t now = clock_wall_s();
    size_t count = rotated_list(dir, prefix, &names);
    if (count &&
        strptime(names[count - 1] + strlen(dir) + 1 + strlen(prefix), STAMP_FORMAT, &last) &&
        timegm(&last) > now)
        now = timegm(&last) + 1;
    for (size_t i = 0; i < count; i++) mem_free(names[i]);
    mem_free(names);
    return now;
}

/* Removes the oldest files, and compresses all but the newest, which a client may still be following. */
static void rotated_tidy(const char *dir, const char *prefix)
{
    char **names;
    size_t count = rotated_list(dir, prefix, &names);
    for (size_t i = 0; i < count; i++) {
        bool packed = str_ends(str_of(names[i]), ".gz");
        if (count - i > LOG_FILES - 1)
            (void)remove(names[i]);
        else if (!packed && i + 1 < count)
            (void)exec_run(EXEC("gzip", "-f", names[i]), NULL, NULL, NULL);
        mem_free(names[i]);
    }
    mem_free(names);
}

/* A container whose log was deleted, as by a cleaner of /var/log, would write to an invisible file without a limit. */
static void log_restore(const struct runtime_pod *p, const char *container, const char *id)
{
    struct stat st;
    mem_auto char *entry = pod_logs_entry(p), *pod_dir = relocate_resolve(entry);
    mem_auto char *dir = mem_printf("%s/%s", pod_dir, container);
    Cri__ContainerRequest request = CRI__CONTAINER_REQUEST__INIT;
    request.container_id = (char *)id;
    if (lstat(entry, &st) < 0 || path_make_dir(dir, 0755, NULL) < 0 ||
        cri_call(p->runtime->cri, CRI_REOPEN_CONTAINER_LOG, &request, NULL, NULL, NULL) == 0)
        return;
    /* The container has ended meanwhile, and its pod may be gone. */
    (void)rmdir(dir);
    if (S_ISLNK(st.st_mode) && lstat(entry, &st) < 0) (void)rmdir(pod_dir);
}

void runtime_rotate_log(const struct runtime_pod *p, const char *container, unsigned attempt,
                        const char *id)
{
    struct stat st;
    struct tm t;
    char stamp[32];
    const struct pod_brief *b = p->brief;
    mem_auto char *dir =
        mem_printf("%s/logs/%s_%s_%s/%s", p->runtime->dir, b->ns, b->name, b->uid, container);
    mem_auto char *log = mem_printf("%s/%u.log", dir, attempt),
                  *prefix = mem_printf("%u.log.", attempt);
    if (stat(log, &st) < 0) return log_restore(p, container, id);
    if (st.st_size <= LOG_MAX) return;
    time_t now = rotated_next_time(dir, prefix);
    if (!gmtime_r(&now, &t)) return;
    strftime(stamp, sizeof stamp, STAMP_FORMAT, &t);
    mem_auto char *old = mem_printf("%s.%s", log, stamp);
    Cri__ContainerRequest request = CRI__CONTAINER_REQUEST__INIT;
    struct error err = {0};
    request.container_id = (char *)id;
    if (path_exists(old) || rename(log, old) < 0) return;
    if (cri_call(p->runtime->cri, CRI_REOPEN_CONTAINER_LOG, &request, NULL, NULL, &err) < 0) {
        trace_warn("node", "%s: the log cannot be rotated: %s", log, err.text);
        (void)rename(old, log);
        return;
    }
    rotated_tidy(dir, prefix);
}

/* --- resources for eviction --- */

static int64_t memory_line(struct str text, const char *name)
{
    struct str line, word;
    int64_t kib = 0;
    while (text.n && str_split(&text, '\n', &line)) {
        if (!str_starts(line, name)) continue;
        while (line.n && str_split(&line, ' ', &word))
            if (str_to_i64(word, &kib)) return kib * 1024;
    }
    return 0;
}

static void disk_state(const char *path, struct machine_state *out, enum eviction_signal bytes,
                       enum eviction_signal inodes)
{
    struct statvfs disk;
    if (statvfs(path, &disk) < 0) return;
    out->capacity[bytes] = (int64_t)(disk.f_blocks * disk.f_frsize);
    out->available[bytes] = (int64_t)(disk.f_bavail * disk.f_frsize);
    if (inodes == SIGNALS) return;
    out->capacity[inodes] = (int64_t)disk.f_files;
    out->available[inodes] = (int64_t)disk.f_favail;
}

static void process_state(const struct runtime *r, struct machine_state *out)
{
    struct pid_usage usage;
    runtime_pid_usage(r, &usage);
    out->capacity[SIGNAL_PROCESSES] = usage.capacity;
    out->available[SIGNAL_PROCESSES] = pid_limits_available(&usage);
}

void runtime_machine_state(const struct runtime *r, struct machine_state *out)
{
    struct buf buf_auto memory = BUF_INIT;
    mem_auto char *images = mem_printf("%s/containerd", r->dir);
    *out = (struct machine_state){0};
    if (path_read("/proc/meminfo", &memory, NULL) == 0) {
        struct str text = {memory.data, memory.len};
        out->capacity[SIGNAL_MEMORY] = memory_line(text, "MemTotal:");
        out->available[SIGNAL_MEMORY] = memory_line(text, "MemAvailable:");
    }
    /* Like the kubelet's signal allocatableMemory.available, this protects the reserved memory. */
    int64_t left;
    if (runtime_pods_memory_left(r, &left) && left < out->available[SIGNAL_MEMORY])
        out->available[SIGNAL_MEMORY] = left;
    disk_state(r->dir, out, SIGNAL_DISK, SIGNAL_INODES);
    if (r->own) disk_state(images, out, SIGNAL_IMAGE_DISK, SIGNALS);
    process_state(r, out);
}

void runtime_collect_images(struct runtime *r, bool all)
{
    struct error err = {0};
    /* With an external runtime (--cri), other programs may use the images, so removing them is left to its operator. */
    if (!r->own) return;
    containerd_trim_log(r->dir);
    int64_t freed = images_collect(r->images, all, &err);
    if (freed < 0)
        trace_warn("node", "unused images cannot be removed: %s", err.text);
    else if (freed > 0)
        trace_info("node", "removed unused images, freeing %lld MiB", (long long)(freed >> 20));
}

void runtime_put_images(const struct runtime *r, struct buf *out)
{
    struct error err = {0};
    /* The Node's Ready condition already reports a runtime that is down. */
    if (images_list(r->images, out, &err) < 0)
        trace_debug("node", "cannot list the runtime's images: %s", err.text);
}

void runtime_reclaim_volumes(struct runtime *r)
{
    mem_auto char *storage = mem_printf("%s/storage", r->dir);
    mem_auto char *pods = mem_printf("%s/run/volumes", r->dir);
    volumes_reclaim(r->api, r->node, storage, pods);
}

int runtime_list_disk(struct runtime *r, struct container_disk **out, size_t *count,
                      struct error *err)
{
    struct label_filter labels;
    Cri__ContainerStatsFilter filter = CRI__CONTAINER_STATS_FILTER__INIT;
    Cri__ListContainerStatsRequest request = CRI__LIST_CONTAINER_STATS_REQUEST__INIT;
    Cri__ListContainerStatsResponse *answer = NULL;
    label_filter_make(r, NULL, &labels);
    filter.label_selector = labels.entries;
    filter.n_label_selector = labels.count;
    request.filter = &filter;
    *out = NULL;
    *count = 0;
    int rc = cri_call(r->cri, CRI_LIST_CONTAINER_STATS, &request, NULL, &answer, err);
    if (rc < 0) return rc;
    *out = mem_zalloc((answer->n_stats + 1) * sizeof **out);
    for (size_t i = 0; i < answer->n_stats; i++) {
        const Cri__ContainerStats *s = answer->stats[i];
        if (!s->attributes || !s->writable_layer || !s->writable_layer->used_bytes) continue;
        struct container_disk *d = &(*out)[(*count)++];
        snprintf(d->id, sizeof d->id, "%s", s->attributes->id);
        d->bytes = (int64_t)s->writable_layer->used_bytes->value;
        if (s->writable_layer->inodes_used) d->inodes = s->writable_layer->inodes_used->value;
    }
    cri_answer_free(answer);
    return 0;
}

int64_t runtime_pod_disk(const struct runtime_pod *p, char **over)
{
    struct pod_environment v;
    pod_environment_open(p, &v);
    int64_t bytes = volumes_measure(&v.volumes, over) + pod_logs_size(v.log_dir);
    pod_environment_close(&v);
    return bytes;
}
