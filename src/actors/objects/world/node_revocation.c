#include "actors/objects/world/node_revocation.h"

#include "actors/objects/world/own_secret.h"
#include "proto/object/object_fields.h"

/* This runs for every write of a node, so it allocates nothing. */
struct object *node_revocation_find(struct world *w, struct str node)
{
    enum { PREFIX = sizeof REVOCATION_PREFIX - 1, NODE_NAME_MAX = 253 };
    char name[PREFIX + NODE_NAME_MAX];
    if (!node.n || node.n > NODE_NAME_MAX) return NULL;
    memcpy(name, REVOCATION_PREFIX, PREFIX);
    memcpy(name + PREFIX, node.p, node.n);
    struct object *o = world_get(w, kind_secret, istr_of(REVOCATION_NAMESPACE),
                                 (struct str){name, PREFIX + node.n});
    return node_revocation_name(o).n ? o : NULL;
}

struct str node_revocation_name(const struct object *o)
{
    const size_t prefix = strlen(REVOCATION_PREFIX);
    if (!secret_is_own(o) || !str_starts(object_name(o), REVOCATION_PREFIX) ||
        !str_is(istr_str(o->id->ns), REVOCATION_NAMESPACE) ||
        !mp_is(doc_path(o->body, "type"), REVOCATION_TYPE))
        return (struct str){0};
    return (struct str){o->id->name + prefix, o->id->name_len - prefix};
}

/* If the number is missing or damaged, everything that was issued before this version of the Secret is revoked. */
uint64_t node_revocation_epoch(const struct object *revocation)
{
    const uint64_t beyond_any_time = (uint64_t)1 << 52;
    uint64_t epoch;
    if (!revocation) return 0;
    bool is_valid = str_to_u64(object_annotation(revocation, EPOCH_ANNOTATION), &epoch) && epoch &&
                    epoch < 2 * beyond_any_time;
    return is_valid ? epoch : beyond_any_time + revocation->revision;
}

uint64_t node_revocation_next_epoch(const struct object *previous, int64_t now_ms)
{
    uint64_t least = node_revocation_epoch(previous) + 1;
    return now_ms > 0 && (uint64_t)now_ms > least ? (uint64_t)now_ms : least;
}

uint64_t node_epoch(struct world *w, struct str node)
{
    return node_revocation_epoch(node_revocation_find(w, node));
}

bool node_revocation_covers(const struct object *revocation, uint64_t epoch)
{
    return epoch < node_revocation_epoch(revocation);
}

bool node_is_revoked(struct world *w, struct str node, uint64_t epoch)
{
    return node_revocation_covers(node_revocation_find(w, node), epoch);
}
