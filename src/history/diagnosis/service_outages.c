/* Whole and partial outages of Services, with their causes. The whole ones of a single Service are searched through all
 * of the log (past/outages.c), and get their causes from here as far as the scene reaches. */
#include "base/clock.h"
#include "base/mem.h"
#include "history/diagnosis/incident.h"
#include "history/diagnosis/report.h"
#include "proto/codec/json.h"

#include <stdlib.h>

enum { LOOKUPS = 1000, DEFAULT_MS = 24 * HOUR_MS };

static int by_time(const void *left, const void *right)
{
    const struct trouble *a = *(struct trouble *const *)left, *b = *(struct trouble *const *)right;
    return (a->from.revision > b->from.revision) - (a->from.revision < b->from.revision);
}

/* The outages that the answer has room for, the oldest first. `out` has room for all troubles. */
static size_t choose(struct report *r, uint64_t limit, struct trouble **out)
{
    size_t count = 0;
    for (size_t i = 0; i < r->troubles.count; i++) {
        struct trouble *t = r->troubles.items[i];
        if (t->reason != TROUBLE_ENDPOINTS || !report_covers(r, t) ||
            (r->filter.name.n && !str_eq(r->filter.name, t->subject->name)))
            continue;
        if (report_may_see(r, t->subject))
            out[count++] = t;
        else
            r->hidden++;
    }
    qsort(out, count, sizeof(struct trouble *), by_time);
    r->more = count > limit ? (unsigned)(count - limit) : 0;
    memmove(out, out + r->more, (count - r->more) * sizeof(struct trouble *));
    return count - r->more;
}

/* "Service web had 1 of 4 endpoints: Deployment web: 3 pods not ready" */
static void put_text(struct report *r, const struct trouble *t, struct buf *text)
{
    report_put_text(r, t, text);
    for (size_t i = 0; i < r->troubles.count; i++) {
        const struct trouble *other = r->troubles.items[i];
        if (other->reason > TROUBLE_REFUSED || !trouble_affects(t, other->subject) ||
            !trouble_may_follow(t, other) || !report_may_see(r, other->subject))
            continue;
        buf_puts(text, "; ");
        report_put_text(r, other, text);
        return;
    }
}

/* `told`: what past/outages.c says of it, or MP_END. */
static void add_outage(struct report *r, struct trouble *t, struct mp told,
                       struct record_list *list)
{
    buf_auto struct buf text = BUF_INIT;
    record_list_auto struct record_list members = {0};
    if (told.type == MP_END) report_add_time(r, t, &members);
    if (told.type == MP_END) put_text(r, t, &text);
    if (clock_now_ms() < r->describer.q->end_ms)
        report_add_verdict(r, t, &members);
    else
        r->scene.incomplete = true;
    record_list_add(
        list, RECORD(FIELD_IF(told.type == MP_MAP, FIELD_ITEMS_OF(told)),
                     FIELD_TEXT("namespace", t->subject->ns), FIELD_TEXT("name", t->subject->name),
                     OMIT_EMPTY(FIELD_TEXT("text", &text)), FIELD_INT("ready", t->ready),
                     FIELD_INT("wanted", t->wanted), FIELD_PAIRS(&members)));
}

static void add_told(struct report *r, struct mp told, struct trouble **outages, size_t count,
                     struct record_list *list)
{
    size_t i = 0;
    for (struct mp_iter it = mp_items(told); mp_iter_next(&it);) {
        uint64_t from = (uint64_t)mp_i64(mp_path(it.value, "from.revision"), 0);
        while (i < count && outages[i]->from.revision < from) i++;
        if (i < count && outages[i]->from.revision == from)
            add_outage(r, outages[i], it.value, list);
        else
            record_list_add(list, FIELD_VALUE(NULL, it.value));
    }
}

static int put_answer(struct report *r, struct mp told, uint64_t limit)
{
    record_list_auto struct record_list whole = {0}, partial = {0}, members = {0};
    int rc = report_read_scene(r, r->filter.ns, LOOKUPS);
    if (rc) return rc;
    r->troubles = troubles_find(&r->scene);
    mem_auto struct trouble **outages =
        mem_alloc((r->troubles.count + 1) * sizeof(struct trouble *));
    size_t count = choose(r, told.type == MP_MAP ? PAST_LIMIT_MAX : limit, outages);
    uint64_t next = 0;
    str_to_u64(mp_str(mp_get(told, "continue")),
               &next); /* the page that follows has those up to there */
    add_told(r, mp_get(told, "items"), outages, count, &whole);
    for (size_t i = 0; i < count; i++)
        if (outages[i]->ready ? outages[i]->from.revision > next : told.type == MP_END)
            add_outage(r, outages[i], (struct mp){0}, outages[i]->ready ? &partial : &whole);
    report_add_limits(r, &members);
    struct buf *json = &r->describer.q->json;
    buf_clear(json);
    record_write_json(json, RECORD(FIELD_TEXT("kind", "OutageList"),
                                   FIELD_TEXT("continue", mp_get(told, "continue")),
                                   FIELD_LIST("items", &whole), FIELD_COPY("endpoints", told),
                                   FIELD_LIST("partial", &partial), FIELD_PAIRS(&members)));
    buf_putc(json, '\n');
    return r->scene.rc;
}

int incident_outages(struct past_question *q, struct past_log *log)
{
    buf_auto struct buf told = BUF_INIT;
    uint64_t limit = PAST_LIMIT_MAX, next = 0;
    bool of_one = str_of(q->params.name).n;
    int rc = of_one ? past_outages(q, log) : 0;
    if (!rc && of_one) rc = json_parse(q->json.data, q->json.len, &told, &q->err);
    if (!rc) rc = past_page_read(q, &limit, &next);
    if (rc) return rc;
    struct report r;
    bool not_kept = q->not_kept;
    rc = report_begin(&r, q, log, of_one ? q->now_ms : DEFAULT_MS);
    if (of_one) q->not_kept = not_kept;
    if (!rc && next && next < r.scene.end.revision) {
        r.scene.end.revision = next;
        rc = scene_time_of(&r.describer, next, &r.scene.end.ms);
    }
    if (!rc) rc = put_answer(&r, of_one ? mp_read_buf(&told) : (struct mp){0}, limit);
    report_free(&r);
    return of_one && (rc == E_TOOBIG || rc == E_INVALID)
               ? 0
               : rc; /* the whole outages are an answer still */
}
