/* The fixture for tests of actors and controllers: one world and its system under a virtual clock,
 * a quorum that commits at once, and simulated nodes. fixture_close folds the whole log again and
 * compares the result with the world. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "actors/controllers/controllers.h"
#include "actors/scheduler/scheduler.h"
#include "base/mem.h"
#include "base/work.h"
#include "proto/codec/json.h"
#include "proto/object/condition.h"
#include "proto/object/edit.h"

#include <stdio.h>

struct outcome {
    bool done;
    int http;
    char reason[40], message[sizeof(((struct result *)0)->message)];
    bool removed;
};

/* Durations of the controllers that keep unrelated work out of a test. */
__attribute__((unused)) static const struct controller_times fixture_times = {
    .node_grace_ms = 40000,
    .gone_node_ms = 40000,
    .eviction_burst = 100,
    .evictions_per_s = 100,
    .status_every_ms = 100,
    .endpoints_every_ms = 100,
    .event_ttl_ms = 5000,
    .autoscaler_sync_ms = 1000,
};

struct fixture {
    struct host host;
    struct world *world;
    struct system *system;
    struct controllers *controllers;
    struct scheduler *scheduler; /* NULL: fixture_simulate_nodes chooses the nodes */
    uint64_t now_ms;
    int64_t wall_ms;
    uint64_t seed;
    struct buf proposed, log; /* log: length-prefixed entries */
    bool flying, slow;        /* slow: commits only when fixture_commit is called */
    uint64_t index, entries;
    const char *dead[8]; /* nodes without a running agent */
    /* The most work (base/work.h) that one system_turn and the fold of one entry have done. A test may reset them. */
    uint64_t longest_turn, longest_fold;
    bool has_short_turns; /* Every step of a subscriber ends its turn. */
    uint64_t extra_cost;
};

static inline uint64_t fixture_random64(struct fixture *s)
{
    s->seed = s->seed * 6364136223846793005ULL + 1442695040888963407ULL;
    return s->seed ^ s->seed >> 33;
}
static inline uint64_t fixture_monotonic(struct host *h)
{
    return container_of(h, struct fixture, host)->now_ms;
}
static inline int64_t fixture_wall(struct host *h)
{
    return container_of(h, struct fixture, host)->wall_ms;
}
static inline void fixture_random(struct host *h, void *bytes, size_t n)
{
    unsigned char *p = bytes;
    while (n--)
        *p++ = (unsigned char)(fixture_random64(container_of(h, struct fixture, host)) >> 24);
}

static inline uint64_t fixture_cost(struct host *h)
{
    struct fixture *s = container_of(h, struct fixture, host);
    if (s->has_short_turns) s->extra_cost += SYSTEM_TURN_COST;
    return work_done() + s->extra_cost;
}

static inline void fixture_note_work(uint64_t *longest, uint64_t since)
{
    if (work_done() - since > *longest) *longest = work_done() - since;
}

static inline void fixture_propose(void *ctx, struct str entry, uint64_t first, int64_t time_ms)
{
    struct fixture *s = ctx;
    (void)first;
    (void)time_ms;
    assert_false(s->flying);
    buf_clear(&s->proposed);
    buf_append(&s->proposed, entry.p, entry.n);
    s->flying = true;
}

static inline void fixture_commit(struct fixture *s)
{
    if (!s->flying) return;
    s->flying = false;
    uint64_t n = s->proposed.len;
    buf_append(&s->log, &n, sizeof n);
    buf_append(&s->log, s->proposed.data, n);
    s->entries++;
    mem_auto char *entry = mem_copy(s->proposed.data, n);
    uint64_t before = work_done();
    system_committed(s->system, ++s->index, (struct str){entry, n});
    system_proposed(s->system, 0);
    fixture_note_work(&s->longest_fold, before);
}

static inline void fixture_turn(struct fixture *s)
{
    uint64_t before = work_done();
    system_turn(s->system, s->now_ms);
    fixture_note_work(&s->longest_turn, before);
    if (!s->slow) fixture_commit(s);
}

static inline bool fixture_is_dead(const struct fixture *s, const char *node)
{
    for (unsigned i = 0; i < 8; i++)
        if (s->dead[i] && strcmp(s->dead[i], node) == 0) return true;
    return false;
}

