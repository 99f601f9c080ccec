/* Reads a batch of consecutive records and computes their hash chain values together. */
#include "store/log/log_internal.h"

#include "base/background.h"

#include <assert.h>

/* A batch of this size is enough to keep digest_many busy. A larger one would not fit in the CPU cache, and would leave
 * a reader on another thread without work in the meantime. */
static bool batch_is_enough(const struct batch *b)
{
    return b->is_single ? b->count > 0 : b->count >= 64 && b->bytes.len >= 512 << 10;
}

/* Appends a copy of a record to the batch's bytes. The payload follows the space of a header in either case. */
static int batch_copy(struct batch *b, struct reader *r, uint64_t index, struct chain_link *l,
                      struct error *err)
{
    background_yield();
    l->follows = false;
    if (!r->compressed) return reader_copy(r, index, &b->bytes, &l->record, &l->previous, err);
    int rc = compressed_get(r, index, !b->count && !b->unchained, l, err);
    if (rc) return reader_note(r, index, rc, err);
    char *place = buf_reserve(&b->bytes, record_size(&l->record));
    memcpy(place + sizeof(struct record_header), l->record.payload.p, l->record.payload.n);
    b->bytes.len += record_size(&l->record);
    return 0;
}

int batch_read(struct batch *b, struct reader *r, uint64_t index, size_t bytes, struct error *err)
{
    int rc = 0;
    buf_clear(&b->bytes);
    b->count = 0;
    for (; !rc && index <= r->last && b->bytes.len < bytes && !batch_is_enough(b); index++) {
        mem_grow(b->links, b->count, b->cap, 16);
        rc = batch_copy(b, r, index, &b->links[b->count], err);
        b->count += !rc;
    }
    size_t at = 0;
    for (size_t i = 0; i < b->count; i++) { /* The buffer may have moved while it grew. */
        struct record *record = &b->links[i].record;
        assert(record->index == b->links[0].record.index + i);
        record->payload.p = b->bytes.data + at + sizeof(struct record_header);
        at += record_size(record);
    }
    assert(at <= b->bytes.len);
    if (!b->unchained && !b->is_single) record_chains(b->links, b->count);
    return rc;
}

void batch_free(struct batch *b)
{
    buf_free(&b->bytes);
    mem_free(b->links);
    *b = (struct batch){.unchained = b->unchained};
}
