/* Decides commands for Namespaces. The namespace controller empties a deleted namespace, which is removed once nothing
 * is left in it. */
#include "actors/objects/kinds/kinds_internal.h"
#include "proto/object/edit.h"
#include "proto/object/namespace_labels.h"
#include "proto/object/object_fields.h"

static const char *const permanent[] = {"default", "kube-system", "kube-public"};

static struct doc *initial_status(const struct command *c, const struct doc *body)
{
    (void)c;
    (void)body;
    return RECORD_DOC(FIELD_TEXT("phase", "Active"));
}

/* Returns the body with the label that holds the namespace's name. Takes over the reference to `body`. */
static struct doc *with_name_label(const struct actor *a, struct doc *body)
{
    struct mp labels = doc_path(body, "metadata.labels");
    if (str_eq(mp_str(mp_get(labels, NAMESPACE_NAME_LABEL)), actor_name(a))) return body;
    buf_auto struct buf all = BUF_INIT;
    namespace_labels_put(actor_name(a), labels, &all);
    struct doc *labelled = edit_doc(body, "metadata.labels", buf_str(&all));
    doc_unref(body);
    return labelled;
}

static void decide_create(struct world *w, const struct actor *a, const struct command *c,
                          struct decision *out)
{
    struct mp given = doc_path(c->body, "spec.finalizers");
    /* This is the finalizer of the controller that empties the namespace. */
    struct str own = STR("kubernetes");
    struct doc *body =
        edit_field(c->body, FIELD_ARRAY("spec.finalizers", FIELD_ITEMS_OF(given),
                                        FIELD_IF(!mp_list_has(given, own), FIELD_TEXT(NULL, own))));
    object_decide_create(w, a, c, with_name_label(a, body), initial_status, out);
}

static void decide_delete(const struct actor *a, int64_t now_ms, struct decision *out)
{
    for (unsigned i = 0; i < COUNT_OF(permanent); i++)
        if (str_eq(actor_name(a), str_of(permanent[i]))) {
            decision_forbidden(out, a, "this namespace may not be deleted");
            return;
        }
    if (!a->object->deleted_s) decision_event(out, a, EVENT_DELETING)->deleted_s = now_ms / 1000;
}

static bool list_empty_at(const struct doc *body, const char *path)
{
    struct mp list = doc_path(body, path);
    return list.type != MP_ARRAY || list.count == 0;
}

/* Appends the first few objects of the namespace, each with its first finalizer. */
static void put_content(struct world *w, istr ns, struct buf *out)
{
    enum { TEXT_ENOUGH = 400 };
    for (unsigned i = 0; i < w->kind_count; i++) {
        const struct kind *kind = world_kind_at(w, i);
        if (!kind || !kind->namespaced) continue;
        for (struct actor *a = world_first(w, kind, ns); a; a = world_next(a, ns)) {
            if (out->len >= TEXT_ENOUGH) {
                buf_puts(out, " and more");
                return;
            }
            struct str finalizer =
                mp_str(mp_at(doc_path(a->object->body, "metadata.finalizers"), 0));
            buf_printf(out, "%s%s/%s", out->len ? ", " : "", a->kind->key, a->name);
            if (finalizer.n) buf_printf(out, " (finalizer %.*s)", STR_ARGS(finalizer));
        }
    }
}

static void refuse_not_empty(struct world *w, const struct actor *a, struct decision *out)
{
    buf_auto struct buf content = BUF_INIT;
    put_content(w, istr_get(actor_name(a)), &content);
    decision_conflict(out, a,
                      "the namespace still contains %s; if an object is stuck, remove its "
                      "metadata.finalizers, or delete a pod with --force",
                      content.len ? content.data : "an object that is being written");
}

/* Removes a deleted namespace when it loses its last finalizer, but only if it is empty. Objects whose namespace is
 * gone could be neither seen nor deleted. Where no controller empties a namespace, tests finalize it with its
 * content, as Kubernetes allows. */
static void decide_body(struct world *w, const struct actor *a, struct doc *body,
                        struct decision *out)
{
    bool last = a->object->deleted_s && list_empty_at(body, "spec.finalizers") &&
                list_empty_at(body, "metadata.finalizers");
    if (last && !admission_is_disabled(w->admission, ADMIT_ONLY_EMPTY_NAMESPACE) &&
        !world_namespace_empty(w, istr_get(actor_name(a)))) {
        refuse_not_empty(w, a, out);
        doc_unref(body);
        return;
    }
    object_decide_body(a, with_name_label(a, body), out);
    if (last) decision_event(out, a, EVENT_REMOVED);
}

static void decide_update(struct world *w, const struct actor *a, const struct command *c,
                          struct decision *out)
{
    const struct doc *old = a->object->body;
    /* spec.finalizers can be changed only through namespaces/finalize, which changes nothing else. */
    if (c->merges_finalizers) {
        struct mp list = doc_path(c->body, "spec.finalizers");
        decide_body(w, a, edit_doc(old, "spec.finalizers", list.raw), out);
    } else if (c->body) {
        struct mp list = doc_path(old, "spec.finalizers");
        decide_body(w, a, edit_doc(c->body, "spec.finalizers", list.raw), out);
    }
}

void namespace_decide(struct world *w, const struct actor *a, const struct command *c,
                      int64_t now_ms, struct decision *out)
{
    if (c->op == COMMAND_CREATE)
        decide_create(w, a, c, out);
    else if (c->op != COMMAND_DELETE && c->op != COMMAND_UPDATE)
        object_decide(w, a, c, now_ms, out);
    else if (!object_meets_preconditions(a, c, out))
        return;
    else if (c->op == COMMAND_DELETE)
        decide_delete(a, now_ms, out);
    else
        decide_update(w, a, c, out);
}
