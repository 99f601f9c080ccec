/* One master, by default m1 of three, around which nothing happens by itself. The test moves the clock, runs each disk
 * job, completes each socket write and plays the peers (script_steps.h). A heartbeat takes 100 ms, and the election
 * timeout is 1000 ms. */
#pragma once

#include "failing_calls.h"
#include "raft/captured_log.h"
#include "raft/cluster.h"
#include "raft/state/dispatch.h"
#include "raft/wire/compressed_frame.h"

#include <errno.h>
#include <inttypes.h>

enum { SCRIPT_QUEUE_MAX = 512, SCRIPT_RANDOM = 7, SCRIPT_WALL_MS = 555 };

static struct scripted_master {
    char dir[64];
    struct store *store;
    struct quorum_server servers[MEMBER_SLOTS + 1];
    struct quorum_options options;
    struct host host;
    struct disk disk;
    struct quorum_net net;
    uint64_t now, random, stuck_ms, queued_bytes;
    struct disk_job *jobs[SCRIPT_QUEUE_MAX];
    struct fake_sent writes[SCRIPT_QUEUE_MAX];
    unsigned job_count, write_count, compressed_frames, descriptors;
    /* For each type of frame, the descriptions that the test has not checked yet, and the last frame. */
    struct buf sent[WIRE_HORIZON + 1], last_frame[WIRE_HORIZON + 1];
    struct buf calls; /* The callbacks that the test has not checked yet. */
    struct buf taken;
    struct keyframe_meta requested; /* The last keyframe that the quorum has asked for. */
    struct buf requested_configuration;
    uint64_t unrestorable_from; /* Keyframes from this revision on fail with restore_status. */
    int restore_status;
    void (*on_apply)(void);
    bool repairs;
} m;
static struct quorum *q;
static struct error err;

#define note_call(...)                                                                             \
    (buf_printf(&m.calls, "%s", m.calls.len ? "; " : ""), buf_printf(&m.calls, __VA_ARGS__))

static inline const char *take_text(struct buf *text)
{
    buf_clear(&m.taken);
    buf_printf(&m.taken, "%.*s%c", (int)text->len, text->len ? text->data : "", 0);
    buf_clear(text);
    return m.taken.data;
}

/* Checks the frames of one type since the last check. Each is described as "to SLOT:" and its fields in the order of
 * wire.h, with "*" for bytes and "[N]" for N entries. */
#define assert_sent(type, text)  assert_string_equal(take_text(&m.sent[WIRE_##type]), text)
#define assert_called(text)      assert_string_equal(take_text(&m.calls), text)
#define assert_mark(name, count) assert_int_equal(q->marks[MARK_##name], count)
#define assert_role(name)        assert_string_equal(quorum_status(q).role, name)
#define assert_ok(call)          assert_int_equal(call, 0)
/* Runs internal functions as one event of the quorum. */
#define AS_EVENT(...) (dispatch_begin(q), __VA_ARGS__, dispatch_end(q))
/* Runs the statements while a variable has another value. */
#define WITH(variable, value, ...)                                                                 \
    do {                                                                                           \
        __auto_type original = (variable);                                                         \
        (variable) = (value);                                                                      \
        __VA_ARGS__;                                                                               \
        (variable) = original;                                                                     \
    } while (0)
/* Runs the statements while the file calls that match the pattern fail. At least one must occur. */
#define WITH_FAILING(calls, ...)                                                                   \
    do {                                                                                           \
        failing_calls_begin(                                                                       \
            (struct failing_calls){.pattern = (calls), .error = EIO, .lasts = true});              \
        __VA_ARGS__;                                                                               \
        assert_non_null(failing_calls_end());                                                      \
    } while (0)

static inline void forget_output(void)
{
    for (size_t i = 0; i < COUNT_OF(m.sent); i++) buf_clear(&m.sent[i]);
    buf_clear(&m.calls);
}

static inline struct wire last_sent(enum wire_type type)
{
    struct wire w;
    assert_ok(wire_read(buf_str(&m.last_frame[type]), &w, NULL));
    return w;
}

