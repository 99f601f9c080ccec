/* --keep-past: the option, and drops on a log that the test writes. */
#include "store/scratch.h"

#include "history/replay/caller_finder.h"
#include "history/replay/kept_past.h"
#include "history/replay/replay.h"
#include "history/retention/drop.h"
#include "history/retention/drop_plan.h"
#include "history/retention/make_room.h"
#include "proto/record/record.h"

#include <sched.h>
#include <sys/mount.h>

enum { STEP_MS = 1000, VALUE_BYTES = 2000, BASE_REST = 64 << 10 /* beside the changes */ };

struct fixture {
    struct scratch *t;
    struct callers_known callers;
    uint64_t revision;          /* each has an entry of its own, a second after the one before */
    uint64_t stuck, free_bytes; /* see retention_input */
    struct past_drop last;
    bool pauses;
    int64_t ahead_ms; /* How far the clock is ahead. */
};

static struct keep_policy policy_of(const char *text)
{
    struct keep_policy p;
    assert_int_equal(keep_policy_parse(text, &p, NULL), 0);
    return p;
}

static void the_option_is_read_or_refused_with_its_cause(void **state)
{
    static const char *const wrong[][2] = {{"30", "is not an age"},
                                           {"0s", "is not an age"},
                                           {"size=500m", "is not a size"},
                                           {"30d,1y", "given twice"},
                                           {"1d,cm=2d,configmaps=3d", "given twice"},
                                           {"1d,nothing=2d", "no kind"},
                                           {"30d,pods=1d", "Only events and leases"},
                                           {"people=1y", "would expire before"},
                                           {",2Gi", "is not an age"}};
    struct scratch *t = *state;
    struct keep_policy p = policy_of("30d,20Gi,people=5y,ev=1d,leases=1y");
    assert_true(p.age_ms == 30LL * 86400 * 1000 && p.bytes == 20ULL << 30 && p.rule_count == 3);
    assert_true(!p.rules[0].kind && p.rules[1].kind == kind_event && p.rules[1].expires &&
                !p.rules[2].expires);
    assert_true(policy_of(NULL).age_ms == KEEP_FOREVER && !policy_of("").text[0]);
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        assert_int_equal(keep_policy_parse(wrong[i][0], &p, &t->err), E_INVALID);
        assert_says(t, wrong[i][1]);
    }
}

static void append_event(struct fixture *s, const char *user, struct event *e)
{
    struct scratch *t = s->t;
    struct entry_writer w;
    buf_auto struct buf entry = BUF_INIT, caller = BUF_INIT;
    record_write(&caller, RECORD(FIELD_TEXT("user", user)));
    struct txn txn = {.user = str_of(user), .client = doc_new(caller.data, caller.len)};
    int64_t time_ms = (int64_t)++s->revision * STEP_MS + s->ahead_ms;
    entry_begin(&w);
    w.format = feature_level(FEATURE_DROPS);
    w.known = &s->callers;
    entry_txn(&w, &txn);
    entry_event(&w, e);
    entry_finish(&w, time_ms, s->revision, &entry);
    entry_free(&w);
    const struct record r = {s->revision, 1, 1, s->revision, time_ms, buf_str(&entry)};
    assert_ok(t, store_append(t->store, &r, 1, &t->err));
    store_committed_set(t->store, s->revision);
    doc_unref(txn.client);
    doc_unref(e->body);
}

static struct doc *padded(uint64_t value)
{
    static const char padding[VALUE_BYTES];
    buf_auto struct buf body = BUF_INIT;
    record_write(&body,
                 RECORD(FIELD_UINT("v", value), FIELD_BYTES("padding", padding, sizeof padding)));
    return doc_new(body.data, body.len);
}

static void append_by(struct fixture *s, const char *user)
{
    struct event e = {.type = s->revision ? EVENT_UPDATED : EVENT_CREATED,
                      .kind = kind_configmap,
                      .ns = STR("default"),
                      .name = STR("c"),
                      .body = padded(s->revision + 1)};
    append_event(s, user, &e);
}

/* One config map, which a person changes at odd revisions and a controller at even ones. */
static void append(struct fixture *s, unsigned count)
{
    while (count--) append_by(s, s->revision % 2 ? "system:controller" : "carol");
}

static struct fixture fixture_begin(struct scratch *t, unsigned count)
{
    static const struct store_identity identity = {"5f0e2c0a-0000-4000-8000-000000000001", 1};
    struct fixture s = {.t = t};
    scratch_open(t);
    assert_ok(t, store_identity_set(t->store, &identity, &t->err));
    append(&s, count);
    return s;
}

