#include "actors/scheduler/nodes/domains.h"

#include "base/intern.h"
#include "base/mem.h"

#include <assert.h>

struct domains *domains_new(istr key)
{
    struct domains *d = mem_new(struct domains);
    d->key = istr_retain(key);
    d->free = NO_DOMAIN;
    return d;
}

void domains_free(struct domains *d)
{
    uint32_t *number;
    for (size_t i = 0; (number = map_next(&d->by_value, &i));) mem_free(number);
    map_free(&d->by_value);
    istr_release(d->key);
    mem_free(d->all);
    mem_free(d->nodes);
    mem_free(d);
}

static void domains_make_node(struct domains *d, uint32_t node)
{
    if (node < d->nodes_cap) return;
    uint32_t cap = d->nodes_cap ? d->nodes_cap : 64;
    while (cap <= node) cap *= 2;
    d->nodes = mem_resize(d->nodes, cap * sizeof *d->nodes);
    for (; d->nodes_cap < cap; d->nodes_cap++) d->nodes[d->nodes_cap].domain = NO_DOMAIN;
}

uint32_t domains_find(const struct domains *d, istr value)
{
    const uint32_t *known = map_get(&d->by_value, value, strlen(value) + 1);
    return known ? *known : NO_DOMAIN;
}

static uint32_t domains_find_or_make(struct domains *d, istr value)
{
    uint32_t known = domains_find(d, value);
    if (known != NO_DOMAIN) return known;
    uint32_t number = d->free;
    if (number == NO_DOMAIN) {
        mem_grow(d->all, d->count, d->cap, 8);
        number = d->count++;
    } else {
        d->free = d->all[number].first;
    }
    d->all[number] = (struct domain){.value = value, .first = NO_NODE};
    map_put(&d->by_value, value, strlen(value) + 1, mem_copy(&number, sizeof number));
    d->alive++;
    return number;
}

void domains_add(struct domains *d, uint32_t node, const struct object *object)
{
    struct mp value = mp_get_str(object_labels(object), istr_str(d->key));
    if (value.type != MP_STR) return;
    domains_make_node(d, node);
    assert(d->nodes[node].domain == NO_DOMAIN);
    uint32_t number = domains_find_or_make(d, istr_get(value.s));
    struct domain *domain = &d->all[number];
    d->nodes[node].domain = number;
    d->nodes[node].previous = NO_NODE;
    d->nodes[node].next = domain->first;
    if (domain->first != NO_NODE) d->nodes[domain->first].previous = node;
    domain->first = node;
    domain->nodes++;
    d->members++;
}

void domains_remove(struct domains *d, uint32_t node)
{
    uint32_t number = domain_of(d, node);
    if (number == NO_DOMAIN) return;
    struct domain *domain = &d->all[number];
    uint32_t previous = d->nodes[node].previous, next = d->nodes[node].next;
    *(previous == NO_NODE ? &domain->first : &d->nodes[previous].next) = next;
    if (next != NO_NODE) d->nodes[next].previous = previous;
    d->nodes[node].domain = NO_DOMAIN;
    d->members--;
    if (--domain->nodes) return;
    mem_free(map_del(&d->by_value, domain->value, strlen(domain->value) + 1));
    *domain = (struct domain){.first = d->free};
    d->free = number;
    d->alive--;
}
