/* Which change is named as the cause when an owner adopts or releases a pod. */
#include "actors/statefulset_fixture.h"

/* Notes the causes of controllers' updates of a pod. */
struct watcher {
    struct subscriber subscriber;
    const char *pod;
    uint64_t edited, cause; /* the last change by a client; what caused the last one after it */
};

static void watcher_changed(struct subscriber *subscriber, const struct change *c)
{
    struct watcher *w = container_of(subscriber, struct watcher, subscriber);
    if (!c->before || !c->after || c->before->body == c->after->body) return;
    if (c->after->id->kind != kind_pod || strcmp(object_name(c->after).p, w->pod) != 0) return;
    if (c->txn->cause)
        w->cause = c->txn->cause;
    else
        w->edited = c->revision;
}

static void relabel(struct fixture *s, const char *pod, const char *labels)
{
    assert_int_equal(fixture_edit(s, kind_pod, pod, "metadata.labels", labels).http, 200);
}

/* The set was changed, and lost a pod, before the labels were edited: neither is to blame. */
static void check_relabelled(struct fixture *s, const char *first, const char *second)
{
    struct watcher watcher = {.subscriber.changed = watcher_changed, .pod = second};
    world_subscribe(s->world, &watcher.subscriber);
    relabel(s, first, "{'app':'other'}");
    relabel(s, second, "{'app':'other'}");
    fixture_run(s, 1000);
    assert_int_not_equal(watcher.cause, 0);
    assert_int_equal(watcher.cause, watcher.edited);
    list_remove(&watcher.subscriber.link);
    fixture_close(s);
}

static void a_stateful_set_releases_because_of_the_labels(void **state)
{
    (void)state;
    struct fixture *s = open_with(2, "");
    fixture_run(s, 1000);
    set_image(s, "two");
    fixture_run(s, 1000);
    check_relabelled(s, "web-0", "web-1");
}

static void a_replica_set_releases_because_of_the_labels(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&controller_times_default);
    fixture_create_node(s, "n1");
    fixture_create(s, kind_replicaset,
                   "{'metadata':{'name':'web'},'spec':{'replicas':2,'selector':{'matchLabels':"
                   "{'app':'web'}},'template':{'metadata':{'labels':{'app':'web'}},'spec':"
                   "{'containers':[{'name':'c','image':'busybox'}]}}}}");
    fixture_run(s, 1000);
    struct actor *a = world_first(s->world, kind_pod, NULL);
    mem_auto char *first = mem_strdup(a->name), *second = mem_strdup(world_next(a, NULL)->name);
    check_relabelled(s, first, second);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stateful_set_releases_because_of_the_labels),
        cmocka_unit_test(a_replica_set_releases_because_of_the_labels),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
