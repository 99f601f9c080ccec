/* A past for trials and capsules: what the real controllers and scheduler make of a test's requests. */
#pragma once

#include "actors/objects/world/world_bases.h"
#include "actors/scheduler_fixture.h"

struct story {
    struct sched_fixture sched;
    struct fixture *f;
    size_t begin; /* of the entries that count, in f->log */
    uint32_t requests;
};

static inline struct story story_open(unsigned nodes, enum scoring_strategy strategy)
{
    struct story s = {.f = fixture_open(NULL)};
    s.f->scheduler = scheduler_start(s.f->system, strategy);
    s.sched = (struct sched_fixture){s.f, s.f->scheduler};
    for (unsigned i = 1; i <= nodes; i++) {
        mem_auto char *name = mem_printf("n%u", i);
        sched_create_node(&s.sched, name, "'cpu':'8','memory':'8Gi','pods':'100'", NULL, NULL);
    }
    fixture_advance(s.f, 50);
    return s;
}

static inline void story_begin(struct story *s)
{
    s->begin = s->f->log.len;
}

/* As a client's request. Returns the status. */
static inline int story_send(struct story *s, const char *user, struct command *c)
{
    s->requests++;
    memcpy(c->request.bytes, &s->requests, sizeof s->requests);
    c->who = istr_of(user);
    mem_auto char *caller =
        mem_printf("{'user':'%s','groups':['staff'],'address':'192.168.7.7'}", user);
    c->client = fixture_doc(caller);
    c->grace_s = 0;
    int http = fixture_send(s->f, c).http;
    fixture_advance(s->f, 50);
    return http;
}

static inline void story_write(struct story *s, const char *user, enum command_op op,
                               const struct kind *kind, const char *text)
{
    assert_in_range(story_send(s, user, fixture_command(op, kind, text)), 200, 201);
}

static inline void story_delete(struct story *s, const char *user, const struct kind *kind,
                                const char *name)
{
    assert_int_equal(story_send(s, user, fixture_command_on(COMMAND_DELETE, kind, name)), 200);
}

static inline int story_pod(struct story *s, const char *user, const char *name, unsigned cpu)
{
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'%s'},'spec':{'containers':[{'name':'c','image':'i',"
                   "'resources':{'requests':{'cpu':'%u'}}}]}}",
                   name, cpu);
    struct command *c = fixture_command(COMMAND_CREATE, kind_pod, text);
    if (s->requests % 2)
        c->api_version = "v1"; /* placed at once; the others by an event of their own */
    return story_send(s, user, c);
}

static inline void story_set(struct story *s, const char *user, enum command_op op,
                             const char *name, unsigned replicas, const char *image)
{
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'%s'},'spec':{'replicas':%u,'selector':{'matchLabels':{'app':'%s'}},"
        "'template':{'metadata':{'labels':{'app':'%s'}},'spec':{'containers':[{'name':'c','image':'"
        "%s'}]}}}}",
        name, replicas, name, name, image);
    story_write(s, user, op, kind_replicaset, text);
}

static inline struct str story_entry(const struct story *s, size_t *at)
{
    uint64_t n;
    memcpy(&n, s->f->log.data + *at, sizeof n);
    *at += sizeof n + n;
    return (struct str){s->f->log.data + *at - n, n};
}

/* These two are a struct trial_past. */
static inline int story_state(void *ctx, struct world **out, struct error *err)
{
    const struct story *s = ctx;
    struct world *w = *out = world_new(s->f->world->cluster);
    for (size_t at = 0; at < s->begin;)
        assert_int_equal(world_fold(w, w->index + 1, story_entry(s, &at), err), 0);
    return 0;
}

struct story_reader {
    entry_wants_fn *wants;
    entry_event_fn *fn;
    void *ctx;
    struct map callers; /* by their revisions */
};
struct story_caller {
    uint64_t revision;
    struct mp doc;
};

static inline int story_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                              uint64_t revision, const struct event *e)
{
    struct story_reader *r = ctx;
    struct txn whole = *txn;
    struct story_caller *c = map_get(&r->callers, &txn->caller.revision, sizeof c->revision);
    if (!c && txn->caller.revision) {
        c = mem_copy(&(struct story_caller){txn->caller.revision, txn->caller.doc}, sizeof *c);
        map_put(&r->callers, &c->revision, sizeof c->revision, c);
    }
    if (c) whole.caller.doc = c->doc;
    return r->fn && r->wants(r->ctx, txn, revision, e) ? r->fn(r->ctx, head, &whole, revision, e)
                                                       : 0;
}

static inline int story_read(void *ctx, entry_wants_fn *wants, entry_event_fn *fn, void *fn_ctx,
                             struct error *err)
{
    const struct story *s = ctx;
    struct story_reader r = {.wants = wants, .ctx = fn_ctx};
    struct story_caller *c;
    int rc = 0;
    struct world_bases bases = world_bases_of(world_new(s->f->world->cluster));
    for (size_t at = 0; !rc && at < s->f->log.len;) {
        r.fn = at < s->begin ? NULL : fn;
        struct str entry = story_entry(s, &at);
        rc = entry_find_with(entry, &bases.resolver, NULL, story_event, &r, err);
        if (!rc) rc = world_fold(bases.world, bases.world->index + 1, entry, err);
    }
    world_free(bases.world);
    for (size_t i = 0; (c = map_next(&r.callers, &i));) mem_free(c);
    map_free(&r.callers);
    return rc;
}
