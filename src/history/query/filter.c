/* Builds the filter that selects the events of a history query, and finds the matching events in the log. */
#include "base/mem.h"
#include "history/index/routine.h"
#include "history/query/exceptions.h"
#include "history/query/question.h"
#include "history/replay/caller_finder.h"
#include "history/replay/event_line.h"
#include "history/replay/replay.h"
#include "proto/log/erased_entry.h"
#include "proto/log/recording.h"
#include "proto/object/ip_address.h"

#include <inttypes.h>
#include <strings.h>

/* Converts a point in time to a revision. A start in the future is rejected too, because nothing could match. Without a
 * quorum the log may end in uncommitted entries, so a time never resolves past the last committed revision. */
static int read_moment(struct past_question *q, struct past_log *log, const char *text,
                       enum moment_side side, uint64_t *out)
{
    uint64_t end = 0, most = log->last_revision + (side == MOMENT_BEGIN);
    int64_t time_ms = 0;
    if (!text || !*text) return 0;
    int rc = replay_find_moment(log->store, text, MOMENT_END, q->now_ms, &end, &time_ms, &q->err);
    if (rc && rc != E_NOTFOUND) return rc;
    *out = end; /* This is 0 if the time is before the start of the log. */
    rc = side == MOMENT_END
             ? 0
             : replay_find_moment(log->store, text, side, q->now_ms, out, &time_ms, &q->err);
    if (time_ms && *out > most) *out = most;
    return rc;
}

/* Lists the filter's index terms, with the most selective one first. */
static void filter_terms(struct past_filter *f)
{
    if (f->by_request) f->terms[f->term_count++] = term_of_request(&f->request);
    if (f->kind && f->name.n && (f->ns.n || !f->kind->namespaced))
        f->terms[f->term_count++] = term_of_object(f->kind, f->ns, f->name);
    else if (f->kind)
        f->terms[f->term_count++] = term_within(term_of_kind(f->kind), f->ns);
    if (f->people)
        f->terms[f->term_count++] = term_within(term_of_people(), f->ns);
    else if (f->origins)
        f->terms[f->term_count++] = term_within(term_of_origins(), f->ns);
    if (f->ns.n) f->terms[f->term_count++] = term_of_namespace(f->ns);
    if (f->user.n)
        f->terms[f->term_count++] =
            term_within(term_of_user(f->user), past_is_person(f->user) ? f->ns : STR(""));
}

/* Rejects a range that cannot contain anything, since that is a client mistake rather than an empty result. A range may
 * start just after the last revision, to ask for what comes next. */
static int check_range(struct past_question *q, const struct past_log *log,
                       const struct past_filter *f)
{
    if (f->since > log->last_revision + 1)
        return error_set(&q->err, E_INVALID,
                         "revision %" PRIu64 " is in the future: the last one is %" PRIu64,
                         f->since, log->last_revision);
    if (str_of(q->params.until).n && f->since > f->until + 1)
        return error_set(&q->err, E_INVALID, "since is '%.80s', which is after until, '%.80s'",
                         q->params.since, q->params.until);
    return 0;
}

/* Rejects a query for an object that the client may not see, because an empty result would wrongly say that nothing
 * changed. */
static int check_right(struct past_question *q, const struct past_filter *f)
{
    if (!f->kind || !f->name.n || (f->kind->namespaced && !f->ns.n)) return 0;
    if (q->reader->may(q->reader, PAST_RIGHT_LIST, f->kind, f->ns, f->name)) return 0;
    if (f->log->confined_ns && !f->kind->namespaced)
        return error_set(&q->err, E_DENIED, "namespaces/past gives no access to the history of %s",
                         f->kind->key);
    return error_set(&q->err, E_DENIED, "you may not list %s%s%.*s%s", f->kind->key,
                     f->ns.n ? " in the namespace '" : "", STR_ARGS(f->ns), f->ns.n ? "'" : "");
}

static int read_flag(struct past_question *q, const char *name, const char *text, bool *out)
{
    if (!text) return 0;
    *out = strcmp(text, "true") == 0;
    if (*out || strcmp(text, "false") == 0) return 0;
    return error_set(&q->err, E_INVALID, "%s must be 'true' or 'false'", name);
}

static int read_words(struct past_question *q, struct past_filter *f)
{
    enum { SEARCH_MAX = 256 };
    f->search = str_of(q->params.search);
    f->except = str_of(q->params.except);
    if (f->search.n > SEARCH_MAX)
        return error_set(&q->err, E_INVALID, "search must have at most %d characters", SEARCH_MAX);
    return exceptions_check(f->except, &q->err);
}

void past_note_content(struct past_question *q, const struct doc *body, int64_t time_ms)
{
    if (body_has_expired(body) && time_ms > q->expired_ms) q->expired_ms = time_ms;
}

