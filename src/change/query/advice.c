/* Plans the undo commands that a diagnosis suggests, and adds the results to them. */
#include "base/clock.h"
#include "base/mem.h"
#include "change/query/queries.h"
#include "change/steps/steps.h"
#include "history/diagnosis/window/objects.h"
#include "proto/codec/json.h"
#include "proto/object/object_fields.h"

/* The plans get a share of the query's remaining time, because the client still has logs to fetch. Those of the lesser
 * suspects get even less. */
enum { ADVICE_TIME_DIVISOR = 4, LESSER_MS = 500, ADVICE_PLANS_MAX = 20 };
/* A plan takes time for every pod, so in a large cluster only the first may start after OVERDUE_MS of the query. */
enum { MANY_PODS = 1000, OVERDUE_MS = 1200 };

struct advice {
    struct past_question *q;
    struct past_log *log;
    struct map planned; /* The completed `undo` members, as documents, by their original bytes. */
    uint64_t end_ms;
};

static bool advice_is_overdue(const struct advice *a)
{
    struct past_reader *r = a->q->reader;
    struct object *pods[MANY_PODS];
    if (!a->planned.count || !r->present || clock_wall_ms() - a->q->now_ms < OVERDUE_MS)
        return false;
    size_t count = r->present(r, kind_pod, ALL_NAMESPACES, pods, MANY_PODS);
    for (size_t i = 0; i < count; i++) object_unref(pods[i]);
    return count == MANY_PODS;
}

static int advice_ask(struct advice *a, struct mp undo, struct buf *plan, struct error *err)
{
    buf_auto struct buf revisions = BUF_INIT;
    if (a->planned.count >= ADVICE_PLANS_MAX || clock_now_ms() >= a->end_ms || advice_is_overdue(a))
        return error_set(err, E_TIMEOUT, "add --dry-run to see what it would do");
    mp_path_each(it, undo, "revisions")
        buf_printf(&revisions, "%s%lld", revisions.len ? "," : "", (long long)mp_i64(it.value, 0));
    struct past_question q = {.params = {.ns = a->q->params.ns, .revisions = revisions.data},
                              .reader = a->q->reader,
                              .coverage = a->q->coverage,
                              .now_ms = a->q->now_ms,
                              .end_ms = a->end_ms};
    /* The plan compares old Secrets if the client may read them. No value enters a fork or the response. */
    bool hides_secrets = a->q->hides_secrets;
    a->q->hides_secrets = false;
    int rc = undo_answer(&q, a->log, NULL);
    a->q->hides_secrets = hides_secrets;
    if (!rc) rc = json_parse_response(buf_str(&q.json), plan, &q.err);
    *err = q.err;
    buf_free(&q.json);
    return rc;
}

/* If no failing pod has the undone values, the symptom can end only when the ready ones that have them are replaced. */
static bool advice_needs_all_pods(const struct undo_steps *steps)
{
    bool has_ready = false;
    mp_path_each(it, steps->plan, "staleObjects") {
        const struct undo_step *step = undo_steps_named(steps, mp_get(it.value, "cause"));
        if (!step || mp_get(it.value, "obstacle").type) continue;
        /* The running Jobs of a CronJob keep the undone template, and go on using what the others lack. */
        has_ready |= undo_step_is_of(step, kind_cronjob->key) &&
                     mp_is(mp_get(it.value, "resource"), kind_job->key) &&
                     value_int(it.value, "progress", 0);
        if (mp_get(it.value, "optional").type) continue;
        if (!mp_bool(mp_get(it.value, "ready"), false)) return false;
        has_ready = true;
    }
    return has_ready;
}

