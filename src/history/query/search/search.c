#include "history/query/search/search.h"

#include "api/encoding/seal.h"
#include "base/clock.h"
#include "history/index/sift.h"
#include "history/index/texts.h"
#include "history/index/vitals.h"
#include "history/query/permission_cache.h"
#include "history/query/search/occurrences.h"
#include "history/replay/moment_fields.h"
#include "history/replay/replay.h"
#include "proto/codec/base64.h"
#include "proto/log/recording.h"
#include "proto/schema/kind_holds.h"

#include <assert.h>
#include <inttypes.h>

static_assert((int)SOUGHT_MIN >= TEXT_BYTES_MIN, "the index must list whatever can match");

enum { LIMIT_DEFAULT = 100, PAGE_MS = 1000 };

struct search {
    struct past_question *q;
    struct past_filter filter;
    struct permission_cache permissions;
    struct occurrences found;
    struct sift sift; /* It follows the objects with open occurrences. */
    uint64_t counted; /* The number of versions in its chunk that the filter accepts. */
    uint64_t limit, end_ms;
    uint64_t versions, hidden, hidden_secrets;
    /* Versions older than the log are not ordered by revision, so pages address them by count. These are the number to
     * skip and the number seen so far. */
    uint64_t older_skipped, older_seen;
    /* Where the next page starts: a revision, or "older-" followed by the number of older versions to skip. */
    struct buf next;
    uint64_t next_revision;
};

static int read_sought(struct search *s)
{
    buf_auto struct buf text = BUF_INIT;
    if (!s->q->sought || !base64_decode(str_of(s->q->sought), &text))
        return error_set(&s->q->err, E_INVALID,
                         "give the text in the header " SEARCH_HEADER ", in base64");
    if (text.len < SOUGHT_MIN || text.len > SOUGHT_MAX)
        return error_set(&s->q->err, E_INVALID, "the text must have from %d to %d bytes",
                         SOUGHT_MIN, SOUGHT_MAX);
    s->found.matcher = value_matcher_new(buf_str(&text));
    return 0;
}

#define OLDER "older-"

static int read_page(struct search *s, uint64_t *from)
{
    struct past_question numbers = {.params = s->q->params};
    bool older = str_starts(str_of(numbers.params.next), OLDER);
    if (older) numbers.params.next += strlen(OLDER);
    int rc = past_page_read(&numbers, &s->limit, older ? &s->older_skipped : from);
    if (rc) s->q->err = numbers.err;
    return rc;
}

/* A page covers at least one version, so that every search makes progress. */
static bool page_is_full(const struct search *s)
{
    return s->found.count >= s->limit || (s->versions + s->hidden && clock_now_ms() >= s->end_ms);
}

/* --- one version --- */

static bool may_search(struct search *s, const struct event *e)
{
    bool may = permission_cache_may(&s->permissions, PAST_RIGHT_LIST, e->kind, e->ns, e->name);
    s->hidden += !may;
    return may;
}

/* Returns a new reference to the Secret's decrypted body, or NULL if the client may not see its values or they cannot
 * be decrypted. */
static struct doc *secret_in_clear(struct search *s, const struct searched_version *v)
{
    const struct event *e = v->event;
    if (!permission_cache_may(&s->permissions, PAST_RIGHT_OLD_SECRETS, e->kind, e->ns, e->name))
        return NULL;
    struct object *sealed = object_new(ident_new(e->kind, istr_get(e->ns), e->name),
                                       doc_ref((struct doc *)v->body), NULL);
    struct object *open = seal_decrypt(s->q->reader->seal_key, sealed, NULL);
    struct doc *clear = open ? doc_ref(open->body) : NULL;
    object_unref(open);
    object_unref(sealed);
    /* This counts as a read even without a match, because a miss also reveals something about the Secret's value. */
    if (clear && s->q->shows_secret) s->q->shows_secret(s->q, e, v->revision);
    return clear;
}