int past_filter_read(struct past_question *q, struct past_log *log, struct past_filter *out)
{
    const struct past_params *p = &q->params;
    struct event_filter request = {0};
    *out = (struct past_filter){.log = log,
                                .ns = str_of(p->ns),
                                .name = str_of(p->name),
                                .user = str_of(p->user),
                                .since = log->base_revision ? 1 : log->first_revision,
                                .until = log->last_revision};
    bool consequences = true;
    int rc = read_flag(q, "consequences", p->consequences, &consequences);
    if (!rc) rc = read_flag(q, "people", p->people, &out->people);
    if (!rc) rc = read_words(q, out);
    if (rc) return rc;
    out->origins = !consequences || out->people;
    out->hides_routine = out->people && !out->user.n && !out->name.n;
    if (p->resource && *p->resource) {
        out->kind = kind_borrow_by_name(p->resource, &q->err);
        if (!out->kind) return E_INVALID;
    }
    out->hides_bookkeeping = !out->kind && !out->name.n && !out->search.n;
    rc = event_filter_set_request(&request, p->request, &q->err);
    if (!rc) rc = read_moment(q, log, p->since, MOMENT_BEGIN, &out->since);
    if (!rc) rc = read_moment(q, log, p->until, MOMENT_END, &out->until);
    out->by_request = request.by_request;
    out->request = request.request;
    if (!rc) rc = check_range(q, log, out);
    if (!rc) rc = check_right(q, out);
    if (out->since < log->confined_since) out->since = log->confined_since;
    if (out->until + 1 < log->confined_since) out->until = log->confined_since - 1;
    out->asked_since = out->since ? out->since : 1;
    q->not_kept = out->asked_since <= log->base_revision;
    if (out->since < log->first_revision) out->since = log->first_revision;
    if (out->until > log->last_revision) out->until = log->last_revision;
    filter_terms(out);
    return rc;
}

int past_filter_check_kept(struct past_question *q, const struct past_filter *f)
{
    return q->not_kept && f->until <= f->log->base_revision
               ? kept_past_set_error(f->log->store, &q->err)
               : 0;
}

int past_span_read(struct past_question *q, struct past_log *log, struct past_span *out)
{
    const struct past_params *p = &q->params;
    bool is_period = str_of(p->since).n || str_of(p->until).n;
    if (is_period && str_of(p->at).n)
        return error_set(&q->err, E_INVALID, "specify either at, or since and until");
    /* A filter would check the client's permission on the resource, whose objects the query may not read. */
    struct past_question times = {
        .params = {.since = p->since, .until = is_period ? p->until : p->at}, .now_ms = q->now_ms};
    struct past_filter f;
    uint64_t revision;
    int rc = past_filter_read(&times, log, &f);
    if (!rc) rc = past_filter_check_kept(&times, &f);
    q->err = times.err;
    if (rc) return rc;
    if (str_to_u64(str_of(times.params.until), &revision) && revision > log->last_revision)
        return error_set(&q->err, E_INVALID,
                         "revision %" PRIu64 " is in the future: the last one is %" PRIu64,
                         revision, log->last_revision);
    if (f.until < log->confined_since)
        return error_set(
            &q->err, E_DENIED,
            "the namespace was created later, and namespaces/past gives access only from then on");
    if (!f.until)
        return error_set(&q->err, E_INVALID, "the log begins after that time; choose a later one");
    q->not_kept = is_period && times.not_kept;
    out->since = is_period ? f.since : f.until + 1;
    out->until = f.until;
    return 0;
}

int past_page_read(struct past_question *q, uint64_t *limit, uint64_t *next)
{
    const char *most = q->params.limit, *from = q->params.next;
    if (most && *most && (!str_to_u64(str_of(most), limit) || !*limit || *limit > PAST_LIMIT_MAX))
        return error_set(&q->err, E_INVALID, "limit must be a number from 1 to %d", PAST_LIMIT_MAX);
    if (from && *from && !str_to_u64(str_of(from), next))
        return error_set(&q->err, E_INVALID, "continue must be the token from the previous page");
    return 0;
}

struct event_search {
    const struct past_filter *filter;
    struct past_events *events;
    struct caller_finder callers;
};

static bool is_by(struct event_search *finding, struct str user, const struct txn *txn)
{
    return str_eq(txn->user, user) || str_eq(past_impersonator(&finding->callers, txn), user);
}

static bool is_by_person(struct event_search *finding, const struct txn *txn)
{
    return past_is_person(txn->user) || past_is_person(past_impersonator(&finding->callers, txn));
}

static bool has_part(struct str text, struct str part)
{
    for (size_t at = 0; at + part.n <= text.n; at++)
        if (!strncasecmp(text.p + at, part.p, part.n)) return true;
    return false;
}

/* Returns whether `except` hides the change. Changes made by impersonating the user are never hidden. */
static bool is_excepted(struct event_search *finding, const struct txn *txn, const struct event *e)
{
    struct str list = finding->filter->except;
    return list.n && exceptions_have(list, e->kind->key, e->ns, txn->user) &&
           !past_impersonator(&finding->callers, txn).n;
}

static bool has_words(struct event_search *finding, const struct txn *txn, const struct event *e)
{
    for (struct str rest = finding->filter->search, word; str_split(&rest, ' ', &word);)
        if (word.n && !has_part(e->name, word) && !has_part(e->ns, word) &&
            !has_part(txn->user, word) &&
            !has_part(past_impersonator(&finding->callers, txn), word))
            return false;
    return true;
}

