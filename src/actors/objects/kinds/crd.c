/* Decides commands for CustomResourceDefinitions (CRDs). It maintains the list of all versions that were ever stored,
 * and keeps a deleted CRD until its custom resources are gone. */
#include "actors/objects/kinds/crd.h"

#include "actors/objects/kinds/kinds_internal.h"
#include "proto/object/condition.h"
#include "proto/object/finalizers.h"
#include "proto/object/object_fields.h"

static struct str storage_version(const struct doc *body)
{
    struct mp list = doc_path(body, "spec.versions");
    mp_each(it, list)
        if (mp_bool(mp_get(it.value, "storage"), false)) return mp_str(mp_get(it.value, "name"));
    return (struct str){0};
}

/* Returns a new reference to a status whose storedVersions includes this version. */
static struct doc *status_with_stored(struct doc *status, struct str version)
{
    struct mp stored = doc_path(status, "storedVersions");
    if (mp_list_has(stored, version)) return doc_ref(status);
    return edit_field(
        status, FIELD_ARRAY("storedVersions", FIELD_ITEMS_OF(stored), FIELD_TEXT(NULL, version)));
}

/* No names are accepted yet, but the fields must be present because clients read them without checking. */
static struct doc *initial_status(const struct command *c, const struct doc *body)
{
    (void)c;
    return RECORD_DOC(FIELD_MAP("acceptedNames", FIELD_TEXT("kind", ""), FIELD_TEXT("plural", "")),
                      FIELD_ARRAY("conditions", FIELD_NONE),
                      FIELD_ARRAY("storedVersions", FIELD_TEXT(NULL, storage_version(body))));
}

static void decide_delete(const struct actor *a, int64_t now_ms, struct decision *out)
{
    const struct object *o = a->object;
    struct event *e = decision_event(out, a, EVENT_DELETING);
    e->deleted_s = now_ms / 1000;
    e->body = body_with_finalizer(o->body, CRD_FINALIZER);
    struct doc *status = status_with_condition(
        status_doc(o->status), "Terminating", STR("True"), STR("InstanceDeletionPending"),
        STR("CustomResourceDefinition marked for deletion; CustomResource deletion will begin "
            "soon"),
        now_ms / 1000, NULL);
    object_decide_status(a, status, EVENT_STATUS, out);
}

void crd_decide(struct world *w, const struct actor *a, const struct command *c, int64_t now_ms,
                struct decision *out)
{
    if (c->op == COMMAND_CREATE) {
        object_decide_create(w, a, c, c->body ? doc_ref(c->body) : doc_empty(), initial_status,
                             out);
    } else if (c->op == COMMAND_DELETE && a->object && !a->object->deleted_s) {
        if (object_meets_preconditions(a, c, out)) decide_delete(a, now_ms, out);
    } else {
        object_decide(w, a, c, now_ms, out);
        bool updates = c->op == COMMAND_UPDATE && c->body && out->count && a->object;
        if (updates && out->events[out->count - 1].type == EVENT_UPDATED)
            object_decide_status(
                a, status_with_stored(status_doc(a->object->status), storage_version(c->body)),
                EVENT_STATUS, out);
    }
}