/* Advances the clock in steps of 10 ms. */
static inline void fixture_advance(struct fixture *s, uint64_t ms)
{
    for (uint64_t end = s->now_ms + ms; s->now_ms < end;) {
        s->now_ms += 10;
        s->wall_ms += 10;
        fixture_turn(s);
    }
}

static inline void fixture_start_controllers(struct fixture *s,
                                             const struct controller_times *times)
{
    s->controllers = controllers_new(s->system, times, NULL);
    controllers_start(s->controllers);
}

/* Replaces the controllers with those of a new leader. Their start counts as a turn. */
static inline void fixture_fail_over(struct fixture *s)
{
    system_lead(s->system, false);
    fixture_commit(s);
    controllers_stop(s->controllers);
    uint64_t before = work_done();
    system_lead(s->system, true);
    controllers_start(s->controllers);
    fixture_note_work(&s->longest_turn, before);
}

/* Takes turns without advancing the clock, until no work is left. */
static inline void fixture_settle(struct fixture *s)
{
    uint64_t revision;
    do {
        revision = s->world->revision;
        fixture_turn(s);
    } while (system_has_work(s->system) || revision != s->world->revision);
}

static inline struct fixture *fixture_open_as(const struct controller_times *times,
                                              const struct system_options *more)
{
    struct fixture *s = mem_new(struct fixture);
    s->host = (struct host){fixture_monotonic, fixture_wall, fixture_random, fixture_cost};
    s->now_ms = 1000;
    s->wall_ms = 1700000000000;
    s->seed = 42;
    s->world = world_new("5f0e2c0a-0000-4000-8000-000000000001");
    s->system =
        system_new(&(struct system_options){.world = s->world,
                                            .host = &s->host,
                                            .ages = more->ages,
                                            .propose = fixture_propose,
                                            .ctx = s,
                                            .token_issuer = more->token_issuer,
                                            .certificate_issuer = more->certificate_issuer,
                                            .api_addresses = more->api_addresses,
                                            .api_count = more->api_count,
                                            .advertised_node = more->advertised_node,
                                            .service_ranges = more->service_ranges,
                                            .service_range_count = more->service_range_count,
                                            .default_class = more->default_class,
                                            .legacy_behavior = more->legacy_behavior,
                                            .settings = more->settings,
                                            .reviewer = more->reviewer,
                                            .rule_filter = more->rule_filter,
                                            .api_caller = more->api_caller,
                                            .reviews_max = more->reviews_max,
                                            .hold_clients = more->hold_clients,
                                            .catch_up_objects = more->catch_up_objects});
    fixture_start_controllers(s, times);
    system_lead(s->system, true);
    fixture_advance(s, 50);
    return s;
}

static inline struct fixture *fixture_open_with(const struct controller_times *times,
                                                const struct token_issuer *issuer)
{
    return fixture_open_as(times, &(struct system_options){.token_issuer = issuer});
}

static inline struct fixture *fixture_open(const struct controller_times *times)
{
    return fixture_open_with(times, NULL);
}

static inline void fixture_check_uids(struct world *w)
{
    for (struct actor *a = world_first(w, kind_pod, NULL); a; a = world_next(a, NULL))
        assert_ptr_equal(world_by_uid(w, &a->object->id->uid), a);
}

/* Folds stretches of the log in bulk, and the others as masters do. */
static inline void fixture_check_replay(struct fixture *s)
{
    struct world *again = world_new(s->world->cluster);
    uint64_t index = 0;
    for (size_t at = 0; at < s->log.len;) {
        uint64_t n;
        if (index % 8 == 0) world_begin_bulk(again);
        if (index % 8 == 5) world_end_bulk(again);
        memcpy(&n, s->log.data + at, sizeof n);
        struct error err = {0};
        assert_int_equal(
            world_fold(again, ++index, (struct str){s->log.data + at + sizeof n, n}, &err), 0);
        at += sizeof n + n;
    }
    if (again->bulk) world_end_bulk(again);
    fixture_check_uids(again);
    assert_int_equal(again->revision, s->world->revision);
    assert_true(digest_equal(&again->digest, &s->world->digest));
    world_free(again);
}

static inline void fixture_free(struct fixture *s)
{
    system_free(s->system);
    controllers_free(s->controllers);
    scheduler_free(s->scheduler);
    world_free(s->world);
    buf_free(&s->proposed);
    buf_free(&s->log);
    mem_free(s);
}

