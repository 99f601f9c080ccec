#include "base/number_pool.h"

#include "base/mem.h"

#include <assert.h>
#include <string.h>

enum { WORD_BITS = 64 };

struct repeat {
    uint32_t number;
    uint32_t count; /* How many times the number has been taken beyond the first time. */
};

static uint32_t words_for(uint32_t bits)
{
    return bits / WORD_BITS + (bits % WORD_BITS != 0);
}

/* Marks the unused bits of the last word as taken, so that searches need no check for the end. */
static void seal_end(uint64_t *words, uint32_t bits)
{
    if (bits % WORD_BITS) words[bits / WORD_BITS] |= UINT64_MAX << bits % WORD_BITS;
}

void number_pool_init(struct number_pool *s, uint32_t size)
{
    assert(size);
    *s = (struct number_pool){.size = size};
    uint32_t bits = size;
    do {
        uint32_t words = words_for(bits);
        s->full[s->levels] = mem_zalloc(words * sizeof(uint64_t));
        seal_end(s->full[s->levels++], bits);
        bits = words;
    } while (bits > 1);
}

static void forget_repeats(struct number_pool *s)
{
    struct repeat *r;
    for (size_t i = 0; (r = map_next(&s->repeats, &i));) mem_free(r);
    map_free(&s->repeats);
    s->repeats = (struct map){0};
}

void number_pool_free(struct number_pool *s)
{
    for (unsigned i = 0; i < s->levels; i++) mem_free(s->full[i]);
    forget_repeats(s);
    *s = (struct number_pool){0};
}

void number_pool_clear(struct number_pool *s)
{
    forget_repeats(s);
    uint32_t bits = s->size;
    for (unsigned i = 0; i < s->levels; i++, bits = words_for(bits)) {
        memset(s->full[i], 0, words_for(bits) * sizeof(uint64_t));
        seal_end(s->full[i], bits);
    }
}

bool number_pool_is_taken(const struct number_pool *s, uint32_t n)
{
    assert(n < s->size);
    return s->full[0][n / WORD_BITS] >> n % WORD_BITS & 1;
}

void number_pool_take(struct number_pool *s, uint32_t n)
{
    if (number_pool_is_taken(s, n)) {
        struct repeat *r = map_get(&s->repeats, &n, sizeof n);
        if (!r) {
            r = mem_new(struct repeat);
            r->number = n;
            map_put(&s->repeats, &r->number, sizeof r->number, r);
        }
        r->count++;
        return;
    }
    for (unsigned i = 0; i < s->levels; i++, n /= WORD_BITS) {
        uint64_t *word = &s->full[i][n / WORD_BITS];
        *word |= (uint64_t)1 << n % WORD_BITS;
        if (*word != UINT64_MAX) break;
    }
}

void number_pool_release(struct number_pool *s, uint32_t n)
{
    assert(number_pool_is_taken(s, n));
    struct repeat *r = map_get(&s->repeats, &n, sizeof n);
    if (r) {
        if (--r->count) return;
        map_del(&s->repeats, &n, sizeof n);
        mem_free(r);
        return;
    }
    for (unsigned i = 0; i < s->levels; i++, n /= WORD_BITS) {
        uint64_t *word = &s->full[i][n / WORD_BITS];
        bool was_full = *word == UINT64_MAX;
        *word &= ~((uint64_t)1 << n % WORD_BITS);
        if (!was_full) break;
    }
}

/* Climbs the levels while the rest of the current word is full, and then descends to the first free number. */
static uint32_t next_at_or_after(const struct number_pool *s, uint32_t from)
{
    unsigned level = 0;
    uint32_t bits = s->size, at = from;
    for (;; level++, bits = words_for(bits), at = at / WORD_BITS + 1) {
        if (at >= bits) return NUMBER_POOL_NONE;
        uint64_t free = ~s->full[level][at / WORD_BITS] & UINT64_MAX << at % WORD_BITS;
        if (free) {
            at = at / WORD_BITS * WORD_BITS + (uint32_t)__builtin_ctzll(free);
            break;
        }
        if (level + 1 == s->levels) return NUMBER_POOL_NONE;
    }
    while (level--) at = at * WORD_BITS + (uint32_t)__builtin_ctzll(~s->full[level][at]);
    return at;
}

uint32_t number_pool_next_free(const struct number_pool *s, uint32_t from)
{
    uint32_t n = from < s->size ? next_at_or_after(s, from) : NUMBER_POOL_NONE;
    return n == NUMBER_POOL_NONE ? next_at_or_after(s, 0) : n;
}
