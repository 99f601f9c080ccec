/* Connects the API of a recording to its source, for container logs and for the reviews of a shared recording. */
#pragma once

#include "api/source/source_client.h"
#include "client/access.h"

/* The result lives as long as the process, and so must the strings in `options`. */
const struct api_source *source_access_new(const struct access_options *options, bool is_shared);

/* Appends the CAs whose client certificates the source accepts, in PEM format. A cluster may have none. */
MUST_CHECK int source_access_read_client_ca(const struct access_options *options, struct buf *pem,
                                            struct error *err);
