#include "api/server/core_access.h"

#include "actors/objects/command/review.h"
#include "actors/remote_nodes/remotes_walk.h"
#include "api/server/reply.h"
#include "api/server/request_audit.h"
#include "base/mem.h"

#include <sodium.h>

void api_query(struct api *a, struct gate_query *query, enum freshness freshness)
{
    query->home = a->options.home;
    query->freshness = freshness;
    gate_query(a->options.gate, query);
}

void objects_free(struct object **objects, size_t count)
{
    if (!objects) return;
    for (size_t i = 0; i < count; i++) {
        objects_prefetch(objects, i, count);
        object_unref(objects[i]);
    }
    mem_free(objects);
}

static void fetch_free(struct fetch *f)
{
    objects_free(f->objects, f->count);
    if (f->status) gate_status_free(f->status);
    mem_free(f->status);
    mem_free(f->ns);
    mem_free(f->name);
    mem_free(f->node);
    mem_free(f);
}

static void fetch_one(struct fetch *f, struct world *w, istr ns)
{
    struct object *o = world_get(w, f->kind, ns, str_of(f->name));
    if (!o) return;
    f->objects = mem_alloc(sizeof(struct object *));
    f->objects[f->count++] = object_ref(o);
}

/* The core runs all reads that the quorum has confirmed in one step. A large one therefore stops early and is posted
 * again, so that it gets a step of its own. The state can only become newer meanwhile. */
static void fetch_all(struct fetch *f, struct world *w, istr ns)
{
    enum { CONFIRMED_OBJECTS_MAX = 1024 };
    size_t cap = ns ? 64 : world_count(w, f->kind);
    f->objects = mem_alloc((cap + 1) * sizeof(struct object *));
    for (struct actor *a = world_first(w, f->kind, ns); a; a = world_next(a, ns)) {
        if (f->count == CONFIRMED_OBJECTS_MAX && f->query.freshness == FRESH_LINEARIZABLE) {
            mem_free(f->objects);
            f->objects = NULL;
            f->count = 0;
            f->is_postponed = true;
            return;
        }
        if (f->count == cap) {
            cap = cap * 2 + 1;
            f->objects = mem_resize(f->objects, (cap + 1) * sizeof(struct object *));
        }
        f->objects[f->count++] = a->object;
    }
    for (size_t i = 0; i < f->count; i++) {
        objects_prefetch(f->objects, i, f->count);
        object_ref(f->objects[i]);
    }
}

/* Runs on the core thread. */
static void fetch_on_core(struct gate_query *a, struct system *s)
{
    struct fetch *f = container_of(a, struct fetch, query);
    struct world *w = system_world(s);
    f->revision = w->revision;
    if (!f->kind) {
        struct gate *g = f->request->api->options.gate;
        f->status = mem_new(struct gate_status);
        f->status->revision = w->revision;
        f->status->digest = w->digest;
        if (g->status) g->status(g, f->status);
        return;
    }
    istr ns = f->ns ? istr_find(str_of(f->ns)) : NULL;
    if (f->ns && !ns) return; /* No object has ever been in a namespace with that name. */
    f->unchanged = f->known && f->known <= w->revision && world_changed(w, f->kind) <= f->known;
    if (f->known && f->unchanged != f->if_unchanged) return;
    if (f->name)
        fetch_one(f, w, ns);
    else if (!f->node || !remotes_list_pods(w, str_of(f->node), ns, &f->objects, &f->count))
        fetch_all(f, w, ns);
}

static void fetch_done(struct gate_query *a, int status)
{
    struct fetch *f = container_of(a, struct fetch, query);
    struct request *r = f->request;
    if (r->x && f->is_postponed) {
        f->is_postponed = false;
        a->awaited_revision = 0;
        api_query(r->api, a, FRESH_ANY);
        return;
    }
    if (r->x && status)
        reply_error(r, status == E_TIMEOUT ? 504 : 503, NULL,
                    "the masters have no leader that could confirm this read: %s",
                    error_string(status));
    else if (r->x)
        f->then(r, f);
    fetch_free(f);
    request_unref(r);
}

