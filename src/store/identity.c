/* The file `identity` records which master of which cluster owns this data directory, and the directory's format
 * version. */
#include "store/store_internal.h"

#include "proto/log/event.h"
#include "proto/record/layout.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

enum {
    IDENTITY_MAX = 256,
    /* This bit is added to the format while the directory may have compressed files. Versions without compression take
     * the sum for an unknown format. Unlike the rest of the format, the bit can be removed again. */
    FORMAT_COMPRESSED = 1 << 16,
    FORMAT_WAL = 1 << 17, /* This bit is added likewise while there is a write-ahead log. */
    FORMAT_MARKS = FORMAT_COMPRESSED | FORMAT_WAL,
};

struct identity_file {
    struct store_identity identity;
    uint64_t format;
    uint32_t check;
};

// clang-format off
static const struct record_layout identity_layout = LAYOUT_MAP(identity_file,
    MEMBER(identity_file, identity.cluster, "cluster"),
    MEMBER(identity_file, identity.server_id, "server"),
    MEMBER(identity_file, format, "format", .optional = true),
    MEMBER(identity_file, check, "check"));
// clang-format on

static uint32_t identity_crc(const struct store_identity *i)
{
    return crc32c(crc32c(0, i->cluster, strlen(i->cluster)), &i->server_id, sizeof i->server_id);
}

/* Unless `s` is NULL, that store remembers the file (store/small_files.h). */
static int identity_read_format(const char *dir, struct store *s, struct store_identity *out,
                                uint64_t *format, struct error *err)
{
    mem_auto char *path = mem_printf("%s/identity", dir);
    char bytes[IDENTITY_MAX];
    size_t n;
    int rc = files_read(path, bytes, sizeof bytes, &n, err);
    if (rc == E_NOTFOUND) return error_set(err, rc, "%s has no identity file yet", dir);
    if (rc) return rc;
    if (!mp_valid(bytes, n)) return error_set(err, E_CORRUPT, "identity: the file is damaged");
    struct identity_file file = {0};
    if (record_read(&identity_layout, mp_read(bytes, n), &file, NULL) ||
        file.check != identity_crc(&file.identity))
        return error_set(err, E_CORRUPT, "identity: checksum mismatch");
    *format = file.format;
    uint64_t level = *format & ~(uint64_t)FORMAT_MARKS;
    if (level < STORE_FORMAT_FIRST || level > LEVEL_NEWEST)
        return error_set(
            err, E_UNSUPPORTED,
            "%s was written by a version of logship with another format, and nothing was changed: "
            "start the newer version again, or see \"Roll back\" in docs/run/upgrade.md",
            dir);
    if (s) small_file_note(s, "identity", NULL, (struct str){bytes, n});
    *out = file.identity;
    return 0;
}

int identity_read(const char *dir, struct store_identity *out, struct error *err)
{
    uint64_t format;
    return identity_read_format(dir, NULL, out, &format, err);
}

static int identity_write(struct store *s, const struct store_identity *identity, uint64_t format,
                          struct error *err)
{
    buf_auto struct buf b = BUF_INIT;
    struct identity_file file = {*identity, format, identity_crc(identity)};
    record_write(&b, FIELD_STRUCT(NULL, &identity_layout, &file));
    return store_replace_file(s, "identity", b.data, b.len, err);
}

/* Raises the format to `least`, and then sets and clears the given bits. */
static int identity_change_format(struct store *s, uint64_t least, uint64_t set, uint64_t clear,
                                  struct error *err)
{
    struct store_identity now;
    uint64_t format = 0;
    pthread_mutex_lock(&s->identity_lock);
    int rc = identity_read_format(s->dir, s, &now, &format, err);
    uint64_t bits = format & FORMAT_MARKS, level = format - bits;
    uint64_t wanted = ((level > least ? level : least) | bits | set) & ~clear;
    if (!rc && wanted != format) rc = identity_write(s, &now, wanted, err);
    pthread_mutex_unlock(&s->identity_lock);
    return rc;
}

int store_identity_raise_format(struct store *s, uint64_t format, struct error *err)
{
    return identity_change_format(s, format, 0, 0, err);
}

int store_identity_renumber(struct store *s, uint64_t server_id, struct error *err)
{
    struct store_identity now;
    uint64_t format = 0;
    pthread_mutex_lock(&s->identity_lock);
    int rc = identity_read_format(s->dir, s, &now, &format, err);
    now.server_id = server_id;
    if (!rc) rc = identity_write(s, &now, format, err);
    pthread_mutex_unlock(&s->identity_lock);
    return rc;
}

/* The directory is synced even if the mark is there already, because the call that wrote it may have failed to. */
static int identity_set_mark(struct store *s, uint64_t mark, bool is_set, struct error *err)
{
    int rc = identity_change_format(s, 0, is_set ? mark : 0, is_set ? 0 : mark, err);
    return rc || s->no_sync ? rc : files_sync_dir(s->dir, err);
}

int identity_set_compressed(struct store *s, bool compressed, struct error *err)
{
    return identity_set_mark(s, FORMAT_COMPRESSED, compressed, err);
}

int identity_set_wal(struct store *s, bool has_wal, struct error *err)
{
    return identity_set_mark(s, FORMAT_WAL, has_wal, err);
}

int identity_get_wal(const struct store *s, bool *has_wal, struct error *err)
{
    struct store_identity now;
    struct error why = {0};
    uint64_t format = 0;
    int rc = identity_read_format(s->dir, NULL, &now, &format, &why);
    *has_wal = !rc && (format & FORMAT_WAL);
    if (!rc || rc == E_NOTFOUND || rc == E_CORRUPT || rc == E_UNSUPPORTED) return 0;
    return error_set(err, rc, "%s", why.text);
}

bool identity_is_compressed(const struct store *s)
{
    struct store_identity now;
    uint64_t format = 0;
    return identity_read_format(s->dir, NULL, &now, &format, NULL) || (format & FORMAT_COMPRESSED);
}

int store_identity_get(struct store *s, struct store_identity *out, struct error *err)
{
    uint64_t format;
    return identity_read_format(s->dir, s, out, &format, err);
}

int store_identity_set(struct store *s, const struct store_identity *identity, struct error *err)
{
    assert(!s->read_only);
    struct store_identity now = {0};
    int rc = store_identity_get(s, &now, err);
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
