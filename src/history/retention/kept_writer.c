#include "history/retention/kept_writer.h"

#include "actors/objects/world/world_after_loss.h"
#include "history/index/past_index.h"
#include "store/repair.h"

static int put_record(struct kept_writer *k)
{
    int rc = k->out ? keyframe_add(k->out, buf_str(&k->record), k->err) : 0;
    buf_clear(&k->record);
    return rc;
}

static void note_size(struct kept_writer *k, size_t bytes, const struct kept_saving *savings)
{
    const struct kept_size size = {.time_ms = k->time_ms, .bytes = keyframe_record_bytes(bytes)};
    buf_append(&k->sizes, &size, sizeof size);
    struct kept_size *all = (struct kept_size *)k->sizes.data;
    size_t last = k->sizes.len / sizeof size - 1;
    for (unsigned i = 0; i < KEPT_PARTS; i++) {
        if (!savings[i].bytes || savings[i].change == last) continue;
        uint64_t saved =
            keyframe_record_bytes(bytes + savings[i].bytes) - keyframe_record_bytes(bytes);
        bytes += savings[i].bytes;
        all[last].saves += saved;
        all[savings[i].change].lets_save += saved;
    }
}

static int put_change(struct kept_writer *k, struct str record)
{
    buf_auto struct buf packed = BUF_INIT;
    struct kept_saving savings[KEPT_PARTS] = {{0}};
    struct kept_change c;
    if (k->packs && kept_change_open(record, &c)) {
        kept_deltas_pack(&k->deltas, &c, savings, &packed);
        record = buf_str(&packed);
    }
    if (k->out) return keyframe_add(k->out, record, k->err);
    note_size(k, record.n, savings);
    return 0;
}

static bool is_by_people(struct kept_writer *k, const struct txn *txn, const struct event *e)
{
    return past_is_origin(txn, e) &&
           (past_is_person(txn->user) || past_is_person(past_impersonator(&k->callers, txn)));
}

static bool is_kept(void *ctx, const struct txn *txn, uint64_t revision, const struct event *e)
{
    struct kept_writer *k = ctx;
    (void)revision;
    if (e->type == EVENT_ATTRIBUTED) return false;
    /* The events of --keep-past itself are not retained. */
    if (!event_changes_object(e->type) && !past_is_person(txn->user)) return false;
    for (unsigned i = 0; i < k->drop.rule_count; i++)
        if (k->time_ms >= k->drop.rules[i].since_ms &&
            (k->kinds[i] ? e->kind == k->kinds[i] : is_by_people(k, txn, e)))
            return true;
    return false;
}

/* --- changes from the previous base --- */

/* Limits the rule to the changes that are still available. Those that the previous base did not retain are lost,
 * whatever the current policy wants. */
static void limit_rule(struct kept_rule *r, const struct kept_past *old)
{
    int64_t has_ms = old->time_ms + 1;
    for (unsigned i = 0; i < old->drop.rule_count; i++)
        if (strcmp(old->drop.rules[i].what, r->what) == 0 && old->drop.rules[i].since_ms < has_ms)
            has_ms = old->drop.rules[i].since_ms;
    if (r->since_ms < has_ms) r->since_ms = has_ms;
}

static bool note_kept(void *ctx, const struct txn *txn, uint64_t revision, const struct event *e)
{
    struct kept_writer *k = ctx;
    k->status = is_kept(k, txn, revision, e);
    return false;
}

/* Advances to the next change in the previous base that the rules still retain. */
static int next_old(struct kept_writer *k, struct kept_past *old)
{
    struct kept_change c;
    int rc = 0;
    for (k->status = 0; !rc && !k->status;) {
        rc = kept_past_next(old, &c, k->err);
        if (!rc) k->time_ms = c.time_ms;
        if (!rc) rc = kept_change_find(&c, note_kept, NULL, k, k->err);
    }
    k->status = 0;
    return rc;
}

/* --- callers --- */

static uint64_t first_caller(const struct kept_writer *k)
{
    return k->drop.revision > CALLER_DISTANCE_MAX ? k->drop.revision - CALLER_DISTANCE_MAX : 1;
}

static int put_caller(struct kept_writer *k, uint64_t revision, struct mp caller)
{
    if (revision < first_caller(k)) return 0;
    mp_put_array(&k->record, 3);
    mp_put_z(&k->record, BASE_RECORD_CALLER);
    mp_put_uint(&k->record, revision);
    mp_put(&k->record, caller);
    return put_record(k);
}

struct caller_search {
    struct kept_writer *writer;
    /* The revision of the last caller written. An entry lists its callers in order of first use. */
    uint64_t last;
};

static bool note_caller(void *ctx, const struct txn *txn, uint64_t revision, const struct event *e)
{
    struct caller_search *s = ctx;
    (void)revision, (void)e;
    if (txn->caller.doc.type != MP_MAP || txn->caller.revision <= s->last || s->writer->status)
        return false;
    s->last = txn->caller.revision;
    s->writer->status = put_caller(s->writer, s->last, txn->caller.doc);
    return false;
}

static int put_callers_of_log(struct kept_writer *k, uint64_t after)
{
    struct caller_search search = {k, after};
    struct store_cursor *c;
    struct record r;
    uint64_t index;
    int rc = store_find_revision(k->store, first_caller(k), &index, k->err);
    if (!rc) rc = store_cursor_open(k->store, index, &c, k->err);
    if (rc) return rc;
    store_cursor_pass_losses(c);
    while (!rc && !(rc = store_cursor_next(c, &r, k->err)) &&
           r.first_revision <= k->drop.revision) {
        if (r.first_revision) rc = entry_find(r.payload, note_caller, NULL, &search, k->err);
        if (!rc) rc = k->status;
    }
    store_cursor_close(c);
    return rc;
}

