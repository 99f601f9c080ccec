/* Edits a document in a single pass. Unchanged stretches are copied in one piece, and a document that needs no edit is
 * not copied at all. This header is private to pruning and defaulting. */
#pragma once

#include "base/work.h"
#include "proto/codec/lookup.h"
#include "proto/codec/mp_pairs.h"

struct rewrite {
    struct mp_cursor at;
    const char *done; /* The input before this point has been copied or dropped. */
    struct buf *out;
};

static inline struct rewrite rewrite_begin(struct mp doc, struct buf *out)
{
    return (struct rewrite){{doc.raw.p, doc.raw.p + doc.raw.n}, doc.raw.p, out};
}

/* Drops the input between `from` and the cursor. The caller may then append a replacement to w->out. */
static inline void rewrite_drop(struct rewrite *w, const char *from)
{
    buf_reserve(w->out, (size_t)(w->at.end - w->done));
    buf_append(w->out, w->done, (size_t)(from - w->done));
    w->done = w->at.p;
}

/* Returns `doc` if nothing was edited, and otherwise the output, which began at the offset `start`. */
static inline struct mp rewrite_end(struct rewrite *w, struct mp doc, size_t start)
{
    if (w->done == doc.raw.p) return doc;
    rewrite_drop(w, w->at.p);
    return mp_whole(w->out->data + start, w->out->len - start);
}

static inline struct str rewrite_key(struct rewrite *w)
{
    struct mp key;
    if (!mp_take_short_str(&w->at, &key.s)) mp_next(&w->at, &key);
    return key.s;
}

static inline bool rewrite_is_at_null(const struct rewrite *w)
{
    return w->at.p < w->at.end && *w->at.p == '\xc0';
}

/* A map or list that the cursor has entered. */
struct rewrite_container {
    struct mp head;
    size_t offset, head_len; /* The place of its header in the output. */
    /* The fields or items of its counterpart in a document that needs no edit. Small ones are not worth matching. */
    struct lookup known;
    struct mp_cursor items;
};

/* Enters the container at the cursor. Returns false if it has instead skipped a scalar, or a value that equals `known`.
 * A map must be ended with rewrite_end_map. */
static inline bool rewrite_enter(struct rewrite *w, struct str known, struct rewrite_container *c)
{
    enum { MATCHED_MIN = 512 };
    const char *start = w->at.p;
    if (known.n && known.n <= (size_t)(w->at.end - start) && memcmp(start, known.p, known.n) == 0) {
        w->at.p += known.n;
        return false;
    }
    if (!mp_step(&w->at, &c->head) || (c->head.type != MP_MAP && c->head.type != MP_ARRAY))
        return false;
    work_add((uint64_t)WORK_STEP * c->head.count);
    c->offset = w->out->len + (size_t)(start - w->done);
    c->head_len = (size_t)(w->at.p - start);
    c->known = (struct lookup){0};
    c->items = (struct mp_cursor){0};
    if (known.n < MATCHED_MIN) return true;
    struct mp counterpart = mp_whole(known.p, known.n);
    if (counterpart.type != c->head.type) return true;
    c->known = lookup_map(counterpart);
    c->items = (struct mp_cursor){mp_items(counterpart).c.p, known.p + known.n};
    return true;
}

static inline struct str rewrite_known_field(const struct rewrite_container *c, struct str key)
{
    return c->known.count ? lookup_value(&c->known, key).raw : (struct str){0};
}

/* Returns the counterpart of the next item. All items have the same schema, so it need not be the same element. */
static inline struct str rewrite_known_item(struct rewrite_container *c)
{
    struct mp item;
    return c->items.p && mp_next(&c->items, &item) ? item.raw : (struct str){0};
}

/* Ends a map that now has this number of pairs. */
static inline void rewrite_end_map(struct rewrite *w, struct rewrite_container *c, uint32_t pairs)
{
    if (c->known.count) lookup_free(&c->known);
    if (pairs == c->head.count) return;
    rewrite_drop(w, w->at.p);
    if (c->head_len > 1) { /* mp_end_map expects a header of one byte. The final NUL moves too. */
        char *head = w->out->data + c->offset;
        w->out->len -= c->head_len - 1;
        memmove(head + 1, head + c->head_len, w->out->len - c->offset);
    }
    mp_end_map(w->out, c->offset, pairs);
}
