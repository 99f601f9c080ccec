#include "proto/codec/mp.h"
#include "proto/record/record.h"
#include "raft/transport/peers_internal.h"

static const char MAGIC[] = "logship-master";
enum { HELLO_MAX = 4096 };

void hello_write(struct buf *out, const struct hello *h)
{
    record_write(out,
                 FIELD_ARRAY(NULL, FIELD_TEXT(NULL, MAGIC), FIELD_UINT(NULL, PEERS_WIRE_VERSION),
                             FIELD_TEXT(NULL, h->cluster), FIELD_UINT(NULL, h->id),
                             FIELD_BYTES(NULL, &h->configuration, sizeof h->configuration),
                             FIELD_BYTES(NULL, h->quorum.p, h->quorum.n)));
}

int hello_read(struct hello *out, const void *bytes, size_t n, struct error *err)
{
    if (n > HELLO_MAX || !mp_valid(bytes, n))
        return error_set(err, E_INVALID, "the first message is not a handshake");
    struct mp root = mp_read(bytes, n);
    if (root.type != MP_ARRAY || root.count != 6 || !mp_is(mp_at(root, 0), MAGIC))
        return error_set(err, E_INVALID, "the first message is not a handshake");
    int64_t version = mp_i64(mp_at(root, 1), -1);
    if (version != PEERS_WIRE_VERSION)
        return error_set(err, E_UNSUPPORTED,
                         "the peer uses protocol version %lld, but this master uses %d",
                         (long long)version, PEERS_WIRE_VERSION);
    struct hello h = {0};
    struct str cluster = mp_str(mp_at(root, 2)), digest = mp_str(mp_at(root, 4));
    struct mp quorum = mp_at(root, 5);
    int64_t id = mp_i64(mp_at(root, 3), 0);
    if (cluster.n >= sizeof h.cluster || digest.n != sizeof h.configuration || id <= 0 ||
        quorum.type != MP_BIN)
        return error_set(err, E_INVALID, "the handshake has invalid fields");
    if (cluster.n) memcpy(h.cluster, cluster.p, cluster.n);
    memcpy(&h.configuration, digest.p, digest.n);
    h.id = (uint64_t)id;
    h.quorum = quorum.s;
    *out = h;
    return 0;
}

int hello_check(const struct hello *own, const struct hello *theirs, uint64_t certified,
                struct error *err)
{
    if (theirs->id != certified)
        return error_set(err, E_DENIED, "claims to be server %llu, but its certificate says %llu",
                         (unsigned long long)theirs->id, (unsigned long long)certified);
    if (strcmp(own->cluster, theirs->cluster) != 0)
        return error_set(err, E_DENIED, "belongs to cluster %s, not to %s", theirs->cluster,
                         own->cluster);
    /* A master that uses the member list from the log sends an all-zero digest, so there is nothing to compare. */
    static const struct digest none;
    bool listed =
        digest_equal(&own->configuration, &none) || digest_equal(&theirs->configuration, &none);
    if (!listed && !digest_equal(&own->configuration, &theirs->configuration))
        return error_set(err, E_CONFLICT, "was started with a different list of masters");
    return 0;
}

uint64_t hello_certified_id(const struct tls_peer *peer)
{
    size_t prefix = strlen(MAGIC);
    const char *name = peer->common_name;
    uint64_t id;
    if (strncmp(name, MAGIC, prefix) != 0 || name[prefix] != '-') return 0;
    return str_to_u64(str_of(name + prefix + 1), &id) ? id : 0;
}

struct digest hello_configuration(const struct quorum_server *servers, unsigned count)
{
    struct buf buf_auto text = BUF_INIT;
    for (unsigned i = 0; i < count; i++)
        buf_printf(&text, "%llu=%s\n", (unsigned long long)servers[i].id, servers[i].address);
    return digest_of(text.data, text.len);
}