static inline void fixture_close(struct fixture *s)
{
    fixture_check_replay(s);
    fixture_free(s);
}

/* --- commands --- */

static inline void fixture_record(struct command *c, const struct result *r)
{
    struct outcome *o = c->data;
    o->done = true;
    o->http = r->http;
    o->removed = r->removed;
    snprintf(o->reason, sizeof o->reason, "%s", r->reason ? r->reason : "");
    snprintf(o->message, sizeof o->message, "%s", r->message);
}

static inline struct outcome fixture_send(struct fixture *s, struct command *c)
{
    struct outcome o = {0};
    c->done = fixture_record;
    c->data = &o;
    system_send(s->system, c);
    for (int i = 0; i < 100 && !o.done; i++) fixture_turn(s);
    assert_true(o.done);
    return o;
}

static inline void fixture_assert_refused(struct outcome o, int http, const char *reason,
                                          const char *message)
{
    assert_int_equal(o.http, http);
    assert_string_equal(o.reason, reason);
    assert_string_equal(o.message, message);
}

/* Parses JSON with single quotes, which need no escapes in C. */
static inline void fixture_json(const char *text, struct buf *out)
{
    mem_auto char *json = mem_strdup(text);
    for (char *p = json; *p; p++)
        if (*p == '\'') *p = '"';
    struct error err = {0};
    if (json_parse(json, strlen(json), out, &err)) fail_msg("%s: %s", err.text, json);
}

static inline struct doc *fixture_doc(const char *text)
{
    buf_auto struct buf b = BUF_INIT;
    fixture_json(text, &b);
    return doc_from_buf(&b);
}

/* The command for an object in Kubernetes' form (op: create, update, status). */
static inline struct command *fixture_command(enum command_op op, const struct kind *kind,
                                              const char *text)
{
    buf_auto struct buf whole = BUF_INIT;
    fixture_json(text, &whole);
    struct object_parts parts = {0};
    struct error err = {0};
    if (object_split(kind, mp_read(whole.data, whole.len), &parts, &err)) fail_msg("%s", err.text);
    istr ns = parts.ns.n ? istr_get(parts.ns) : istr_of("default");
    struct command *c =
        command_new(op, kind, kind->namespaced ? ns : NULL, parts.name, istr_of("tester"));
    c->body = parts.body;
    c->status = parts.status;
    c->node = parts.node.n ? istr_get(parts.node) : NULL;
    return c;
}

static inline struct outcome fixture_try_create(struct fixture *s, const struct kind *kind,
                                                const char *text)
{
    return fixture_send(s, fixture_command(COMMAND_CREATE, kind, text));
}

static inline void fixture_create(struct fixture *s, const struct kind *kind, const char *text)
{
    struct outcome o = fixture_try_create(s, kind, text);
    if (o.http != 201) fail_msg("%d %s: %s", o.http, o.reason, o.message);
}

static inline struct command *fixture_command_on(enum command_op op, const struct kind *kind,
                                                 const char *name)
{
    return command_new(op, kind, kind->namespaced ? istr_of("default") : NULL, str_of(name),
                       istr_of("tester"));
}

static inline struct outcome fixture_delete(struct fixture *s, const struct kind *kind,
                                            const char *name)
{
    return fixture_send(s, fixture_command_on(COMMAND_DELETE, kind, name));
}

static inline struct object *fixture_get(struct fixture *s, const struct kind *kind,
                                         const char *name)
{
    return world_get(s->world, kind, kind->namespaced ? istr_of("default") : NULL, str_of(name));
}

/* Replaces the value at a dotted path of an object's body. */
static inline struct outcome fixture_edit(struct fixture *s, const struct kind *kind,
                                          const char *name, const char *path, const char *value)
{
    struct object *o = fixture_get(s, kind, name);
    assert_non_null(o);
    buf_auto struct buf v = BUF_INIT, all = BUF_INIT;
    fixture_json(value, &v);
    edit_put(&all, doc_root(o->body), path, (struct str){v.data, v.len});
    struct command *c = fixture_command_on(COMMAND_UPDATE, kind, name);
    c->body = doc_from_buf(&all);
    return fixture_send(s, c);
}

