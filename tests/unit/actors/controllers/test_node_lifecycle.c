/* Nodes without heartbeats, and what happens to their pods. */
#include "actors/fixture.h"
#include "proto/object/condition.h"
#include "proto/scalar/timefmt.h"

/* The defaults, but thirty times as fast. */
static const struct controller_times quick = {
    .node_grace_ms = 2000,
    .gone_node_ms = 2000,
    .eviction_burst = 100,
    .evictions_per_s = 100,
    .status_every_ms = 100,
    .endpoints_every_ms = 100,
    .event_ttl_ms = 60000,
};

static const char web[] =
    "{'metadata':{'name':'web'},'spec':{'replicas':10,'selector':{'matchLabels':"
    "{'app':'web'}},'template':{'metadata':{'labels':{'app':'web'}},'spec':"
    "{'tolerations':%s}}}}";
static const char default_tolerations[] = "[]"; /* gets the usual 300 s */
static const char hasty[] = "[{'key':'node.kubernetes.io/unreachable','operator':'Exists','effect':"
                            "'NoExecute','tolerationSeconds':1}]";

static struct fixture *three_nodes(const char *tolerations)
{
    struct fixture *s = fixture_open(&quick);
    fixture_create_node(s, "n1");
    fixture_create_node(s, "n2");
    fixture_create_node(s, "n3");
    mem_auto char *text = mem_printf(web, tolerations);
    fixture_create(s, kind_replicaset, text);
    fixture_run(s, 1000);
    assert_int_equal(fixture_count_pods(s, NULL, true), 10);
    assert_in_range(fixture_count_pods(s, "n1", true), 1, 9);
    return s;
}

static const char *ready(struct fixture *s, const char *node)
{
    struct object *o = fixture_get(s, kind_node, node);
    return istr_get(mp_str(mp_get(status_condition(o->status, "Ready"), "status")));
}

static bool tainted(struct fixture *s, const char *node, const char *key, const char *effect)
{
    struct mp taints = doc_path(fixture_get(s, kind_node, node)->body, "spec.taints");
    for (struct mp_iter it = mp_items(taints); mp_iter_next(&it);)
        if (mp_is(mp_get(it.value, "key"), key) && mp_is(mp_get(it.value, "effect"), effect))
            return true;
    return false;
}

static size_t count_events(struct fixture *s, const char *reason, const char *kind)
{
    size_t count = 0;
    for (struct actor *a = world_first(s->world, kind_event, NULL); a; a = world_next(a, NULL))
        count += mp_is(doc_path(a->object->body, "reason"), reason) &&
                 mp_is(doc_path(a->object->body, "involvedObject.kind"), kind);
    return count;
}

static void a_silent_node_becomes_unknown_and_tainted(void **state)
{
    (void)state;
    struct fixture *s = three_nodes(default_tolerations);
    s->dead[0] = "n1";
    fixture_run(s, 1500);
    assert_string_equal(ready(s, "n1"), "True");
    fixture_run(s, 1500);
    assert_string_equal(ready(s, "n1"), "Unknown");
    assert_string_equal(ready(s, "n2"), "True");
    struct mp condition = status_condition(fixture_get(s, kind_node, "n1")->status, "Ready");
    assert_true(mp_is(mp_get(condition, "reason"), "NodeStatusUnknown"));
    assert_true(mp_is(mp_get(condition, "message"), "Kubelet stopped posting node status."));
    assert_true(tainted(s, "n1", "node.kubernetes.io/unreachable", "NoSchedule"));
    assert_true(tainted(s, "n1", "node.kubernetes.io/unreachable", "NoExecute"));
    /* Its pods are no longer counted as ready, but they stay: they tolerate it for 300 s. */
    size_t there = fixture_count_pods(s, "n1", true);
    assert_true(there > 0);
    assert_int_equal(fixture_status(fixture_get(s, kind_replicaset, "web"), "readyReplicas"),
                     10 - there);
    assert_int_equal(count_events(s, "NodeNotReady", "Pod"), there);
    fixture_close(s);
}

