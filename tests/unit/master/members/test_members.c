/* What masters tell each other about themselves (master/members). */
#include "api/server/advice.h"
#include "master/members/health.h"
#include "master/members/lag_check.h"
#include "master/members/members.h"
#include "master/sites/site_message.h"
#include "proto/codec/mp.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static struct str written(const struct peer_status *f, struct buf *out)
{
    peer_status_write(f, out);
    return (struct str){out->data, out->len};
}

static const struct peer_status example = {.build = "1.2.3 (commit 01234567)",
                                           .format = 7,
                                           .seal_key = {{1, 2, 3}},
                                           .account_key = {{4, 5, 6}},
                                           .clock_ms = 1700000000123,
                                           .blank = true,
                                           .revision = 99,
                                           .digest = {{1, 2, 3, 4}},
                                           .disk_free_bytes = 5,
                                           .disk_bytes = 6,
                                           .data_bytes = 4,
                                           .disk_full_s = 9,
                                           .certificate_s = 7,
                                           .authority_s = 8,
                                           .host = "alpha"};

static void a_status_arrives_as_it_was_sent(void **state)
{
    (void)state;
    buf_auto struct buf message = BUF_INIT;
    struct peer_status f;
    assert_true(peer_status_read(written(&example, &message), &f));
    assert_string_equal(f.build, example.build);
    assert_int_equal(f.format, 7);
    assert_true(fingerprint_equal(&f.seal_key, &example.seal_key));
    assert_true(fingerprint_equal(&f.account_key, &example.account_key));
    assert_int_equal(f.clock_ms, example.clock_ms);
    assert_true(f.blank);
    assert_int_equal(f.revision, 99);
    assert_true(digest_equal(&f.digest, &example.digest));
    assert_true(f.disk_free_bytes == 5 && f.disk_bytes == 6 && f.data_bytes == 4);
    assert_int_equal(f.disk_full_s, 9);
    assert_true(f.certificate_s == 7 && f.authority_s == 8);
    assert_string_equal(f.host, "alpha");
}

/* Every concern of a master at once, each with a long message, is more than a fixed buffer would hold. */
static void concerns_of_any_length_reach_the_other_masters_whole(void **state)
{
    (void)state;
    buf_auto struct buf message = BUF_INIT, lines = BUF_INIT, expected = BUF_INIT;
    struct health_problems health_problems = {0};
    struct members m;
    for (int i = 0; i < HEALTH_COUNT; i++) {
        health_problem_set(&health_problems, (enum health_problem)i, HEALTH_TRANSIENT,
                           ADVICE(ADVICE_PUT_FILES_BACK), "%01000d\nforged", i);
        buf_printf(&expected, "%s%01000d forged. Put the files back", i ? "\n" : "", i);
    }
    health_problems_put(&health_problems, &lines);
    members_init(&m, 1, 2);
    assert_true(members_receive(
        &m, 2, written(&(struct peer_status){.health_problems = buf_str(&lines)}, &message), 1));
    buf_free(&message);
    assert_true(str_eq(members_get(&m, 2)->peer_status.health_problems, buf_str(&expected)));
    assert_true(members_receive(&m, 2, written(&example, &message), 2));
    assert_int_equal(members_get(&m, 2)->peer_status.health_problems.n, 0);
    for (int i = 0; i < HEALTH_COUNT; i++)
        health_problem_clear(&health_problems, (enum health_problem)i);
}

/* A later build may send more, less, or something else under a name. */
static void unknown_fields_are_passed_over_and_missing_ones_are_zero(void **state)
{
    (void)state;
    buf_auto struct buf message = BUF_INIT, build = BUF_INIT;
    struct peer_status f;
    for (int i = 0; i < 100; i++) buf_puts(&build, "long");
    mp_put_array(&message, 3);
    mp_put_z(&message, "facts");
    mp_put_map(&message, 4);
    mp_put_z(&message, "weather");
    mp_put_array(&message, 0);
    mp_put_z(&message, "sealKey");
    mp_put_bin(&message, "short", 5);
    mp_put_z(&message, "revision");
    mp_put_z(&message, "many");
    mp_put_z(&message, "build");
    mp_put_str(&message, (struct str){build.data, build.len});
    mp_put_nil(&message);
    assert_true(peer_status_read((struct str){message.data, message.len}, &f));
    assert_int_equal(strlen(f.build), sizeof f.build - 1);
    assert_false(fingerprint_is_set(&f.seal_key));
    assert_int_equal(f.revision, 0);
}

