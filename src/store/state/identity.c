/* To which master of which cluster this data directory belongs. */
#include "store/state/state_internal.h"

#include "proto/log/event.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

enum { IDENTITY_MAX = 256 };

static uint32_t identity_crc(const char *cluster, uint64_t server_id)
{
    return crc32c(crc32c(0, cluster, strlen(cluster)), &server_id, sizeof server_id);
}

static int identity_read_format(const char *dir, struct store_identity *out, int64_t *format,
                                struct error *err)
{
    mem_auto char *path = mem_printf("%s/identity", dir);
    char bytes[IDENTITY_MAX];
    size_t n;
    int rc = files_read(path, bytes, sizeof bytes, &n, err);
    if (rc == E_NOTFOUND) return error_set(err, rc, "%s has no identity yet", dir);
    if (rc) return rc;
    if (!mp_valid(bytes, n)) return error_set(err, E_CORRUPT, "identity: the file is damaged");
    struct mp map = mp_read(bytes, n);
    struct str cluster = mp_str(mp_get(map, "cluster"));
    struct store_identity found = {.server_id = (uint64_t)mp_i64(mp_get(map, "server"), 0)};
    if (cluster.n && cluster.n < sizeof found.cluster) memcpy(found.cluster, cluster.p, cluster.n);
    if (cluster.n >= sizeof found.cluster ||
        mp_i64(mp_get(map, "check"), -1) != identity_crc(found.cluster, found.server_id))
        return error_set(err, E_CORRUPT, "identity: checksum mismatch");
    *format = mp_i64(mp_get(map, "format"), 0);
    if (*format < STORE_FORMAT_FIRST || *format > LOG_FORMAT_NEWEST)
        return error_set(err, E_UNSUPPORTED,
                         "%s was written by a version of logship with another format, and nothing "
                         "was changed: start the newer "
                         "build again, or see \"The way back\" in docs/install.md",
                         dir);
    *out = found;
    return 0;
}

int identity_read(const char *dir, struct store_identity *out, struct error *err)
{
    int64_t format;
    return identity_read_format(dir, out, &format, err);
}

static int identity_write(struct store *s, const struct store_identity *identity, uint64_t format,
                          struct error *err)
{
    buf_auto struct buf b = BUF_INIT;
    mp_put_map(&b, 4);
    mp_put_z(&b, "cluster");
    mp_put_z(&b, identity->cluster);
    mp_put_z(&b, "server");
    mp_put_uint(&b, identity->server_id);
    mp_put_z(&b, "format");
    mp_put_uint(&b, format);
    mp_put_z(&b, "check");
    mp_put_uint(&b, identity_crc(identity->cluster, identity->server_id));
    return store_replace_file(s, "identity", b.data, b.len, err);
}

int store_identity_raise(struct store *s, uint64_t wanted, struct error *err)
{
    struct store_identity now;
    int64_t format = 0;
    int rc = identity_read_format(s->dir, &now, &format, err);
    if (rc || (uint64_t)format >= wanted) return rc;
    return identity_write(s, &now, wanted, err);
}

int store_identity_get(struct store *s, struct store_identity *out, struct error *err)
{
    return identity_read(s->dir, out, err);
}

int store_identity_set(struct store *s, const struct store_identity *identity, struct error *err)
{
    assert(!s->read_only);
    struct store_identity now = {0};
    int rc = identity_read(s->dir, &now, err);
    if (rc == 0) {
        if (now.server_id == identity->server_id && strcmp(now.cluster, identity->cluster) == 0)
            return 0;
        return error_set(err, E_CONFLICT,
                         "%s belongs to server %" PRIu64 " of cluster %s, not to server %" PRIu64
                         " of cluster %s",
                         s->dir, now.server_id, now.cluster, identity->server_id,
                         identity->cluster);
    }
    if (rc != E_NOTFOUND) return rc;
    if (identity->server_id == 0 || identity->server_id > INT64_MAX || !identity->cluster[0])
        return error_set(err, E_INVALID, "an identity needs a cluster and a server id");
    return identity_write(s, identity, STORE_FORMAT_FIRST, err);
}
