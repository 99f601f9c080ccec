/* Helpers for tests that send requests through HAProxy, which listens on 127.0.78.1. */
#pragma once

#include "node/host/exec.h"
#include "node/network/view_helper.h"

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

static inline int connect_to_proxy(uint16_t port)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_port = htons(port)};
    inet_pton(AF_INET, "127.0.78.1", &at.sin_addr);
    for (int i = 0; i < 200; i++) { /* it begins to listen soon after its start */
        int fd = socket(AF_INET, SOCK_STREAM, 0);
        if (!connect(fd, (struct sockaddr *)&at, sizeof at)) return fd;
        close(fd);
        poll(NULL, 0, 50);
    }
    fail_msg("HAProxy does not listen");
    return -1;
}

static inline bool can_run(void)
{
    mem_auto char *program = exec_find("haproxy");
    bool can = !geteuid() && program;
    if (!can) print_message("skipped: needs root and haproxy\n");
    return can;
}

static inline void put_gateway(struct view *v)
{
    view_put_object(v, "gatewayclasses.gateway.networking.k8s.io", "", "ours",
                    "{'metadata':{},'spec':{'controllerName':'logship.io/gateway'}}");
    view_put_object(v, "gateways.gateway.networking.k8s.io", "shop", "web",
                    "{'metadata':{},'spec':{'gatewayClassName':'ours','listeners':["
                    "{'name':'a','port':80,'protocol':'HTTP'}]}}");
}
