/* Decides commands for custom resources, which can be created only while their CRD is established.
 *
 * The CRD determines whether the status is a subresource, and the API sends the body and status in the form in which
 * they are to be stored. After a CRD gains or loses the status subresource, existing objects have their status in the
 * wrong document until the next write moves it. */
#include "actors/objects/kinds/crd.h"
#include "actors/objects/kinds/kinds_internal.h"
#include "proto/object/condition.h"
#include "proto/object/edit.h"

static bool definition_accepts(struct world *w, const struct actor *a, struct decision *out)
{
    const struct object *crd = world_get(w, kind_crd, NULL, str_of(a->kind->key));
    bool served = crd && status_condition_is_true(crd->status, "Established");
    if (!served)
        result_refuse(&out->result, 404, "NotFound",
                      "the server could not find the requested resource");
    else if (crd->deleted_s)
        decision_forbidden(out, a,
                           "create not allowed while custom resource definition is terminating");
    return served && !crd->deleted_s;
}

static struct doc *initial_status(const struct command *c, const struct doc *body)
{
    (void)body;
    return doc_ref(c->status);
}

/* Removes the "status" field from the body, in the same event that stores the new status. */
static void remove_body_status(const struct actor *a, struct decision *out)
{
    struct event *e = out->count ? &out->events[0] : decision_event(out, a, EVENT_UPDATED);
    struct doc *with = e->body;
    e->body = edit_doc(with ? with : a->object->body, "status", (struct str){0});
    doc_unref(with);
}

void custom_decide(struct world *w, const struct actor *a, const struct command *c, int64_t now_ms,
                   struct decision *out)
{
    if (c->op == COMMAND_CREATE) {
        if (definition_accepts(w, a, out))
            object_decide_create(w, a, c, c->body ? doc_ref(c->body) : doc_empty(), initial_status,
                                 out);
        return;
    }
    object_decide(w, a, c, now_ms, out);
    if (out->result.http >= 400 || !a->object) return;
    bool inside = doc_path(a->object->body, "status").type != MP_END;
    if (c->op == COMMAND_STATUS && c->status && inside) remove_body_status(a, out);
}
