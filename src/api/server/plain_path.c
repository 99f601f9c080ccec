#include "api/server/plain_path.h"

#include "api/server/reply.h"

static void plain_path_refuse_on_recording(struct request *r)
{
    reply_error(
        r, 404, NULL,
        "this is a recording, which has no %s: only the options of 'logship record' configure it",
        r->plain->path);
}

request_handler *plain_path_handler(const struct api *a, const struct plain_path *p)
{
    if (a->recording && p->needs_cluster) return plain_path_refuse_on_recording;
    return p->by_master ? a->options.master_handlers[p->by_master] : p->serve;
}

const struct plain_path *plain_path_find(const struct api *a, struct str path)
{
    struct str trimmed = path;
    while (trimmed.n > 1 && trimmed.p[trimmed.n - 1] == '/') trimmed.n--;
    for (const struct plain_path *p = a->plain_paths; p->path; p++) {
        struct str asked = p->by_master ? path : trimmed;
        bool tree = p->path[1] && str_ends(str_of(p->path), "/") && str_starts(asked, p->path);
        if ((tree || str_is(asked, p->path)) && plain_path_handler(a, p)) return p;
    }
    return NULL;
}
