/* The proxies try only a limited number of matches for one path of a host. Routes whose path has more must report that
 * in their status, so this file counts the matches of each path. Matches without further conditions (headers, query,
 * method) are not counted, because they accept every request and no match is tried after them. */
#include "actors/controllers/gateway/gateway_internal.h"
#include "base/mem.h"

#include <assert.h>

/* The number of matches that all routes together have for one path of a hostname. */
struct path_matches {
    unsigned count;
    uint32_t key_len;
    char key[]; /* "HOSTNAME/PATH", followed by "=" for an exact path or "*" for a prefix. */
};

static bool has_conditions(struct mp match)
{
    return mp_get(match, "method").type == MP_STR || mp_get(match, "headers").count ||
           mp_get(match, "queryParams").count;
}

static void put_key(struct buf *out, struct str hostname, struct mp path)
{
    bool exact = mp_is(mp_get(path, "type"), "Exact");
    struct str value = mp_str(mp_get(path, "value"));
    while (!exact && value.n && value.p[value.n - 1] == '/') value.n--;
    buf_clear(out);
    if (hostname.n) buf_append(out, hostname.p, hostname.n);
    if (value.n) buf_append(out, value.p, value.n);
    if (!value.n) buf_putc(out, '/');
    buf_putc(out, exact ? '=' : '*');
}

typedef bool match_visit(struct gateway_controller *c, struct str key, void *arg);

/* Calls `visit` for each match of the route that has further conditions, until `visit` returns true. */
static void each_match(struct gateway_controller *c, const struct object *route, match_visit *visit,
                       void *arg)
{
    buf_auto struct buf key = BUF_INIT;
    struct mp hostnames = doc_path(route->body, "spec.hostnames");
    struct mp_iter host = mp_items(hostnames);
    for (bool any = !hostnames.count; any || mp_iter_next(&host); any = false) {
        struct str name = any ? STR("") : mp_str(host.value);
        struct mp rules = doc_path(route->body, "spec.rules");
        mp_each(r, rules)
            mp_each(m, mp_get(r.value, "matches")) {
                if (!has_conditions(m.value)) continue;
                put_key(&key, name, mp_get(m.value, "path"));
                if (visit(c, buf_str(&key), arg)) return;
            }
    }
}

/* When a path crosses the limit in either direction, all routes are rechecked, because the status of the other routes
 * with that path changes too. */
static bool count_match(struct gateway_controller *c, struct str key, void *arg)
{
    const int change = *(const int *)arg;
    struct path_matches *matches = map_get(&c->path_matches, key.p, key.n);
    if (!matches) {
        matches = mem_zalloc(sizeof *matches + key.n);
        memcpy(matches->key, key.p, key.n);
        matches->key_len = (uint32_t)key.n;
        map_put(&c->path_matches, matches->key, key.n, matches);
    }
    bool before = matches->count > GATEWAY_MATCHES_MAX;
    matches->count += (unsigned)change;
    c->limits_changed |= before != (matches->count > GATEWAY_MATCHES_MAX);
    if (!matches->count) mem_free(map_del(&c->path_matches, key.p, key.n));
    return false;
}

void path_matches_follow(struct gateway_controller *c, const struct change *change)
{
    int more = 1, less = -1;
    if (change->before && change->after && change->before->body == change->after->body) return;
    if (change->before) each_match(c, change->before, count_match, &less);
    if (change->after) each_match(c, change->after, count_match, &more);
}

void path_matches_free(struct gateway_controller *c)
{
    struct path_matches *matches;
    for (size_t i = 0; (matches = map_next(&c->path_matches, &i));) mem_free(matches);
    map_free(&c->path_matches);
}

static bool find_excess(struct gateway_controller *c, struct str key, void *arg)
{
    const struct path_matches *matches = map_get(&c->path_matches, key.p, key.n);
    if (!matches || matches->count <= GATEWAY_MATCHES_MAX) return false;
    *(const struct path_matches **)arg = matches;
    return true;
}

struct gateway_fault path_matches_check(struct gateway_controller *c, const struct object *route)
{
    const struct path_matches *matches = NULL;
    static_assert(GATEWAY_MATCHES_MAX == 1024, "the text says so");
    each_match(c, route, find_excess, &matches);
    if (!matches) return (struct gateway_fault){0};
    return (struct gateway_fault){.text = "only the 1024 most specific HTTPRoute matches for one "
                                          "hostname and path are tried; there are more for",
                                  .subject = {matches->key, matches->key_len - 1}};
}
