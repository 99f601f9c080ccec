/* The requests with which a replay creates and deletes its objects. */
#include "bench/replay/replay_run.h"

#include "base/clock.h"
#include "base/mem.h"
#include "bench/run/leftovers.h"
#include "bench/run/stand_ins.h"

static void replay_prerequisite_next(struct api_task *t)
{
    const struct arrival_prerequisite *p =
        ((const struct arrival_prerequisite *const *)t->job->subject)[t->index];
    if (t->stage == 0)
        api_request(t, "POST", 0, FIELD_VALUE(NULL, p->object), "%s",
                    p->is_namespace ? "/api/v1/namespaces"
                                    : "/apis/scheduling.k8s.io/v1/priorityclasses");
    else if (t->stage == 1 && p->is_namespace)
        stand_in_create_account(t, p->name);
}

int replay_create_prerequisites(struct replay_run *r)
{
    const struct map *all = &r->arrivals->prerequisites;
    mem_auto void **list = mem_alloc((all->count + 1) * sizeof *list);
    struct api_job job = {
        .next = replay_prerequisite_next, .subject = list, .parallel = r->replay->connections};
    for (size_t i = 0; (list[job.count] = map_next(all, &i));) job.count++;
    return api_job_run(&r->api, &job);
}

/* Collects the pairs of a merge patch that turns the map at `path` in `before` into the one in `after`. */
static void replay_patch_map(const struct buf *before, const struct buf *after, const char *path,
                             struct record_list *out)
{
    struct mp wanted = mp_path(mp_read_buf(after), path);
    mp_each(it, mp_path(mp_read_buf(before), path))
        if (mp_get_str(wanted, it.key).type == MP_END)
            record_list_add_pair(out, it.key, FIELD_NULL(NULL));
    mp_each(it, wanted) record_list_add_pair(out, it.key, FIELD_VALUE(NULL, it.value));
}

/* Writes a node's status, by creating the node or with a patch, and then its labels and spec. A new node needs the
 * second step only to remove the taint that it gets from admission. */
static void replay_write_node(struct api_task *t, struct replay_run *r,
                              const struct arrival_event *e)
{
    struct replayed_node *node = &r->nodes[e->index];
    buf_auto struct buf before = BUF_INIT, after = BUF_INIT;
    record_list_auto struct record_list changes = {0};
    if (t->stage > 1 || (t->stage && !node->state && !stand_in_sees_unready_node(t))) {
        node->state = e->state;
        pacer_node_written(r->pacer, e->index);
        return;
    }
    if (node->state) arrival_put_node(&r->arrivals->nodes[e->index], node->state, &before);
    arrival_put_node(&r->arrivals->nodes[e->index], e->state, &after);
    replay_patch_map(&before, &after, t->stage ? "metadata.labels" : "status.allocatable",
                     &changes);
    if (t->stage)
        api_request(t, "PATCH", 0,
                    RECORD(FIELD_MAP("metadata", FIELD_MAP("labels", FIELD_PAIRS(&changes))),
                           FIELD_COPY("spec", mp_read_buf(&after))),
                    "/api/v1/nodes/%s", node->name);
    else if (node->state)
        api_request(t, "PATCH", 0,
                    RECORD(FIELD_MAP("status", FIELD_MAP("capacity", FIELD_PAIRS(&changes)),
                                     FIELD_MAP("allocatable", FIELD_PAIRS(&changes)))),
                    "/api/v1/nodes/%s/status", node->name);
    else
        api_request(t, "POST", 0, FIELD_VALUE(NULL, &after), "/api/v1/nodes");
}

