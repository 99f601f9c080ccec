#include "actors/controllers/common/ident_set.h"

#include "base/hash.h"
#include "base/work.h"

static struct ident_entry *entry_of(const struct tree_node *node)
{
    return node ? container_of(node, struct ident_entry, node) : NULL;
}

/* An entry without an ident comes before all others with its key. */
static int entry_compare(const void *key, const struct tree_node *node)
{
    const struct ident_entry *a = key, *b = container_of(node, struct ident_entry, node);
    work_add(WORK_STEP);
    if (a->key != b->key) return a->key < b->key ? -1 : 1;
    if (a->id == b->id) return 0;
    if (!a->id) return -1;
    if (ident_key(a->id) != ident_key(b->id)) return ident_key(a->id) < ident_key(b->id) ? -1 : 1;
    /* The objects that a capsule adds to its initial state all have the same creation revision. */
    return memcmp(&a->id->uid, &b->id->uid, sizeof a->id->uid);
}

bool ident_set_update_at(struct ident_set *s, int64_t key, const struct ident *id, int sign)
{
    const struct ident_entry wanted = {.key = key, .id = id};
    struct ident_entry *e = entry_of(tree_find(&s->tree, &wanted));
    if ((e != NULL) == (sign > 0)) return false;
    if (e) {
        tree_remove(&s->tree, &e->node);
        mem_free(e);
        return true;
    }
    e = mem_copy(&wanted, sizeof wanted);
    s->tree.compare = entry_compare;
    tree_insert(&s->tree, e, &e->node, (uint32_t)hash_bytes(&id->uid, sizeof id->uid));
    return true;
}

bool ident_set_update(struct ident_set *s, const struct ident *id, int sign)
{
    return ident_set_update_at(s, ident_key(id), id, sign);
}

bool ident_set_has(const struct ident_set *s, const struct ident *id)
{
    return tree_find(&s->tree, &(struct ident_entry){.key = ident_key(id), .id = id}) != NULL;
}

static void entries_free(struct tree_node *node)
{
    if (!node) return;
    work_add(WORK_LOOKUP);
    entries_free(node->left);
    entries_free(node->right);
    mem_free(entry_of(node));
}

void ident_set_clear(struct ident_set *s)
{
    entries_free(s->tree.root);
    *s = (struct ident_set){0};
}

const struct ident_entry *ident_set_from(const struct ident_set *s, int64_t key)
{
    return entry_of(tree_ceiling(&s->tree, &(struct ident_entry){.key = key}));
}

const struct ident_entry *ident_set_first(const struct ident_set *s)
{
    return entry_of(tree_first(&s->tree));
}

static const struct ident_entry *last_below(const struct tree_node *node)
{
    while (node && node->right) node = node->right;
    return entry_of(node);
}

const struct ident_entry *ident_set_last(const struct ident_set *s)
{
    return last_below(s->tree.root);
}

const struct ident_entry *ident_set_next(const struct ident_entry *e)
{
    return entry_of(tree_next(&e->node));
}

const struct ident_entry *ident_set_previous(const struct ident_entry *e)
{
    const struct tree_node *node = &e->node;
    if (node->left) return last_below(node->left);
    while (node->up && node->up->left == node) node = node->up;
    return entry_of(node->up);
}

struct object *ident_set_step(const struct ident_set *s, struct world *w, int64_t *position)
{
    const struct ident_entry *e = *position == IDENT_SET_END ? NULL : ident_set_from(s, *position);
    *position = e ? e->key + 1 : IDENT_SET_END;
    return e ? ident_object(w, e->id) : NULL;
}

struct object *ident_object(struct world *w, const struct ident *id)
{
    const struct actor *a = world_by_uid(w, &id->uid);
    return a ? a->object : NULL;
}
