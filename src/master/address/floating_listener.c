#include "master/address/floating_listener.h"

#include "api/api.h"
#include "base/clock.h"
#include "base/mem.h"
#include "node/host/interface.h"
#include "proto/node/join_token.h"

#include <netinet/in.h>
#include <stdio.h>
#include <uv.h>

enum { DISCONNECT_WAIT_MS = 100 };

struct listener_task {
    struct inbox_task task;
    struct floating_listener *listener;
    char address[ADDRESS_TEXT];
    struct ip ip;
};

static void listeners_post(struct floating_listener *first, struct listener_task *task)
{
    for (task->listener = first; task->listener; task->listener = task->listener->next) {
        struct listener_task *copy = mem_copy(task, sizeof *task);
        atomic_fetch_add(&task->listener->pending, 1);
        inbox_post(task->listener->inbox, &copy->task);
    }
}

static void listener_task_end(struct listener_task *t)
{
    atomic_fetch_sub(&t->listener->pending, 1);
    mem_free(t);
}

static void listener_move(struct inbox_task *task)
{
    struct listener_task *t = container_of(task, struct listener_task, task);
    t->listener->result = (struct error){0};
    api_listen_also(t->listener->api, t->address[0] ? t->address : NULL, &t->listener->result);
    listener_task_end(t);
}

void floating_listeners_move(struct floating_listener *first, const char *address)
{
    struct listener_task task = {.task.run = listener_move};
    snprintf(task.address, sizeof task.address, "%s", address);
    listeners_post(first, &task);
}

int floating_listeners_result(struct floating_listener *first, struct error *err)
{
    for (struct floating_listener *l = first; l; l = l->next) {
        if (atomic_load(&l->pending)) return E_BUSY;
        if (l->result.code) return error_set(err, l->result.code, "%s", l->result.text);
    }
    return 0;
}

/* A socket that listens at "::" reports IPv4 addresses in their IPv4-mapped form. */
static struct ip local_ip(const struct sockaddr_in6 *own)
{
    struct ip ip = ip_of_socket((const struct sockaddr *)own), four = {.size = 4};
    if (ip.size != 16 || !IN6_IS_ADDR_V4MAPPED(&own->sin6_addr)) return ip;
    memcpy(four.bytes, ip.bytes + 12, 4);
    return four;
}

/* Shutting the socket down works for every protocol that a connection may have switched to. Its owner sees the end of
 * the stream and frees it. A listening socket has no peer, and is skipped. */
static void disconnect_handle(uv_handle_t *handle, void *ip)
{
    struct sockaddr_in6 own = {0}, peer;
    socklen_t own_size = sizeof own, peer_size = sizeof peer;
    int fd;
    if (handle->type == UV_TCP && !uv_fileno(handle, &fd) &&
        !getsockname(fd, (struct sockaddr *)&own, &own_size) &&
        ip_equal(local_ip(&own), *(const struct ip *)ip) &&
        !getpeername(fd, (struct sockaddr *)&peer, &peer_size))
        shutdown(fd, SHUT_RDWR);
}

static void listener_disconnect(struct inbox_task *task)
{
    struct listener_task *t = container_of(task, struct listener_task, task);
    uv_walk(t->listener->loop, disconnect_handle, &t->ip);
    listener_task_end(t);
}

void floating_listeners_disconnect(struct floating_listener *first, struct ip ip)
{
    uint64_t end_ms = clock_now_ms() + DISCONNECT_WAIT_MS;
    listeners_post(first, &(struct listener_task){.task.run = listener_disconnect, .ip = ip});
    for (struct floating_listener *l = first; l; l = l->next)
        while (atomic_load(&l->pending) && clock_now_ms() < end_ms) uv_sleep(1);
}
