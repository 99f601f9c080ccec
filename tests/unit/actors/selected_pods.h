/* Many running pods, for tests of the controllers that select pods by their labels. */
#pragma once

#include "actors/fixture.h"

#include <inttypes.h>

/* Opens a fixture with the nodes n0 and n1, in which nothing expires. */
static inline struct fixture *selected_open(void)
{
    struct controller_times times = fixture_times;
    times.node_grace_ms = times.event_ttl_ms = 3600 * 1000;
    struct fixture *s = fixture_open(&times);
    fixture_create_node(s, "n0");
    fixture_create_node(s, "n1");
    return s;
}

/* Lets all work finish, including what waits for the end of a pause. */
static inline void selected_settle(struct fixture *s)
{
    uint64_t revision;
    do {
        revision = s->world->revision;
        fixture_settle(s);
        s->now_ms += 150;
        s->wall_ms += 150;
        fixture_settle(s);
    } while (revision != s->world->revision);
}

/* The next three functions send commands for the pod "pN", without waiting for them. */

static inline void selected_set_ready(struct fixture *s, unsigned n, bool ready)
{
    mem_auto char *name = mem_printf("p%u", n);
    mem_auto char *status = mem_printf(
        "{'phase':'Running','podIP':'10.0.%u.%u','conditions':[{'type':'Ready','status':'%s'}]}",
        n / 250, n % 250 + 1, ready ? "True" : "False");
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_pod, name);
    c->status = fixture_doc(status);
    system_send(s->system, c);
}

static inline void selected_add(struct fixture *s, unsigned n, const char *app, unsigned port)
{
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'p%u','labels':{'tier':'all','app':'%s'}},'spec':{'nodeName':'n%u',"
        "'containers':[{'name':'c','ports':[{'name':'web','containerPort':%u}]}]}}",
        n, app, n % 2, port);
    system_send(s->system, fixture_command(COMMAND_CREATE, kind_pod, text));
    selected_set_ready(s, n, true);
}

static inline void selected_remove(struct fixture *s, unsigned n)
{
    mem_auto char *name = mem_printf("p%u", n);
    struct command *c = fixture_command_on(COMMAND_DELETE, kind_pod, name);
    c->grace_s = 0;
    system_send(s->system, c);
}

static inline struct fixture *selected_open_with(unsigned pods)
{
    struct fixture *s = selected_open();
    for (unsigned n = 0; n < pods; n++) selected_add(s, n, "web", 80);
    selected_settle(s);
    return s;
}

/* A new leader computes everything again, so it would write whatever the old one has missed. */
static inline void selected_assert_quiet_failover(struct fixture *s)
{
    uint64_t revision = s->world->revision;
    fixture_fail_over(s);
    selected_settle(s);
    assert_int_equal(s->world->revision, revision);
}
