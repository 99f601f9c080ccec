/* Writes of custom resources with a conversion webhook. The command's documents are converted from the client's version
 * to the stored version before it is sent. */
#include "api/write/write.h"

#include "api/server/conversion.h"
#include "api/write/etcd_limit.h"
#include "base/mem.h"

struct converted_write {
    struct command *command;
    void (*then)(struct request *r, const struct result *result);
};

static void write_on_converted(struct conversion *v)
{
    mem_auto struct converted_write *w = v->data;
    struct command *c = w->command;
    if (request_is_converted(v)) {
        const struct object *o = v->objects[0];
        doc_unref(c->body);
        doc_unref(c->status);
        c->body = doc_ref(o->body);
        c->status = doc_ref(o->status.form);
        if (c->op == COMMAND_STATUS && !v->to->kind.has_status) c->op = COMMAND_UPDATE;
        if (c->op == COMMAND_STATUS && !c->status) c->status = doc_empty();
        request_command(v->request, c, w->then);
    } else {
        command_free(c);
    }
    conversion_free(v);
}

/* Returns the object as the command would leave it, in the client's version. */
static struct object *write_outcome(struct request *r, const struct command *c,
                                    const struct object *shown)
{
    struct doc *body = conversion_set_api_version(
        doc_ref(c->body || !shown ? c->body : shown->body), definition_of(r->route.kind));
    struct doc *status = doc_ref(c->status || !shown ? c->status : shown->status.form);
    return shown ? object_with_documents(shown, body, status)
                 : object_new(ident_new(c->kind, c->ns, str_of(c->name)), body, status);
}

struct doc *write_note_storage(struct request *r, struct doc *body)
{
    bool may_note = r->definition && r->definition->webhook.type != MP_MAP &&
                    gate_has_feature(r->api->options.gate, FEATURE_EXTENSIONS);
    return may_note ? conversion_note_storage(body, r->definition) : body;
}

void write_send(struct request *r, struct command *c, const struct object *shown,
                const struct object *stored,
                void (*then)(struct request *r, const struct result *result))
{
    if (!shown) c->body = write_note_storage(r, c->body);
    if (!etcd_limit_check(r, c, shown)) {
        command_free(c);
        return;
    }
    if (shown ? !stored : !request_converts(r)) {
        request_command(r, c, then);
        return;
    }
    /* A new status is combined with the stored body, so it must be converted to that body's version. */
    const struct definition_version *to =
        c->op == COMMAND_STATUS ? conversion_version_of(r->definition, stored) : NULL;
    if (!to && c->op == COMMAND_STATUS) c->op = COMMAND_UPDATE;
    struct object *next = write_outcome(r, c, shown);
    struct converted_write *w = mem_new(struct converted_write);
    *w = (struct converted_write){c, then};
    struct conversion *v =
        conversion_new(to ? to : r->definition->storage, &next, 1, write_on_converted, w);
    object_unref(next);
    v->once = true;
    request_start_conversion(r, v);
}
