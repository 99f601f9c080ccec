#include "actors/controllers/load_balancer/address_pool.h"

#include "base/mem.h"

static int ip_order(struct ip a, struct ip b)
{
    return a.size != b.size ? (int)a.size - (int)b.size : memcmp(a.bytes, b.bytes, a.size);
}

static struct ip ip_after(struct ip ip)
{
    return ip_range_at((struct ip_range){ip, 0}, 1);
}

static bool span_parse(struct str text, struct address_span *out)
{
    struct ip_range range;
    struct str rest = text, first = {0};
    if (ip_range_parse(text, &range)) {
        *out = (struct address_span){range.first, ip_range_last(range)};
        return true;
    }
    str_split(&rest, '-', &first);
    if (!ip_parse(first, &out->first)) return false;
    out->last = out->first;
    if (!rest.p) return true;
    return ip_parse(rest, &out->last) && out->last.size == out->first.size &&
           ip_order(out->first, out->last) <= 0;
}

static bool separates(char c)
{
    return c == ',' || c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

int address_pool_parse(struct str text, struct address_pool *out, struct error *err)
{
    struct address_pool pool = {0};
    unsigned cap = 0;
    for (size_t i = 0; i < text.n;) {
        size_t from = i;
        if (separates(text.p[i])) {
            i++;
            continue;
        }
        while (i < text.n && !separates(text.p[i])) i++;
        struct str part = {text.p + from, i - from};
        mem_grow(pool.spans, pool.count, cap, 4);
        if (span_parse(part, &pool.spans[pool.count++])) continue;
        address_pool_free(&pool);
        return error_set(err, E_INVALID,
                         "\"%.*s\" is neither an address nor a range like 192.0.2.10-192.0.2.20 or "
                         "192.0.2.0/28",
                         (int)(part.n < 80 ? part.n : 80), part.p);
    }
    *out = pool;
    return 0;
}

void address_pool_free(struct address_pool *p)
{
    mem_free(p->spans);
    *p = (struct address_pool){0};
}

static bool span_holds(const struct address_span *s, struct ip ip)
{
    return ip.size == s->first.size && ip_order(s->first, ip) <= 0 && ip_order(ip, s->last) <= 0;
}

bool address_pool_contains(const struct address_pool *p, struct ip ip)
{
    for (unsigned i = 0; i < p->count; i++)
        if (span_holds(&p->spans[i], ip)) return true;
    return false;
}

void address_pool_rewind(const struct address_pool *p, struct pool_place *at, struct ip ip)
{
    for (unsigned i = 0; at->ip.size && i <= at->span; i++) {
        if (!span_holds(&p->spans[i], ip)) continue;
        if (i < at->span || ip_order(ip, at->ip) < 0) at->ip = ip;
        at->span = i;
        return;
    }
}

bool address_pool_next(const struct address_pool *p, struct pool_place *at)
{
    bool begun = at->ip.size;
    if (begun && !ip_equal(at->ip, p->spans[at->span].last)) {
        at->ip = ip_after(at->ip);
        return true;
    }
    at->span += begun;
    while (at->span < p->count && p->spans[at->span].first.size != at->ip_size) at->span++;
    if (at->span == p->count) return false;
    at->ip = p->spans[at->span].first;
    return true;
}
