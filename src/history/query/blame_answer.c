/* The blame query returns an object's manifest, with the change that set each line (history/versions/blame.h).
 *
 * The log is read backward. An event that changes a body contains the whole body, so nothing has to be folded, and the
 * newest changes are always reported, even for an object with very many changes. */
#include "base/clock.h"
#include "base/mem.h"
#include "history/query/change_json.h"
#include "history/query/manifests.h"
#include "history/query/release.h"
#include "history/query/states/summary_files.h"
#include "history/versions/blame.h"
#include "proto/log/recording.h"

enum { KEPT_MAX = 1000, RUN_MAX = 32 };

struct blaming {
    struct past_question *q;
    struct past_filter filter;
    struct describer describer;
    struct caller_finder callers;
    struct past_form form;
    /* The annotated manifest. It has no lines until the newest version is found. */
    struct blame blame;
    struct buf object;           /* The object's identity, as JSON. */
    struct past_events deletion; /* The change that deleted the object, if any. */
    struct object *newest;       /* The object's last version. */
    struct record_list changes;
    /* The event that produced the oldest version seen so far. It is empty if unknown. */
    struct past_events newer;
    /* A pod's binding event, held until the version before it is known. */
    struct past_events bound;
    istr node;
    uint64_t revision; /* The revision of the oldest version seen so far. */
    int64_t time_ms;
    bool knows_node, ended;
};

/* Marks the lines that differ from `older` as having an unknown author. They were set by the change at b->revision or
 * by an earlier one. */
static void settle_unknown(struct blaming *b, struct mp older, const char *why)
{
    if (!blame_step(&b->blame, older, b->changes.count)) return;
    b->q->depends_from_ms = 0;
    record_list_add_json(&b->changes,
                         RECORD(FIELD_UINT("revision", b->revision),
                                FIELD_IF(b->time_ms, FIELD_TIME_MS("time", b->time_ms)),
                                FIELD_TEXT("unknown", why)));
}

/* Appends the author of the change as JSON. An event that changes the body contains it, so the version after the change
 * is not needed. */
static void put_origin(struct blaming *b, const struct past_event *e, struct mp caller,
                       const struct object *before, struct buf *json)
{
    record_list_auto struct record_list release = {0};
    const struct object after = {.body = e->event.body};
    release_add_fields_of(&b->describer, e, before, after.body ? &after : NULL, &release);
    change_put_origin_json(&(struct past_change){.event = e, .caller = caller, .release = &release},
                           json);
}

static void settle_by(struct blaming *b, const struct object *o, struct mp older,
                      const struct past_event *e, struct mp caller)
{
    buf_auto struct buf json = BUF_INIT, version = BUF_INIT;
    struct mp observed = mp_get(caller, "observed");
    if (mp_is(observed, observed_name(OBSERVED_EXISTING)) && e->event.body)
        buf_append(&version, b->blame.oldest.data, b->blame.oldest.len);
    if (!blame_step(&b->blame, older, b->changes.count)) return;
    b->q->depends_from_ms = observed.type == MP_END ? e->time_ms : 0;
    if (version.len) {
        doc_auto struct doc *body = doc_whole(e->event.body);
        blame_note_managers(&b->blame, mp_read_buf(&version),
                            doc_path(body, "metadata.managedFields"), b->changes.count);
    }
    put_origin(b, e, caller, o, &json);
    record_list_add_json(&b->changes, FIELD_JSON(NULL, &json));
}

static int begin_with(struct blaming *b, const struct object *o, struct buf *manifest)
{
    int rc = past_form_open(&b->form, b->q, &b->describer.states, o);
    buf_auto struct buf whole = BUF_INIT;
    if (!rc) rc = past_form_put_manifest(&b->form, o, &whole, &b->q->err);
    if (rc) return rc;
    change_put_without_copy(mp_read_buf(&whole), manifest);
    struct mp root = mp_read_buf(manifest);
    bool (*hides)(struct str) = o->id->kind == kind_secret ? secret_values_is_data : NULL;
    if (b->q->hides_secrets && secret_values_are_in(o->id->kind, object_name(o)))
        hides = secret_values_is_data_or_copy;
    blame_begin(&b->blame, past_form_type(&b->form), root, hides);
    record_write_json(&b->object, RECORD(FIELD_TEXT("resource", o->id->kind->key),
                                         FIELD_COPY("apiVersion", root), FIELD_COPY("kind", root),
                                         FIELD_COPY("namespace", mp_get(root, "metadata")),
                                         FIELD_TEXT("name", object_name(o))));
    return 0;
}

