#include "base/background.h"

#include "base/clock.h"

#include <assert.h>

/* A longer slice has probably waited for the disk or a CPU, which earns no pause. */
enum { COUNTED_SLICE_MAX_US = 2000 };

static atomic_uint_fast64_t last_write_us;

static thread_local struct background {
    const atomic_uint *waiters;
    uint64_t slice_began_us; /* This is 0 outside background work. */
    uint64_t paused_us;
} background;

void background_note_write(void)
{
    atomic_store_explicit(&last_write_us, clock_now_us(), memory_order_relaxed);
}

void background_begin(const atomic_uint *waiters)
{
    assert(!background.slice_began_us);
    background = (struct background){.waiters = waiters, .slice_began_us = clock_now_us()};
}

uint64_t background_end(void)
{
    background.slice_began_us = 0;
    return background.paused_us / 1000;
}

static void background_pause(uint64_t now_us, uint64_t pause_us)
{
    nanosleep(&(struct timespec){.tv_nsec = (long)pause_us * 1000}, NULL);
    uint64_t slept_us = clock_now_us() - now_us;
    background.paused_us += slept_us;
    background.slice_began_us = now_us + slept_us;
    /* Without a free CPU the thread wakes up late. It gets its share of that time, or it would starve. */
    if (slept_us > pause_us) background.slice_began_us += (slept_us - pause_us) / BACKGROUND_PAUSES;
}

void background_yield(void)
{
    if (!background.slice_began_us) return;
    uint64_t now_us = clock_now_us();
    if (now_us < background.slice_began_us + BACKGROUND_SLICE_US) return;
    uint64_t slice_us = now_us - background.slice_began_us;
    background.slice_began_us = now_us;
    if (now_us > atomic_load_explicit(&last_write_us, memory_order_relaxed) + BACKGROUND_CALM_US ||
        (background.waiters && atomic_load(background.waiters)))
        return;
    if (slice_us > COUNTED_SLICE_MAX_US) slice_us = COUNTED_SLICE_MAX_US;
    background_pause(now_us, BACKGROUND_PAUSES * slice_us);
}
