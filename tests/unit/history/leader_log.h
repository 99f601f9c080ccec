/* A small log that is written, erased and shortened as a leader does it. The first entry is the configuration of three
 * masters. Unless a test says otherwise, revision n is in entry n + 1, and was written at second n. */
#pragma once

#include "history/backup/single/backup_fixture.h"
#include "history/call_sweep.h"

#include "actors/objects/world/world_bases.h"
#include "base/files.h"
#include "base/trace.h"
#include "history/erasure/carry_out.h"
#include "history/erasure/plan.h"
#include "history/replay/keyframe_masters.h"
#include "history/retention/drop.h"
#include "history/retention/drop_plan.h"
#include "proto/codec/json.h"
#include "proto/log/delta_writer.h"
#include "proto/object/object_fields.h"
#include "store/repair.h"

#include <glob.h>

struct leader_log {
    struct scratch *t;
    struct world *world;
    struct delta_writer *deltas;
    struct callers_known callers;
    struct entry_writer entry;
    const char *user;
    uint64_t format;
    int64_t time_ms;
    bool batches;          /* Events stay in the open entry until leader_commit. */
    struct past_drop drop; /* The last decision. */
    struct buf report;     /* The lines that leader_note has received. */
    struct buf texts;      /* The pointers that leader_text has returned. */
    unsigned descriptors;
};

/* Formats a text that lives until the end of the test. */
#define leader_text(l, ...) leader_keep(l, mem_printf(__VA_ARGS__))
static inline char *leader_keep(struct leader_log *l, char *text)
{
    buf_append(&l->texts, &text, sizeof text);
    return text;
}

static inline char *leader_path(struct leader_log *l, const char *name)
{
    return leader_text(l, "%s/%s", l->t->dir, name);
}

static inline size_t leader_count_files(struct leader_log *l, const char *pattern)
{
    glob_t found = {0};
    size_t count = glob(leader_path(l, pattern), GLOB_BRACE, NULL, &found) ? 0 : found.gl_pathc;
    globfree(&found);
    return count;
}

static inline void leader_put_file(struct leader_log *l, const char *name, const char *content)
{
    char *path = leader_path(l, name);
    assert_int_equal(
        files_make_dirs(leader_text(l, "%.*s", (int)(strrchr(path, '/') - path), path), NULL), 0);
    assert_int_equal(files_replace(path, content, strlen(content), 0600, false, NULL), 0);
}

/* Parses JSON that is written with single quotes. */
static inline void quoted_pack(const char *text, struct buf *out)
{
    mem_auto char *json = mem_strdup(text);
    for (char *c = json; (c = strchr(c, '\''));) *c = '"';
    assert_int_equal(json_parse(json, strlen(json), out, NULL), 0);
}

static inline struct doc *quoted_doc(const char *text)
{
    buf_auto struct buf packed = BUF_INIT;
    if (!text) return NULL;
    quoted_pack(text, &packed);
    return doc_from_buf(&packed);
}

static inline const char *leader_quoted(struct leader_log *l, struct mp value)
{
    buf_auto struct buf json = BUF_INIT;
    json_write(value, &json);
    char *text = leader_text(l, "%.*s", STR_ARGS(buf_str(&json)));
    for (char *c = text; (c = strchr(c, '"'));) *c = '\'';
    return text;
}

static inline struct doc *leader_current(void *world, const struct delta_base *base)
{
    return world_base_document(world, base);
}

static inline void leader_open(struct leader_log *l)
{
    l->t->options.no_fork = true;
    fixture_master(l->t, 1, 0);
    l->world = world_new(CLUSTER);
    l->deltas = delta_writer_new(leader_current, l->world);
    l->user = "carol";
    l->format = LEVEL_NEWEST;
    entry_begin(&l->entry);
}

static inline void leader_close(struct leader_log *l)
{
    entry_free(&l->entry);
    callers_forget(&l->callers);
    delta_writer_free(l->deltas);
    world_free(l->world);
    buf_free(&l->report);
    scratch_close(l->t);
}

/* Starts again with an empty directory. */
static inline void leader_reset(struct leader_log *l)
{
    leader_close(l);
    scratch_remove(l->t->dir);
    *l = (struct leader_log){.t = l->t, .texts = l->texts, .descriptors = l->descriptors};
    leader_open(l);
}

static inline int leader_setup(void **state)
{
    struct leader_log *l = *state = mem_new(struct leader_log);
    trace_level = TRACE_ERROR;
    l->descriptors = open_descriptor_count();
    if (scratch_setup((void **)&l->t)) return -1;
    leader_open(l);
    return 0;
}

static inline int leader_teardown(void **state)
{
    mem_auto struct leader_log *l = *state;
    failing_calls_end();
    leader_close(l);
    scratch_teardown((void **)&l->t);
    for (size_t i = 0; i < l->texts.len / sizeof(char *); i++)
        mem_free(((char **)l->texts.data)[i]);
    buf_free(&l->texts);
    assert_int_equal(open_descriptor_count(), l->descriptors);
    return 0;
}

#define leader_story(name) cmocka_unit_test_setup_teardown(name, leader_setup, leader_teardown)

