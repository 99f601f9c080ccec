/* The IDs, the entries and the addresses that a restore gives to its masters, and when it refuses. */
#include "history/backup/single/printed.h"

#include "actors/system/guarded_objects.h"
#include "history/backup/single/rehearsal.h"
#include "history/backup/single/site_addresses.h"
#include "history/site_view/site_view.h"
#include "proto/log/recording.h"

#define OPTIONS(...) ((struct restore_options){__VA_ARGS__})

static int restore(struct leader_log *l, struct restore_options o, struct restore_result *out)
{
    o.into = leader_path(l, "new");
    o.now_ms = 50000;
    scratch_remove(o.into);
    return restore_masters(
        &(struct backup_source){.store = l->t->store, .info = fixture_info(l->t)}, &o, out,
        &l->t->err);
}

/* Returns the replacements in a restored master's log as "OLD>NEW", and its member slots as "ID@ENTRY". */
static const char *members_of(struct leader_log *l, uint64_t id)
{
    const struct store_options options = {leader_text(l, "%s/new/m%d", l->t->dir, (int)id),
                                          .no_sync = true, .no_fork = true};
    struct stale_disk_evidence known;
    struct store_cursor *c;
    struct store *s;
    const char *text = "";
    assert_ok(l->t, store_open(&s, &options, &l->t->err));
    assert_int_equal(store_bounds(s).last_term, 7 + 1000 + 50000);
    assert_ok(l->t, store_cursor_open(s, store_bounds(l->t->store).last_index + 1, &c, &l->t->err));
    for (struct record r; !store_cursor_next(c, &r, NULL) && r.type == RECORD_REPLACEMENT;)
        text = leader_text(l, "%s%d>%d ", text, r.payload.p[8], r.payload.p[0]);
    store_cursor_close(c);
    assert_ok(l->t, store_stale_disk_get(s, &known, &l->t->err));
    text = leader_text(l, "%sown@%d", text, (int)known.slot_entry);
    for (unsigned i = 0; i < known.count; i++)
        text = leader_text(l, "%s %d@%d", text, (int)known.peers[i].id, (int)known.slot_entries[i]);
    store_close(s);
    return text;
}

static uint64_t configuration_entry_of(struct leader_log *l, const char *master)
{
    struct keyframe *k;
    struct store *s;
    assert_ok(l->t, store_open(&s,
                               &(struct store_options){leader_path(l, master), .read_only = true,
                                                       .no_fork = true},
                               &l->t->err));
    assert_ok(l->t, keyframe_open(s, UINT64_MAX, &k, &l->t->err));
    const uint64_t index = keyframe_meta(k)->configuration_index;
    keyframe_close(k);
    store_close(s);
    return index;
}

static void new_masters_replace_the_last_holders_of_their_slots(void **state)
{
    struct leader_log *l = *state;
    const uint64_t words[] = {htole64(5), htole64(2), 0};
    struct restore_result r;
    leader_change(l, 1);
    fixture_append(l->t, (struct record){.type = RECORD_REPLACEMENT,
                                         .payload = {(const char *)words, sizeof words}});
    assert_fails(l->t, restore(l, OPTIONS(.masters = 2), &r), E_CONFLICT,
                 "with 3 masters, but this cluster has 2");
    assert_ok(l->t, restore(l, OPTIONS(.masters = 3), &r));
    assert_string_equal(members_of(l, 8), "1>7 5>8 3>9 own@5 7@4 9@6");
    assert_int_equal(configuration_entry_of(l, "new/m8"), 1);
    assert_false(r.paused_backups || r.has_settings || r.is_recording);
    assert_int_equal(r.info.time_ms, 1000);
    assert_ok(l->t, restore(l, OPTIONS(.alone = true, .last_master = 20), &r));
    assert_string_equal(members_of(l, 21), "1>21 own@4");
}

static int refuse_preview(void *report, const struct restore_preview *preview, struct error *err)
{
    for (size_t i = 0; i < preview->master_count; i++)
        buf_printf(report, "%s ", preview->masters[i]);
    return error_set(err, E_DENIED, "refused revision %" PRIu64, preview->world->revision);
}

