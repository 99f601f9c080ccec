/* The file `clock-steps` lists the entries whose timestamp is earlier than the previous entry's. It lets find.c search
 * by time even if a wrong clock was corrected at some point. Such steps are rare, and a missing one only makes the
 * search less exact. */
#include "store/log/log_internal.h"

#include "base/trace.h"

#include <endian.h>

enum { LOOK_BACK_MAX = 64 };

int clock_steps_read(struct store *s, uint64_t steps[], size_t max, size_t *count)
{
    mem_auto char *path = mem_printf("%s/clock-steps", s->dir);
    size_t bytes = 0;
    *count = 0;
    int rc = files_read(path, steps, max * sizeof *steps, &bytes, NULL);
    if (rc) return rc == E_NOTFOUND ? 0 : rc;
    *count = bytes / sizeof *steps;
    for (size_t i = 0; i < *count; i++) steps[i] = le64toh(steps[i]);
    return 0;
}

static void clock_steps_add(struct store *s, uint64_t index)
{
    uint64_t steps[CLOCK_STEPS_MAX + 1];
    size_t n;
    struct error err;
    if (clock_steps_read(s, steps, CLOCK_STEPS_MAX, &n)) return;
    /* Forget the steps of entries that were truncated. */
    while (n && steps[n - 1] >= index) n--;
    size_t drop = n == CLOCK_STEPS_MAX;
    steps[n++] = index;
    for (size_t i = 0; i < n; i++) steps[i] = htole64(steps[i]);
    if (store_replace_file(s, "clock-steps", steps + drop, (n - drop) * sizeof *steps, &err))
        trace_warn("store", "cannot record that the clock was set back: %s", err.text);
}

/* Returns the timestamp of the last command entry, or INT64_MIN if none is found. */
static int64_t last_time(struct store *s)
{
    struct log_bounds b = store_bounds(s);
    for (unsigned back = 0; back < LOOK_BACK_MAX && b.last_index >= b.first_index + back; back++) {
        struct record r;
        if (find_record(s, b.last_index - back, &r, NULL)) break;
        if (r.first_revision) return r.time_ms;
    }
    return INT64_MIN;
}

void clock_steps_note(struct store *s, const struct record *records, size_t n)
{
    if (!s->last_time_known) s->last_time_ms = last_time(s);
    s->last_time_known = true;
    for (size_t i = 0; i < n; i++) {
        if (!records[i].first_revision) continue;
        if (records[i].time_ms < s->last_time_ms) clock_steps_add(s, records[i].index);
        s->last_time_ms = records[i].time_ms;
    }
}
