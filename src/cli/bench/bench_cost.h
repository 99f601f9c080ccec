/* What the processes of a cluster cost: processor time and resident memory, as Linux counts them. */
#ifndef LOGSHIP_CLI_BENCH_BENCH_COST_H
#define LOGSHIP_CLI_BENCH_BENCH_COST_H

#include "proto/record/record.h"

#include <math.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

double process_cpu_s(pid_t pid);
double process_rss_mb(pid_t pid);
double process_peak_mb(pid_t pid); /* the maximum since the last reset */
void process_peak_reset(pid_t pid);

/* Of a control plane. */
enum { CONTROL_PLANE_MAX = 64 };
struct control_plane {
    pid_t pids[CONTROL_PLANE_MAX]; /* the leader first, if it is known */
    size_t count;
};
/* Adds all processes of this machine with one of these program names ("etcd,kube-apiserver").
 * False: one of the names has no process. */
bool control_plane_add_named(struct control_plane *p, const char *names);

struct cost {
    double first_cpu_s, other_cpu_s; /* of the first process, and the sum of the others */
    double first_mb, other_mb;
};
struct cost control_plane_cost(const struct control_plane *p);

/* What each of many pods cost between two moments. Processes other than the leader: the sum of all. */
struct pod_cost {
    double leader_rss_mb; /* in the end; 0: the processes are not known */
    double leader_cpu_us, others_cpu_us, leader_kb, others_kb;
};
struct pod_cost cost_for_each(const struct cost *from, const struct cost *to, uint64_t pods);
void pod_cost_show(const struct pod_cost *c); /* as lines of the results */

/* Results as a line of JSON. */
void bench_print(struct record_field results);
#define FIELD_ROUNDED(name, value) FIELD_INT(name, llrint(value))
#define POD_COST_FIELDS(c)                                                                         \
    FIELD_GROUP(FIELD_DECIMAL("leader_rss_mb", (c).leader_rss_mb, 1),                              \
                FIELD_DECIMAL("leader_cpu_us", (c).leader_cpu_us, 1),                              \
                FIELD_DECIMAL("others_cpu_us", (c).others_cpu_us, 1),                              \
                FIELD_DECIMAL("total_cpu_us", (c).leader_cpu_us + (c).others_cpu_us, 1),           \
                FIELD_DECIMAL("leader_kb", (c).leader_kb, 2),                                      \
                FIELD_DECIMAL("others_kb", (c).others_kb, 2))

#endif
