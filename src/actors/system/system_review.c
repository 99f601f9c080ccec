/* Commands that webhooks have to see: set aside, and decided again with the answer (command/review.h).
 *
 * A command that is set aside holds neither its actor nor the batch, so its object may change meanwhile.
 * Before it is carried out it must lead to just what was checked; else all begins again. It exists only in
 * this master's memory: when another one leads, the client's command is sent there, and reviewed again. */
#include "actors/admission/webhook_index.h"
#include "actors/system/system_internal.h"
#include "base/mem.h"
#include "proto/object/edit.h"

enum { ROUNDS_MAX = 5, REVIEW_BYTES_MAX = 128 * 1024 * 1024 };

/* Of what controllers write, only new objects of these kinds are reviewed: statuses, endpoints and deletions
 * keep the cluster alive, also while a webhook is down. */
static bool is_reviewed_of_controllers(const struct command *c)
{
    return c->op == COMMAND_CREATE && (c->kind == kind_pod || c->kind == kind_replicaset ||
                                       c->kind == kind_job || c->kind == kind_pvc);
}

static bool is_for_review(const struct command *c)
{
    return !webhook_index_exempts(c->kind) && (c->api_version || is_reviewed_of_controllers(c));
}

/* What the client has called, such as "scale" or "eviction", or NULL. */
static istr subresource_of(const struct command *c)
{
    struct str name =
        mp_str(doc_path(c->op == COMMAND_CONNECT ? c->body : c->client, "subresource"));
    if (!name.n && c->op == COMMAND_STATUS) name = STR("status");
    if (!name.n && c->op == COMMAND_BIND) name = STR("binding");
    return name.n ? istr_get(name) : NULL;
}

static enum rule_operation operation_of(const struct command *c, istr subresource)
{
    if (c->op == COMMAND_CONNECT) return RULE_CONNECT;
    bool posted =
        subresource && (!strcmp(subresource, "eviction") || !strcmp(subresource, "binding"));
    if (c->op == COMMAND_CREATE || posted) return RULE_CREATE;
    return c->op == COMMAND_DELETE ? RULE_DELETE : RULE_UPDATE;
}

enum review_step review_next(struct system *s, const struct command *c)
{
    struct webhook_index *x = s->options.reviewer ? admission_webhooks(s->admission) : NULL;
    if (!x || !x->configurations || !is_for_review(c)) return REVIEW_NONE;
    istr subresource = subresource_of(c);
    enum rule_operation operation = operation_of(c, subresource);
    const struct command_review *v = c->review;
    if (!(v && v->changed) &&
        webhook_index_has(x, REVIEW_CHANGE, c->kind, subresource != NULL, operation))
        return REVIEW_CHANGE;
    if (!(v && v->checked) &&
        webhook_index_has(x, REVIEW_CHECK, c->kind, subresource != NULL, operation))
        return REVIEW_CHECK;
    return REVIEW_NONE;
}

bool system_reviews_connections(struct system *s)
{
    struct webhook_index *x = s->options.reviewer ? admission_webhooks(s->admission) : NULL;
    const struct kind *const kinds[] = {kind_pod, kind_service, kind_node};
    bool has = false;
    for (int i = 0; x && i < 3; i++)
        has = has || webhook_index_has(x, REVIEW_CHANGE, kinds[i], true, RULE_CONNECT) ||
              webhook_index_has(x, REVIEW_CHECK, kinds[i], true, RULE_CONNECT);
    return has;
}

bool system_reviews_changes(struct system *s)
{
    struct webhook_index *x = s->options.reviewer ? admission_webhooks(s->admission) : NULL;
    return x && x->changers;
}

/* --- asking --- */

static struct object *object_of(struct world *w, const struct kind *kind, struct str name)
{
    return object_ref(world_get(w, kind, NULL, name));
}

static struct review *review_make(struct system *s, struct command *c, enum review_step step,
                                  struct decision *d)
{
    struct review *r = mem_new(struct review);
    r->step = step;
    r->kind = c->kind;
    r->api_version = c->api_version;
    r->subresource = subresource_of(c);
    r->operation = operation_of(c, r->subresource);
    r->ns = c->ns;
    r->name = mem_strdup(c->name);
    r->user = c->who;
    r->caller = doc_ref(c->client);
    r->dry_run = c->dry_run;
    r->timeout_ms = s->options.review_ms;
    r->old = object_ref(c->actor->object);
    if (c->op == COMMAND_CONNECT)
        r->connection = doc_ref(c->body);
    else if (c->op != COMMAND_DELETE)
        r->next = command_preview(s, c, d);
    if (c->op == COMMAND_CREATE && r->next) r->next->id->uid = (struct uid){0};
    if (c->ns) r->space = object_of(s->world, kind_namespace, istr_str(c->ns));
    if (c->kind->custom) r->definition = object_of(s->world, kind_crd, str_of(c->kind->key));
    webhook_index_list(admission_webhooks(s->admission), r);
    return r;
}

/* Remembers what is shown. A new object keeps what plugins gave it: an address of a Service, say, would
 * differ when it is decided again. */
static void review_remember(struct command *c, enum review_step step, const struct decision *d)
{
    struct command_review *v = c->review;
    struct doc *body = d->count ? d->events[0].body : NULL;
    v->revision = c->actor->object ? c->actor->object->revision : 0;
    if (step != REVIEW_CHECK) return;
    doc_unref(v->shown);
    v->shown = doc_ref(body);
    if (c->op != COMMAND_CREATE || !body) return;
    if (!v->given) v->given = doc_ref(c->body);
    doc_unref(c->body);
    c->body = doc_ref(body);
}

