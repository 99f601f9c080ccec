#include "history/query/release_run.h"

#include "base/mem.h"
#include "history/query/sentence.h"
#include "history/query/states/page_states.h"
#include "proto/log/recording.h"

/* A search covers at most REACH_BLOCKS blocks, and reads at most READ_BLOCKS of them. */
enum { REACH_BLOCKS = 1024, READ_BLOCKS = 256 };

/* The last result of release_spec_at for one object. */
struct release_spec {
    struct release_spec *next;
    const struct kind *kind;
    struct buf ns, name;
    uint64_t revision;
    int64_t generation;
    struct past_events found;
};

struct release_finder *release_finder_of(struct describer *t)
{
    if (!t->releases) t->releases = mem_new(struct release_finder);
    t->releases->t = t;
    t->releases->permissions.reader = t->q->reader;
    return t->releases;
}

static void run_free(struct release_run *r)
{
    struct buf *const texts[] = {&r->ns,       &r->name,       &r->user,     &r->client,
                                 &r->owner_ns, &r->owner_name, &r->initiator};
    for (size_t i = 0; i < COUNT_OF(texts); i++) buf_free(texts[i]);
    for (unsigned i = 0; i < r->source_count; i++) {
        buf_free(&r->sources[i].repository);
        buf_free(&r->sources[i].chart);
        buf_free(&r->sources[i].revision);
    }
    mem_free(r);
}

void release_finder_free(struct release_finder *f)
{
    if (!f) return;
    for (struct release_run *r; (r = f->runs); run_free(r)) f->runs = r->next;
    for (struct release_spec *s; (s = f->specs); mem_free(s)) {
        f->specs = s->next;
        buf_free(&s->ns);
        buf_free(&s->name);
        past_events_clear(&s->found);
    }
    permission_cache_free(&f->permissions);
    mem_free(f);
}

static void set_text(struct buf *b, struct str text)
{
    buf_clear(b);
    buf_printf(b, "%.*s", STR_ARGS(text));
}

/* --- changes --- */

struct str release_put_client(struct release_finder *f, const struct past_event *e, struct buf *out)
{
    struct mp caller = caller_find(&f->t->callers, &e->txn);
    struct str agent = mp_str(mp_get(caller, "agent")), program = {0};
    if (agent.n) str_split(&agent, '/', &program);
    buf_printf(out, "%.*s\n", STR_ARGS(mp_str(mp_get(caller, "user"))));
    size_t at = out->len;
    buf_printf(out, "%.*s", STR_ARGS(program));
    return (struct str){out->data + at, out->len - at};
}

struct str release_user(const struct past_event *e)
{
    return e->event.source.version ? STR("") : e->txn.user;
}

bool release_lacks_client(const struct release_change *c)
{
    return c->e->event.source.version && str_is(c->e->txn.user, UNKNOWN_USER);
}

bool release_lacks_user(const struct release_change *c, const struct release_run *run)
{
    return c->e->event.source.version &&
           (str_starts(c->client, "\n") || str_starts(buf_str(&run->client), "\n"));
}

/* A tool writes at the start of a run, or at its end if hooks come first. In between it waits, possibly forever, and
 * that is when people intervene. */
bool release_is_timely(const struct release_change *c, const struct release_run *run)
{
    enum { WRITING_MS = 30 * 1000 };
    if (run->action == RELEASE_UNINSTALL || run->action == RELEASE_DELETE)
        return release_is_deletion(c->e);
    return c->e->time_ms - run->started_ms <= WRITING_MS ||
           (run->ended_ms && (!run->failed || run->has_applied) &&
            run->ended_ms - c->e->time_ms <= WRITING_MS);
}

bool release_is_deletion(const struct past_event *e)
{
    return e->event.type == EVENT_DELETING || e->event.type == EVENT_REMOVED;
}

bool release_skips(const struct release_change *c, struct str name)
{
    return !name.n || (c->wanted && !str_eq(name, buf_str(&c->wanted->name)));
}

bool release_may_list(struct release_finder *f, const struct kind *kind, struct str ns,
                      struct str name)
{
    return permission_cache_may(&f->permissions, PAST_RIGHT_LIST, kind, ns, name);
}

