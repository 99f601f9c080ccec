/* A fixture with the real scheduler. */
#pragma once

#include "actors/scheduler_audit.h"
#include "proto/object/condition.h"

struct sched_fixture {
    struct fixture *fixture;
    struct scheduler *scheduler;
};

static inline struct sched_fixture sched_open(void)
{
    struct sched_fixture p = {.fixture = fixture_open(NULL)};
    p.scheduler = p.fixture->scheduler = scheduler_start(p.fixture->system, LEAST_ALLOCATED);
    fixture_advance(p.fixture, 20);
    return p;
}

static inline void sched_close(struct sched_fixture *p)
{
    audit(p->scheduler, p->fixture->world);
    fixture_close(p->fixture);
}

/* Replaces the scheduler with that of a new leader. Its start counts as a turn. */
static inline void sched_fail_over(struct sched_fixture *p)
{
    fixture_settle(p->fixture);
    scheduler_free(p->scheduler);
    uint64_t before = work_done();
    p->scheduler = p->fixture->scheduler = scheduler_start(p->fixture->system, LEAST_ALLOCATED);
    fixture_note_work(&p->fixture->longest_turn, before);
    fixture_settle(p->fixture);
}

/* Advances the clock while all nodes send heartbeats; then audits the indexes. */
static inline void sched_advance(struct sched_fixture *p, uint64_t ms)
{
    struct fixture *s = p->fixture;
    for (uint64_t i = 0; i < ms; i += 1000) {
        for (struct actor *a = world_first(s->world, kind_node, NULL); a; a = world_next(a, NULL))
            controllers_node_heartbeat(s->controllers, istr_get(actor_name(a)), s->now_ms);
        fixture_advance(s, ms - i < 1000 ? ms - i : 1000);
    }
    audit(p->scheduler, s->world);
}

/* A ready node with this much room; `metadata` and `spec` may be NULL: "'labels':{...}". */
static inline void sched_create_node(struct sched_fixture *p, const char *name,
                                     const char *allocatable, const char *metadata,
                                     const char *spec)
{
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'%s'%s%s},'spec':{%s},'status':{'conditions':"
        "[{'type':'Ready','status':'True'}],'allocatable':{%s}}}",
        name, metadata ? "," : "", metadata ? metadata : "", spec ? spec : "", allocatable);
    fixture_create(p->fixture, kind_node, text);
}

static inline void sched_create_pod(struct sched_fixture *p, const char *name, const char *spec)
{
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'%s'},'spec':{'containers':[{'name':'c','image':'i'}]%s%s}}", name,
        spec ? "," : "", spec ? spec : "");
    fixture_create(p->fixture, kind_pod, text);
}

/* A pod that requests this much cpu. */
static inline void sched_create_cpu_pod(struct sched_fixture *p, const char *name, const char *cpu,
                                        const char *spec)
{
    mem_auto char *text = mem_printf("{'metadata':{'name':'%s'},'spec':{'containers':[{'name':'c',"
                                     "'image':'i','resources':{'requests':{'cpu':'%s'}}}]%s%s}}",
                                     name, cpu, spec ? "," : "", spec ? spec : "");
    fixture_create(p->fixture, kind_pod, text);
}

static inline const char *sched_node_of(struct sched_fixture *p, const char *pod)
{
    struct object *o = fixture_get(p->fixture, kind_pod, pod);
    assert_non_null(o);
    return o->node ? o->node : "";
}

/* why: the whole message, or what comes before "preemption:". */
static inline void sched_assert_waits(struct sched_fixture *p, const char *pod, const char *why)
{
    struct object *o = fixture_get(p->fixture, kind_pod, pod);
    assert_non_null(o);
    assert_null(o->node);
    struct mp condition = status_condition(o->status, "PodScheduled");
    assert_true(mp_is(mp_get(condition, "status"), "False"));
    assert_true(mp_is(mp_get(condition, "reason"), "Unschedulable"));
    struct str said = mp_str(mp_get(condition, "message"));
    const char *preemption = said.n ? memmem(said.p, said.n, " preemption: ", 13) : NULL;
    if (preemption && !strstr(why, " preemption: ")) said.n = (size_t)(preemption - said.p);
    if (!str_is(said, why)) fail_msg("said: %.*s\nwanted: %s", (int)said.n, said.p, why);
}

/* The number of Events of the default scheduler about this pod, with this reason. */
static inline unsigned sched_count_events(struct sched_fixture *p, const char *pod,
                                          const char *reason)
{
    unsigned n = 0;
    for (struct actor *a = world_first(p->fixture->world, kind_event, NULL); a;
         a = world_next(a, NULL)) {
        struct doc *body = a->object->body;
        n += mp_is(doc_path(body, "involvedObject.name"), pod) &&
             mp_is(doc_path(body, "reason"), reason) &&
             mp_is(doc_path(body, "source.component"), "default-scheduler");
    }
    return n;
}