/* Steps back to version `o`, or to before the creation if `o` is NULL. `e` is the event that led from `o` to the next
 * version, or NULL if that event was not retained. */
static int go_back_to(struct blaming *b, const struct object *o, const struct past_event *e,
                      struct mp caller)
{
    buf_auto struct buf whole = BUF_INIT, manifest = BUF_INIT;
    if (!b->blame.count) return o ? begin_with(b, o, &manifest) : 0;
    bool unreadable = o && past_form_put_manifest(&b->form, o, &whole, NULL);
    if (whole.len) change_put_without_copy(mp_read_buf(&whole), &manifest);
    if (unreadable || past_version_is_erased(o))
        settle_unknown(b, mp_read_buf(&manifest), "erased");
    else if (!e)
        settle_unknown(b, mp_read_buf(&manifest), "notKept");
    else if (o && mp_is(mp_get(caller, "evidence"), EVIDENCE_PARTIAL_RECORD))
        settle_unknown(b, mp_read_buf(&manifest), "notRecorded");
    else
        settle_by(b, o, mp_read_buf(&manifest), e, caller);
    b->ended = !b->blame.open;
    return 0;
}

static int go_back_by(struct blaming *b, const struct object *o, const struct past_events *one)
{
    const struct past_event *e = one->count ? &one->items[0] : NULL;
    return go_back_to(b, o, e, e ? caller_find(&b->callers, &e->txn) : (struct mp){0});
}

/* ---- the log */

/* Returns the version that the event produced, with only the parts that appear in a manifest. Returns NULL if the event
 * did not change the body. */
static struct object *version_made_by(const struct blaming *b, const struct past_event *p)
{
    const struct event *e = &p->event;
    struct doc *body = e->made_body ? e->made_body : e->body;
    if (e->type == EVENT_CREATED) return past_fold(NULL, b->filter.log->cluster, p);
    if (!body || !event_changes_object(e->type)) return NULL;
    struct object *o = object_new(ident_new(e->kind, e->ns.n ? istr_get(e->ns) : NULL, e->name),
                                  doc_ref(body), NULL);
    o->revision = p->revision;
    return o;
}

/* A pod's node is stored outside its body, so the binding is a separate step back. */
static int go_back_with_node(struct blaming *b, struct object *o)
{
    if (!b->newest) b->newest = object_ref(o);
    o->node = b->node;
    int rc = go_back_by(b, o, &b->newer);
    if (rc || !b->bound.count) return rc;
    o->node = b->node = NULL;
    rc = go_back_by(b, o, &b->bound);
    past_events_clear(&b->bound);
    return rc;
}

static int find_node(struct blaming *b, const struct past_event *last)
{
    struct object *pod = NULL;
    int rc =
        object_states_at(&b->describer.states, kind_pod, b->filter.ns, b->filter.name,
                         last->revision - (last->event.type == EVENT_REMOVED), &pod, &b->q->err);
    b->node = pod ? pod->node : NULL;
    b->knows_node = true;
    object_unref(pod);
    return rc;
}

static void note_placement(struct blaming *b, const struct past_event *created)
{
    struct event binding;
    struct txn txn;
    event_binding_of(&created->event, &binding, &txn);
    past_events_add(&b->bound, &(struct entry_head){.time_ms = created->time_ms}, &txn,
                    created->revision, &binding);
}

