#include "node/network/ingress/gateway_hosts.h"

#include "base/mem.h"

#include <stdio.h>

enum { KEY_MAX = 300 }; /* The size of a buffer for "PORT/HOSTNAME". */

/* Writes the key "PORT/HOSTNAME" and returns its length, or 0 if it is too long. A wildcard may be passed without its
 * star, as in ".example.com". */
static size_t host_key(uint16_t port, struct str name, char key[KEY_MAX])
{
    const char *star = name.n && name.p[0] == '.' ? "*" : "";
    int n = snprintf(key, KEY_MAX, "%u/%s%.*s", port, star, STR_ARGS(name));
    return n < KEY_MAX ? (size_t)n : 0;
}

static struct gateway_host *host_find(const struct host_table *t, uint16_t port, struct str name)
{
    char key[KEY_MAX];
    size_t n = host_key(port, name, key);
    return n ? map_get(&t->by_key, key, n) : NULL;
}

struct gateway_host *host_need(struct host_table *t, const struct gateway_listener *l,
                               struct str name)
{
    char key[KEY_MAX];
    size_t n = host_key(l->proxy_port, name, key);
    struct gateway_host *h = n ? map_get(&t->by_key, key, n) : NULL;
    if (h || !n) return h;
    h = mem_zalloc(sizeof *h + n + 1);
    memcpy(h->key, key, n);
    h->name = name;
    h->listener = l->hostname;
    h->port = l->port;
    h->proxy_port = l->proxy_port;
    h->tls = l->tls;
    h->id = t->count + 1;
    mem_grow(t->all, t->count, t->cap, 16); // NOLINT: an array of pointers
    t->all[t->count++] = h;
    map_put(&t->by_key, h->key, n, h);
    return h;
}

/* Replaces *name with the next less specific pattern, written without its star. For example, "a.b.c" becomes ".b.c",
 * then ".c", then "". Returns false if there is none. */
static bool host_widen(struct str *name)
{
    if (!name->n) return false;
    if (name->p[0] == '*') *name = (struct str){name->p + 1, name->n - 1};
    const char *end = name->p + name->n, *dot = memchr(name->p + 1, '.', name->n - 1);
    *name = dot ? (struct str){dot, (size_t)(end - dot)} : STR("");
    return true;
}

const struct gateway_host *host_serving(const struct host_table *t, uint16_t port, struct str name)
{
    const struct gateway_host *h = host_find(t, port, name);
    while (!h && host_widen(&name)) h = host_find(t, port, name);
    return h;
}

const struct gateway_host *host_next_wider(const struct host_table *t, const struct gateway_host *h,
                                           struct str *name)
{
    while (host_widen(name)) {
        const struct gateway_host *wider = host_find(t, h->proxy_port, *name);
        if (wider && str_eq(wider->listener, h->listener)) return wider;
    }
    return NULL;
}

bool host_belongs_to(const struct host_table *t, const struct gateway_listener *l, struct str name)
{
    do {
        const struct gateway_host *h = host_find(t, l->proxy_port, name);
        if (h && str_eq(h->listener, h->name)) return str_eq(h->name, l->hostname);
    } while (host_widen(&name));
    return false;
}

/* --- matches --- */

int rule_match_compare(const void *a, const void *b)
{
    const struct rule_match *x = a, *y = b;
    if (x->exact != y->exact) return x->exact ? -1 : 1;
    int order = str_cmp(x->path, y->path);
    if (order) return order;
    if (x->has_method != y->has_method) return x->has_method ? -1 : 1;
    if (x->headers != y->headers) return x->headers > y->headers ? -1 : 1;
    if (x->params != y->params) return x->params > y->params ? -1 : 1;
    return (x->order > y->order) - (x->order < y->order);
}

static void add_match(struct gateway_host *h, const struct view_gateway *route, struct mp rule,
                      struct mp match, unsigned order)
{
    struct mp path = mp_get(match, "path"), value = mp_get(path, "value");
    struct rule_match m = {.route = route,
                           .rule = rule,
                           .match = match,
                           .path = value.type == MP_STR ? value.s : STR("/"),
                           .exact = mp_is(mp_get(path, "type"), "Exact"),
                           .has_method = mp_get(match, "method").type == MP_STR,
                           .headers = mp_get(match, "headers").count,
                           .params = mp_get(match, "queryParams").count,
                           .order = order};
    while (!m.exact && m.path.n && m.path.p[m.path.n - 1] == '/') m.path.n--;
    mem_grow(h->matches, h->count, h->cap, 4);
    h->matches[h->count++] = m;
}

void host_add_rules(struct gateway_host *h, const struct view_gateway *route, unsigned order)
{
    /* The route was already added through another Gateway. */
    if (h->count && h->matches[h->count - 1].route == route) return;
    struct mp rules = mp_get(doc_root(route->spec), "rules");
    mp_each(r, rules) {
        struct mp matches = mp_get(r.value, "matches");
        if (!matches.count) add_match(h, route, r.value, (struct mp){0}, order++);
        mp_each(m, matches) add_match(h, route, r.value, m.value, order++);
    }
}

static void group_paths(struct gateway_host *h)
{
    if (!h->count) return;
    qsort(h->matches, h->count, sizeof *h->matches, rule_match_compare);
    h->groups = mem_alloc(h->count * sizeof *h->groups);
    for (unsigned i = 0; i < h->count; i++) {
        const struct rule_match *m = &h->matches[i];
        struct path_group *last = i ? &h->groups[h->group_count - 1] : NULL;
        if (last && last->first->exact == m->exact && str_eq(last->first->path, m->path))
            last->count++;
        else
            h->groups[h->group_count++] = (struct path_group){.first = m, .count = 1};
    }
    for (unsigned i = 0; i < h->group_count; i++) {
        struct path_group *g = &h->groups[i];
        map_put(g->first->exact ? &h->exact : &h->prefix, g->first->path.p, g->first->path.n, g);
    }
}

void hosts_group(struct host_table *t)
{
    for (unsigned i = 0; i < t->count; i++) group_paths(t->all[i]);
}

void hosts_free(struct host_table *t)
{
    for (unsigned i = 0; i < t->count; i++) {
        struct gateway_host *h = t->all[i];
        map_free(&h->exact);
        map_free(&h->prefix);
        map_free(&h->ingress_exact);
        map_free(&h->ingress_prefix);
        mem_free(h->groups);
        mem_free(h->matches);
        mem_free(h);
    }
    map_free(&t->by_key);
    mem_free(t->all);
}
