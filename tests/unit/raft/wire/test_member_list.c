/* Lists of masters: the steps from one to the next, and their bytes. */
#include "raft/wire/member_list.h"

#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static uint64_t next_random(uint64_t *state)
{
    uint64_t z = (*state += 0x9e3779b97f4a7c15ull);
    z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9ull;
    z = (z ^ (z >> 27)) * 0x94d049bb133111ebull;
    return z ^ (z >> 31);
}

static struct member_list first_masters(unsigned n)
{
    struct member_list l = {.last_id = n};
    for (unsigned i = 0; i < n; i++) {
        l.slots[i] = (struct member_seat){.id = i + 1, .role = MEMBER_VOTER};
        snprintf(l.slots[i].address, sizeof l.slots[i].address, "m%u:1", i + 1);
    }
    return l;
}

/* The most masters that a majority of the voters of `l` can have without touching `other`. */
static bool majorities_meet(const struct member_list *l, const struct member_list *next)
{
    unsigned both = 0, a = member_list_voters(l), b = member_list_voters(next);
    for (unsigned i = 0; i < MEMBER_SLOTS; i++)
        both += l->slots[i].role == MEMBER_VOTER && next->slots[i].role == MEMBER_VOTER &&
                l->slots[i].id == next->slots[i].id;
    unsigned all = a + b - both;
    return a / 2 + 1 + b / 2 + 1 > all; /* else two majorities fit beside each other */
}

static int random_step(struct member_list *l, uint64_t *random)
{
    char address[16];
    uint64_t id = next_random(random) % (l->last_id + 2), out;
    snprintf(address, sizeof address, "a%llu:1", (unsigned long long)(next_random(random) % 20));
    switch (next_random(random) % 5) {
    case 0:
        return member_list_add(l, address, &out, NULL);
    case 1:
        return member_list_promote(l, id, NULL);
    case 2:
        return member_list_remove(l, id, NULL);
    case 3:
        return member_list_move(l, id, address, NULL);
    default:
        return member_list_replace(l, id, &out, NULL);
    }
}

static void check_ids(const struct member_list *l, const struct member_list *next)
{
    for (unsigned i = 0; i < MEMBER_SLOTS; i++) {
        uint64_t id = next->slots[i].id;
        if (!id || id == l->slots[i].id) continue;
        assert_true(id > l->last_id); /* nobody ever had it */
        assert_int_equal(member_slot_of(id), i + 1);
        assert_int_equal(next->slots[i].role, MEMBER_LEARNER);
    }
}

static void majorities_before_and_after_a_step_have_a_master_in_common(void **state)
{
    (void)state;
    unsigned taken = 0;
    for (uint64_t seed = 1; seed <= 400; seed++) {
        uint64_t random = seed;
        struct member_list l = first_masters(1 + (unsigned)(seed % 5));
        for (unsigned n = 0; n < 200; n++) {
            struct member_list next = l;
            int rc = random_step(&next, &random);
            if (rc) continue;
            taken++;
            assert_true(member_list_is_step(&l, &next));
            assert_true(majorities_meet(&l, &next));
            check_ids(&l, &next);
            l = next;
        }
    }
    assert_true(taken > 10000);
}

static void two_steps_at_once_are_none(void **state)
{
    (void)state;
    struct member_list l = first_masters(3), next = l;
    assert_int_equal(member_list_remove(&next, 1, NULL), 0);
    assert_true(member_list_is_step(&l, &next));
    assert_int_equal(member_list_remove(&next, 2, NULL), 0);
    assert_false(member_list_is_step(&l, &next));
    next = l;
    next.slots[3] = (struct member_seat){.id = 4, .role = MEMBER_VOTER, .address = "d:1"};
    next.last_id = 4;
    assert_false(member_list_is_step(&l, &next)); /* it was no learner before */
}

static void what_was_done_is_said_when_it_is_repeated(void **state)
{
    (void)state;
    struct member_list l = first_masters(3);
    struct error err;
    uint64_t id, again;
    assert_int_equal(member_list_add(&l, "d:1", &id, &err), 0);
    assert_int_equal(id, 4);
    assert_int_equal(member_list_add(&l, "d:1", &again, &err), E_EXISTS);
    assert_int_equal(again, 4);
    assert_int_equal(member_list_promote(&l, 4, &err), 0);
    assert_int_equal(member_list_promote(&l, 4, &err), E_EXISTS);
    assert_int_equal(member_list_move(&l, 4, "e:1", &err), 0);
    assert_int_equal(member_list_move(&l, 4, "e:1", &err), E_EXISTS);
    assert_int_equal(member_list_move(&l, 4, "m1:1", &err), E_CONFLICT);
    assert_int_equal(member_list_replace(&l, 4, &id, &err), 0);
    assert_int_equal(id, 5);
    assert_int_equal(member_list_replace(&l, 4, &again, &err), E_EXISTS);
    assert_int_equal(again, 5);
    assert_int_equal(member_list_remove(&l, 5, &err), 0);
    assert_int_equal(member_list_remove(&l, 5, &err), E_EXISTS);
    assert_int_equal(member_list_remove(&l, 6, &err), E_NOTFOUND);
    assert_int_equal(member_list_add(&l, "nowhere", &id, &err), E_INVALID);
}

static void the_last_voter_stays_and_nine_masters_are_the_most(void **state)
{
    (void)state;
    struct member_list l = first_masters(1);
    uint64_t id;
    char address[16];
    assert_int_equal(member_list_remove(&l, 1, NULL), E_CONFLICT);
    assert_int_equal(member_list_replace(&l, 1, &id, NULL), E_CONFLICT);
    for (unsigned i = 2; i <= 9; i++) {
        snprintf(address, sizeof address, "b%u:1", i);
        assert_int_equal(member_list_add(&l, address, &id, NULL), 0);
        assert_int_equal(id, i);
    }
    assert_int_equal(member_list_add(&l, "c:1", &id, NULL), E_FULL);
    assert_int_equal(member_list_remove(&l, 4, NULL), 0);
    assert_int_equal(member_list_add(&l, "c:1", &id, NULL), 0);
    assert_int_equal(id, 13); /* the next one in the free slot */
}

static void a_list_survives_its_bytes_and_damage_is_noticed(void **state)
{
    (void)state;
    uint64_t random = 5;
    struct member_list l = first_masters(3), back;
    for (unsigned n = 0; n < 300; n++) {
        struct member_list next = l;
        if (random_step(&next, &random)) continue;
        next.time_ms = 1000 + n;
        next.index = n;
        l = next;
        struct buf buf_auto bytes = BUF_INIT, again = BUF_INIT;
        member_list_write(&l, &bytes);
        assert_true(bytes.len <= MEMBER_LIST_BYTES_MAX);
        assert_int_equal(member_list_read((struct str){bytes.data, bytes.len}, &back, NULL), 0);
        member_list_write(&back, &again);
        assert_int_equal(bytes.len, again.len);
        assert_memory_equal(bytes.data, again.data, bytes.len);
        for (size_t cut = 0; cut < bytes.len; cut++)
            assert_int_equal(member_list_read((struct str){bytes.data, cut}, &back, NULL),
                             E_INVALID);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(majorities_before_and_after_a_step_have_a_master_in_common),
        cmocka_unit_test(two_steps_at_once_are_none),
        cmocka_unit_test(what_was_done_is_said_when_it_is_repeated),
        cmocka_unit_test(the_last_voter_stays_and_nine_masters_are_the_most),
        cmocka_unit_test(a_list_survives_its_bytes_and_damage_is_noticed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
