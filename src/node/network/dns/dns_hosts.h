/* Indexes the endpoints of Services for DNS, by host name and by address. The endpoints of headless Services are always
 * in the address index. Those of other Services are listed on demand, and by name only. */
#pragma once

#include "node/network/view/view.h"

enum { DNS_HOST_LABEL = 64 };
struct dns_host {
    const struct view_service *service;
    struct dns_host *same_name; /* The next endpoint with the same name. */
    istr cluster;               /* The endpoint's cluster if it is imported, and NULL otherwise. */
    struct ip ip;
    char name[DNS_HOST_LABEL];
};
struct dns_hosts {
    struct dns_host *items; /* The ready endpoints, without duplicate addresses. */
    unsigned count, turn;
    struct map by_name;
};

/* Writes the endpoint's DNS label, which is its hostname or else its address in the form "10-1-2-3". */
void dns_host_label(const struct view_endpoint *e, char out[DNS_HOST_LABEL]);
/* Returns the Service's endpoint index, and builds it if necessary. The index is valid until the Service changes. */
struct dns_hosts *dns_hosts_of(struct view_service *s);
struct dns_host *dns_hosts_find(const struct dns_hosts *h, struct str label);
/* Updates the indexes after the Service has changed. `reverse` maps a struct ip to its struct dns_host, for the
 * endpoints of all headless Services. */
void dns_hosts_update(struct view_service *s, struct map *reverse);
void dns_hosts_drop(struct view_service *s, struct map *reverse);
