/* The outages query reports when a Service had no endpoints, and why. */
#include "base/clock.h"
#include "base/mem.h"
#include "history/query/cause.h"
#include "history/query/change_json.h"
#include "history/query/changed_before.h"
#include "history/query/outage_search.h"
#include "history/query/pod_end.h"

/* Outages are described in batches, oldest first within a batch, because objects are folded forward. The response
 * always ends with the newest outages, and says where to continue for older ones. */
enum { FIRST_PART = 8, PART_MAX = 128 };

struct outages {
    struct describer describer;
    struct outage_search search;
    struct record_list items; /* The outages in the response. */
    uint64_t limit;
    /* The revision up to which there may be more outages, or 0 if there are none. */
    uint64_t next;
    const struct outage *now; /* The outage that is currently being described. */
};

/* --- what happened --- */

enum { PODS_MAX = 16 };

static void keep_newest(struct past_events *best, struct past_events *found)
{
    if (found->count && (!best->count || found->items[0].revision > best->items[0].revision)) {
        past_events_clear(best);
        past_events_move(best, &found->items[0]);
    }
    past_events_clear(found);
}

/* Finds the change by which the last serving pod stopped serving. The recorded cause of the Endpoints update is not
 * enough: the Endpoints are written shortly after the pods change, and name only the latest pod change. */
static int find_pod_end(struct outages *o, struct past_events *out)
{
    const struct past_event *served = o->now->served.count ? &o->now->served.items[0] : NULL;
    uint64_t to = o->now->begin.items[0].revision, from = served ? served->revision : to;
    unsigned pods = 0;
    int rc = 0;
    from = from > BLOCK_REVISIONS ? from - BLOCK_REVISIONS : 1;
    mp_each(s, doc_path(served ? served->event.body : NULL, "subsets"))
        for (struct mp_iter it = mp_items(mp_get(s.value, "addresses"));
             !rc && pods < PODS_MAX && mp_iter_next(&it);) {
            struct past_events found = {0};
            struct mp target = mp_get(it.value, "targetRef");
            if (!mp_is(mp_get(target, "kind"), "Pod")) continue;
            pods++;
            rc = pod_end_find(&o->describer, o->search.filter.ns, mp_str(mp_get(target, "name")),
                              from, to, &found);
            keep_newest(out, &found);
        }
    return rc;
}

/* Finds the change that the Endpoints update reacted to, such as a new Service selector. A much older change is not a
 * real cause, because a new leader reconciles all Services. */
static int find_trigger(struct outages *o, struct past_events *out)
{
    const struct past_event *begin = &o->now->begin.items[0];
    uint64_t cause = begin->txn.cause ? begin->txn.cause : begin->revision;
    int rc = past_event_at(o->describer.log, cause, out, &o->describer.q->err);
    if (out->count && out->items[0].time_ms < begin->time_ms - SHORTLY_BEFORE_MS)
        past_events_clear(out);
    return rc;
}

/* Returns whether the trigger can explain an outage. A status that a pod reports while starting or running cannot. */
static bool tells_enough(const struct past_event *trigger)
{
    enum event_type type = trigger->event.type;
    return trigger->event.kind != kind_pod || type == EVENT_UPDATED || type == EVENT_DELETING ||
           type == EVENT_REMOVED || type == EVENT_CONDITION;
}

struct outage_reasons {
    struct buf cause; /* The full change that the Endpoints reacted to, as JSON for programs. */
    struct buf text;  /* A sentence such as "Pod web-0 became unready: ...". */
    struct record_list before; /* The changes that people made shortly before the outage. */
};

static int put_end(struct outages *o, const struct past_event *end, bool of_pod,
                   struct outage_reasons *out)
{
    struct describer *t = &o->describer;
    struct object *before = NULL, *after = NULL;
    bool told = end && describer_may_show(t, &end->event);
    int rc = told ? object_states_around(&t->states, end, &before, &after, &t->q->err) : 0;
    if (!rc && told && of_pod)
        rc = pod_end_put(t, end, before, after, &out->text);
    else if (!rc && told)
        describer_put_sentence(t, end, before, after, &out->text);
    const struct changed_before b = {.end = end,
                                     .pod = end && end->event.kind == kind_pod ? before : NULL,
                                     .ns = o->search.filter.ns,
                                     .service = o->search.filter.name,
                                     .revision = o->now->begin.items[0].revision,
                                     .time_ms = o->now->begin.items[0].time_ms};
    if (!rc && told) rc = changed_before_put(t, &b, &out->before);
    object_unref(before);
    object_unref(after);
    return rc;
}

static int put_cause(struct outages *o, const struct past_event *e, struct buf *json)
{
    struct describer *t = &o->describer;
    if (!e || !describer_may_show(t, &e->event)) return 0;
    struct past_change c = {.event = e, .caller = caller_find(&t->callers, &e->txn)};
    int rc = object_states_around(&t->states, e, &c.before, &c.after, &t->q->err);
    change_put_json(&c, t->q->reader->seal_key, change_hiding(t->q->hides_secrets, false),
                    t->q->shortens_values, json);
    object_unref(c.before);
    object_unref(c.after);
    return rc;
}

