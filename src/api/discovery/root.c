/* Serves GET /, which lists the available paths. */
#include "api/discovery/discovery.h"
#include "api/discovery/handlers.h"
#include "api/server/reply.h"
#include "proto/record/record.h"

__attribute__((format(printf, 2, 3))) static void root_put(struct record_list *paths,
                                                           const char *format, ...)
{
    buf_auto struct buf path = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&path, format, args);
    va_end(args);
    record_list_add(paths, FIELD_TEXT(NULL, &path));
}

static void root_put_groups(struct request *r, struct record_list *paths)
{
    struct discovery d;
    discovery_gather(r->api, &d);
    for (size_t i = 0; i < d.group_count; i++) {
        const struct discovery_group *g = &d.groups[i];
        if (!g->name[0]) continue;
        root_put(paths, "/apis/%s", g->name);
        for (unsigned n = 0; n < g->count; n++)
            root_put(paths, "/apis/%s/%s", g->name, g->versions[n]);
    }
    discovery_free(&d);
}

void serve_root(struct request *r)
{
    static const char *const plain[] = {
        "/healthz",        "/healthz/etcd", "/healthz/ping", "/livez",       "/livez/etcd",
        "/livez/ping",     "/metrics",      "/metrics/slis", "/openapi/v2",  "/openapi/v3",
        "/openid/v1/jwks", "/readyz",       "/readyz/etcd",  "/readyz/ping", "/version"};
    buf_auto struct buf json = BUF_INIT;
    record_list_auto struct record_list paths = {0};
    root_put(&paths, "/.well-known/openid-configuration");
    root_put(&paths, "/api");
    root_put(&paths, "/api/v1");
    root_put(&paths, "/apis");
    root_put(&paths, "/apis/");
    root_put_groups(r, &paths);
    for (size_t i = 0; i < COUNT_OF(plain); i++) root_put(&paths, "%s", plain[i]);
    for (const struct plain_path *p = r->api->plain_paths; !r->api->live && p->path; p++)
        if (str_starts(str_of(p->path), "/logship/") && plain_path_handler(r->api, p))
            root_put(&paths, "%s", p->path);
    record_write_json(&json, RECORD(FIELD_LIST("paths", &paths)));
    reply_json(r, 200, &json);
}
