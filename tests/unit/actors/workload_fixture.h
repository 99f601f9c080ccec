/* Helpers for tests of one large Job, StatefulSet or DaemonSet, which is named "w". */
#pragma once

#include "actors/fixture.h"

#define WORKLOAD_READY    "{'phase':'Running','conditions':[{'type':'Ready','status':'True'}]}"
#define WORKLOAD_INDEXED  "'completionMode':'Indexed',"
#define WORKLOAD_PARALLEL "'podManagementPolicy':'Parallel',"
#define WORKLOAD_CLAIMS                                                                            \
    "'volumeClaimTemplates':[{'metadata':{'name':'data'},'spec':{'accessModes':"                   \
    "['ReadWriteOnce'],'resources':{'requests':{'storage':'1Gi'}}}}],"

/* Unrelated controllers are off, and the nodes need no heartbeats. */
static inline struct fixture *workload_open(void)
{
    struct controller_times times = controller_times_default;
    times.node_grace_ms = times.gone_node_ms = 1000000000;
    struct fixture *s = fixture_open(&times);
    fixture_settle(s);
    system_lead(s->system, false);
    controllers_free(s->controllers);
    s->controllers = controllers_new(s->system, &times, "job,statefulset,daemonset");
    fixture_fail_over(s);
    fixture_settle(s);
    return s;
}

/* Finishes all work, including what waits for a rate limit. */
static inline void workload_settle(struct fixture *s)
{
    uint64_t revision;
    do {
        revision = s->world->revision;
        s->now_ms += 200;
        fixture_settle(s);
    } while (revision != s->world->revision);
}

static inline void workload_add_nodes(struct fixture *s, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        mem_auto char *node = mem_printf("{'metadata':{'name':'n%u'},'status':{'conditions':"
                                         "[{'type':'Ready','status':'True'}]}}",
                                         i);
        system_send(s->system, fixture_command(COMMAND_CREATE, kind_node, node));
        if (i % 500 == 0) fixture_settle(s);
    }
    fixture_settle(s);
}

/* Creates a workload that runs `size` pods at a time. `spec` has further fields, each with a comma after it. */
static inline void workload_create(struct fixture *s, const struct kind *kind, unsigned size,
                                   const char *spec)
{
    buf_auto struct buf text = BUF_INIT;
    workload_add_nodes(s, kind == kind_daemonset ? size : 1);
    buf_printf(&text, "{'metadata':{'name':'w'},'spec':{%s", spec);
    if (kind == kind_statefulset) buf_printf(&text, "'replicas':%u,", size);
    if (kind == kind_job)
        buf_printf(&text, "'parallelism':%u,'completions':%u,'backoffLimit':99999,", size,
                   4 * size);
    else
        buf_puts(&text, "'revisionHistoryLimit':1,'selector':{'matchLabels':{'app':'w'}},");
    buf_puts(&text, "'template':{'metadata':{'labels':{'app':'w'}},'spec':{'containers':"
                    "[{'name':'c','image':'one'}]}}}}");
    fixture_create(s, kind, text.data);
    workload_settle(s);
}

static inline void workload_edit(struct fixture *s, const struct kind *kind, const char *path,
                                 const char *value)
{
    assert_int_equal(fixture_edit(s, kind, "w", path, value).http, 200);
}

static inline int64_t workload_count(struct fixture *s, const struct kind *kind, const char *field)
{
    return fixture_status(fixture_get(s, kind, "w"), field);
}

/* Sends a pod's status without taking a turn. */
static inline void workload_report(struct fixture *s, const struct object *pod, const char *status)
{
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_pod, pod->id->name);
    c->status = fixture_doc(status);
    system_send(s->system, c);
}

static inline void workload_report_all(struct fixture *s, const char *status)
{
    for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL))
        if (fixture_pod_active(a->object)) workload_report(s, a->object, status);
    workload_settle(s);
}