static void search_version(struct search *s, struct searched_version v, bool settles)
{
    bool sealed = v.event->kind == kind_secret && v.body;
    if (!settles) past_note_content(s->q, v.body, v.time_ms);
    struct doc *clear = sealed ? secret_in_clear(s, &v) : NULL;
    if (clear) v.body = clear;
    s->hidden_secrets += sealed && !clear && !settles;
    s->versions += !settles;
    (settles ? occurrences_settle : occurrences_add)(&s->found, &v);
    doc_unref(clear);
}

/* The status of a ReplicasObserved event is ignored, because it holds only the counters that changed. */
static struct searched_version version_of(const struct event *e, const struct txn *txn,
                                          uint64_t revision, int64_t time_ms)
{
    const struct doc *status = e->type == EVENT_REPLICAS_OBSERVED ? NULL : e->status;
    return (struct searched_version){e, e->body, status, revision, time_ms, txn->user};
}

/* --- versions older than the log --- */

/* Searches one version that is older than the log. `last` means that it belongs to the base state, at which the log
 * starts. */
static void search_older(struct search *s, const struct object *o, int64_t time_ms, bool last)
{
    const struct past_filter *f = &s->filter;
    if (!o || s->next.len) return;
    const struct event e = {.type = EVENT_CREATED,
                            .kind = o->id->kind,
                            .ns = str_of(o->id->ns),
                            .name = object_name(o)};
    if ((f->kind && e.kind != f->kind) || (f->ns.n && !str_eq(e.ns, f->ns)) ||
        (f->name.n && !str_eq(e.name, f->name)) || s->older_seen++ < s->older_skipped)
        return;
    if (page_is_full(s)) buf_printf(&s->next, OLDER "%" PRIu64, s->older_seen - 1);
    if (s->next.len || !may_search(s, &e)) return;
    struct doc *status = status_whole(o->status);
    search_version(s, (struct searched_version){&e, o->body, status, o->revision, time_ms, {0}},
                   false);
    doc_unref(status);
    if (!last) occurrences_end_open(&s->found, &e);
}

static int search_kept_changes(struct search *s, struct past_log *log)
{
    struct error *err = &s->q->err;
    struct kept_past kept;
    struct kept_change c;
    int rc = kept_past_open_at(&kept, log->store, log->base_revision, err);
    if (rc) return rc == E_NOTFOUND ? E_GONE : rc;
    while (!rc && !s->next.len && !(rc = kept_past_next(&kept, &c, err))) {
        struct object *before = NULL, *after = NULL;
        rc = kept_version_read(c.before, &before, err);
        if (!rc) rc = kept_version_read(c.after, &after, err);
        search_older(s, before, 0, false);
        search_older(s, after, c.time_ms, false);
        object_unref(before);
        object_unref(after);
    }
    kept_past_close(&kept);
    return rc == E_NOTFOUND ? 0 : rc;
}

static int search_base_state(struct search *s, struct past_log *log)
{
    struct replay *r;
    int rc = replay_open_for(&r, log->store, log->base_revision, log->left, &s->q->err);
    if (rc) return rc;
    struct world *w = replay_finish(r);
    /* The page's time limit restarts here. Otherwise loading the base state could use it up on every page. */
    s->end_ms = clock_now_ms() + PAGE_MS;
    for (unsigned i = 0; i < w->kind_count && !s->next.len; i++) {
        const struct kind *kind = world_kind_at(w, i);
        struct actor *a = kind ? world_first(w, kind, NULL) : NULL;
        for (; a && !s->next.len; a = world_next(a, NULL)) search_older(s, a->object, 0, true);
    }
    world_free(w);
    return 0;
}

/* --- the log --- */

static void sift_all_versions(struct search *s)
{
    if (!s->sift.has_all) sift_add(&s->sift, s->filter.terms, s->filter.term_count, UINT64_MAX);
    s->sift.has_all = true;
}