static void a_pause_of_the_leader_does_not_count_as_silence(void **state)
{
    (void)state;
    struct fixture *s = three_nodes(default_tolerations);
    s->now_ms += 30000;
    fixture_advance(s, 500); /* no heartbeat can have arrived yet */
    for (unsigned i = 0; i < 3; i++)
        assert_string_equal(ready(s, (const char *[]){"n1", "n2", "n3"}[i]), "True");
    s->dead[0] = "n1";
    fixture_run(s, 2500);
    assert_string_equal(ready(s, "n1"), "Unknown");
    assert_string_equal(ready(s, "n2"), "True");
    fixture_close(s);
}

static void a_node_that_comes_back_is_ready_again(void **state)
{
    (void)state;
    struct fixture *s = three_nodes(default_tolerations);
    s->dead[0] = "n1";
    fixture_run(s, 2500);
    assert_string_equal(ready(s, "n1"), "Unknown");
    s->dead[0] = NULL;
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_node, "n1");
    c->status = fixture_doc("{'conditions':[{'type':'Ready','status':'True'}]}");
    assert_int_equal(fixture_send(s, c).http, 200);
    fixture_run(s, 5000);
    assert_string_equal(ready(s, "n1"), "True");
    assert_int_equal(doc_path(fixture_get(s, kind_node, "n1")->body, "spec.taints").count, 0);
    assert_int_equal(fixture_count_pods(s, NULL, true), 10);
    fixture_close(s);
}

/* While the masters' disk is nearly full, updates are refused at once: there is no later answer
 * that puts the node into the queue again. */
static void a_refused_taint_is_tried_again(void **state)
{
    (void)state;
    struct fixture *s = three_nodes(default_tolerations);
    s->dead[0] = "n1";
    fixture_run(s, 3500);
    assert_true(tainted(s, "n1", "node.kubernetes.io/unreachable", "NoExecute"));
    system_set_space(s->system, SYSTEM_SPACE_SCARCE);
    s->dead[0] = NULL;
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_node, "n1");
    c->status = fixture_doc("{'conditions':[{'type':'Ready','status':'True'}]}");
    assert_int_equal(fixture_send(s, c).http, 200);
    fixture_run(s, 1000);
    assert_true(tainted(s, "n1", "node.kubernetes.io/unreachable", "NoExecute"));
    system_set_space(s->system, SYSTEM_SPACE_ENOUGH);
    fixture_run(s, 1000);
    assert_int_equal(doc_path(fixture_get(s, kind_node, "n1")->body, "spec.taints").count, 0);
    fixture_close(s);
}

static void an_evicted_node_gets_its_pods_replaced(void **state)
{
    (void)state;
    struct fixture *s = three_nodes(hasty);
    size_t lost = fixture_count_pods(s, "n1", true);
    s->dead[0] = "n1";
    fixture_run(s, 5000);
    assert_int_equal(fixture_count_pods(s, "n1", true), 0);
    assert_int_equal(fixture_count_pods(s, "n1", false),
                     lost); /* terminating: no agent confirms their end */
    for (struct actor *a = world_first(s->world, kind_pod, NULL); a; a = world_next(a, NULL))
        assert_int_equal(status_condition_is_true(a->object->status, "DisruptionTarget"),
                         a->object->deleted_s != 0);
    assert_int_equal(fixture_count_pods(s, NULL, true), 10);
    assert_int_equal(fixture_status(fixture_get(s, kind_replicaset, "web"), "readyReplicas"), 10);
    s->dead[0] = NULL;
    fixture_run(s, 500);
    assert_int_equal(fixture_count_pods(s, "n1", false), 0);
    fixture_close(s);
}

static void pods_of_a_deleted_node_are_removed(void **state)
{
    (void)state;
    struct fixture *s = three_nodes(default_tolerations);
    s->dead[0] = "n1";
    assert_true(fixture_delete(s, kind_node, "n1").removed);
    fixture_run(s, 1000);
    assert_true(fixture_count_pods(s, "n1", true) > 0);
    fixture_run(s, 2000);
    assert_int_equal(fixture_count_pods(s, "n1", false), 0);
    assert_int_equal(fixture_count_pods(s, NULL, true), 10);
    fixture_close(s);
}

