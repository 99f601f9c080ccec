/* The StatefulSet controller runs pods that have stable names, hostnames and volumes. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/work_batch.h"
#include "actors/controllers/statefulset/statefulset_internal.h"

static struct stateful_sets *sets_of(struct reconciler *r)
{
    return container_of(r, struct stateful_sets, reconciler);
}

/* --- reconciling --- */

/* Repairs the labels and PersistentVolumeClaims of the existing pods. Returns false if it had to send a command or to
 * yield. */
static bool keep_identities(struct stateful_set *s)
{
    struct pod_table *pods = &s->index->pods;
    struct work_batch batch = {.item = s->item};
    for (struct stateful_pod *pod = NULL; (pod = pod_table_next(pods, STATEFUL_UNCHECKED, pod));) {
        unsigned sent = s->sent;
        stateful_pod_restore(s, pod);
        stateful_claims_own(s, pod);
        if (pod->idle && !pod->deleting) stateful_claims_prepare(s, pod->row.key);
        /* A repair can fail, so the pod is checked until it needs none. */
        pod_table_set_group(pods, &pod->row, STATEFUL_UNCHECKED, s->sent != sent);
        if (work_batch_yields(&batch)) return false;
    }
    return !work_item_has_sent(s->item);
}

static void carry_out(struct stateful_set *s)
{
    struct stateful_plan plan;
    struct work_batch deletions = {.item = s->item};
    stateful_plan_make(&s->view, &plan);
    for (unsigned i = 0; i < plan.count; i++) {
        const struct stateful_step *step = &plan.steps[i];
        if (step->doomed) {
            stateful_send(
                s, command_on(COMMAND_DELETE, step->doomed, s->item->queue->user, s->item->cause));
            if (work_batch_yields(&deletions)) return;
        } else if (!number_set_has(&s->index->blocked, step->ordinal)) {
            unsigned sent = s->sent;
            stateful_pod_create(s, step->ordinal);
            number_set_put(&s->index->blocked, step->ordinal, s->sent == sent);
            /* Each new pod is defaulted and validated, which is too expensive for a whole batch. */
            if (work_item_yields(s->item)) return;
        }
    }
}

static void write_status(struct stateful_set *s)
{
    struct doc *status = stateful_status(s);
    if (status_same(s->object->status, status)) {
        doc_unref(status);
        return;
    }
    struct command *c =
        command_on_version(COMMAND_STATUS, s->object, s->item->queue->user, s->item->cause);
    c->status = status;
    work_item_send(s->item, c);
}

static void statefulset_reconcile(struct reconciler *r, struct work_item *item)
{
    struct stateful_sets *c = sets_of(r);
    const struct object *o = world_get(r->world, kind_statefulset, item->ns, work_item_name(item));
    /* The ControllerRevisions of a set that is being deleted are deleted with it, and must not be recreated. */
    if (!o || o->deleted_s) return;
    item->cause = dependents_cause(&c->pods, o);
    if (dependents_claim(&c->pods, item, o) + dependents_claim(&c->revisions, item, o)) return;
    struct stateful_set s = {
        .controller = c, .item = item, .object = o, .index = stateful_index_of(c, o)};
    if (!revisions_read(&s.index->revisions, &c->revisions, item, o) || !stateful_read(&s)) return;
    /* The plan waits for the repairs, because a claim that is to be deleted with its pod must be owned by that pod
     * before the pod is deleted. */
    if (keep_identities(&s)) carry_out(&s);
    write_status(&s);
    revisions_trim(&s.index->revisions, item, o, s.current);
    if (s.wait_s) work_item_requeue_at(item, r->queue.now_ms + (uint64_t)s.wait_s * 1000);
}

/* --- Events --- */

static void report_claim(struct stateful_sets *c, const struct object *set,
                         const struct command *command, const struct result *result)
{
    const char *ordinal = strrchr(command->name, '-');
    if (result->http < 400)
        recorder_event(c->recorder, set, "Normal", "SuccessfulCreate",
                       "Create Claim %s Pod %s%s in StatefulSet %s success", command->name,
                       set->id->name, ordinal, set->id->name);
    else
        recorder_event(c->recorder, set, "Warning", "FailedCreate",
                       "Create Claim %s for Pod %s%s in StatefulSet %s failed error: %s",
                       command->name, set->id->name, ordinal, set->id->name, result->message);
}