static bool sift_group(struct search *s, const struct text_group *g)
{
    const struct past_filter *f = &s->filter;
    if (f->ns.n && !str_eq(f->ns, g->ns)) return true;
    const struct kind *kind = kind_borrow(g->kind);
    if (!kind) return false;
    if (f->kind ? kind != f->kind : kind_is_of_recorder(kind)) return true;
    s->counted += g->versions - (f->hides_bookkeeping ? g->bookkeeping : 0);
    bool may = permission_cache_may(&s->permissions, PAST_RIGHT_LIST, kind, g->ns, STR(""));
    uint64_t blocks = may ? g->unlisted : UINT64_MAX, of_text;
    struct mp text;
    for (struct mp_cursor c = {g->texts.p, g->texts.p + g->texts.n}; may && c.p < c.end;) {
        if (!text_next(&c, &text, &of_text)) return false;
        if (of_text & ~blocks && value_in_scalar(&s->found.matcher, text)) blocks |= of_text;
    }
    if (may && g->expired_ms > s->q->expired_ms) s->q->expired_ms = g->expired_ms;
    const past_term term = term_within(term_of_kind(kind), g->ns);
    sift_add(&s->sift, &term, 1, blocks);
    return true;
}

/* Adds the slices of the chunk that may have the text, and counts its versions. Returns false if the index cannot. */
static bool sift_by_texts(struct search *s)
{
    chunk_file_auto struct chunk_file file = {0};
    buf_auto struct buf groups = BUF_INIT;
    struct chunk_sections sections = vitals_sections(s->filter.ns);
    struct text_group g;
    if (s->filter.name.n || s->sift.to - s->sift.from + 1 < VITALS_CHUNK_REVISIONS ||
        page_is_full(s))
        return false;
    sections.first += CHUNK_BUCKETS;
    sections.end += CHUNK_BUCKETS;
    chunk_file_read(s->sift.log, vitals_chunk_of(s->sift.to), sections, &file);
    if (!file.head.has_texts || !chunk_file_unpack(&file, sections, &groups)) return false;
    s->counted = 0;
    for (struct mp_cursor c = {groups.data, groups.data + groups.len}; c.p < c.end;)
        if (!text_group_next(&c, &g) || !sift_group(s, &g)) return false;
    return true;
}

static bool is_version(const struct search *s, const struct txn *txn, const struct event *e)
{
    return event_changes_object(e->type) && past_filter_wants(&s->filter, txn, e);
}

static bool search_wants(void *ctx, const struct txn *txn, uint64_t revision, const struct event *e)
{
    struct search *s = ctx;
    if (s->next_revision) return false;
    bool wanted = is_version(s, txn, e),
         starts_block = revision % BLOCK_REVISIONS == 1 && revision > s->sift.from;
    if (wanted ? page_is_full(s) : starts_block && clock_now_ms() >= s->end_ms) {
        s->next_revision = revision;
        s->sift.slices = (struct block_set){0};
    }
    return wanted && !s->next_revision && may_search(s, e);
}

static int search_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                        uint64_t revision, const struct event *e)
{
    struct search *s = ctx;
    search_version(s, version_of(e, txn, revision, head->time_ms), false);
    sift_follow(&s->sift, term_of_object(e->kind, e->ns, e->name),
                occurrences_are_open(&s->found, e));
    /* The next page starts at the very next version, with or without the index. */
    if (s->found.count >= s->limit) sift_all_versions(s);
    return 0;
}

static bool count_version(void *ctx, const struct txn *txn, uint64_t revision,
                          const struct event *e)
{
    (void)revision;
    ((struct search *)ctx)->counted += is_version(ctx, txn, e);
    return false;
}

static int search_chunk(struct search *s)
{
    const struct past_filter *f = &s->filter;
    uint64_t before = s->versions + s->hidden;
    bool skips = sift_by_texts(s);
    if (!skips) sift_all_versions(s);
    int rc = sift_read(&s->sift, search_wants, search_event, s, &s->q->err);
    if (rc || !skips) return rc;
    if (s->next_revision) {
        s->counted = 0;
        rc = past_index_read(f->log, f->terms, f->term_count, s->sift.from, s->next_revision - 1,
                             count_version, NULL, s, &s->q->err);
    }
    if (before + s->counted > s->versions + s->hidden)
        s->versions = before + s->counted - s->hidden;
    return rc;
}