static void other_messages_and_damaged_ones_are_no_status(void **state)
{
    (void)state;
    buf_auto struct buf message = BUF_INIT, other = BUF_INIT;
    struct peer_status f;
    struct str whole = written(&example, &message);
    for (size_t n = 0; n < whole.n; n++)
        assert_false(peer_status_read((struct str){whole.p, n}, &f));
    mp_put_array(&other, 2);
    mp_put_z(&other, "command");
    mp_put_map(&other, 0);
    assert_false(peer_status_read((struct str){other.data, other.len}, &f));
}

static void a_fingerprint_depends_on_key_and_cluster(void **state)
{
    (void)state;
    struct fingerprint a = fingerprint_of(STR("key"), "one"), b = fingerprint_of(STR("key"), "one");
    struct fingerprint c = fingerprint_of(STR("kez"), "one"), d = fingerprint_of(STR("key"), "two");
    assert_true(fingerprint_is_set(&a) && fingerprint_equal(&a, &b));
    assert_false(fingerprint_equal(&a, &c) || fingerprint_equal(&a, &d));
}

static void a_status_goes_out_on_each_connection_on_changes_and_each_second(void **state)
{
    (void)state;
    struct members m;
    members_init(&m, 2, 3);
    assert_false(members_take_status_due(&m, 1, 0)); /* not connected */
    members_connection(&m, 1, true, 0);
    assert_true(members_take_status_due(&m, 1, 0));
    assert_false(members_take_status_due(&m, 1, MEMBERS_PERIOD_MS - 1));
    assert_true(members_take_status_due(&m, 1, MEMBERS_PERIOD_MS));
    members_changed(&m);
    assert_true(members_take_status_due(&m, 1, MEMBERS_PERIOD_MS));
    members_connection(&m, 1, false, 1100);
    members_connection(&m, 1, true, 1200);
    assert_true(members_take_status_due(&m, 1, 1200));
    assert_false(members_take_status_due(&m, 2, 5000) || members_take_status_due(&m, 4, 5000));
}

static void a_silent_master_is_unknown_and_the_last_status_of_a_master_is_kept(void **state)
{
    (void)state;
    struct members m;
    buf_auto struct buf message = BUF_INIT;
    members_init(&m, 1, 3);
    members_connection(&m, 2, true, 1000);
    members_connection(&m, 3, true, 1000);
    assert_true(members_receive(&m, 2, written(&example, &message), 1500));
    assert_false(members_receive(&m, 3, STR("?"), 1500));
    const struct member *known = members_get(&m, 2), *silent = members_get(&m, 3);
    assert_true(known->known && !silent->known);
    assert_false(member_sends_no_status(silent, 1000 + MEMBERS_SILENT_MS - 1));
    assert_true(member_sends_no_status(silent, 1000 + MEMBERS_SILENT_MS));
    assert_false(member_sends_no_status(known, 1000 + MEMBERS_SILENT_MS));
    members_connection(&m, 2, false, 2000);
    assert_true(!known->known && known->peer_status.revision == 99);
}

/* Else the leader would write what that master cannot read. */
static void a_master_that_went_back_to_an_earlier_build_holds_the_format_back(void **state)
{
    (void)state;
    struct members m;
    buf_auto struct buf message = BUF_INIT;
    struct str peer_status = written(&example, &message);
    members_init(&m, 1, 3);
    m.own.format = 9;
    assert_int_equal(members_supported_level(&m), 1);
    for (uint64_t slot = 2; slot <= 3; slot++) {
        members_connection(&m, slot, true, 1000);
        assert_true(members_receive(&m, slot, peer_status, 1000));
    }
    assert_int_equal(members_supported_level(&m), 7);
    members_connection(&m, 2, false, 2000);
    assert_int_equal(members_supported_level(&m), 7); /* what it said last */
    members_connection(&m, 2, true, 3000);
    assert_int_equal(members_supported_level(&m), 1);
    assert_true(members_receive(&m, 2, peer_status, 3100));
    assert_int_equal(members_supported_level(&m), 7);
}

static bool has(const struct members *m, enum feature f, uint64_t level, uint64_t now_ms)
{
    return members_features(m, level, now_ms) & feature_bit(f);
}

