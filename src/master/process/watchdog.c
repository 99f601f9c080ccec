#include "master/process/watchdog.h"

#include "base/clock.h"
#include "base/list.h"
#include "base/mem.h"
#include "base/metric_text.h"
#include "base/rate_limit.h"
#include "base/trace.h"
#include "master/process/stall_counts.h"
#include "master/process/turn_timer.h"
#include "raft/transport/stall_sender.h"
#include "raft/wire/member_list.h"

#include <errno.h>
#include <stdio.h>

enum {
    /* The watchdog looks at the loops when a turn timer expires, and every SAMPLE_MS during a longer turn. */
    SAMPLE_MS = 10,
    /* A stall of this length is a warning, and is logged while it lasts, each time that its length has doubled. */
    LONG_STALL_US = 1000 * 1000,
};

static_assert(2 * TURN_LOOK_MS <= STALL_MS, "every stall is sampled");

struct watched_loop {
    struct watched_loop *next;
    struct watchdog *watchdog;
    struct loop_meter meter;
    struct turn_timer timer;
    uv_poll_t poll; /* It watches the timer in the watchdog's loop, once its `data` is set. */
    bool is_core;
    struct rate_limit lines; /* Only the loop's own thread uses it. */
    uint64_t logged_us;      /* The length of the current turn when the watchdog last logged it. */
};

struct watchdog {
    struct quorum *quorum;
    uv_loop_t loop;
    uv_timer_t timer;
    uv_async_t has_new_loop;
    struct stall_watch watch;
    bool saw_long_turn; /* The last look found the core in a long turn. */
    struct stall_sender senders[MEMBER_SLOTS];
    struct watched_loop *_Atomic loops; /* Loops are only ever added, at the front. */
    _Atomic bool is_stopped;

    pthread_mutex_t lock;                             /* It protects the remaining fields. */
    char addresses[MEMBER_SLOTS][MEMBER_ADDRESS_MAX]; /* Those of the other masters, or "". */
    struct stall_notice unseen; /* The last notice. Its member is 0 once the core has seen it. */
    struct stall_counts counts;
};

static void watchdog_log(const struct watched_loop *l, const struct loop_turn *turn,
                         const char *verb)
{
    trace_line(turn->us >= LONG_STALL_US ? TRACE_WARN : TRACE_INFO, "watchdog",
               "%s thread %s for %.2f s in %s (%s), using %.2f s of CPU time",
               l->is_core ? "the main" : "an API", verb, (double)turn->us / 1e6, turn->culprit.name,
               turn->culprit.type, (double)turn->cpu_us / 1e6);
}

static void watchdog_count_stall(struct loop_meter *meter, const struct loop_turn *turn)
{
    struct watched_loop *l = container_of(meter, struct watched_loop, meter);
    pthread_mutex_lock(&l->watchdog->lock);
    stall_counts_add(&l->watchdog->counts, meter->thread, turn);
    pthread_mutex_unlock(&l->watchdog->lock);
    if (rate_limit_take(&l->lines, clock_now_ms())) watchdog_log(l, turn, "stalled");
}

static void watchdog_tell_peers(struct watchdog *w, const struct loop_turn *turn)
{
    struct stall_notice notice;
    char addresses[MEMBER_SLOTS][MEMBER_ADDRESS_MAX];
    uint64_t turn_ms = turn->culprit.name ? turn->us / 1000 : 0;
    /* The watchdog may have slept through earlier turns, whose work is no progress of this one. */
    if (!w->saw_long_turn) w->watch.work = turn->work_counter;
    w->saw_long_turn = turn_ms;
    if (!quorum_watch_stall(w->quorum, &w->watch, clock_now_ms(), turn_ms, turn->work_counter,
                            &notice))
        return;
    snprintf(notice.culprit, sizeof notice.culprit, "%s (%s)", turn->culprit.name,
             turn->culprit.type);
    pthread_mutex_lock(&w->lock);
    w->unseen = notice;
    memcpy(addresses, w->addresses, sizeof addresses);
    pthread_mutex_unlock(&w->lock);
    for (unsigned i = 0; i < MEMBER_SLOTS; i++)
        if (addresses[i][0]) stall_sender_send(&w->senders[i], addresses[i], &notice);
}

static void watchdog_look(uv_timer_t *timer)
{
    struct watchdog *w = container_of(timer, struct watchdog, timer);
    bool has_long_turn = false;
    if (w->is_stopped) return;
    for (struct watched_loop *l = w->loops; l; l = l->next) {
        const struct loop_turn turn = loop_meter_sample(&l->meter, SAMPLE_MS * 1000ull);
        if (turn.culprit.name) has_long_turn = true;
        if (l->is_core) watchdog_tell_peers(w, &turn);
        if (turn.us < l->logged_us) l->logged_us = 0;
        if (turn.us < LONG_STALL_US || turn.us < 2 * l->logged_us) continue;
        l->logged_us = turn.us;
        watchdog_log(l, &turn, "has been stalled");
    }
    if (has_long_turn) uv_timer_start(timer, watchdog_look, SAMPLE_MS, 0);
}

