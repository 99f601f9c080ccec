#include "node/network/services/stale.h"

#include "base/mem.h"
#include "node/network/netfilter/connections.h"

#include <arpa/inet.h>
#include <netinet/in.h>

static bool udp_ends(void *arg, const struct tracked_connection *c)
{
    struct frontend_key key = {c->to, IPPROTO_UDP, c->to_port};
    struct target target = {.ip = c->endpoint, .port = c->endpoint_port};
    return !frontends_allow_endpoint(arg, &key, &target);
}

int stale_udp_forget(const struct frontends *f, struct error *err)
{
    return connections_delete(IPPROTO_UDP, udp_ends, (void *)f, err);
}

/* --- session affinity: lastF maps client . address . protocol . port to endpoint . port --- */

struct notes {
    const struct frontends *frontends;
    uint8_t ip_size;
    bool want_valid;
    struct nft_element *found;
    unsigned count, cap;
};

static struct ip ip_at(const uint8_t *at, uint8_t size)
{
    struct ip ip = {.size = size};
    memcpy(ip.bytes, at, size);
    return ip;
}

static uint16_t port_at(const uint8_t *at)
{
    uint16_t port;
    memcpy(&port, at, sizeof port);
    return ntohs(port);
}

static void note_found(void *arg, const struct nft_element *e)
{
    struct notes *notes = arg;
    uint8_t size = notes->ip_size;
    if (e->key.n != 2 * size + 8 || e->value.n != size + 4) return;
    struct frontend_key key = {ip_at(e->key.at + size, size), e->key.at[2 * size],
                               port_at(e->key.at + 2 * size + 4)};
    struct target target = {0};
    target.ip = ip_at(e->value.at, size);
    target.port = port_at(e->value.at + size);
    if (frontends_allow_affinity(notes->frontends, &key, &target) != notes->want_valid) return;
    mem_grow(notes->found, notes->count, notes->cap, 16);
    notes->found[notes->count++] = *e;
}

static int notes_read(struct notes *notes, struct nft *n, const char *table, uint8_t ip_size,
                      struct error *err)
{
    notes->ip_size = ip_size;
    notes->count = 0;
    return nft_read(n, table, service_sets[set_of(MAP_LAST, ip_size)].name, note_found, notes, err);
}

int stale_affinity_forget(const struct frontends *f, struct nft *n, const char *table,
                          struct error *err)
{
    struct notes notes = {.frontends = f, .want_valid = false};
    struct nft_changes *c = nft_changes_new(service_sets, 2 * SERVICE_SETS_COUNT);
    int rc = 0;
    for (uint8_t size = 4; size <= 16 && !rc; size += 12) {
        rc = notes_read(&notes, n, table, size, err);
        for (unsigned i = 0; i < notes.count; i++) {
            /* Each entry gets its own transaction, because removing one that has just expired fails the whole
             * transaction. */
            nft_remove(c, set_of(MAP_LAST, size), &notes.found[i]);
            nft_commit(n, table, c, NULL);
        }
    }
    nft_changes_free(c);
    mem_free(notes.found);
    return rc;
}

int stale_affinity_copy(const struct frontends *f, struct nft *n, const char *from,
                        struct nft_changes *to, struct error *err)
{
    struct notes notes = {.frontends = f, .want_valid = true};
    int rc = 0;
    for (uint8_t size = 4; size <= 16 && !rc; size += 12) {
        rc = notes_read(&notes, n, from, size, err);
        for (unsigned i = 0; i < notes.count; i++)
            nft_add(to, set_of(MAP_LAST, size), &notes.found[i]);
    }
    mem_free(notes.found);
    return rc;
}