static void a_new_leader_waits_before_it_evicts(void **state)
{
    (void)state;
    struct fixture *s = three_nodes(hasty);
    size_t there = fixture_count_pods(s, "n1", true);
    s->dead[0] = "n1";
    fixture_run(s, 1500);
    system_lead(s->system, false);
    fixture_advance(s, 10000); /* longer than the grace period */
    system_lead(s->system, true);
    s->dead[0] = NULL; /* it was alive, but could not reach a leader */
    fixture_run(s, 10000);
    assert_string_equal(ready(s, "n1"), "True");
    assert_int_equal(fixture_count_pods(s, "n1", true), there);
    s->dead[0] = "n1"; /* now it stops */
    fixture_run(s, 5000);
    assert_int_equal(fixture_count_pods(s, "n1", true), 0);
    fixture_close(s);
}

static void a_new_leader_grants_silent_nodes_a_grace_period(void **state)
{
    (void)state;
    struct fixture *s = three_nodes(hasty);
    s->dead[0] = "n1";
    system_lead(s->system, false);
    fixture_advance(s, 10000);
    system_lead(s->system, true);
    fixture_run(s, 1800);
    assert_string_equal(ready(s, "n1"), "True");
    fixture_run(s, 400);
    assert_string_equal(ready(s, "n1"), "Unknown");
    fixture_close(s);
}

static void nodes_that_queue_for_a_new_leader_are_not_lost(void **state)
{
    (void)state;
    enum { NODES = 160, EVERY_MS = 20 }; /* all have come after 3.2 s, but for the last one */
    struct fixture *s = fixture_open(&quick);
    char names[NODES][8];
    for (unsigned i = 0; i < NODES; i++) {
        snprintf(names[i], sizeof names[i], "n%u", i);
        fixture_create_node(s, names[i]);
    }
    fixture_run(s, 100);
    system_lead(s->system, false);
    fixture_advance(s, 10);
    system_lead(s->system, true);
    for (unsigned come = 1; come < NODES + 20; come++) {
        if (come == NODES - 20) s->now_ms += 1000; /* the leader stands still */
        if (come == NODES) { /* only the first one is lost: it came, and then fell silent */
            assert_string_equal(ready(s, names[0]), "Unknown");
            assert_int_equal(count_events(s, "NodeNotReady", "Node"), 1);
        }
        fixture_advance(s, EVERY_MS);
        for (unsigned i = come > 1; i < come && i + 1 < NODES; i++)
            controllers_node_heartbeat(s->controllers, istr_of(names[i]), s->now_ms);
    }
    assert_string_equal(ready(s, names[NODES - 2]), "True");
    assert_string_equal(ready(s, names[NODES - 1]), "Unknown");
    fixture_close(s);
}

static void without_a_ready_node_no_pod_is_evicted(void **state)
{
    (void)state;
    struct fixture *s = three_nodes(hasty);
    s->dead[0] = "n1";
    s->dead[1] = "n2";
    s->dead[2] = "n3";
    fixture_run(s, 10000);
    assert_string_equal(ready(s, "n3"), "Unknown");
    assert_int_equal(fixture_count_pods(s, NULL, true), 10);
    assert_int_equal(fixture_count_pods(s, NULL, false), 10);
    fixture_close(s);
}

static const char unreachable[] = "node.kubernetes.io/unreachable";

static void when_all_nodes_are_lost_no_taint_evicts(void **state)
{
    (void)state;
    struct fixture *s = three_nodes(hasty);
    const char *const nodes[] = {"n1", "n2", "n3"};
    for (int i = 0; i < 3; i++) { /* together, but found silent one after the other */
        s->dead[i] = nodes[i];
        fixture_run(s, 150);
    }
    for (int i = 0; i < 100; i++) {
        fixture_run(s, 100);
        for (int k = 0; k < 3; k++) assert_false(tainted(s, nodes[k], unreachable, "NoExecute"));
    }
    for (int k = 0; k < 3; k++) assert_true(tainted(s, nodes[k], unreachable, "NoSchedule"));
    s->dead[2] = NULL;
    fixture_set_status(s, kind_node, "n3", "{'conditions':[{'type':'Ready','status':'True'}]}");
    fixture_run(s, 700);
    assert_int_equal(
        tainted(s, "n1", unreachable, "NoExecute") + tainted(s, "n2", unreachable, "NoExecute"), 1);
    fixture_run(s, 500);
    assert_true(tainted(s, "n1", unreachable, "NoExecute"));
    assert_true(tainted(s, "n2", unreachable, "NoExecute"));
    fixture_close(s);
}

