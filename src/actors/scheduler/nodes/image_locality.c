#include "actors/scheduler/nodes/image_locality.h"

#include "base/mem.h"
#include "base/tree.h"

#include <string.h>

/* The score grows from 0 to 100 between these sizes, of which the second applies to each container. */
enum { SMALL_BYTES = 23 << 20, LARGE_BYTES = 1000 << 20 };
#define BYTES_MAX (1LL << 40)

struct image {
    struct tree copies;
    size_t name_len;
    char name[];
};

/* Copies are ordered by the hash of their node's name, which is the same on every master. */
struct copy_key {
    uint64_t hash;
    uint32_t node;
};
struct image_copy {
    struct tree_node link;
    struct copy_key key;
    struct image *image;
    int64_t bytes;
};
struct node_images {
    uint32_t node, count;
    struct image_copy copies[];
};

static int copy_compare(const void *key, const struct tree_node *link)
{
    const struct copy_key *a = key, *b = &container_of(link, struct image_copy, link)->key;
    if (a->hash != b->hash) return a->hash < b->hash ? -1 : 1;
    return (a->node > b->node) - (a->node < b->node);
}

static const struct image_copy *copy_on(const struct image *image, const struct node_table *t,
                                        uint32_t node)
{
    struct tree_node *link = tree_find(&image->copies, &(struct copy_key){t->tiebreak[node], node});
    return link ? container_of(link, struct image_copy, link) : NULL;
}

/* --- the index --- */

static struct image *image_get(struct image_index *x, struct str name)
{
    struct image *image = map_get(&x->images, name.p, name.n);
    if (image) return image;
    image = mem_alloc(sizeof *image + name.n);
    *image = (struct image){.copies.compare = copy_compare, .name_len = name.n};
    memcpy(image->name, name.p, name.n);
    map_put(&x->images, image->name, name.n, image);
    return image;
}

static void node_forget(struct image_index *x, uint32_t node)
{
    mem_auto struct node_images *had = map_del(&x->by_node, &node, sizeof node);
    for (uint32_t i = 0; had && i < had->count; i++) {
        struct image *image = had->copies[i].image;
        tree_remove(&image->copies, &had->copies[i].link);
        if (!image->copies.count) mem_free(map_del(&x->images, image->name, image->name_len));
    }
}

/* Small images are left out, because they take memory and hardly change a score. */
static struct mp names_if_large(struct mp image)
{
    bool is_large = mp_i64(mp_get(image, "sizeBytes"), 0) > SMALL_BYTES;
    return is_large ? mp_get(image, "names") : (struct mp){0};
}

void image_index_put(struct image_index *x, const struct node_table *t, uint32_t index,
                     const struct object *node)
{
    struct mp images = node ? status_path(node->status, "images") : (struct mp){0};
    size_t count = 0;
    node_forget(x, index);
    mp_each(it, images) count += mp_items(names_if_large(it.value)).left;
    if (!count) return;
    struct node_images *has = mem_alloc(sizeof *has + count * sizeof *has->copies);
    *has = (struct node_images){.node = index};
    map_put(&x->by_node, &has->node, sizeof has->node, has);
    mp_each(it, images) {
        int64_t bytes = mp_i64(mp_get(it.value, "sizeBytes"), 0);
        mp_each(name, names_if_large(it.value)) {
            struct image *image = mp_str(name.value).n ? image_get(x, name.value.s) : NULL;
            if (!image || copy_on(image, t, index)) continue;
            struct image_copy *c = &has->copies[has->count++];
            *c = (struct image_copy){.key = {t->tiebreak[index], index},
                                     .image = image,
                                     .bytes = bytes < BYTES_MAX ? bytes : BYTES_MAX};
            tree_insert(&image->copies, &c->key, &c->link, (uint32_t)c->key.hash);
        }
    }
}

void image_index_free(struct image_index *x)
{
    void *value;
    for (size_t i = 0; (value = map_next(&x->images, &i));) mem_free(value);
    for (size_t i = 0; (value = map_next(&x->by_node, &i));) mem_free(value);
    map_free(&x->images);
    map_free(&x->by_node);
    *x = (struct image_index){0};
}

/* --- pods --- */

/* As in Kubernetes, a name must be written as the nodes report it, except for the default tag. */
static const struct image *image_find(const struct image_index *x, struct str name)
{
    if (!name.n) return NULL;
    const char *colon = memrchr(name.p, ':', name.n), *slash = memrchr(name.p, '/', name.n);
    if (colon && (!slash || colon > slash)) return map_get(&x->images, name.p, name.n);
    mem_auto char *tagged = mem_printf("%.*s:latest", STR_ARGS(name));
    return map_get(&x->images, tagged, strlen(tagged));
}

struct pod_images pod_images_find(const struct image_index *x, const struct pod_view *pod)
{
    static const char *const lists[] = {"containers", "initContainers"};
    struct mp spec = mp_whole(pod->spec.p, pod->spec.n);
    struct pod_images p = {0};
    for (size_t i = 0; i < COUNT_OF(lists); i++)
        mp_each(it, mp_get(spec, lists[i])) {
            const struct image *image = image_find(x, mp_str(mp_get(it.value, "image")));
            if (image && p.count < POD_IMAGES_MAX) p.at[p.count++] = image;
            p.containers++;
        }
    return p;
}

/* An image counts by the fraction of the nodes that have it, so that the first node to pull it does not attract all
 * further pods. */
int64_t pod_images_score(const struct pod_images *p, const struct node_table *t, uint32_t node)
{
    int64_t bytes = 0, most = (int64_t)LARGE_BYTES * p->containers;
    for (uint32_t i = 0; i < p->count; i++) {
        const struct image_copy *c = copy_on(p->at[i], t, node);
        if (c) bytes += c->bytes * (int64_t)p->at[i]->copies.count / t->present;
    }
    if (bytes <= SMALL_BYTES) return 0;
    return bytes >= most ? 100 : 100 * (bytes - SMALL_BYTES) / (most - SMALL_BYTES);
}

static int64_t image_weight(const struct image *image)
{
    return container_of(tree_first(&image->copies), struct image_copy, link)->bytes *
           (int64_t)image->copies.count;
}

void pod_images_sample(const struct pod_images *p, const struct node_table *t, uint32_t rival,
                       unsigned limit, void (*visit)(void *ctx, uint32_t node), void *ctx)
{
    const struct image *image = NULL;
    for (uint32_t i = 0; i < p->count; i++)
        if (!copy_on(p->at[i], t, rival) &&
            (!image || image_weight(p->at[i]) > image_weight(image)))
            image = p->at[i];
    if (!image) return;
    /* The start depends on the rival's number of pods, so that the next sample has other nodes if the rival wins. */
    struct copy_key start = {t->tiebreak[rival] + t->rows[rival].pods * 0x9e3779b97f4a7c15ULL, 0};
    const struct tree_node *link = tree_ceiling(&image->copies, &start);
    for (size_t i = 0; i < limit && i < image->copies.count; i++, link = tree_next(link)) {
        if (!link) link = tree_first(&image->copies);
        visit(ctx, container_of(link, struct image_copy, link)->key.node);
    }
}
