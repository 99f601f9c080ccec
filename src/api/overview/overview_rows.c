#include "api/overview/overview_rows.h"

#include "actors/controllers/common/object_body.h"
#include "proto/codec/json.h"
#include "proto/object/condition.h"
#include "proto/record/record.h"

/* Where a kind says how many pods it wants and has. */
struct workload {
    const struct kind **kind;
    const char *wanted, *wanted_status, *ready;
};
static const struct workload workloads[] = {
    {&kind_deployment, "spec.replicas", NULL, "readyReplicas"},
    {&kind_statefulset, "spec.replicas", NULL, "readyReplicas"},
    {&kind_daemonset, NULL, "desiredNumberScheduled", "numberReady"},
    {&kind_cronjob, NULL, NULL, NULL},
    /* Those above may own those below. */
    {&kind_job, NULL, "active", "ready"},
    {&kind_replicaset, "spec.replicas", NULL, "readyReplicas"},
    {&kind_rc, "spec.replicas", NULL, "readyReplicas"},
};
enum { WORKLOADS = sizeof workloads / sizeof *workloads };

const struct kind *overview_kind(unsigned index)
{
    if (index == 0) return kind_node;
    if (index <= WORKLOADS) return *workloads[index - 1].kind;
    return index == WORKLOADS + 1 ? kind_pod : NULL;
}

/* --- the places of rows --- */

/* The next object of this map gets the next row. */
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

static void put_pod(struct overview_rows *rows, const struct object *o)
{
    struct buf *json = &rows->json;
    struct table_pod_state state;
    if (rows->body != o->body) rows->owner = row_of_owner(rows, o->body);
    rows->body = o->body;
    table_read_pod(&rows->table, o, &state);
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

static void rows_begin(struct overview_rows *rows, const struct object *o)
{
    struct buf *json = &rows->json;
    const struct kind *kind = o->id->kind, *last = rows->kind;
    bool pods = kind == kind_pod;
    if (!last) buf_puts(json, "\"nodes\":[");
    if (kind != kind_node && (!last || last == kind_node)) buf_puts(json, "],\"workloads\":[");
    if (pods && last != kind_pod) buf_puts(json, "],\"pods\":{");
    bool first = pods ? o->id->ns != rows->ns : !last || (last == kind_node && kind != kind_node);
    if (pods && first) {
        if (rows->ns) buf_puts(json, "],");
        json_write_str(istr_str(o->id->ns), json);
        buf_puts(json, ":[");
        rows->ns = o->id->ns;
    }
    if (!first) buf_putc(json, ',');
    rows->kind = kind;
}

void overview_rows_init(struct overview_rows *rows, int64_t now_s)
{
    *rows = (struct overview_rows){.memory = arena_new(), .table.now_s = now_s};
}

void overview_rows_add(struct overview_rows *rows, const struct object *o)
{
    rows_begin(rows, o);
    if (o->id->kind == kind_node)
        put_node(rows, o);
    else if (o->id->kind == kind_pod)
        put_pod(rows, o);
    else
        put_workload(rows, o);
}

void overview_rows_end(struct overview_rows *rows)
{
    const struct kind *last = rows->kind;
    if (!last) buf_puts(&rows->json, "\"nodes\":[");
    if (!last || last == kind_node) buf_puts(&rows->json, "],\"workloads\":[");
    if (last != kind_pod) buf_puts(&rows->json, "],\"pods\":{");
    buf_puts(&rows->json, rows->ns ? "]}" : "}");
}

void overview_rows_free(struct overview_rows *rows)
{
    buf_free(&rows->json);
    map_free(&rows->nodes);
    map_free(&rows->owners);
    arena_free(rows->memory);
}