/* False: nothing is due. */
static bool decide(struct fixture *s, const char *policy, int64_t later_ms, struct past_drop *out)
{
    struct scratch *t = s->t;
    struct keep_policy p = policy_of(policy);
    struct event e = {
        .type = EVENT_PAST_DROPPED, .kind = kind_namespace, .name = STR("kube-system")};
    const struct retention_input look = {
        t->store,    &p,        (int64_t)s->revision * STEP_MS + later_ms,
        s->revision, s->stuck,  s->free_bytes,
        &s->last,    s->pauses, NULL};
    assert_ok(t, drop_plan(&look, &e.body, &t->err));
    if (!e.body) return false;
    assert_true(past_drop_read(doc_root(e.body), out));
    append_event(s, "system:keep-past", &e);
    out->decided = s->revision;
    s->last = *out;
    assert_ok(t, store_roll(t->store, &t->err));
    return true;
}

static void ignore_line(void *ctx, bool damage, const char *line)
{
    (void)ctx, (void)damage, (void)line;
}

static uint64_t drop(struct fixture *s, const char *policy, int64_t later_ms)
{
    struct scratch *t = s->t;
    struct past_drop d;
    if (!decide(s, policy, later_ms, &d)) return 0;
    for (int again = 0; again < 2; again++)
        assert_ok(t, drop_apply(t->store, &d, NULL, 0, &t->err));
    assert_int_equal(store_bounds(t->store).first_index, d.revision + 1);
    assert_int_equal(scratch_count(t, "keyframes", ".mdb"), 1);
    assert_ok(t, drop_check(t->store, ignore_line, NULL, &t->err));
    return d.revision;
}

/* All odd revisions from the time that the base names; returns the first. */
static uint64_t expect_kept(struct scratch *t)
{
    struct kept_past kept;
    struct kept_change c;
    assert_ok(t, kept_past_open(&kept, t->store, &t->err));
    uint64_t first = (uint64_t)(kept.drop.rules[0].since_ms + STEP_MS - 1) / STEP_MS | 1,
             next = first;
    for (; !kept_past_next(&kept, &c, NULL); next += 2) {
        struct object *after;
        if (c.revision == next + 2) next += 2; /* a drop had that revision */
        assert_int_equal(c.revision, next);
        assert_ok(t, kept_version_read(c.after, &after, &t->err));
        assert_int_equal(mp_i64(doc_path(after->body, "v"), 0), next);
        object_unref(after);
    }
    assert_true(next > kept.revision);
    kept_past_close(&kept);
    return first;
}

static void an_age_drops_what_is_older_and_then_rests(void **state)
{
    struct scratch *t = *state;
    struct fixture s = fixture_begin(t, 100);
    struct replay *r;
    assert_int_equal(drop(&s, "", 1000000), 0);
    assert_int_equal(drop(&s, "96s", 0), 0); /* older, but not by an eighth */
    assert_int_equal(drop(&s, "40s", 0), 60);
    assert_int_equal(replay_open(&r, t->store, 59, &t->err), E_GONE);
    assert_says(
        t,
        "the history up to revision 60 of 1970-01-01T00:01:00.000Z is not kept (--keep-past 40s)");
    struct caller_finder callers = {.store = t->store};
    const struct txn later = {.caller.revision =
                                  1}; /* as all of carol's changes name their caller */
    assert_true(mp_is(mp_get(caller_find(&callers, &later), "user"), "carol"));
    caller_finder_clear(&callers);
    assert_int_equal(drop(&s, "40s", 1000000), 101);
    assert_int_equal(drop(&s, "40s", 2000000), 0);
    assert_true(mp_is(mp_get(caller_find(&callers, &later), "user"), "carol"));
    caller_finder_clear(&callers);
    callers_forget(&s.callers);
}

static void changes_that_are_kept_longer_go_in_their_turn(void **state)
{
    struct scratch *t = *state;
    struct fixture s = fixture_begin(t, 100);
    drop(&s, "40s,people=forever", 0);
    assert_int_equal(expect_kept(t), 1);
    append(&s, 99);
    drop(&s, "40s,people=150s", 0);
    assert_int_equal(expect_kept(t), 51);
    append(&s, 99);
    drop(&s, "40s,people=forever", 0); /* does not claim what is gone */
    assert_int_equal(expect_kept(t), 51);
    callers_forget(&s.callers);
}

