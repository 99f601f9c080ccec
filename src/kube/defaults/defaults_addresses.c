/* Defaults for fields that exist in two forms: a single address for old clients, and a list for new ones. If one form
 * is missing, it is filled in from the other. If they disagree, the single address wins. */
#include "proto/record/record.h"
#include "proto/schema/schema_tables.h"

/* The names of the single field and the list field. `key` is the field of a list item that holds the address, or NULL
 * if the items are plain strings. */
struct address_pair {
    const char *one, *many, *key;
};
static const struct address_pair pod_ips = {"podIP", "podIPs", "ip"},
                                 node_cidrs = {"podCIDR", "podCIDRs", NULL};

static struct str address_first(const struct address_pair *p, struct mp object)
{
    struct mp first = mp_at(mp_get(object, p->many), 0);
    return mp_str(p->key ? mp_get(first, p->key) : first);
}

static bool address_put_one(const struct address_pair *p, const struct default_scope *at,
                            struct mp given, struct buf *out)
{
    struct str first = address_first(p, at->object);
    if (mp_str(given).n || !first.n) {
        if (given.type != MP_END) mp_put(out, given);
        return given.type != MP_END;
    }
    mp_put_str(out, first);
    return true;
}

static bool address_put_many(const struct address_pair *p, const struct default_scope *at,
                             struct mp given, struct buf *out)
{
    struct str one = mp_str(mp_get(at->object, p->one));
    if (!one.n || str_eq(one, address_first(p, at->object))) {
        if (given.type != MP_END) mp_put(out, given);
        return given.type != MP_END;
    }
    record_write(
        out, FIELD_ARRAY(NULL, p->key ? RECORD(FIELD_TEXT(p->key, one)) : FIELD_TEXT(NULL, one)));
    return true;
}

default_fn default_pod_ip, default_pod_ips, default_node_cidr, default_node_cidrs;
bool default_pod_ip(const struct default_scope *at, struct mp given, struct buf *out)
{
    return address_put_one(&pod_ips, at, given, out);
}
bool default_pod_ips(const struct default_scope *at, struct mp given, struct buf *out)
{
    return address_put_many(&pod_ips, at, given, out);
}
bool default_node_cidr(const struct default_scope *at, struct mp given, struct buf *out)
{
    return address_put_one(&node_cidrs, at, given, out);
}
bool default_node_cidrs(const struct default_scope *at, struct mp given, struct buf *out)
{
    return address_put_many(&node_cidrs, at, given, out);
}
