/* Keeps the lists of devices that plugins have sent. */
#include "node/devices/ledger.h"

#include "base/mem.h"
#include "proto/record/record.h"

static int offered_compare(const void *a, const void *b)
{
    return strcmp(((const struct offered_device *)a)->id, ((const struct offered_device *)b)->id);
}

struct device_offer *ledger_offer(const struct ledger *l, const char *resource)
{
    struct device_offer *o = l->offers;
    while (o && strcmp(o->resource, resource) != 0) o = o->next;
    return o;
}

/* Returns the link at which the resource's offer is or belongs. */
static struct device_offer **offer_place(struct ledger *l, const char *resource)
{
    struct device_offer **at = &l->offers;
    while (*at && strcmp((*at)->resource, resource) < 0) at = &(*at)->next;
    return at;
}

void ledger_withdraw(struct ledger *l, const char *resource)
{
    struct device_offer **at = offer_place(l, resource), *old = *at;
    if (!old || strcmp(old->resource, resource) != 0) return;
    *at = old->next;
    arena_free(old->arena);
}

void ledger_set_unmanaged(struct ledger *l, struct str resource, bool unmanaged)
{
    if (!resource.n) return;
    mem_free(map_del(&l->unmanaged, resource.p, resource.n));
    if (!unmanaged) return;
    char *name = mem_zalloc(resource.n + 1);
    memcpy(name, resource.p, resource.n);
    map_put(&l->unmanaged, name, resource.n, name);
}

static struct device_offer *offer_replace(struct ledger *l, const char *resource, size_t most)
{
    ledger_withdraw(l, resource);
    ledger_set_unmanaged(l, str_of(resource), false);
    struct arena *arena = arena_new();
    struct device_offer **at = offer_place(l, resource),
                        *o = arena_new_of(arena, struct device_offer);
    *o = (struct device_offer){.arena = arena,
                               .resource = arena_text(arena, str_of(resource)),
                               .devices = arena_array(arena, struct offered_device, most + 1),
                               .next = *at};
    *at = o;
    return o;
}

size_t ledger_set_offer(struct ledger *l, const char *resource, const Devices__DeviceList *list)
{
    struct device_offer *o = offer_replace(l, resource, list->n_devices);
    size_t valid = 0;
    o->connected = true;
    for (size_t i = 0; i < list->n_devices; i++) {
        const Devices__Device *from = list->devices[i];
        if (!from->id[0] || !str_is_utf8(str_of(from->id))) continue;
        struct offered_device *d = &o->devices[valid++];
        d->id = arena_text(o->arena, str_of(from->id));
        d->healthy = !strcmp(from->health, "Healthy");
        if (!from->topology) continue;
        d->numa_count = from->topology->n_nodes;
        d->numa_nodes = arena_array(o->arena, int64_t, d->numa_count + 1);
        for (size_t k = 0; k < d->numa_count; k++) d->numa_nodes[k] = from->topology->nodes[k]->id;
    }
    qsort(o->devices, valid, sizeof *o->devices, offered_compare);
    /* A repeated ID is one device, which is healthy only if every mention says so. */
    for (size_t i = 0; i < valid; i++) {
        if (o->count && !offered_compare(&o->devices[o->count - 1], &o->devices[i]))
            o->devices[o->count - 1].healthy &= o->devices[i].healthy;
        else
            o->devices[o->count++] = o->devices[i];
    }
    return list->n_devices - valid;
}

void ledger_disconnect(struct ledger *l, const char *resource)
{
    struct device_offer *o = ledger_offer(l, resource);
    if (!o) o = offer_replace(l, resource, 0);
    o->connected = false;
}

struct held_device ledger_describe(const struct ledger *l, const char *resource, const char *id)
{
    const struct device_offer *o = ledger_offer(l, resource);
    const struct offered_device key = {.id = id};
    const struct offered_device *d =
        o ? bsearch(&key, o->devices, o->count, sizeof key, offered_compare) : NULL;
    const char *reported = d && d->healthy ? "Healthy" : "Unhealthy";
    return (struct held_device){.resource = resource,
                                .id = id,
                                .health = o && o->connected ? reported : "Unknown",
                                .numa_nodes = d ? d->numa_nodes : NULL,
                                .numa_count = d ? d->numa_count : 0};
}

void ledger_each_allocatable(const struct ledger *l, held_device_fn *fn, void *arg)
{
    for (const struct device_offer *o = l->offers; o; o = o->next) {
        for (size_t i = 0; o->connected && i < o->count; i++) {
            const struct held_device d = ledger_describe(l, o->resource, o->devices[i].id);
            if (o->devices[i].healthy) fn(arg, &d);
        }
    }
}

void ledger_put_amounts(const struct ledger *l, struct buf *out)
{
    record_list_auto struct record_list capacity = {0}, allocatable = {0};
    for (const struct device_offer *o = l->offers; o; o = o->next) {
        size_t healthy = 0;
        for (size_t i = 0; o->connected && i < o->count; i++) healthy += o->devices[i].healthy;
        record_list_add_pair(&capacity, str_of(o->resource), FIELD_DIGITS(NULL, o->count));
        record_list_add_pair(&allocatable, str_of(o->resource), FIELD_DIGITS(NULL, healthy));
    }
    record_write(out, RECORD(FIELD_MAP("allocatable", FIELD_PAIRS(&allocatable)),
                             FIELD_MAP("capacity", FIELD_PAIRS(&capacity))));
}
