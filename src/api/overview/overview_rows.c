#include "api/overview/overview_rows.h"

#include "base/mem.h"
#include "proto/codec/json.h"
#include "proto/object/condition.h"
#include "proto/object/owners.h"
#include "proto/record/record.h"

#include <stdio.h>

/* The fields in which a workload kind stores its desired and ready numbers of pods. */
struct workload {
    const struct kind **kind;
    const char *wanted, *wanted_status, *ready;
};
static const struct workload workloads[] = {
    {.kind = &kind_deployment, .wanted = "spec.replicas", .ready = "readyReplicas"},
    {.kind = &kind_statefulset, .wanted = "spec.replicas", .ready = "readyReplicas"},
    {.kind = &kind_daemonset, .wanted_status = "desiredNumberScheduled", .ready = "numberReady"},
    {.kind = &kind_cronjob},
    /* The kinds above may own the kinds below, so they must get their rows first. */
    {.kind = &kind_job, .wanted_status = "active", .ready = "ready"},
    {.kind = &kind_replicaset, .wanted = "spec.replicas", .ready = "readyReplicas"},
    {.kind = &kind_rc, .wanted = "spec.replicas", .ready = "readyReplicas"},
};
enum { WORKLOADS = COUNT_OF(workloads) };

const struct kind *overview_kind(unsigned index)
{
    if (index == 0) return kind_node;
    if (index <= WORKLOADS) return *workloads[index - 1].kind;
    if (index == WORKLOADS + 1) return kind_endpoints;
    if (index == WORKLOADS + 2) return kind_service;
    return index == WORKLOADS + 3 ? kind_pod : NULL;
}

/* --- row numbers --- */

/* Assigns the next row number in this map to `key`. */
static void row_remember(struct overview_rows *rows, struct map *m, struct str key)
{
    uint32_t *row = arena_new_of(rows->memory, uint32_t);
    *row = (uint32_t)m->count;
    map_put(m, key.p, key.n, row);
}

static int64_t row_find(const struct map *m, struct str key)
{
    const uint32_t *row = map_get(m, key.p, key.n);
    return row ? (int64_t)*row : -1;
}

static struct str uid_key(const struct uid *uid)
{
    return (struct str){(const char *)uid->bytes, sizeof uid->bytes};
}

static int64_t row_of_owner(const struct overview_rows *rows, const struct doc *body)
{
    struct uid uid;
    return body_controller_uid(body, &uid) ? row_find(&rows->owners, uid_key(&uid)) : -1;
}

/* --- rows --- */

static void put_node(struct overview_rows *rows, const struct object *o)
{
    struct buf *json = &rows->json;
    bool ready = status_condition_is_true(o->status, "Ready");
    bool closed = mp_bool(doc_path(o->body, "spec.unschedulable"), false);
    row_remember(rows, &rows->nodes, object_name(o));
    record_write_json(json, FIELD_ARRAY(NULL, FIELD_TEXT(NULL, object_name(o)),
                                        FIELD_TEXT(NULL, ready ? "Ready" : "NotReady"),
                                        FIELD_IF(closed, FIELD_TEXT(NULL, "SchedulingDisabled"))));
}

static const struct workload *workload_of(const struct kind *kind)
{
    unsigned i = 0;
    while (*workloads[i].kind != kind) i++;
    return &workloads[i];
}

static void put_workload(struct overview_rows *rows, const struct object *o)
{
    struct buf *json = &rows->json;
    const struct workload *w = workload_of(o->id->kind);
    int64_t wanted = w->wanted ? mp_i64(doc_path(o->body, w->wanted), 1) : 0;
    if (w->wanted_status) wanted = mp_i64(status_path(o->status, w->wanted_status), 0);
    bool job = o->id->kind == kind_job;
    const char *state = o->deleted_s                                             ? "Terminating"
                        : job && status_condition_is_true(o->status, "Failed")   ? "Failed"
                        : job && status_condition_is_true(o->status, "Complete") ? "Complete"
                                                                                 : NULL;
    record_write_json(
        json,
        FIELD_ARRAY(NULL, FIELD_TEXT(NULL, o->id->kind->kind),
                    FIELD_TEXT(NULL, istr_str(o->id->ns)), FIELD_TEXT(NULL, object_name(o)),
                    FIELD_INT(NULL, row_of_owner(rows, o->body)), FIELD_INT(NULL, wanted),
                    FIELD_INT(NULL, w->ready ? mp_i64(status_path(o->status, w->ready), 0) : 0),
                    OMIT_EMPTY(FIELD_TEXT(NULL, state))));
    row_remember(rows, &rows->owners, uid_key(&o->id->uid));
}

/* Returns "namespace/name", which is the same for a Service and its Endpoints. */
static struct str endpoints_key(struct overview_rows *rows, const struct object *o)
{
    mem_auto char *key = mem_printf("%s/%s", o->id->ns, o->id->name);
    return str_of(arena_text(rows->memory, str_of(key)));
}

static uint32_t count_addresses(const struct object *endpoints, const char *list)
{
    uint32_t count = 0;
    mp_each(set, doc_path(endpoints->body, "subsets")) {
        struct mp addresses = mp_get(set.value, list);
        if (addresses.type == MP_ARRAY) count += addresses.count;
    }
    return count;
}

