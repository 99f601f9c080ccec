/* Declarations that the files of the EndpointSlice mirroring controller share (mirror.c, mirror_body.c). */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_ENDPOINTS_MIRROR_INTERNAL_H
#define LOGSHIP_ACTORS_CONTROLLERS_ENDPOINTS_MIRROR_INTERNAL_H

#include "actors/controllers/endpoints/slices.h"

/* Returns the endpoints that the EndpointSlices mirroring this Endpoints object must contain. */
struct slice_content mirror_content(const struct object *endpoints);

#endif
