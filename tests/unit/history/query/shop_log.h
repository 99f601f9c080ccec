/* The log of a shop, which a test writes change by change, each at a time of its own; and questions about it. */
#pragma once

#include "store/scratch.h"

#include "history/query/question.h"
#include "proto/codec/json.h"

#include <time.h>

enum { SECOND = 1000, MINUTE = 60 * SECOND, BEGIN = 1000 * MINUTE };
#define NODE_CONTROLLER "system:serviceaccount:kube-system:node-controller"
#define ENDPOINTS       "system:serviceaccount:kube-system:endpoint-controller"

/* One change. `body` and `status` are JSON. */
struct step {
    int64_t at_ms; /* since the beginning */
    const char *who, *caller, *agent;
    enum event_type type;
    const struct kind *kind;
    const char *ns; /* The namespace, or NULL for "shop". */
    const char *name, *body, *status;
    uint64_t cause;
};

struct fixture {
    struct scratch *t;
    struct past_log log;
    struct callers_known callers;
    uint64_t revision; /* of the last change */
    bool is_recording;
    bool repeats_version; /* The next recorded event belongs to the same version as the last one. */
};

static inline struct doc *doc_of(struct fixture *s, const char *json)
{
    buf_auto struct buf b = BUF_INIT;
    if (!json) return NULL;
    assert_ok(s->t, json_parse(json, strlen(json), &b, &s->t->err));
    return doc_from_buf(&b);
}

static inline uint64_t add(struct fixture *s, const struct step *step)
{
    struct entry_writer w = {0};
    buf_auto struct buf entry = BUF_INIT;
    mem_auto char *client = step->caller ? mem_printf("{\"user\":\"%s\"}", step->caller) : NULL;
    mem_auto char *program =
        step->agent ? mem_printf("{\"user\":\"%s\",\"agent\":\"%s\"}", step->caller, step->agent)
                    : NULL;
    struct event e = {.type = step->type,
                      .kind = step->kind,
                      .name = str_of(step->name),
                      .body = doc_of(s, step->body),
                      .status = doc_of(s, step->status),
                      .deleted_s = step->type == EVENT_DELETING,
                      .source.version = s->is_recording ? s->revision + !s->repeats_version : 0,
                      .uid.bytes[0] = (unsigned char)s->revision};
    if (step->kind->namespaced)
        e.ns = step->kind == kind_lease ? STR("kube-node-lease") : STR("shop");
    if (step->ns) e.ns = str_of(step->ns);
    struct txn txn = {.user = str_of(step->who),
                      .cause = step->cause,
                      .client = doc_of(s, program ? program : client)};
    if (step->kind == kind_pod && step->type == EVENT_CREATED) e.node = STR("n2");
    int64_t time_ms = BEGIN + step->at_ms;
    uint64_t index = store_bounds(s->t->store).last_index + 1;
    entry_begin(&w);
    w.known = &s->callers;
    entry_txn(&w, &txn);
    entry_event(&w, &e);
    entry_finish(&w, time_ms, ++s->revision, &entry);
    entry_free(&w);
    struct record record = {index, 1, 1, s->revision, time_ms, {entry.data, entry.len}};
    assert_ok(s->t, store_append(s->t->store, &record, 1, &s->t->err));
    store_committed_set(s->t->store, index);
    doc_unref(e.body);
    doc_unref(e.status);
    doc_unref(txn.client);
    return s->revision;
}

static inline struct fixture fixture_new(struct scratch *t)
{
    static const struct store_identity identity = {"5f0e2c0a-0000-4000-8000-000000000001", 1};
    t->options.no_sync = true;
    scratch_open(t);
    assert_ok(t, store_identity_set(t->store, &identity, &t->err));
    assert_ok(t, store_hard_state_set(t->store, 1, 0, &t->err));
    return (struct fixture){.t = t, .log.store = t->store};
}

static inline bool may_see(struct past_reader *r, enum past_right right, const struct kind *kind,
                           struct str ns, struct str name)
{
    (void)r;
    (void)ns;
    (void)name;
    return right == PAST_RIGHT_LIST && kind != kind_secret;
}

typedef int answer_fn(struct past_question *q, struct past_log *log);

static inline char *ask(struct fixture *s, answer_fn *answer, struct past_params params)
{
    struct past_reader reader = {.may = may_see};
    struct past_question q = {
        .params = params, .reader = &reader, .now_ms = BEGIN + 1000 * MINUTE, .end_ms = UINT64_MAX};
    assert_ok(s->t, past_log_refresh(&s->log, &s->t->err));
    int rc = answer(&q, &s->log);
    if (rc) fail_msg("%s", q.err.text);
    callers_forget(&s->callers);
    return buf_detach(&q.json);
}

static inline void expect(const char *json, const char *text, bool wanted)
{
    if ((strstr(json, text) != NULL) != wanted)
        fail_msg("%s '%s' in\n%s", wanted ? "no" : "unwanted", text, json);
}
