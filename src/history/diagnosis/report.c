#include "history/diagnosis/report.h"

#include "base/mem.h"
#include "history/replay/moment_fields.h"

/* A trouble that goes on may have begun long ago, and its cause before that. */
enum { EARLIER_MS = 24 * HOUR_MS, SHOWN_MAX = 5 };

int report_begin(struct report *r, struct past_question *q, struct past_log *log,
                 int64_t default_ms)
{
    *r = (struct report){.describer = describer_new(q, log)};
    int rc = past_filter_read(q, log, &r->filter);
    if (!rc) rc = past_filter_check_kept(q, &r->filter);
    if (rc) return rc;
    if (r->filter.until < log->first_revision)
        return error_set(&q->err, E_INVALID, "until is '%.80s', which is before the log begins",
                         q->params.until);
    struct instant *end = &r->scene.end;
    *end = (struct instant){r->filter.until, q->now_ms > log->last_ms ? q->now_ms : log->last_ms};
    if (end->revision < log->last_revision)
        rc = scene_time_of(&r->describer, end->revision + 1, &end->ms);
    r->since.ms = end->ms - default_ms;
    if (str_of(q->params.since).n) {
        r->since = (struct instant){r->filter.since, end->ms};
        if (!rc) rc = scene_time_of(&r->describer, r->since.revision, &r->since.ms);
    } else {
        q->not_kept = log->base_revision && r->since.ms < log->first_ms;
    }
    return rc;
}

static void scene_forget(struct report *r)
{
    mem_free(r->troubles.items);
    map_free(&r->permissions);
    scene_free(&r->scene);
    r->troubles = (struct troubles){0};
    r->permissions = (struct map){0};
}

int report_read_scene(struct report *r, struct str ns, unsigned lookups)
{
    struct instant end = r->scene.end;
    scene_forget(r);
    r->scene = (struct scene){.describer = &r->describer,
                              .ns = ns,
                              .end = end,
                              .lookups = lookups,
                              .oldest_ms = r->since.ms - EARLIER_MS};
    return scene_read(&r->scene);
}

void report_free(struct report *r)
{
    scene_forget(r);
    describer_free(&r->describer);
}

bool report_may_see(struct report *r, struct history *h)
{
    static char yes, no;
    void *known = map_get(&r->permissions, &h, sizeof(struct history *));
    if (known) return known == &yes;
    bool may = describer_may_show(&r->describer,
                                  &(struct event){.kind = h->kind, .ns = h->ns, .name = h->name});
    struct history **key = arena_new_of(r->scene.arena, struct history *);
    *key = h;
    map_put(&r->permissions, key, sizeof(struct history *), may ? &yes : &no);
    return may;
}

bool report_covers(const struct report *r, const struct trouble *t)
{
    return !t->to.revision ||
           (r->since.revision ? t->to.revision >= r->since.revision : t->to.ms >= r->since.ms);
}

void report_put_text(struct report *r, const struct trouble *t, struct buf *out)
{
    trouble_put_text(t, t->named && report_may_see(r, t->named), out);
}

static void add_field(struct record_list *members, struct record_field field)
{
    if (field.name) record_list_add_pair(members, str_of(field.name), field);
}

void report_add_time(const struct report *r, const struct trouble *t, struct record_list *members)
{
    add_field(members, FIELD_MAP("from", MOMENT_FIELDS(t->from.revision, t->from.ms)));
    add_field(members, t->to.revision ? FIELD_MAP("to", MOMENT_FIELDS(t->to.revision, t->to.ms))
                                      : FIELD_NULL("to"));
    add_field(members, FIELD_DOUBLE("seconds", (double)trouble_ms(&r->scene, t) / SECOND_MS));
}

/* --- the changes before a trouble --- */

static void add_change(struct report *r, const struct suspect *s, struct record_list *list)
{
    buf_auto struct buf text = BUF_INIT;
    const struct past_event *e = s->event;
    const struct object_change *c = history_change(s->scene, s->of, e->revision);
    if (s->sentence)
        buf_puts(&text, s->sentence);
    else
        describer_put_sentence(&r->describer, e, c ? c->before : NULL, c ? c->after : NULL, &text);
    if (s->detail) buf_printf(&text, "; %s", s->detail);
    struct str caller =
        s->has_author ? past_impersonator(&r->describer.callers, &e->txn) : (struct str){0};
    record_list_add(list,
                    RECORD(FIELD_TEXT("text", &text), MOMENT_FIELDS(e->revision, e->time_ms),
                           FIELD_TEXT("resource", s->of->kind->key),
                           OMIT_EMPTY(FIELD_TEXT("namespace", s->of->ns)),
                           FIELD_TEXT("name", s->of->name),
                           FIELD_IF(s->has_author, FIELD_TEXT("who", e->txn.user)),
                           FIELD_IF(caller.n, FIELD_MAP("caller", FIELD_TEXT("user", caller))),
                           OMIT_EMPTY(FIELD_TEXT("evidence", s->evidence))));
}

/* A program that writes one object again and again takes one line. */
static bool repeats(const struct trouble_verdict *v, size_t i)
{
    for (size_t k = 0; k < i; k++)
        if (v->items[k].object == v->items[i].object &&
            (v->items[k].standing == v->items[i].standing ||
             v->items[k].rule == v->items[i].rule) &&
            str_eq(v->items[k].author, v->items[i].author))
            return true;
    return false;
}

/* The earlier rounds of a fight are no changes of their own. */
static bool is_round_of(const struct trouble *t, const struct candidate *c)
{
    return t->fight && c->standing != STANDING_LIKELY && c->object == t->subject &&
           c->revision >= t->from.revision;
}

void report_add_verdict(struct report *r, struct trouble *t, struct record_list *members)
{
    static const char *const names[] = {"likely", "possible", "sameTime"};
    struct record_list lists[3] = {0};
    const struct trouble_verdict *v = verdict_of(&r->troubles, t);
    unsigned hidden = 0;
    for (size_t i = 0; i < v->count; i++) {
        const struct suspect *s = v->items[i].data;
        struct record_list *list = &lists[v->items[i].standing];
        if (list->count == SHOWN_MAX || repeats(v, i) || is_round_of(t, &v->items[i])) continue;
        if (report_may_see(r, s->of))
            add_change(r, s, list);
        else
            hidden++;
    }
    add_field(members, FIELD_TEXT("verdict", lists[STANDING_LIKELY].count ? "likely"
                                             : verdict_has_cause(v)       ? "hidden"
                                                                          : "unknown"));
    for (int i = 0; i < 3; i++) {
        add_field(members, FIELD_LIST(names[i], &lists[i]));
        record_list_free(&lists[i]);
    }
    add_field(members, FIELD_UINT("hidden", hidden));
}

void report_add_limits(const struct report *r, struct record_list *members)
{
    const struct scene *s = &r->scene;
    add_field(members, FIELD_UINT("hidden", r->hidden));
    add_field(members, FIELD_UINT("more", r->more));
    if (s->cut.revision && s->cut.ms > r->since.ms)
        add_field(members, FIELD_MAP("searchedFrom", MOMENT_FIELDS(s->cut.revision, s->cut.ms)));
    if (s->incomplete) add_field(members, FIELD_BOOL("incomplete", true));
}
