/* A leader without controllers, so that every command, entry and review is the test's own. */
#pragma once

#include "actors/review_fixture.h"
#include "actors/system/system_internal.h"

static inline struct fixture *bare_open(struct system_options options)
{
    struct fixture *s = mem_new(struct fixture);
    s->host = (struct host){fixture_monotonic, fixture_wall, fixture_random, NULL};
    s->now_ms = 1000;
    s->wall_ms = 1700000000000;
    options.world = s->world = world_new("5f0e2c0a-0000-4000-8000-000000000001");
    options.host = &s->host;
    options.propose = fixture_propose;
    options.ctx = s;
    s->system = system_new(&options);
    system_lead(s->system, true);
    fixture_create(s, kind_namespace, "{'metadata':{'name':'default'}}");
    fixture_create(s, kind_namespace, "{'metadata':{'name':'kube-system'}}");
    return s;
}

static inline void bare_close(struct fixture **s)
{
    system_check((*s)->system);
    fixture_close(*s);
}

/* These macros declare a fixture, whose system has the given options, until the end of the block. */
#define BARE(s, ...)                                                                               \
    __attribute__((cleanup(bare_close))) struct fixture *s =                                       \
        bare_open((struct system_options){.ages = NULL, __VA_ARGS__})
#define REVIEWED(s, a, ...)                                                                        \
    struct asked a = {.reviewer.review = ask};                                                     \
    BARE(s, .reviewer = &(a).reviewer, __VA_ARGS__)

/* A copy of a command's result. Its HTTP code is 0 until the command is answered. */
struct reply {
    int http;
    const char *reason;
    uint32_t retry_after_s;
    uint64_t revision;
    bool removed, is_futile, has_object;
    unsigned warnings;
    /* The remaining fields describe the object. */
    uint64_t object_revision;
    int64_t created_s;
    struct uid uid;
};

static inline void reply_copy(void *reply, const struct result *r)
{
    struct reply *out = reply;
    assert_int_equal(out->http, 0);
    *out = (struct reply){.http = r->http,
                          .reason = r->reason,
                          .retry_after_s = r->retry_after_s,
                          .revision = r->revision,
                          .removed = r->removed,
                          .is_futile = r->is_futile,
                          .has_object = r->object != NULL,
                          .warnings = doc_path(r->notes, "warnings").count};
    if (!r->object) return;
    out->object_revision = r->object->revision;
    out->created_s = r->object->id->created_s;
    out->uid = r->object->id->uid;
}

static inline void reply_note(struct command *c, const struct result *r)
{
    reply_copy(c->data, r);
}

/* Sends the command without taking a turn. */
static inline void submit(struct fixture *s, struct command *c, struct reply *out)
{
    *out = (struct reply){0};
    c->done = reply_note;
    c->data = out;
    system_send(s->system, c);
}

static inline struct reply reply_to(struct fixture *s, struct command *c)
{
    struct reply r;
    submit(s, c, &r);
    fixture_settle(s);
    assert_int_not_equal(r.http, 0);
    return r;
}

static inline struct command *of_client(struct fixture *s, struct command *c)
{
    c->api_version = "v1";
    c->sender = SENDER_SYSTEM_MASTERS;
    fixture_random(&s->host, &c->request, sizeof c->request);
    return c;
}

static inline struct command *as_dry_run(struct command *c)
{
    c->dry_run = true;
    return c;
}

static inline struct command *with_body(enum command_op op, const struct kind *kind,
                                        const char *name, const char *body)
{
    struct command *c = fixture_command_on(op, kind, name);
    c->body = fixture_doc(body);
    return c;
}

static inline struct command *set_map(const char *name, unsigned value)
{
    mem_auto char *body = mem_printf("{'metadata':{},'data':{'a':'%u'}}", value);
    return with_body(COMMAND_UPDATE, kind_configmap, name, body);
}

static inline struct command *numbered_map(unsigned number)
{
    mem_auto char *name = mem_printf("m%04u", number);
    return with_body(COMMAND_CREATE, kind_configmap, name, "{'metadata':{}}");
}

static inline struct command *new_pod(const char *name)
{
    return with_body(COMMAND_CREATE, kind_pod, name, "{'metadata':{},'spec':{'containers':[]}}");
}

static inline struct command *set_status(const struct kind *kind, const char *name)
{
    struct command *c = fixture_command_on(COMMAND_STATUS, kind, name);
    c->status = fixture_doc("{'phase':'Running'}");
    return c;
}

/* Returns a body of exactly this size, which must be at least 300. */
static inline struct doc *body_of_size(size_t size, char last)
{
    buf_auto struct buf b = BUF_INIT;
    buf_puts(&b, "\x82\xa8metadata\x80\xa1p");
    size_t n = size - b.len - (size > UINT16_MAX ? 5 : 3);
    mp_put_str_head(&b, n);
    memset(buf_reserve(&b, n), 'x', n);
    b.len += n;
    b.data[size - 1] = last;
    return doc_from_buf(&b);
}

/* Runs one turn of the system, and leaves the log entry that it proposes uncommitted. */
static inline void propose_entry(struct fixture *s)
{
    system_turn(s->system, s->now_ms);
    assert_true(s->flying);
}

static inline void lose_entry(struct fixture *s, int status)
{
    s->flying = false;
    system_proposed(s->system, status);
}

/* Answers the oldest review with another body. */
static inline void mutate_body(struct fixture *s, struct asked *a, const char *body)
{
    struct review *r = take(a);
    r->changed = true;
    r->body = fixture_doc(body);
    system_reviewed(s->system, r);
}

static inline void assert_json(const struct doc *got, const char *expected)
{
    buf_auto struct buf text = BUF_INIT;
    doc_auto struct doc *wanted = fixture_doc(expected);
    assert_non_null(got);
    json_write(doc_root(got), &text);
    if (!doc_same_at(got, wanted, NULL)) fail_msg("got %s, expected %s", text.data, expected);
}