static struct command_review *command_review_of(struct command *c)
{
    if (c->review) return c->review;
    struct command_review *v = mem_new(struct command_review);
    list_init(&v->link);
    v->command = c;
    return c->review = v;
}

static struct review_load *load_of(struct system *s, const struct command *c)
{
    enum { PLACES = COUNT_OF(s->review_load_of) };
    return &s->review_load_of[c->kind->index % PLACES];
}

/* A quarter stays for other kinds, so that a dead webhook does not keep their commands out. */
static bool review_has_room(struct system *s, const struct command *c)
{
    const struct review_load *all = &s->review_load, *own = load_of(s, c);
    uint32_t most = s->options.reviews_max;
    return all->count < most && all->bytes < REVIEW_BYTES_MAX && own->count < most - most / 4 &&
           own->bytes < REVIEW_BYTES_MAX - REVIEW_BYTES_MAX / 4;
}

static size_t size_of(const struct object *o)
{
    return o ? o->body->len + status_size(o->status) : 0;
}

void review_ask(struct system *s, struct command *c, enum review_step step, struct decision *d)
{
    if (!review_has_room(s, c)) {
        command_refuse(c, 429, "TooManyRequests", "too many requests wait for admission webhooks");
        return;
    }
    struct command_review *v = command_review_of(c);
    struct review *r = review_make(s, c, step, d);
    review_remember(c, step, d);
    v->number = r->number = ++s->last_review;
    v->deadline_ms = s->options.host->monotonic_ms(s->options.host) + s->options.review_ms;
    v->bytes = size_of(r->old) + size_of(r->next);
    s->review_load.count++;
    s->review_load.bytes += v->bytes;
    load_of(s, c)->count++;
    load_of(s, c)->bytes += v->bytes;
    list_push(&s->reviewed, &v->link);
    map_put(&s->review_by_number, &v->number, sizeof v->number, v);
    c->actor = NULL; /* it may go meanwhile */
    s->options.reviewer->review(s->options.reviewer, r);
}

/* --- answers --- */

static struct command *review_take(struct system *s, struct command_review *v)
{
    map_del(&s->review_by_number, &v->number, sizeof v->number);
    list_remove(&v->link);
    s->review_load.count--;
    s->review_load.bytes -= v->bytes;
    load_of(s, v->command)->count--;
    load_of(s, v->command)->bytes -= v->bytes;
    v->number = 0;
    return v->command;
}

static void replace(struct doc **slot, struct doc *by)
{
    if (!by) return;
    doc_unref(*slot);
    *slot = doc_ref(by);
}

static void review_apply(struct command *c, const struct review *r)
{
    struct command_review *v = c->review;
    command_review_note(v, r->notes);
    if (r->step == REVIEW_CHECK) {
        v->checked = true;
        return;
    }
    v->changed = true;
    if (!r->changed) return;
    c->needs_repair = false; /* what was changed has been validated */
    c->keeps_generation = false;
    if (c->op != COMMAND_STATUS || c->body) replace(&c->body, r->body);
    if (c->op != COMMAND_UPDATE) replace(&c->status, r->status);
    if (c->op == COMMAND_CREATE) c->node = r->node;
}

void system_reviewed(struct system *s, struct review *r)
{
    struct command_review *v = map_get(&s->review_by_number, &r->number, sizeof r->number);
    struct command *c = v ? review_take(s, v) : NULL;
    if (c) review_apply(c, r);
    if (c && r->result.http >= 400)
        command_answer(c, &r->result);
    else if (c)
        system_go_on(s, c);
    review_free(r);
}

/* Begins again, with what the client sent if the object is new. */
static void review_begin_again(struct system *s, struct command *c)
{
    struct command_review *v = c->review;
    v->changed = v->checked = false;
    replace(&c->body, v->given);
    doc_unref(v->given);
    v->given = NULL;
    /* Only who has changed the object still counts: the changes stay. */
    struct mp changers = doc_path(v->notes, "changedBy");
    struct doc *notes = changers.count ? edit_doc(NULL, "changedBy", changers.raw) : NULL;
    doc_unref(v->notes);
    v->notes = notes;
    if (++v->rounds > ROUNDS_MAX)
        command_refuse(
            c, 409, "Conflict",
            "the object has changed each time while admission webhooks were asked about it; "
            "try again");
    else
        system_go_on(s, c);
}

bool review_holds(struct system *s, struct actor *a, struct command *c, const struct decision *d)
{
    const struct command_review *v = c->review;
    if (!v->checked) return true;
    uint64_t revision = a->object ? a->object->revision : 0;
    const struct doc *body = d->count ? d->events[0].body : NULL;
    bool refused = d->result.http >= 400;
    if (refused ? !v->given : revision == v->revision && doc_equal(body, v->shown)) return true;
    review_begin_again(s, c);
    return false;
}

void reviews_expire(struct system *s, uint64_t now_ms)
{
    while (!list_empty(&s->reviewed)) {
        struct command_review *v = container_of(s->reviewed.next, struct command_review, link);
        if (now_ms < v->deadline_ms) return;
        command_refuse(review_take(s, v), 504, "Timeout",
                       "request did not complete within requested timeout");
    }
}

void reviews_abandon(struct system *s)
{
    while (!list_empty(&s->reviewed)) {
        struct command_review *v = container_of(s->reviewed.next, struct command_review, link);
        command_refuse(review_take(s, v), 503, "ServiceUnavailable",
                       "the leader changed, try again");
    }
}
