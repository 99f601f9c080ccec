/* Collects the Events in which the API server records accesses. The test controls the clock. */
#pragma once

#include "api/auth/access_events.h"
#include "api/auth/held_request.h"

enum { PERIOD_MS = 5 * 60 * 1000, WAIT_MS = 5000 };

static uv_loop_t event_clock; /* This loop never runs, and serves only for uv_now. */
static struct command *sent[16384];
static unsigned sent_count;

static inline void catch_command(struct gate *g, struct command *c, struct inbox *home)
{
    (void)g, (void)home;
    assert_true(sent_count < COUNT_OF(sent));
    sent[sent_count++] = c;
}

/* Completes all caught commands with this status, and returns their number. */
static inline unsigned complete(int status)
{
    const struct result result = {.http = status, .message = "the disk is full"};
    unsigned i = 0;
    for (; i < sent_count; i++) {
        if (sent[i]->done) sent[i]->done(sent[i], &result);
        command_free(sent[i]);
        sent[i] = NULL;
    }
    sent_count = 0;
    return i;
}

/* Completes the only caught command, and returns its Event. */
static inline struct mp take_event(const char *reason, unsigned count, const char *message)
{
    assert_int_equal(sent_count, 1);
    struct mp event = yaml(json_of(doc_root(sent[0]->body)));
    assert_text(event, "message", message);
    assert_text(event, "reason", reason);
    assert_int_equal(number_at(event, "count"), count);
    assert_text(doc_root(sent[0]->client), "user", "ann");
    assert_memory_equal(sent[0]->request.bytes, api->id, sizeof api->id);
    complete(201);
    return event;
}

/* Returns the number of commands that are waiting afterwards. */
static inline unsigned tick_after(uint64_t ms)
{
    event_clock.time += ms;
    access_events_tick(api->access_events, event_clock.time);
    return sent_count;
}

/* Sets the cluster's clock to this hour of the first day of 1970. */
static inline void set_hour(int hour)
{
    cluster->gate.correction_ms = hour * HOUR_MS + 1000 - clock_wall_us() / 1000;
}

static inline void assert_hours(struct mp event, int first, int last)
{
    assert_contains(json_of(mp_get(event, "firstTimestamp")), TEXT("1970-01-01T%02d", first));
    assert_contains(json_of(mp_get(event, "lastTimestamp")), TEXT("1970-01-01T%02d", last));
}

static inline void record_only(unsigned policy)
{
    access_events_set_policy(api->access_events, policy);
}

static inline int events_setup(void **state)
{
    held_setup(state);
    event_clock.time = HOUR_MS;
    api->options.loop = &event_clock;
    api->access_events = access_events_new(api, AUDIT_ALL);
    cluster->gate.command = catch_command;
    return 0;
}

static inline int events_teardown(void **state)
{
    complete(201);
    api->options.loop = &cluster->loop;
    return held_teardown(state);
}
