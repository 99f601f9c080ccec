/* The sets and maps of the kernel as they must be after each transaction, and a text of them that two
 * ways to the same services have in common. */
#pragma once

#include "node/network/services/frontends.h"
#include "node/network/view_helper.h"

#include <arpa/inet.h>
#include <stdlib.h>

struct model_element {
    unsigned set;
    struct nft_bytes key;
    struct nft_element e;
};
struct model_change {
    bool add;
    struct model_element element;
};

struct rules_model {
    struct frontend_writer writer;
    struct map elements;          /* by set and key */
    struct model_change *changes; /* of the present transaction */
    unsigned change_count, change_cap;
    unsigned long total_changes;
};

static inline void model_change(struct frontend_writer *w, bool add, unsigned set,
                                const struct nft_element *e)
{
    struct rules_model *m = container_of(w, struct rules_model, writer);
    mem_grow(m->changes, m->change_count, m->change_cap, 16);
    m->changes[m->change_count++] = (struct model_change){add, {set, e->key, *e}};
}

enum { MODEL_KEY = offsetof(struct model_element, key) + sizeof(struct nft_bytes) };

static inline void model_apply(struct rules_model *m, bool add)
{
    for (unsigned i = 0; i < m->change_count; i++) {
        if (m->changes[i].add != add) continue;
        struct model_element *e = mem_copy(&m->changes[i].element, sizeof *e), *old;
        if (add) {
            old = map_put(&m->elements, e, MODEL_KEY, e);
            if (old) fail_msg("an element is added twice to %s", service_sets[e->set].name);
            continue;
        }
        old = map_del(&m->elements, e, MODEL_KEY);
        if (!old) fail_msg("an element is removed that %s lacks", service_sets[e->set].name);
        mem_free(old);
        mem_free(e);
    }
}

static inline bool is_endpoint_map(unsigned set)
{
    return set / 2 == MAP_TCP || set / 2 == MAP_UDP || set / 2 == MAP_SCTP;
}

/* A transaction may commit between a packet's lookups of its endpoint and of SET_SELF. So a pod must stay in SET_SELF
 * during the transaction that removes it as an endpoint. */
static inline void model_check_self_stays(const struct rules_model *m)
{
    for (unsigned k = 0; k < m->change_count; k++) {
        const struct model_element *self = &m->changes[k].element, *e;
        if (m->changes[k].add || self->set / 2 != SET_SELF) continue;
        for (size_t i = 0; (e = map_next(&m->elements, &i));)
            if (is_endpoint_map(e->set) && e->set % 2 == self->set % 2 &&
                memcmp(e->e.value.at, self->key.at, self->key.n / 2) == 0)
                fail_msg("a pod leaves %s while packets are sent to it",
                         service_sets[self->set].name);
    }
}

/* Removals first, as in a transaction of the kernel. */
static inline void model_commit(struct rules_model *m, struct frontends *f)
{
    m->writer.change = model_change;
    frontends_write(f, &m->writer);
    model_check_self_stays(m);
    model_apply(m, false);
    model_apply(m, true);
    m->total_changes += m->change_count;
    m->change_count = 0;
}

static inline void model_free(struct rules_model *m)
{
    struct model_element *e;
    for (size_t i = 0; (e = map_next(&m->elements, &i));) mem_free(e);
    map_free(&m->elements);
    mem_free(m->changes);
}

/* "SET KEY [outside] VALUE CHAIN". The numbers of endpoints depend on what happened before, so they
 * are left out. */
static inline char *model_line(const struct model_element *m)
{
    buf_auto struct buf b = BUF_INIT;
    struct nft_bytes key = m->e.key;
    uint32_t number = 0;
    buf_printf(&b, "%s ", service_sets[m->set].name);
    if (is_endpoint_map(m->set)) {
        key.n -= 4;
        memcpy(&number, key.at + key.n, 4);
    }
    for (unsigned i = 0; i < key.n; i++) buf_printf(&b, "%02x", key.at[i]);
    buf_puts(&b, number >= OUTSIDE_NUMBERS ? " outside " : " ");
    for (unsigned i = 0; i < m->e.last.n; i++) buf_printf(&b, "%02x", m->e.last.at[i]);
    for (unsigned i = 0; i < m->e.value.n; i++) buf_printf(&b, "%02x", m->e.value.at[i]);
    buf_printf(&b, " %d %s", m->e.verdict, m->e.chain);
    return buf_detach(&b);
}