/* The last ready node is lost later than the others, which are tainted by then. */
static void the_loss_of_the_last_node_ends_evictions(void **state)
{
    (void)state;
    struct fixture *s = three_nodes(default_tolerations);
    s->dead[0] = "n1";
    s->dead[1] = "n2";
    fixture_run(s, 4000);
    assert_true(tainted(s, "n1", unreachable, "NoExecute"));
    assert_true(tainted(s, "n2", unreachable, "NoExecute"));
    s->dead[2] = "n3";
    fixture_run(s, 4000);
    assert_false(tainted(s, "n1", unreachable, "NoExecute"));
    assert_false(tainted(s, "n2", unreachable, "NoExecute"));
    assert_true(tainted(s, "n2", unreachable, "NoSchedule"));
    fixture_close(s);
}

static void create_zone(struct fixture *s, const char *zone, unsigned nodes)
{
    for (unsigned i = 0; i < nodes; i++) {
        mem_auto char *text =
            mem_printf("{'metadata':{'name':'%s%u','labels':{'topology.kubernetes.io/zone':'%s'}},"
                       "'status':{'conditions':[{'type':'Ready','status':'True'}]}}",
                       zone, i, zone);
        fixture_create(s, kind_node, text);
    }
}

static unsigned evicted_nodes(struct fixture *s)
{
    unsigned count = 0;
    for (struct actor *a = world_first(s->world, kind_node, NULL); a; a = world_next(a, NULL))
        count += tainted(s, a->name, unreachable, "NoExecute");
    return count;
}

/* One node after the other, and none in a small zone that has lost more than half of its nodes. */
static void evictions_are_limited_by_zone(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&quick);
    create_zone(s, "a", 6);
    create_zone(s, "b", 5);
    const char *const lost[] = {"a0", "a1", "a2", "b0", "b1", "b2"};
    for (int i = 0; i < 3; i++) s->dead[i] = lost[i]; /* half of the zone */
    fixture_run(s, 2700);
    assert_int_equal(evicted_nodes(s), 1);
    fixture_run(s, 500);
    assert_int_equal(evicted_nodes(s), 2);
    fixture_run(s, 1000);
    assert_int_equal(evicted_nodes(s), 3);
    for (int i = 3; i < 6; i++) s->dead[i] = lost[i]; /* three of five */
    fixture_run(s, 20000);
    assert_int_equal(evicted_nodes(s), 3);
    assert_string_equal(ready(s, "b0"), "Unknown");
    create_zone(s, "b9", 1); /* another zone changes nothing */
    fixture_run(s, 1000);
    assert_int_equal(evicted_nodes(s), 3);
    assert_true(fixture_delete(s, kind_node, "b2").removed); /* two of four */
    fixture_run(s, 2000);
    assert_int_equal(evicted_nodes(s), 5);
    fixture_close(s);
}

static void a_lease_is_a_heartbeat(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&quick);
    s->dead[0] = "api";
    fixture_create_node(s, "api");
    fixture_create(s, kind_lease,
                   "{'metadata':{'name':'api','namespace':'kube-node-lease'},'spec':{}}");
    for (int i = 0; i < 5; i++) {
        fixture_run(s, 1000);
        mem_auto char *text =
            mem_printf("{'metadata':{'name':'api','namespace':'kube-node-lease'},'spec':"
                       "{'leaseTransitions':%d}}",
                       i);
        struct command *c = fixture_command(COMMAND_UPDATE, kind_lease, text);
        assert_int_equal(fixture_send(s, c).http, 200);
        assert_string_equal(ready(s, "api"), "True");
    }
    fixture_run(s, 2500);
    assert_string_equal(ready(s, "api"), "Unknown");
    fixture_close(s);
}

