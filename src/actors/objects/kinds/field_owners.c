#include "actors/objects/kinds/field_owners.h"

#include "kube/apply/managed.h"
#include "proto/object/doc_split.h"
#include "proto/object/edit.h"

#define MANAGED_FIELDS "metadata.managedFields"

/* The core thread has no schema for custom resources and cannot read the data of a Secret, so for these objects it
 * compares only the metadata. */
static void track_metadata(struct writer w, struct mp before, struct mp after, struct buf *out)
{
    const struct field metadata = {
        .name = "metadata", .shape = SHAPE_OBJECT, .type = type_by_name("apis.meta.v1.ObjectMeta")};
    const struct type type = {.name = "", .fields = &metadata, .field_count = 1};
    buf_auto struct buf old = BUF_INIT, new = BUF_INIT;
    struct mp given = mp_path(after, MANAGED_FIELDS);
    edit_put(&old, (struct mp){0}, "metadata", mp_get(before, "metadata").raw);
    edit_put(&new, (struct mp){0}, "metadata", mp_get(after, "metadata").raw);
    w.type = &type;
    w.api_version = mp_str(mp_get(mp_at(given, 0), "apiVersion"));
    managed_track(&w, mp_read_buf(&old), mp_read_buf(&new), given, out);
}

static void track_body(const struct kind *kind, struct writer w, struct mp before, struct mp after,
                       struct buf *out)
{
    if (kind->custom || kind == kind_secret) {
        track_metadata(w, before, after, out);
        return;
    }
    w.served = &kind->versions[0];
    w.type = w.served->type;
    w.api_version = str_of(w.served->api_version);
    managed_track(&w, before, after, mp_path(after, MANAGED_FIELDS), out);
}

void field_owners_record(const struct actor *a, const struct command *c, int64_t now_s,
                         struct decision *d)
{
    if (!c->field_manager || !a->object) return;
    struct writer w = {.manager = str_of(c->field_manager), .now_s = now_s};
    if (c->op == COMMAND_STATUS) w.subresource = STR("status");
    for (unsigned i = 0; i < d->count; i++) {
        struct event *e = &d->events[i];
        bool updates = e->type == EVENT_UPDATED || e->type == EVENT_STATUS;
        if (!updates || !e->body || !mp_path(doc_outline(e->body), MANAGED_FIELDS).count) continue;
        doc_auto struct doc *before = doc_whole(a->object->body);
        buf_auto struct buf managed = BUF_INIT;
        track_body(a->kind, w, doc_root(before), doc_root(e->body), &managed);
        struct doc *body =
            edit_doc(e->body, MANAGED_FIELDS, managed.len ? buf_str(&managed) : (struct str){0});
        doc_unref(e->body);
        e->body = body;
    }
}
