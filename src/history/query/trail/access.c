/* The access query lists recorded accesses, such as who opened a shell in a pod or read a Secret. */
#include "base/clock.h"
#include "history/query/kept_page.h"
#include "history/query/trail/block_walk.h"
#include "history/query/trail/questions.h"
#include "history/query/trail/recorded_access.h"
#include "history/replay/caller_finder.h"
#include "history/replay/moment_fields.h"

enum { LIMIT_DEFAULT = 100 };

struct access_page {
    struct past_filter asked;
    struct permission_cache permissions;
    struct caller_finder callers;
    struct record_list items;
    uint64_t limit, next, hidden;
};

static bool is_of_workload(const struct past_filter *f, const struct access_record *a)
{
    struct str name = a->workload, kind;
    return str_split(&name, '/', &kind) && str_is(kind, f->kind->kind) &&
           (!f->name.n || str_eq(name, f->name));
}

/* Returns whether the access matches the query's filter. Token requests never do. An access without a name, such as a
 * list of Secrets, matches any requested name. */
static bool is_asked_for(const struct past_filter *f, const struct access_record *a,
                         struct mp caller)
{
    if (a->type == ACCESS_TOKEN || (f->ns.n && a->ns.n && !str_eq(a->ns, f->ns))) return false;
    if (f->user.n && !str_eq(a->user, f->user) && !str_eq(mp_str(mp_get(caller, "user")), f->user))
        return false;
    if (f->kind && f->kind != access_kind(a->type)) return is_of_workload(f, a);
    return !f->name.n || !a->name.n || str_eq(a->name, f->name);
}

static void add_accesses(struct access_page *p, const struct past_event *e, struct mp caller)
{
    const struct past_filter *f = &p->asked;
    for (struct recorded_accesses it = {.body = doc_root(e->event.body)};
         recorded_accesses_next(&it);) {
        const struct access_record *a = &it.access;
        if (!is_asked_for(f, a, caller)) continue;
        if (!permission_cache_may(&p->permissions, PAST_RIGHT_LIST, access_kind(a->type),
                                  a->ns.n ? a->ns : f->ns, a->name.n ? a->name : f->name)) {
            p->hidden++;
            continue;
        }
        access_put_json(a, it.body, may_see_details(&p->permissions),
                        FIELD_GROUP(MOMENT_FIELDS(e->revision, e->time_ms),
                                    OMIT_EMPTY(FIELD_VALUE("caller", caller))),
                        &p->items);
    }
}

static bool wants_audit(void *ctx, const struct txn *txn, uint64_t revision, const struct event *e)
{
    (void)ctx, (void)revision;
    return is_audit_event(txn, e);
}

static int find_accesses(struct past_question *q, struct access_page *p, struct block_walk *walk)
{
    int rc = 0;
    block_walk_add(walk, term_of_user(STR(AUDIT_USER)));
    while (!rc && !p->next && !block_walk_is_done(walk)) {
        struct past_events events = {0};
        rc = block_walk_read(walk, wants_audit, NULL, &events, &q->err);
        for (size_t i = events.count; i-- > 0 && !p->next;) {
            const struct past_event *e = &events.items[i];
            past_note_content(q, e->event.body, e->time_ms);
            if (p->items.count >= p->limit)
                p->next = e->revision;
            else
                add_accesses(p, e, caller_find(&p->callers, &e->txn));
        }
        past_events_clear(&events);
        if (!p->next && !block_walk_is_done(walk) && clock_now_ms() >= q->end_ms)
            p->next = walk->until;
    }
    return rc;
}

static bool kept_tells(void *ctx, const struct past_event *e)
{
    const struct access_page *p = ctx;
    if (!is_audit_event(&e->txn, &e->event)) return false;
    for (struct recorded_accesses it = {.body = doc_root(e->event.body)};
         recorded_accesses_next(&it);)
        if (is_asked_for(&p->asked, &it.access, e->txn.caller.doc)) return true;
    return false;
}

static void add_kept(void *ctx, const struct past_event *e)
{
    add_accesses(ctx, e, e->txn.caller.doc);
}

/* Adds the accesses that --keep-past retains from before the start of the log. */
static int find_kept_accesses(struct past_question *q, struct access_page *p)
{
    struct kept_page kept = {.q = q,
                             .filter = &p->asked,
                             .room = SIZE_MAX,
                             .limit = p->limit > p->items.count ? p->limit - p->items.count : 0,
                             .wants = kept_tells,
                             .put = add_kept,
                             .ctx = p};
    int rc = kept_page_put(&kept, &p->items);
    p->next = kept.next;
    return rc;
}

static int check_kind(struct past_question *q, const struct kind *kind)
{
    if (!kind || kind == kind_pod || kind == kind_secret || kind == kind_deployment ||
        kind == kind_statefulset || kind == kind_daemonset || kind == kind_job)
        return 0;
    return error_set(&q->err, E_INVALID,
                     "access is recorded for Secrets, and for pods with their Deployment, "
                     "StatefulSet, DaemonSet or Job; not for %s",
                     kind->key);
}

int past_access(struct past_question *q, struct past_log *log)
{
    struct access_page p = {
        .permissions.reader = q->reader, .callers.store = log->store, .limit = LIMIT_DEFAULT};
    uint64_t from = 0;
    int rc = past_filter_read(q, log, &p.asked);
    if (!rc) rc = check_kind(q, p.asked.kind);
    if (!rc) rc = past_page_read(q, &p.limit, &from);
    if (from && from < p.asked.until) p.asked.until = from;
    struct block_walk walk = {log, p.asked.since, p.asked.until, .forwards = false};
    if (!rc) rc = find_accesses(q, &p, &walk);
    if (!rc && !p.next) rc = find_kept_accesses(q, &p);
    if (!rc)
        record_write_json(&q->json,
                          RECORD(FIELD_TEXT("kind", "AccessList"), FIELD_UINT("hidden", p.hidden),
                                 CONTINUE_FIELD(p.next), FIELD_LIST("items", &p.items)));
    buf_putc(&q->json, '\n');
    block_walk_free(&walk);
    record_list_free(&p.items);
    caller_finder_clear(&p.callers);
    permission_cache_free(&p.permissions);
    return rc;
}
