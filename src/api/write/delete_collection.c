/* Serves DELETE for a collection. It deletes all objects that match the selectors, with a limited number of commands in
 * flight, and responds with the list of those objects once the last command is decided. */
#include "api/read/filter.h"
#include "api/read/list.h"
#include "api/server/conversion.h"
#include "api/server/reply.h"
#include "api/write/delete_options.h"
#include "api/write/handlers.h"
#include "base/budget.h"
#include "base/map.h"
#include "base/mem.h"

enum { BULK_IN_FLIGHT = 256 };

struct bulk_delete {
    struct delete_options options;
    struct filter filter;
    int64_t limit;           /* The number of objects to delete, in list order, or 0 for all. */
    struct object **objects; /* References to the objects to delete. */
    size_t count, next, in_flight;
    /* References to the objects of the collection, of which the first `filtered` have been checked. */
    struct object **candidates;
    size_t candidate_count, filtered;
    uint64_t revision;
    struct result worst; /* The first failure for an object that still exists. */
    /* The UIDs whose deletion has conflicted, and the first such result. */
    struct buf conflicted;
    struct result conflict;
};

static void bulk_free(void *state)
{
    struct bulk_delete *s = state;
    filter_free(&s->filter);
    doc_unref(s->worst.notes);
    buf_free(&s->conflicted);
    objects_free(s->objects, s->count);
    objects_free(s->candidates, s->candidate_count);
    mem_free(s);
}

static void bulk_reply(struct request *r)
{
    struct bulk_delete *s = r->state;
    if (s->worst.http) {
        if (!request_restart_for_admission(r, &s->worst))
            reply_refusal(r, (struct str){0}, &s->worst);
        return;
    }
    struct object **objects = s->objects;
    s->objects = NULL;
    list_reply(r, s->revision, objects, s->count);
}

/* A conflict means success only if the listed object is gone. A leader of an older version also reports one for an
 * object that kept changing during admission. */
static void bulk_check_conflicts(struct request *r, struct fetch *f)
{
    struct bulk_delete *s = r->state;
    struct map uids = {0};
    for (size_t at = 0; at < s->conflicted.len; at += sizeof(struct uid))
        map_put(&uids, s->conflicted.data + at, sizeof(struct uid), s);
    for (size_t i = 0; i < f->count && !s->worst.http; i++)
        if (map_get(&uids, &f->objects[i]->id->uid, sizeof(struct uid))) s->worst = s->conflict;
    map_free(&uids);
    bulk_reply(r);
}

static void bulk_continue(struct request *r);

/* Returns whether another client may have replaced the listed object with a new one of that name, which then fails the
 * precondition that bulk_continue has added. */
static bool bulk_may_be_replaced(const struct bulk_delete *s, const struct result *result)
{
    return str_is(str_of(result->reason), "Conflict") && !result_is_denial(result) &&
           !s->options.has_uid && !s->options.revision;
}

static void bulk_answer(struct command *c, const struct result *result)
{
    struct request *r = c->data;
    struct bulk_delete *s = r->state;
    s->in_flight--;
    if (r->x) request_pass_notes(r, result->notes, str_of(c->name), c->dry_run);
    if (result->http >= 400 && bulk_may_be_replaced(s, result)) {
        if (!s->conflicted.len)
            result_refuse(&s->conflict, result->http, result->reason, "%s", result->message);
        buf_append(&s->conflicted, &c->uid, sizeof c->uid);
    } else if (result->http >= 400 && result->http != 404 && !s->worst.http) {
        s->worst = *result;
        s->worst.object = NULL;
        s->worst.notes = doc_ref(result->notes);
        s->next = s->count; /* Send no more commands. */
    }
    if (result->revision > s->revision) s->revision = result->revision;
    bulk_continue(r);
    request_unref(r);
}

static void bulk_continue(struct request *r)
{
    struct bulk_delete *s = r->state;
    while (s->next < s->count && s->in_flight < BULK_IN_FLIGHT) {
        struct object *o = s->objects[s->next++];
        struct command *c = delete_command(r, &s->options, o->id->ns, object_name(o));
        /* The UID precondition protects a newer object with the same name from being deleted. */
        if (!c->has_uid) c->uid = o->id->uid;
        c->has_uid = true;
        s->in_flight++;
        request_send_command(r, c, bulk_answer);
    }
    if (s->in_flight || !r->x) return;
    if (s->conflicted.len && !s->worst.http)
        fetch_start(r, r->route.kind, r->route.ns, (struct str){0}, FRESH_LINEARIZABLE,
                    bulk_check_conflicts);
    else
        bulk_reply(r);
}

static void bulk_filter(struct task *t)
{
    struct request *r = container_of(t, struct request, task);
    struct bulk_delete *s = r->state;
    const struct budget budget = budget_of_ms(BUDGET_STEP_MS);
    while (s->filtered < s->candidate_count && (s->limit <= 0 || s->count < (size_t)s->limit)) {
        struct object *o = s->candidates[s->filtered++];
        if (filter_matches(&s->filter, o)) s->objects[s->count++] = object_ref(o);
        if (!budget_is_spent(&budget)) continue;
        request_run_later(r, bulk_filter);
        return;
    }
    bulk_continue(r);
}

/* Takes ownership of *objects, and sets it to NULL. */
static void bulk_choose(struct request *r, struct object ***objects, size_t count)
{
    struct bulk_delete *s = r->state;
    s->objects = mem_alloc((count + 1) * sizeof(struct object *));
    s->candidates = *objects;
    s->candidate_count = count;
    *objects = NULL;
    bulk_filter(&r->task);
}

static void bulk_converted(struct request *r, struct conversion *c)
{
    bulk_choose(r, &c->objects, c->count);
}

static void bulk_fetched(struct request *r, struct fetch *f)
{
    ((struct bulk_delete *)r->state)->revision = f->revision;
    if (request_converts(r))
        request_convert(r, f->objects, f->count, bulk_converted);
    else
        bulk_choose(r, &f->objects, f->count);
}

void serve_delete_collection(struct request *r)
{
    struct bulk_delete *s = mem_new(struct bulk_delete);
    r->state = s;
    r->state_free = bulk_free;
    if (!body_check_scope(r) || !delete_options_parse(r, &s->options) ||
        !filter_parse(r, &s->filter) || !list_number(r, "limit", &s->limit))
        return;
    fetch_start(r, r->route.kind, r->route.ns, (struct str){0}, FRESH_LINEARIZABLE, bulk_fetched);
}
