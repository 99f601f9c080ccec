#include "actors/controllers/endpoints/address_list.h"

#include "base/hash.h"
#include "base/mem.h"

/* This is the same limit as in Kubernetes. A longer list would make every change too expensive for watchers. */
enum { ADDRESSES_MAX = 1000 };

struct address {
    struct tree_node node;
    const struct ident *pod;
    const struct slice_endpoint *endpoint;
    /* The address as the object shows it, or NULL if it is not listed. `ip` points into it. */
    char *encoded;
    struct str ip;
    uint32_t encoded_len;
    bool ready;
};

static struct address *address_of(const struct tree_node *node)
{
    return container_of(node, struct address, node);
}

static int compare_spare(const void *uid, const struct tree_node *node)
{
    return memcmp(uid, &address_of(node)->pod->uid, sizeof(struct uid));
}

static int compare_listed(const void *key, const struct tree_node *node)
{
    const struct address *a = key, *b = address_of(node);
    int order = str_cmp(a->ip, b->ip);
    if (!order) order = strcmp(a->pod->name, b->pod->name);
    return order ? order : compare_spare(&a->pod->uid, node);
}

void address_list_init(struct address_list *l)
{
    *l = (struct address_list){.listed.compare = compare_listed,
                               .spare = {{.compare = compare_spare}, {.compare = compare_spare}},
                               .has_changed = true};
}

static void address_encode(struct address *a)
{
    buf_auto struct buf b = BUF_INIT;
    struct mp e = mp_whole(a->endpoint->encoded, a->endpoint->encoded_len);
    record_write(&b, RECORD(FIELD_COPY("hostname", e),
                            FIELD_VALUE("ip", mp_at(mp_get(e, "addresses"), 0)),
                            FIELD_COPY("nodeName", e), FIELD_COPY("targetRef", e)));
    a->encoded = mem_copy(b.data, b.len);
    a->encoded_len = (uint32_t)b.len;
    a->ip = mp_str(mp_get(mp_whole(a->encoded, b.len), "ip"));
}

static void address_link(struct address_list *l, struct address *a, bool is_listed)
{
    uint32_t priority = (uint32_t)hash_bytes(&a->pod->uid, sizeof a->pod->uid);
    if (!is_listed) {
        tree_insert(&l->spare[a->ready], &a->pod->uid, &a->node, priority);
        return;
    }
    address_encode(a);
    tree_insert(&l->listed, a, &a->node, priority);
    l->listed_unready += !a->ready;
    l->has_changed = true;
}

static void address_unlink(struct address_list *l, struct address *a)
{
    tree_remove(a->encoded ? &l->listed : &l->spare[a->ready], &a->node);
    if (!a->encoded) return;
    mem_free(a->encoded);
    a->encoded = NULL;
    l->listed_unready -= !a->ready;
    l->has_changed = true;
}

static void address_move(struct address_list *l, struct tree_node *node, bool is_listed)
{
    address_unlink(l, address_of(node));
    address_link(l, address_of(node), is_listed);
}

struct address *address_list_set(struct address_list *l, struct address *old,
                                 const struct ident *pod, const struct slice_endpoint *e,
                                 bool ready)
{
    if (old && old->endpoint == e && old->ready == ready) return old;
    bool is_listed = old && old->encoded;
    if (old) address_unlink(l, old);
    mem_free(old);
    if (!e) return NULL;
    struct address *a = mem_alloc(sizeof *a);
    *a = (struct address){.pod = pod, .endpoint = e, .ready = ready};
    address_link(l, a, is_listed);
    return a;
}

/* --- choosing --- */

static void adopt_addresses(struct address_list *l, struct mp addresses, unsigned *left)
{
    for (struct mp_iter it = mp_items(addresses); *left && mp_iter_next(&it); --*left) {
        struct uid uid;
        if (!uid_parse(mp_str(mp_path(it.value, "targetRef.uid")), &uid)) continue;
        struct tree_node *node = tree_find(&l->spare[true], &uid);
        if (!node) node = tree_find(&l->spare[false], &uid);
        if (node) address_move(l, node, true);
    }
}

static void adopt_subsets(struct address_list *l, struct mp subsets)
{
    unsigned left = ADDRESSES_MAX;
    for (struct mp_iter it = mp_items(subsets); left && mp_iter_next(&it);) {
        adopt_addresses(l, mp_get(it.value, "addresses"), &left);
        adopt_addresses(l, mp_get(it.value, "notReadyAddresses"), &left);
    }
}

void address_list_choose(struct address_list *l, const struct doc *stored)
{
    struct tree *ready = &l->spare[true], *unready = &l->spare[false];
    bool is_truncated = l->listed.count + ready->count + unready->count > ADDRESSES_MAX;
    l->has_changed |= is_truncated != l->is_truncated;
    l->is_truncated = is_truncated;
    if (is_truncated && !l->listed.count) adopt_subsets(l, doc_path(stored, "subsets"));
    /* Unready addresses make room for ready ones. */
    for (struct tree_node *node = tree_first(&l->listed), *next;
         l->listed_unready && l->listed.count + ready->count > ADDRESSES_MAX; node = next) {
        next = tree_next(node);
        if (!address_of(node)->ready) address_move(l, node, false);
    }
    while (l->listed.count < ADDRESSES_MAX && (ready->count || unready->count))
        address_move(l, tree_first(ready->count ? ready : unready), true);
}

/* --- encoding --- */

struct subset {
    struct list link;
    struct str ports;
    struct record_list addresses[2]; /* The unready and the ready addresses. */
};

/* Appends the subset and frees it. Unlike a slice, it omits the empty name of a port. */
static void subset_finish(struct subset *s, struct record_list *out)
{
    record_list_auto struct record_list ports = {0};
    mp_each(it, mp_whole(s->ports.p, s->ports.n))
        record_list_add(&ports,
                        RECORD(FIELD_COPY("appProtocol", it.value),
                               OMIT_EMPTY(FIELD_TEXT("name", mp_get(it.value, "name"))),
                               FIELD_COPY("port", it.value), FIELD_COPY("protocol", it.value)));
    record_list_add(out, RECORD(OMIT_EMPTY(FIELD_LIST("addresses", &s->addresses[true])),
                                OMIT_EMPTY(FIELD_LIST("notReadyAddresses", &s->addresses[false])),
                                OMIT_EMPTY(FIELD_LIST("ports", &ports))));
    record_list_free(&s->addresses[true]);
    record_list_free(&s->addresses[false]);
    mem_free(s);
}

void address_list_put_subsets(const struct address_list *l, struct record_list *out)
{
    struct map by_ports = {0};
    struct list subsets;
    struct subset *s = NULL;
    list_init(&subsets);
    for (const struct tree_node *node = tree_first(&l->listed); node; node = tree_next(node)) {
        const struct address *a = address_of(node);
        struct str ports = a->endpoint->group->ports, encoded = {a->encoded, a->encoded_len};
        if (!s || s->ports.p != ports.p) s = map_get(&by_ports, ports.p, ports.n);
        if (!s) {
            s = mem_new(struct subset);
            s->ports = ports;
            map_put(&by_ports, ports.p, ports.n, s);
            list_push(&subsets, &s->link);
        }
        record_list_add(&s->addresses[a->ready], FIELD_VALUE(NULL, encoded));
    }
    list_each_safe(it, &subsets) subset_finish(container_of(it, struct subset, link), out);
    map_free(&by_ports);
}
