/* Parses the statistics that the kernel offers as text, in cgroups and in /proc. The functions do no I/O. */
#pragma once

#include "base/str.h"

/* The value of a limit that is not set. */
#define KERNEL_UNLIMITED UINT64_MAX

/* Reads the number in a column, counted from 0, after the word `key` at the start of a line. If `key` is NULL, it reads
 * a column of the first line. The kernel's spellings of "no limit" become KERNEL_UNLIMITED. */
bool kernel_number(struct str text, const char *key, unsigned column, uint64_t *out);

/* The time in which tasks had to wait for a resource (pressure stall information). */
struct stall {
    uint64_t total_us;
    /* The percentages of the last 10, 60 and 300 seconds, in hundredths. */
    uint64_t averages[3];
};
struct stalls {
    bool known;
    struct stall some, full; /* These count when at least one task waited, and when all did. */
};
/* Parses a file such as cpu.pressure. */
struct stalls kernel_stalls(struct str text);

enum traffic_counter {
    TRAFFIC_BYTES,
    TRAFFIC_PACKETS,
    TRAFFIC_ERRORS,
    TRAFFIC_DROPPED,
    TRAFFIC_COUNTERS
};
struct interface_traffic {
    char name[16];
    uint64_t received[TRAFFIC_COUNTERS], sent[TRAFFIC_COUNTERS];
};
/* Takes the next interface from the rest of /proc/PID/net/dev. Like cAdvisor, it skips loopback and the host's ends of
 * containers' interfaces. It also skips names that are not printable ASCII, because a pod can choose them. */
bool kernel_next_interface(struct str *rest, struct interface_traffic *out);

enum io_counter { IO_READ_BYTES, IO_WRITTEN_BYTES, IO_READS, IO_WRITES, IO_COUNTERS };
struct device_io {
    uint64_t device; /* The device number, as makedev returns it. */
    uint64_t counts[IO_COUNTERS];
};
struct device_ios {
    struct device_io *items; /* The owner frees the array with mem_free. */
    size_t count, cap;
};
enum io_format {
    IO_FORMAT_V2,            /* io.stat */
    IO_FORMAT_V1_BYTES,      /* blkio.throttle.io_service_bytes_recursive */
    IO_FORMAT_V1_OPERATIONS, /* blkio.throttle.io_serviced_recursive */
};
/* Stores the counts from a cgroup's file in the entries of their devices. A device without I/O gets no entry. */
void kernel_cgroup_io(struct str text, enum io_format format, struct device_ios *out);
/* Takes the next device, with its name, from the rest of /proc/diskstats. */
bool kernel_next_disk(struct str *rest, struct str *name, struct device_io *out);
