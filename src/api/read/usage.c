/* Serves metrics.k8s.io, the CPU and memory usage of nodes and pods that `kubectl top` shows. None of it is stored.
 * This master reads the requested nodes or pods, gets the latest reports of their nodes from the leader, and builds the
 * response from both. */
#include "api/read/filter.h"
#include "api/read/handlers.h"
#include "api/read/list.h"
#include "api/server/reply.h"
#include "base/budget.h"
#include "base/mem.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/quantity.h"

#include <stdio.h>

/* The handler's state. `objects` holds the nodes or pods. report_of[i] is the index of the report for objects[i] in the
 * query, which lists each node only once. */
struct usage_reading {
    struct usage_query query;
    struct request *request; /* Holds a reference while the query is in progress. */
    struct filter filter;
    struct object **objects;
    size_t *report_of;
    size_t count, at;
    struct object **found; /* The metrics of the objects before index `at`. */
    size_t found_count;
    uint64_t revision;
};

static void reading_free(void *state)
{
    struct usage_reading *u = state;
    filter_free(&u->filter);
    objects_free(u->objects, u->count);
    objects_free(u->found, u->found_count);
    for (size_t i = 0; i < u->query.count; i++) usage_report_unref(u->query.reports[i]);
    mem_free(u->query.reports);
    mem_free(u->query.nodes);
    mem_free(u->report_of);
    mem_free(u);
}

/* --- the objects of the response --- */

static void put_usage(struct buf *out, const struct usage_sample *f)
{
    char cpu[24];
    buf_auto struct buf memory = BUF_INIT;
    snprintf(cpu, sizeof cpu, "%uu", f->cpu);
    quantity_format_like((int64_t)f->memory * 1000, STR("1Ki"), &memory);
    record_write(out, RECORD(FIELD_TEXT("cpu", f->cpu ? cpu : "0"), FIELD_TEXT("memory", &memory)));
}

/* Returns the NodeMetrics or PodMetrics for the object, or NULL if the report has no samples for it. */
static struct object *metrics_new(const struct kind *kind, const struct object *o,
                                  const struct usage_report *r)
{
    static const struct uid whole_node;
    bool of_pod = kind == kind_podmetrics;
    const struct usage_sample *f;
    size_t count = r ? usage_find(r, of_pod ? &o->id->uid : &whole_node, &f) : 0;
    if (!count) return NULL;
    char window[32];
    buf_auto struct buf usage = BUF_INIT;
    record_list_auto struct record_list containers = {0};
    snprintf(window, sizeof window, "%u.%03us", r->window_ms / 1000, r->window_ms % 1000);
    for (size_t i = 0; of_pod && i < count; i++) {
        put_usage(&usage, &f[i]);
        record_list_add(&containers,
                        RECORD(FIELD_TEXT("name", usage_container_name(&f[i], o->body)),
                               FIELD_VALUE("usage", &usage)));
        buf_clear(&usage);
    }
    if (!of_pod) put_usage(&usage, f);
    struct doc *body =
        RECORD_DOC(FIELD_MAP("metadata", OMIT_EMPTY(FIELD_VALUE("labels", object_labels(o)))),
                   FIELD_TIME("timestamp", r->at_ms / 1000), FIELD_TEXT("window", window),
                   of_pod ? FIELD_LIST("containers", &containers) : FIELD_VALUE("usage", &usage));
    struct ident *id = ident_new(kind, o->id->ns, object_name(o));
    id->created_s = r->at_ms / 1000;
    return object_new(id, body, NULL);
}

static void usage_reply(struct request *r, struct usage_reading *u)
{
    size_t count = u->found_count;
    struct object **found = u->found;
    u->found = NULL;
    r->form.protobuf = false; /* Metrics fall back to JSON, as custom resources do. */
    if (!r->route.name.p) {
        list_reply(r, u->revision, found, count); /* This takes ownership of `found`. */
        return;
    }
    if (count)
        reply_object(r, 200, found[0]);
    else
        reply_not_found(r);
    objects_free(found, count);
}

static void usage_step(struct task *t)
{
    struct request *r = container_of(t, struct request, task);
    struct usage_reading *u = r->state;
    const struct budget budget = budget_of_ms(BUDGET_STEP_MS);
    for (; u->at < u->count && !budget_is_spent(&budget); u->at++) {
        struct object *o =
            metrics_new(r->route.kind, u->objects[u->at], u->query.reports[u->report_of[u->at]]);
        if (o) u->found[u->found_count++] = o;
    }
    if (u->at < u->count)
        request_run_later(r, usage_step);
    else
        usage_reply(r, u);
}

/* --- reading --- */

static void usage_done(struct usage_query *q, int status)
{
    struct usage_reading *u = container_of(q, struct usage_reading, query);
    struct request *r = u->request;
    if (r->x && status)
        reply_error(r, 503, NULL, "cannot get resource usage from the leader: %s",
                    error_string(status));
    else if (r->x)
        usage_step(&r->task);
    request_unref(r);
}

static istr node_of(const struct object *o)
{
    return o->id->kind == kind_pod ? o->node : istr_get(object_name(o));
}

/* Fills query.nodes with each needed node once. It drops pods without a node, and objects that do not match the
 * filter. */
static void choose_nodes(struct usage_reading *u)
{
    struct map seen = {0}; /* Maps a node to its element of query.nodes. */
    size_t kept = 0;
    u->query.nodes = mem_alloc((u->count + 1) * sizeof *u->query.nodes);
    u->report_of = mem_alloc((u->count + 1) * sizeof *u->report_of);
    for (size_t i = 0; i < u->count; i++) {
        struct object *o = u->objects[i];
        istr node = node_of(o);
        if (!node || !filter_matches(&u->filter, o)) {
            object_unref(o);
            continue;
        }
        istr *next = &u->query.nodes[u->query.count], *place;
        *next = node;
        place = map_get(&seen, next, sizeof *next);
        if (!place) {
            place = next;
            map_put(&seen, place, sizeof *place, place);
            u->query.count++;
        }
        u->report_of[kept] = (size_t)(place - u->query.nodes);
        u->objects[kept++] = o;
    }
    u->count = kept;
    u->query.reports = mem_zalloc((u->query.count + 1) * sizeof(struct usage_report *));
    map_free(&seen);
}

static void usage_fetched(struct request *r, struct fetch *f)
{
    struct usage_reading *u = r->state;
    u->objects = f->objects;
    u->count = f->count;
    u->revision = f->revision;
    f->objects = NULL;
    choose_nodes(u);
    u->found = mem_alloc((u->count + 1) * sizeof(struct object *));
    u->request = request_ref(r);
    u->query.home = r->api->options.home;
    u->query.done = usage_done;
    gate_usage(r->api->options.gate, &u->query);
}

void serve_usage(struct request *r)
{
    if (!r->api->options.gate->usage) {
        reply_error(r, 503, NULL, "resource usage is not available in history");
        return;
    }
    struct usage_reading *u = mem_new(struct usage_reading);
    r->state = u;
    r->state_free = reading_free;
    if (!filter_parse(r, &u->filter)) return;
    fetch_start(r, r->route.kind == kind_podmetrics ? kind_pod : kind_node, r->route.ns,
                r->route.name, FRESH_ANY, usage_fetched);
}