static inline void script_send(struct quorum_net *net, uint64_t to, const void *bytes, size_t n,
                               void (*done)(void *arg, int status), void *arg)
{
    (void)net;
    struct wire w;
    struct buf frame = BUF_INIT;
    assert_ok(frame_read((struct str){bytes, n}, &frame, &w, NULL));
    m.compressed_frames += frame.len > 0;
    if (!frame.len) buf_append(&frame, bytes, n);
    buf_free(&m.last_frame[w.type]);
    m.last_frame[w.type] = frame;
    struct buf *text = &m.sent[w.type];
    buf_printf(text, "%sto %" PRIu64 ":", text->len ? "; " : "", to);
    struct mp root = mp_read_buf(&frame);
    for (uint32_t i = 1; i < root.count; i++) {
        struct mp field = mp_at(root, i);
        if (field.type == MP_INT)
            buf_printf(text, " %" PRId64, field.i);
        else if (field.type == MP_ARRAY)
            buf_printf(text, " [%u]", field.count);
        else
            buf_printf(text, " %s", field.type != MP_BOOL ? "*" : field.b ? "true" : "false");
    }
    assert_true(m.write_count < SCRIPT_QUEUE_MAX);
    if (done) m.writes[m.write_count++] = (struct fake_sent){.done = done, .arg = arg};
}

static inline size_t script_queued(struct quorum_net *net, uint64_t to)
{
    return (void)net, (void)to, m.queued_bytes;
}

static inline void script_reach(struct quorum_net *net, uint64_t slot, uint64_t member,
                                const char *address)
{
    (void)net;
    note_call("reach %" PRIu64 "=m%" PRIu64 "@%s", slot, member, address);
}

static inline void complete_writes(int status)
{
    for (unsigned i = 0; i < m.write_count; i++) m.writes[i].done(m.writes[i].arg, status);
    m.write_count = 0;
}

static inline void script_submit(struct disk *d, struct disk_job *job)
{
    (void)d;
    assert_true(m.job_count < SCRIPT_QUEUE_MAX);
    m.jobs[m.job_count++] = job;
}

static inline uint64_t script_stuck_ms(struct disk *d)
{
    return (void)d, m.stuck_ms;
}

/* Completes the oldest job with this status, without running it. */
static inline void end_job(int status)
{
    assert_true(m.job_count > 0);
    struct disk_job *job = m.jobs[0];
    memmove(m.jobs, m.jobs + 1, --m.job_count * sizeof *m.jobs);
    job->done(job, status);
}

static inline void run_job(void)
{
    assert_true(m.job_count > 0);
    end_job(fake_disk_work(m.store, m.jobs[0]));
}

static inline void run_disk(void)
{
    for (unsigned n = 0; m.job_count; n++) {
        assert_true(n < SCRIPT_QUEUE_MAX);
        run_job();
    }
    if (q) assert_int_equal(q->jobs + q->depth + q->in_raft, 0);
}

static inline uint64_t script_now(struct host *h)
{
    return (void)h, m.now;
}

static inline int64_t script_wall(struct host *h)
{
    return (void)h, SCRIPT_WALL_MS;
}

static inline void script_random(struct host *h, void *bytes, size_t n)
{
    (void)h;
    assert_true(n <= sizeof m.random);
    memcpy(bytes, &m.random, n);
}

static inline void script_apply(void *ctx, uint64_t index, uint64_t term, struct str payload)
{
    (void)ctx, (void)term, (void)payload;
    note_call("apply %" PRIu64, index);
    if (m.on_apply) m.on_apply();
}

static inline int script_restore(void *ctx, struct keyframe *k, struct error *why)
{
    (void)ctx;
    note_call("restore %" PRIu64, keyframe_meta(k)->revision);
    if (!m.restore_status || keyframe_meta(k)->revision < m.unrestorable_from) return 0;
    return error_set(why, m.restore_status, "unusable state");
}

/* The revision of a keyframe is ten times its index, so that the two cannot be confused. */
static inline void script_keyframe(void *ctx, const struct keyframe_meta *meta)
{
    (void)ctx;
    note_call("keyframe %" PRIu64, meta->index);
    buf_clear(&m.requested_configuration);
    buf_append(&m.requested_configuration, meta->configuration.p, meta->configuration.n);
    m.requested = *meta;
    m.requested.revision = meta->index * 10;
    m.requested.configuration = buf_str(&m.requested_configuration);
}

