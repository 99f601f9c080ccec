/* Records warning Events for Ingresses that the proxies cannot fully serve. */
#pragma once

#include "actors/controllers/common/recorder.h"

/* Warns about settings that have no effect: annotations for other controllers, regular expressions as paths, backends
 * that are not Services, and parameters of the IngressClass. `class` may be NULL. */
void ingress_warn_ignored(struct recorder *r, const struct object *ingress,
                          const struct object *class);
/* Warns about Services and certificates that do not exist or cannot be used. They may be created after the Ingress, so
 * call this some time after the Ingress last changed. */
void ingress_warn_missing(struct recorder *r, struct system *s, const struct object *ingress);
