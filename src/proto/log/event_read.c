/* Decodes log entries in one pass over the bytes, validating every value. */
#include "base/mem.h"
#include "base/str_inline.h"
#include "proto/codec/mp_take.h"
#include "proto/log/entry_docs.h"
#include "proto/log/erased_entry.h"
#include "proto/log/event_internal.h"
#include "proto/log/name_limit.h"
#include "proto/log/outline.h"
#include "proto/schema/kind_holds.h"

struct reader {
    struct mp_cursor at;
    struct entry_head head;
    uint32_t extra; /* The number of trailing elements after the entry's required fields. */
    struct entry_docs docs;
    int doc_status; /* Why a document of the current event is unavailable, as entry_docs_get returned it. */
    uint32_t txn_count;
    struct doc *stand_in;     /* If not NULL, this replaces every document (outline.h). */
    const struct kind *whole; /* The kind that keeps its documents despite `stand_in`, or NULL. */
    entry_wants_fn *wants;    /* The event filter, or NULL to read every event. */
    void *ctx;
    struct caller_table callers;
    struct mp_cursor numbers; /* Points to the caller index of the next transaction. */
    uint64_t revision;
    /* The kind of the previous event, which the next event usually shares. */
    const struct kind *kind;
    struct str kind_key;
    struct kind_holds kinds; /* The kinds of all events so far. */
    bool has_source; /* The version of the current event is one that ends with its source. */
    bool uncounted;  /* Skips counting the events and reading the callers (outline.h). */
    bool erased;
    struct mp_iter versions; /* The remaining object versions that an erasure has stored. */
    struct erased_version version;
    struct buf made; /* The documents of those versions, as struct doc * references. */
    struct error *err;
};

struct opened_entry {
    struct reader reader;
};

static inline bool reader_skip(struct reader *r, uint64_t values)
{
    return !values || mp_skip(&r->at, values);
}

static int reader_damaged(struct reader *r, const char *what)
{
    return error_set(r->err, E_CORRUPT, "%s of revision %llu is damaged", what,
                     (unsigned long long)r->revision);
}

/* Reads the entry's header, and leaves the cursor at the list of documents. */
static int reader_head(struct reader *r, struct str bytes)
{
    struct mp all, time;
    struct erased_entry erased;
    uint64_t format;
    if (erased_entry_open(bytes, &erased)) {
        r->erased = true;
        r->versions = mp_items(erased.versions);
        bytes = erased.entry;
    }
    r->at = (struct mp_cursor){bytes.p, bytes.p + bytes.n};
    if (!mp_take_header(&r->at, MP_ARRAY, &all) || all.count < ENTRY_FIELDS ||
        !mp_take_uint(&r->at, &format) || !format)
        return error_set(r->err, E_CORRUPT, "not an entry");
    if (format > LEVEL_NEWEST)
        return error_set(r->err, E_UNSUPPORTED,
                         "the log has format %llu, but this version supports only formats up to "
                         "%d: start a newer version",
                         (unsigned long long)format, LEVEL_NEWEST);
    r->head.format = format;
    if (!mp_take_header(&r->at, MP_INT, &time) || !mp_take_uint(&r->at, &r->head.first_revision))
        return error_set(r->err, E_CORRUPT, "the entry's header is damaged");
    r->head.time_ms = time.i;
    r->revision = r->head.first_revision;
    r->extra = all.count - ENTRY_FIELDS;
    return 0;
}

static int reader_skip_docs(struct reader *r)
{
    struct mp docs;
    bool whole = mp_next(&r->at, &docs) && docs.type == MP_ARRAY;
    return whole ? 0 : reader_damaged(r, "entry");
}

/* Counts the events by skipping over them, reads the callers that follow them if `callers` is set, and then restores
 * the cursor. The cursor must be just after the documents. */
