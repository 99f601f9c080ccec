#include "kube/validation/webhook_url.h"

#include <string.h>
#include <strings.h>

bool webhook_url_split(struct str url, struct webhook_url *out)
{
    static const char scheme[] = "https://";
    const size_t skipped = strlen(scheme);
    struct str rest;
    *out = (struct webhook_url){.host = STR("")};
    if (url.n < skipped || strncasecmp(url.p, scheme, skipped) != 0) return false;
    out->fragment = (struct str){url.p + skipped, url.n - skipped};
    if (!str_split(&out->fragment, '#', &out->query) || !str_split(&out->query, '?', &rest))
        return true;
    const char *slash = memchr(rest.p, '/', rest.n);
    out->host = (struct str){rest.p, slash ? (size_t)(slash - rest.p) : rest.n};
    out->path = (struct str){slash, rest.n - out->host.n};
    return true;
}