static inline void script_lead(void *ctx, bool leads, uint64_t term)
{
    (void)ctx;
    note_call("%s %" PRIu64, leads ? "lead" : "stop leading", term);
}

static inline void script_receive(void *ctx, uint64_t from, struct str bytes)
{
    (void)ctx;
    note_call("%.*s from %" PRIu64, (int)bytes.n, bytes.p, from);
}

static inline void script_closed(void *arg)
{
    assert_ptr_equal(arg, &m);
    q = NULL;
}

static inline void open_store(void)
{
    const struct store_options options = {.dir = m.dir,
                                          .create = true,
                                          .no_sync = true,
                                          .no_fork = true,
                                          .repairs = m.repairs,
                                          .segment_bytes = 1024 * 1024};
    m.store = NULL;
    assert_string_equal(store_open(&m.store, &options, &err) ? err.text : "", "");
    m.disk.store = m.store;
}

/* Closes the quorum after its disk jobs, and opens the store again as a new process would. */
static inline void stop(void)
{
    if (q && !q->closing) quorum_close(q, script_closed, &m);
    run_disk();
    assert_null(q);
    complete_writes(E_CLOSED);
    store_close(m.store);
    open_store();
}

static inline int try_start(void)
{
    if (q) stop();
    forget_output();
    int rc = quorum_open(&q, &m.options, &err);
    return rc ? rc : quorum_start(q, &err);
}

/* Starts the master, or restarts it if it is running. */
#define start() assert_string_equal(try_start() ? err.text : "started", "started")

static inline int script_setup(void **state)
{
    (void)state;
    static const char *const addresses[] = {"a:1", "b:1", "c:1", "d:1", "e:1",
                                            "f:1", "g:1", "h:1", "i:1", "j:1"};
    q = NULL;
    m = (struct scripted_master){
        .now = 1000000,
        .random = SCRIPT_RANDOM,
        .descriptors = open_descriptor_count(),
        .host = {script_now, script_wall, script_random, NULL},
        .disk = {.submit = script_submit, .stuck_ms = script_stuck_ms},
        .net = {.send = script_send, .queued = script_queued, .reach = script_reach}};
    for (size_t i = 0; i < COUNT_OF(addresses); i++)
        m.servers[i] = (struct quorum_server){i + 1, addresses[i]};
    m.options = (struct quorum_options){
        .cluster = "c",
        .id = 1,
        .servers = m.servers,
        .server_count = 3,
        .host = &m.host,
        .disk = &m.disk,
        .net = &m.net,
        .fsm = {NULL, script_apply, script_restore, script_keyframe, script_lead, script_receive}};
    snprintf(m.dir, sizeof m.dir, "%s/logship-raft-XXXXXX",
             access("/dev/shm", W_OK) ? "/tmp" : "/dev/shm");
    assert_non_null(mkdtemp(m.dir));
    open_store();
    capture_begin();
    return 0;
}

static inline int script_teardown(void **state)
{
    (void)state;
    failing_calls_end();
    capture_end();
    if (q) WITH(trace_level, TRACE_ERROR + 1, stop());
    store_close(m.store);
    for (size_t i = 0; i < COUNT_OF(m.sent); i++) {
        buf_free(&m.sent[i]);
        buf_free(&m.last_frame[i]);
    }
    buf_free(&m.calls);
    buf_free(&m.taken);
    buf_free(&m.requested_configuration);
    nftw(m.dir, cluster_unlink, 16, FTW_DEPTH | FTW_PHYS);
    if (m.descriptors) assert_int_equal(open_descriptor_count(), m.descriptors);
    return 0;
}

/* Returns to an empty directory and the default options, for the next row of a table. */
static inline void start_over(void)
{
    script_teardown(NULL);
    script_setup(NULL);
}

#define scripted_test(name) cmocka_unit_test_setup_teardown(name, script_setup, script_teardown)