/* A recorder's master keeps its settings in a Secret, which the recorded cluster does not have. */
static bool is_by_recorder(const struct txn *txn, const struct event *e)
{
    return str_is(txn->user, RECORDER_USER) || (e->kind == kind_secret && !txn->caller.revision &&
                                                str_is(txn->user, "system:apiserver"));
}

static bool finding_wants(void *ctx, const struct txn *txn, uint64_t revision,
                          const struct event *e)
{
    const struct past_filter *f = ((struct event_search *)ctx)->filter;
    if (revision && revision < f->log->confined_since &&
        str_is(e->kind == kind_namespace ? e->name : e->ns, f->log->confined_ns))
        return false;
    if (f->hides_bookkeeping && ip_address_is_bookkeeping(e->kind, txn->user)) return false;
    if (!f->kind && kind_is_of_recorder(e->kind)) return false;
    if (f->hides_existing && !f->user.n && is_by_recorder(txn, e)) return false;
    if (is_excepted(ctx, txn, e) || !has_words(ctx, txn, e)) return false;
    return (!f->origins || past_is_origin(txn, e)) && (!f->kind || e->kind == f->kind) &&
           (!f->ns.n || str_eq(e->ns, f->ns)) && (!f->name.n || str_eq(e->name, f->name)) &&
           (!f->by_request || request_id_same(&f->request, &txn->request)) &&
           (!f->people || is_by_person(ctx, txn)) && (!f->user.n || is_by(ctx, f->user, txn)) &&
           (!f->hides_routine || !routine_of(&((struct event_search *)ctx)->callers, txn, e));
}

bool past_filter_wants(const struct past_filter *f, const struct txn *txn, const struct event *e)
{
    struct event_search finding = {f, NULL, {.store = f->log->store}};
    bool wanted = finding_wants(&finding, txn, 0, e);
    caller_finder_clear(&finding.callers);
    return wanted;
}

static int finding_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                         uint64_t revision, const struct event *e)
{
    const struct event_search *s = ctx;
    past_events_add(s->events, head, txn, revision, e);
    if (s->filter->defers) past_event_defer(&s->events->items[s->events->count - 1]);
    return 0;
}

static int read_blocks(const struct past_filter *f, uint64_t first, uint64_t last,
                       struct past_events *out, struct error *err)
{
    struct event_search finding = {f, out, {.store = f->log->store}};
    uint64_t from = block_first(first), to = block_last(last);
    int rc =
        past_index_read(f->log, f->terms, f->term_count, from > f->since ? from : f->since,
                        to < f->until ? to : f->until, finding_wants, finding_event, &finding, err);
    caller_finder_clear(&finding.callers);
    return rc;
}

int past_filter_block(const struct past_filter *f, uint64_t block, struct past_events *out,
                      struct error *err)
{
    return read_blocks(f, block, block, out, err);
}

int past_filter_run(const struct past_filter *f, uint64_t *block, unsigned max, bool forwards,
                    struct past_events *out, struct error *err)
{
    uint64_t begin = *block, end = begin;
    for (unsigned i = 1; i < max && (forwards || end); i++) {
        uint64_t near = forwards ? end + 1 : end - 1;
        if ((forwards ? past_filter_after : past_filter_before)(f, near) != near) break;
        end = near;
    }
    *block = end;
    return read_blocks(f, forwards ? begin : end, forwards ? end : begin, out, err);
}

uint64_t past_filter_before(const struct past_filter *f, uint64_t block)
{
    uint64_t first = block_of(f->since), found = NO_BLOCK;
    if (f->since <= f->until && block != NO_BLOCK)
        found = past_index_before(f->log, f->terms, f->term_count, block);
    return found == NO_BLOCK || found < first ? NO_BLOCK : found;
}

uint64_t past_filter_after(const struct past_filter *f, uint64_t block)
{
    uint64_t last = block_of(f->until), found = NO_BLOCK;
    if (f->since <= f->until) found = past_index_after(f->log, f->terms, f->term_count, block);
    return found > last ? NO_BLOCK : found;
}

int past_filter_last(const struct past_filter *f, bool decisive, struct past_events *out,
                     struct error *err)
{
    struct past_filter deferring = *f;
    deferring.defers = true;
    uint64_t block = past_filter_before(f, block_of(f->until));
    while (block != NO_BLOCK) {
        struct past_events found = {0};
        int rc = past_filter_block(&deferring, block, &found, err);
        for (size_t i = found.count; i && !out->count; i--) {
            enum event_type type = found.items[i - 1].event.type;
            bool status =
                type == EVENT_STATUS || type == EVENT_REPLICAS_OBSERVED || type == EVENT_CONDITION;
            if (!event_changes_object(type)) continue;
            if (!decisive || !status) past_events_move(out, &found.items[i - 1]);
        }
        past_events_clear(&found);
        if (rc || out->count) return rc ? rc : past_log_load(f->log, out->items, err);
        block = past_filter_before(f, block ? block - 1 : NO_BLOCK);
    }
    return 0;
}