/* --- searches --- */

static struct past_filter filter_of(struct past_log *log, const struct release_search *s)
{
    const uint64_t reach = (uint64_t)REACH_BLOCKS * BLOCK_REVISIONS;
    struct past_filter f = {.log = log,
                            .kind = s->kind,
                            .ns = s->object.ns,
                            .name = s->object.name,
                            .user = s->user,
                            .since = s->from,
                            .until = s->from};
    if (s->forwards) f.until = s->to && s->to < s->from + reach ? s->to : s->from + reach;
    if (!s->forwards) f.since = s->from > s->to + reach ? s->from - reach : s->to;
    if (f.since < log->first_revision) f.since = log->first_revision;
    if (f.until > log->last_revision) f.until = log->last_revision;
    if (f.kind && f.ns.n && f.name.n) {
        f.terms[f.term_count++] = term_of_object(f.kind, f.ns, f.name);
    } else {
        if (f.kind) f.terms[f.term_count++] = term_within(term_of_kind(f.kind), f.ns);
        if (f.ns.n) f.terms[f.term_count++] = term_of_namespace(f.ns);
    }
    if (f.user.n) f.terms[f.term_count++] = term_of_user(f.user);
    return f;
}

/* Returns the nearest block of the filter's range that may have its events, starting at `block`, or NO_BLOCK. Unlike
 * past_filter_before and past_filter_after, it does not search the index beyond that range. */
static uint64_t nearest_block(const struct past_filter *f, uint64_t block, bool forwards)
{
    uint64_t first = block_of(f->since), last = block_of(f->until);
    if (f->since > f->until || block < first || block > last) return NO_BLOCK;
    uint64_t found = forwards ? last : block, lowest = forwards ? block : first;
    for (bool sure = false; !sure;) {
        found = past_index_step_before(f->log, f->terms, f->term_count, found, &sure);
        if (found == NO_BLOCK || found < lowest) return NO_BLOCK;
    }
    return forwards ? past_filter_after(f, block) : found;
}

/* Calls `take` with the events of each block of the search, until it returns false. A forward search returns
 * the last revision that it covered. */
static uint64_t each_block(struct release_finder *f, const struct release_search *s,
                           unsigned blocks, bool (*take)(void *ctx, struct past_events *events),
                           void *ctx)
{
    const struct past_filter filter = filter_of(f->t->log, s);
    uint64_t block = block_of(s->forwards ? filter.since : filter.until);
    for (bool more = true; more && !f->rc && blocks--;
         block = s->forwards ? block + 1 : block - 1) {
        struct past_events events = {0};
        block = nearest_block(&filter, block, s->forwards);
        if (block == NO_BLOCK) return filter.until;
        f->rc = past_filter_block(&filter, block, &events, &f->err);
        more = !f->rc && take(ctx, &events);
        past_events_clear(&events);
    }
    return block_first(block) - 1;
}

struct release_walker {
    bool forwards;
    bool (*visit)(void *ctx, struct past_event *e);
    void *ctx;
};

static bool visit_events(void *ctx, struct past_events *events)
{
    const struct release_walker *w = ctx;
    for (size_t n = 0; n < events->count; n++) {
        struct past_event *e = &events->items[w->forwards ? n : events->count - 1 - n];
        if (event_changes_object(e->event.type) && !w->visit(w->ctx, e)) return false;
    }
    return true;
}

void release_walk(struct release_finder *f, const struct release_search *s,
                  bool (*visit)(void *ctx, struct past_event *e), void *ctx)
{
    each_block(f, s, READ_BLOCKS, visit_events, &(struct release_walker){s->forwards, visit, ctx});
}

struct change_walker {
    struct release_finder *finder;
    const struct release_run *run;
    bool (*visit)(void *ctx, const struct past_event *e, const struct object *before,
                  const struct object *after);
    void *ctx;
};

