#include "api/write/renewed_leases.h"

#include "base/mem.h"

enum { LEASE_BYTES_MAX = 2048 };

static struct object **renewed_leases_slot(struct renewed_leases *l, uint64_t revision)
{
    return &l->slots[revision % COUNT_OF(l->slots)];
}

void renewed_leases_keep(struct renewed_leases *l, struct object *o)
{
    if (!o || o->id->kind != kind_lease || o->body->len > LEASE_BYTES_MAX) return;
    struct object **slot = renewed_leases_slot(l, o->revision);
    object_unref(*slot);
    *slot = object_ref(o);
}

struct object *renewed_leases_take(struct renewed_leases *l, struct str ns, struct str name,
                                   uint64_t revision)
{
    struct object **slot = renewed_leases_slot(l, revision), *o = *slot;
    if (!o || o->revision != revision || !str_eq(istr_str(o->id->ns), ns) ||
        !str_eq(object_name(o), name))
        return NULL;
    *slot = NULL;
    return o;
}

void renewed_leases_forget(struct renewed_leases *l)
{
    for (size_t i = 0; i < COUNT_OF(l->slots); i++) object_unref(l->slots[i]);
    *l = (struct renewed_leases){0};
}