static int reader_count(struct reader *r, bool callers)
{
    struct mp_cursor start = r->at;
    struct mp txns, txn, events;
    if (!mp_take_header(&r->at, MP_ARRAY, &txns)) return reader_damaged(r, "entry");
    for (uint32_t i = 0; i < txns.count; i++) {
        if (!mp_take_header(&r->at, MP_ARRAY, &txn) || txn.count < TXN_FIELDS ||
            !reader_skip(r, TXN_FIELDS - 1) || !mp_take_header(&r->at, MP_ARRAY, &events) ||
            !reader_skip(r, (uint64_t)events.count + txn.count - TXN_FIELDS))
            return reader_damaged(r, "entry");
        r->head.event_count += events.count;
    }
    if (callers && (!caller_table_read(&r->callers, &r->at, r->head.first_revision) ||
                    !mp_take_header(&r->at, MP_ARRAY, &txn) || txn.count != txns.count))
        return reader_damaged(r, "list of callers");
    r->numbers = r->at;
    r->at = start;
    return 0;
}

static inline bool reader_doc(struct reader *r, struct doc **out)
{
    int64_t number;
    if (!mp_take_int(&r->at, &number) || number < 0 || number >= r->docs.count ||
        r->docs.items[number].listed.type == LISTED_FORM)
        return false;
    *out = r->stand_in && r->kind != r->whole ? r->stand_in : r->docs.items[number].made;
    if (!*out && !r->doc_status)
        r->doc_status = entry_docs_get(&r->docs, (uint32_t)number, out, r->err);
    return true;
}

static bool reader_source(struct reader *r, struct event *e)
{
    uint32_t count, known = e->type == EVENT_CREATED ? 3 : 2;
    uint64_t generation;
    struct mp uid;
    if (!mp_take_array(&r->at, &count) || count < known ||
        !mp_take_uint(&r->at, &e->source.version) || !e->source.version ||
        !mp_take_uint(&r->at, &generation) || generation > UINT32_MAX)
        return false;
    e->source.generation = (uint32_t)generation;
    if (e->type == EVENT_CREATED) {
        if (!mp_take_header(&r->at, MP_BIN, &uid) || uid.s.n != sizeof e->uid.bytes) return false;
        memcpy(e->uid.bytes, uid.s.p, uid.s.n);
    }
    return reader_skip(r, count - known);
}

static bool reader_payload(struct reader *r, uint8_t item, struct event *e)
{
    if ((item & PAYLOAD_OPTIONAL) && mp_take_nil(&r->at)) return true;
    unsigned what = item & ~PAYLOAD_OPTIONAL;
    int64_t seconds = 0;
    switch (what) {
    case PAYLOAD_BODY:
        return reader_doc(r, &e->body);
    case PAYLOAD_STATUS:
        return reader_doc(r, &e->status);
    case PAYLOAD_NODE:
        return mp_take_str(&r->at, &e->node);
    case PAYLOAD_PLACED_BY:
        return mp_take_str(&r->at, &e->placed_by);
    case PAYLOAD_SOURCE:
        return r->has_source ? reader_source(r, e) : reader_skip(r, 1);
    case PAYLOAD_CREATED_S:
        return mp_take_int(&r->at, &e->created_s);
    case PAYLOAD_DELETED_S:
        return mp_take_int(&r->at, &e->deleted_s);
    case PAYLOAD_GRACE_S:
        if (!mp_take_int(&r->at, &seconds)) return false;
        e->grace_s = (int32_t)seconds;
        return seconds >= INT32_MIN && seconds <= INT32_MAX;
    case PAYLOAD_BUMPS_GENERATION:
        return mp_take_bool(&r->at, &e->bumps_generation);
    case PAYLOAD_EMBEDS_UID:
        return mp_take_bool(&r->at, &e->embeds_uid);
    case PAYLOAD_EMBEDS_PREFIXED:
        return mp_take_bool(&r->at, &e->embeds_prefixed);
    default:
        return mp_take_str(&r->at, &e->condition.all[what - PAYLOAD_CONDITION_TYPE]);
    }
}

static int reader_kind(struct reader *r, struct str key)
{
    if (r->kind && str_eq_inline(key, r->kind_key)) return 0;
    r->kind = kind_holds_add_key(&r->kinds, key);
    r->kind_key = key;
    if (r->kind) return 0;
    return error_set(r->err, E_CORRUPT, "revision %llu: unknown kind '%.*s'",
                     (unsigned long long)r->revision, STR_ARGS(key));
}

