#include "actors/scheduler/ranking/load_tree.h"

#include <assert.h>

static bool load_item_before(const struct load_item *items, uint32_t a, uint32_t b)
{
    if (items[a].load != items[b].load) return items[a].load < items[b].load;
    if (items[a].tiebreak != items[b].tiebreak) return items[a].tiebreak < items[b].tiebreak;
    int order = strcmp(items[a].name, items[b].name);
    return order ? order < 0 : a < b;
}

/* Returns the node's treap priority, which must be unrelated to its sort key. */
static uint64_t load_item_priority(uint32_t node)
{
    uint64_t h = (node + 1ULL) * 0x9e3779b97f4a7c15ULL;
    return (h ^ h >> 32) * 0xff51afd7ed558ccdULL;
}

static void load_item_include(struct load_item *item, const struct load_item *child)
{
    item->count += child->count;
    space_raise(&item->most, &child->most);
    space_lower(&item->least, &child->least);
}

/* Recomputes the summary of the node's subtree from its children, and returns the node. */
static uint32_t load_tree_summarize(struct load_item *items, uint32_t node)
{
    struct load_item *item = &items[node];
    item->count = 1;
    item->most = item->least = item->own;
    if (item->left != NO_NODE) load_item_include(item, &items[item->left]);
    if (item->right != NO_NODE) load_item_include(item, &items[item->right]);
    return node;
}

struct halves {
    uint32_t before, after;
};

/* Splits a tree into the nodes that sort before and after `node`. */
static struct halves load_tree_split(struct load_item *items, uint32_t root, uint32_t node)
{
    if (root == NO_NODE) return (struct halves){NO_NODE, NO_NODE};
    bool before = load_item_before(items, root, node);
    uint32_t *child = before ? &items[root].right : &items[root].left;
    struct halves h = load_tree_split(items, *child, node);
    uint32_t *half = before ? &h.before : &h.after;
    *child = *half;
    *half = load_tree_summarize(items, root);
    return h;
}

static uint32_t load_tree_join(struct load_item *items, uint32_t before, uint32_t after)
{
    if (before == NO_NODE || after == NO_NODE) return before == NO_NODE ? after : before;
    if (load_item_priority(before) > load_item_priority(after)) {
        items[before].right = load_tree_join(items, items[before].right, after);
        return load_tree_summarize(items, before);
    }
    items[after].left = load_tree_join(items, before, items[after].left);
    return load_tree_summarize(items, after);
}

static uint32_t *load_tree_branch(struct load_item *items, uint32_t above, uint32_t node)
{
    return load_item_before(items, node, above) ? &items[above].left : &items[above].right;
}

/* This function and the next return whether the subtree's `most` or `least` may have changed. If not, they have not
 * changed further up either, which saves most of the memory accesses in a large tree. */
static bool subtree_insert(struct load_item *items, uint32_t *link, uint32_t node)
{
    struct load_item *item = &items[node];
    if (*link == NO_NODE || load_item_priority(*link) <= load_item_priority(node)) {
        struct halves h = load_tree_split(items, *link, node);
        item->left = h.before;
        item->right = h.after;
        *link = load_tree_summarize(items, node);
        return true;
    }
    struct load_item *above = &items[*link];
    above->count++;
    if (!subtree_insert(items, load_tree_branch(items, *link, node), node)) return false;
    if (space_covers(&above->most, &item->own) && space_covers(&item->own, &above->least))
        return false;
    space_raise(&above->most, &item->own);
    space_lower(&above->least, &item->own);
    return true;
}

static bool subtree_remove(struct load_item *items, uint32_t *link, uint32_t node)
{
    assert(*link != NO_NODE);
    if (*link == node) {
        *link = load_tree_join(items, items[node].left, items[node].right);
        return true;
    }
    struct load_item *above = &items[*link];
    above->count--;
    if (!subtree_remove(items, load_tree_branch(items, *link, node), node)) return false;
    struct space most = above->most, least = above->least;
    load_tree_summarize(items, *link);
    return !space_covers(&above->most, &most) || !space_covers(&least, &above->least);
}

uint32_t load_tree_insert(struct load_item *items, uint32_t root, uint32_t node)
{
    subtree_insert(items, &root, node);
    return root;
}

uint32_t load_tree_remove(struct load_item *items, uint32_t root, uint32_t node)
{
    subtree_remove(items, &root, node);
    return root;
}

uint32_t load_tree_first(const struct load_item *items, uint32_t root)
{
    while (items[root].left != NO_NODE) root = items[root].left;
    return root;
}