static struct mp advice_plan(struct advice *a, struct mp undo)
{
    struct doc *known = map_get(&a->planned, undo.raw.p, undo.raw.n);
    if (known) return doc_root(known);
    buf_auto struct buf plan = BUF_INIT, left_out = BUF_INIT;
    struct undo_steps steps;
    struct error err = {0};
    int rc = advice_ask(a, undo, &plan, &err);
    bool is_refused = rc == E_INVALID && clock_now_ms() < a->end_ms, acts = rc && !is_refused;
    bool reverts_records = false;
    undo_steps_make(&steps, mp_read_buf(&plan));
    for (const struct undo_step *s = steps.items; s < steps.items + steps.count; s++) {
        const char *why = s->conflict ? s->conflict : s->reason;
        /* The command in an alert is for a person, who may have the permission that the watcher lacks. */
        bool may_act = why ? strstr(why, "secrets/past") != NULL : s->action != UNDO_NONE;
        reverts_records |= may_act && undo_step_helm_release(s).n;
        if (undo_step_helm_release(s).n) continue;
        acts |= may_act;
        if (!why && undo_step_conflicts(s, false)) why = "later changes conflict with the undo";
        if (why && !left_out.len && !mp_get(s->planned, "followed").type)
            buf_printf(&left_out, "%s %s is not reverted: %s", s->type->kind, s->name, why);
    }
    if (rc) buf_printf(&left_out, "%s%s", is_refused ? "" : "it was not planned: ", err.text);
    acts |= reverts_records && !left_out.len;
    if (!acts && !left_out.len) buf_puts(&left_out, "it would change nothing");
    mem_auto char *command =
        mem_printf("%.*s%s", STR_ARGS(value_str(undo, "command")),
                   !left_out.len && advice_needs_all_pods(&steps) ? " --replace-pods all" : "");
    known = RECORD_DOC(FIELD_TEXT("command", command), FIELD_OTHERS(undo),
                       FIELD_IF(!acts, FIELD_TEXT("obstacle", &left_out)),
                       OMIT_EMPTY(FIELD_ARRAY(
                           "warnings", FIELD_IF(acts && left_out.len, FIELD_TEXT(NULL, &left_out)),
                           FIELD_ITEMS_OF(mp_get(steps.plan, "warnings")))));
    map_put(&a->planned, undo.raw.p, undo.raw.n, known);
    undo_steps_free(&steps);
    return doc_root(known);
}

static void advice_rewrite(struct advice *a, struct mp value, struct buf *out)
{
    record_list_auto struct record_list parts = {0};
    mp_each(it, value) {
        buf_auto struct buf part = BUF_INIT;
        if (it.map && str_is(it.key, "undo"))
            mp_put(&part, advice_plan(a, it.value));
        else if (it.value.type == MP_MAP || it.value.type == MP_ARRAY)
            advice_rewrite(a, it.value, &part);
        else
            mp_put(&part, it.value);
        if (it.map) record_list_add_pair(&parts, it.key, FIELD_VALUE(NULL, &part));
        if (!it.map) record_list_add(&parts, FIELD_VALUE(NULL, &part));
    }
    record_write(out,
                 value.type == MP_MAP ? RECORD(FIELD_PAIRS(&parts)) : FIELD_LIST(NULL, &parts));
}

int undo_plan_advice(struct past_question *q, struct past_log *log)
{
    buf_auto struct buf diagnosis = BUF_INIT, planned = BUF_INIT;
    uint64_t now_ms = clock_now_ms(), left_ms = q->end_ms > now_ms ? q->end_ms - now_ms : 0;
    struct advice a = {q, log, .end_ms = now_ms + left_ms / ADVICE_TIME_DIVISOR};
    struct doc *undo;
    int rc = json_parse_response(buf_str(&q->json), &diagnosis, &q->err);
    if (rc) return rc;
    log->end_ms = a.end_ms;
    /* The budget goes to the headlines first. */
    mp_path_each(it, mp_read_buf(&diagnosis), "items") {
        struct mp first = mp_get(it.value, "undo");
        if (!first.type) first = mp_get(mp_at(mp_get(it.value, "possible"), 0), "undo");
        if (first.type) advice_plan(&a, first);
    }
    if (a.end_ms > clock_now_ms() + LESSER_MS) a.end_ms = clock_now_ms() + LESSER_MS;
    advice_rewrite(&a, mp_read_buf(&diagnosis), &planned);
    buf_clear(&q->json);
    json_write(mp_read_buf(&planned), &q->json);
    buf_putc(&q->json, '\n');
    for (size_t i = 0; (undo = map_next(&a.planned, &i));) doc_unref(undo);
    map_free(&a.planned);
    return 0;
}
