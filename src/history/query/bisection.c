/* The bisect query finds when a condition stopped being true between two points in time, `since` and `until`.
 *
 * A condition on one object (history/versions/predicate.h) is evaluated on each of the object's versions. That is
 * faster than any replay of the cluster, and finds every turn, meaning every change in the result. For any other test
 * the client does the bisection, and this query supplies the middle revision, because a restored cluster skips billions
 * of revisions. */
#include "api/server/coverage.h"
#include "history/query/cause.h"
#include "history/query/manifests.h"
#include "history/replay/moment_fields.h"
#include "history/replay/replay.h"
#include "history/versions/predicate.h"
#include "proto/log/erasure.h"

enum { TURNS_MAX = 100 };

struct turn {
    uint64_t revision;
    int64_t time_ms; /* The time of the revision, or 0 if the revision is not in the log. */
    bool holds;
    struct buf found;
};

struct bisection {
    struct past_question *q;
    struct past_filter filter;
    struct object_states states;
    struct past_form form;
    const struct predicate *predicate;
    struct turn good, bad, middle;
    struct turn turns[TURNS_MAX]; /* A ring buffer with the most recent turns. */
    size_t count;
};

static int find_time(struct bisection *b, struct turn *t)
{
    struct past_events at = {0};
    int rc = t->revision ? past_event_at(b->states.log, t->revision, &at, &b->q->err) : 0;
    if (at.count) t->time_ms = at.items[0].time_ms;
    past_events_clear(&at);
    return rc;
}

/* ---- the revision in the middle */

/* Finds the first event at or after the middle of the range, or else the last event before it. */
static int find_middle(struct bisection *b)
{
    struct past_log *log = b->states.log;
    const struct past_filter f = {
        .log = log, .since = b->good.revision + 1, .until = b->bad.revision - 1};
    uint64_t middle = b->good.revision + (b->bad.revision - b->good.revision) / 2;
    if (f.since > f.until) return 0;
    const uint64_t blocks[] = {past_log_block_before(log, block_of(middle)), block_of(middle),
                               past_log_block_after(log, block_of(middle))};
    int rc = 0;
    for (int i = 0; !rc && i < 3 && b->middle.revision < middle; i++) {
        struct past_events found = {0};
        if (blocks[i] != NO_BLOCK) rc = past_filter_block(&f, blocks[i], &found, &b->q->err);
        for (size_t k = 0; k < found.count && b->middle.revision < middle; k++)
            b->middle = (struct turn){found.items[k].revision, found.items[k].time_ms, false, {0}};
        past_events_clear(&found);
    }
    return rc;
}

/* ---- the versions of one object */

/* Returns whether values that the predicate may read were erased. A missing value would look like a turn, and an
 * unrelated change would be blamed. */
static bool is_erased_for(const struct predicate *p, const struct object *o)
{
    bool status_erased = o->status.form && o->status.form->stored;
    if (predicate_is_of_existence(p)) return false;
    return status_erased || erased_wholly(o->body) ||
           (predicate_reads_fields(p) && past_version_is_erased(o));
}

static int judge(struct bisection *b, struct object *o, struct turn *t)
{
    struct verdict verdict = {0};
    buf_auto struct buf document = BUF_INIT;
    int rc = o && !b->form.version ? past_form_open(&b->form, b->q, &b->states, o) : 0;
    if (!rc && o && is_erased_for(b->predicate, o))
        return error_set(&b->q->err, E_INVALID,
                         "values of the object were erased in revision %llu; choose a later start",
                         (unsigned long long)o->revision);
    if (!rc && o) rc = past_form_put(&b->form, o, &document, &b->q->err);
    if (document.len) predicate_add(b->predicate, mp_read_buf(&document), &verdict);
    buf_clear(&t->found);
    t->holds = predicate_holds(b->predicate, &verdict, &t->found);
    if (b->filter.kind == kind_secret && o && predicate_reads_fields(b->predicate)) {
        buf_clear(&t->found);
        buf_puts(&t->found, "***");
    }
    return rc;
}

static int judge_change(struct bisection *b, struct object **state, const struct past_event *e)
{
    struct object *after = past_fold(*state, b->states.log->cluster, e);
    bool held = b->bad.holds;
    object_unref(*state);
    *state = after;
    int rc = judge(b, after, &b->bad);
    if (rc || held == b->bad.holds) return rc;
    struct turn *t = &b->turns[b->count++ % TURNS_MAX];
    buf_free(&t->found);
    *t = (struct turn){e->revision, e->time_ms, b->bad.holds, {0}};
    buf_append(&t->found, b->bad.found.data, b->bad.found.len);
    return 0;
}

static int find_turns(struct bisection *b)
{
    const struct past_filter *f = &b->filter;
    struct error *err = &b->q->err;
    struct object *state = NULL;
    int rc = b->good.revision ? object_states_at(&b->states, f->kind, f->ns, f->name,
                                                 b->good.revision, &state, err)
                              : 0;
    if (!rc) rc = judge(b, state, &b->good);
    if (!rc) rc = judge(b, state, &b->bad);
    for (uint64_t at = b->good.revision + 1; !rc && at <= b->bad.revision;) {
        struct past_events events = {0};
        rc = past_events_of(f->log, f->kind, f->ns, f->name, &at, b->bad.revision, &events, err);
        for (size_t i = 0; !rc && i < events.count; i++)
            rc = judge_change(b, &state, &events.items[i]);
        past_events_clear(&events);
    }
    object_unref(state);
    return rc;
}

