#include "history/retention/expiry_plan.h"

#include "proto/log/erasure.h"
#include "proto/record/record.h"
#include "store/repair.h"

enum {
    LIST_BYTES_MAX = 1 << 20, /* The limit for one erasure, which is about 20,000 entries. */
    READ_BYTES_MAX = 256 << 20,
    /* Each scan overlaps the previous one by this much, to find Events that still existed then. An Event is removed an
     * hour after its last change. */
    LOOK_BACK_MS = 2 * 3600 * 1000,
};

int64_t expiry_age_ms(const struct keep_policy *p)
{
    int64_t least = KEEP_FOREVER;
    for (unsigned i = 0; i < p->rule_count; i++)
        if (p->rules[i].expires && p->rules[i].age_ms < least) least = p->rules[i].age_ms;
    return least;
}

void expiry_plan_begin(struct expiry_plan *p, struct world *w)
{
    p->committed = w->index;
    p->head = w->revision;
    p->after = world_last_erasure(w);
    for (unsigned i = 0; i < p->policy->rule_count; i++) {
        const struct keep_rule *r = &p->policy->rules[i];
        for (struct actor *a = r->expires ? world_first(w, r->kind, NULL) : NULL; a;
             a = world_next(a, NULL))
            doc_index_add(&p->present, doc_ref(a->object->body));
    }
}

void expiry_plan_free(struct expiry_plan *p)
{
    doc_index_free(&p->present);
    doc_unref(p->body);
    *p = (struct expiry_plan){0};
}

struct expiring {
    const struct expiry_plan *plan;
    struct age_limit limits[KEPT_RULES_MAX]; /* One for each rule of the policy. */
    int64_t time_ms;                         /* The time of the current entry. */
    struct record_list revisions;            /* The expired revisions in the current entry. */
    struct record_list entries;
    uint64_t documents;
};

static bool is_too_old(void *ctx, const struct txn *txn, uint64_t revision, const struct event *e)
{
    const struct expiring *x = ctx;
    const struct keep_policy *p = x->plan->policy;
    (void)txn;
    for (unsigned i = 0; i < p->rule_count && event_changes_object(e->type); i++)
        if (p->rules[i].expires && p->rules[i].kind == e->kind)
            return age_limit_covers(&x->limits[i], x->time_ms, revision);
    return false;
}

static int add_revision(void *ctx, const struct entry_head *head, const struct txn *txn,
                        uint64_t revision, const struct event *e)
{
    struct expiring *x = ctx;
    (void)head, (void)txn;
    if (e->body && !e->body->stored && !doc_index_find(&x->plan->present, doc_digest(e->body)))
        record_list_add(&x->revisions, FIELD_UINT(NULL, revision));
    return 0;
}

static int add_entry(struct expiring *x, struct store *s, const struct record *r, struct error *err)
{
    const struct erasure erasure = {.head = x->plan->head, .expired = true};
    buf_auto struct buf versions = BUF_INIT, payload = BUF_INIT;
    struct digest chain;
    record_write(&versions, FIELD_LIST(NULL, &x->revisions));
    int rc = store_chain_at(s, r->index, &chain, err);
    if (!rc)
        rc = erasure_apply(&erasure, mp_read_buf(&versions), r->payload, &chain, &payload, err);
    if (rc) return rc;
    struct digest digest = digest_of(payload.data, payload.len);
    record_list_add(&x->entries, FIELD_ARRAY(NULL, FIELD_UINT(NULL, r->index),
                                             FIELD_BYTES(NULL, &digest, sizeof digest),
                                             FIELD_VALUE(NULL, &versions)));
    x->documents += x->revisions.count;
    return 0;
}

static int look_at_entry(struct expiring *x, struct store *s, const struct record *r,
                         struct error *err)
{
    x->time_ms = r->time_ms;
    int rc = entry_find(r->payload, is_too_old, add_revision, x, err);
    if (!rc && x->revisions.count) rc = add_entry(x, s, r, err);
    record_list_free(&x->revisions);
    x->revisions = (struct record_list){0};
    return rc;
}

static int look_at_log(struct expiry_plan *p, struct expiring *x, struct store *s, uint64_t last,
                       struct error *err)
{
    struct store_cursor *c;
    struct record r;
    size_t bytes = 0;
    int rc = store_cursor_open(s, p->next, &c, err);
    if (rc) return rc;
    store_cursor_pass_losses(c);
    for (; !rc && p->next <= last && !p->more; p->next++) {
        rc = store_cursor_next(c, &r, err);
        if (!rc) p->next = r.index;
        if (p->next > last) break;
        if (!rc && r.first_revision) rc = look_at_entry(x, s, &r, err);
        if (!rc) bytes += r.payload.n;
        p->more =
            p->next < last && (bytes > READ_BYTES_MAX || x->entries.items.len > LIST_BYTES_MAX);
    }
    store_cursor_close(c);
    return rc;
}

static int find_aged(const struct expiry_plan *p, struct store *s, int64_t age_ms, uint64_t *out,
                     struct error *err)
{
    const struct age_limit limit = age_limit_of(p->ages, p->now_ms, age_ms);
    return store_find_aged(s, &limit, out, err);
}

/* Finds where the next scan starts. Before that point, everything that can expire has long been too old. */
static int find_next(struct expiry_plan *p, struct store *s, struct error *err)
{
    int64_t most = 0;
    for (unsigned i = 0; i < p->policy->rule_count; i++)
        if (p->policy->rules[i].expires && p->policy->rules[i].age_ms > most)
            most = p->policy->rules[i].age_ms;
    return find_aged(p, s, most + LOOK_BACK_MS, &p->next, err);
}

int expiry_plan(struct expiry_plan *p, struct store *s, struct error *err)
{
    struct expiring x = {.plan = p};
    buf_auto struct buf body = BUF_INIT;
    uint64_t first = store_bounds(s).first_index, last = 0;
    p->next = p->from > first ? p->from : first;
    for (unsigned i = 0; i < p->policy->rule_count; i++)
        if (p->policy->rules[i].expires)
            x.limits[i] = age_limit_of(p->ages, p->now_ms, p->policy->rules[i].age_ms);
    int rc = find_aged(p, s, expiry_age_ms(p->policy), &last, err);
    if (!rc) rc = look_at_log(p, &x, s, last < p->committed ? last : p->committed, err);
    if (!rc && !p->more) rc = find_next(p, s, err);
    if (!rc && x.documents) {
        record_write(&body,
                     RECORD(FIELD_TEXT("by", RETENTION_USER), FIELD_TIME("time", p->now_ms / 1000),
                            FIELD_UINT("after", p->after), FIELD_UINT("head", p->head),
                            FIELD_UINT("documents", x.documents), FIELD_BOOL("expired", true),
                            FIELD_LIST("entries", &x.entries)));
        p->body = doc_new(body.data, body.len);
    }
    record_list_free(&x.entries);
    return rc;
}
