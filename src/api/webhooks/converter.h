/* The converter (api/server/conversion.h) that calls conversion webhooks. It sends objects in batches and caches the
 * results.
 *
 * The cache is keyed by an object's content, so it serves gets, lists, watches and historical reads equally. An object
 * that is already being converted is not sent again, so a change costs one call however many clients watch it. A
 * converter belongs to the thread of its event loop. */
#pragma once

#include "api/connect/service_dialer.h"
#include "api/server/conversion.h"

struct webhook_failures;

/* Creates a converter. If way->node_tls is NULL, it can call only webhooks that have a URL, not those behind a
 * Service. */
struct converter *converter_new(const struct service_dialer_options *way,
                                struct webhook_failures *failures);
/* Closes the converter's connections once the last conversion has finished, and then calls `closed`, which may be
 * NULL. */
void converter_close(struct converter *c, void (*closed)(void *arg), void *arg);
/* Frees a converter that has been closed. `c` may be NULL. */
void converter_free(struct converter *c);