static void put_service(struct overview_rows *rows, const struct object *o)
{
    struct str key = endpoints_key(rows, o);
    const struct object *e = map_get(&rows->endpoints, key.p, key.n);
    record_write_json(
        &rows->json,
        FIELD_ARRAY(NULL, FIELD_TEXT(NULL, istr_str(o->id->ns)), FIELD_TEXT(NULL, object_name(o)),
                    FIELD_IF(e, FIELD_UINT(NULL, count_addresses(e, "addresses"))),
                    FIELD_IF(e, FIELD_UINT(NULL, count_addresses(e, "notReadyAddresses")))));
}

static void put_pod(struct overview_rows *rows, const struct object *o)
{
    struct buf *json = &rows->json;
    struct table_pod_state state;
    if (rows->body != o->body) rows->owner = row_of_owner(rows, o->body);
    rows->body = o->body;
    table_read_pod(&rows->table, o, &state);
    /* A pod that is being deleted often exits with an error, which should not be shown as a problem. */
    if (o->deleted_s && strcmp(state.text, "Unknown") != 0)
        snprintf(state.text, sizeof state.text, "Terminating");
    int64_t node = o->node ? row_find(&rows->nodes, istr_str(o->node)) : -1;
    bool well =
        strcmp(state.text, "Running") == 0 && state.ready == state.containers && !state.restarts;
    record_write_json(
        json, FIELD_ARRAY(
                  NULL, FIELD_TEXT(NULL, object_name(o)),
                  o->node && node < 0 ? FIELD_TEXT(NULL, istr_str(o->node)) : FIELD_INT(NULL, node),
                  FIELD_INT(NULL, rows->owner),
                  FIELD_IF(!well,
                           FIELD_GROUP(
                               FIELD_TEXT(NULL, state.text), FIELD_INT(NULL, state.ready),
                               FIELD_INT(NULL, state.containers), FIELD_INT(NULL, state.restarts),
                               FIELD_IF(state.restarted_s,
                                        FIELD_INT(NULL, rows->table.now_s - state.restarted_s))))));
}

/* --- arrays --- */

static const struct {
    const char *name, *opening;
    void (*put)(struct overview_rows *rows, const struct object *o);
} parts[OVERVIEW_PARTS] = {
    {.name = "nodes", .opening = "\"nodes\":[", .put = put_node},
    {.name = "workloads", .opening = "],\"workloads\":[", .put = put_workload},
    {.name = "services", .opening = "],\"services\":[", .put = put_service},
    {.name = "pods", .opening = "],\"pods\":{", .put = put_pod},
};

static enum overview_part part_of(const struct kind *kind)
{
    return kind == kind_node      ? PART_NODES
           : kind == kind_pod     ? PART_PODS
           : kind == kind_service ? PART_SERVICES
                                  : PART_WORKLOADS;
}

static void begin_parts_up_to(struct overview_rows *rows, enum overview_part part)
{
    for (; rows->begun <= part; rows->empty = true)
        buf_puts(&rows->json, parts[rows->begun++].opening);
}

static void begin_namespace(struct overview_rows *rows, istr ns)
{
    if (rows->ns) buf_puts(&rows->json, "],");
    json_write_str(istr_str(ns), &rows->json);
    buf_puts(&rows->json, ":[");
    rows->ns = ns;
    rows->empty = true;
}

void overview_rows_init(struct overview_rows *rows, int64_t now_s)
{
    *rows = (struct overview_rows){.memory = arena_new(), .table.now_s = now_s};
}

void overview_rows_add(struct overview_rows *rows, const struct object *o)
{
    if (o->id->kind == kind_endpoints) {
        struct str key = endpoints_key(rows, o);
        map_put(&rows->endpoints, key.p, key.n, (void *)o);
        return;
    }
    enum overview_part part = part_of(o->id->kind);
    begin_parts_up_to(rows, part);
    if (part == PART_PODS && o->id->ns != rows->ns) begin_namespace(rows, o->id->ns);
    if (!rows->empty) buf_putc(&rows->json, ',');
    rows->empty = false;
    parts[part].put(rows, o);
}

void overview_rows_hide(struct overview_rows *rows, const struct object *o)
{
    const struct kind *kind = o->id->kind;
    struct uid owner;
    if (kind == kind_endpoints) return;
    /* Users think of a Deployment and its ReplicaSets as one workload, so owned workloads are not counted. */
    if (part_of(kind) == PART_WORKLOADS && body_controller_uid(o->body, &owner)) return;
    rows->hidden[part_of(kind)]++;
}

void overview_rows_end(struct overview_rows *rows)
{
    record_list_auto struct record_list hidden = {0};
    begin_parts_up_to(rows, PART_PODS);
    buf_puts(&rows->json, rows->ns ? "]}" : "}");
    for (unsigned i = 0; i < OVERVIEW_PARTS; i++)
        if (rows->hidden[i])
            record_list_add_pair(&hidden, str_of(parts[i].name), FIELD_UINT(NULL, rows->hidden[i]));
    if (!hidden.count) return;
    buf_puts(&rows->json, ",\"hidden\":");
    record_write_json(&rows->json, RECORD(FIELD_PAIRS(&hidden)));
}

void overview_rows_free(struct overview_rows *rows)
{
    buf_free(&rows->json);
    map_free(&rows->nodes);
    map_free(&rows->owners);
    map_free(&rows->endpoints);
    arena_free(rows->memory);
}
