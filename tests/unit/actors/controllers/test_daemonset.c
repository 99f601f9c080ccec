/* Daemon sets, with the real scheduler. */
#include "actors/scheduler_fixture.h"

#include "kube/defaults/adjust.h"
#include "kube/defaults/defaults.h"

/* A set; `spec` gets the fields that differ from the defaults, each with a comma after it; `pod`
 * likewise those of the pods' spec. */
static void create_set(struct fixture *s, const char *spec, const char *pod)
{
    mem_auto char *text = mem_printf(
        "{'metadata':{'name':'log'},'spec':{%s'selector':{'matchLabels':{'app':'log'}},'template':"
        "{'metadata':{'labels':{'app':'log'}},'spec':{%s'containers':[{'name':'c','image':'one'}]}}"
        "}}",
        spec, pod);
    buf_auto struct buf given = BUF_INIT, whole = BUF_INIT, adjusted = BUF_INIT;
    struct object_parts parts = {0};
    struct error err = {0};
    fixture_json(text, &given);
    defaults_apply(kind_daemonset, mp_read(given.data, given.len), &whole);
    assert_true(
        adjust_write(kind_daemonset, mp_read(whole.data, whole.len), (struct mp){0}, &adjusted));
    assert_int_equal(
        object_split(kind_daemonset, mp_read(adjusted.data, adjusted.len), &parts, &err), 0);
    struct command *c = fixture_command_on(COMMAND_CREATE, kind_daemonset, "log");
    c->body = parts.body;
    c->status = parts.status;
    assert_int_equal(fixture_send(s, c).http, 201);
}

static void create_nodes(struct sched_fixture *p, unsigned from, unsigned count)
{
    for (unsigned i = from; i < from + count; i++) {
        mem_auto char *name = mem_printf("n%u", i);
        sched_create_node(p, name, "'cpu':'4','pods':'10'", NULL, NULL);
    }
}

/* Lets the agents of all nodes do their work. */
static void run(struct sched_fixture *p, uint64_t ms)
{
    struct fixture *s = p->fixture;
    for (uint64_t i = 0; i < ms; i += 50) {
        for (struct actor *a = world_first(s->world, kind_pod, NULL), *next; a; a = next) {
            next = world_next(a, NULL);
            bool dead = !a->object->node || fixture_is_dead(s, a->object->node);
            if (!a->persisting && !dead) fixture_run_pod(s, a->object, a->object->node);
        }
        for (struct actor *a = world_first(s->world, kind_node, NULL); a; a = world_next(a, NULL))
            if (!fixture_is_dead(s, a->name))
                controllers_node_heartbeat(s->controllers, istr_get(actor_name(a)), s->now_ms);
        fixture_advance(s, 50);
    }
}

/* As the API does, this also counts the changes of the template. */
static void edit(struct sched_fixture *p, const char *path, const char *value)
{
    buf_auto struct buf v = BUF_INIT, next = BUF_INIT, adjusted = BUF_INIT;
    struct mp old = doc_root(fixture_get(p->fixture, kind_daemonset, "log")->body);
    fixture_json(value, &v);
    edit_put(&next, old, path, buf_str(&v));
    assert_true(adjust_write(kind_daemonset, mp_read(next.data, next.len), old, &adjusted));
    struct command *c = fixture_command_on(COMMAND_UPDATE, kind_daemonset, "log");
    c->body = doc_from_buf(&adjusted);
    assert_int_equal(fixture_send(p->fixture, c).http, 200);
}

static void set_image(struct sched_fixture *p, const char *image)
{
    mem_auto char *containers = mem_printf("[{'name':'c','image':'%s'}]", image);
    edit(p, "spec.template.spec.containers", containers);
}

