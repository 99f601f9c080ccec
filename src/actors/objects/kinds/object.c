/* The default way of deciding commands, which applies to every kind unless the kind's own file overrides it. */
#include "actors/objects/kinds/kinds_internal.h"
#include "proto/object/condition.h"
#include "proto/object/edit.h"
#include "proto/object/finalizers.h"
#include "proto/object/object_fields.h"

static bool has_wanted_uid(const struct actor *a, const struct command *c, struct decision *out)
{
    if (!c->has_uid || uid_equal(&c->uid, &a->object->id->uid)) return true;
    char wanted[UID_TEXT], have[UID_TEXT];
    uid_text(&c->uid, wanted);
    uid_text(&a->object->id->uid, have);
    decision_conflict(out, a,
                      "Precondition failed: UID in precondition: %s, UID in object meta: %s",
                      wanted, have);
    return false;
}

bool object_meets_preconditions(const struct actor *a, const struct command *c,
                                struct decision *out)
{
    if (!a->object) {
        result_refuse(&out->result, 404, "NotFound", "%s \"%s\" not found", a->kind->key, a->name);
        return false;
    }
    if (!has_wanted_uid(a, c, out)) return false;
    if (command_revision_fits(c, a->object)) return true;
    if (c->op == COMMAND_DELETE)
        decision_conflict(out, a,
                          "Precondition failed: ResourceVersion in precondition: %llu, "
                          "ResourceVersion in object meta: %llu",
                          (unsigned long long)c->revision, (unsigned long long)a->object->revision);
    else
        decision_conflict(out, a,
                          "the object has been modified; please apply your changes to the latest "
                          "version and try again");
    return false;
}

void object_decide_create(struct world *w, const struct actor *a, const struct command *c,
                          struct doc *body, initial_status_fn *first, struct decision *out)
{
    if (a->object) {
        result_refuse(&out->result, 409, "AlreadyExists", "%s \"%s\" already exists", a->kind->key,
                      a->name);
        doc_unref(body);
        return;
    }
    struct doc *admitted, *status;
    if (!admission_create(w, a, c, body, first, &admitted, &status, out)) return;
    struct event *e = decision_event(out, a, EVENT_CREATED);
    /* Interning gives equal documents the same address, so that a log entry stores each of them only once. */
    e->body = a->kind == kind_event ? admitted : docs_intern(&w->docs, admitted);
    e->status = docs_intern(&w->docs, status);
    e->node = istr_str(c->node);
    e->created_s = c->created_s;
}

static bool is_spec(struct str key)
{
    /* A body has an apiVersion only for webhook conversion (kube/crd/conversion.h). */
    return !str_is(key, "metadata") && !str_is(key, "apiVersion");
}

bool object_spec_differs(const struct doc *old, const struct doc *new)
{
    /* A split body has only metadata and a spec. */
    if (old->part_count && new->part_count)
        return !mp_same(doc_path(old, "spec"), doc_path(new, "spec"));
    doc_auto struct doc *old_whole = doc_whole(old);
    doc_auto struct doc *new_whole = doc_whole(new);
    struct mp a = doc_root(old_whole), b = doc_root(new_whole);
    if (a.count - (mp_get(a, "apiVersion").type != MP_END) !=
        b.count - (mp_get(b, "apiVersion").type != MP_END))
        return true;
    mp_each(it, a)
        if (is_spec(it.key) && !mp_same(it.value, mp_get_str(b, it.key))) return true;
    return false;
}

/* Removes an object that is being deleted, once it has neither finalizers nor a grace period. Namespaces are left to
 * namespace.c, which also checks that they are empty. */
static void decide_removal(const struct actor *a, const struct doc *body, struct decision *out)
{
    const struct object *o = a->object;
    if (o->deleted_s && !o->grace_s && !body_has_finalizers(body) && a->kind != kind_namespace)
        decision_event(out, a, EVENT_REMOVED);
}

/* The labels are compared first, because most bindings change them, and comparing the rest joins split bodies. */
static bool metadata_differs(const struct doc *old, const struct doc *new)
{
    return doc_path(old, "metadata.labels").count != doc_path(new, "metadata.labels").count ||
           !doc_same_at(old, new, "metadata");
}

/* An object that moves to its CRD's new storage version may have the same content in both versions. */
static bool version_differs(const struct actor *a, const struct doc *new)
{
    return a->kind->custom && !doc_same_at(a->object->body, new, "apiVersion");
}

/* In Kubernetes, a PriorityClass stays at generation 1, and a CSIDriver has none until its spec first changes. */
static bool starts_generation(const struct actor *a, const struct doc *new, bool spec_differs)
{
    const struct kind *kind = a->kind;
    if (spec_differs && (kind->has_generation || kind->counts_changes))
        return kind != kind_priorityclass;
    if (spec_differs) return strcmp(kind->key, "csidrivers.storage.k8s.io") == 0;
    const char *path = kind->annotations_bump_generation ? "metadata.annotations"
                       : kind == kind_endpointslice      ? "metadata.labels"
                                                         : NULL;
    return path && !mp_same(doc_path(a->object->body, path), doc_path(new, path));
}

