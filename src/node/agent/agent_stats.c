/* Writes the resource usage of the node, its pods and their containers in the format of the kubelet's
 * /stats/summary. */
#include "node/agent/agent.h"

#include "base/clock.h"
#include "proto/node/usage.h"
#include "proto/record/record.h"

#include <sys/statvfs.h>

/* The resource usage of a container, a pod or the node. */
struct amounts {
    /* The cumulative CPU time, and the current working set in bytes. */
    uint64_t cpu_us, memory;
    /* The average CPU usage during the last heartbeat interval, in millionths of a core. */
    uint64_t cpu_rate;
    bool has_rate;
};

/* Expands to the "cpu" and "memory" fields. `total` is the memory capacity in bytes, or 0 to omit availableBytes. */
#define AMOUNTS(used, total, now_s)                                                                \
    FIELD_MAP(                                                                                     \
        "cpu", FIELD_TIME("time", now_s),                                                          \
        FIELD_IF((used).has_rate, FIELD_INT("usageNanoCores", (int64_t)(used).cpu_rate * 1000)),   \
        FIELD_INT("usageCoreNanoSeconds", (used).cpu_us * 1000)),                                  \
        FIELD_MAP("memory", FIELD_TIME("time", now_s), available_memory(total, (used).memory),     \
                  FIELD_INT("workingSetBytes", (used).memory))

static struct record_field available_memory(uint64_t total, uint64_t used)
{
    return FIELD_IF(total > used, FIELD_INT("availableBytes", total - used));
}

static void put_disk(const char *dir, int64_t now_s, struct buf *out)
{
    struct statvfs disk;
    if (statvfs(dir, &disk) != 0) return;
    record_write(out,
                 RECORD(FIELD_TIME("time", now_s),
                        FIELD_INT("availableBytes", disk.f_bavail * disk.f_frsize),
                        FIELD_INT("capacityBytes", disk.f_blocks * disk.f_frsize),
                        FIELD_INT("usedBytes", (disk.f_blocks - disk.f_bfree) * disk.f_frsize),
                        FIELD_INT("inodesFree", disk.f_favail), FIELD_INT("inodes", disk.f_files),
                        FIELD_INT("inodesUsed", disk.f_files - disk.f_ffree)));
}

static void put_node(const struct agent *a, const struct usage_report *report, int64_t now_s,
                     struct buf *out)
{
    static const struct uid none;
    const struct usage_sample *own;
    struct machine_usage machine;
    agent_measure_machine(&machine);
    struct amounts used = {.cpu_us = machine.cpu_us, .memory = machine.memory};
    used.has_rate = report && usage_find(report, &none, &own);
    if (used.has_rate) used.cpu_rate = own->cpu;
    buf_auto struct buf disk = BUF_INIT;
    put_disk(a->dir, now_s, &disk);
    record_write(out, RECORD(FIELD_TEXT("nodeName", a->options.name),
                             FIELD_TIME("startTime", now_s - clock_uptime_s()),
                             AMOUNTS(used, machine.memory_total, now_s),
                             OMIT_EMPTY(FIELD_VALUE("fs", &disk))));
}

static void add_container(const struct agent_pod *p, unsigned i, const struct usage_report *report,
                          int64_t now_s, struct record_list *list, struct amounts *pod)
{
    const struct worker_container *c = &p->worker.containers[i];
    const struct usage_sample *stats;
    struct container_usage now;
    if (c->state != CONTAINER_RUNNING ||
        !runtime_measure(p->agent->runtime, &p->brief, c->id, &now))
        return;
    struct amounts used = {.cpu_us = now.cpu_us, .memory = now.memory};
    size_t count = report ? usage_find(report, &p->uid, &stats) : 0;
    for (size_t k = 0; k < count; k++)
        if (stats[k].container == agent_usage_index(&p->worker, i))
            used.cpu_rate = stats[k].cpu, used.has_rate = true;
    record_list_add(list, RECORD(FIELD_TEXT("name", c->name), FIELD_TIME("startTime", c->started_s),
                                 AMOUNTS(used, 0, now_s)));
    pod->cpu_us += used.cpu_us;
    pod->memory += used.memory;
    pod->cpu_rate += used.cpu_rate;
    pod->has_rate = pod->has_rate || used.has_rate;
}

static void add_pod(const struct agent_pod *p, const struct usage_report *report, int64_t now_s,
                    struct record_list *list)
{
    struct amounts sum = {0};
    record_list_auto struct record_list containers = {0};
    for (unsigned i = 0; i < p->worker.count; i++)
        add_container(p, i, report, now_s, &containers, &sum);
    record_list_add(list, RECORD(FIELD_MAP("podRef", FIELD_TEXT("name", p->brief.name),
                                           FIELD_TEXT("namespace", p->brief.ns),
                                           FIELD_TEXT("uid", p->brief.uid)),
                                 FIELD_TIME("startTime", p->info.started_s),
                                 FIELD_LIST("containers", &containers), AMOUNTS(sum, 0, now_s)));
}

void agent_put_stats(struct agent *a, struct buf *json)
{
    buf_auto struct buf node = BUF_INIT;
    record_list_auto struct record_list pods = {0};
    struct usage_report *report = usage_read(mp_read_buf(&a->usage));
    struct agent_pod *p;
    int64_t now_s = clock_wall_s();
    put_node(a, report, now_s, &node);
    for (size_t i = 0; (p = map_next(&a->pods, &i));)
        if (p->worker.sandbox == SANDBOX_READY) add_pod(p, report, now_s, &pods);
    usage_report_unref(report);
    record_write_json(json, RECORD(FIELD_VALUE("node", &node), FIELD_LIST("pods", &pods)));
}
