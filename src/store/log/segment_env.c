/* Opens LMDB environments, converts LMDB's error codes, and creates segments. */
#include "store/log/log_internal.h"
#include "store/log/map_guard.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

int lmdb_code(int rc)
{
    if (files_is_full(rc)) return E_FULL;
    switch (rc) {
    case 0:
        return 0;
    case MDB_MAP_FULL:
    case MDB_TXN_FULL:
        return E_FULL;
    case MDB_NOTFOUND:
    case ENOENT:
        return E_NOTFOUND;
    case MDB_READERS_FULL:
        return E_BUSY;
    case MDB_CORRUPTED:
    case MDB_PAGE_NOTFOUND:
    case MDB_CURSOR_FULL:
    case MDB_INVALID:
    case MDB_VERSION_MISMATCH:
    case MDB_INCOMPATIBLE:
    case MDB_BAD_VALSIZE:
        return E_CORRUPT;
    case EACCES:
        return E_DENIED;
    default:
        return E_IO;
    }
}

int lmdb_write_code(const char *dir, int rc)
{
    int code = lmdb_code(rc);
    return rc == EIO && space_is_exhausted(dir) ? E_FULL : code;
}

void segment_create_lock_file(const char *segment)
{
    mem_auto char *path = mem_printf("%s-lock", segment);
    const char *name = strrchr(path, '/') + 1;
    mem_auto char *parent = mem_strndup(path, (size_t)(name - path));
    struct stat st;
    int dir = geteuid() == 0 ? open(parent, O_PATH | O_DIRECTORY | O_CLOEXEC) : -1;
    if (dir < 0) return;
    if (!fstat(dir, &st) && st.st_uid != 0) {
        setfsuid(st.st_uid); /* This affects only the calling thread. */
        int fd = openat(dir, name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        setfsuid(0);
        if (fd >= 0) close(fd);
    }
    close(dir);
}

int segment_env_open(const char *path, unsigned flags, size_t map, MDB_env **out, struct error *err)
{
    MDB_env *env = NULL;
    int rc = mdb_env_create(&env);
    if (rc) return error_set(err, E_IO, "cannot set up LMDB: %s", mdb_strerror(rc));
    mdb_env_set_mapsize(env, map);
    map_guard_attach(env);
    if (!(flags & MDB_NOLOCK)) segment_create_lock_file(path);
    rc = mdb_env_open(env, path, MDB_NOSUBDIR | MDB_NORDAHEAD | MDB_NOTLS | flags, 0600);
    MDB_txn *txn = NULL;
    MDB_dbi dbi;
    if (!rc) rc = mdb_txn_begin(env, NULL, flags & MDB_RDONLY, &txn);
    if (!rc) rc = mdb_dbi_open(txn, NULL, MDB_INTEGERKEY, &dbi);
    if (!rc) {
        assert(dbi == STORE_DBI);
        rc = mdb_txn_commit(txn);
    } else if (txn) {
        mdb_txn_abort(txn);
    }
    if (rc) {
        mdb_env_close(env);
        int code = error_set(err, lmdb_code(rc), "cannot open %s: %s", path, mdb_strerror(rc));
        errno = rc; /* This lets a caller recognize a map that is too large. */
        return code;
    }
    *out = env;
    return 0;
}

static int segment_put_records(MDB_txn *txn, const struct record_base *base,
                               const struct chain_link *only)
{
    struct record_base sealed = *base;
    record_base_seal(&sealed);
    size_t number = 0;
    MDB_val key = {sizeof number, &number}, value = {sizeof sealed, &sealed};
    int rc = mdb_put(txn, STORE_DBI, &key, &value, MDB_APPEND);
    if (rc || !only) return rc;
    number = only->record.index;
    value = (MDB_val){record_size(&only->record), NULL};
    rc = mdb_put(txn, STORE_DBI, &key, &value, MDB_APPEND | MDB_RESERVE);
    if (!rc) record_encode(&only->record, &only->previous, value.mv_data);
    return rc;
}

int segment_file_create(struct store *s, const char *path, const struct record_base *base,
                        const struct chain_link *only, unsigned flags, struct error *err)
{
    MDB_env *env = NULL;
    MDB_txn *txn = NULL;
    size_t map = (16 << 20) + (only ? RECORD_MAX : 0);
    unlink(path);
    int rc = segment_env_open(path, MDB_NOLOCK | flags, map, &env, err);
    if (rc) return space_is_exhausted(s->log_dir) ? E_FULL : rc;
    rc = mdb_txn_begin(env, NULL, 0, &txn);
    if (!rc) rc = segment_put_records(txn, base, only);
    if (!rc)
        rc = mdb_txn_commit(txn);
    else if (txn)
        mdb_txn_abort(txn);
    mdb_env_close(env);
    if (!rc) return 0;
    return error_set(err, lmdb_write_code(s->log_dir, rc), "cannot write %s: %s", path,
                     mdb_strerror(rc));
}

/* Writes the new segment under a temporary name, so that a file with the final name is always complete. A crash leaves
 * only the temporary file, which the next store_open deletes. */
int segment_create(struct store *s, const struct record_base *base, const char *suffix,
                   struct error *err)
{
    mem_auto char *path = mem_printf("%s/%020" PRIu64 "%s", s->log_dir, base->index + 1, suffix);
    mem_auto char *temporary = mem_printf("%s/segment.tmp", s->log_dir);
    int rc = segment_file_create(s, temporary, base, NULL, s->no_sync ? MDB_NOSYNC : 0, err);
    if (!rc && rename(temporary, path)) rc = files_errno(err, "rename to", path);
    if (!rc && !s->no_sync) rc = files_sync_dir(s->log_dir, err);
    if (rc) unlink(temporary);
    return rc;
}
