#include "raft/transport/server_order.h"

#include "raft/transport/peers_internal.h"

/* Seven masters have 5040 permutations, which take a few milliseconds to try. */
enum { SERVERS_MAX = 7 };

static void server_order_swap(struct quorum_server *list, unsigned a, unsigned b)
{
    const char *address = list[a].address;
    list[a].address = list[b].address;
    list[b].address = address;
}

/* Tries all permutations of the addresses from index `at` onward. Returns true if one has the wanted digest, and leaves
 * `list` in that order. */
static bool server_order_find(struct quorum_server *list, unsigned count, unsigned at,
                              const struct digest *wanted)
{
    if (at + 1 >= count) {
        struct digest got = hello_configuration(list, count);
        return digest_equal(&got, wanted);
    }
    for (unsigned i = at; i < count; i++) {
        server_order_swap(list, at, i);
        if (server_order_find(list, count, at + 1, wanted)) return true;
        server_order_swap(list, at, i);
    }
    return false;
}

int server_order_explain(const struct quorum_server *own, unsigned count,
                         const struct digest *theirs, struct error *err)
{
    struct quorum_server list[SERVERS_MAX];
    unsigned at = 0;
    if (count <= SERVERS_MAX) memcpy(list, own, count * sizeof *list);
    if (count > SERVERS_MAX || !server_order_find(list, count, 0, theirs))
        return error_set(err, E_DENIED,
                         "was started with different master addresses (--peer) than this master; "
                         "start all masters with the same list");
    while (at + 1 < count && strcmp(list[at].address, own[at].address) == 0) at++;
    return error_set(err, E_DENIED,
                     "was started with the masters in another order: its --peer number %u is %s, "
                     "here it is %s; start all masters with the same list",
                     at + 1, list[at].address, own[at].address);
}