void object_decide_body(const struct actor *a, struct doc *body, struct decision *out)
{
    const struct object *o = a->object;
    bool spec = !doc_equal(o->body, body) && object_spec_differs(o->body, body);
    if (doc_equal(o->body, body) ||
        (!spec && !metadata_differs(o->body, body) && !version_differs(a, body))) {
        doc_unref(body);
        return;
    }
    struct event *e = decision_event(out, a, EVENT_UPDATED);
    e->body = body;
    e->bumps_generation = starts_generation(a, body, spec);
    decide_removal(a, body, out);
}

void object_decide_status(const struct actor *a, struct doc *status, enum event_type type,
                          struct decision *out)
{
    const struct object *o = a->object;
    if (status_same(o->status, status)) {
        doc_unref(status);
        return;
    }
    decision_event(out, a, type)->status = status;
}

/* Returns the stored body with the labels, annotations, finalizers and owner references of a status update. Load
 * balancer controllers set their finalizers this way. The spec is not changed. */
static struct doc *body_with_metadata(const struct actor *a, const struct command *c)
{
    static const char *const metadata[] = {"metadata.labels", "metadata.annotations",
                                           "metadata.finalizers", "metadata.ownerReferences"};
    struct doc *body = doc_ref(a->object->body);
    for (size_t i = 0; i < COUNT_OF(metadata); i++) {
        struct mp given = doc_path(c->body, metadata[i]);
        if (mp_same(given, doc_path(body, metadata[i]))) continue;
        struct doc *next = edit_doc(body, metadata[i], given.raw);
        doc_unref(body);
        body = next;
    }
    return body;
}

/* Decides to replace the status and the metadata with one event, so that no version has only one of them. Takes over
 * the reference to `body`. */
static void decide_status_and_body(const struct actor *a, struct doc *status, struct doc *body,
                                   struct decision *out)
{
    if (doc_same_at(a->object->body, body, "metadata")) {
        doc_unref(body);
        object_decide_status(a, doc_ref(status), EVENT_STATUS, out);
        return;
    }
    struct event *e = decision_event(out, a, EVENT_STATUS);
    e->status = doc_ref(status);
    e->body = body;
    decide_removal(a, body, out);
}

static void decide_status(const struct actor *a, const struct command *c, struct decision *out)
{
    if (!c->body) {
        if (c->status) object_decide_status(a, doc_ref(c->status), EVENT_STATUS, out);
        return;
    }
    if (!object_adds_no_finalizers(a, c, out)) return;
    struct doc *body = body_with_metadata(a, c);
    /* The owners of status fields are recorded in managedFields, which is part of the body. */
    struct mp managed = doc_path(c->body, "metadata.managedFields");
    if (c->status && managed.type == MP_ARRAY) {
        decide_status_and_body(
            a, c->status, replace_field(body, FIELD_VALUE("metadata.managedFields", managed)), out);
    } else if (c->status && !status_same(a->object->status, c->status)) {
        decide_status_and_body(a, c->status, body, out);
    } else {
        object_decide_body(a, body, out);
        if (out->count) out->events[0].bumps_generation = false;
    }
}

static void decide_condition(const struct actor *a, const struct command *c, struct decision *out)
{
    if (!c->condition.type || !*c->condition.type || !c->condition.status) {
        decision_invalid(out, a, "status.conditions: Required value");
        return;
    }
    struct mp old = status_condition(a->object->status, c->condition.type);
    bool same = str_eq(mp_str(mp_get(old, "status")), str_of(c->condition.status)) &&
                str_eq(mp_str(mp_get(old, "reason")), str_of(c->condition.reason)) &&
                str_eq(mp_str(mp_get(old, "message")), str_of(c->condition.message));
    if (same && old.type != MP_END) return;
    struct event *e = decision_event(out, a, EVENT_CONDITION);
    for (int i = 0; i < 4; i++) e->condition.all[i] = str_of(c->condition.all[i]);
}

static struct doc *given_status(const struct command *c, const struct doc *body)
{
    (void)body;
    return doc_ref(c->status);
}

static void decide_update(struct world *w, const struct actor *a, const struct command *c,
                          struct decision *out)
{
    if (!c->body || !object_adds_no_finalizers(a, c, out)) return;
    struct doc *body = admission_update(w, a, c, doc_ref(c->body), out);
    if (!body) return;
    object_decide_body(a, body, out);
    for (unsigned i = 0; c->keeps_generation && i < out->count; i++)
        out->events[i].bumps_generation = false;
    bool removed = out->count && out->events[out->count - 1].type == EVENT_REMOVED;
    if (c->status && !removed) object_decide_status(a, doc_ref(c->status), EVENT_STATUS, out);
}

void object_decide(struct world *w, const struct actor *a, const struct command *c, int64_t now_ms,
                   struct decision *out)
{
    if (c->op == COMMAND_CREATE) {
        object_decide_create(w, a, c, c->body ? doc_ref(c->body) : doc_empty(), given_status, out);
        return;
    }
    if (!object_meets_preconditions(a, c, out)) return;
    switch (c->op) {
    case COMMAND_UPDATE:
        decide_update(w, a, c, out);
        break;
    case COMMAND_STATUS:
        decide_status(a, c, out);
        break;
    case COMMAND_DELETE:
        object_decide_delete(a, c, 0, c->propagation, now_ms, out);
        break;
    case COMMAND_CONDITION:
        decide_condition(a, c, out);
        break;
    default:
        result_refuse(&out->result, 405, "MethodNotAllowed",
                      "the server does not allow this method on the requested resource");
    }
}
