#include "actors/controllers/common/refusal_events.h"

#include "actors/controllers/common/recorder.h"
#include "base/mem.h"
#include "proto/object/owners.h"

struct refusal_events {
    struct refusal_watcher watcher;
    struct world *world;
    struct recorder *recorder;
};

/* Returns the object that the Event should be about, or NULL to record nothing. A failed creation is reported on the
 * owner, or on the namespace if there is no owner. Failed creations of pods, ReplicaSets, Jobs and
 * claims are skipped, because their controllers report those themselves. */
static const struct object *event_subject(struct world *w, const struct command *c)
{
    struct uid uid;
    if (c->op != COMMAND_CREATE) return world_get(w, c->kind, c->ns, str_of(c->name));
    if (c->kind == kind_pod || c->kind == kind_replicaset || c->kind == kind_job ||
        c->kind == kind_pvc || c->kind == kind_resourceclaim)
        return NULL;
    const struct actor *owner = body_controller_uid(c->body, &uid) ? world_by_uid(w, &uid) : NULL;
    if (owner && owner->object) return owner->object;
    return world_get(w, kind_namespace, NULL, str_of(c->ns ? c->ns : "kube-system"));
}

static void record_refusal(struct refusal_watcher *watcher, const struct command *c,
                           const struct result *r)
{
    struct refusal_events *e = container_of(watcher, struct refusal_events, watcher);
    const struct object *about = event_subject(e->world, c);
    const char *verb = "update", *reason = "FailedUpdate";
    if (c->op == COMMAND_CREATE) verb = "create", reason = "FailedCreate";
    if (c->op == COMMAND_BIND) verb = "bind", reason = "FailedScheduling";
    if (c->op == COMMAND_DELETE || c->op == COMMAND_CONFIRM_GONE)
        verb = "delete", reason = "FailedDelete";
    if (about)
        recorder_event(e->recorder, about, "Warning", reason, "%s could not %s %s \"%s\": %s",
                       c->who, verb, c->kind->key, c->name, r->message);
}

struct refusal_events *refusal_events_start(struct system *s)
{
    struct refusal_events *e = mem_new(struct refusal_events);
    *e = (struct refusal_events){{record_refusal},
                                 system_world(s),
                                 recorder_new(s, "admission", istr_of("system:apiserver"))};
    e->world->refusal_watcher = &e->watcher;
    return e;
}

void refusal_events_stop(struct refusal_events *e)
{
    if (!e) return;
    e->world->refusal_watcher = NULL;
    recorder_free(e->recorder);
    mem_free(e);
}
