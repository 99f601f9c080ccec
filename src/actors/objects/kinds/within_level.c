/* Keeps every decision within the cluster level, whoever has sent the command, so that the release to which the cluster
 * can still be rolled back accepts all objects. proto/schema/levels.tsv says what is newer than each level. */
#include "actors/objects/kinds/kinds_internal.h"
#include "kube/apply/managed.h"
#include "proto/codec/json.h"
#include "proto/object/edit.h"
#include "proto/record/record.h"
#include "proto/schema/schema_levels.h"

#define MANAGED_FIELDS "metadata.managedFields"

static void require_level(struct world *w, const struct actor *a, const char *what, uint64_t needed,
                          struct decision *d)
{
    buf_auto struct buf why = BUF_INIT;
    if (!level_limits_allow(admission_level_limits(w->admission), w, what, needed, &why))
        decision_forbidden(d, a, "%s", why.data);
}

/* Replaces the document if the level drops some of its fields, and returns whether it does. */
static bool fit_document(struct world *w, const struct actor *a, bool is_status, struct doc **doc,
                         struct decision *d)
{
    if (!*doc) return false;
    doc_auto struct doc *whole = doc_whole(*doc);
    buf_auto struct buf fitted = BUF_INIT, what = BUF_INIT;
    const struct level_fit fit = schema_fit_level(a->kind, is_status, doc_root(whole),
                                                  admission_level(w->admission), &fitted);
    if (fit.refused) {
        buf_printf(&what, "%s: ", fit.refused->field->name);
        json_write(fit.refused_value, &what);
        require_level(w, a, what.data, fit.refused->level, d);
    }
    if (!fit.has_dropped) return false;
    doc_unref(*doc);
    *doc = doc_from_buf(&fitted);
    return true;
}

static struct mp list_appliers(const struct doc *body, struct record_list *list)
{
    mp_each(it, doc_path(body, MANAGED_FIELDS))
        if (mp_is(mp_get(it.value, "operation"), "Apply"))
            record_list_add(list, FIELD_VALUE(NULL, it.value));
    return record_list_end(list);
}

/* The API has made the writer of an update the owner of the dropped fields, with a new time. That alone is no change,
 * so of the field managers only those that apply are compared. */
static bool metadata_has_changed(const struct doc *old, const struct doc *new)
{
    record_list_auto struct record_list before = {0}, after = {0};
    doc_auto struct doc *was = edit_doc(old, MANAGED_FIELDS, (struct str){0});
    doc_auto struct doc *is = edit_doc(new, MANAGED_FIELDS, (struct str){0});
    return !mp_same(doc_path(was, "metadata"), doc_path(is, "metadata")) ||
           !managed_same_owners(list_appliers(old, &before), list_appliers(new, &after));
}

/* Returns whether an event that has lost fields still changes the object. If it were stored regardless, a controller
 * that finds its field missing would write it again without end. */
static bool event_still_changes(const struct actor *a, struct event *e)
{
    if (e->type != EVENT_UPDATED && e->type != EVENT_STATUS) return true;
    const struct object *o = a->object;
    const bool changes_spec = e->body && object_spec_differs(o->body, e->body);
    if (!changes_spec && !a->kind->annotations_bump_generation) e->bumps_generation = false;
    return changes_spec || (e->body && metadata_has_changed(o->body, e->body)) ||
           (e->status && !status_same(o->status, e->status));
}

void decision_keep_within_level(struct world *w, const struct actor *a, struct decision *d)
{
    const uint64_t level = admission_level(w->admission);
    if (level >= LEVEL_NEWEST || d->result.http >= 400 || !d->count) return;
    if (d->events[0].type == EVENT_CREATED)
        require_level(w, a, a->kind->kind, schema_kind_level(a->kind), d);
    if (!schema_kind_exceeds_level(a->kind, level)) return;
    for (unsigned i = d->count; i-- && d->result.http < 400;) {
        struct event *e = &d->events[i];
        if (!event_changes_object(e->type)) continue;
        const bool in_body = fit_document(w, a, false, &e->body, d);
        const bool in_status = d->result.http < 400 && fit_document(w, a, true, &e->status, d);
        if (d->result.http >= 400 || !(in_body || in_status) || event_still_changes(a, e)) continue;
        doc_unref(e->body);
        doc_unref(e->status);
        memmove(e, e + 1, (--d->count - i) * sizeof *e);
    }
}
