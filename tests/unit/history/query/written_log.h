/* A log that a test writes event by event, all in the namespace default, and questions about it. */
#pragma once

#include "store/scratch.h"

#include "history/query/question.h"
#include "proto/codec/json.h"

#include <raft.h>

#define WRITTEN_HIDDEN "hidden" /* the asker may read all objects but those with this name */

struct written_log {
    struct scratch *t;
    struct past_log log;
    uint64_t revision;
    struct buf answer;
};

struct written {
    enum event_type type;
    const struct kind *kind;
    const char *name, *user;
    const char *body, *status, *caller; /* JSON, or NULL */
    uint64_t cause;
    unsigned char request; /* the first byte of its id */
};

static inline struct doc *doc_of_json(const char *json)
{
    buf_auto struct buf packed = BUF_INIT;
    if (!json) return NULL;
    assert_int_equal(json_parse(json, strlen(json), &packed, NULL), 0);
    return doc_from_buf(&packed);
}

static inline struct written_log written_log_new(struct scratch *t)
{
    static const struct store_identity identity = {"5f0e2c0a-0000-4000-8000-000000000001", 1};
    t->options.no_sync = true;
    scratch_open(t);
    assert_ok(t, store_identity_set(t->store, &identity, &t->err));
    assert_ok(t, store_hard_state_set(t->store, 1, 0, &t->err));
    return (struct written_log){.t = t, .log.store = t->store};
}

static inline void written_log_add(struct written_log *l, const struct written *w)
{
    struct event e = {.type = w->type,
                      .kind = w->kind,
                      .ns = w->kind->namespaced ? STR("default") : (struct str){0},
                      .name = str_of(w->name),
                      .body = doc_of_json(w->body),
                      .status = doc_of_json(w->status)};
    struct txn txn = {str_of(w->user), {{w->request}}, w->cause, .client = doc_of_json(w->caller)};
    struct entry_writer writer = {0};
    buf_auto struct buf entry = BUF_INIT;
    uint64_t revision = ++l->revision;
    entry_begin(&writer);
    entry_txn(&writer, &txn);
    entry_event(&writer, &e);
    entry_finish(&writer, 1000000, revision, &entry);
    entry_free(&writer);
    struct record record = {revision, 1, RAFT_COMMAND, revision, 1000000, buf_str(&entry)};
    assert_ok(l->t, store_append(l->t->store, &record, 1, &l->t->err));
    store_committed_set(l->t->store, revision);
    doc_unref(e.body);
    doc_unref(e.status);
    doc_unref(txn.client);
}

static inline bool written_may(struct past_reader *r, enum past_right right,
                               const struct kind *kind, struct str ns, struct str name)
{
    (void)r, (void)right, (void)kind, (void)ns;
    return name.n && !str_is(name, WRITTEN_HIDDEN);
}

/* The answer lives until the next question. */
static inline struct mp written_log_ask(struct written_log *l,
                                        int (*answer)(struct past_question *, struct past_log *),
                                        struct past_question *q)
{
    static struct past_reader reader = {.may = written_may};
    q->reader = &reader;
    q->now_ms = 2000000;
    assert_ok(l->t, past_log_refresh(&l->log, &l->t->err));
    if (answer(q, &l->log)) fail_msg("%s", q->err.text);
    buf_clear(&l->answer);
    assert_int_equal(json_parse(q->json.data, q->json.len, &l->answer, NULL), 0);
    buf_free(&q->json);
    return mp_read_buf(&l->answer);
}

static inline void written_log_free(struct written_log *l)
{
    buf_free(&l->answer);
}