/* A new leader may never have heard from a master that is down, and must not take a feature back because of that. */
static void the_committed_level_decides_whatever_the_masters_have_said(void **state)
{
    (void)state;
    struct members m;
    members_init(&m, 1, 3);
    members_connection(&m, 2, true, 1000);
    for (enum feature f = 0; f < FEATURE_COUNT; f++) {
        assert_true(has(&m, f, feature_level(f), 1000 + MEMBERS_SILENT_MS));
        assert_false(has(&m, f, LEVEL_FIRST, 1000 + MEMBERS_SILENT_MS));
    }
}

static void below_its_level_a_feature_needs_the_announcement_of_every_master(void **state)
{
    (void)state;
    struct members m;
    struct peer_status announcing = example;
    announcing.format = feature_level(FEATURE_MEMBER_LISTS) - 1;
    announcing.announced[FEATURE_MEMBER_LISTS] = true;
    buf_auto struct buf message = BUF_INIT;
    struct str status = written(&announcing, &message);
    members_init(&m, 1, 3);
    for (uint64_t slot = 2; slot <= 3; slot++) {
        assert_false(has(&m, FEATURE_MEMBER_LISTS, announcing.format, 1000));
        members_connection(&m, slot, true, 1000);
        assert_true(members_receive(&m, slot, status, 1000));
    }
    assert_true(has(&m, FEATURE_MEMBER_LISTS, announcing.format, 1000));
    assert_false(has(&m, FEATURE_SHARED_ERASURES, announcing.format, 1000));
    assert_false(has(&m, FEATURE_EXTENSIONS, announcing.format, 1000));
}

/* Else the answer to a write would depend on the master that a client asks. */
static void enforcement_waits_for_the_last_master_of_an_earlier_build(void **state)
{
    (void)state;
    struct members m;
    struct peer_status new = example, old = example;
    new.format = old.format = feature_level(FEATURE_ENFORCEMENT) - 1;
    new.announced[FEATURE_ENFORCEMENT] = true;
    buf_auto struct buf knows = BUF_INIT, lacks = BUF_INIT;
    struct str with = written(&new, &knows), without = written(&old, &lacks);
    members_init(&m, 1, 3);
    assert_true(has(&m, FEATURE_ENFORCEMENT, 1, 1000)); /* nobody else takes writes */
    members_connection(&m, 2, true, 1000);
    members_connection(&m, 3, true, 1000);
    assert_true(members_receive(&m, 2, with, 1000));
    assert_true(members_receive(&m, 3, without, 1000));
    assert_false(has(&m, FEATURE_ENFORCEMENT, 1, 1000));
    assert_true(members_receive(&m, 3, with, 2000));
    assert_true(has(&m, FEATURE_ENFORCEMENT, 1, 2000));
    members_connection(&m, 3, false, 3000);
    members_connection(&m, 3, true, 4000);
    assert_true(has(&m, FEATURE_ENFORCEMENT, 1, 4000));
    assert_false(has(&m, FEATURE_ENFORCEMENT, 1, 4000 + MEMBERS_SILENT_MS)); /* it says nothing */
    assert_true(has(&m, FEATURE_ENFORCEMENT, 2,
                    4000 + MEMBERS_SILENT_MS)); /* no such build reads this log */
}

static void a_master_is_gone_when_it_has_not_answered_for_a_while(void **state)
{
    (void)state;
    struct members m;
    buf_auto struct buf message = BUF_INIT;
    struct str peer_status = written(&example, &message);
    uint64_t t = 1000000;
    members_init(&m, 1, 3);
    assert_int_equal(members_gone(&m, t), 0); /* nothing is known yet */
    members_connection(&m, 2, true, t);
    assert_true(members_receive(&m, 2, peer_status, t));
    members_connection(&m, 3, true, t); /* a build that sends no facts */
    assert_int_equal(members_gone(&m, t + MEMBERS_GONE_MS - 1), 0);
    assert_int_equal(members_gone(&m, t + MEMBERS_GONE_MS), 1 << 1); /* connected, but it hangs */
    members_connection(&m, 3, false, t + MEMBERS_GONE_MS);
    assert_int_equal(members_gone(&m, t + 2 * MEMBERS_GONE_MS), 1 << 1 | 1 << 2);
    assert_true(members_receive(&m, 2, peer_status, t + 2 * MEMBERS_GONE_MS));
    assert_int_equal(members_gone(&m, t + 2 * MEMBERS_GONE_MS), 1 << 2);
}

