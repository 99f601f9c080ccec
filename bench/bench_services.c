/* Measures what Services cost a node: the kernel's rules, beside the same services in the form that
 * kube-proxy gives them (nftables mode: a chain for each service and endpoint). In a network
 * namespace of its own; needs root.
 *
 *   bench_services [SERVICES [ENDPOINTS]]   default: 10000 services with 5 endpoints each; the form
 *                                           of kube-proxy takes minutes then */
#include "base/mem.h"
#include "node/host/exec.h"
#include "node/network/services/services.h"
#include "proto/codec/json.h"

#include <arpa/inet.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

enum { CHANGES = 200, PACKETS = 2000, PATIENCE_MS = 15 * 60 * 1000 };

static const struct network_self self = {.ips = {{4, {192, 0, 2, 1}}},
                                         .ranges = {{{4, {10, 244, 1, 0}}, 24}},
                                         .dir = "/nowhere",
                                         .device = "lsbench"};

struct bench {
    uv_loop_t loop;
    struct view *view;
    struct services *services;
    unsigned count, endpoints;
};

static void check(int rc, const struct error *err)
{
    if (!rc) return;
    fprintf(stderr, "bench_services: %s\n", err->text);
    exit(1);
}

static double seconds_of(struct timeval t)
{
    return (double)t.tv_sec + (double)t.tv_usec / 1e6;
}

/* Of this process and the programs that it ran, with the kernel's work for them. */
static double cpu_now(void)
{
    struct rusage own, programs;
    getrusage(RUSAGE_SELF, &own);
    getrusage(RUSAGE_CHILDREN, &programs);
    return seconds_of(own.ru_utime) + seconds_of(own.ru_stime) + seconds_of(programs.ru_utime) +
           seconds_of(programs.ru_stime);
}

static void program_run(const char *const *argv, const struct buf *input)
{
    struct error err = {0};
    struct exec_options options = {
        .input = input->data, .input_len = input->len, .timeout_ms = PATIENCE_MS};
    check(exec_run(argv, &options, NULL, &err), &err);
}

/* --- objects --- */

static void object_put(struct bench *b, const struct kind *kind, const char *name, struct buf *json)
{
    buf_auto struct buf doc = BUF_INIT, record = BUF_INIT;
    struct error err = {0};
    struct network_record r;
    size_t used;
    check(json_parse(json->data, json->len, &doc, &err), &err);
    struct ident *id = ident_new(kind, istr_of("shop"), str_of(name));
    struct object *o = object_new(id, doc_from_buf(&doc), NULL);
    network_record_write(id, o, &record);
    if (network_record_read((struct str){record.data, record.len}, &r, &used, &err) != 1) abort();
    check(view_put(b->view, &r, &err), &err);
    object_unref(o);
    buf_free(json);
}

static void service_put(struct bench *b, unsigned i)
{
    struct buf json = BUF_INIT;
    char name[32];
    snprintf(name, sizeof name, "s%u", i);
    buf_printf(
        &json,
        "{\"metadata\":{},\"spec\":{\"clusterIP\":\"10.96.%u.%u\",\"clusterIPs\":[\"10.96.%u."
        "%u\"],\"ports\":[{\"port\":80,\"protocol\":\"%s\"}]}}",
        i >> 8, i & 255, i >> 8, i & 255, i ? "TCP" : "UDP");
    object_put(b, kind_service, name, &json);
}

/* `shift` moves one endpoint to another address. */
static void slice_put(struct bench *b, unsigned i, unsigned shift)
{
    struct buf json = BUF_INIT;
    char name[32];
    snprintf(name, sizeof name, "s%u", i);
    buf_printf(&json,
               "{\"metadata\":{\"labels\":{\"kubernetes.io/service-name\":\"%s\"}},\"addressType\":"
               "\"IPv4\",\"ports\":[{\"name\":\"\",\"port\":8080,\"protocol\":\"%s\"}],"
               "\"endpoints\":[",
               name, i ? "TCP" : "UDP");
    for (unsigned e = 0; e < b->endpoints; e++) {
        unsigned pod = i * b->endpoints + e + (e ? 0 : shift << 17);
        buf_printf(&json, "%s{\"addresses\":[\"10.%u.%u.%u\"]}", e ? "," : "", 128 + (pod >> 16),
                   pod >> 8 & 255, pod & 255);
    }
    buf_puts(&json, "]}");
    object_put(b, kind_endpointslice, name, &json);
}

