/* The state of one Service while admission allocates its cluster IPs (service_allocate.c) and its node ports
 * (service_ports.c). */
#pragma once

#include "actors/admission/addresses/service_allocations.h"
#include "actors/admission/addresses/service_families.h"
#include "actors/admission/plugins/plugin.h"

/* The flags of a node port. HAD means that the Service had the port before the update, and TAKEN that this admission
 * has allocated it. The FOR_* flags mark the protocols that use the port. */
enum { HAD = 1, TAKEN = 2, FOR_TCP = 4, FOR_UDP = 8, FOR_SCTP = 16 };

/* One Service that is being admitted. The ports allocated here are released when admission ends, and are reserved again
 * once the command is decided (service_allocations.h). */
struct allocation {
    struct admission_request *r;
    struct service_allocations *all;
    struct mp spec, old;
    /* The IP families and addresses that the Service will have. */
    struct service_families families;
    char chosen[2][IP_TEXT]; /* The text of the newly allocated addresses. */
    int64_t health; /* The new value of spec.healthCheckNodePort, or 0 to leave it unchanged. */
    uint8_t ports[SERVICE_PORT_COUNT]; /* The flags (HAD, TAKEN, ...) of each node port. */
    unsigned taken;
    /* Maps a Service port to its node port, so that TCP and UDP on the same port share one node port. */
    struct map shared;
    struct buf list; /* The new value of spec.ports, or empty to leave it unchanged. */
};

/* Returns a free number from the pool, or NUMBER_POOL_NONE if there is none. The first `band` numbers are used last, to
 * keep them available for Services that request a specific number. */
uint32_t allocation_choose(const struct allocation *n, const struct number_pool *range,
                           uint32_t band);
/* allocation_refuse_field rejects the Service with status 422 for the given field, and allocation_refuse rejects it
 * with status 500. Both return false. */
bool allocation_refuse_field(struct allocation *n, const char *field, const char *value,
                             const char *why);
bool allocation_refuse(struct allocation *n, const char *why);

/* Allocates the node ports that the Service requests, and chooses the ones that it leaves unset. Returns false if the
 * Service is rejected. It is defined in service_ports.c. */
bool allocation_admit_ports(struct allocation *n);
bool allocation_admit_health_port(struct allocation *n);
/* Releases the node ports that this admission took, and frees the buffers of `n`. */
void allocation_cleanup(struct allocation *n);
