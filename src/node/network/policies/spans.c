#include "node/network/policies/spans.h"

#include "base/mem.h"

static int value_compare(struct ip a, struct ip b)
{
    return memcmp(a.bytes, b.bytes, a.size);
}

/* Adds `step`, which is 1 or -1, to the value. Returns false if the value wraps around. */
static bool value_step(struct ip *value, int step)
{
    for (unsigned i = value->size; i-- > 0;) {
        value->bytes[i] = (uint8_t)(value->bytes[i] + step);
        if (value->bytes[i] != (step > 0 ? 0 : 0xff)) return true;
    }
    return false;
}

static void spans_add(struct spans *all, struct ip first, struct ip last)
{
    if (value_compare(first, last) > 0) return;
    mem_grow(all->items, all->count, all->cap, 4);
    all->items[all->count++] = (struct span){first, last};
}

static int by_first(const void *a, const void *b)
{
    return value_compare(((const struct span *)a)->first, ((const struct span *)b)->first);
}

static void spans_merge(struct spans *all)
{
    size_t kept = 0;
    if (!all->count) return;
    qsort(all->items, all->count, sizeof *all->items, by_first);
    for (size_t i = 1; i < all->count; i++) {
        struct span *last = &all->items[kept], next = all->items[i];
        struct ip after = last->last;
        if (value_step(&after, 1) && value_compare(next.first, after) > 0)
            all->items[++kept] = next;
        else if (value_compare(next.last, last->last) > 0)
            last->last = next.last;
    }
    all->count = kept + 1;
}

static void spans_add_block(struct spans *all, const struct policy_peer *block)
{
    struct spans holes = {0};
    struct ip from = block->range.first;
    bool remains = true;
    for (unsigned i = 0; i < block->except_count; i++)
        if (ip_ranges_overlap(block->range, block->except[i]))
            spans_add(&holes, block->except[i].first, ip_range_last(block->except[i]));
    spans_merge(&holes);
    for (size_t i = 0; remains && i < holes.count; i++) {
        struct ip before = holes.items[i].first;
        if (value_step(&before, -1)) spans_add(all, from, before);
        from = holes.items[i].last;
        remains = value_step(&from, 1);
    }
    if (remains) spans_add(all, from, ip_range_last(block->range));
    mem_free(holes.items);
}

struct spans spans_of_blocks(const struct policy_rule *r, uint8_t ip_size)
{
    struct spans all = {0};
    for (unsigned i = 0; i < r->peer_count; i++)
        if (r->peers[i].range.first.size == ip_size) spans_add_block(&all, &r->peers[i]);
    spans_merge(&all);
    return all;
}

static struct ip port_value(uint16_t port)
{
    return (struct ip){SPAN_PORT_SIZE, {(uint8_t)(port >> 8), (uint8_t)port}};
}

struct spans spans_of_ports(const struct policy_rule *r, uint8_t protocol)
{
    struct spans all = {0};
    for (unsigned i = 0; i < r->port_count; i++) {
        const struct policy_port *p = &r->ports[i];
        if (p->name || p->protocol != protocol) continue;
        spans_add(&all, port_value(p->first), port_value(p->first ? p->last : UINT16_MAX));
    }
    spans_merge(&all);
    return all;
}

/* IPv6 addresses are written in full, because nft does not read every short form. */
static void value_write(struct ip value, struct buf *out)
{
    char text[IP_TEXT];
    if (value.size == SPAN_PORT_SIZE) buf_put_uint(out, value.bytes[0] * 256U + value.bytes[1]);
    if (value.size == 4) buf_puts(out, ip_text(value, text));
    for (unsigned i = 0; value.size == 16 && i < 16; i += 2)
        buf_printf(out, "%s%x", i ? ":" : "", value.bytes[i] * 256U + value.bytes[i + 1]);
}

void span_write(const struct span *s, struct buf *out)
{
    value_write(s->first, out);
    if (ip_equal(s->first, s->last)) return;
    buf_puts(out, " - ");
    value_write(s->last, out);
}