static int order_texts(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* "n0:one n1:two-": nodes and images; a dash marks pods that are being deleted. */
static void assert_pods(struct sched_fixture *p, const char *wanted)
{
    char *lines[64];
    size_t n = 0;
    buf_auto struct buf b = BUF_INIT;
    buf_puts(&b, "");
    for (struct actor *a = world_first(p->fixture->world, kind_pod, NULL); a;
         a = world_next(a, NULL)) {
        struct mp container = mp_at(doc_path(a->object->body, "spec.containers"), 0);
        struct str image = mp_str(mp_get(container, "image"));
        lines[n++] = mem_printf("%s:%.*s%s", a->object->node ? a->object->node : "?", (int)image.n,
                                image.p, a->object->deleted_s ? "-" : "");
    }
    qsort(lines, n, sizeof lines[0], order_texts);
    for (size_t i = 0; i < n; i++) {
        buf_printf(&b, "%s%s", i ? " " : "", lines[i]);
        mem_free(lines[i]);
    }
    assert_string_equal(b.data, wanted);
}

static int64_t count_of(struct sched_fixture *p, const char *field)
{
    return fixture_status(fixture_get(p->fixture, kind_daemonset, "log"), field);
}

static struct object *pod_on(struct sched_fixture *p, const char *node)
{
    for (struct actor *a = world_first(p->fixture->world, kind_pod, NULL); a;
         a = world_next(a, NULL))
        if (a->object->node && strcmp(a->object->node, node) == 0) return a->object;
    fail_msg("no pod on %s", node);
    return NULL;
}

/* --- nodes --- */

static void each_node_that_fits_gets_a_pod(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    create_nodes(&p, 0, 2);
    sched_create_node(&p, "disk", "'cpu':'4','pods':'10'", "'labels':{'disk':'ssd'}", NULL);
    sched_create_node(&p, "tainted", "'cpu':'4','pods':'10'", NULL,
                      "'taints':[{'key':'k','effect':'NoSchedule'}]");
    create_set(p.fixture, "", "");
    run(&p, 500);
    assert_pods(&p, "disk:one n0:one n1:one");
    assert_int_equal(count_of(&p, "desiredNumberScheduled"), 3);
    assert_int_equal(count_of(&p, "currentNumberScheduled"), 3);
    assert_int_equal(count_of(&p, "numberReady"), 3);
    assert_int_equal(count_of(&p, "numberAvailable"), 3);
    assert_int_equal(count_of(&p, "updatedNumberScheduled"), 3);
    edit(&p, "spec.template.spec.nodeSelector", "{'disk':'ssd'}");
    run(&p, 500);
    assert_pods(&p, "disk:one");
    edit(&p, "spec.template.spec.nodeSelector", "{}");
    edit(&p, "spec.template.spec.tolerations", "[{'key':'k','operator':'Exists'}]");
    run(&p, 1000);
    assert_pods(&p, "disk:one n0:one n1:one tainted:one");
    sched_close(&p);
}

static void nodes_come_and_go(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    create_set(p.fixture, "", "'nodeSelector':{'role':'a'},");
    create_nodes(&p, 0, 2);
    run(&p, 300);
    assert_pods(&p, "");
    fixture_edit(p.fixture, kind_node, "n0", "metadata.labels", "{'role':'a'}");
    sched_create_node(&p, "new", "'cpu':'4','pods':'10'", "'labels':{'role':'a'}", NULL);
    run(&p, 300);
    assert_pods(&p, "n0:one new:one");
    fixture_edit(p.fixture, kind_node, "n0", "metadata.labels", "{'role':'b'}");
    run(&p, 300);
    assert_pods(&p, "new:one");
    assert_int_equal(fixture_delete(p.fixture, kind_node, "new").http, 200);
    p.fixture->dead[0] = "new";
    run(&p, 300);
    assert_int_equal(count_of(&p, "desiredNumberScheduled"), 0);
    sched_create_node(&p, "full", "'cpu':'4','pods':'0'", "'labels':{'role':'a'}", NULL);
    run(&p, 300);
    assert_int_equal(count_of(&p, "desiredNumberScheduled"), 1);
    assert_int_equal(count_of(&p, "currentNumberScheduled"), 1);
    /* No node can ever take this pod. */
    assert_int_equal(fixture_delete(p.fixture, kind_node, "full").http, 200);
    run(&p, 300);
    assert_pods(&p, "new:one");
    sched_close(&p);
}

struct watcher {
    struct subscriber subscriber;
    uint64_t node, cause; /* the last new node; what caused the last new pod */
};

static void watcher_changed(struct subscriber *s, const struct change *c)
{
    struct watcher *w = container_of(s, struct watcher, subscriber);
    if (!c->before && c->after->id->kind == kind_node) w->node = c->revision;
    if (!c->before && c->after->id->kind == kind_pod) w->cause = c->txn->cause;
}

static void a_pod_leads_back_to_the_request_or_the_node(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    struct watcher watcher = {.subscriber.changed = watcher_changed};
    world_subscribe(p.fixture->world, &watcher.subscriber);
    create_nodes(&p, 0, 1);
    create_set(p.fixture, "", "");
    run(&p, 300);
    assert_int_equal(watcher.cause,
                     fixture_get(p.fixture, kind_daemonset, "log")->id->created_revision);
    create_nodes(&p, 1, 1);
    run(&p, 300);
    assert_int_equal(watcher.cause, watcher.node);
    list_remove(&watcher.subscriber.link);
    sched_close(&p);
}

static void pods_stay_on_a_node_with_problems(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    create_nodes(&p, 0, 2);
    create_set(p.fixture, "", "");
    run(&p, 300);
    p.fixture->dead[0] = "n0";
    for (unsigned i = 0; i < 60; i++) { /* longer than the node's grace, and than other pods may
                                           stay */
        fixture_advance(p.fixture, 9000);
        run(&p, 50);
    }
    assert_true(doc_path(fixture_get(p.fixture, kind_node, "n0")->body, "spec.taints").count > 0);
    assert_pods(&p, "n0:one n1:one");
    assert_int_equal(count_of(&p, "desiredNumberScheduled"), 1);
    assert_int_equal(count_of(&p, "numberMisscheduled"), 1);
    fixture_edit(p.fixture, kind_node, "n1", "spec.taints", "[{'key':'k','effect':'NoExecute'}]");
    run(&p, 300);
    assert_pods(&p, "n0:one");
    sched_close(&p);
}

/* --- rollouts --- */

static void an_update_replaces_one_pod_after_the_other(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    create_nodes(&p, 0, 3);
    create_set(p.fixture, "", "");
    run(&p, 300);
    set_image(&p, "two");
    fixture_advance(p.fixture, 200);
    assert_pods(&p, "n0:one- n1:one n2:one");
    assert_int_equal(count_of(&p, "observedGeneration"), 2);
    assert_int_equal(count_of(&p, "updatedNumberScheduled"), 0);
    for (unsigned i = 0; i < 40; i++) {
        run(&p, 50);
        assert_in_range(count_of(&p, "numberAvailable"), 2, 3);
    }
    assert_pods(&p, "n0:two n1:two n2:two");
    assert_int_equal(count_of(&p, "updatedNumberScheduled"), 3);
    set_image(&p, "three");
    fixture_advance(p.fixture, 100);
    set_image(&p, "two"); /* only the pod that is gone already is replaced */
    run(&p, 1000);
    assert_pods(&p, "n0:two n1:two n2:two");
    assert_int_equal(world_count(p.fixture->world, kind_controllerrevision), 3);
    sched_close(&p);
}

static void several_pods_may_be_unavailable(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    create_nodes(&p, 0, 5);
    create_set(p.fixture,
               "'updateStrategy':{'type':'RollingUpdate','rollingUpdate':"
               "{'maxUnavailable':'50%'}},",
               "");
    run(&p, 300);
    set_image(&p, "two");
    fixture_advance(p.fixture, 200);
    assert_pods(&p, "n0:one- n1:one- n2:one- n3:one n4:one");
    run(&p, 1000);
    assert_pods(&p, "n0:two n1:two n2:two n3:two n4:two");
    sched_close(&p);
}

static void with_a_surge_the_new_pod_comes_first(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    create_nodes(&p, 0, 3);
    create_set(p.fixture,
               "'updateStrategy':{'type':'RollingUpdate','rollingUpdate':"
               "{'maxUnavailable':0,'maxSurge':1}},",
               "");
    run(&p, 300);
    set_image(&p, "two");
    fixture_advance(p.fixture, 200);
    assert_pods(&p, "n0:one n0:two n1:one n2:one");
    for (unsigned i = 0; i < 40; i++) {
        run(&p, 50);
        assert_int_equal(count_of(&p, "numberAvailable"), 3);
        assert_in_range(fixture_count_pods(p.fixture, NULL, true), 3, 4);
    }
    assert_pods(&p, "n0:two n1:two n2:two");
    sched_close(&p);
}

static void on_delete_only_deleted_pods_are_updated(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    create_nodes(&p, 0, 2);
    create_set(p.fixture, "'updateStrategy':{'type':'OnDelete'},", "");
    run(&p, 300);
    set_image(&p, "two");
    run(&p, 500);
    assert_pods(&p, "n0:one n1:one");
    assert_int_equal(fixture_delete(p.fixture, kind_pod, pod_on(&p, "n1")->id->name).http, 200);
    run(&p, 500);
    assert_pods(&p, "n0:one n1:two");
    assert_int_equal(count_of(&p, "updatedNumberScheduled"), 1);
    sched_close(&p);
}

static void a_pod_counts_after_min_ready_seconds(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    create_nodes(&p, 0, 2);
    p.fixture->wall_ms = 1700000000000; /* when the fixture's pods say that they became ready */
    create_set(p.fixture, "'minReadySeconds':3,", "");
    run(&p, 2000);
    assert_int_equal(count_of(&p, "numberReady"), 2);
    assert_int_equal(count_of(&p, "numberAvailable"), 0);
    run(&p, 3000);
    assert_int_equal(count_of(&p, "numberAvailable"), 2);
    sched_close(&p);
}

/* --- faults --- */

static void failed_pods_are_replaced_more_and_more_slowly(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    create_nodes(&p, 0, 1);
    create_set(p.fixture, "", "");
    run(&p, 300);
    unsigned replaced = 0;
    for (unsigned i = 0; i < 400; i++) { /* 20 seconds */
        struct object *pod = world_first(p.fixture->world, kind_pod, NULL)
                                 ? world_first(p.fixture->world, kind_pod, NULL)->object
                                 : NULL;
        if (pod && pod->node && fixture_pod_active(pod)) {
            fixture_set_status(p.fixture, kind_pod, pod->id->name, "{'phase':'Failed'}");
            replaced++;
        }
        fixture_advance(p.fixture, 50);
    }
    assert_in_range(replaced, 5, 7); /* after 0, 1, 3, 7 and 15 seconds */
    sched_close(&p);
}

static void refused_pods_are_tried_again(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    create_nodes(&p, 0, 30);
    fixture_create(p.fixture, kind_quota,
                   "{'metadata':{'name':'few'},'spec':{'hard':{'pods':'2'}},'status':{'hard':"
                   "{'pods':'2'},'used':{'pods':'0'}}}");
    create_set(p.fixture, "", "");
    run(&p, 3000);
    assert_int_equal(fixture_count_pods(p.fixture, NULL, true), 2);
    assert_in_range(world_count(p.fixture->world, kind_event), 4, 20);
    assert_int_equal(fixture_delete(p.fixture, kind_quota, "few").http, 200);
    run(&p, 10000);
    assert_int_equal(fixture_count_pods(p.fixture, NULL, true), 30);
    sched_close(&p);
}

static void a_new_leader_continues_a_rollout(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    create_nodes(&p, 0, 3);
    create_set(p.fixture, "", "");
    run(&p, 300);
    set_image(&p, "two");
    for (unsigned i = 0; i < 40; i++) {
        run(&p, 50);
        system_lead(p.fixture->system, false);
        fixture_advance(p.fixture, 20);
        system_lead(p.fixture->system, true);
        assert_in_range(fixture_count_pods(p.fixture, NULL, true), 2, 3);
    }
    run(&p, 500);
    assert_pods(&p, "n0:two n1:two n2:two");
    assert_int_equal(world_count(p.fixture->world, kind_controllerrevision), 2);
    sched_close(&p);
}

/* --- speed --- */

struct counter {
    struct subscriber subscriber;
    unsigned statuses;
};

static void counter_changed(struct subscriber *s, const struct change *c)
{
    if (c->after && c->after->id->kind == kind_daemonset)
        container_of(s, struct counter, subscriber)->statuses++;
}

/* A heartbeat changes only the times in a node's status. */
static void heartbeats_cost_nothing(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    create_nodes(&p, 0, 200);
    create_set(p.fixture, "", "");
    run(&p, 500);
    assert_int_equal(count_of(&p, "numberReady"), 200);
    uint64_t entries = p.fixture->entries, work = p.scheduler->placer.work;
    struct counter counter = {.subscriber.changed = counter_changed};
    world_subscribe(p.fixture->world, &counter.subscriber);
    for (unsigned i = 0; i < 200; i++) {
        mem_auto char *name = mem_printf("n%u", i);
        fixture_set_status(p.fixture, kind_node, name,
                           "{'conditions':[{'type':'Ready','status':'True','lastHeartbeatTime':"
                           "'2023-11-14T22:13:20Z'}],'allocatable':{'cpu':'4','pods':'10'}}");
    }
    fixture_advance(p.fixture, 100);
    assert_int_equal(p.fixture->entries - entries, 200);
    assert_int_equal(counter.statuses, 0);
    assert_int_equal(p.scheduler->placer.work, work);
    list_remove(&counter.subscriber.link);
    sched_close(&p);
}

/* No scheduler has this name, so only nodeName can place the pods. */
static void surge_pods_keep_the_node_name_of_the_template(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    create_nodes(&p, 0, 2);
    create_set(p.fixture,
               "'updateStrategy':{'type':'RollingUpdate','rollingUpdate':"
               "{'maxUnavailable':0,'maxSurge':1}},",
               "'nodeName':'n1','schedulerName':'absent',");
    run(&p, 300);
    set_image(&p, "two");
    run(&p, 2000);
    assert_pods(&p, "n1:two");
    sched_close(&p);
}

static void an_ended_pod_that_a_finalizer_keeps_is_replaced(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    struct fixture *s = p.fixture;
    create_nodes(&p, 0, 1);
    create_set(s, "", "");
    run(&p, 500);
    mem_auto char *name = mem_strdup(world_first(s->world, kind_pod, NULL)->name);
    fixture_edit(s, kind_pod, name, "metadata.finalizers", "['a.b/c']");
    fixture_set_status(s, kind_pod, name, "{'phase':'Succeeded'}");
    run(&p, 500);
    assert_true(fixture_get(s, kind_pod, name)->deleted_s);
    assert_int_equal(fixture_count_pods(s, "n0", true), 1);
    sched_close(&p);
}

static void a_corrected_template_ends_the_backoff(void **state)
{
    (void)state;
    struct sched_fixture p = sched_open();
    struct fixture *s = p.fixture;
    create_nodes(&p, 0, 1);
    create_set(s, "", "");
    for (unsigned i = 0; i < 5; i++) {
        while (!fixture_count_pods(s, "n0", true)) run(&p, 100);
        fixture_set_status(s, kind_pod, world_first(s->world, kind_pod, NULL)->name,
                           "{'phase':'Failed'}");
    }
    run(&p, 1000);
    assert_int_equal(fixture_count_pods(s, "n0", true), 0);
    edit(&p, "spec.template.spec.containers", "[{'name':'c','image':'two'}]");
    run(&p, 1000);
    assert_int_equal(fixture_count_pods(s, "n0", true), 1);
    sched_close(&p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_node_that_fits_gets_a_pod),
        cmocka_unit_test(nodes_come_and_go),
        cmocka_unit_test(a_pod_leads_back_to_the_request_or_the_node),
        cmocka_unit_test(pods_stay_on_a_node_with_problems),
        cmocka_unit_test(an_update_replaces_one_pod_after_the_other),
        cmocka_unit_test(several_pods_may_be_unavailable),
        cmocka_unit_test(with_a_surge_the_new_pod_comes_first),
        cmocka_unit_test(on_delete_only_deleted_pods_are_updated),
        cmocka_unit_test(a_pod_counts_after_min_ready_seconds),
        cmocka_unit_test(failed_pods_are_replaced_more_and_more_slowly),
        cmocka_unit_test(refused_pods_are_tried_again),
        cmocka_unit_test(a_new_leader_continues_a_rollout),
        cmocka_unit_test(heartbeats_cost_nothing),
        cmocka_unit_test(surge_pods_keep_the_node_name_of_the_template),
        cmocka_unit_test(an_ended_pod_that_a_finalizer_keeps_is_replaced),
        cmocka_unit_test(a_corrected_template_ends_the_backoff),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
