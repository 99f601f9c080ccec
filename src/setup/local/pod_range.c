#include "setup/local/pod_range.h"

#include "base/mem.h"
#include "base/str.h"
#include "setup/local/processes.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <stdio.h>

static unsigned by_port(unsigned long long api_port)
{
    return (unsigned)(api_port % POD_RANGES);
}

unsigned pod_range_of(const struct cluster_settings *s)
{
    return s->pod_range ? (unsigned)s->pod_range : POD_RANGE_FIRST + by_port(s->api_port);
}

char *pod_range_node_address(const struct cluster_settings *s, unsigned k)
{
    return mem_printf("10.%u.%u.1", pod_range_of(s), k);
}

unsigned pod_range_pick(unsigned long long api_port, const bool taken[POD_RANGES])
{
    unsigned first = by_port(api_port);
    for (unsigned i = 0; i < POD_RANGES; i++)
        if (!taken[(first + i) % POD_RANGES]) return POD_RANGE_FIRST + (first + i) % POD_RANGES;
    /* All ranges are taken. The cluster's nodes will report that theirs is in use. */
    return POD_RANGE_FIRST + first;
}

static void take(bool taken[POD_RANGES], unsigned first, unsigned second)
{
    if (first == 10 && second >= POD_RANGE_FIRST && second < POD_RANGE_FIRST + POD_RANGES)
        taken[second - POD_RANGE_FIRST] = true;
}

/* Marks the ranges in which this machine has an address. This also covers networks that do not belong to Logship. */
static void take_addresses(bool taken[POD_RANGES])
{
    struct ifaddrs *all = NULL;
    if (getifaddrs(&all)) return;
    for (const struct ifaddrs *a = all; a; a = a->ifa_next) {
        if (!a->ifa_addr || a->ifa_addr->sa_family != AF_INET) continue;
        uint32_t ip =
            ntohl(((const struct sockaddr_in *)(const void *)a->ifa_addr)->sin_addr.s_addr);
        take(taken, ip >> 24, ip >> 16 & 0xff);
    }
    freeifaddrs(all);
}

/* Marks the range in a process's --pod-cidr argument, because a node that has just started has no address yet. */
static bool take_argument(void *ctx, pid_t pid, struct str command_line)
{
    (void)pid;
    struct str word;
    bool next = false;
    while (str_split(&command_line, '\0', &word)) {
        unsigned first, second;
        if (next && sscanf(word.p, "%u.%u.", &first, &second) == 2) take(ctx, first, second);
        next = str_is(word, "--pod-cidr");
    }
    return true;
}

unsigned pod_range_choose(unsigned long long api_port)
{
    bool taken[POD_RANGES] = {false};
    take_addresses(taken);
    processes_each_command(take_argument, taken);
    return pod_range_pick(api_port, taken);
}
