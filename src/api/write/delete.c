/* Serves DELETE for a single object. */
#include "api/server/conversion.h"
#include "api/server/legacy_setting.h"
#include "api/server/reply.h"
#include "api/write/delete_options.h"
#include "api/write/handlers.h"
#include "base/mem.h"

/* Responds with the removed object, which has the resourceVersion of its removal, as in a watch event. A pod that was
 * removed immediately is shown with a grace period of 0. */
static void delete_reply_removed(struct request *r, const struct result *result)
{
    const struct delete_options *options = r->state;
    struct object *o = object_next(result->object);
    if (!options->write.dry_run) o->revision = result->revision;
    if (r->route.kind == kind_pod) {
        o->deleted_s = gate_wall_s(r->api->options.gate);
        o->grace_s = 0;
    }
    object_seal(o);
    reply_object(r, 200, o);
    object_unref(o);
}

static void delete_answer(struct request *r, const struct result *result)
{
    if (result->http >= 400) {
        reply_refusal(r, r->route.name, result);
        return;
    }
    bool shows_object = !result->removed || r->route.kind->delete_returns_object ||
                        (r->route.kind == kind_service && !legacy_setting_is_enabled(r->api));
    if (shows_object && result->object) {
        if (result->removed)
            delete_reply_removed(r, result);
        else
            reply_object(r, 200, result->object);
        return;
    }
    char uid[UID_TEXT] = "";
    if (result->object) uid_text(&result->object->id->uid, uid);
    reply_status(r, &(struct status){.code = 200,
                                     .name = r->route.name,
                                     .group = r->route.served->group,
                                     .kind = r->route.kind->resource,
                                     .uid = uid});
}

/* With the deprecated orphanDependents=false, the response is 202 Accepted while dependents are still being deleted. */
static void delete_answer_cascading(struct request *r, const struct result *result)
{
    if (result->http >= 400 || result->removed || !result->object)
        delete_answer(r, result);
    else
        reply_object(r, 202, result->object);
}

/* The system PriorityClasses cannot be deleted. For those, this sends a 403 and returns true. */
static bool delete_is_forbidden(struct request *r)
{
    struct str name = r->route.name;
    if (r->route.kind != kind_priorityclass ||
        !(str_is(name, "system-cluster-critical") || str_is(name, "system-node-critical")))
        return false;
    reply_error(
        r, 403, "Forbidden",
        "priorityclasses.scheduling.k8s.io \"%.*s\" is forbidden: this is a system priority "
        "class and cannot be deleted",
        STR_ARGS(name));
    return true;
}

static void delete_send(struct request *r)
{
    const struct delete_options *o = r->state;
    istr ns = r->route.ns.p ? istr_find(r->route.ns) : NULL;
    if (r->route.ns.p && !ns)
        reply_not_found(r);
    else
        request_command(r, delete_command(r, o, ns, r->route.name),
                        o->cascades ? delete_answer_cascading : delete_answer);
}

static void delete_converted(struct request *r, struct conversion *c)
{
    (void)c;
    delete_send(r);
}

static void delete_fetched(struct request *r, struct fetch *f)
{
    if (!f->count)
        reply_not_found(r);
    else if (request_must_convert(r, f->objects[0]) && !legacy_setting_is_enabled(r->api))
        request_convert(r, f->objects, 1, delete_converted);
    else
        delete_send(r);
}

void serve_delete(struct request *r)
{
    struct delete_options o;
    if (!delete_options_parse(r, &o) || delete_is_forbidden(r)) return;
    struct delete_options *kept = r->state = mem_new(struct delete_options);
    *kept = o;
    r->state_free = free;
    /* A namespace that this master has not seen may exist all the same. As in Kubernetes, an object that cannot be
     * converted to the client's version is not deleted through it. */
    if ((r->route.ns.p && !istr_find(r->route.ns)) || request_converts(r))
        fetch_start(r, r->route.kind, r->route.ns, r->route.name, FRESH_LINEARIZABLE,
                    delete_fetched);
    else
        delete_send(r);
}