static void a_master_is_gone_when_it_has_refused_clients_for_a_while(void **state)
{
    (void)state;
    struct members m;
    members_init(&m, 1, 2);
    members_connection(&m, 2, true, 1000);
    for (uint64_t t = 1000; t <= 12000; t += 1000) {
        buf_auto struct buf message = BUF_INIT;
        const struct peer_status peer_status = {.not_serving = t > 2000 && t < 10000};
        assert_true(members_receive(&m, 2, written(&peer_status, &message), t));
        assert_int_equal(members_gone(&m, t),
                         t >= 2000 + MEMBERS_GONE_MS && t < 10000 ? 1 << 1 : 0);
    }
}

static void the_lag_is_the_age_of_a_change_that_is_still_missing(void **state)
{
    (void)state;
    struct lag_check c = {0};
    assert_int_equal(lag_check_update(&c, 5, 0, 1000), 0); /* nobody has told anything */
    assert_int_equal(lag_check_update(&c, 5, 9, 60000), 0);
    assert_int_equal(lag_check_update(&c, 8, 20, 63000), 3000);
    assert_int_equal(lag_check_update(&c, 9, 30, 64000),
                     0); /* always a little behind, as under load */
    assert_int_equal(lag_check_update(&c, 9, 0, 70000), 6000);
}

static void work_without_a_result_becomes_a_problem(void **state)
{
    (void)state;
    enum { HOUR_MS = 3600 * 1000, NOW_S = 1769829120 };
    for (enum health_work work = 0; work < HEALTH_WORK_COUNT; work++) {
        struct health_problems health = {0};
        health_work_begin(&health, work, 5000);
        health_work_tick(&health, 1000, NOW_S);
        assert_int_equal(health_effects(&health), 0);
        health_work_begin(&health, work, 5000 + HOUR_MS);
        for (int late_s = 0; late_s < 2; late_s++) {
            health_work_tick(&health, 5000 + HOUR_MS, NOW_S + late_s);
            assert_non_null(strstr(health.of[HEALTH_OVERDUE].text, "since 2026-01-31T02:12:00Z"));
        }
        health_work_end(&health, work);
        health_work_tick(&health, 5000 + HOUR_MS, NOW_S);
        assert_int_equal(health_effects(&health), 0);
    }
}

static void another_site_is_told_how_many_problems_do_not_fit(void **state)
{
    (void)state;
    buf_auto struct buf lines = BUF_INIT;
    char out[SITE_PROBLEMS_MAX];
    site_problems_fit(buf_str(&lines), out);
    assert_string_equal(out, "");
    for (int i = 0; i < 9; i++) buf_printf(&lines, "%01000d\n", i);
    site_problems_fit(buf_str(&lines), out);
    assert_non_null(strstr(out, "002\n6 more problems"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_master_is_gone_when_it_has_refused_clients_for_a_while),
        cmocka_unit_test(the_lag_is_the_age_of_a_change_that_is_still_missing),
        cmocka_unit_test(a_status_arrives_as_it_was_sent),
        cmocka_unit_test(concerns_of_any_length_reach_the_other_masters_whole),
        cmocka_unit_test(unknown_fields_are_passed_over_and_missing_ones_are_zero),
        cmocka_unit_test(other_messages_and_damaged_ones_are_no_status),
        cmocka_unit_test(a_fingerprint_depends_on_key_and_cluster),
        cmocka_unit_test(a_status_goes_out_on_each_connection_on_changes_and_each_second),
        cmocka_unit_test(a_silent_master_is_unknown_and_the_last_status_of_a_master_is_kept),
        cmocka_unit_test(a_master_that_went_back_to_an_earlier_build_holds_the_format_back),
        cmocka_unit_test(the_committed_level_decides_whatever_the_masters_have_said),
        cmocka_unit_test(below_its_level_a_feature_needs_the_announcement_of_every_master),
        cmocka_unit_test(enforcement_waits_for_the_last_master_of_an_earlier_build),
        cmocka_unit_test(a_master_is_gone_when_it_has_not_answered_for_a_while),
        cmocka_unit_test(work_without_a_result_becomes_a_problem),
        cmocka_unit_test(another_site_is_told_how_many_problems_do_not_fit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
