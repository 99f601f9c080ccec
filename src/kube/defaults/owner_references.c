#include "kube/defaults/owner_references.h"

#include "base/map.h"
#include "base/mem.h"
#include "proto/record/record.h"

/* Two references are equal if all their fields are, in whatever order the client wrote them. */
static void put_identity(struct mp reference, struct buf *out)
{
    static const char *const fields[] = {"uid",  "apiVersion", "kind",
                                         "name", "controller", "blockOwnerDeletion"};
    for (size_t i = 0; i < COUNT_OF(fields); i++) {
        struct mp value = mp_get(reference, fields[i]);
        mp_put_str(out, value.type == MP_BOOL ? value.raw : mp_str(value));
    }
}

bool owner_references_deduplicate(struct mp list, struct buf *out, struct buf *uids)
{
    if (list.type != MP_ARRAY || list.count < 2) return false;
    struct map seen = {0};
    record_list_auto struct record_list kept = {0};
    buf_auto struct buf key = BUF_INIT;
    mp_each(it, list) {
        buf_clear(&key);
        put_identity(it.value, &key);
        if (!map_get(&seen, key.data, key.len)) {
            char *copy = mem_copy(key.data, key.len);
            map_put(&seen, copy, key.len, copy);
            record_list_add(&kept, FIELD_VALUE(NULL, it.value));
            continue;
        }
        struct str uid = mp_str(mp_get(it.value, "uid"));
        if (uids) buf_printf(uids, "%s%.*s", uids->len ? ", " : "", STR_ARGS(uid));
    }
    char *copy;
    for (size_t i = 0; (copy = map_next(&seen, &i));) mem_free(copy);
    map_free(&seen);
    if (kept.count == list.count) return false;
    record_write(out, FIELD_LIST(NULL, &kept));
    return true;
}