static void only_the_voters_of_a_member_list_are_restored(void **state)
{
    struct leader_log *l = *state;
    const struct member_list list = {.index = 2,
                                     .last_id = 12,
                                     .step = MEMBER_ADDED,
                                     .subject = 12,
                                     .slots = {[1] = {2, MEMBER_VOTER, 0, "b:1"},
                                               [2] = {12, MEMBER_LEARNER, 0, "c:1"},
                                               [8] = {9, MEMBER_VOTER, 0, "i:1"}}};
    buf_auto struct buf bytes = BUF_INIT;
    struct restore_result r;
    member_list_write(&list, &bytes);
    fixture_append(l->t, (struct record){.type = RECORD_MEMBERS, .payload = buf_str(&bytes)});
    leader_change(l, 2);
    assert_fails(l->t, restore(l, OPTIONS(.check = refuse_preview, .ctx = &l->report), &r),
                 E_DENIED, "refused revision 2");
    assert_string_equal(l->report.data, "b:1 i:1 ");
    assert_int_equal(leader_count_files(l, "new/*"), 0);
    assert_ok(l->t, restore(l, OPTIONS(.alone = true), &r));
    assert_int_equal(configuration_entry_of(l, "new/m13"), 2);
    leader_drop(l, "1s");
    assert_ok(l->t, restore(l, OPTIONS(0), &r));
    assert_string_equal(members_of(l, 13), "2>13 9>14 own@6 14@7");
}

static void a_recording_is_restored_only_on_request(void **state)
{
    struct leader_log *l = *state;
    struct restore_result r;
    leader_put(l, kind_by_key(STR(RECORDING_SOURCES)), "source", "", 0);
    assert_fails(l->t, restore(l, OPTIONS(0), &r), E_UNSUPPORTED, "a copy of a recording");
    assert_ok(l->t, restore(l,
                            OPTIONS(.alone = true, .accepts_recording = true,
                                    .check = refuse_preview, .ctx = &l->report),
                            &r));
    assert_true(r.is_recording);
    leader_remove(l, kind_by_key(STR(RECORDING_SOURCES)), "source");
    assert_int_equal(restore(l, OPTIONS(.check = refuse_preview, .ctx = &l->report), &r), E_DENIED);
}

static void a_failed_restore_publishes_nothing(void **state)
{
    struct leader_log *l = *state;
    static const char *const steps[] = {"mkdir */new",
                                        "mdb_cursor_open *-store-+([!/])/log/*",
                                        "rename */keyframes/*",
                                        "unlink *-lock",
                                        "copy_file_range *-2.partial/*",
                                        "mdb_env_open *-2.partial/*",
                                        "rename *-2.partial/identity",
                                        "* *-3.partial/past*",
                                        "fsync *-1.partial/slots"};
    struct restore_result r;
    leader_change(l, 1);
    for (size_t i = 0; i < COUNT_OF(steps); i++) {
        failing_calls_begin(
            (struct failing_calls){.pattern = steps[i], .error = EIO, .lasts = i < 2});
        if (!restore(l, OPTIONS(0), &r)) fail_msg("the failure of %s was not reported", steps[i]);
        assert_int_equal(leader_count_files(l, "new/*"), 0);
    }
    for (struct call_sweep s = {.pattern = "mdb_put */log/*"}; sweep_next(&s);)
        SWEEP(&s, restore(l, OPTIONS(.alone = true), &r));
    const struct backup_source from = {.store = l->t->store, .info = fixture_info(l->t)};
    leader_put_file(l, "other/m6/file", "");
    assert_int_equal(
        restore_masters(&from, &OPTIONS(.into = leader_path(l, "other")), &r, &l->t->err),
        E_EXISTS);
    assert_int_equal(leader_count_files(l, "other/*"), 1);
    leader_put_file(l, "again/restored-3.partial/slots", "the remains of a crash");
    assert_ok(l->t,
              restore_masters(&from, &OPTIONS(.into = leader_path(l, "again")), &r, &l->t->err));
}

