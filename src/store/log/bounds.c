/* Tracks the first and last index of the log, and looks up the term and hash chain value of single entries. */
#include "store/log/log_internal.h"

#include "base/expensive.h"
#include "base/trace.h"

#include <inttypes.h>

void store_set_bounds(struct store *s, const struct record_base *last)
{
    pthread_mutex_lock(&s->lock);
    uint64_t first = s->count ? s->segments[0]->first : last->index + 1;
    /* A read-only store may see the two ends of the log at different times. */
    assert_expensive(s->read_only || first <= last->index + 1);
    s->bounds = (struct log_bounds){.first_index = first,
                                    .last_index = last->index,
                                    .last_term = last->term,
                                    .chain = last->chain};
    pthread_mutex_unlock(&s->lock);
}

int store_load_bounds(struct store *s, struct error *err)
{
    struct reader r;
    struct record_base last;
    int rc = reader_begin(s, UINT64_MAX, &r, err);
    if (rc) return rc;
    rc = reader_point(&r, r.last, &last, err);
    if (!rc && !s->read_only && !r.wal) s->segment_end = last;
    if (!rc && !s->read_only && r.wal) rc = reader_point(&r, r.segment_last, &s->segment_end, err);
    reader_end(&r);
    if (!rc) store_set_bounds(s, &last);
    return rc;
}

/* A read-only store reloads the bounds on every call, because a master may be writing concurrently. If the reload fails
 * because the master is starting a segment or truncating, the old bounds are returned and the next call catches up. */
struct log_bounds store_bounds(const struct store *s)
{
    struct store *writable = (struct store *)s;
    if (s->read_only && !s->repairs) {
        struct error err = {0};
        if (segments_scan(writable, &err) || store_load_bounds(writable, &err))
            trace_debug("store", "using the last known bounds of the log: %s", err.text);
    }
    pthread_mutex_lock(&writable->lock);
    struct log_bounds bounds = writable->bounds;
    pthread_mutex_unlock(&writable->lock);
    return bounds;
}

static int bounds_point(struct store *s, uint64_t index, struct record_base *out, struct error *err)
{
    struct log_bounds bounds = store_bounds(s);
    if (index > bounds.last_index)
        return error_set(err, E_NOTFOUND, "no entry %" PRIu64 ", the log ends at %" PRIu64, index,
                         bounds.last_index);
    if (index == bounds.last_index) {
        *out =
            (struct record_base){.index = index, .term = bounds.last_term, .chain = bounds.chain};
        return 0;
    }
    struct reader r;
    /* The base record of the first segment describes the entry before the first one. */
    int rc = reader_begin(s, index + 1 == bounds.first_index ? index + 1 : index, &r, err);
    if (rc) return rc;
    rc = reader_point(&r, index, out, err);
    reader_end(&r);
    return rc;
}

int store_chain_at(struct store *s, uint64_t index, struct digest *out, struct error *err)
{
    struct record_base point = {0};
    int rc = bounds_point(s, index, &point, err);
    if (!rc) *out = point.chain;
    return rc;
}

int store_term_at(struct store *s, uint64_t index, uint64_t *out_term, struct error *err)
{
    struct record_base point = {0};
    int rc = bounds_point(s, index, &point, err);
    if (!rc) *out_term = point.term;
    return rc;
}
