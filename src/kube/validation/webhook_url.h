/* Splits the URL of a webhook, for validation and for the call. */
#pragma once

#include "base/str.h"

struct webhook_url {
    struct str host; /* It includes the port and any user information. */
    struct str path, query, fragment;
};

/* Returns false and leaves all parts empty unless the scheme is https, in either case. */
bool webhook_url_split(struct str url, struct webhook_url *out);