static void replay_create_pod(struct api_task *t, struct replay_run *r, uint32_t index)
{
    const struct arrival_pod *pod = &r->arrivals->pods[index];
    if (t->stage) {
        mem_auto char *why =
            t->status / 100 == 4 && !(t->status == 409 && t->retries) ? api_rejection(t) : NULL;
        if (why)
            api_fail(&r->api, E_INVALID, "the cluster rejected the pod %s: %s", pod->name, why);
        return;
    }
    buf_auto struct buf object = BUF_INIT;
    r->pods[index].restarts += r->pods[index].sent_us != 0;
    r->pods[index].is_terminating = false;
    arrival_put_pod(r->arrivals, index, r->pods[index].restarts, r->cluster->choice->scheduler.name,
                    &object);
    r->pods[index].sent_us = clock_now_us();
    if (pod->given_node == ARRIVAL_NO_NODE) bench_recorder_created(r->recorder);
    api_request(t, "POST", TOLERATE_REJECTION, FIELD_VALUE(NULL, &object),
                "/api/v1/namespaces/%s/pods", pod->template->ns);
}

/* Without a grace period, the pod is removed although no kubelet confirms that it has stopped. */
char *replay_deletion_path(const struct replay_run *r, uint32_t pod)
{
    char name[ARRIVAL_NAME_SIZE];
    arrival_pod_name(pod, r->pods[pod].restarts, name);
    return mem_printf("/api/v1/namespaces/%s/pods/%s?gracePeriodSeconds=0",
                      r->arrivals->pods[pod].template->ns, name);
}

static void replay_delete_pod(struct api_task *t, struct replay_run *r, uint32_t index)
{
    mem_auto char *path = replay_deletion_path(r, index);
    if (t->stage)
        pacer_gone(r->pacer, index);
    else
        api_request(t, "DELETE", TOLERATE_MISSING, FIELD_NONE, "%s", path);
}

void replay_removal_next(struct api_task *t)
{
    struct replay_run *r = t->job->owner;
    r->progress_us = clock_now_us();
    if (!t->stage)
        api_request(t, "DELETE", TOLERATE_MISSING, FIELD_NONE, "%s", r->terminating[t->index]);
}

void replay_event_next(struct api_task *t)
{
    struct replay_run *r = t->job->owner;
    if (!t->stage) t->data = (void *)pacer_peek(r->pacer);
    const struct arrival_event *e = t->data;
    r->progress_us = clock_now_us();
    if (!t->stage && !pacer_take(r->pacer)) return;
    if (e->type == ARRIVAL_NODE)
        replay_write_node(t, r, e);
    else if (e->type == ARRIVAL_CREATE)
        replay_create_pod(t, r, e->index);
    else
        replay_delete_pod(t, r, e->index);
}

/* Renews the Leases of the nodes in turn, so that the node lifecycle controller considers them healthy. */
void replay_heartbeat_next(struct api_task *t)
{
    const struct replay_run *r = t->job->owner;
    const struct replayed_node *node = &r->nodes[t->index % r->arrivals->node_count];
    if (!node->state || t->stage > 1 || (t->stage && t->status != 404)) return;
    buf_auto struct buf lease = BUF_INIT;
    stand_in_put_lease(node->name, &lease);
    api_request(t, t->stage ? "POST" : "PATCH", TOLERATE_MISSING | TOLERATE_CONFLICT,
                RECORD(FIELD_MAP("metadata", FIELD_TEXT("name", node->name),
                                 FIELD_MAP("labels", FIELD_TEXT(ARRIVAL_LABEL, "true"))),
                       FIELD_ITEMS_OF(&lease)),
                NODE_LEASES "%s%s", t->stage ? "" : "/", t->stage ? "" : node->name);
}

int replay_cleanup(struct api_client *api, unsigned connections, bool await_namespaces)
{
    static const char *const collections[] = {"/api/v1/pods", "/api/v1/nodes", NODE_LEASES,
                                              "/apis/scheduling.k8s.io/v1/priorityclasses",
                                              "/api/v1/namespaces"};
    int rc = 0;
    for (size_t i = 0; !rc && i < COUNT_OF(collections); i++)
        rc = leftovers_remove(api, collections[i], ARRIVAL_LABEL, connections, await_namespaces);
    return rc;
}
