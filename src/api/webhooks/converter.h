/* Calls conversion webhooks (api/server/conversion.h), with many objects in a call, and keeps what they answer.
 *
 * The cache knows an object by its content, so it serves reads, lists, watches and the past alike. An object that is
 * being converted is not asked for again: a change costs one call, however many clients watch it. Belongs to the
 * thread of its loop. */
#ifndef LOGSHIP_API_WEBHOOKS_CONVERTER_H
#define LOGSHIP_API_WEBHOOKS_CONVERTER_H

#include "api/connect/service_dialer.h"
#include "api/server/conversion.h"

struct webhook_failures;

/* Without way->node_tls only webhooks with a URL can be called. */
struct converter *converter_new(const struct service_dialer_options *way,
                                struct webhook_failures *failures);
/* Closes its connections when the last conversion is over, and calls `closed` then, which may be NULL. */
void converter_close(struct converter *c, void (*closed)(void *arg), void *arg);
void converter_free(struct converter *c); /* after that; NULL is fine */

#endif