static void a_downloaded_backup_is_used_up_and_keeps_only_its_base(void **state)
{
    struct leader_log *l = *state;
    struct backup_source from;
    struct restore_result r;
    const char *copy = leader_path(l, "copy");
    assert_int_equal(backup_source_take(&from, copy, &l->t->err), E_NOTFOUND);
    leader_change(l, 2);
    leader_keyframe(l);
    for (unsigned later = 0; later < 2; later++) {
        buf_auto struct buf stream = BUF_INIT;
        const struct restore_options o = {.into = leader_path(l, "new"), .alone = true};
        leader_change(l, later);
        fixture_stream(l->t, 2, &stream);
        assert_ok(l->t, fixture_backup(copy, buf_str(&stream), stream.len, &r.info, &l->t->err));
        assert_ok(l->t, backup_source_take(&from, copy, &l->t->err));
        assert_fails(l->t, FAILING("rename *", EXDEV, restore_masters(&from, &o, &r, &l->t->err)),
                     E_IO, "cannot rename");
        assert_ok(l->t, restore_masters(&from, &o, &r, &l->t->err));
        assert_true(from.is_backup && !files_exists(copy));
        assert_int_equal(leader_count_files(l, "new/m4/keyframes/*"), 2);
        backup_source_close(&from);
        scratch_remove(o.into);
    }
}

static void a_rehearsal_syncs_nothing_and_tells_damage_from_other_failures(void **state)
{
    struct leader_log *l = *state;
    leader_change(l, 1);
    struct backup_source from = {.store = l->t->store, .info = leader_info(l)};
    failing_calls_begin((struct failing_calls){.pattern = "fsync */log/*", .error = EIO});
    assert_ok(l->t, rehearsal_verify(&from, &l->t->err));
    assert_null(failing_calls_end());
    assert_int_equal(FAILING("open */m4/lock", EMFILE, rehearsal_verify(&from, &l->t->err)), E_IO);
    assert_int_equal(
        FAILING("mdb_env_open */m4/keyframes/*", EMFILE, rehearsal_verify(&from, &l->t->err)),
        E_IO);
    assert_int_equal(FAILING("open */m4/past", EMFILE, rehearsal_verify(&from, &l->t->err)), E_IO);
    from.info.state.lane[0]++;
    assert_fails(l->t, rehearsal_verify(&from, &l->t->err), E_CORRUPT,
                 "it cannot be restored: replaying");
}

/* The first site is east, and west leads. Each site in `addresses` has a Secret that holds its first letter. */
static void write_sites(struct leader_log *l, const char *addresses)
{
    static const struct site_master masters[] = {{"east", .api = "10.1.0.1:1"},
                                                 {"west", .api = "10.2.0.1:1"},
                                                 {"north", .api = "10.2.1.1:1"},
                                                 {"north", .api = "n.example:1"}};
    mem_auto struct site_view *v = mem_new(struct site_view);
    site_view_begin(v, CLUSTER, &(struct site_branch){.id = 1, .site = "east"});
    site_view_add_branch(v, &(struct site_branch){.id = 2, .site = "west"});
    v->last_id = 29;
    site_view_add_founder(v, 1, "10.2.0.1:3");
    for (size_t i = 0; i < COUNT_OF(masters); i++) {
        struct site_master m = masters[i];
        strcpy(m.node, masters[i].api);
        strcpy(m.peer, masters[i].api);
        assert_ok(l->t, site_view_put_master(v, &m, &l->t->err));
    }
    leader_write(l, kind_secret, "kube-system/" SITES_SECRET,
                 (struct event){.body = site_view_body(v)});
    if (strchr(addresses, 'e')) leader_put(l, kind_secret, "kube-system/api-address", "e", 0);
    if (strchr(addresses, 'w')) leader_put(l, kind_secret, "kube-system/api-address-west", "w", 0);
    if (strchr(addresses, 'n')) leader_put(l, kind_secret, "kube-system/api-address-north", "n", 0);
}

