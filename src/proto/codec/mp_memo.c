#include "proto/codec/mp_memo.h"

#include "base/mem.h"
#include "base/work.h"
#include "proto/codec/mp_pairs.h"

enum {
    MEMO_DOCUMENT_MIN = 16 << 10,
    MEMO_RUN_MIN = 512, /* A run of fewer bytes is not worth a copy. */
    MEMO_SETS = 32,
    /* The old and the new form of a value usually start with the same bytes, and so share a set. */
    MEMO_WAYS = 4,
    MEMO_COPIES_MAX = 4, /* The copies take at most this multiple of the document's size. */
    /* A run of this many values is remembered only as a whole, because its values are usually small. */
    MEMO_LONG_RUN = 48,
};

/* Consecutive values, such as the keys and values of a map. */
struct memo_run {
    char *bytes;
    uint32_t len, values;
};

struct mp_memo {
    size_t room; /* The bytes that may still be copied. */
    /* The bytes skipped so far that would be cheap to skip again: remembered runs and long strings. */
    size_t cheap;
    struct memo_run runs[MEMO_SETS][MEMO_WAYS];
};

thread_local struct mp_memo *mp_memo_current;

struct mp_memo *mp_memo_begin(size_t size)
{
    if (size < MEMO_DOCUMENT_MIN || size > UINT32_MAX / MEMO_COPIES_MAX || mp_memo_current)
        return NULL;
    mp_memo_current = mem_new(struct mp_memo);
    mp_memo_current->room = size * MEMO_COPIES_MAX;
    return mp_memo_current;
}

void mp_memo_end(struct mp_memo **memo)
{
    if (!*memo) return;
    for (size_t set = 0; set < MEMO_SETS; set++)
        for (size_t way = 0; way < MEMO_WAYS && (*memo)->runs[set][way].bytes; way++)
            mem_free((*memo)->runs[set][way].bytes);
    mem_free(*memo);
    *memo = mp_memo_current = NULL;
}

static struct memo_run *memo_set(struct mp_memo *m, const char *p, uint64_t values)
{
    uint64_t start;
    memcpy(&start, p, sizeof start);
    return m->runs[((start + values) * UINT64_C(0x9e3779b97f4a7c15) >> 56) % MEMO_SETS];
}

/* Returns the length of the run at the cursor if it is in the set, and otherwise 0. No encoded value is the beginning
 * of another, so a comparison never goes far beyond the run at the cursor. */
static size_t memo_recall(const struct memo_run *set, const struct mp_cursor *c, uint64_t values)
{
    for (const struct memo_run *r = set; r < set + MEMO_WAYS && r->bytes; r++)
        if (r->values == values && r->len <= (size_t)(c->end - c->p) &&
            memcmp(r->bytes, c->p, r->len) == 0)
            return r->len;
    return 0;
}

static bool memo_add(struct mp_memo *m, struct memo_run *set, struct str run, uint64_t values)
{
    if (run.n > m->room || set[MEMO_WAYS - 1].bytes) return false;
    while (set->bytes) set++;
    *set = (struct memo_run){mem_copy(run.p, run.n), (uint32_t)run.n, (uint32_t)values};
    m->room -= run.n;
    return true;
}

static bool memo_skip(struct mp_memo *m, struct mp_cursor *c, uint64_t values, unsigned depth);

static bool memo_skip_short_run(struct mp_memo *m, struct mp_cursor *c, uint64_t values,
                                unsigned depth)
{
    work_add(4 * values);
    for (struct mp v; values; values--) {
        if (mp_take_short_str(c, &v.s)) continue;
        if (!mp_step(c, &v)) return false;
        m->cheap += v.s.n;
        uint64_t below = v.type == MP_MAP     ? 2 * (uint64_t)v.count
                         : v.type == MP_ARRAY ? v.count
                                              : 0;
        if (below && !memo_skip(m, c, below, depth + 1)) return false;
    }
    return true;
}

/* The work that mp_skip_each counts depends only on the bytes, and reveals a run that consists of long strings. */
static bool memo_skip_long_run(struct mp_memo *m, struct mp_cursor *c, uint64_t values)
{
    const char *start = c->p;
    uint64_t before = work_done();
    if (!mp_skip_each(c, values)) return false;
    size_t len = (size_t)(c->p - start);
    if (work_done() - before < len / 16) m->cheap += len;
    return true;
}

static bool memo_skip(struct mp_memo *m, struct mp_cursor *c, uint64_t values, unsigned depth)
{
    if (c->end - c->p < MEMO_RUN_MIN) return mp_skip_each(c, values);
    struct memo_run *set = memo_set(m, c->p, values);
    struct str run = {c->p, memo_recall(set, c, values)};
    if (run.n) {
        work_add(WORK_STEP + run.n / 32);
        c->p += run.n;
        m->cheap += run.n;
        return true;
    }
    /* Most runs are small, and the plain loop is faster for them. */
    struct mp_cursor near = {c->p, c->p + MEMO_RUN_MIN};
    if (mp_skip_each(&near, values)) {
        c->p = near.p;
        return true;
    }
    size_t cheap = m->cheap;
    bool is_long = values >= MEMO_LONG_RUN || depth > MP_DEPTH_MAX;
    if (!(is_long ? memo_skip_long_run(m, c, values) : memo_skip_short_run(m, c, values, depth)))
        return false;
    run.n = (size_t)(c->p - run.p);
    size_t expensive = run.n - (m->cheap - cheap);
    if (expensive >= MEMO_RUN_MIN && expensive >= run.n / 8 && memo_add(m, set, run, values))
        m->cheap += expensive;
    return true;
}

bool mp_skip_with_memo(struct mp_cursor *c, uint64_t values)
{
    struct mp_cursor at = *c;
    if (!memo_skip(mp_memo_current, &at, values, 0)) return false;
    c->p = at.p;
    return true;
}