static inline void leader_commit_at(struct leader_log *l, uint64_t revision)
{
    buf_auto struct buf bytes = BUF_INIT;
    l->entry.format = l->format;
    l->entry.known = &l->callers;
    entry_finish(&l->entry, l->time_ms += 1000, revision, &bytes);
    entry_free(&l->entry);
    fixture_append(l->t,
                   (struct record){0, 0, RAFT_COMMAND, revision, l->time_ms, buf_str(&bytes)});
    const uint64_t index = store_bounds(l->t->store).last_index;
    assert_ok(l->t, world_fold(l->world, index, buf_str(&bytes), &l->t->err));
    delta_writer_committed(l->deltas, index);
    entry_begin(&l->entry);
    l->batches = false;
}

static inline void leader_commit(struct leader_log *l)
{
    leader_commit_at(l, l->world->revision + 1);
}

/* Writes the event and releases its documents. `path` is NAME or NAMESPACE/NAME. */
static inline void leader_write(struct leader_log *l, const struct kind *kind, const char *path,
                                struct event e)
{
    doc_auto struct doc *caller = RECORD_DOC(FIELD_TEXT("user", l->user));
    const char *slash = strchr(path, '/');
    e.kind = kind;
    e.name = str_of(slash ? slash + 1 : path);
    if (slash) e.ns = (struct str){path, (size_t)(slash - path)};
    if (!e.type)
        e.type = world_get(l->world, kind, slash ? istr_get(e.ns) : NULL, e.name) ? EVENT_UPDATED
                                                                                  : EVENT_CREATED;
    l->entry.deltas = l->deltas;
    entry_txn(&l->entry, &(struct txn){.user = str_of(l->user),
                                       .request.bytes = {0xab, [12] = 1, 2, 3, 4},
                                       .client = caller});
    entry_event(&l->entry, &e);
    doc_unref(e.body);
    doc_unref(e.status);
    if (!l->batches) leader_commit(l);
}

/* Returns a body whose `data.v` is the value. With enough padding, it can become a delta. */
static inline struct doc *padded_doc(const char *value, size_t padding)
{
    buf_auto struct buf text = BUF_INIT;
    buf_puts(&text, "");
    for (unsigned i = 0; text.len < padding; i++) buf_printf(&text, "%u,", i);
    return RECORD_DOC(FIELD_MAP("data", FIELD_TEXT("padding", &text), FIELD_TEXT("v", value)),
                      FIELD_MAP("metadata", FIELD_NONE));
}

static inline void leader_put(struct leader_log *l, const struct kind *kind, const char *path,
                              const char *value, size_t padding)
{
    leader_write(l, kind, path, (struct event){.body = padded_doc(value, padding)});
}

static inline void leader_remove(struct leader_log *l, const struct kind *kind, const char *path)
{
    leader_write(l, kind, path, (struct event){.type = EVENT_REMOVED});
}

/* Gives the ConfigMap shop/c the value "<value N>" at each of the next revisions N. */
static inline void leader_change(struct leader_log *l, unsigned count)
{
    while (count--)
        leader_put(l, kind_configmap, "shop/c",
                   leader_text(l, "<value %" PRIu64 ">", l->world->revision + 1), 0);
}

static inline void leader_roll(struct leader_log *l)
{
    assert_ok(l->t, store_roll(l->t->store, &l->t->err));
}

static inline void leader_keyframe(struct leader_log *l)
{
    struct world *w = l->world;
    struct keyframe_masters masters;
    struct keyframe_meta meta = {
        .revision = w->revision, .index = w->index, .time_ms = w->time_ms, .state = w->digest};
    assert_ok(l->t, keyframe_masters_find(&masters, l->t->store, &meta, &l->t->err));
    assert_ok(l->t, replay_write_keyframe(w, l->t->store, &meta, &l->t->err));
    keyframe_masters_free(&masters);
}

static inline struct backup_info leader_info(struct leader_log *l)
{
    struct backup_info info = fixture_info(l->t);
    info.revision = l->world->revision;
    info.time_ms = l->world->time_ms;
    info.state = l->world->digest;
    return info;
}

/* Returns whether any segment or keyframe contains the text. */
static inline bool leader_stores(struct leader_log *l, const char *text)
{
    buf_auto struct buf bytes = BUF_INIT;
    glob_t files;
    assert_int_equal(glob(leader_path(l, "{log,keyframes}/*[!k]"), GLOB_BRACE, NULL, &files), 0);
    for (size_t i = 0; i < files.gl_pathc; i++)
        assert_int_equal(files_read_all(files.gl_pathv[i], &bytes, NULL), 0);
    globfree(&files);
    return memmem(bytes.data, bytes.len, text, strlen(text));
}

/* Damages every record of the file that contains the text. */
static inline void leader_damage(struct leader_log *l, const char *folder, unsigned number,
                                 const char *text)
{
    const char *path = leader_text(l, "%s/%s/%020u.mdb", l->t->dir, folder, number);
    buf_auto struct buf bytes = BUF_INIT;
    assert_int_equal(files_read_all(path, &bytes, NULL), 0);
    const char *end = bytes.data + bytes.len;
    for (const char *at = bytes.data; (at = memmem(at, (size_t)(end - at), text, strlen(text)));
         at++)
        scratch_flip(path, (uint64_t)(at - bytes.data), 1);
}

