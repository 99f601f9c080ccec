#include "actors/objects/fold/fold.h"

#include "actors/objects/fold/fold_job.h"
#include "base/mem.h"
#include "proto/object/condition.h"
#include "proto/object/edit.h"

#include <assert.h>

static void replace_doc(struct doc **slot, struct doc *with)
{
    doc_unref(*slot);
    *slot = with;
}

/* After an erasure, the version can no longer be computed by folding. The event then carries what is left of the body
 * and status. */
static void fold_made(struct object *o, const struct event *e)
{
    if (e->made_body) replace_doc(&o->body, doc_ref(e->made_body));
    if (e->made_status) status_replace(&o->status, doc_ref(e->made_status));
}

struct object *fold_created(struct ident *id, const struct event *e)
{
    id->created_s = e->created_s;
    id->uid = e->uid;
    struct object *o = object_new(id, e->body ? doc_ref(e->body) : doc_empty(), doc_ref(e->status));
    o->generation = e->source.version ? e->source.generation : e->kind->has_generation;
    o->source_version = e->source.version;
    if (e->node.n) o->node = istr_get(e->node);
    if (e->kind == kind_job && e->embeds_uid) fold_job_uid(o, e->embeds_prefixed);
    fold_made(o, e);
    return o;
}

static void fold_deleting(struct object *o, const struct event *e)
{
    if (!o->deleted_s && o->generation) o->generation++;
    o->deleted_s = e->deleted_s;
    o->grace_s = e->grace_s;
    if (e->body) replace_doc(&o->body, doc_ref(e->body));
}

static void set_condition(struct object *o, const char *type, struct str value, struct str reason,
                          struct str message, int64_t time_ms)
{
    struct doc *before = status_whole(o->status);
    status_replace(&o->status, status_with_condition(before, type, value, reason, message,
                                                     time_ms / 1000, NULL));
    doc_unref(before);
}

static void set_status_field(struct object *o, const char *field, struct str value)
{
    struct doc *before = status_whole(o->status);
    status_replace(&o->status, edit_doc(before, field, value));
    doc_unref(before);
}

static void fold_condition(struct object *o, const struct event *e, int64_t time_ms)
{
    mem_auto char *type =
        mem_strndup(e->condition.type.p ? e->condition.type.p : "", e->condition.type.n);
    set_condition(o, type, e->condition.status, e->condition.reason, e->condition.message, time_ms);
}

static void fold_any(struct object *o, const struct event *e, int64_t time_ms)
{
    switch (e->type) {
    case EVENT_UPDATED:
        if (e->body) replace_doc(&o->body, doc_ref(e->body));
        if (e->bumps_generation) o->generation++;
        break;
    case EVENT_STATUS:
    case EVENT_REPLICAS_OBSERVED:
        status_replace(&o->status, doc_ref(e->status));
        if (e->body) replace_doc(&o->body, doc_ref(e->body));
        break;
    case EVENT_DELETING:
        fold_deleting(o, e);
        break;
    case EVENT_CONDITION:
        fold_condition(o, e, time_ms);
        break;
    default: /* The other events apply only to pods (fold_pod). */
        break;
    }
}

/* Sets status.nominatedNodeName, the node on which preemption is making space for the pod. An empty name removes the
 * field. */
static void fold_nominated(struct object *pod, struct str node)
{
    if (str_eq(mp_str(status_path(pod->status, "nominatedNodeName")), node)) return;
    buf_auto struct buf value = BUF_INIT;
    if (node.n) mp_put_str(&value, node);
    set_status_field(pod, "nominatedNodeName", buf_str(&value));
}

static void fold_bound(struct object *pod, const struct event *e, int64_t time_ms)
{
    pod->node = istr_get(e->node);
    if (e->status) {
        status_replace(&pod->status, doc_ref(e->status));
        return;
    }
    /* The condition's time is in whole seconds, so pods that are bound in the same second can share one status
     * document. */
    set_condition(pod, "PodScheduled", STR("True"), STR(""), STR(""), time_ms);
    fold_nominated(pod, (struct str){0});
}

static void fold_pod(struct object *pod, const struct event *e, int64_t time_ms)
{
    if (e->type == EVENT_BOUND) fold_bound(pod, e, time_ms);
    if (e->type != EVENT_UNSCHEDULABLE) return;
    set_condition(pod, "PodScheduled", STR("False"), STR("Unschedulable"), e->condition.message,
                  time_ms);
    fold_nominated(pod, e->node);
}

static void fold_namespace(struct object *ns, const struct event *e)
{
    if (e->type != EVENT_DELETING) return;
    buf_auto struct buf value = BUF_INIT;
    mp_put_z(&value, "Terminating");
    set_status_field(ns, "phase", buf_str(&value));
}

/* A recorded event states the whole result, so nothing is derived from it. */
static void fold_recorded(struct object *o, const struct event *e, int64_t time_ms)
{
    fold_any(o, e, time_ms);
    if (e->type == EVENT_BOUND) o->node = istr_get(e->node);
    if (e->type == EVENT_STATUS && !e->body && !doc_root(e->status).count)
        status_replace(&o->status, NULL);
    o->source_version = e->source.version;
    o->generation = e->source.generation;
    fold_made(o, e);
}

/* Turns a recorded version into an ordinary one, because a fork changes it. */
static void fold_forget_source(struct object *o)
{
    o->source_version = 0;
    if (o->id->kind->counts_changes && o->generation) o->generation--;
    if (o->grace_s < 0) o->grace_s = 0;
}

void fold_change(struct object *o, const struct event *e, int64_t time_ms)
{
    if (e->source.version) {
        fold_recorded(o, e, time_ms);
        return;
    }
    if (o->source_version) fold_forget_source(o);
    fold_any(o, e, time_ms);
    if (e->kind == kind_pod) fold_pod(o, e, time_ms);
    if (e->kind == kind_namespace) fold_namespace(o, e);
    fold_made(o, e);
}

struct fold_effect fold_effect_of(const struct event *e)
{
    unsigned replaces =
        (e->body || e->made_body ? FOLD_BODY : 0) | (e->made_status ? FOLD_STATUS : 0);

    switch (e->type) {
    case EVENT_UPDATED:
        return (struct fold_effect){replaces | (e->bumps_generation ? FOLD_REST : 0), replaces};
    case EVENT_STATUS:
    case EVENT_REPLICAS_OBSERVED:
        return (struct fold_effect){replaces | FOLD_STATUS, replaces | FOLD_STATUS};
    case EVENT_CONDITION:
    case EVENT_UNSCHEDULABLE:
        return (struct fold_effect){replaces | FOLD_STATUS, replaces};
    default:
        return (struct fold_effect){FOLD_BODY | FOLD_STATUS | FOLD_REST, replaces};
    }
}

struct object *fold_event(const struct object *before, const struct event *e, int64_t time_ms)
{
    if (e->type == EVENT_REMOVED) return NULL;
    if (e->type == EVENT_CREATED)
        return fold_created(ident_new(e->kind, e->ns.p ? istr_get(e->ns) : NULL, e->name), e);
    assert(before);
    struct object *next = object_next(before);
    fold_change(next, e, time_ms);
    return next;
}
