/* Sends the commands of the multi-cluster controller, each only if it changes something. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/multicluster/multicluster_internal.h"
#include "proto/object/object_fields.h"

void multicluster_write(struct work_item *item, const struct kind *kind, struct str name,
                        const struct object *old, struct doc *body)
{
    struct command *c;
    if (old && doc_same_at(old->body, body, NULL)) {
        doc_unref(body);
        return;
    }
    if (old) {
        c = command_on_version(COMMAND_UPDATE, old, item->queue->user, item->cause);
        c->body = body;
    } else {
        c = work_item_create(item, kind, item->ns, name, body);
        if (kind == kind_service) c->status = RECORD_DOC(FIELD_MAP("loadBalancer", FIELD_NONE));
    }
    work_item_send(item, c);
}

struct doc *multicluster_status_of(const struct object *o)
{
    return o->status.form ? doc_ref(status_doc(o->status)) : doc_empty();
}

void multicluster_write_status(struct work_item *item, const struct object *o, struct doc *status)
{
    doc_auto struct doc *old = multicluster_status_of(o);
    if (doc_same_at(old, status, NULL)) {
        doc_unref(status);
        return;
    }
    struct command *c = command_on(COMMAND_STATUS, o, item->queue->user, item->cause);
    c->status = status;
    work_item_send(item, c);
}

void multicluster_delete(struct work_item *item, const struct object *o)
{
    if (o && !o->deleted_s)
        work_item_send(item, command_on(COMMAND_DELETE, o, item->queue->user, item->cause));
}
