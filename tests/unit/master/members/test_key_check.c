/* Whether a master may serve with its keys (master/members/key_check.h). */
#include "master/members/key_check.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { NOW = 100000 };

/* Master 1 of `count` has key 'A'. others: the keys of masters 2, 3, ...; '-': not connected,
 * '?': a build that sends no facts, '.': connected just now. */
static struct members members_with(unsigned count, const char *others)
{
    struct members m;
    members_init(&m, 1, count);
    m.own.seal_key.bytes[0] = m.own.account_key.bytes[0] = 'A';
    for (unsigned i = 1; i < count; i++) {
        struct member *p = &m.slots[i];
        char key = others[i - 1];
        p->up = key != '-';
        p->known = key >= 'A';
        p->up_ms = key == '.' ? NOW : 0;
        p->peer_status.seal_key.bytes[0] = p->peer_status.account_key.bytes[0] = (unsigned char)key;
    }
    return m;
}

static void the_majority_decides_while_there_are_no_secrets(void **state)
{
    (void)state;
    static const struct {
        unsigned count;
        const char *others;
        enum key_verdict verdict;
    } cases[] = {
        {1, "", KEY_RIGHT},     {3, "AA", KEY_RIGHT},   {3, "A-", KEY_RIGHT},
        {3, "AB", KEY_RIGHT},   {3, "BB", KEY_WRONG},   {3, "BC", KEY_WRONG},
        {3, "B-", KEY_WRONG},   {3, "--", KEY_WAITS},   {3, "..", KEY_WAITS},
        {3, "??", KEY_RIGHT},   {3, "?-", KEY_RIGHT},   {3, "?B", KEY_WRONG},
        {5, "AABB", KEY_RIGHT}, {5, "ABBB", KEY_WRONG}, {5, "A---", KEY_WAITS},
        {5, "A?--", KEY_RIGHT}, {2, "A", KEY_RIGHT},    {2, "-", KEY_WAITS},
        {2, "B", KEY_WRONG},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct members m = members_with(cases[i].count, cases[i].others);
        struct key_check seal = {0}, account = {0};
        if (key_check_seal(&seal, &m, EVIDENCE_NONE, NOW) != cases[i].verdict ||
            key_check_account(&account, &m, NOW) != cases[i].verdict)
            fail_msg("%u masters, the others with %s", cases[i].count, cases[i].others);
    }
}

static void the_cluster_s_secrets_outweigh_all_masters(void **state)
{
    (void)state;
    struct members wrong = members_with(3, "BB"), alone = members_with(3, "--");
    struct members same = members_with(3, "AA");
    assert_int_equal(key_check_seal(&(struct key_check){0}, &wrong, EVIDENCE_DECRYPTS, NOW),
                     KEY_RIGHT);
    assert_int_equal(key_check_seal(&(struct key_check){0}, &alone, EVIDENCE_DECRYPTS, NOW),
                     KEY_RIGHT);
    assert_int_equal(key_check_seal(&(struct key_check){0}, &same, EVIDENCE_CANNOT_DECRYPT, NOW),
                     KEY_WRONG);
}

static void a_master_that_was_right_is_stopped_by_a_majority_only(void **state)
{
    (void)state;
    struct key_check k = {0};
    struct members all = members_with(3, "AA"), one = members_with(3, "B-"), two;
    assert_int_equal(key_check_account(&k, &all, NOW), KEY_RIGHT);
    assert_int_equal(key_check_account(&k, &one, NOW), KEY_RIGHT);
    assert_int_equal(k.others, 2);
    two = members_with(3, "BB");
    assert_int_equal(key_check_account(&k, &two, NOW), KEY_WRONG);
    assert_int_equal(k.others, 6);
}

/* Master 1 of 3 uses 'A'. Each text lists the seal keys of a master. */
static struct members members_changing(const char *own, const char *second, const char *third)
{
    struct members m = members_with(3, (char[]){second[0], third[0], 0});
    const char *const lists[] = {own, second, third};
    for (unsigned i = 0; i < 3; i++)
        for (unsigned k = 0; lists[i][k]; k++)
            (i ? &m.slots[i].peer_status : &m.own)->keys[KEYS_SEAL][k].bytes[0] =
                (unsigned char)lists[i][k];
    return m;
}

static void masters_agree_while_each_accepts_what_the_other_uses(void **state)
{
    (void)state;
    struct members both = members_changing("AB", "BA", "BA"),
                   theirs = members_changing("AB", "B", "B"),
                   ours = members_changing("A", "BA", "BA");
    assert_int_equal(key_check_seal(&(struct key_check){0}, &both, EVIDENCE_NONE, NOW), KEY_RIGHT);
    assert_int_equal(key_check_seal(&(struct key_check){0}, &theirs, EVIDENCE_NONE, NOW),
                     KEY_WRONG);
    assert_int_equal(key_check_seal(&(struct key_check){0}, &ours, EVIDENCE_NONE, NOW), KEY_WRONG);
}

static void a_step_of_a_change_needs_every_master(void **state)
{
    (void)state;
    const struct fingerprint a = {{'A'}}, b = {{'B'}};
    struct members m = members_changing("AB", "BA", "A");
    assert_int_equal(key_check_find_lacking_master(&m, KEYS_SEAL, &a, false), 0);
    assert_int_equal(key_check_find_lacking_master(&m, KEYS_SEAL, &a, true), 2);
    assert_int_equal(key_check_find_lacking_master(&m, KEYS_SEAL, &b, false), 3);
    m.slots[2].up = false;
    assert_int_equal(key_check_find_lacking_master(&m, KEYS_SEAL, &a, false), 3);
    members_change(&m, 3, 1u << 2, 2);
    assert_int_equal(key_check_find_lacking_master(&m, KEYS_SEAL, &b, false), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_majority_decides_while_there_are_no_secrets),
        cmocka_unit_test(the_cluster_s_secrets_outweigh_all_masters),
        cmocka_unit_test(a_master_that_was_right_is_stopped_by_a_majority_only),
        cmocka_unit_test(masters_agree_while_each_accepts_what_the_other_uses),
        cmocka_unit_test(a_step_of_a_change_needs_every_master),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
