/* The file `backfill` exists while the log is being completed from another master's log. It holds the index of the last
 * entry that Raft knows about, followed by its bitwise complement as a check, and it is synced. If the file is absent,
 * Raft knows the whole log. */
#include "store/marks.h"
#include "store/store_internal.h"

#include <assert.h>
#include <inttypes.h>

static const char backfill_name[] = "backfill";

int store_backfill_begin(struct store *s, uint64_t last, struct error *err)
{
    assert(!s->read_only && last > 0); /* 0 would say that Raft knows the whole log. */
    const uint64_t pair[2] = {last, ~last};
    store_mark(STORE_MARK_backfill_noted);
    return store_replace_file(s, backfill_name, pair, sizeof pair, err);
}

int store_backfill_end(struct store *s, struct error *err)
{
    return store_remove_file(s, backfill_name, err);
}

int store_backfill_get(struct store *s, uint64_t *out_last, struct error *err)
{
    mem_auto char *path = mem_printf("%s/%s", s->dir, backfill_name);
    uint64_t pair[2] = {0};
    size_t n = 0;
    *out_last = 0;
    int rc = files_read(path, pair, sizeof pair, &n, err);
    if (rc == E_NOTFOUND) return 0;
    if (rc) return rc;
    if (n != sizeof pair || pair[0] != ~pair[1])
        return error_set(err, E_CORRUPT, "%s is damaged", path);
    small_file_note(s, backfill_name, NULL, (struct str){(const char *)pair, n});
    *out_last = pair[0];
    return 0;
}