static int take_event(struct blaming *b, struct past_event *p)
{
    enum event_type type = p->event.type;
    if (!str_eq(p->event.ns, b->filter.ns)) return 0;
    /* The user who requested the deletion takes precedence over the one who completed it. */
    if (type == EVENT_REMOVED || (type == EVENT_DELETING && b->deletion.count)) {
        past_events_clear(&b->deletion);
        past_events_add(&b->deletion, &(struct entry_head){.time_ms = p->time_ms}, &p->txn,
                        p->revision, &p->event);
    }
    int rc = p->event.kind == kind_pod && !b->knows_node ? find_node(b, p) : 0;
    if (!rc && type == EVENT_BOUND) past_events_move(&b->bound, p);
    if (!rc && p->event.placed_by.p) note_placement(b, p);
    struct object *o = rc || type == EVENT_BOUND ? NULL : version_made_by(b, p);
    if (!o) return rc;
    rc = go_back_with_node(b, o);
    object_unref(o);
    b->revision = p->revision;
    b->time_ms = p->time_ms;
    past_events_clear(&b->newer);
    past_events_move(&b->newer, p);
    return rc || type != EVENT_CREATED ? rc : go_back_by(b, NULL, &b->newer);
}

static int read_log_backwards(struct blaming *b)
{
    const struct past_filter *f = &b->filter;
    struct status_blocks statuses = {.log = f->log, .kind = f->kind, .ns = f->ns, .name = f->name};
    unsigned run = 1;
    int rc = 0;
    b->filter.defers = true;
    for (uint64_t block = past_filter_before(f, block_of(f->until));
         !rc && !b->ended && block != NO_BLOCK;
         block = past_filter_before(f, block ? block - 1 : NO_BLOCK)) {
        struct past_events found = {0};
        if (status_blocks_has(&statuses, block)) {
            run = 1;
            continue;
        }
        rc = past_filter_run(f, &block, run, false, &found, &b->q->err);
        for (size_t i = found.count; !rc && !b->ended && i--;) {
            rc = past_log_load(f->log, &found.items[i], &b->q->err);
            if (!rc) rc = take_event(b, &found.items[i]);
            past_event_defer(&found.items[i]);
            if (rc || b->ended || !b->blame.count || clock_now_ms() < b->q->end_ms) continue;
            settle_unknown(b, (struct mp){0}, "tooMany");
            b->ended = true;
        }
        past_events_clear(&found);
        if (run < RUN_MAX) run *= 2;
    }
    return rc;
}

/* ---- changes older than the log, which --keep-past retains with their object versions */

struct kept_records {
    const struct past_filter *filter;
    struct buf ring[KEPT_MAX]; /* A ring buffer with the newest records. */
    size_t count;
    bool wanted;
};

static bool is_of_the_object(void *ctx, const struct txn *txn, uint64_t revision,
                             const struct event *e)
{
    struct kept_records *k = ctx;
    (void)txn;
    (void)revision;
    k->wanted = e->kind == k->filter->kind && str_eq(e->ns, k->filter->ns) &&
                str_eq(e->name, k->filter->name);
    return false;
}

static int find_kept(struct kept_records *k, struct error *err)
{
    struct kept_past kept;
    struct kept_change c;
    const struct past_log *log = k->filter->log;
    int rc = kept_past_open_at(&kept, log->store, log->base_revision, err);
    if (rc) return rc == E_NOTFOUND ? E_GONE : rc;
    while (!rc && !(rc = kept_past_next(&kept, &c, err))) {
        rc = kept_change_find(&c, is_of_the_object, NULL, k, err);
        if (rc || !k->wanted) continue;
        struct buf *record = &k->ring[k->count++ % KEPT_MAX];
        buf_clear(record);
        buf_append(record, kept.record.p, kept.record.n);
    }
    kept_past_close(&kept);
    return rc == E_NOTFOUND ? 0 : rc;
}

struct kept_step {
    struct blaming *blaming;
    struct object *before, *after;
};

static int take_kept_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                           uint64_t revision, const struct event *e)
{
    const struct kept_step *s = ctx;
    struct blaming *b = s->blaming;
    const struct past_event event = {*e, *txn, revision, .time_ms = head->time_ms};
    int rc = go_back_to(b, s->after, NULL, (struct mp){0});
    b->revision = revision;
    b->time_ms = head->time_ms;
    return rc ? rc : go_back_to(b, s->before, &event, txn->caller.doc);
}

