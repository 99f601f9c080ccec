#include "base/real_host.h"

#include "base/clock.h"
#include "base/work.h"

#include <sodium.h>
#include <string.h>

static uint64_t real_monotonic_ms(struct host *h)
{
    (void)h;
    return clock_now_ms();
}

static int64_t real_wall_ms(struct host *h)
{
    (void)h;
    return clock_wall_ms();
}

/* Each generated pod name needs only a few random bytes, so the bytes are fetched from the system in batches. */
static void real_random(struct host *h, void *bytes, size_t n)
{
    static thread_local unsigned char pool[1024];
    static thread_local size_t left;
    (void)h;
    if (n > sizeof pool) {
        randombytes_buf(bytes, n);
        return;
    }
    if (left < n) {
        randombytes_buf(pool, sizeof pool);
        left = sizeof pool;
    }
    left -= n;
    memcpy(bytes, pool + left, n);
    /* Used bytes are wiped because some of them become secret keys. */
    memset(pool + left, 0, n);
}

/* The cost is the counted work or the elapsed time, whichever is greater. The count gives a limit that holds on every
 * machine, and the time covers uncounted code, page faults and a machine that is short of CPU time. */
static uint64_t real_cost(struct host *h)
{
    static thread_local uint64_t cost, last_work, last_us;
    (void)h;
    uint64_t work = work_done(), now_us = clock_now_us();
    uint64_t counted = work - last_work, elapsed = (now_us - last_us) * WORK_PER_US;
    last_work = work;
    last_us = now_us;
    return cost += counted > elapsed ? counted : elapsed;
}

struct host real_host(void)
{
    return (struct host){real_monotonic_ms, real_wall_ms, real_random, real_cost};
}