static inline bool fixture_has(struct fixture *s, const struct kind *kind, const char *name)
{
    return fixture_get(s, kind, name) != NULL;
}

static inline void fixture_set_status(struct fixture *s, const struct kind *kind, const char *name,
                                      const char *text)
{
    struct command *c = fixture_command_on(COMMAND_STATUS, kind, name);
    c->status = fixture_doc(text);
    assert_int_equal(fixture_send(s, c).http, 200);
}

static inline int64_t fixture_status(const struct object *o, const char *field)
{
    return mp_i64(status_path(o->status, field), 0);
}

/* --- nodes and pods --- */

static inline void fixture_create_node(struct fixture *s, const char *name)
{
    mem_auto char *text = mem_printf("{'metadata':{'name':'%s'},'status':{'conditions':"
                                     "[{'type':'Ready','status':'True'}]}}",
                                     name);
    fixture_create(s, kind_node, text);
}

static inline bool fixture_pod_active(const struct object *o)
{
    struct str phase = mp_str(status_path(o->status, "phase"));
    return !o->deleted_s && !str_is(phase, "Failed") && !str_is(phase, "Succeeded");
}

static inline size_t fixture_count_pods(struct fixture *s, const char *node, bool active_only)
{
    size_t n = 0;
    for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL)) {
        if (node && (!a->object->node || strcmp(a->object->node, node) != 0)) continue;
        n += !active_only || fixture_pod_active(a->object);
    }
    return n;
}

static inline bool fixture_node_accepts(struct fixture *s, const struct object *node)
{
    (void)s;
    return doc_path(node->body, "spec.taints").count == 0;
}

static inline void fixture_bind_pod(struct fixture *s, struct object *pod)
{
    size_t nodes = world_count(s->world, kind_node);
    if (!nodes) return;
    size_t pick = fixture_random64(s) % nodes;
    struct actor *a = world_first(s->world, kind_node, NULL);
    while (pick--) a = world_next(a, NULL);
    if (!fixture_node_accepts(s, a->object)) return;
    struct command *c = command_new(COMMAND_BIND, kind_pod, pod->id->ns, object_name(pod),
                                    istr_of("system:scheduler"));
    c->node = istr_get(object_name(a->object));
    system_send(s->system, c);
}

static inline void fixture_run_pod(struct fixture *s, struct object *pod, const char *node)
{
    /* A running pod is reported again only when a controller marked it unready. */
    bool ready = status_condition_is_true(pod->status, "Ready");
    if (!pod->deleted_s && (ready || !fixture_pod_active(pod))) return;
    mem_auto char *who = mem_printf("system:node:%s", node);
    struct command *c = command_new(pod->deleted_s ? COMMAND_CONFIRM_GONE : COMMAND_STATUS,
                                    kind_pod, pod->id->ns, object_name(pod), istr_of(who));
    if (!pod->deleted_s)
        c->status =
            fixture_doc("{'phase':'Running','podIP':'10.0.0.1','startTime':'2023-11-14T22:13:20Z',"
                        "'conditions':[{'type':'Ready','status':'True','lastTransitionTime':"
                        "'2023-11-14T22:13:20Z'}]}");
    system_send(s->system, c);
}

/* Does once what the scheduler and the agents of running nodes would do. */
static inline void fixture_simulate_nodes(struct fixture *s)
{
    for (struct actor *a = world_first(s->world, kind_pod, NULL), *next; a; a = next) {
        next = world_next(a, NULL);
        struct object *pod = a->object;
        if (a->persisting) continue;
        if (!pod->node)
            fixture_bind_pod(s, pod);
        else if (!fixture_is_dead(s, pod->node) &&
                 world_get(s->world, kind_node, NULL, istr_str(pod->node)))
            fixture_run_pod(s, pod, pod->node);
    }
    for (struct actor *a = world_first(s->world, kind_node, NULL); a; a = world_next(a, NULL))
        if (!fixture_is_dead(s, a->name))
            controllers_node_heartbeat(s->controllers, istr_get(actor_name(a)), s->now_ms);
}

/* Advances the clock while scheduler and nodes work. */
static inline void fixture_run(struct fixture *s, uint64_t ms)
{
    for (uint64_t i = 0; i < ms; i += 50) {
        fixture_simulate_nodes(s);
        fixture_advance(s, 50);
    }
}
