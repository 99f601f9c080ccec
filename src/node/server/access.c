#include "node/server/access.h"

#include "base/mem.h"

static const char *verb_of(struct str method)
{
    static const char *const verbs[][2] = {{"GET", "get"},     {"HEAD", "get"},
                                           {"POST", "create"}, {"PUT", "update"},
                                           {"PATCH", "patch"}, {"DELETE", "delete"}};
    for (size_t i = 0; i < COUNT_OF(verbs); i++)
        if (str_is(method, verbs[i][0])) return verbs[i][1];
    return "create";
}

struct access_attributes access_attributes_of(struct str method, struct str part)
{
    static const struct {
        const char *part, *subresources[2];
    } rows[] = {
        {.part = "stats", .subresources = {"stats"}},
        {.part = "metrics", .subresources = {"metrics"}},
        {.part = "pods", .subresources = {"pods", "proxy"}},
        {.part = "runningpods", .subresources = {"pods", "proxy"}},
        {.part = "healthz", .subresources = {"healthz", "proxy"}},
        {.part = "configz", .subresources = {"configz", "proxy"}},
    };
    /* A WebSocket starts with GET, but read-only permission must not allow a client to run commands. */
    static const char *const streams[] = {"exec", "attach", "portForward"};
    struct access_attributes wanted = {verb_of(method), {"proxy"}};
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        if (str_is(part, rows[i].part))
            wanted = (struct access_attributes){wanted.verb,
                                                {rows[i].subresources[0], rows[i].subresources[1]}};
    for (size_t i = 0; i < COUNT_OF(streams); i++)
        if (str_is(part, streams[i])) wanted.verb = "create";
    return wanted;
}