static int take_kept(struct blaming *b, struct str record, const struct uid *uid)
{
    struct kept_step s = {.blaming = b};
    struct kept_change c;
    struct error *err = &b->q->err;
    if (!kept_change_open(record, &c))
        return error_set(err, E_CORRUPT, "a change in the retained history is damaged");
    int rc = kept_version_read(c.before, &s.before, err);
    if (!rc) rc = kept_version_read(c.after, &s.after, err);
    if (!rc && s.after && uid_equal(&s.after->id->uid, uid))
        rc = kept_change_find(&c, NULL, take_kept_event, &s, err);
    object_unref(s.before);
    object_unref(s.after);
    return rc;
}

static int read_before_the_log(struct blaming *b)
{
    const struct past_filter *f = &b->filter;
    struct object *base = NULL;
    int rc = base_state_get(&b->describer.states.base, f->log, f->kind, f->ns, f->name, &base,
                            &b->q->err);
    if (!base) return rc;
    struct object *o = object_next(base);
    mem_auto struct kept_records *kept = mem_new(struct kept_records);
    kept->filter = f;
    if (!b->knows_node) b->node = base->node;
    rc = go_back_with_node(b, o);
    b->revision = f->log->base_revision;
    b->time_ms = 0;
    if (!rc) rc = find_kept(kept, &b->q->err);
    for (size_t n = 0; n < kept->count && n < KEPT_MAX; n++) {
        struct buf *record = &kept->ring[(kept->count - 1 - n) % KEPT_MAX];
        if (!rc && !b->ended) rc = take_kept(b, buf_str(record), &base->id->uid);
        buf_free(record);
    }
    object_unref(o);
    object_unref(base);
    return rc;
}

/* ---- the response */

static void put_blame(struct blaming *b, struct buf *json)
{
    buf_auto struct buf deleted = BUF_INIT;
    const struct past_event *deletion = b->deletion.count ? &b->deletion.items[0] : NULL;
    if (deletion)
        put_origin(b, deletion, caller_find(&b->callers, &deletion->txn), b->newest, &deleted);
    record_list_auto struct record_list lines = {0};
    for (const struct blame_line *l = b->blame.lines; l < b->blame.lines + b->blame.count; l++)
        record_list_add_json(&lines,
                             RECORD(FIELD_TEXT("text", l->text), FIELD_TEXT("path", l->path),
                                    FIELD_UINT("change", l->change),
                                    OMIT_EMPTY(FIELD_TEXT("manager", l->manager)),
                                    OMIT_EMPTY(FIELD_TEXT("managerTime", l->manager_time))));
    record_write_json(json,
                      RECORD(FIELD_TEXT("kind", "Blame"), FIELD_JSON("object", &b->object),
                             FIELD_IF(deletion, FIELD_JSON("deleted", &deleted)),
                             FIELD_LIST("changes", &b->changes), FIELD_LIST("lines", &lines)));
    buf_putc(json, '\n');
}

int past_blame(struct past_question *q, struct past_log *log)
{
    struct blaming b = {.q = q, .describer = describer_new(q, log), .callers.store = log->store};
    int rc = past_object_filter(q, log, q->params.at, &b.filter);
    if (!rc) rc = read_log_backwards(&b);
    if (!rc && !b.ended && log->confined_since <= log->base_revision) rc = read_before_the_log(&b);
    if (!rc && !b.blame.count && (rc = kept_past_set_error(log->store, &q->err)))
        error_wrap(&q->err, rc, "no %s '%.60s' is in the log", b.filter.kind->resource,
                   q->params.name);
    if (!rc && !b.blame.count)
        rc = error_set(&q->err, E_NOTFOUND, "the log has no %s '%.253s' up to then",
                       b.filter.kind->resource, q->params.name);
    if (!rc) {
        settle_unknown(&b, (struct mp){0}, "notKept");
        put_blame(&b, &q->json);
    }
    blame_free(&b.blame);
    past_form_close(&b.form);
    buf_free(&b.object);
    past_events_clear(&b.deletion);
    object_unref(b.newest);
    record_list_free(&b.changes);
    past_events_clear(&b.newer);
    past_events_clear(&b.bound);
    caller_finder_clear(&b.callers);
    describer_free(&b.describer);
    return rc;
}
