/* URLs, split into their parts. */
#ifndef LOGSHIP_KUBE_CEL_URL_H
#define LOGSHIP_KUBE_CEL_URL_H

#include "base/buf.h"
#include "base/str.h"

#include <stdbool.h>

/* The parts of "https://user@[::1]:80/a?b=c#d", as written. */
struct cel_url {
    struct str scheme;
    struct str rest; /* all behind the scheme */
    struct str host; /* "[::1]:80" */
    struct str hostname, port;
    struct str path, query;
};

/* NULL, or what is wrong. Only absolute URLs and absolute paths are URLs here. */
const char *cel_url_parse(struct str text, struct cel_url *out);
/* A path whose special characters are all escaped, as Go writes it. */
void cel_url_escape_path(struct str path, struct buf *out);
bool cel_url_is_escaped(struct str s); /* each % has two digits */
void cel_url_unescape(struct str s, bool plus_is_space, struct buf *out);

#endif
