/* Questions a second that a node's DNS server answers on its one thread, over loopback: names of
 * services, and names outside of the cluster with a search domain, which do not exist.
 *
 *   bench_dns [SERVICES [QUESTIONS]]   default: 10000, 1000000 */
#include "base/mem.h"
#include "node/network/dns/dns.h"
#include "node/network/dns/dns_message.h"
#include "proto/codec/json.h"

#include <arpa/inet.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>
#include <uv.h>

enum { PORT = 15399, AT_ONCE = 64 };

static atomic_bool ready;

static void put_service(struct view *v, unsigned i)
{
    buf_auto struct buf doc = BUF_INIT, record = BUF_INIT;
    char name[32], json[80];
    size_t used;
    struct network_record r;
    snprintf(name, sizeof name, "service-%05u", i);
    snprintf(json, sizeof json, "{\"metadata\":{},\"spec\":{\"clusterIP\":\"10.96.%u.%u\"}}",
             i >> 8 & 255, i & 255);
    if (json_parse(json, strlen(json), &doc, NULL)) abort();
    struct object *o = object_new(ident_new(kind_service, istr_of("shop"), str_of(name)),
                                  doc_from_buf(&doc), NULL);
    network_record_write(o->id, o, &record);
    if (network_record_read((struct str){record.data, record.len}, &r, &used, NULL) != 1) abort();
    if (view_put(v, &r, NULL)) abort();
    object_unref(o);
}

static void *serve(void *arg)
{
    uv_loop_t loop;
    struct dns *dns;
    struct error err;
    struct dns_options options = {.loop = &loop, .view = view_new(istr_of("n1"))};
    uv_loop_init(&loop);
    if (dns_sockets_open(&options.sockets, (struct ip[2]){{4, {127, 0, 0, 1}}}, PORT, &err) ||
        dns_open(&dns, &options, &err))
        fprintf(stderr, "%s\n", err.text), exit(1);
    for (unsigned i = 0; i < *(unsigned *)arg; i++) put_service(options.view, i);
    view_end_sync(options.view, VIEW_CLUSTER, 1);
    view_settle(options.view);
    ready = true;
    uv_run(&loop, UV_RUN_DEFAULT);
    return NULL;
}

static double thread_seconds(pthread_t thread)
{
    clockid_t clock;
    struct timespec t;
    if (pthread_getcpuclockid(thread, &clock) || clock_gettime(clock, &t)) abort();
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static size_t make_question(const char *name, char out[512])
{
    static const char header[DNS_HEADER] = {1, 2, 1, 0, 0, 1};
    struct dns_name n;
    if (!dns_name_from(str_of(name), &n)) abort();
    memcpy(out, header, sizeof header);
    memcpy(out + DNS_HEADER, n.bytes, n.size);
    memcpy(out + DNS_HEADER + n.size, "\0\1\0\1", 4);
    return (size_t)DNS_HEADER + n.size + 4;
}

/* Keeps some questions on the way; a lost packet only makes the next round shorter. */
static void ask(const char *what, const char *format, unsigned names, unsigned count,
                pthread_t server)
{
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_port = htons(PORT)};
    struct timeval limit = {.tv_usec = 100 * 1000};
    struct timespec begin, end;
    int fd = socket(AF_INET, SOCK_DGRAM, 0);
    unsigned answered = 0;
    inet_pton(AF_INET, "127.0.0.1", &to.sin_addr);
    if (connect(fd, (struct sockaddr *)&to, sizeof to)) abort();
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
    double cpu = thread_seconds(server);
    clock_gettime(CLOCK_MONOTONIC, &begin);
    for (unsigned sent = 0; sent < count; sent += AT_ONCE) {
        char name[128], message[512], answer[2048];
        for (unsigned i = 0; i < AT_ONCE; i++) {
            snprintf(name, sizeof name, format, (sent + i) % names); // NOLINT: see the callers
            size_t n = make_question(name, message);
            if (send(fd, message, n, 0) < 0) abort();
        }
        for (unsigned i = 0; i < AT_ONCE; i++) answered += recv(fd, answer, sizeof answer, 0) > 0;
    }
    clock_gettime(CLOCK_MONOTONIC, &end);
    double s = (double)(end.tv_sec - begin.tv_sec) + (double)(end.tv_nsec - begin.tv_nsec) / 1e9;
    cpu = thread_seconds(server) - cpu;
    printf("%-34s %8.0f a second, %.1f us of the server's CPU each, %u lost\n", what, answered / s,
           cpu * 1e6 / answered, count - answered);
}

int main(int argc, char **argv)
{
    unsigned services = argc > 1 ? (unsigned)atoi(argv[1]) : 10000;
    unsigned count = argc > 2 ? (unsigned)atoi(argv[2]) : 1000000;
    pthread_t server;
    count -= count % AT_ONCE;
    pthread_create(&server, NULL, serve, &services);
    while (!ready) sched_yield();
    ask("names of services", "service-%05u.shop.svc.cluster.local", services, count, server);
    ask("other names with a search domain", "www%u.example.com.shop.svc.cluster.local", services,
        count, server);
    return 0;
}