/* Reads the elements that every event starts with. */
static int reader_event_head(struct reader *r, uint32_t *count, const struct event_form **form,
                             struct event *e)
{
    struct str key;
    uint64_t type, version;
    *e = event_blank;
    if (!mp_take_array(&r->at, count) || *count < EVENT_FIELDS || !mp_take_uint(&r->at, &type) ||
        !mp_take_uint(&r->at, &version) || !mp_take_str(&r->at, &key) ||
        !(mp_take_nil(&r->at) || mp_take_str(&r->at, &e->ns)) || !mp_take_str(&r->at, &e->name))
        return reader_damaged(r, "event");
    *form = type <= UINT8_MAX ? event_form((unsigned)type) : NULL;
    if (!*form || version > (*form)->version)
        return error_set(r->err, E_UNSUPPORTED,
                         "revision %llu: event %llu of version %llu was written by a newer build",
                         (unsigned long long)r->revision, (unsigned long long)type,
                         (unsigned long long)version);
    if (type == EVENT_CREATED && e->name.n > CREATED_NAME_MAX) return reader_damaged(r, "event");
    e->type = (enum event_type)type;
    r->has_source = version == (*form)->version;
    *count -= EVENT_FIELDS;
    return reader_kind(r, key);
}

static bool reader_version_doc(struct reader *r, struct mp v, struct doc **out)
{
    *out = erased_version_doc(v);
    if (*out) buf_append(&r->made, out, sizeof(struct doc *));
    return v.type == MP_NIL || *out;
}

/* If an erasure has stored the object version that this event produces, attaches its documents to the event. */
static bool reader_made(struct reader *r, struct event *e)
{
    if (!r->erased) return true;
    if (e->body && e->body->stored) e->made_body = e->body;
    while (r->version.revision < r->revision && mp_iter_next(&r->versions)) {
        struct mp v = r->versions.value;
        r->version = (struct erased_version){.revision = (uint64_t)mp_i64(mp_at(v, 0), 0)};
        if (r->version.revision >= r->revision &&
            (!reader_version_doc(r, mp_at(v, 1), &r->version.body) ||
             !reader_version_doc(r, mp_at(v, 2), &r->version.status)))
            return false;
    }
    if (r->version.revision != r->revision) return true;
    if (r->version.body) e->made_body = r->version.body;
    e->made_status = r->version.status;
    if (e->body && e->made_body) e->body = e->made_body;
    if (e->status && e->made_status) e->status = e->made_status;
    return true;
}

/* Reads one event. If the filter rejects it, *wanted is set to false and only the event's head is decoded. */
static int reader_event(struct reader *r, const struct txn *txn, struct event *e, bool *wanted)
{
    const struct event_form *form = NULL;
    uint32_t left = 0;
    int rc = reader_event_head(r, &left, &form, e);
    if (rc) return rc;
    e->kind = r->kind;
    *wanted = !r->wants || r->wants(r->ctx, txn, r->revision, e);
    if (!*wanted) return reader_skip(r, left) ? 0 : reader_damaged(r, "event");
    for (int i = 0; i < PAYLOAD_MAX && form->items[i] != PAYLOAD_END; i++) {
        if (left == 0 && (form->items[i] & PAYLOAD_OPTIONAL)) break;
        if (left == 0 || !reader_payload(r, form->items[i], e)) return reader_damaged(r, "event");
        left--;
    }
    if (r->doc_status < 0) return r->doc_status;
    *wanted = r->doc_status != DELTA_LEFT_OUT;
    r->doc_status = 0;
    if (!reader_made(r, e)) return reader_damaged(r, "an erased document");
    return reader_skip(r, left) ? 0 : reader_damaged(r, "event");
}

static int reader_caller(struct reader *r, struct txn *txn)
{
    if (!r->callers.count) return 0;
    struct mp number = {0};
    if (mp_step(&r->numbers, &number) && number.type == MP_NIL) return 0;
    if (number.type != MP_INT || number.i < 0 || number.i >= r->callers.count)
        return reader_damaged(r, "caller");
    txn->caller = r->callers.callers[number.i];
    return 0;
}