static bool visit_changes(void *ctx, struct past_events *events)
{
    const struct change_walker *w = ctx;
    struct release_finder *f = w->finder;
    struct page_states *states = NULL;
    mem_auto const struct past_event **changes =
        mem_alloc((events->count + 1) * sizeof(struct past_event *));
    size_t count = 0, i = 0;
    for (; i < events->count && events->items[i].time_ms <= w->run->until_ms; i++) {
        const struct past_event *e = &events->items[i];
        if (e->event.type == EVENT_STATUS || str_is(e->txn.user, RECORDER_USER)) continue;
        if (past_is_origin(&e->txn, &e->event) || e->event.kind == kind_lease) changes[count++] = e;
    }
    bool more = true;
    if (count) f->rc = page_states_read(&states, f->t->log, changes, count, false, &f->err);
    for (size_t n = 0; n < count && more && !f->rc; n++) {
        struct object *before, *after;
        page_states_next(states, &before, &after);
        more = w->visit(w->ctx, changes[n], before, after);
        object_unref(before);
        object_unref(after);
    }
    if (count) page_states_free(states);
    return more && i == events->count;
}

void release_each_change(struct release_finder *f, const struct release_run *run, struct str user,
                         bool (*visit)(void *ctx, const struct past_event *e,
                                       const struct object *before, const struct object *after),
                         void *ctx)
{
    const struct release_search s = {
        .user = user, .from = run->first, .to = run->last, .forwards = true};
    each_block(f, &s, REACH_BLOCKS, visit_changes, &(struct change_walker){f, run, visit, ctx});
}

static bool keep_status(void *ctx, struct past_event *e)
{
    enum event_type type = e->event.type;
    /* An object that is older than its recording starts with a status. */
    if (type != EVENT_STATUS && !(type == EVENT_CREATED && e->event.status))
        return type != EVENT_REMOVED && type != EVENT_CREATED;
    past_events_move(ctx, e);
    return false;
}

struct mp release_status_at(struct release_finder *f, const struct kind *kind,
                            struct release_owner object, uint64_t revision,
                            struct past_events *holder)
{
    const struct release_search s = {.kind = kind, .object = object, .from = revision};
    if (kind && object.ns.n && object.name.n) release_walk(f, &s, keep_status, holder);
    return doc_root(holder->count ? holder->items[0].event.status : NULL);
}

static bool keep_body(void *ctx, struct past_event *e)
{
    if (e->event.type == EVENT_STATUS || (!e->event.body && e->event.type != EVENT_REMOVED))
        return true;
    past_events_move(ctx, e);
    return false;
}

/* Flux writes a status every few minutes, so the last body is often out of reach. The creation has a separate term in
 * the index, and is therefore found at any distance. It counts only if it has the wanted generation. */
static void find_creation(struct release_finder *f, struct release_search *s, int64_t generation,
                          struct past_events *out)
{
    past_term term = term_of_created(s->kind, s->object.ns, s->object.name);
    uint64_t block = past_index_before(f->t->log, &term, 1, block_of(s->from));
    if (block == NO_BLOCK) return;
    s->to = block_first(block);
    if (block_last(block) < s->from) s->from = block_last(block);
    release_walk(f, s, keep_body, out);
    const struct event *e = out->count ? &out->items[0].event : NULL;
    if (e && generation != (e->source.version ? e->source.generation : 1)) past_events_clear(out);
}

static struct release_spec *spec_of(struct release_finder *f, const struct kind *kind,
                                    struct release_owner object)
{
    struct release_spec *s = f->specs;
    for (; s; s = s->next)
        if (s->kind == kind && str_eq(buf_str(&s->ns), object.ns) &&
            str_eq(buf_str(&s->name), object.name))
            return s;
    s = mem_new(struct release_spec);
    *s = (struct release_spec){.next = f->specs, .kind = kind};
    set_text(&s->ns, object.ns);
    set_text(&s->name, object.name);
    return f->specs = s;
}

const struct past_event *release_spec_at(struct release_finder *f, const struct kind *kind,
                                         struct release_owner object, uint64_t revision,
                                         int64_t generation)
{
    struct release_spec *known = spec_of(f, kind, object);
    struct past_events found = {0};
    bool continues = known->revision && known->revision <= revision && generation &&
                     known->generation == generation;
    struct release_search s = {
        .kind = kind, .object = object, .from = revision, .to = continues ? known->revision : 0};
    release_walk(f, &s, keep_body, &found);
    if (!found.count && !continues && generation) find_creation(f, &s, generation, &found);
    if (found.count || !continues) {
        past_events_clear(&known->found);
        known->found = found;
    }
    known->revision = revision;
    known->generation = generation;
    return known->found.count && known->found.items[0].event.body ? &known->found.items[0] : NULL;
}