static void a_size_bounds_the_log_and_what_is_kept_longer(void **state)
{
    struct scratch *t = *state;
    struct fixture s = fixture_begin(t, 0);
    struct keyframe_place base;
    for (int round = 0; round < 12; round++) {
        append(&s, 100);
        drop(&s, "1Mi,people=forever", 0);
    }
    assert_ok(t, keyframe_find_base(t->store, &base, &t->err));
    assert_in_range(store_log_bytes(t->store), 1 << 18, 1 << 19);
    assert_in_range(base.bytes, 1 << 18, (1 << 19) + BASE_REST);
    assert_true(expect_kept(t) > 500);
    callers_forget(&s.callers);
}

static void a_size_bounds_the_first_drop_of_a_long_log_and_says_so(void **state)
{
    static const char policy[] = "1Mi,people=1y";
    struct scratch *t = *state;
    struct fixture s = fixture_begin(t, 1500);
    struct keyframe_place base;
    struct past_drop d;
    struct keep_policy p = policy_of(policy), larger = policy_of("2Mi,people=1y");
    assert_true(decide(&s, policy, 0, &d));
    assert_ok(t, drop_apply(t->store, &d, NULL, 0, &t->err));
    assert_ok(t, keyframe_find_base(t->store, &base, &t->err));
    assert_in_range(base.bytes, 1 << 18, (1 << 19) + BASE_REST);
    assert_in_range(expect_kept(t), 500, d.revision - 100);
    assert_ptr_equal(keep_policy_find_cut(&p, &d, 2000 * STEP_MS), &d.rules[0]);
    assert_null(keep_policy_find_cut(&p, &d, 2000 * STEP_MS + p.rules[0].age_ms));
    assert_null(keep_policy_find_cut(&larger, &d, 2000 * STEP_MS));
    int64_t cut_ms = d.rules[0].since_ms;
    for (unsigned i = 1; i <= 400; i++) { /* so the last drop has no changes of people */
        append_by(&s, "system:controller");
        if (i % 100) continue;
        assert_true(decide(&s, policy, 0, &d) && d.rules[0].since_ms >= cut_ms);
        assert_ok(t, drop_apply(t->store, &d, NULL, 0, &t->err));
    }
    assert_true(d.revision > 1500);
    callers_forget(&s.callers);
}

static void another_state_than_the_leaders_drops_nothing(void **state)
{
    struct scratch *t = *state;
    struct fixture s = fixture_begin(t, 100);
    struct past_drop d;
    assert_true(decide(&s, "40s", 0, &d));
    struct past_drop other = d;
    other.state = (struct digest){0};
    assert_int_equal(drop_apply(t->store, &other, NULL, 0, &t->err), E_CORRUPT);
    assert_int_equal(store_bounds(t->store).first_index, 1);
    d.decided--; /* a base that the log has not decided on is found */
    assert_ok(t, drop_apply(t->store, &d, NULL, 0, &t->err));
    assert_int_equal(drop_check(t->store, ignore_line, NULL, &t->err), E_CORRUPT);
    callers_forget(&s.callers);
}

enum { LARGE = 8, LARGE_BYTES = 256 << 10 };

/* Creates or removes config maps that take 2 MiB together. */
static void append_large(struct fixture *s, enum event_type type)
{
    static const char padding[LARGE_BYTES];
    for (unsigned i = 0; i < LARGE; i++) {
        buf_auto struct buf body = BUF_INIT;
        mem_auto char *name = mem_printf("large-%u", i);
        record_write(&body,
                     RECORD(FIELD_UINT("v", i), FIELD_BYTES("padding", padding, sizeof padding)));
        struct event e = {.type = type,
                          .kind = kind_configmap,
                          .ns = STR("default"),
                          .name = str_of(name),
                          .body = doc_new(body.data, body.len)};
        append_event(s, "carol", &e);
    }
}

