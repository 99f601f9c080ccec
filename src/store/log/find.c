/* Finds an entry by revision or by time, using a binary search over the record headers. */
#include "store/log/log_internal.h"

#include <inttypes.h>

int find_record(struct store *s, uint64_t index, struct record *out, struct error *err)
{
    struct reader r;
    int rc = reader_begin(s, index, &r, err);
    if (rc) return rc;
    rc = reader_get(&r, index, out, NULL, err);
    reader_end(&r);
    out->payload = (struct str){0}; /* The payload is invalid after reader_end. */
    return rc;
}

/* Finds the first command entry in [*from, high), and sets out->index to at least `high` if there is none. A linear
 * scan is enough, because other entry types are rare (about one per leader change), and so is damage.
 *
 * In a compressed segment, it first tries to move *from to a nearby start of a block within [low, high). A search
 * therefore decompresses only the block in which it ends. */
static int find_command(struct store *s, uint64_t *from, uint64_t low, uint64_t high,
                        struct record *out, struct error *err)
{
    enum { DAMAGED_MAX = 16 };
    uint64_t index = *from;
    for (unsigned damaged = 0; index < high; index++) {
        struct reader r;
        int rc = reader_begin(s, index, &r, err);
        if (!rc && r.compressed && index == *from &&
            compressed_get_label(&r, index, low, high, out))
            *from = out->index;
        else if (!rc)
            rc = reader_get(&r, index, out, NULL, err);
        if (rc == E_CORRUPT) index = reader_damage_end(&r, index);
        reader_end(&r);
        const uint64_t lost_end = rc == E_CORRUPT ? store_lost_end(s, index) : 0;
        if (lost_end) index = lost_end;
        if (lost_end || (rc == E_CORRUPT && damaged++ < DAMAGED_MAX)) continue;
        if (rc || out->first_revision) return rc;
    }
    out->index = index;
    return 0;
}

/* Returns the search key of a record. The key must not decrease within the searched range. */
typedef int64_t find_value(const struct record *r);

struct bound {
    uint64_t index; /* 0 if the bound is not known yet. */
    int64_t value;
};

/* Chooses the next index to probe in [low, high). The log usually grows evenly, so every second probe is interpolated
 * from the known bounds. */
static uint64_t next_look(uint64_t low, uint64_t high, const struct bound *before,
                          const struct bound *after, int64_t wanted, unsigned looks)
{
    if (looks % 2 || !before->index || !after->index) return low + (high - low) / 2;
    double share =
        ((double)wanted - (double)before->value) / ((double)after->value - (double)before->value);
    uint64_t guess = before->index + (uint64_t)(share * (double)(after->index - before->index));
    return guess < low ? low : guess >= high ? high - 1 : guess;
}

/* Searches [low, high). Sets *last to the last command entry whose key is at most `wanted` (0 if there is none), and
 * *next to the command entry after it. */
static int find_split(struct store *s, uint64_t low, uint64_t high, find_value *value,
                      int64_t wanted, uint64_t *last, uint64_t *next, struct error *err)
{
    struct bound before = {0}, after = {0};
    *last = 0;
    *next = high;
    for (unsigned looks = 0; low < high; looks++) {
        uint64_t at = next_look(low, high, &before, &after, wanted, looks);
        struct record r = {0};
        int rc = find_command(s, &at, low, high, &r, err);
        if (rc) return rc;
        struct bound found = {r.index, r.index < high ? value(&r) : 0};
        if (r.index < high && found.value <= wanted) {
            *last = r.index;
            low = r.index + 1;
            before = found;
        } else {
            if (r.index < high) *next = r.index, after = found;
            high = at;
        }
    }
    return 0;
}

static int64_t revision_of(const struct record *r)
{
    return (int64_t)r->first_revision;
}

static int64_t time_of(const struct record *r)
{
    return r->time_ms;
}

int store_find_revision(struct store *s, uint64_t revision, uint64_t *out_index, struct error *err)
{
    struct log_bounds b = store_bounds(s);
    uint64_t last, next;
    int64_t wanted = revision < INT64_MAX ? (int64_t)revision : INT64_MAX;
    int rc = find_split(s, b.first_index, b.last_index + 1, revision_of, wanted, &last, &next, err);
    if (rc) return rc;
    uint64_t found = last ? last : next;
    if (found > store_bounds(s).last_index)
        return error_set(err, E_NOTFOUND, "the log has no events");
    *out_index = found;
    return 0;
}

static int find_clock_steps(struct store *s, uint64_t steps[], size_t *count, struct error *err)
{
    int rc = clock_steps_read(s, steps, CLOCK_STEPS_MAX, count);
    return rc ? error_set(err, rc, "cannot read %s/clock-steps: %s", s->dir, error_string(rc)) : 0;
}

int store_find_time(struct store *s, int64_t time_ms, uint64_t *out_index, struct error *err)
{
    struct log_bounds b = store_bounds(s);
    uint64_t steps[CLOCK_STEPS_MAX], last = 0, next, end = b.last_index + 1;
    size_t n = 0;
    int rc = find_clock_steps(s, steps, &n, err);
    /* Between two clock steps, timestamps do not decrease, so each such range is searched separately, newest first. The
     * last entry that is old enough is the result, because the log had that state at the given time, whatever
     * timestamps a wrong clock gave to earlier entries. */
    while (!rc && !last && end > b.first_index) {
        while (n && steps[n - 1] >= end) n--;
        uint64_t begin = n && steps[n - 1] > b.first_index ? steps[n - 1] : b.first_index;
        rc = find_split(s, begin, end, time_of, time_ms, &last, &next, err);
        end = begin;
    }
    if (rc) return rc;
    if (!last) return error_set(err, E_NOTFOUND, "the log has no events that old");
    *out_index = last;
    return 0;
}

int store_find_older(struct store *s, int64_t time_ms, uint64_t *out_index, struct error *err)
{
    struct log_bounds b = store_bounds(s);
    uint64_t steps[CLOCK_STEPS_MAX], begin = b.first_index, last, next;
    size_t n = 0, i = 0;
    int rc = find_clock_steps(s, steps, &n, err);
    *out_index = 0;
    while (!rc && begin <= b.last_index) {
        while (i < n && steps[i] <= begin) i++;
        uint64_t end = i < n && steps[i] <= b.last_index ? steps[i] : b.last_index + 1;
        rc = find_split(s, begin, end, time_of, time_ms, &last, &next, err);
        if (!rc && last) *out_index = last;
        if (rc || next < end) break;
        begin = end;
    }
    return rc;
}
