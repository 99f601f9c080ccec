#include "store/log/record_block.h"

#include <assert.h>

struct block_header {
    uint64_t term;
    /* The differences to the previous command entry, modulo 2^64. They are the values themselves for other entries. */
    uint64_t revision, time;
    uint32_t length;
    uint8_t type, is_command, starts_run, unused;
};
static_assert(sizeof(struct block_header) == 32, "no padding: every byte is initialized");

void record_block_add(struct record_block_writer *w, const struct record *r,
                      const struct digest *previous)
{
    struct block_header h = {.term = r->term,
                             .revision = r->first_revision,
                             .time = (uint64_t)r->time_ms,
                             .length = (uint32_t)r->payload.n,
                             .type = r->type,
                             .is_command = r->first_revision != 0,
                             .starts_run = !w->headers.len ||
                                           w->payloads.len - w->run_start >= RECORD_RUN_BYTES};
    if (h.is_command) {
        h.revision -= w->revision;
        h.time -= w->time;
        w->revision = r->first_revision;
        w->time = (uint64_t)r->time_ms;
    }
    if (h.starts_run) {
        w->run_start = w->payloads.len;
        buf_append(&w->payloads, previous, sizeof *previous);
    }
    buf_append(&w->headers, &h, sizeof h);
    if (r->payload.n) buf_append(&w->payloads, r->payload.p, r->payload.n);
}

void record_block_finish(struct record_block_writer *w, struct buf *out)
{
    uint64_t count = w->headers.len / sizeof(struct block_header);
    buf_clear(out);
    buf_append(out, &count, sizeof count);
    buf_append(out, w->headers.data, w->headers.len);
    buf_append(out, w->payloads.data, w->payloads.len);
    buf_clear(&w->headers);
    buf_clear(&w->payloads);
    w->run_start = w->revision = w->time = 0;
}

void record_block_writer_free(struct record_block_writer *w)
{
    buf_free(&w->headers);
    buf_free(&w->payloads);
}

static struct block_header header_at(const char *place)
{
    struct block_header h;
    memcpy(&h, place, sizeof h);
    return h;
}

bool record_block_open(struct record_block *b, struct str bytes, uint64_t index, uint64_t end_index)
{
    uint64_t count, used = sizeof count;
    if (bytes.n < used) return false;
    memcpy(&count, bytes.p, sizeof count);
    if (!count || count != end_index - index) return false;
    if (count > (bytes.n - used) / sizeof(struct block_header)) return false;
    *b = (struct record_block){.header = bytes.p + used,
                               .payload = bytes.p + used + count * sizeof(struct block_header),
                               .index = index,
                               .end_index = end_index};
    for (uint64_t i = 0; i < count; i++) {
        struct block_header h = header_at(b->header + i * sizeof h);
        used += sizeof h + h.length + (h.starts_run ? sizeof(struct digest) : 0);
    }
    return used == bytes.n && record_block_is_at_run(b);
}

bool record_block_is_at_run(const struct record_block *b)
{
    return header_at(b->header).starts_run;
}

void record_block_next(struct record_block *b, struct chain_link *out)
{
    struct block_header h = header_at(b->header);
    b->header += sizeof h;
    if (h.is_command) {
        h.revision = b->revision += h.revision;
        h.time = b->time += h.time;
    }
    out->follows = !h.starts_run;
    if (h.starts_run) {
        memcpy(&out->previous, b->payload, sizeof out->previous);
        b->payload += sizeof out->previous;
    }
    out->record = (struct record){.index = b->index++,
                                  .term = h.term,
                                  .type = h.type,
                                  .first_revision = h.revision,
                                  .time_ms = (int64_t)h.time,
                                  .payload = {b->payload, h.length}};
    b->payload += h.length;
}