static struct fetch *fetch_new(struct request *r, const struct kind *kind, struct str ns,
                               void (*then)(struct request *r, struct fetch *f))
{
    struct fetch *f = mem_new(struct fetch);
    f->request = request_ref(r);
    f->kind = kind ? kind_identity(kind) : NULL;
    f->ns = ns.p ? mem_strndup(ns.p, ns.n) : NULL;
    f->then = then;
    f->query = (struct gate_query){.on_core = fetch_on_core, .done = fetch_done};
    uint64_t revision;
    if (r->x && r->api->options.gate->follows &&
        str_to_u64(http_param(r->x, "resourceVersion"), &revision))
        f->query.awaited_revision = revision;
    return f;
}

void fetch_start(struct request *r, const struct kind *kind, struct str ns, struct str name,
                 enum freshness freshness, void (*then)(struct request *r, struct fetch *f))
{
    struct fetch *f = fetch_new(r, kind, ns, then);
    f->name = name.p ? mem_strndup(name.p, name.n) : NULL;
    api_query(r->api, &f->query, freshness);
}

void fetch_node_pods(struct request *r, struct str ns, struct str node, enum freshness freshness,
                     void (*then)(struct request *r, struct fetch *f))
{
    struct fetch *f = fetch_new(r, kind_pod, ns, then);
    f->node = mem_strndup(node.p, node.n);
    api_query(r->api, &f->query, freshness);
}

void fetch_changed(struct request *r, const struct kind *kind, struct str ns, uint64_t known,
                   enum freshness freshness, void (*then)(struct request *r, struct fetch *f))
{
    struct fetch *f = fetch_new(r, kind, ns, then);
    f->known = known;
    api_query(r->api, &f->query, freshness);
}

void request_pass_notes(struct request *r, const struct doc *notes, struct str name, bool dry_run)
{
    mp_each(it, doc_path(notes, "warnings")) reply_warn(r, mp_str(it.value));
    mp_each(it, doc_path(notes, "annotations")) {
        mem_auto char *key = mem_strndup(it.key.p, it.key.n);
        request_annotate(r, key, mp_str(it.value));
    }
    r->excluded_us += (uint64_t)mp_i64(doc_path(notes, "webhookUs"), 0);
    struct mp refusers = doc_path(notes, "refusedBy");
    if (refusers.count && !dry_run && r->api->refused) r->api->refused(r, name, refusers);
}

bool request_restart_for_admission(struct request *r, const struct result *result)
{
    if (result->http != 409 || r->is_readmitted || !str_is(str_of(result->reason), REVIEW_REQUIRED))
        return false;
    r->is_readmitted = true;
    r->admitted = 0;
    buf_clear(&r->repeated);
    request_clear_state(r);
    r->api->serve(r);
    return true;
}

static void command_done(struct command *c, const struct result *result)
{
    struct request *r = c->data;
    if (r->x && result->notes) request_pass_notes(r, result->notes, str_of(c->name), c->dry_run);
    if (r->x && !request_restart_for_admission(r, result)) r->on_result(r, result);
    request_unref(r);
}

void fetch_unchanged(struct request *r, const struct kind *kind, struct str ns, uint64_t known,
                     enum freshness freshness, void (*then)(struct request *r, struct fetch *f))
{
    struct fetch *f = fetch_new(r, kind, ns, then);
    f->known = known;
    f->if_unchanged = true;
    api_query(r->api, &f->query, freshness);
}

/* A document has been validated before it is split. */
static bool command_doc_is_valid(const struct doc *d)
{
    return !d || d->part_count || mp_valid(doc_bytes(d).p, d->len);
}

void request_send_command(struct request *r, struct command *c,
                          void (*done)(struct command *c, const struct result *result))
{
    c->request = request_next_id(r);
    c->client = doc_ref(r->client);
    c->data = request_ref(r);
    c->done = done;
    gate_command(r->api->options.gate, c, r->api->options.home);
}

void request_command(struct request *r, struct command *c,
                     void (*then)(struct request *r, const struct result *result))
{
    /* Every master folds a committed event, and does so again on every start. A document that a bug has damaged must
     * therefore be stopped here, where it fails only one request. */
    if (!command_doc_is_valid(c->body) || !command_doc_is_valid(c->status)) {
        command_free(c);
        reply_error(r, 500, NULL, "the object to be stored is damaged");
        return;
    }
    r->on_result = then;
    request_send_command(r, c, command_done);
}
