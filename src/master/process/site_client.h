/* Carries the core's calls to the masters of other sites over HTTPS, with one connection for each master. It runs on
 * the core thread. */
#pragma once

#include "master/sites/sites.h"
#include "net/tls/tls.h"

#include <uv.h>

struct site_client {
    struct site_net net;
    uv_loop_t *loop;
    struct tls_config *tls; /* It presents this master's certificate. */
    struct list connections;
};

void site_client_init(struct site_client *c, uv_loop_t *loop, struct tls_config *tls);
