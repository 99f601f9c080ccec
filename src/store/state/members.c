/* The file `members` holds a checksum and the newest member list that this master knows. raft/members/roster.h explains
 * how the list is used. */
#include "store/state/state_internal.h"

static const char members_name[] = "members";

int store_members_set(struct store *s, struct str list, struct error *err)
{
    buf_auto struct buf bytes = BUF_INIT;
    uint32_t crc = crc32c(0, list.p, list.n);
    buf_append(&bytes, &crc, sizeof crc);
    buf_append(&bytes, list.p, list.n);
    return store_replace_file(s, members_name, bytes.data, bytes.len, err);
}

int store_members_get(struct store *s, struct buf *out, struct error *err)
{
    mem_auto char *path = mem_printf("%s/%s", s->dir, members_name);
    buf_auto struct buf bytes = BUF_INIT;
    uint32_t crc;
    int rc = files_read_all(path, &bytes, err);
    if (rc) return rc;
    if (bytes.len < sizeof crc) return error_set(err, E_CORRUPT, "%s is damaged", path);
    memcpy(&crc, bytes.data, sizeof crc);
    if (crc != crc32c(0, bytes.data + sizeof crc, bytes.len - sizeof crc))
        return error_set(err, E_CORRUPT, "%s is damaged", path);
    small_file_note(s, members_name, NULL, buf_str(&bytes));
    buf_append(out, bytes.data + sizeof crc, bytes.len - sizeof crc);
    return 0;
}
