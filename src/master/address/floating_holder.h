/* Competes for the floating address while this master can serve clients, and holds it while the master has the lease
 * (address_lease.h). Use it only on the core thread. */
#pragma once

#include "master/address/address_lease.h"
#include "master/address/address_setting.h"
#include "master/address/floating_ip.h"
#include "master/address/floating_listener.h"
#include "master/core.h"

#include <uv.h>

/* A check on the thread pool of whether another machine uses the address. */
struct holder_probe {
    struct bulk_job job;
    struct floating_ip target;
    struct error result;
    bool is_running;
    uint64_t due_ms;
};

struct floating_holder {
    struct core *core;
    const char *api_address;             /* The address at which the master's API listens anyway. */
    struct floating_listener *listeners; /* The list to which each edge adds its listener. */
    uv_timer_t timer;
    struct address_lease lease;
    char address[SETTING_ADDRESS_TEXT]; /* The floating address with its port, or "". */
    struct floating_ip floating;
    /* No machine outside the cluster uses the address: a probe has shown that, or another master has held it. */
    bool is_ours;
    struct holder_probe probe;
    /* Why this machine cannot hold the address, and why the last probe failed. The codes are 0 if nothing is wrong. */
    struct error obstacle, conflict;
    /* The following monotonic times are 0 if the event has not happened. */
    uint64_t added_ms, renewed_ms, announced_ms, checked_ms, obstacle_ms, leader_seen_ms, stop_ms;
};

void floating_holder_open(struct floating_holder *h, struct core *core, uv_loop_t *loop,
                          const char *api_address);
/* Switches to the floating address of the setting, if it has one, and gives up any other. */
void floating_holder_configure(struct floating_holder *h, const struct address_setting *setting);
/* Handles a message from another master, if it is about the lease. */
void floating_holder_receive(struct floating_holder *h, uint64_t from, struct str bytes);
/* Gives the address up for good, after running requests have had `grace_ms` to finish. */
void floating_holder_stop(struct floating_holder *h, unsigned grace_ms);
