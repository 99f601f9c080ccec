/* Runs many jobs (api_jobs.h) and watches (api_watch.h) on one event loop, until the first failure. */
#pragma once

#include "client/engine.h"
#include "proto/record/record.h"

#include <signal.h>
#include <uv.h>

struct api_options {
    struct session *session;
    const char *agent; /* The User-Agent header, or NULL for none. */
    /* The number of termination signals received. The first becomes a failure, and the second cancels requests. */
    const volatile sig_atomic_t *interrupts;
    unsigned tick_ms; /* The precision of rates and pauses. 0 means 10 ms. */
    /* If this is set, it is called at every tick, and an error from it becomes the client's failure. */
    int (*check)(void *ctx, struct error *err);
    void *check_ctx;
};

struct api_client {
    struct api_options options;
    struct error err;            /* The first failure, after which no further request starts. */
    struct record_list warnings; /* The first few distinct warnings that the server has sent. */
    struct engine *engine;
    /* The remaining fields belong to this directory. */
    uv_loop_t loop;
    uv_timer_t tick;
    struct list jobs, watches;
    struct list idle, running; /* The tasks that are unused, and those that are unfinished. */
    struct buf packed;
    sig_atomic_t interrupts; /* The signals that have already been turned into a failure. */
};

/* Finds a master that responds. If there is none, api->err says why. The caller must close the client in any case. */
void api_open(struct api_client *api, struct api_options options);
void api_close(struct api_client *api);
/* Records a failure, unless there already is one. Returns the code of the first failure. */
int api_fail(struct api_client *api, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Forgets the failure, so that requests can start again. From then on, only a second signal interrupts them. */
void api_begin_cleanup(struct api_client *api);
/* Handles the next events, waiting for one tick at most. Returns the code of the first failure, or 0. */
int api_turn(struct api_client *api);
/* Handles events for this time, and returns like api_turn. */
int api_pause(struct api_client *api, double seconds);

/* Only tasks and watches call these functions, from the callbacks of their requests. */
void api_note_warnings(struct api_client *api, struct str headers);
enum retry_action api_review(const struct api_client *api, struct engine_request *r,
                             bool is_transient);