static void deleted_objects_leave_the_base_only_on_a_disk_that_is_nearly_full(void **state)
{
    struct scratch *t = *state;
    struct fixture s = fixture_begin(t, 0);
    struct keyframe_place base;
    append_large(&s, EVENT_CREATED);
    assert_true(drop(&s, "1Mi", 0));
    s.free_bytes = 8 << 20;
    while (drop(&s, "1Mi", 0)) continue;
    append(&s, 1);
    assert_int_equal(drop(&s, "1Mi", 0), 0); /* it would free little */
    append_large(&s, EVENT_REMOVED);
    assert_int_equal(drop(&s, "1d", 0), 0);
    assert_int_equal(drop(&s, "4Mi", 0), 0);
    s.free_bytes = 0;
    assert_int_equal(drop(&s, "1Mi", 0), 0);
    s.free_bytes = 1 << 20;
    uint64_t last = s.revision;
    assert_int_equal(drop(&s, "1Mi", 0), last);
    assert_ok(t, keyframe_find_base(t->store, &base, &t->err));
    assert_true(base.bytes < LARGE_BYTES);
    callers_forget(&s.callers);
}

static void a_drop_without_room_is_overtaken_by_later_changes_only(void **state)
{
    struct scratch *t = *state;
    struct fixture s = fixture_begin(t, 0);
    struct past_drop d;
    append_large(&s, EVENT_CREATED);
    assert_true(decide(&s, "1s", 100000, &d));
    s.stuck = d.revision;
    assert_false(decide(&s, "1s", 100000, &d));
    append_large(&s, EVENT_REMOVED);
    uint64_t last = s.revision;
    s.pauses = true;
    assert_false(decide(&s, "1s", 100000, &d));
    s.pauses = false;
    assert_int_equal(drop(&s, "1s", 100000), last);
    callers_forget(&s.callers);
}

static void a_drop_without_room_is_decided_again_by_another_policy(void **state)
{
    struct scratch *t = *state;
    struct fixture s = fixture_begin(t, 100);
    struct past_drop d;
    struct keyframe_place base;
    assert_true(decide(&s, "40s,people=forever", 0, &d));
    s.stuck = d.revision;
    assert_int_equal(drop(&s, "40s", 0), d.revision);
    assert_ok(t, keyframe_find_base(t->store, &base, &t->err));
    assert_true(base.bytes < BASE_REST);
    callers_forget(&s.callers);
}

/* The scratch directory becomes a small disk, in a mount namespace of this process. That needs root. */
static bool mount_small_disk(struct scratch *t)
{
    return !unshare(CLONE_NEWNS) && !mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) &&
           !mount("logship-test", t->dir, "tmpfs", 0, "size=16m");
}

static void leave_free(struct scratch *t, uint64_t bytes)
{
    mem_auto char *path = mem_printf("%s/filler", t->dir);
    int fd = open(path, O_WRONLY | O_CREAT, 0600);
    assert_int_equal(posix_fallocate(fd, 0, (off_t)(store_usage(t->store).disk_free_bytes - bytes)),
                     0);
    close(fd);
}

/* The kept changes of 150 entries just fit, but then the other 250 entries of the segment cannot be copied. */
static void a_drop_that_cannot_finish_leaves_the_room_to_a_later_one(void **state)
{
    struct scratch *t = *state;
    struct past_drop d;
    if (!mount_small_disk(t)) skip();
    t->options.segment_bytes = 8 << 20;
    struct fixture s = fixture_begin(t, 400);
    assert_true(decide(&s, "250s,people=forever", 0, &d));
    leave_free(t, 800 << 10);
    assert_int_equal(drop_apply(t->store, &d, NULL, 0, &t->err), E_FULL);
    s.stuck = d.revision;
    assert_true(decide(&s, "1s,size=1Mi,people=forever", 100000, &d));
    assert_int_equal(drop_apply(t->store, &d, NULL, 0, &t->err), E_FULL);
    assert_true(drop(&s, "1s,size=1Mi,people=forever", 100000) >= 400);
    callers_forget(&s.callers);
    scratch_close(t);
    assert_int_equal(umount(t->dir), 0);
}

static void write_keyframe(struct fixture *s)
{
    struct scratch *t = s->t;
    struct replay *r;
    assert_ok(t, replay_open(&r, t->store, s->revision, &t->err));
    assert_ok(t, replay_to(r, s->revision, &t->err));
    struct world *w = replay_world(r);
    struct keyframe_meta meta = {.revision = w->revision, .index = w->index, .state = w->digest};
    assert_ok(t,
              keyframe_masters_describe(&(struct keyframe_masters){0}, t->store, &meta, &t->err));
    assert_ok(t, replay_write_keyframe(w, t->store, &meta, &t->err));
    replay_close(r);
}