static void expect_addresses(struct world *w, const char *letters)
{
    static const char *const names[] = {"api-address", "api-address-east", "api-address-west",
                                        "api-address-north"};
    char found[] = "----";
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        const struct object *o =
            world_get(w, kind_secret, istr_of("kube-system"), str_of(names[i]));
        if (o) found[i] = *mp_str(doc_path(o->body, "data.v")).p;
    }
    assert_string_equal(found, letters);
}

static void the_closest_site_becomes_the_first(void **state)
{
    struct leader_log *l = *state;
    static const char *const rows[][3] = {{NULL, "ewn", "we-n"},       {"10.1.9.9", "ewn", "e-wn"},
                                          {"10.2.1.9", "ewn", "new-"}, {"10.9.0.1", "ewn", "we-n"},
                                          {"n.example", "wn", "n-w-"}, {"x.example", "ewn", "we-n"},
                                          {"a01::1", "ewn", "we-n"},   {"10.2.1.1", "ew", "e-w-"}};
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        leader_reset(l);
        write_sites(l, rows[i][1]);
        site_addresses_put_renames(l->world, rows[i][0], &l->entry);
        leader_commit(l);
        expect_addresses(l->world, rows[i][2]);
    }
}

static void a_restore_avoids_the_ids_of_other_sites_and_says_what_to_check(void **state)
{
    struct leader_log *l = *state;
    scratch_dir_auto struct scratch_dir scratch = {0};
    rehearsal_auto struct rehearsal r = {0};
    write_sites(l, "ewn");
    fixture_secret(l->t, 5, SETTINGS_SECRET, SETTINGS_SECRET_TYPE);
    fixture_secret(l->t, 6, SCHEDULE_SECRET, SCHEDULE_SECRET_TYPE);
    assert_ok(l->t, scratch_dir_open(&scratch, leader_path(l, "scratch"), &l->t->err));
    assert_ok(l->t, rehearsal_run(
                        &(struct backup_source){.store = l->t->store, .info = fixture_info(l->t)},
                        &scratch, &r, &l->t->err));
    assert_int_equal(r.restored.ids[0], 31);
    expect_addresses(r.world, "we-n");
    int saved = printed_begin(l, stdout);
    restore_print_notes(&r.restored);
    printed_end(l, stdout, saved);
    assert_printed(l, "scheduled backups are paused");
    assert_printed(l, "logship settings show");
    for (int late = 0; late < 2; late++) {
        saved = printed_begin(l, stderr);
        restore_check_clock(&r.restored, r.restored.info.time_ms - 2000 - late);
        assert_int_equal(*printed_end(l, stderr, saved) != 0, late);
    }
    assert_printed(l, "clock is 2 s behind");
}

static void a_state_with_an_erased_status_cannot_be_continued(void **state)
{
    struct leader_log *l = *state;
    doc_auto struct doc *status = quoted_doc("{'phase':'old'}");
    struct replay *r;
    leader_write(l, kind_node, "n",
                 (struct event){.body = padded_doc("", 0), .status = doc_ref(status)});
    leader_write(l, kind_node, "n",
                 (struct event){.type = EVENT_STATUS, .status = padded_doc("new", 0)});
    leader_erase(l, (struct erasure_plan){.kind = kind_node, .name = STR("n")});
    assert_ok(l->t, replay_open(&r, l->t->store, 0, &l->t->err));
    for (uint64_t revision = 1; revision <= 2; revision++) {
        assert_ok(l->t, replay_to(r, revision, &l->t->err));
        assert_int_equal(restore_find_erased(replay_world(r)) != NULL, revision == 1);
    }
    replay_close(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        leader_story(new_masters_replace_the_last_holders_of_their_slots),
        leader_story(only_the_voters_of_a_member_list_are_restored),
        leader_story(a_recording_is_restored_only_on_request),
        leader_story(a_failed_restore_publishes_nothing),
        leader_story(a_downloaded_backup_is_used_up_and_keeps_only_its_base),
        leader_story(a_rehearsal_syncs_nothing_and_tells_damage_from_other_failures),
        leader_story(the_closest_site_becomes_the_first),
        leader_story(a_restore_avoids_the_ids_of_other_sites_and_says_what_to_check),
        leader_story(a_state_with_an_erased_status_cannot_be_continued),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