static inline int line_compare(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

static inline char *model_text(const struct rules_model *m)
{
    buf_auto struct buf b = BUF_INIT;
    mem_auto char **lines = mem_alloc((m->elements.count + 1) * sizeof *lines);
    unsigned n = 0;
    const struct model_element *e;
    for (size_t i = 0; (e = map_next(&m->elements, &i));) lines[n++] = model_line(e);
    if (n) qsort(lines, n, sizeof *lines, line_compare);
    for (unsigned i = 0; i < n; i++) {
        buf_printf(&b, "%s\n", lines[i]);
        mem_free(lines[i]);
    }
    buf_puts(&b, "");
    return b.data ? buf_detach(&b) : mem_strdup("");
}

/* The element of a frontend's map, or NULL. */
static inline const struct nft_element *model_find(const struct rules_model *m,
                                                   enum service_set set, const char *ip,
                                                   uint8_t protocol, uint16_t port)
{
    struct model_element e = {0};
    struct ip address;
    assert_true(ip_parse(str_of(ip), &address));
    e.set = set_of(set, address.size);
    nft_put_ip(&e.key, address);
    nft_put_protocol(&e.key, protocol);
    nft_put_port(&e.key, port);
    const struct model_element *found = map_get(&m->elements, &e, MODEL_KEY);
    return found ? &found->e : NULL;
}

/* Where the numbers 0 to N - 1 of a frontend lead, as "10.0.0.1:80 ..." in order of the addresses. N is
 * in the name of the chain that the frontend leads to. */
static inline char *model_targets(const struct rules_model *m, enum frontend_path path,
                                  const char *ip, uint8_t protocol, uint16_t port)
{
    enum service_set maps[] = {MAP_INSIDE, MAP_OUTSIDE};
    enum service_set sticky[] = {MAP_INSIDE_NEW, MAP_OUTSIDE_NEW};
    const struct nft_element *frontend = model_find(m, sticky[path], ip, protocol, port);
    if (!frontend) frontend = model_find(m, maps[path], ip, protocol, port);
    if (!frontend) return mem_strdup("nothing");
    if (frontend->verdict == NFT_TO_DROP) return mem_strdup("drop");
    const char *number = strrchr(frontend->chain, '-');
    if (!number) return mem_strdup(frontend->chain);
    unsigned count = (unsigned)atoi(number + 1);
    char **texts = mem_alloc(count * sizeof *texts);
    for (unsigned i = 0; i < count; i++) {
        struct model_element e = {0};
        struct ip address;
        ip_parse(str_of(ip), &address);
        enum service_set set = protocol == IPPROTO_UDP ? MAP_UDP : MAP_TCP;
        e.set = set_of(set, address.size);
        nft_put_ip(&e.key, address);
        nft_put_port(&e.key, port);
        nft_put_number(&e.key, i + (path == PATH_OUTSIDE ? OUTSIDE_NUMBERS : 0));
        const struct model_element *found = map_get(&m->elements, &e, MODEL_KEY);
        if (!found) fail_msg("%s:%u lacks endpoint %u of %u", ip, port, i, count);
        char text[IP_TEXT];
        uint16_t to;
        memcpy(&to, found->e.value.at + address.size, 2);
        struct ip endpoint = {.size = address.size};
        memcpy(endpoint.bytes, found->e.value.at, address.size);
        texts[i] = mem_printf("%s:%u", ip_text(endpoint, text), ntohs(to));
    }
    qsort(texts, count, sizeof *texts, line_compare);
    buf_auto struct buf b = BUF_INIT;
    for (unsigned i = 0; i < count; i++) {
        buf_printf(&b, i ? " %s" : "%s", texts[i]);
        mem_free(texts[i]);
    }
    mem_free(texts);
    return buf_detach(&b);
}
