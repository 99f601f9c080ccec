/* Judges what has been measured of a machine's addresses, clock, MTU and proxy settings. It does no I/O. */
#pragma once

#include "setup/machine/check_report.h"
#include "setup/machine/range_conflict.h"

struct address_state {
    struct ip chosen;
    /* The address was taken from the default route, rather than from --address or the route to a master. */
    bool is_guessed;
    bool as_master;
    /* The master that has just responded from another machine has the chosen address too. */
    bool belongs_to_master;
    /* The other interfaces on which the machine could be reached, as check_rules_note_address lists them. */
    struct buf others;
};
/* Adds an address to s->others, unless it is on the interface `chosen_device` or leads only to containers and VMs. */
void check_rules_note_address(struct address_state *s, const char *chosen_device,
                              const struct network_item *item);
void check_rules_address(const struct address_state *s, struct check_report *r);

struct clock_state {
    /* This machine's Unix time before and after the request for the cluster's time. */
    int64_t before_ms, after_ms;
    int64_t cluster_ms; /* The cluster's time, or 0 if it is unknown. */
};
void check_rules_clock(const struct clock_state *s, struct check_report *r);

/* In this struct, an MTU of 0 is unknown or not set. */
struct mtu_state {
    const char *device;
    unsigned interface; /* The MTU of `device`, which has the machine's address. */
    unsigned given;     /* The node's --mtu. */
    unsigned cluster;   /* The cluster's --mtu, or else the MTU of a master's interface. */
    unsigned path;      /* The size of the largest packet that reaches that master. */
    bool has_ipv6_pods;
};
void check_rules_mtu(const struct mtu_state *s, struct check_report *r);

/* Extracts the host and port from the value of a variable such as HTTPS_PROXY, which may omit the scheme. Returns false
 * if containerd could not use the value. */
bool check_rules_proxy_address(struct str url, struct str *host, unsigned *port);