static int64_t renewed_s(struct fixture *s, const char *node)
{
    const struct object *lease =
        world_get(s->world, kind_lease, istr_of("kube-node-lease"), str_of(node));
    int64_t us;
    assert_non_null(lease);
    assert_true(mp_is(doc_path(lease->body, "spec.holderIdentity"), node));
    assert_true(time_parse(mp_str(doc_path(lease->body, "spec.renewTime")), &us));
    return us / 1000000;
}

/* The log does not grow with the heartbeats. */
static void the_lease_of_a_node_has_its_first_and_last_heartbeat(void **state)
{
    (void)state;
    struct fixture *s = three_nodes(default_tolerations);
    int64_t first_s = renewed_s(s, "n1");
    uint64_t revision = s->world->revision;
    fixture_run(s, 30000);
    assert_int_equal(s->world->revision, revision);
    assert_int_equal(renewed_s(s, "n1"), first_s);
    s->dead[0] = "n1";
    fixture_run(s, 10000);
    assert_string_equal(ready(s, "n1"), "Unknown");
    assert_in_range(renewed_s(s, "n1") - first_s, 29, 32);
    assert_true(fixture_delete(s, kind_node, "n1").removed);
    fixture_run(s, 5000);
    assert_null(world_get(s->world, kind_lease, istr_of("kube-node-lease"), STR("n1")));
    fixture_close(s);
}

static void a_node_is_not_used_before_it_is_ready(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&quick);
    fixture_create_node(s, "n2");
    fixture_create(s, kind_node, "{'metadata':{'name':'n1'}}");
    assert_true(tainted(s, "n1", "node.kubernetes.io/not-ready", "NoSchedule"));
    struct command *c = fixture_command_on(COMMAND_STATUS, kind_node, "n1");
    c->status = fixture_doc("{'conditions':[{'type':'Ready','status':'False'}]}");
    assert_int_equal(fixture_send(s, c).http, 200);
    fixture_run(s, 100);
    assert_true(tainted(s, "n1", "node.kubernetes.io/not-ready", "NoExecute"));
    c = fixture_command_on(COMMAND_STATUS, kind_node, "n1");
    c->status = fixture_doc("{'conditions':[{'type':'Ready','status':'True'},"
                            "{'type':'DiskPressure','status':'True'}]}");
    assert_int_equal(fixture_send(s, c).http, 200);
    fixture_run(s, 100);
    assert_int_equal(doc_path(fixture_get(s, kind_node, "n1")->body, "spec.taints").count, 1);
    assert_true(tainted(s, "n1", "node.kubernetes.io/disk-pressure", "NoSchedule"));
    fixture_close(s);
}

static void a_cordoned_node_is_tainted_and_keeps_other_taints(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&quick);
    fixture_create_node(s, "n1");
    fixture_edit(s, kind_node, "n1", "spec.taints", "[{'key':'mine','effect':'NoSchedule'}]");
    fixture_edit(s, kind_node, "n1", "spec.unschedulable", "true");
    fixture_run(s, 100);
    assert_true(tainted(s, "n1", "node.kubernetes.io/unschedulable", "NoSchedule"));
    fixture_edit(s, kind_node, "n1", "spec.unschedulable", "false");
    fixture_run(s, 100);
    assert_false(tainted(s, "n1", "node.kubernetes.io/unschedulable", "NoSchedule"));
    assert_true(tainted(s, "n1", "mine", "NoSchedule"));
    fixture_close(s);
}

static void a_users_taint_evicts_pods_without_a_toleration(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&quick);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_pod, "{'metadata':{'name':'evicted'},'spec':{}}");
    fixture_create(s, kind_pod,
                   "{'metadata':{'name':'stays'},'spec':{'tolerations':[{'key':'k','operator':"
                   "'Equal','value':'v'}]}}");
    fixture_create(s, kind_pod,
                   "{'metadata':{'name':'lingers'},'spec':{'tolerations':[{'operator':'Exists',"
                   "'effect':'NoExecute','tolerationSeconds':3}]}}");
    fixture_run(s, 500);
    fixture_edit(s, kind_node, "n1", "spec.taints",
                 "[{'key':'k','value':'v','effect':'NoExecute'}]");
    fixture_run(s, 1000);
    assert_null(fixture_get(s, kind_pod, "evicted"));
    assert_non_null(fixture_get(s, kind_pod, "stays"));
    assert_non_null(fixture_get(s, kind_pod, "lingers"));
    fixture_run(s, 3000);
    assert_null(fixture_get(s, kind_pod, "lingers"));
    assert_non_null(fixture_get(s, kind_pod, "stays"));
    fixture_close(s);
}

