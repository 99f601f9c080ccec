/* Tests that a reset never takes the quorum from a cluster. */
#include "setup/machine/reset/reset_verdict.h"

#include "base/mem.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static enum presence presence = PRESENCE_HERE;

/* Each character describes one master, starting with this machine's m1: "u" votes and is up, "d" votes and is down, "l"
 * is a learner, and "-" is not a member. */
static enum reset_verdict verdict(const char *masters, const char *leader, bool from_other,
                                  const char *host)
{
    buf_auto struct buf json = BUF_INIT, packed = BUF_INIT, why = BUF_INIT;
    const char *comma = "";
    buf_printf(&json, "{\"leader\":\"%s\",\"members\":[", leader);
    for (int i = 0; masters[i]; i++) {
        if (masters[i] == '-') continue;
        buf_printf(&json,
                   "%s{\"name\":\"m%d\",\"address\":\"192.0.2.%d:7000\",\"votes\":%s,\"up\":%s}",
                   comma, i + 1, i + 1, masters[i] == 'l' ? "false" : "true",
                   masters[i] == 'd' ? "false" : "true");
        comma = ",";
    }
    buf_puts(&json, "]}");
    assert_int_equal(json_parse(json.data, json.len, &packed, NULL), 0);
    const struct membership_view view = {.name = "m1",
                                         .hosts = (const char *const[]){host, NULL},
                                         .has_data = true,
                                         .knows_others = true,
                                         .masters = mp_read_buf(&packed),
                                         .is_from_other = from_other,
                                         .presence = presence,
                                         .address = "192.0.2.1:7000"};
    enum reset_verdict result = reset_verdict_of(&view, &why);
    assert_true(why.len > 0);
    return result;
}

static void a_master_leaves_only_if_a_majority_of_the_rest_runs(void **state)
{
    (void)state;
    for (unsigned code = 0; code < 3 * 4 * 4 * 4 * 4; code++) {
        char masters[6] = {"udl"[code % 3]};
        unsigned up = 0, down = 0;
        for (unsigned i = 1, rest = code / 3; i < 5; i++, rest /= 4) {
            masters[i] = "udl-"[rest % 4];
            up += masters[i] == 'u';
            down += masters[i] == 'd';
        }
        assert_int_equal(verdict(masters, "m2", true, "192.0.2.1"),
                         up > down ? RESET_LEAVES : RESET_REFUSED);
        assert_int_equal(verdict(masters, "", true, "192.0.2.1"), RESET_REFUSED);
        assert_int_equal(verdict(masters, "m1", false, "192.0.2.1"),
                         up || down || masters[0] == 'l' ? RESET_REFUSED : RESET_LAST);
    }
}

static void another_machine_with_the_same_id_is_not_removed(void **state)
{
    (void)state;
    assert_int_equal(verdict("uuu", "m2", true, "192.0.2.9"), RESET_REFUSED);
}

static void a_master_leaves_only_if_it_is_known_not_to_be_elsewhere(void **state)
{
    (void)state;
    static const enum reset_verdict expected[] = {[PRESENCE_UNKNOWN] = RESET_REFUSED,
                                                  [PRESENCE_HERE] = RESET_LEAVES,
                                                  [PRESENCE_DOWN] = RESET_LEAVES,
                                                  [PRESENCE_DOWN_ELSEWHERE] = RESET_REFUSED,
                                                  [PRESENCE_ELSEWHERE] = RESET_COPY};
    for (presence = 0; presence < COUNT_OF(expected); presence++)
        assert_int_equal(verdict("uuu", "m2", true, "192.0.2.1"), expected[presence]);
    presence = PRESENCE_ELSEWHERE;
    assert_int_equal(verdict("u", "m1", false, "192.0.2.1"), RESET_COPY);
    presence = PRESENCE_HERE;
}

static void only_a_master_with_a_leader_confirms_a_removal(void **state)
{
    (void)state;
    assert_int_equal(verdict("-uu", "m2", true, "192.0.2.1"), RESET_NO_MEMBER);
    assert_int_equal(verdict("-ud", "", true, "192.0.2.1"), RESET_REFUSED);
}

static void without_a_response_the_local_files_decide(void **state)
{
    (void)state;
    buf_auto struct buf why = BUF_INIT;
    struct membership_view view = {.name = "m1", .masters.type = MP_END, .knows_others = true};
    assert_int_equal(reset_verdict_of(&view, &why), RESET_EMPTY);
    view.has_data = true;
    assert_int_equal(reset_verdict_of(&view, &why), RESET_REFUSED);
    view.knows_others = false;
    assert_int_equal(reset_verdict_of(&view, &why), RESET_LAST);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_master_leaves_only_if_a_majority_of_the_rest_runs),
        cmocka_unit_test(another_machine_with_the_same_id_is_not_removed),
        cmocka_unit_test(a_master_leaves_only_if_it_is_known_not_to_be_elsewhere),
        cmocka_unit_test(only_a_master_with_a_leader_confirms_a_removal),
        cmocka_unit_test(without_a_response_the_local_files_decide)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
