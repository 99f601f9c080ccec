#include "bench/arrivals/idle_limit.h"

#include "base/mem.h"

/* Logship tries a waiting pod again after at most 1 s, and kube-scheduler after at most 10 s. */
enum { IDLE_MIN_US = 20 * 1000, IDLE_CERTAIN_US = 12000 * 1000, IDLE_UNCERTAIN_US = 1500 * 1000 };
enum { HALVINGS_MAX = 12, SHORTENED_PER_FULL = 3 };
/* A few misses in a long run must not shorten the limit for the rest of it. */
enum { BINDINGS_PER_DOUBLING = 200 };

static uint64_t idle_limit_halved_us(const struct idle_limit *l, bool is_certain, unsigned halvings)
{
    uint64_t us = is_certain ? IDLE_CERTAIN_US : IDLE_UNCERTAIN_US;
    us = (us < l->most_us ? us : l->most_us) >> halvings;
    for (size_t i = 0; i < COUNT_OF(l->delays_us); i++)
        if (us < 2 * l->delays_us[i]) us = 2 * l->delays_us[i];
    return us < IDLE_MIN_US ? IDLE_MIN_US : us;
}

uint64_t idle_limit_full_us(const struct idle_limit *l, bool is_certain)
{
    return idle_limit_halved_us(l, is_certain, 0);
}

static bool idle_limit_is_due_for_full_wait(const struct idle_limit *l, bool is_certain)
{
    return l->shortened_us[is_certain] >= SHORTENED_PER_FULL * idle_limit_full_us(l, is_certain);
}

uint64_t idle_limit_us(const struct idle_limit *l, bool is_certain)
{
    const bool is_full = idle_limit_is_due_for_full_wait(l, is_certain);
    return idle_limit_halved_us(l, is_certain, is_full ? 0 : l->halvings[is_certain]);
}

void idle_limit_note_binding(struct idle_limit *l, uint64_t delay_us)
{
    l->bindings++;
    for (size_t i = 0; i < COUNT_OF(l->halvings); i++) {
        if (idle_limit_is_due_for_full_wait(l, i) &&
            delay_us > idle_limit_halved_us(l, i, l->halvings[i]))
            l->shortened_us[i] = l->halvings[i] = 0;
        if (l->bindings % BINDINGS_PER_DOUBLING == 0) l->halvings[i] -= l->halvings[i] > 0;
    }
    l->delays_us[l->bindings % COUNT_OF(l->delays_us)] = delay_us;
}

void idle_limit_note_miss(struct idle_limit *l, bool is_certain)
{
    const uint64_t us = idle_limit_us(l, is_certain);
    l->shortened_us[is_certain] =
        us < idle_limit_full_us(l, is_certain) ? l->shortened_us[is_certain] + us : 0;
    l->halvings[is_certain] += l->halvings[is_certain] < HALVINGS_MAX;
}
