#include "master/process/loop_meter.h"

#include "base/clock.h"
#include "base/list.h"
#include "base/work.h"

#include <stdatomic.h>
#include <string.h>

/* Reading the CPU time is a system call, so short turns share one reading until they add up to this time. */
enum { CPU_READING_US = 1000 };

/* The idle time is read last, so that being preempted in between cannot make a turn seem longer. */
static uint64_t meter_turn_us(struct loop_meter *m, uint64_t began_us)
{
    uint64_t now_ns = uv_hrtime(),
             active_us = (now_ns - uv_metrics_idle_time(m->prepare.loop)) / 1000;
    return active_us > began_us ? active_us - began_us : 0;
}

/* The caller holds the lock. A turn has no samples if the whole process was stopped. */
static struct activity meter_culprit(const struct loop_meter *m, uint64_t began_us)
{
    if (m->sampled_us != began_us) return (struct activity){"job", "unknown"};
    const struct activity_count *most = m->samples;
    for (const struct activity_count *c = m->samples; c < m->samples + METER_ACTIVITIES; c++)
        if (c->count > most->count) most = c;
    return most->activity;
}

static void meter_end_turn(uv_prepare_t *prepare)
{
    struct loop_meter *m = container_of(prepare, struct loop_meter, prepare);
    uint64_t began_us = m->began_us, work = work_done() - m->began_work;
    struct loop_turn turn = {.us = meter_turn_us(m, began_us), .work_counter = work_done()};
    uint64_t ended_us = began_us + turn.us;
    m->began_work = turn.work_counter;
    if (work > m->longest_work) m->longest_work = work;
    atomic_store_explicit(&m->began_us, ended_us, memory_order_release);
    if (ended_us - m->cpu_read_us < CPU_READING_US) return;
    m->cpu_read_us = ended_us;
    uint64_t cpu_us = (uint64_t)clock_read_us(m->cpu_clock);
    turn.cpu_us = cpu_us - atomic_exchange(&m->began_cpu_us, cpu_us);
    if (turn.cpu_us > turn.us) turn.cpu_us = turn.us;
    if (turn.cpu_us > m->longest_cpu_us) m->longest_cpu_us = turn.cpu_us;
    if (turn.us < STALL_MS * 1000ull) return;
    pthread_mutex_lock(&m->lock);
    turn.culprit = meter_culprit(m, began_us);
    pthread_mutex_unlock(&m->lock);
    m->stalled(m, &turn);
}

void loop_meter_start(struct loop_meter *m, uv_loop_t *loop)
{
    uv_loop_configure(loop, UV_METRICS_IDLE_TIME);
    uv_prepare_init(loop, &m->prepare);
    uv_prepare_start(&m->prepare, meter_end_turn);
    uv_unref((uv_handle_t *)&m->prepare);
    pthread_mutex_init(&m->lock, NULL);
    pthread_getcpuclockid(pthread_self(), &m->cpu_clock);
    m->work = &work_counter;
    m->activity = &activity_current;
    m->began_us = m->cpu_read_us = meter_turn_us(m, 0);
    m->began_cpu_us = (uint64_t)clock_read_us(m->cpu_clock);
    m->began_work = work_done();
}

/* If the table is full, a new activity replaces the rarest one. */
static void meter_count(struct loop_meter *m, struct activity a)
{
    struct activity_count *rarest = m->samples;
    for (struct activity_count *c = m->samples; c < m->samples + METER_ACTIVITIES; c++) {
        if (c->activity.type == a.type && c->activity.name == a.name) {
            c->count++;
            return;
        }
        if (c->count < rarest->count) rarest = c;
    }
    *rarest = (struct activity_count){a, 1};
}

struct loop_turn loop_meter_sample(struct loop_meter *m, uint64_t min_us)
{
    uint64_t began_us = m->began_us, began_cpu_us = m->began_cpu_us;
    struct loop_turn turn = {.us = meter_turn_us(m, began_us),
                             .work_counter = __atomic_load_n(m->work, __ATOMIC_RELAXED)};
    struct activity a = activity_sample(m->activity);
    if (began_us != m->began_us) turn.us = 0;
    if (turn.us < min_us) return turn;
    turn.cpu_us = (uint64_t)clock_read_us(m->cpu_clock) - began_cpu_us;
    /* Outside of all named activities, a loop reads, writes and accepts connections. */
    if (!a.type || !a.name) a = (struct activity){"job", "connections"};
    pthread_mutex_lock(&m->lock);
    if (m->sampled_us != began_us) memset(m->samples, 0, sizeof m->samples);
    m->sampled_us = began_us;
    meter_count(m, a);
    turn.culprit = meter_culprit(m, began_us);
    pthread_mutex_unlock(&m->lock);
    return turn;
}
