#include "history/diagnosis/report.h"

#include "history/replay/moment_fields.h"

enum {
    EARLIER_MS = 24 * HOUR_MS, /* The first window starts this long before the report. */
    LOOKUPS = 2000,
    SECOND_PASS_MS = 5 * SECOND_MS, /* A second window is read only if this much time is left. */
    FINISH_MS = 1500, /* The time after the query's deadline for writing the response. */
};

int report_begin(struct report *r, struct past_question *q, struct past_log *log,
                 int64_t default_ms)
{
    *r = (struct report){.describer = describer_new(q, log), .permissions.reader = q->reader};
    if (log->end_ms) log->end_ms = q->end_ms + FINISH_MS;
    int rc = past_filter_read(q, log, &r->filter);
    if (!rc) rc = past_filter_check_kept(q, &r->filter);
    if (rc) return rc;
    if (r->filter.until < log->first_revision)
        return error_set(&q->err, E_INVALID, "until is '%.80s', which is before the log begins",
                         q->params.until);
    struct instant *end = &r->window.end;
    *end = (struct instant){r->filter.until, q->now_ms > log->last_ms ? q->now_ms : log->last_ms};
    if (end->revision < log->last_revision)
        rc = window_time_of(&r->describer, end->revision + 1, &end->ms);
    r->since.ms = end->ms - default_ms;
    if (str_of(q->params.since).n) {
        r->since = (struct instant){r->filter.since, end->ms};
        if (!rc) rc = window_time_of(&r->describer, r->since.revision, &r->since.ms);
    } else {
        q->not_kept = log->base_revision && r->since.ms < log->first_ms;
    }
    return rc;
}

static void report_open(struct report *r, int64_t oldest_ms, bool is_hurried)
{
    struct instant end = r->window.end;
    r->window = (struct window){&r->describer,           .end = end,
                                .lookups = LOOKUPS,      .oldest_ms = oldest_ms,
                                .since_ms = r->since.ms, .is_hurried = is_hurried};
    r->symptoms = (struct symptoms){.window = &r->window};
    r->hidden = r->more = 0;
    window_open(&r->window);
}

int report_analyze(struct report *r, void (*analyze)(struct report *r, void *ctx), void *ctx)
{
    report_open(r, r->since.ms - EARLIER_MS, false);
    analyze(r, ctx);
    if (r->window.is_hurried) {
        symptoms_free(&r->symptoms);
        window_free(&r->window);
        report_open(r, r->since.ms - EARLIER_MS, true);
        analyze(r, ctx);
    }
    if (!r->window.too_short || r->window.first_revision <= r->describer.log->first_revision ||
        window_is_late(&r->window, SECOND_PASS_MS))
        return r->window.rc;
    struct window first = r->window;
    struct symptoms of_first = r->symptoms;
    report_open(r, 0, first.is_hurried);
    analyze(r, ctx);
    /* If the time ran out, the verdicts from the shorter window are better than none. */
    bool goes_back = r->window.is_hurried != first.is_hurried ||
                     (!r->window.rc && window_is_late(&r->window, 2 * SECOND_MS));
    symptoms_free(goes_back ? &r->symptoms : &of_first);
    window_free(goes_back ? &r->window : &first);
    if (!goes_back) return r->window.rc;
    r->window = first;
    r->window.incomplete = true;
    r->symptoms = of_first;
    r->hidden = r->more = 0;
    analyze(r, ctx);
    return r->window.rc;
}

void report_examine(struct report *r, struct str ns)
{
    window_load(&r->window, ns);
    symptoms_examine(&r->symptoms, ALL_NAMESPACES);
    if (ns.n) symptoms_examine(&r->symptoms, ns);
    for (struct timeline *t = r->window.all; t && !ns.n; t = t->next)
        symptoms_examine(&r->symptoms, t->ns);
}

void report_free(struct report *r)
{
    symptoms_free(&r->symptoms);
    window_free(&r->window);
    permission_cache_free(&r->permissions);
    describer_free(&r->describer);
}

bool report_may_see(struct report *r, const struct timeline *t)
{
    return !t || permission_cache_may(&r->permissions, PAST_RIGHT_LIST, t->kind, t->ns, t->name);
}

bool report_reaches(const struct report *r, const struct timeline *t, uint64_t revision)
{
    const struct past_log *log = r->describer.log;
    return !log->confined_ns ||
           (revision >= log->confined_since &&
            str_is(t->kind == kind_namespace ? t->name : t->ns, log->confined_ns));
}

bool report_covers(const struct report *r, const struct symptom *s)
{
    bool ended_since =
        r->since.revision ? s->to.revision >= r->since.revision : s->to.ms >= r->since.ms;
    return report_reaches(r, s->subject, s->from.revision) && (!s->to.revision || ended_since);
}

bool report_may_see_source(struct report *r, const struct symptom *s)
{
    const struct timeline events = {.kind = kind_event, .ns = s->subject->ns};
    return report_may_see(r, s->source) && (!s->from_event || report_may_see(r, &events));
}

void report_put_text(struct report *r, const struct symptom *s, struct buf *out)
{
    symptom_put_text(&r->window, s, report_may_see(r, s->named), report_may_see_source(r, s), out);
}

void report_add_field(struct record_list *members, struct record_field field)
{
    record_list_add_pair(members, str_of(field.name), field);
}

void report_add_time(const struct report *r, const struct symptom *s, struct record_list *members)
{
    report_add_field(members, FIELD_MAP("from", MOMENT_FIELDS(s->from.revision, s->from.ms)));
    report_add_field(members, s->to.revision
                                  ? FIELD_MAP("to", MOMENT_FIELDS(s->to.revision, s->to.ms))
                                  : FIELD_NULL("to"));
    report_add_field(members,
                     FIELD_DOUBLE("seconds", (double)symptom_ms(&r->window, s) / SECOND_MS));
}

void report_add_limits(const struct report *r, struct record_list *members)
{
    const struct window *w = &r->window;
    report_add_field(members, FIELD_UINT("hidden", r->hidden));
    report_add_field(members, FIELD_UINT("more", r->more));
    if (w->cut.revision && w->cut.ms > r->since.ms)
        report_add_field(members,
                         FIELD_MAP("searchedFrom", MOMENT_FIELDS(w->cut.revision, w->cut.ms)));
    if (w->incomplete) report_add_field(members, FIELD_BOOL("incomplete", true));
}
