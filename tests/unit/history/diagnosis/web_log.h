/* Writes the history of a StatefulSet named web and its pods, for the tests of the diagnosis. */
#pragma once

#include "history/query/shop_log.h"

#include "history/diagnosis/diagnosis.h"
#include "proto/codec/base64.h"

enum { NOW = 1000 * MINUTE, LATELY = NOW - 5 * MINUTE };
#define NODE "system:node:n2"

#define TEMPLATE(container)                                                                        \
    "'metadata':{'labels':{'app':'web'}},'spec':{'containers':[{'name':'c'," container "}]}"
#define SET(container) "{'spec':{'replicas':1,'template':{" TEMPLATE(container) "}}}"
#define POD(container)                                                                             \
    "{'metadata':{'ownerReferences':[{'apiVersion':'apps/v1','kind':'StatefulSet','name':'web',"   \
    "'controller':true}]},'spec':{'containers':[{'name':'c'," container "}]}}"
#define STATUS(ready, container)                                                                   \
    "{'phase':'Running','conditions':[{'type':'Ready','status':'" ready "'}],"                     \
    "'containerStatuses':[{'name':'c'," container "}]}"
#define WELL       STATUS("True", "'ready':true")
#define UNREADY    STATUS("False", "'state':{'running':{}}")
#define WAITS(why) STATUS("False", "'state':{'waiting':{" why "}}")
#define ENDED(how) STATUS("False", "'state':{'terminated':{" how "}}")
#define NO_IMAGE   WAITS("'reason':'ErrImagePull','message':'no answer'")
#define READS_MODE                                                                                 \
    "'env':[{'name':'M','valueFrom':{'configMapKeyRef':{'name':'cfg','key':'mode'}}}]"
#define MEMORY(amount) "'resources':{'limits':{'memory':'" amount "'}}"

/* `text` is JSON with ' for ": a status for EVENT_STATUS, else a body. */
static inline void write_at(struct fixture *s, int64_t at_ms, const char *who, enum event_type type,
                            const struct kind *kind, const char *name, const char *text)
{
    mem_auto char *json = text ? mem_strdup(text) : NULL;
    for (char *c = json; c && (c = strchr(c, '\''));) *c = '"';
    bool status = type == EVENT_STATUS;
    add(s, &(struct step){.at_ms = at_ms,
                          .who = who,
                          .type = type,
                          .kind = kind,
                          .name = name,
                          .body = status ? NULL : json,
                          .status = status ? json : NULL});
}

static inline void start_pod(struct fixture *s, int64_t at_ms, const char *name, const char *body,
                             const char *status)
{
    write_at(s, at_ms, NODE_CONTROLLER, EVENT_CREATED, kind_pod, name, body);
    write_at(s, at_ms + SECOND, NODE, EVENT_STATUS, kind_pod, name, status);
}

static inline struct fixture shop_new(void **state, const char *set, const char *pod)
{
    struct fixture s = fixture_new(*state);
    write_at(&s, 0, "setup", EVENT_CREATED, kind_configmap, "cfg",
             "{'data':{'mode':'a','color':'red'}}");
    write_at(&s, 0, "setup", EVENT_CREATED, kind_statefulset, "web", set);
    start_pod(&s, 0, "web-0", pod, WELL);
    return s;
}

/* `cause` NULL: it is unknown. */
static inline void expect_verdict(struct fixture *s, const char *reason, const char *cause)
{
    mem_auto char *json = ask(s, diagnosis_what_broke, (struct past_params){.ns = "shop"});
    buf_auto struct buf answer = BUF_INIT;
    assert_ok(s->t, json_parse(json, strlen(json), &answer, &s->t->err));
    struct mp first = mp_at(mp_get(mp_read_buf(&answer), "items"), 0),
              likely = mp_get(first, "likely");
    if (!mp_is(mp_get(first, "reason"), reason) || likely.count != (cause != NULL) ||
        (cause && !mp_is(mp_get(mp_at(likely, 0), "who"), cause)))
        fail_msg("not %s by %s: %s", reason, cause ? cause : "nobody", json);
}

static const char *container_logs __attribute__((unused));

static inline int what_broke_with_logs(struct past_question *q, struct past_log *log)
{
    q->container_logs = (char *)container_logs;
    return diagnosis_what_broke(q, log);
}

#define READS_ALL "'envFrom':[{'configMapRef':{'name':'cfg'}}]"

static inline unsigned draw(uint64_t *seed, size_t below)
{
    *seed = *seed * 6364136223846793005ULL + 1442695040888963407ULL;
    return (unsigned)((*seed >> 33) % below);
}

#define on_log(test) cmocka_unit_test_setup_teardown(test, scratch_setup, scratch_teardown)

static inline void expect_headline(struct fixture *s, const char *logs, const char *start)
{
    container_logs = logs;
    mem_auto char *json = ask(s, what_broke_with_logs,
                              (struct past_params){.resource = "sts", .ns = "shop", .name = "web"});
    const char *summary = strstr(json, "\"summary\":\"");
    if (!summary || !str_starts(str_of(summary + strlen("\"summary\":\"")), start))
        fail_msg("not '%s': %s", start, json);
}

static inline void expect_with_log(struct fixture *s, const char *log, const char *start)
{
    buf_auto struct buf header = BUF_INIT;
    buf_puts(&header, "web-0:");
    base64_encode(str_of(log), &header);
    expect_headline(s, header.data, start);
}
