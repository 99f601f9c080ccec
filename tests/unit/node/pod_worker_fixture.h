/* A pod's state machine for tests, which set the time and report the results of its steps. */
#pragma once

#include "node/pod/pod_worker.h"

#include "base/mem.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

struct fixture {
    struct buf spec;
    struct pod_worker w;
    uint64_t now;
};

static inline void fixture_open(struct fixture *f, const char *json)
{
    struct error err = {0};
    *f = (struct fixture){.now = 1000};
    assert_int_equal(json_parse(json, strlen(json), &f->spec, &err), 0);
    pod_worker_init(&f->w, mp_read(f->spec.data, f->spec.len));
}

static inline void fixture_close(struct fixture *f)
{
    pod_worker_free(&f->w);
    buf_free(&f->spec);
}

static inline struct pod_step expect_step(struct fixture *f, enum pod_step_kind kind)
{
    struct pod_step s = pod_worker_next(&f->w, f->now);
    assert_int_equal(s.kind, kind);
    return s;
}

static inline void start_container(struct fixture *f, unsigned container)
{
    struct pod_step s = expect_step(f, STEP_START);
    assert_int_equal(s.container, container);
    pod_worker_started(&f->w, container, "id", "image", (int64_t)f->now / 1000, f->now);
}

static inline void exit_container(struct fixture *f, unsigned container, int code)
{
    const struct exit_report e = {.code = code, .finished_s = (int64_t)f->now / 1000};
    pod_worker_exited(&f->w, container, &e, f->now);
}

static inline void set_up_sandbox(struct fixture *f)
{
    expect_step(f, STEP_SETUP);
    pod_worker_setup_done(&f->w, "10.0.0.1", "");
}

/* A pod that has finished gives back its network and volumes, and does nothing more. */
static inline void expect_release(struct fixture *f)
{
    expect_step(f, STEP_RELEASE);
    pod_worker_released(&f->w, true, f->now);
    expect_step(f, STEP_NONE);
}

static inline unsigned expect_stop(struct fixture *f, uint64_t set)
{
    struct pod_step s = expect_step(f, STEP_STOP);
    for (unsigned i = 0; i < f->w.count; i++) {
        assert_int_equal(f->w.containers[i].ending, set >> i & 1);
    }
    return s.grace_ms;
}

/* The containers that were to end have ended. */
static inline void stopped(struct fixture *f, int code)
{
    for (unsigned i = 0; i < f->w.count; i++) {
        if (f->w.containers[i].ending) exit_container(f, i, code);
    }
    pod_worker_stopped(&f->w, f->now);
}

#define ONE_CONTAINER "{\"containers\":[{\"name\":\"a\"}]}"
#define TWO_CONTAINERS_WITHOUT_RESTART                                                             \
    "{\"restartPolicy\":\"Never\",\"containers\":[{\"name\":\"a\"},{\"name\":\"b\"}]}"
#define TWO_INIT_CONTAINERS                                                                        \
    "{\"restartPolicy\":\"%s\",\"initContainers\":[{\"name\":\"i\"},{\"name\":\"k\"}],"            \
    "\"containers\":[{\"name\":\"a\"}]}"