static bool reader_request(struct reader *r, struct request_id *out)
{
    struct mp v;
    if (mp_take_nil(&r->at)) return true;
    if (!mp_take_header(&r->at, MP_BIN, &v) || v.s.n != sizeof out->bytes) return false;
    memcpy(out->bytes, v.s.p, v.s.n);
    return true;
}

static int reader_txn_head(struct reader *r, struct txn *txn, uint32_t *events, uint32_t *extra)
{
    *txn = txn_blank;
    if (!mp_take_array(&r->at, extra) || *extra < TXN_FIELDS || !mp_take_str(&r->at, &txn->user) ||
        !reader_request(r, &txn->request) || !mp_take_uint(&r->at, &txn->cause) ||
        !mp_take_array(&r->at, events))
        return reader_damaged(r, "transaction");
    *extra -= TXN_FIELDS;
    return reader_caller(r, txn);
}

static int reader_txn(struct reader *r, entry_event_fn *fn, void *ctx)
{
    struct txn txn;
    uint32_t events = 0, extra = 0;
    int rc = reader_txn_head(r, &txn, &events, &extra);
    for (uint32_t i = 0; i < events && !rc; i++) {
        struct event e;
        bool wanted = true;
        rc = reader_event(r, &txn, &e, &wanted);
        if (!rc && wanted) rc = fn(ctx, &r->head, &txn, r->revision, &e);
        if (!rc) r->revision++;
    }
    if (rc) return rc;
    return reader_skip(r, extra) ? 0 : reader_damaged(r, "transaction");
}

int entry_peek(struct str bytes, struct entry_head *out, struct error *err)
{
    struct reader r = {.err = err};
    int rc = reader_head(&r, bytes);
    if (!rc) rc = reader_skip_docs(&r);
    if (!rc) rc = reader_count(&r, false);
    if (!rc) *out = r.head;
    return rc;
}

struct str entry_document_list(struct str bytes)
{
    struct reader r = {0};
    if (reader_head(&r, bytes) || r.erased) return (struct str){0};
    const char *start = r.at.p;
    return reader_skip_docs(&r) ? (struct str){0} : (struct str){start, (size_t)(r.at.p - start)};
}

/* Reads an entry's header and documents, and leaves the cursor at its first transaction. Unless r->uncounted is set, it
 * also counts the events and reads the callers. */
static int reader_open(struct reader *r, struct str bytes)
{
    enum { GUESS_MAX = 4096 };
    struct mp txns;
    int rc = reader_head(r, bytes);
    if (!rc) rc = entry_docs_read(&r->docs, &r->at, &r->head, r->err);
    if (!rc && !r->wants && !r->stand_in) rc = entry_docs_validate(&r->docs, r->err);
    if (!rc && !r->uncounted) rc = reader_count(r, r->extra >= CALLER_FIELDS);
    if (rc) return rc;
    if (!mp_take_header(&r->at, MP_ARRAY, &txns)) return reader_damaged(r, "entry");
    r->txn_count = txns.count;
    if (r->uncounted) r->head.event_count = txns.count < GUESS_MAX ? txns.count : GUESS_MAX;
    return 0;
}

static int reader_events(struct reader *r, entry_event_fn *fn, void *ctx)
{
    for (uint32_t i = 0; i < r->txn_count; i++) {
        int rc = reader_txn(r, fn, ctx);
        if (rc) return rc;
    }
    if (!reader_skip(r, r->extra) || r->at.p != r->at.end) return reader_damaged(r, "end");
    return 0;
}

static void reader_close(struct reader *r)
{
    struct doc **made = (struct doc **)r->made.data;
    for (size_t i = 0; i < r->made.len / sizeof(struct doc *); i++) doc_unref(made[i]);
    buf_free(&r->made);
    entry_docs_free(&r->docs);
    kind_holds_free(&r->kinds);
    caller_table_free(&r->callers);
}