static void settle(struct bench *b)
{
    view_end_sync(b->view, VIEW_CLUSTER, 1);
    view_settle(b->view);
    while (!services_are_written(b->services)) {
        struct pollfd loop = {uv_backend_fd(&b->loop), POLLIN, 0};
        poll(&loop, 1, uv_backend_timeout(&b->loop));
        uv_run(&b->loop, UV_RUN_NOWAIT);
    }
}

/* --- the first packet of a connection --- */

static int compare(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

static double first_packet_us(const char *ip, uint16_t port)
{
    static double samples[PACKETS];
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(port)};
    inet_pton(AF_INET, ip, &to.sin_addr);
    for (unsigned i = 0; i < PACKETS; i++) {
        int fd = socket(AF_INET, SOCK_DGRAM, 0);
        struct timespec from, until;
        if (connect(fd, (struct sockaddr *)&to, sizeof to) < 0) perror("connect");
        clock_gettime(CLOCK_MONOTONIC, &from);
        if (send(fd, "x", 1, 0) < 0) perror("send");
        clock_gettime(CLOCK_MONOTONIC, &until);
        samples[i] = (double)(until.tv_sec - from.tv_sec) * 1e6 +
                     (double)(until.tv_nsec - from.tv_nsec) / 1e3;
        close(fd);
    }
    qsort(samples, PACKETS, sizeof *samples, compare);
    return samples[PACKETS / 2];
}

/* --- the form of kube-proxy --- */

static void endpoint_chain(struct buf *t, unsigned i, unsigned e, unsigned pod)
{
    char ip[20];
    snprintf(ip, sizeof ip, "10.%u.%u.%u", 128 + (pod >> 16), pod >> 8 & 255, pod & 255);
    buf_printf(t,
               "chain endpoint-%u-%u {\nip saddr %s jump masquerade-it\nmeta l4proto %s dnat to "
               "%s:8080\n}\n",
               i, e, ip, i ? "tcp" : "udp", ip);
}

static void chains_put(const struct bench *b, struct buf *t)
{
    buf_puts(t, "table ip kube-proxy {\n"
                "map services { type ipv4_addr . inet_proto . inet_service : verdict; }\n"
                "chain masquerade-it {\nmeta mark set meta mark or 0x4000\n}\n"
                "chain output { type nat hook output priority -100; "
                "ip daddr . meta l4proto . th dport vmap @services\n}\n");
    for (unsigned i = 0; i < b->count; i++) {
        for (unsigned e = 0; e < b->endpoints; e++) endpoint_chain(t, i, e, i * b->endpoints + e);
        buf_printf(t,
                   "chain service-%u {\nip daddr 10.96.%u.%u %s dport 80 ip saddr != 10.128.0.0/9 "
                   "jump masquerade-it\nnumgen random mod %u vmap {",
                   i, i >> 8, i & 255, i ? "tcp" : "udp", b->endpoints);
        for (unsigned e = 0; e < b->endpoints; e++)
            buf_printf(t, "%s %u : goto endpoint-%u-%u", e ? "," : "", e, i, e);
        buf_puts(t, " }\n}\n");
    }
    buf_puts(t, "}\nadd element ip kube-proxy services {");
    for (unsigned i = 0; i < b->count; i++)
        buf_printf(t, "%s 10.96.%u.%u . %s . 80 : goto service-%u", i ? "," : "", i >> 8, i & 255,
                   i ? "tcp" : "udp", i);
    buf_puts(t, " }\n");
}

