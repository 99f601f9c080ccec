#include "store/state/ages.h"

#include "store/repair.h"
#include "store/state/state_internal.h"

static const char ages_name[] = "ages";

int store_ages_get(struct store *s, struct age_record *out, struct error *err)
{
    mem_auto char *path = mem_printf("%s/%s", s->dir, ages_name), *bytes = mem_alloc(AGE_FILE_MAX);
    size_t n = 0;
    *out = (struct age_record){0};
    int rc = files_read(path, bytes, AGE_FILE_MAX, &n, err);
    if (rc || age_record_read((struct str){bytes, n}, out)) return rc;
    return error_set(err, E_CORRUPT, "%s is damaged", path);
}

int store_ages_set(struct store *s, const struct age_record *r, struct error *err)
{
    buf_auto struct buf bytes = BUF_INIT;
    age_record_write(r, &bytes);
    return store_replace_file(s, ages_name, bytes.data, bytes.len, err);
}

/* Reads the header of the first entry with events from `index` on. Returns E_NOTFOUND if there is none. */
static int read_command(struct store *s, uint64_t index, struct record *out, struct error *err)
{
    struct store_cursor *c;
    if (index > store_bounds(s).last_index) return E_NOTFOUND;
    int rc = store_cursor_open(s, index, &c, err);
    if (rc) return rc;
    store_cursor_pass_losses(c);
    while (!(rc = store_cursor_next(c, out, err)) && !out->first_revision) continue;
    store_cursor_close(c);
    out->payload = (struct str){0};
    return rc;
}

/* Finds the last entry that starts at or before `revision`, or 0 if there is none. */
static int find_up_to(struct store *s, uint64_t revision, uint64_t *out, struct error *err)
{
    struct record r = {0};
    uint64_t index = 0;
    int rc = revision ? store_find_revision(s, revision, &index, err) : E_NOTFOUND;
    if (!rc) rc = read_command(s, index, &r, err);
    *out = !rc && r.first_revision <= revision ? index : 0;
    return rc == E_NOTFOUND ? 0 : rc;
}

int store_find_aged(struct store *s, const struct age_limit *limit, uint64_t *out_index,
                    struct error *err)
{
    uint64_t by_revision = 0, by_time = 0, next_by_revision = 0, next_by_time = 0;
    int rc = find_up_to(s, limit->revision, &by_revision, err);
    if (!rc) rc = store_find_older(s, limit->time_ms, &by_time, err);
    if (!rc && limit->next_ms > limit->time_ms) {
        rc = find_up_to(s, limit->next_revision, &next_by_revision, err);
        if (!rc) rc = store_find_older(s, limit->next_ms, &next_by_time, err);
    }
    *out_index = next_by_revision < next_by_time ? next_by_revision : next_by_time;
    if (by_revision > *out_index) *out_index = by_revision;
    if (by_time > *out_index) *out_index = by_time;
    return rc;
}

/* An unconfirmed pause is longer than the time since its end, so a search that doubles its distance finds them all. */
int store_find_pauses(struct store *s, int64_t now_ms, int64_t *out_ms, struct error *err)
{
    enum { PAUSE_MIN_MS = 60 * 1000 };
    uint64_t counted = 0;
    int rc = 0;
    *out_ms = 0;
    for (int64_t ago_ms = PAUSE_MIN_MS; !rc && ago_ms / 2 < now_ms; ago_ms *= 2) {
        struct record before = {0}, after = {0};
        uint64_t index = 0;
        rc = store_find_time(s, now_ms - *out_ms - ago_ms, &index, err);
        if (rc || index == counted) continue;
        counted = index;
        rc = read_command(s, index, &before, err);
        int has_next = rc ? rc : read_command(s, index + 1, &after, err);
        if (has_next != E_NOTFOUND) rc = has_next;
        int64_t end_ms = !has_next && after.time_ms < now_ms ? after.time_ms : now_ms,
                pause_ms = end_ms - before.time_ms, since_ms = now_ms - end_ms - *out_ms;
        if (!rc && pause_ms >= PAUSE_MIN_MS && (pause_ms > since_ms || since_ms < AGE_CONFIRM_MS))
            *out_ms += pause_ms;
    }
    return rc == E_NOTFOUND ? 0 : rc;
}
