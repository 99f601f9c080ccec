#include "base/mem.h"
#include "base/search.h"
#include "node/network/ingress/gateway_internal.h"

#include <netinet/in.h>
#include <stdlib.h>

static struct view *view_of(const struct gateway_lookup *f)
{
    return container_of(f, struct view_lookup, lookup)->view;
}

static struct mp labels_of(const struct gateway_lookup *f, struct str ns)
{
    const struct view_namespace *n = view_find_namespace(view_of(f), ns);
    return n ? doc_root(n->labels) : (struct mp){0};
}

/* --- grants --- */

/* One `to` entry of a ReferenceGrant. */
struct grant {
    struct str ns, name; /* An empty name stands for all objects in the namespace. */
    struct mp spec;
};

static int grant_compare(const void *a, const void *b)
{
    const struct grant *x = a, *y = b;
    int order = str_cmp(x->ns, y->ns);
    return order ? order : str_cmp(x->name, y->name);
}

static void grants_read(struct view_lookup *f)
{
    const struct view_gateway *g;
    for (size_t i = 0; (g = view_next_gateway(f->view, NETWORK_GRANT, &i));) {
        struct mp spec = doc_root(g->spec);
        mp_each(to, mp_get(spec, "to")) {
            mem_grow(f->grants, f->grant_count, f->grant_cap, 16);
            f->grants[f->grant_count++] =
                (struct grant){istr_str(g->ns), mp_str(mp_get(to.value, "name")), spec};
        }
    }
    if (f->grant_count) qsort(f->grants, f->grant_count, sizeof *f->grants, grant_compare);
}

/* Returns whether one of the grants for exactly this name allows the reference. */
static bool is_granted_as(const struct view_lookup *f, const struct gateway_reference *r,
                          struct str name)
{
    const struct grant key = {.ns = r->ns, .name = name};
    size_t from = search_partition(i, f->grant_count, grant_compare(&f->grants[i], &key) < 0);
    for (; from < f->grant_count && !grant_compare(&f->grants[from], &key); from++)
        if (grant_allows(f->grants[from].spec, r)) return true;
    return false;
}

static bool is_granted(const struct gateway_lookup *f, const struct gateway_reference *r)
{
    const struct view_lookup *lookup = container_of(f, struct view_lookup, lookup);
    return is_granted_as(lookup, r, r->name) || is_granted_as(lookup, r, STR(""));
}

/* --- others --- */

const struct view_port *service_tcp_port(const struct view_service *s, int64_t number)
{
    for (unsigned i = 0; i < s->port_count; i++)
        if (s->ports[i].port == number && s->ports[i].protocol == IPPROTO_TCP) return &s->ports[i];
    return NULL;
}

static enum gateway_service find_service(const struct gateway_lookup *f, struct str ns,
                                         struct str name, int64_t port)
{
    const struct view_service *s = view_find_service(view_of(f), ns, name);
    if (!s || s->type == SERVICE_EXTERNAL_NAME) return SERVICE_ABSENT;
    return service_tcp_port(s, port) ? SERVICE_FOUND : SERVICE_WITHOUT_PORT;
}

/* Assumes that the Secret exists, because that is known only when its certificate is read. */
static bool has_secret(const struct gateway_lookup *f, struct str ns, struct str name)
{
    (void)f, (void)ns, (void)name;
    return true;
}

void view_lookup_init(struct view_lookup *f, struct view *v, const unsigned char *ports)
{
    *f = (struct view_lookup){.view = v,
                              .lookup = {.labels = labels_of,
                                         .granted = is_granted,
                                         .service = find_service,
                                         .secret = has_secret,
                                         .ports = ports}};
    grants_read(f);
}

void view_lookup_free(struct view_lookup *f)
{
    mem_free(f->grants);
}