static void bench_chains(const struct bench *b)
{
    buf_auto struct buf text = BUF_INIT, change = BUF_INIT;
    chains_put(b, &text);
    double start = cpu_now();
    program_run(EXEC("nft", "-f", "-"), &text);
    printf("as kube-proxy: load                 %10.3f s\n", cpu_now() - start);
    buf_puts(&change, "flush chain ip kube-proxy endpoint-1-0\ntable ip kube-proxy {\n");
    endpoint_chain(&change, 1, 0, 1 << 18);
    buf_puts(&change, "}\n");
    start = cpu_now();
    program_run(EXEC("nft", "-f", "-"), &change);
    printf("as kube-proxy: change an endpoint   %10.3f ms\n", (cpu_now() - start) * 1e3);
    printf("as kube-proxy: first packet         %10.1f us\n", first_packet_us("10.96.0.0", 80));
}

/* --- ours --- */

static void bench_maps(struct bench *b)
{
    service_put(b, 0);
    slice_put(b, 0, 0);
    settle(b);
    printf("first packet straight to the pod    %10.1f us\n", first_packet_us("10.128.0.0", 8080));
    printf("first packet with 1 service         %10.1f us\n", first_packet_us("10.96.0.0", 80));
    for (unsigned i = 1; i < b->count; i++) service_put(b, i), slice_put(b, i, 0);
    double start = cpu_now();
    settle(b);
    printf("load                                %10.3f s\n", cpu_now() - start);
    double endpoint = 0, service = 0;
    for (unsigned i = 1; i <= CHANGES; i++) {
        slice_put(b, i % b->count, i % 2 + 1);
        start = cpu_now();
        settle(b);
        endpoint += cpu_now() - start;
    }
    for (unsigned i = 0; i < CHANGES; i++) {
        service_put(b, b->count + i);
        start = cpu_now();
        settle(b);
        service += cpu_now() - start;
    }
    printf("change an endpoint                  %10.3f ms\n", endpoint * 1e3 / CHANGES);
    printf("add a service                       %10.3f ms\n", service * 1e3 / CHANGES);
    printf("first packet with %-6u services   %10.1f us\n", b->count,
           first_packet_us("10.96.0.0", 80));
}

static int server_open(void)
{
    struct sockaddr_in any = {.sin_family = AF_INET, .sin_port = htons(8080)};
    int fd = socket(AF_INET, SOCK_DGRAM, 0);
    if (bind(fd, (struct sockaddr *)&any, sizeof any) < 0) perror("bind");
    return fd;
}

int main(int argc, char **argv)
{
    struct bench b = {.count = argc > 1 ? (unsigned)strtoul(argv[1], NULL, 10) : 10000,
                      .endpoints = argc > 2 ? (unsigned)strtoul(argv[2], NULL, 10) : 5};
    struct error err = {0};
    struct buf network = BUF_INIT;
    if (unshare(CLONE_NEWNET) < 0) return perror("bench_services: a network namespace"), 1;
    buf_puts(&network, "link set lo up\nlink add services type bridge\nlink set services up\n"
                       "address add 192.0.2.1/32 dev lo\nroute add local 10.128.0.0/9 dev lo\n"
                       "route add 10.96.0.0/12 dev services src 192.0.2.1\n");
    program_run(EXEC("ip", "-batch", "-"), &network);
    buf_free(&network);
    int server = server_open();
    printf("%u services with %u endpoints each; times are of the processor\n", b.count,
           b.endpoints);
    uv_loop_init(&b.loop);
    b.view = view_new(istr_of("n1"));
    check(services_open(&b.services, &b.loop, b.view, &self, &err), &err);
    bench_maps(&b);
    services_close(b.services);
    services_remove(self.device);
    uv_run(&b.loop, UV_RUN_DEFAULT);
    view_free(b.view);
    bench_chains(&b);
    close(server);
    return 0;
}
