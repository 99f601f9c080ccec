#include "setup/backup/old_masters.h"

#include "base/mem.h"
#include "master/address/address_setting.h"
#include "proto/node/join_token.h"

#include <assert.h>

void old_masters_free(struct old_masters *o)
{
    mem_free(o->items);
}

static struct old_master *old_add(struct old_masters *o, const char *text, bool is_api)
{
    istr address = istr_of(text);
    for (size_t i = 0; i < o->count; i++)
        if (o->items[i].address == address) return &o->items[i];
    mem_grow(o->items, o->count, o->cap, 16);
    o->items[o->count] = (struct old_master){.address = address, .is_api = is_api};
    return &o->items[o->count++];
}

void old_masters_add_group(struct old_masters *o, const char *const *addresses, size_t count,
                           bool is_api)
{
    assert(o->group_count < 64);
    /* The voter of a cluster that was restored before has a placeholder without a port. */
    for (size_t i = 0; i < count; i++)
        if (strchr(addresses[i], ':'))
            old_add(o, addresses[i], is_api)->groups |= UINT64_C(1) << o->group_count;
    o->group_count++;
}

void old_masters_add_sites(struct old_masters *o, const struct site_view *v)
{
    for (unsigned i = 0; i < v->master_count; i++) {
        const char *site[SITE_MASTERS_MAX] = {0};
        size_t count = 0;
        for (unsigned k = 0; k < v->master_count; k++)
            if (strcmp(v->masters[k].site, v->masters[i].site) == 0)
                site[count++] = v->masters[k].api;
        if (site[0] == v->masters[i].api) old_masters_add_group(o, site, count, true);
    }
}

static void old_add_cluster_addresses(struct old_masters *o, struct world *w)
{
    istr ns = istr_of(SITES_NAMESPACE);
    mem_auto struct address_setting *setting = mem_new(struct address_setting);
    for (struct actor *a = world_first(w, kind_secret, ns); a; a = world_next(a, ns)) {
        const struct doc *body = a->object->body;
        struct mp json = mp_get(doc_path(body, "metadata.annotations"), ADDRESS_ANNOTATION);
        if (mp_is(doc_path(body, "type"), ADDRESS_SECRET_TYPE) &&
            !address_setting_parse(mp_str(json), setting, NULL) && setting->address[0])
            old_add(o, setting->address, true);
    }
}

/* A state from before the second site has the voters' API addresses only here. By now, they may follow that site. */
static void old_add_endpoints(struct old_masters *o, struct world *w)
{
    const struct object *e = world_get(w, kind_endpoints, istr_of("default"), STR("kubernetes"));
    if (!e) return;
    mp_each(subset, doc_path(e->body, "subsets")) {
        int64_t port = mp_i64(mp_get(mp_at(mp_get(subset.value, "ports"), 0), "port"), 0);
        mp_each(it, mp_get(subset.value, "addresses")) {
            mem_auto char *address = address_join(mp_str(mp_get(it.value, "ip")), (unsigned)port);
            old_add(o, address, true);
        }
    }
}

void old_masters_add_restored(struct old_masters *o, const struct restore_preview *p)
{
    mem_auto struct site_view *sites = mem_new(struct site_view);
    o->cluster = p->world->cluster;
    old_masters_add_group(o, p->masters, p->master_count, false);
    if (!site_view_of_world(p->world, sites, NULL)) old_masters_add_sites(o, sites);
    old_add_cluster_addresses(o, p->world);
    old_add_endpoints(o, p->world);
}

bool old_masters_is_own(const struct old_masters *o, const char *address)
{
    return o->own_host && str_is(address_host(address), o->own_host);
}

/* Standby masters listen on the Raft port too, so the same host's API tells whether the master votes. */
static bool old_may_vote(const struct old_masters *o, const struct old_master *m)
{
    for (size_t i = 0; !m->is_api && i < o->count; i++)
        if (o->items[i].state == OLD_MASTER_FOLLOWS &&
            str_eq(address_host(o->items[i].address), address_host(m->address)))
            return false;
    return (m->state == OLD_MASTER_LISTENS || m->state == OLD_MASTER_VOTES) &&
           !old_masters_is_own(o, m->address);
}

static void old_put_address(const struct old_master *m, struct buf *list)
{
    buf_printf(list, "%s%s", list->len ? ", " : "", m->address);
}

int old_masters_check(const struct old_masters *o, struct error *err)
{
    for (unsigned group = 0; group < o->group_count; group++) {
        buf_auto struct buf list = BUF_INIT;
        size_t size = 0, running = 0;
        for (size_t i = 0; i < o->count; i++) {
            if (!(o->items[i].groups >> group & 1)) continue;
            size++;
            if (!old_may_vote(o, &o->items[i])) continue;
            running++;
            old_put_address(&o->items[i], &list);
        }
        if (running > size / 2)
            return error_set(err, E_CONFLICT, "a majority of the masters runs (%.120s)", list.data);
    }
    for (size_t i = 0; i < o->count; i++)
        if (o->items[i].knows_quorum)
            return error_set(err, E_CONFLICT, "a majority of the masters runs (as %.100s reports)",
                             o->items[i].address);
    return 0;
}

void old_masters_put_warnings(const struct old_masters *o, struct buf *out)
{
    buf_auto struct buf standbys = BUF_INIT, unknown = BUF_INIT;
    for (size_t i = 0; i < o->count; i++) {
        const struct old_master *m = &o->items[i];
        if (old_masters_is_own(o, m->address)) continue;
        if (m->state == OLD_MASTER_FOLLOWS) old_put_address(m, &standbys);
        if (m->state == OLD_MASTER_UNREACHABLE || (m->state == OLD_MASTER_LISTENS && m->is_api))
            old_put_address(m, &unknown);
    }
    if (standbys.len)
        buf_printf(out,
                   "warning: a standby master runs at %s, and may have later changes. To keep "
                   "those, run 'logship site promote' there instead, with the restored masters "
                   "stopped. Otherwise reset it, and let it follow the restored cluster\n",
                   standbys.data);
    if (unknown.len)
        buf_printf(out,
                   "warning: %s did not report its status. Make sure that no leader runs there, or "
                   "it will continue as a second cluster\n",
                   unknown.data);
}