static void expect_room_made(struct fixture *s, uint64_t base, uint64_t newest)
{
    struct scratch *t = s->t;
    uint64_t *revisions;
    size_t count;
    assert_ok(t, make_room(t->store, s->revision, s->revision, &t->err));
    assert_ok(t, keyframe_list(t->store, &revisions, &count, &t->err));
    assert_true(count == 2 && revisions[0] == base && revisions[1] == newest);
    mem_free(revisions);
}

static void room_is_made_of_old_keyframes_and_of_deleted_objects(void **state)
{
    struct scratch *t = *state;
    struct fixture s = fixture_begin(t, 100);
    uint64_t base = drop(&s, "40s", 0);
    assert_ok(t, store_hard_state_set(t->store, 1, 0, &t->err));
    append_large(&s, EVENT_CREATED);
    write_keyframe(&s);
    append(&s, 1);
    write_keyframe(&s);
    append(&s, 1);
    expect_room_made(&s, base, s.revision - 1);
    append_large(&s, EVENT_REMOVED);
    expect_room_made(&s, base, s.revision);
    assert_ok(t, store_verify(t->store, ignore_line, NULL, &t->err));
    callers_forget(&s.callers);
}

static void append_at(struct fixture *s, int64_t ahead_ms, unsigned count)
{
    s->ahead_ms = ahead_ms;
    append(s, count);
}

static void the_log_shows_the_jumps_that_a_new_master_has_not_seen(void **state)
{
    const int64_t day_ms = (int64_t)24 * 3600 * 1000;
    struct scratch *t = *state;
    struct fixture s = fixture_begin(t, 10);
    int64_t pauses_ms;
    append_at(&s, day_ms, 10);
    append_at(&s, 41 * day_ms, 10);
    const int64_t end_ms = 41 * day_ms + 30 * STEP_MS;
    assert_ok(t, store_find_pauses(t->store, end_ms, &pauses_ms, &t->err));
    assert_int_equal(pauses_ms / day_ms, 41);
    /* A pause at the end counts too, and one that lies before a correction of the clock does not. */
    append_at(&s, day_ms, 10);
    assert_ok(
        t, store_find_pauses(t->store, end_ms - 38 * day_ms + 20 * STEP_MS, &pauses_ms, &t->err));
    assert_int_equal(pauses_ms / day_ms, 3);
    callers_forget(&s.callers);
}

static void an_entry_from_the_future_is_reported_and_then_dropped(void **state)
{
    struct scratch *t = *state;
    struct fixture s = fixture_begin(t, 0);
    struct keep_policy p = policy_of("1h");
    mem_auto struct age_record *ages = mem_new(struct age_record);
    enum drop_delay delay;
    struct doc *body;
    append_at(&s, 1000 * p.age_ms, 1);
    append_at(&s, 0, 10);
    const struct retention_input input = {.store = t->store,
                                          .policy = &p,
                                          .now_ms = 3 * p.age_ms,
                                          .committed = s.revision,
                                          .last = &s.last,
                                          .ages = ages};
    age_record_begin(ages, 0, input.now_ms, s.revision, 0);
    assert_ok(t, drop_find_delay(&input, &delay, &t->err));
    assert_int_equal(delay, DROP_IN_FUTURE);
    assert_ok(t, drop_plan(&input, &body, &t->err));
    assert_null(body);
    age_record_advance(ages, 2 * (uint64_t)p.age_ms, input.now_ms + 2 * p.age_ms, s.revision);
    assert_ok(t, drop_plan(&input, &body, &t->err));
    assert_int_equal(mp_i64(doc_path(body, "revision"), 0), s.revision);
    doc_unref(body);
    callers_forget(&s.callers);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        story(the_option_is_read_or_refused_with_its_cause),
        story(an_age_drops_what_is_older_and_then_rests),
        story(changes_that_are_kept_longer_go_in_their_turn),
        story(a_size_bounds_the_log_and_what_is_kept_longer),
        story(a_size_bounds_the_first_drop_of_a_long_log_and_says_so),
        story(deleted_objects_leave_the_base_only_on_a_disk_that_is_nearly_full),
        story(a_drop_without_room_is_overtaken_by_later_changes_only),
        story(a_drop_without_room_is_decided_again_by_another_policy),
        story(a_drop_that_cannot_finish_leaves_the_room_to_a_later_one),
        story(room_is_made_of_old_keyframes_and_of_deleted_objects),
        story(the_log_shows_the_jumps_that_a_new_master_has_not_seen),
        story(an_entry_from_the_future_is_reported_and_then_dropped),
        story(another_state_than_the_leaders_drops_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