static void a_new_leader_starts_tolerations_again(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&quick);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_pod,
                   "{'metadata':{'name':'lingers'},'spec':{'tolerations':[{'operator':'Exists',"
                   "'effect':'NoExecute','tolerationSeconds':3}]}}");
    fixture_run(s, 500);
    fixture_edit(s, kind_node, "n1", "spec.taints",
                 "[{'key':'k','value':'v','effect':'NoExecute'}]");
    fixture_run(s, 2000);
    system_lead(s->system, false);
    system_lead(s->system, true);
    fixture_run(s, 2500);
    assert_non_null(fixture_get(s, kind_pod, "lingers"));
    fixture_run(s, 1000);
    assert_null(fixture_get(s, kind_pod, "lingers"));
    fixture_close(s);
}

static void the_rate_of_evictions_is_limited(void **state)
{
    (void)state;
    struct controller_times times = quick;
    times.eviction_burst = 5;
    times.evictions_per_s = 5;
    struct fixture *s = fixture_open(&times);
    fixture_create_node(s, "n1");
    mem_auto char *text = mem_printf(web, "[]");
    fixture_create(s, kind_replicaset, text);
    fixture_edit(s, kind_replicaset, "web", "spec.replicas", "30");
    fixture_run(s, 1000);
    s->dead[0] = "n1"; /* no pod ends, so that they can be counted */
    fixture_edit(s, kind_node, "n1", "spec.taints", "[{'key':'k','effect':'NoExecute'}]");
    fixture_advance(s, 2000);
    assert_in_range(fixture_count_pods(s, "n1", true), 13, 20);
    fixture_advance(s, 4000);
    assert_int_equal(fixture_count_pods(s, "n1", true), 0);
    fixture_close(s);
}

static bool labelled(struct fixture *s, const char *node, const char *key, const char *value)
{
    return mp_is(mp_get(object_labels(fixture_get(s, kind_node, node)), key), value);
}

static void beta_labels_follow_the_stable_ones(void **state)
{
    (void)state;
    struct fixture *s = three_nodes(default_tolerations);
    fixture_edit(s, kind_node, "n1", "metadata.labels",
                 "{'beta.kubernetes.io/arch':'amd64','kubernetes.io/arch':'arm64',"
                 "'kubernetes.io/os':'linux','own':'x'}");
    fixture_edit(s, kind_node, "n2", "metadata.labels", "{'beta.kubernetes.io/os':'other'}");
    fixture_run(s, 500);
    assert_true(labelled(s, "n1", "beta.kubernetes.io/arch", "arm64"));
    assert_true(labelled(s, "n1", "beta.kubernetes.io/os", "linux"));
    assert_int_equal(object_labels(fixture_get(s, kind_node, "n1")).count, 5);
    assert_true(labelled(s, "n2", "beta.kubernetes.io/os", "other"));
    assert_int_equal(object_labels(fixture_get(s, kind_node, "n2")).count, 1);
    uint64_t revision = fixture_get(s, kind_node, "n1")->revision;
    fixture_run(s, 500);
    assert_int_equal(fixture_get(s, kind_node, "n1")->revision, revision);
    fixture_close(s);
}