static int put_callers(struct kept_writer *k, struct kept_past *old)
{
    uint64_t revision;
    struct mp caller;
    int rc = old->keyframe ? 0 : E_NOTFOUND;
    while (!rc && !(rc = kept_past_next_caller(old, &revision, &caller, k->err)))
        rc = put_caller(k, revision, caller);
    return rc == E_NOTFOUND ? put_callers_of_log(k, old->revision) : rc;
}

static int put_old_changes(struct kept_writer *k, struct kept_past *old)
{
    int rc = 0;
    while (!rc && !(rc = next_old(k, old))) rc = put_change(k, old->record);
    return rc == E_NOTFOUND ? 0 : rc;
}

int kept_writer_begin(struct kept_writer *k)
{
    struct kept_past old;
    k->callers.store = k->store;
    for (unsigned i = 0; i < k->drop.rule_count; i++) {
        const char *what = k->drop.rules[i].what;
        if (strcmp(what, KEPT_PEOPLE) != 0 && !(k->kinds[i] = kind_by_key(str_of(what))))
            return error_set(k->err, E_UNSUPPORTED, "this version does not know the kind %s", what);
    }
    int rc = kept_past_open(&old, k->store, k->err);
    if (rc && rc != E_NOTFOUND) return rc;
    for (unsigned i = 0; old.keyframe && i < k->drop.rule_count; i++)
        limit_rule(&k->drop.rules[i], &old);
    mp_put_array(&k->record, 2);
    mp_put_z(&k->record, BASE_RECORD_DROP);
    past_drop_write(&k->drop, &k->record);
    rc = put_record(k);
    if (!rc && k->out) rc = put_callers(k, &old);
    if (!rc && old.keyframe) rc = put_old_changes(k, &old);
    kept_past_close(&old);
    return rc;
}

/* --- the entries being dropped --- */

static int add_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                     uint64_t revision, const struct event *e)
{
    struct kept_writer *k = ctx;
    buf_auto struct buf entry = BUF_INIT;
    struct mp caller = caller_find(&k->callers, txn);
    struct txn alone = *txn;
    alone.client = caller.type == MP_MAP ? doc_new(caller.raw.p, caller.raw.n) : NULL;
    kept_entry_write(revision, head->time_ms, &alone, e, &entry);
    doc_unref(alone.client);
    const struct kept_change c = {
        .revision = revision, .time_ms = head->time_ms, .entry = buf_str(&entry)};
    kept_change_write(&c, NULL, NULL, &k->entries);
    return 0;
}

/* Writes the pending events up to this change, or all of them if `change` is NULL. Those before the change did not
 * modify any object, so they have no versions. */
static void put_events(struct kept_writer *k, const struct change *change)
{
    struct kept_change c;
    struct mp record;
    for (struct mp_cursor at = k->next; !k->status && at.p != at.end; k->next = at) {
        if (!mp_next(&at, &record) || !kept_change_open(record.raw, &c)) return;
        if (change && c.revision > change->revision) return;
        bool same = change && c.revision == change->revision;
        kept_change_write(&c, same ? change->before : NULL, same ? change->after : NULL,
                          &k->record);
        k->status = put_change(k, buf_str(&k->record));
        buf_clear(&k->record);
    }
}

static void changed(struct subscriber *s, const struct change *c)
{
    put_events(container_of(s, struct kept_writer, subscriber), c);
}

/* A change whose base is lost for good cannot be retained, but other damage may still be repaired. */
static void note_left_out(void *ctx, const struct error *why)
{
    struct kept_writer *k = ctx;
    if (why->code != E_GONE && !k->status)
        k->status = error_set(k->err, why->code, "%s", why->text);
}

void kept_writer_follow(struct kept_writer *k, struct world *w)
{
    k->subscriber = (struct subscriber){.name = "kept changes", .changed = changed};
    world_subscribe(w, &k->subscriber);
    k->documents.left_out = note_left_out;
    k->documents.ctx = k;
}

int kept_writer_fold(struct kept_writer *k, struct world *w, const struct record *r,
                     bool is_after_loss)
{
    buf_clear(&k->entries);
    k->time_ms = r->time_ms;
    int rc = attributions_read_entry(&k->attributions, &k->documents, k->store, r, is_kept,
                                     add_event, k, k->err);
    /* The dropped entries are the only record of who made these changes. */
    if (!rc && k->callers.read_error)
        rc = error_set(k->err, k->callers.read_error, "the author of a change cannot be read: %s",
                       error_string(k->callers.read_error));
    k->next = (struct mp_cursor){0};
    if (k->entries.len)
        k->next = (struct mp_cursor){k->entries.data, k->entries.data + k->entries.len};
    if (!rc)
        rc = is_after_loss
                 ? world_fold_after_loss(w, r->index, r->payload, UINT64_MAX, NULL, NULL, k->err)
                 : world_fold(w, r->index, r->payload, k->err);
    if (!rc) put_events(k, NULL);
    return rc ? rc : k->status;
}

void kept_writer_free(struct kept_writer *k)
{
    caller_finder_clear(&k->callers);
    attributions_clear(&k->attributions);
    log_documents_clear(&k->documents);
    kept_deltas_free(&k->deltas);
    buf_free(&k->record);
    buf_free(&k->entries);
    buf_free(&k->sizes);
}