/* Checks that the log leads from the state at this revision to the leader's. */
static inline void leader_expect_replay(struct leader_log *l, uint64_t from)
{
    struct replay *r;
    assert_ok(l->t, replay_open(&r, l->t->store, from, &l->t->err));
    assert_ok(l->t, replay_to(r, l->world->revision, &l->t->err));
    assert_true(digest_equal(&replay_world(r)->digest, &l->world->digest));
    replay_close(r);
}

static inline void leader_note(void *l, bool damage, const char *line)
{
    buf_printf(&((struct leader_log *)l)->report, "%s%s\n", damage ? "damage: " : "", line);
}

/* --- Erasures --- */

#define erasure_plan_auto __attribute__((cleanup(erasure_plan_free)))

/* Plans an erasure. Without a kind, it is that of the ConfigMap shop/c. */
static inline int leader_plan(struct leader_log *l, struct erasure_plan *p)
{
    struct past_log log = {.store = l->t->store};
    if (!p->kind) p->kind = kind_configmap, p->ns = STR("shop"), p->name = STR("c");
    p->by = STR("erin");
    p->now_ms = l->time_ms;
    p->after = world_last_erasure(l->world);
    p->keeps_deltas = level_has_feature(l->format, FEATURE_ERASED_DELTAS);
    int rc = erasure_plan(p, &log);
    assert_int_equal(log.end_ms, 0);
    l->t->err = p->err;
    log_documents_clear(&log.documents);
    attributions_clear(&log.attributions);
    buf_free(&log.left_out);
    return rc;
}

static inline void leader_decide_erasure(struct leader_log *l, struct erasure_plan p)
{
    assert_ok(l->t, leader_plan(l, &p));
    leader_write(l, p.kind,
                 leader_text(l, "%s%s%s", p.ns.n ? p.ns.p : "", p.ns.n ? "/" : "", p.name.p),
                 (struct event){.type = EVENT_ERASED, .body = doc_ref(p.body)});
    erasure_plan_free(&p);
    leader_roll(l);
}

#define LEADER_ERASURES(l)                                                                         \
    (const uint64_t *)(l)->world->erasures.data, (l)->world->erasures.len / sizeof(uint64_t)

static inline int leader_carry_out(struct leader_log *l)
{
    return erasures_carry_out(l->t->store, LEADER_ERASURES(l), &l->t->err);
}

static inline void leader_finish_erasures(struct leader_log *l)
{
    assert_ok(l->t, leader_carry_out(l));
    assert_ok(l->t, store_erased_set(l->t->store, world_last_erasure(l->world), &l->t->err));
}

static inline void leader_erase(struct leader_log *l, struct erasure_plan p)
{
    leader_decide_erasure(l, p);
    leader_finish_erasures(l);
}

/* --- Drops --- */

static inline struct keep_policy parsed_policy(const char *text)
{
    struct keep_policy p;
    assert_int_equal(keep_policy_parse(text, &p, NULL), 0);
    return p;
}

/* Plans a drop with defaults for what the input lacks. *out is zeroed if none is due. */
static inline int leader_plan_drop(struct leader_log *l, const char *text,
                                   struct retention_input in, struct past_drop *out)
{
    const struct keep_policy policy = parsed_policy(text);
    doc_auto struct doc *body = NULL;
    in.store = l->t->store;
    in.policy = &policy;
    in.last = &l->drop;
    if (!in.now_ms) in.now_ms = l->time_ms;
    if (!in.committed) in.committed = l->world->index;
    int rc = drop_plan(&in, &body, &l->t->err);
    *out = (struct past_drop){0};
    if (body) assert_true(past_drop_read(doc_root(body), out));
    return rc;
}

static inline void leader_record_drop(struct leader_log *l, const struct past_drop *d)
{
    buf_auto struct buf body = BUF_INIT;
    const char *user = l->user;
    past_drop_write(d, &body);
    l->user = "system:keep-past";
    leader_write(l, kind_namespace, "kube-system",
                 (struct event){.type = EVENT_PAST_DROPPED, .body = doc_from_buf(&body)});
    l->user = user;
    l->drop.decided = l->world->revision;
    leader_roll(l);
}

/* The decision is made half a second after the last entry, which is beyond the slack of a short age. */
static inline void leader_decide_drop(struct leader_log *l, const char *policy)
{
    assert_ok(l->t, leader_plan_drop(
                        l, policy, (struct retention_input){.now_ms = l->time_ms + 500}, &l->drop));
    assert_true(l->drop.revision);
    leader_record_drop(l, &l->drop);
}

static inline int leader_apply_drop(struct leader_log *l)
{
    return drop_apply(l->t->store, &l->drop, LEADER_ERASURES(l), &l->t->err);
}

static inline void leader_drop(struct leader_log *l, const char *policy)
{
    leader_decide_drop(l, policy);
    assert_ok(l->t, leader_apply_drop(l));
}