static void restart_sift(struct search *s)
{
    sift_free(&s->sift);
    for (size_t i = 0; i < s->found.holder_count; i++) {
        const struct holder *h = s->found.holders[i];
        sift_follow(&s->sift, term_of_object(h->kind, h->ns, h->name), h->open != NULL);
    }
}

static int search_log(struct search *s)
{
    const struct past_filter *f = &s->filter;
    int rc = 0;
    restart_sift(s);
    for (uint64_t from = f->since;
         !rc && !s->next_revision && sift_move(&s->sift, f->terms, f->term_count, from, f->until);
         from = s->sift.to + 1) {
        if (from > f->since && clock_now_ms() >= s->end_ms)
            s->next_revision = s->sift.from;
        else
            rc = search_chunk(s);
    }
    if (s->next_revision) buf_printf(&s->next, "%" PRIu64, s->next_revision);
    return rc;
}

static bool settle_wants(void *ctx, const struct txn *txn, uint64_t revision, const struct event *e)
{
    (void)txn, (void)revision;
    return event_changes_object(e->type) && occurrences_are_open(&((struct search *)ctx)->found, e);
}

static int settle_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                        uint64_t revision, const struct event *e)
{
    struct search *s = ctx;
    search_version(s, version_of(e, txn, revision, head->time_ms), true);
    sift_follow(&s->sift, term_of_object(e->kind, e->ns, e->name),
                occurrences_are_open(&s->found, e));
    if (!s->sift.followed.count) s->sift.slices = (struct block_set){0};
    return 0;
}

/* Reads later versions to find out whether the occurrences that are open at the end of the page are still present. */
static int settle_holders(struct search *s, uint64_t from)
{
    int rc = 0;
    restart_sift(s);
    for (; !rc && s->sift.followed.count &&
           sift_move(&s->sift, NULL, 0, from, s->sift.log->last_revision);
         from = s->sift.to + 1)
        rc = sift_read(&s->sift, settle_wants, settle_event, s, &s->q->err);
    return rc;
}

/* Searches one page, and sets *behind to the first revision of the log that was not searched. */
static int search_page(struct search *s, struct past_log *log, uint64_t *behind)
{
    uint64_t from = 0;
    int rc = read_page(s, &from);
    if (from > s->filter.since) s->filter.since = from;
    if (!rc && !from && s->q->not_kept) rc = search_kept_changes(s, log);
    if (!rc && !from && s->q->not_kept && !s->next.len) rc = search_base_state(s, log);
    *behind = log->base_revision + 1;
    if (rc || s->next.len) return rc;
    rc = search_log(s);
    if (s->filter.until >= *behind) *behind = s->filter.until + 1;
    if (s->next_revision) *behind = s->next_revision;
    return rc;
}

int past_search(struct past_question *q, struct past_log *log)
{
    struct search s = {
        .q = q, .permissions.reader = q->reader, .sift.log = log, .limit = LIMIT_DEFAULT};
    record_list_auto struct record_list items = {0};
    uint64_t behind = 0;
    s.end_ms = clock_now_ms() + PAGE_MS;
    if (q->end_ms < s.end_ms || q->end_ms == UINT64_MAX) s.end_ms = q->end_ms;
    int rc = read_sought(&s);
    if (!rc) rc = past_filter_read(q, log, &s.filter);
    if (!rc) rc = search_page(&s, log, &behind);
    if (!rc) rc = settle_holders(&s, behind);
    sift_free(&s.sift);
    occurrences_put_json(&s.found, &items);
    if (!rc)
        record_write_json(&q->json,
                          RECORD(FIELD_TEXT("kind", "OccurrenceList"),
                                 FIELD_MAP("to", MOMENT_FIELDS(log->last_revision, log->last_ms)),
                                 FIELD_UINT("searched", s.versions), FIELD_UINT("hidden", s.hidden),
                                 FIELD_UINT("hiddenSecrets", s.hidden_secrets),
                                 FIELD_TEXT("continue", &s.next), FIELD_LIST("items", &items)));
    buf_putc(&q->json, '\n');
    occurrences_free(&s.found);
    permission_cache_free(&s.permissions);
    buf_free(&s.next);
    return rc;
}