static int put_reasons(struct outages *o, struct outage_reasons *out)
{
    struct past_events end = {0}, trigger = {0};
    int rc = find_pod_end(o, &end);
    if (!rc) rc = find_trigger(o, &trigger);
    const struct past_event *cause = trigger.count ? &trigger.items[0] : NULL;
    if (!rc) rc = put_cause(o, cause, &out->cause);
    bool of_pod = end.count > 0;
    if (!rc)
        rc = put_end(o,
                     of_pod                         ? &end.items[0]
                     : cause && tells_enough(cause) ? cause
                                                    : NULL,
                     of_pod, out);
    past_events_clear(&end);
    past_events_clear(&trigger);
    return rc;
}

/* --- when --- */

static int add_outage(struct outages *o, const struct outage *outage, struct record_list *list)
{
    const struct past_event *begin = &outage->begin.items[0];
    int64_t end_ms = outage->end_revision ? outage->end_ms : o->describer.q->now_ms;
    struct outage_reasons why = {0};
    o->now = outage;
    int rc = put_reasons(o, &why);
    record_list_add_json(
        list, RECORD(FIELD_MAP("from", MOMENT_FIELDS(begin->revision, begin->time_ms)),
                     outage->end_revision
                         ? FIELD_MAP("to", MOMENT_FIELDS(outage->end_revision, outage->end_ms))
                         : FIELD_NULL("to"),
                     FIELD_DECIMAL("seconds", (double)(end_ms - begin->time_ms) / 1000, 3),
                     OMIT_EMPTY(FIELD_JSON("cause", &why.cause)),
                     FIELD_TEXT("text", why.text.len ? buf_str(&why.text) : STR("unknown")),
                     FIELD_LIST("before", &why.before)));
    buf_free(&why.cause);
    buf_free(&why.text);
    record_list_free(&why.before);
    return rc;
}

/* --- the response --- */

static int find_part(struct outages *o, unsigned max, struct outage *items, unsigned *count)
{
    for (*count = 0; *count < max; ++*count) {
        int rc = outage_search_next(&o->search, &items[*count], &o->describer.q->err);
        if (rc || !items[*count].begin.count) return rc;
    }
    return 0;
}

/* Inserts up to `max` older outages at the start of the response. */
static int put_part(struct outages *o, unsigned max)
{
    struct outage *items = mem_zalloc(max * sizeof *items);
    record_list_auto struct record_list older = {.json = true};
    unsigned count;
    int rc = find_part(o, max, items, &count);
    for (unsigned i = count; !rc && i; i--) rc = add_outage(o, &items[i - 1], &older);
    if (!rc) {
        if (o->items.count) buf_append(&older.items, o->items.items.data, o->items.items.len);
        older.count += o->items.count;
        record_list_free(&o->items);
        o->items = older;
        older = (struct record_list){0};
        const struct past_events *served = count == max ? &items[max - 1].served : NULL;
        o->next = served && served->count ? served->items[0].revision : 0;
    }
    for (unsigned i = 0; i < max; i++) outage_clear(&items[i]);
    mem_free(items);
    return rc;
}

/* Clears the continuation point if there are no more outages. */
static int check_next(struct outages *o)
{
    struct outage more = {0};
    int rc = o->next ? outage_search_next(&o->search, &more, &o->describer.q->err) : 0;
    if (!rc && !more.begin.count) o->next = 0;
    outage_clear(&more);
    return rc;
}

static int put_parts(struct outages *o)
{
    unsigned size = FIRST_PART;
    int rc;
    do {
        uint64_t left = o->limit - o->items.count;
        rc = put_part(o, left < size ? (unsigned)left : size);
        size = 2 * size < PART_MAX ? 2 * size : PART_MAX;
    } while (!rc && o->next && o->items.count < o->limit &&
             clock_now_ms() < o->describer.q->end_ms);
    if (!rc) rc = check_next(o);
    /* A timeout (E_TOOBIG) is not an error if the page has some outages, because the client can request the next
     * page. */
    return rc == E_TOOBIG && o->items.count ? 0 : rc;
}

static int read_page(struct past_question *q, struct past_log *log, struct outages *o)
{
    struct past_filter f;
    uint64_t next = 0;
    if (!str_of(q->params.name).n || !str_of(q->params.ns).n)
        return error_set(&q->err, E_INVALID,
                         "name a Service with the parameters namespace and name");
    int rc = past_filter_read(q, log, &f);
    if (!rc) rc = past_filter_check_kept(q, &f);
    if (!rc) rc = past_page_read(q, &o->limit, &next);
    if (rc) return rc;
    if (!q->reader->may(q->reader, PAST_RIGHT_LIST, kind_service, f.ns, f.name))
        return error_set(&q->err, E_DENIED, "you may not list services in the namespace '%.253s'",
                         q->params.ns);
    if (next && next < f.until) f.until = next;
    o->search = outage_search_new(&f);
    return 0;
}

int past_outages(struct past_question *q, struct past_log *log)
{
    struct outages o = {.describer = describer_new(q, log), .limit = PAST_LIMIT_MAX};
    int rc = read_page(q, log, &o);
    if (!rc) rc = put_parts(&o);
    /* The last change to the Endpoints, and thus an outage, may be older than the log. */
    if (!rc && log->base_revision && !o.search.known) q->not_kept = true;
    record_write_json(
        &q->json, RECORD(FIELD_TEXT("kind", "OutageList"),
                         o.next ? FIELD_DIGITS("continue", o.next) : FIELD_TEXT("continue", ""),
                         FIELD_LIST("items", &o.items), FIELD_BOOL("endpoints", o.search.known)));
    buf_putc(&q->json, '\n');
    record_list_free(&o.items);
    outage_search_free(&o.search);
    describer_free(&o.describer);
    return rc;
}