int entry_find_with(struct str bytes, struct delta_resolver *resolver, entry_wants_fn *wants,
                    entry_event_fn *fn, void *ctx, struct error *err)
{
    struct reader r = {.err = err, .wants = wants, .ctx = ctx, .docs.resolver = resolver};
    int rc = reader_open(&r, bytes);
    if (!rc) rc = reader_events(&r, fn, ctx);
    reader_close(&r);
    return rc;
}

int entry_find(struct str bytes, entry_wants_fn *wants, entry_event_fn *fn, void *ctx,
               struct error *err)
{
    return entry_find_with(bytes, NULL, wants, fn, ctx, err);
}

int entry_read(struct str bytes, entry_event_fn *fn, void *ctx, struct error *err)
{
    return entry_find(bytes, NULL, fn, ctx, err);
}

int entry_open(struct opened_entry **out, struct str bytes, struct error *err)
{
    struct opened_entry *e = mem_new(struct opened_entry);
    e->reader.err = err;
    int rc = reader_open(&e->reader, bytes);
    if (rc)
        entry_close(e);
    else
        *out = e;
    return rc;
}

const struct entry_head *entry_head(const struct opened_entry *e)
{
    return &e->reader.head;
}

int entry_resolve(struct opened_entry *e, struct delta_resolver *resolver, struct error *err)
{
    struct entry_docs *docs = &e->reader.docs;
    struct doc *made;
    int rc = 0;
    docs->resolver = resolver;
    for (uint32_t i = 0; !rc && i < docs->count; i++)
        if (docs->items[i].listed.type == LISTED_DELTA) rc = entry_docs_get(docs, i, &made, err);
    docs->resolver = NULL;
    return rc;
}

int entry_events(struct opened_entry *e, entry_event_fn *fn, void *ctx, struct error *err)
{
    e->reader.err = err;
    return reader_events(&e->reader, fn, ctx);
}

static int read_uncounted(struct reader *r, struct str bytes, entry_event_fn *fn,
                          struct entry_head *out)
{
    r->uncounted = true;
    int rc = reader_open(r, bytes);
    if (!rc) rc = reader_events(r, fn, r->ctx);
    *out = r->head;
    out->event_count = (uint32_t)(r->revision - r->head.first_revision);
    reader_close(r);
    return rc;
}

int entry_outlines(struct str bytes, entry_event_fn *fn, void *ctx, struct entry_head *out,
                   struct error *err)
{
    struct reader r = {.err = err, .ctx = ctx, .stand_in = doc_empty()};
    int rc = read_uncounted(&r, bytes, fn, out);
    doc_unref(r.stand_in);
    return rc;
}

int entry_outlines_except(struct str bytes, const struct kind *whole, entry_wants_fn *wants,
                          entry_event_fn *fn, void *ctx, struct entry_head *out, struct error *err)
{
    doc_auto struct doc *empty = doc_empty();
    struct reader r = {.err = err, .ctx = ctx, .wants = wants, .stand_in = empty, .whole = whole};
    int rc = reader_open(&r, bytes);
    if (!rc) rc = reader_events(&r, fn, ctx);
    *out = r.head;
    reader_close(&r);
    return rc;
}

int entry_pick(struct str bytes, struct delta_resolver *resolver, entry_wants_fn *wants,
               entry_event_fn *fn, void *ctx, struct entry_head *out, struct error *err)
{
    struct reader r = {.err = err, .ctx = ctx, .wants = wants, .docs.resolver = resolver};
    return read_uncounted(&r, bytes, fn, out);
}

void entry_close(struct opened_entry *e)
{
    if (!e) return;
    reader_close(&e->reader);
    mem_free(e);
}

struct mp entry_caller(struct str bytes, uint64_t revision)
{
    struct error err = {0};
    struct reader r = {.err = &err};
    struct mp found = {0};
    if (!reader_head(&r, bytes) && !reader_skip_docs(&r) &&
        !reader_count(&r, r.extra >= CALLER_FIELDS) && revision >= r.head.first_revision &&
        revision - r.head.first_revision < r.callers.count)
        found = r.callers.callers[revision - r.head.first_revision].doc;
    caller_table_free(&r.callers);
    return found;
}