static void a_toleration_counts_from_when_it_applies_to_the_pod(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&quick);
    fixture_create_node(s, "n1");
    fixture_edit(s, kind_node, "n1", "spec.taints", "[{'key':'old','effect':'NoExecute'}]");
    fixture_create(
        s, kind_pod,
        "{'metadata':{'name':'resident'},'spec':{'nodeName':'n1','tolerations':[{'key':'old',"
        "'operator':'Exists'},{'key':'new','operator':'Exists','effect':'NoExecute','"
        "tolerationSeconds':3}]}}");
    fixture_create(s, kind_pod,
                   "{'metadata':{'name':'patient'},'spec':{'nodeName':'n1','tolerations':[{'"
                   "operator':'Exists',"
                   "'effect':'NoExecute','tolerationSeconds':2305843009213693952}]}}");
    fixture_run(s, 10000);
    fixture_edit(s, kind_node, "n1", "spec.taints",
                 "[{'key':'old','effect':'NoExecute'},{'key':'new','effect':'NoExecute'}]");
    fixture_create(s, kind_pod,
                   "{'metadata':{'name':'newcomer'},'spec':{'nodeName':'n1','tolerations':[{'"
                   "operator':'Exists',"
                   "'effect':'NoExecute','tolerationSeconds':3}]}}");
    fixture_run(s, 2500);
    assert_int_equal(fixture_count_pods(s, NULL, true), 3);
    fixture_run(s, 1000);
    assert_int_equal(fixture_count_pods(s, NULL, true), 1);
    fixture_edit(s, kind_pod, "patient", "spec.tolerations",
                 "[{'operator':'Exists','effect':'NoExecute','tolerationSeconds':1}]");
    fixture_run(s, 1500);
    assert_int_equal(fixture_count_pods(s, NULL, true), 0);
    fixture_close(s);
}

static void only_unfinished_pods_of_a_deleted_node_were_disrupted(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&quick);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_pod, "{'metadata':{'name':'ended','finalizers':['a.b/c']},'spec':{}}");
    fixture_create(s, kind_pod, "{'metadata':{'name':'running','finalizers':['a.b/c']},'spec':{}}");
    fixture_run(s, 500);
    fixture_set_status(s, kind_pod, "ended", "{'phase':'Failed'}");
    fixture_delete(s, kind_node, "n1");
    fixture_advance(s, 3000);
    const struct object *ended = fixture_get(s, kind_pod, "ended"),
                        *running = fixture_get(s, kind_pod, "running");
    assert_true(ended->deleted_s);
    assert_int_equal(status_condition(ended->status, "DisruptionTarget").type, MP_END);
    assert_int_equal(
        mp_i64(mp_get(status_condition(running->status, "DisruptionTarget"), "observedGeneration"),
               0),
        1);
    assert_int_equal(fixture_status(running, "observedGeneration"), 2);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_silent_node_becomes_unknown_and_tainted),
        cmocka_unit_test(a_pause_of_the_leader_does_not_count_as_silence),
        cmocka_unit_test(a_node_that_comes_back_is_ready_again),
        cmocka_unit_test(a_refused_taint_is_tried_again),
        cmocka_unit_test(an_evicted_node_gets_its_pods_replaced),
        cmocka_unit_test(pods_of_a_deleted_node_are_removed),
        cmocka_unit_test(a_new_leader_waits_before_it_evicts),
        cmocka_unit_test(a_new_leader_grants_silent_nodes_a_grace_period),
        cmocka_unit_test(nodes_that_queue_for_a_new_leader_are_not_lost),
        cmocka_unit_test(without_a_ready_node_no_pod_is_evicted),
        cmocka_unit_test(when_all_nodes_are_lost_no_taint_evicts),
        cmocka_unit_test(the_loss_of_the_last_node_ends_evictions),
        cmocka_unit_test(evictions_are_limited_by_zone),
        cmocka_unit_test(a_lease_is_a_heartbeat),
        cmocka_unit_test(the_lease_of_a_node_has_its_first_and_last_heartbeat),
        cmocka_unit_test(a_node_is_not_used_before_it_is_ready),
        cmocka_unit_test(a_cordoned_node_is_tainted_and_keeps_other_taints),
        cmocka_unit_test(a_users_taint_evicts_pods_without_a_toleration),
        cmocka_unit_test(a_new_leader_starts_tolerations_again),
        cmocka_unit_test(the_rate_of_evictions_is_limited),
        cmocka_unit_test(beta_labels_follow_the_stable_ones),
        cmocka_unit_test(a_toleration_counts_from_when_it_applies_to_the_pod),
        cmocka_unit_test(only_unfinished_pods_of_a_deleted_node_were_disrupted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
