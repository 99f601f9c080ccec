/* For tests of admission: a reviewer that the test answers for, and the rules that make the system ask it. */
#pragma once

#include "actors/fixture.h"
#include "actors/objects/command/review.h"

#define ADMISSION_GROUP "admissionregistration.k8s.io"

/* Keeps what it is asked until the test answers. */
struct asked {
    struct reviewer reviewer;
    struct review *held[256];
    unsigned count, total;
};

static inline void ask(struct reviewer *v, struct review *r)
{
    struct asked *a = container_of(v, struct asked, reviewer);
    assert_true(a->count < 256);
    a->held[a->count++] = r;
    a->total++;
}

static inline struct review *take(struct asked *a)
{
    assert_true(a->count > 0);
    struct review *r = a->held[0];
    memmove(a->held, a->held + 1, --a->count * sizeof *a->held);
    return r;
}

static inline void allow(struct fixture *s, struct asked *a)
{
    system_reviewed(s->system, take(a));
}

static inline struct fixture *open_with(struct asked *a, uint32_t most)
{
    *a = (struct asked){.reviewer.review = ask};
    return fixture_open_as(&fixture_times,
                           &(struct system_options){.reviewer = &a->reviewer, .reviews_max = most});
}

static inline void register_webhook(struct fixture *s, const char *kind, const char *resources,
                                    const char *operations)
{
    mem_auto char *key = mem_printf("%swebhookconfigurations." ADMISSION_GROUP, kind);
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'w'},'webhooks':[{'name':'w.example.com','rules':[{'operations':%s,"
        "'apiGroups':['*'],'apiVersions':['*'],'resources':%s}]}]}",
        operations, resources);
    fixture_create(s, kind_by_key(str_of(key)), text);
}

/* As a client: what the masters do by themselves has no api_version. */
static inline void send_as_client(struct fixture *s, struct command *c, struct outcome *o)
{
    *o = (struct outcome){0};
    c->api_version = "v1";
    c->done = fixture_record;
    c->data = o;
    system_send(s->system, c);
    for (int i = 0; i < 10; i++) fixture_turn(s);
}

static inline struct command *new_map(const char *name)
{
    mem_auto char *text = mem_printf("{'metadata':{'name':'%s'},'data':{'a':'1'}}", name);
    return fixture_command(COMMAND_CREATE, kind_configmap, text);
}

static inline void refuse_all(struct fixture *s, struct asked *a)
{
    while (a->count) {
        struct review *r = take(a);
        result_refuse(&r->result, 403, "Forbidden", "admission webhook denied it");
        system_reviewed(s->system, r);
    }
}

static inline void refuse_for(struct fixture *s, struct asked *a, uint64_t ms)
{
    for (uint64_t at = 0; at < ms; at += 50) {
        fixture_advance(s, 50);
        refuse_all(s, a);
    }
}

static inline void allow_for(struct fixture *s, struct asked *a, uint64_t ms)
{
    for (uint64_t at = 0; at < ms; at += 50) {
        fixture_advance(s, 50);
        while (a->count) allow(s, a);
    }
}
