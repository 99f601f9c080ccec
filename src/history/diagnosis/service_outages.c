/* The query `outages` lists the total and partial outages of Services, with their causes. The total outages of a single
 * Service are searched for in the whole log (query/outages.c), and get a verdict as far as the window reaches. */
#include "history/diagnosis/diagnosis.h"
#include "history/diagnosis/report.h"
#include "proto/codec/json.h"

#include <stdlib.h>

enum { DEFAULT_MS = 24 * HOUR_MS };

struct outage_list {
    uint64_t limit;
    struct symptom **items; /* The newest outages, in chronological order. */
    size_t count;
};

static int by_time(const void *left, const void *right)
{
    const struct symptom *a = *(struct symptom *const *)left, *b = *(struct symptom *const *)right;
    return (a->from.revision > b->from.revision) - (a->from.revision < b->from.revision);
}

static void choose_outages(struct report *r, void *ctx)
{
    struct outage_list *l = ctx;
    report_examine(r, r->filter.ns);
    l->items = arena_array(r->window.arena, struct symptom *, r->symptoms.count + 1);
    l->count = 0;
    for (size_t i = 0; i < r->symptoms.count; i++) {
        struct symptom *s = r->symptoms.items[i];
        if (s->reason != SYMPTOM_ENDPOINTS || (!s->sign && s->minor) || !report_covers(r, s) ||
            (r->filter.name.n && !str_eq(r->filter.name, s->subject->name)))
            continue;
        if (report_may_see(r, s->subject))
            l->items[l->count++] = s;
        else
            r->hidden++;
    }
    qsort(l->items, l->count, sizeof(void *), by_time);
    r->more = l->count > l->limit ? (unsigned)(l->count - l->limit) : 0;
    l->items += r->more;
    l->count -= r->more;
    for (size_t i = l->count; i-- && !window_is_late(&r->window, SECOND_MS);)
        verdict_of(&r->symptoms, l->items[i]);
}

/* `found` is the item of query/outages.c for this outage, or MP_END. */
static void add_outage(struct report *r, struct symptom *s, struct mp found,
                       struct record_list *list)
{
    buf_auto struct buf text = BUF_INIT;
    record_list_auto struct record_list members = {0};
    if (found.type == MP_END) {
        struct symptom *root = s->verdict ? s->verdict->root : s;
        report_add_time(r, s, &members);
        report_put_text(r, s, &text);
        if (root != s && report_may_see(r, root->subject)) {
            buf_puts(&text, "; ");
            report_put_text(r, root, &text);
        }
    }
    if (s->verdict) report_add_verdict(r, s, LIKELY_CAUSE, &members);
    record_list_add(
        list, RECORD(FIELD_IF(found.type == MP_MAP, FIELD_ITEMS_OF(found)),
                     FIELD_TEXT("namespace", s->subject->ns), FIELD_TEXT("name", s->subject->name),
                     OMIT_EMPTY(FIELD_TEXT("text", &text)), FIELD_INT("ready", s->ready),
                     FIELD_INT("wanted", s->wanted), FIELD_PAIRS(&members)));
}

static int put_response(struct report *r, struct mp found, uint64_t limit)
{
    record_list_auto struct record_list total = {0}, partial = {0}, members = {0};
    struct outage_list l = {.limit = found.type == MP_MAP ? PAST_LIMIT_MAX : limit};
    uint64_t next = 0; /* The following page has the outages up to this revision. */
    size_t at = 0;
    int rc = report_analyze(r, choose_outages, &l);
    if (rc) return rc;
    /* The last page has no token. */
    if (!str_to_u64(mp_str(mp_get(found, "continue")), &next)) next = 0;
    mp_each(it, mp_get(found, "items")) {
        uint64_t from = (uint64_t)mp_i64(mp_path(it.value, "from.revision"), 0);
        while (at < l.count && l.items[at]->from.revision < from) at++;
        if (at < l.count && l.items[at]->from.revision == from)
            add_outage(r, l.items[at], it.value, &total);
        else
            record_list_add(&total, FIELD_VALUE(NULL, it.value));
    }
    for (size_t i = 0; i < l.count; i++)
        if (l.items[i]->ready ? l.items[i]->from.revision > next : found.type == MP_END)
            add_outage(r, l.items[i], (struct mp){0}, l.items[i]->ready ? &partial : &total);
    report_add_limits(r, &members);
    struct buf *json = &r->describer.q->json;
    buf_clear(json);
    record_write_json(json, RECORD(FIELD_TEXT("kind", "OutageList"),
                                   FIELD_TEXT("continue", mp_get(found, "continue")),
                                   FIELD_LIST("items", &total), FIELD_COPY("endpoints", found),
                                   FIELD_LIST("partial", &partial), FIELD_PAIRS(&members)));
    buf_putc(json, '\n');
    return r->window.rc;
}

int diagnosis_outages(struct past_question *q, struct past_log *log)
{
    buf_auto struct buf found = BUF_INIT;
    uint64_t limit = PAST_LIMIT_MAX, next = 0;
    bool of_one = str_of(q->params.name).n;
    int rc = of_one ? past_outages(q, log) : 0;
    if (!rc && of_one) rc = json_parse(q->json.data, q->json.len, &found, &q->err);
    if (!rc) rc = past_page_read(q, &limit, &next);
    if (rc) return rc;
    struct report r;
    bool not_kept = q->not_kept;
    rc = report_begin(&r, q, log, of_one ? q->now_ms : DEFAULT_MS);
    if (of_one) q->not_kept = not_kept;
    if (!rc && next && next < r.window.end.revision) {
        r.window.end.revision = next;
        rc = window_time_of(&r.describer, next, &r.window.end.ms);
    }
    if (!rc) rc = put_response(&r, of_one ? mp_read_buf(&found) : (struct mp){0}, limit);
    report_free(&r);
    /* The total outages are a valid response even without their verdicts. */
    return of_one && (rc == E_TOOBIG || rc == E_INVALID) ? 0 : rc;
}