/* --- runs --- */

void release_run_set_client(struct release_finder *f, struct release_run *run,
                            const struct past_event *e)
{
    set_text(&run->user, release_user(e));
    buf_clear(&run->client);
    release_put_client(f, e, &run->client);
}

void release_run_set_initiator(struct release_finder *f, struct release_run *run,
                               const struct past_event *e)
{
    if (e->event.source.version &&
        (user_is_unidentified(e->txn.user) || str_is(e->txn.user, RECORDER_USER)))
        return;
    sentence_put_actor(e, past_impersonator(&f->t->callers, &e->txn), &run->initiator);
}

struct release_run *release_run_add(struct release_finder *f, const struct past_event *opener,
                                    struct str name)
{
    const struct event *e = &opener->event;
    struct release_run *r = mem_new(struct release_run);
    *r = (struct release_run){.next = f->runs,
                              .kind = e->kind,
                              .visible = release_may_list(f, e->kind, e->ns, e->name),
                              .first = opener->revision,
                              .last = UINT64_MAX,
                              .until_ms = INT64_MAX,
                              .running = true};
    if (!str_is(opener->txn.user, RECORDER_USER)) r->started_ms = opener->time_ms;
    set_text(&r->ns, e->ns);
    set_text(&r->name, name);
    release_run_set_client(f, r, opener);
    return f->runs = r;
}

void release_run_add_source(struct release_run *run, struct str repository, struct str chart,
                            struct str revision)
{
    if (run->source_count == RELEASE_SOURCES_MAX || (!repository.n && !revision.n)) return;
    struct release_source *s = &run->sources[run->source_count++];
    release_put_repository(repository, &s->repository);
    set_text(&s->chart, chart);
    set_text(&s->revision, revision);
}

void release_run_follow(struct release_finder *f, struct release_run *run,
                        const struct release_search *s,
                        bool (*visit)(void *ctx, struct past_event *e), void *ctx)
{
    struct release_search forwards = *s;
    forwards.forwards = true;
    uint64_t covered = each_block(f, &forwards, READ_BLOCKS, visit_events,
                                  &(struct release_walker){true, visit, ctx});
    if (run->last > covered) run->last = covered;
}

struct release_run *release_run_known(struct release_finder *f, const struct kind *kind,
                                      struct release_owner owner, const struct past_event *e)
{
    for (struct release_run *r = f->runs; r; r = r->next)
        if (r->kind == kind && r->first <= e->revision && e->revision <= r->last &&
            str_eq(buf_str(&r->name), owner.name) && str_eq(buf_str(&r->ns), owner.ns))
            return r;
    return NULL;
}

static bool keep_deletion_request(void *ctx, struct past_event *e)
{
    enum event_type type = e->event.type;
    if (type == EVENT_DELETING) past_events_move(ctx, e);
    return type != EVENT_DELETING && type != EVENT_CREATED && type != EVENT_REMOVED;
}

static bool end_at_removal(void *ctx, struct past_event *e)
{
    struct release_run *run = ctx;
    if (e->event.type != EVENT_REMOVED) return true;
    run->last = e->revision;
    run->running = false;
    return false;
}

struct release_run *release_run_of_deletion(struct release_finder *f, const struct kind *kind,
                                            struct release_owner owner, const struct past_event *e)
{
    struct release_search s = {.kind = kind, .object = owner, .from = e->revision};
    struct past_events request = {0};
    struct release_run *run = NULL;
    if (release_is_deletion(e)) release_walk(f, &s, keep_deletion_request, &request);
    if (request.count) {
        run = release_run_add(f, &request.items[0], owner.name);
        run->action = RELEASE_DELETE;
        release_run_set_initiator(f, run, &request.items[0]);
        release_run_set_client(f, run, e);
        release_run_follow(f, run, &s, end_at_removal, run);
    }
    past_events_clear(&request);
    return run;
}