static void report_pod(struct stateful_sets *c, const struct object *set,
                       const struct command *command, const struct result *result)
{
    bool creates = command->op == COMMAND_CREATE;
    const char *verb = creates ? "Create" : "Delete";
    if (result->http < 400)
        recorder_event(
            c->recorder, set, "Normal", creates ? "SuccessfulCreate" : "SuccessfulDelete",
            "%s Pod %s in StatefulSet %s successful", verb, command->name, set->id->name);
    else
        recorder_event(c->recorder, set, "Warning", creates ? "FailedCreate" : "FailedDelete",
                       "%s Pod %s in StatefulSet %s failed error: %s", verb, command->name,
                       set->id->name, result->message);
}

static void statefulset_answered(struct reconciler *r, struct work_item *item,
                                 const struct command *command, const struct result *result)
{
    const struct object *set =
        world_get(r->world, kind_statefulset, item->ns, work_item_name(item));
    bool creates = command->op == COMMAND_CREATE, deletes = command->op == COMMAND_DELETE;
    bool ends = str_is(str_of(result->cause.reason), "NamespaceTerminating");
    if (!set || ends || result->http == 409 || (deletes && result->http == 404)) return;
    if (command->kind == kind_pvc && creates)
        report_claim(sets_of(r), set, command, result);
    else if (command->kind == kind_pod && (creates || deletes))
        report_pod(sets_of(r), set, command, result);
}

/* --- the reconciler --- */

static void statefulset_changed(struct reconciler *r, const struct change *change)
{
    struct stateful_sets *c = sets_of(r);
    const struct kind *kind = change_object(change)->id->kind;
    dependents_changed(&c->pods, change);
    dependents_changed(&c->revisions, change);
    if (kind == kind_statefulset) stateful_set_changed(c, change);
    if (kind == kind_pvc || (kind == kind_pod && !change->after)) stateful_name_changed(c, change);
}

static void statefulset_restored(struct reconciler *r)
{
    stateful_indexes_clear(sets_of(r));
    dependents_restored(&sets_of(r)->pods);
    dependents_restored(&sets_of(r)->revisions);
}

static void statefulset_add_all(struct reconciler *r)
{
    work_queue_add_all(&r->queue, kind_statefulset);
}

static bool has_ordinal(const struct object *set, const struct object *pod)
{
    return stateful_ordinal(set, pod) >= 0;
}

static void statefulset_init(struct reconciler *r, const struct controller_times *times)
{
    struct stateful_sets *c = sets_of(r);
    (void)times;
    dependents_init(&c->pods, r, kind_statefulset, kind_pod);
    dependents_init(&c->revisions, r, kind_statefulset, kind_controllerrevision);
    c->pods.accepts = has_ordinal;
    c->pods.moved = stateful_pod_moved;
    c->revisions.moved = stateful_revision_moved;
    c->recorder = recorder_new(r->system, "statefulset-controller", r->queue.user);
}

static void statefulset_free(struct reconciler *r)
{
    struct stateful_sets *c = sets_of(r);
    dependents_free(&c->pods);
    dependents_free(&c->revisions);
    stateful_indexes_clear(c);
    recorder_free(c->recorder);
}

static const struct reconciler_type statefulset_type = {
    .name = "statefulset",
    .user = "system:serviceaccount:kube-system:statefulset-controller",
    .size = sizeof(struct stateful_sets),
    .takes = "statefulsets.apps controllerrevisions.apps pods",
    .respects_budget = true,
    .init = statefulset_init,
    .free = statefulset_free,
    .changed = statefulset_changed,
    .restored = statefulset_restored,
    .add_all = statefulset_add_all,
    .reconcile = statefulset_reconcile,
    .answered = statefulset_answered};
const struct controller statefulset_controller = {.name = "statefulset",
                                                  .reconciler = &statefulset_type};