static void watchdog_on_turn_timer(uv_poll_t *poll, int status, int events)
{
    (void)status, (void)events;
    struct watched_loop *l = poll->data;
    uv_timer_t *timer = &l->watchdog->timer;
    if (turn_timer_take(&l->timer) && !uv_is_active((uv_handle_t *)timer)) watchdog_look(timer);
}

static void watchdog_add_loops(uv_async_t *async)
{
    struct watchdog *w = container_of(async, struct watchdog, has_new_loop);
    for (struct watched_loop *l = w->loops; l && !l->poll.data; l = l->next) {
        if (uv_poll_init(&w->loop, &l->poll, l->timer.fd))
            trace_fatal("watchdog", "cannot watch the timer of an event loop");
        l->poll.data = l;
        uv_poll_start(&l->poll, UV_READABLE, watchdog_on_turn_timer);
    }
}

static void watchdog_main(void *arg)
{
    struct watchdog *w = arg;
    pthread_setname_np(pthread_self(), "logship-watch");
    uv_run(&w->loop, UV_RUN_DEFAULT);
}

struct watchdog *watchdog_start(struct quorum *quorum, struct tls_config *peer_tls)
{
    struct watchdog *w = mem_new(struct watchdog);
    w->quorum = quorum;
    pthread_mutex_init(&w->lock, NULL);
    if (uv_loop_init(&w->loop) || uv_async_init(&w->loop, &w->has_new_loop, watchdog_add_loops))
        trace_fatal("watchdog", "cannot create its event loop");
    for (unsigned i = 0; i < MEMBER_SLOTS; i++)
        w->senders[i] = (struct stall_sender){.loop = &w->loop, .tls = peer_tls};
    uv_timer_init(&w->loop, &w->timer);
    watchdog_tick(w);
    /* Nothing waits for the thread, so that it cannot delay the master's exit. */
    uv_thread_t thread;
    if (uv_thread_create(&thread, watchdog_main, w) || pthread_detach(thread))
        trace_fatal("watchdog", "cannot start its thread");
    return w;
}

void watchdog_watch(struct watchdog *w, uv_loop_t *loop, bool is_core)
{
    struct watched_loop *l = mem_new(struct watched_loop);
    l->watchdog = w;
    l->is_core = is_core;
    l->lines = rate_limit_full(1, 3);
    l->meter.thread = is_core ? "core" : "api";
    l->meter.stalled = watchdog_count_stall;
    loop_meter_start(&l->meter, loop);
    if (!turn_timer_start(&l->timer, loop))
        trace_fatal("watchdog", "cannot create a timer: %s", strerror(errno));
    pthread_mutex_lock(&w->lock);
    l->next = w->loops;
    w->loops = l;
    pthread_mutex_unlock(&w->lock);
    uv_async_send(&w->has_new_loop);
}

void watchdog_tick(struct watchdog *w)
{
    struct quorum *q = w->quorum;
    pthread_mutex_lock(&w->lock);
    for (unsigned slot = 1; slot <= quorum_slots(q); slot++) {
        const struct quorum_seat seat = quorum_seat(q, slot);
        snprintf(w->addresses[slot - 1], MEMBER_ADDRESS_MAX, "%s",
                 seat.member && slot != quorum_own_slot(q) ? seat.address : "");
    }
    if (w->unseen.member) quorum_note_stall(q, &w->unseen);
    w->unseen.member = 0;
    pthread_mutex_unlock(&w->lock);
}

void watchdog_stop(struct watchdog *w)
{
    w->is_stopped = true;
}

static void watchdog_put_gauge(const char *name, const char *help, const double by_is_core[2],
                               struct buf *out)
{
    metric_begin(out, name, "gauge", help);
    buf_printf(out, "%s{thread=\"core\"} %.15g\n", name, by_is_core[true]);
    buf_printf(out, "%s{thread=\"api\"} %.15g\n", name, by_is_core[false]);
}

void watchdog_put_metrics(struct watchdog *w, struct buf *out)
{
    double most_work[2] = {0}, most_seconds[2] = {0};
    for (struct watched_loop *l = w->loops; l; l = l->next) {
        double work = (double)l->meter.longest_work,
               seconds = (double)l->meter.longest_cpu_us / 1e6;
        if (work > most_work[l->is_core]) most_work[l->is_core] = work;
        if (seconds > most_seconds[l->is_core]) most_seconds[l->is_core] = seconds;
    }
    watchdog_put_gauge(
        "logship_event_loop_longest_turn_work",
        "The largest estimated work in one event loop iteration, in units of about 1 ns.",
        most_work, out);
    watchdog_put_gauge("logship_event_loop_longest_turn_cpu_seconds",
                       "The longest CPU time of one event loop iteration.", most_seconds, out);
    /* The text is formatted from a copy, so that the watchdog need not wait for it. */
    pthread_mutex_lock(&w->lock);
    const struct stall_counts counts = w->counts;
    pthread_mutex_unlock(&w->lock);
    stall_counts_put(&counts, out);
}