/* A client that can test a Secret's value against guesses can discover it, so this requires permission to read old
 * Secret values. */
static int check_secret(struct bisection *b)
{
    struct past_question *q = b->q;
    const struct event e = {.kind = b->filter.kind, .ns = b->filter.ns, .name = b->filter.name};
    if (e.kind != kind_secret || !predicate_reads_fields(b->predicate)) return 0;
    if (!q->reader->may(q->reader, PAST_RIGHT_OLD_SECRETS, e.kind, e.ns, e.name))
        return error_set(
            &q->err, E_DENIED,
            "a condition on the fields of a Secret needs the verb 'get' on secrets/past");
    if (q->shows_secret) q->shows_secret(q, &e, 0);
    return 0;
}

/* ---- the response */

/* Before a recorder's first lists, a missing object is only unknown, so the search starts after them. */
static int skip_unrecorded(struct bisection *b, struct past_log *log, bool of_object)
{
    const struct past_filter *f = &b->filter;
    struct object *known = NULL;
    uint64_t listed = 0;
    if (replay_revision_at(log->store, coverage_listed_ms(b->q->coverage), &listed, NULL) ||
        listed <= b->good.revision || listed > b->bad.revision)
        return 0;
    int rc = of_object && b->good.revision ? object_states_at(&b->states, f->kind, f->ns, f->name,
                                                              b->good.revision, &known, &b->q->err)
                                           : 0;
    if (!known) b->good.revision = listed;
    object_unref(known);
    return rc;
}

static int read_range(struct bisection *b, struct past_log *log, bool of_object)
{
    struct past_question *q = b->q;
    if (!str_of(q->params.since).n)
        return error_set(&q->err, E_INVALID,
                         "since is required: it is a time at which the condition still held");
    int rc = past_moment_filter(q, log, q->params.since, &b->filter);
    b->good.revision = b->filter.until;
    if (!rc)
        rc = (of_object ? past_object_filter : past_moment_filter)(q, log, q->params.until,
                                                                   &b->filter);
    b->bad.revision = b->filter.until;
    if (!rc && b->good.revision > b->bad.revision)
        return error_set(&q->err, E_INVALID,
                         "the last known good time must be before the known bad time");
    if (!rc && b->q->coverage) rc = skip_unrecorded(b, log, of_object);
    if (!rc) rc = find_time(b, &b->good);
    return rc ? rc : find_time(b, &b->bad);
}

#define TURN_FIELDS(t)                                                                             \
    FIELD_UINT("revision", (t).revision),                                                          \
        FIELD_IF((t).time_ms, FIELD_TIME_MS("time", (t).time_ms)),                                 \
        FIELD_IF(b->predicate,                                                                     \
                 FIELD_GROUP(FIELD_BOOL("holds", (t).holds), FIELD_TEXT("found", &(t).found)))

static void put_bisection(const struct bisection *b, struct buf *json)
{
    record_list_auto struct record_list turns = {0};
    for (size_t i = b->count > TURNS_MAX ? b->count - TURNS_MAX : 0; i < b->count; i++)
        record_list_add_json(&turns, RECORD(TURN_FIELDS(b->turns[i % TURNS_MAX])));
    record_write_json(
        json, RECORD(FIELD_TEXT("kind", "Bisection"), FIELD_MAP("good", TURN_FIELDS(b->good)),
                     FIELD_MAP("bad", TURN_FIELDS(b->bad)),
                     FIELD_IF(b->middle.revision, FIELD_MAP("middle", TURN_FIELDS(b->middle))),
                     FIELD_IF(b->predicate, FIELD_GROUP(FIELD_UINT("turnCount", b->count),
                                                        FIELD_LIST("turns", &turns)))));
    buf_putc(json, '\n');
}

int past_bisect(struct past_question *q, struct past_log *log)
{
    struct bisection b = {.q = q, .states.log = log};
    struct arena *memory = arena_new();
    const char *condition = q->params.condition;
    bool of_object = condition || q->params.resource || q->params.name;
    int rc = of_object ? predicate_parse(memory, str_of(condition), &b.predicate, &q->err) : 0;
    if (!rc) rc = read_range(&b, log, of_object);
    if (!rc && of_object) rc = check_secret(&b);
    if (!rc && of_object) rc = find_turns(&b);
    if (!rc && !of_object && b.bad.revision) rc = find_middle(&b);
    if (!rc) put_bisection(&b, &q->json);
    for (size_t i = 0; i < TURNS_MAX; i++) buf_free(&b.turns[i].found);
    buf_free(&b.good.found);
    buf_free(&b.bad.found);
    past_form_close(&b.form);
    object_states_free(&b.states);
    arena_free(memory);
    return rc;
}
