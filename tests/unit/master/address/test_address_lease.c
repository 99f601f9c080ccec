/* Tests the lease for the floating address (master/address/address_lease.h) on a simulated network. */
#include "master/address/address_lease.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

enum { MASTERS_MAX = 5, PACKETS_MAX = 4096, STEP_MS = 10, TICK_MS = 50, SETTLE_MS = 4 * LEASE_MS };

struct packet {
    unsigned from, to;
    struct lease_message message;
    uint64_t due_ms;
};

static struct {
    unsigned count, seed, loss_percent, delay_ms, packet_count;
    uint64_t now_ms;
    struct address_lease leases[MASTERS_MAX + 1];
    bool is_down[MASTERS_MAX + 1], declines[MASTERS_MAX + 1];
    bool is_cut[MASTERS_MAX + 1][MASTERS_MAX + 1];
    struct packet packets[PACKETS_MAX];
} net;

static unsigned below(unsigned limit)
{
    return (unsigned)rand_r(&net.seed) % limit;
}

/* Each master's clock has another origin. */
static uint64_t clock_of(unsigned slot)
{
    return net.now_ms + UINT64_C(100000) * slot;
}

static void net_send(struct address_lease *l, unsigned to, struct lease_message m)
{
    for (unsigned copies = 1 + (net.loss_percent && !below(10)); copies--;) {
        if (net.is_cut[l->self][to] || below(100) < net.loss_percent) continue;
        assert_true(net.packet_count < PACKETS_MAX);
        net.packets[net.packet_count++] =
            (struct packet){l->self, to, m, net.now_ms + below(net.delay_ms + 1)};
    }
}

static void master_start(unsigned slot)
{
    net.is_down[slot] = false;
    net.leases[slot] = (struct address_lease){.send = net_send,
                                              .self = slot,
                                              .voters = (1u << net.count) - 1,
                                              .promised_until_ms = clock_of(slot) + LEASE_MS};
}

static void net_start(unsigned count, unsigned seed)
{
    memset(&net, 0, sizeof net);
    net.count = count;
    net.seed = seed;
    for (unsigned slot = 1; slot <= count; slot++) master_start(slot);
}

/* Returns the holder's slot or 0, and fails if there are two. A master that is down counts until its lease ends. */
static unsigned holder(void)
{
    unsigned found = 0;
    for (unsigned slot = 1; slot <= net.count; slot++) {
        if (!address_lease_is_held(&net.leases[slot], clock_of(slot))) continue;
        assert_int_equal(found, 0);
        found = slot;
    }
    return found;
}

static unsigned pass(unsigned ms)
{
    for (uint64_t end_ms = net.now_ms + ms; net.now_ms < end_ms; holder()) {
        net.now_ms += STEP_MS;
        for (unsigned i = net.packet_count; i-- > 0;) {
            struct packet p = net.packets[i];
            if (p.due_ms > net.now_ms) continue;
            net.packets[i] = net.packets[--net.packet_count];
            if (!net.is_down[p.to])
                address_lease_receive(&net.leases[p.to], p.from, p.message, clock_of(p.to));
        }
        for (unsigned slot = 1; slot <= net.count && net.now_ms % TICK_MS == 0; slot++)
            if (!net.is_down[slot])
                address_lease_tick(&net.leases[slot], !net.declines[slot], clock_of(slot));
    }
    return holder();
}

static void a_lost_holder_is_replaced_when_its_lease_ends(void **state)
{
    (void)state;
    net_start(3, 1);
    unsigned first = pass(LEASE_MS + LEASE_RENEW_MS);
    assert_int_not_equal(first, 0);
    net.is_down[first] = true;
    unsigned second = pass(LEASE_MS + 2 * LEASE_RENEW_MS);
    assert_true(second && second != first);
    master_start(first);
    assert_int_equal(pass(SETTLE_MS), second);
    for (unsigned slot = 1; slot <= 3; slot++) net.is_down[slot] = slot != second;
    assert_int_equal(pass(LEASE_MS), 0);
}

static void a_released_lease_is_taken_without_waiting(void **state)
{
    (void)state;
    net_start(3, 1);
    unsigned first = pass(SETTLE_MS);
    net.declines[first] = true;
    unsigned second = pass(LEASE_RENEW_MS);
    assert_true(second && second != first);
}

static void disturb(void)
{
    unsigned slot = 1 + below(net.count), other = 1 + below(net.count), kind = below(6);
    if (kind == 0) net.is_down[slot] = true;
    if (kind == 1) master_start(slot);
    if (kind == 2) net.declines[slot] = !net.declines[slot];
    if (kind == 3 || kind == 4) net.is_cut[slot][other] = kind == 3 && !net.is_cut[slot][other];
    if (kind == 5) {
        net.loss_percent = below(40);
        net.delay_ms = below(3) ? below(300) : below(2 * LEASE_MS);
    }
}

static void there_are_never_two_holders_and_one_stays_after_the_faults(void **state)
{
    (void)state;
    for (unsigned seed = 1; seed <= 200; seed++) {
        net_start(1 + seed % MASTERS_MAX, seed);
        for (unsigned i = 0; i < 100; i++) {
            disturb();
            pass(below(800));
        }
        memset(net.is_cut, 0, sizeof net.is_cut);
        memset(net.declines, 0, sizeof net.declines);
        net.loss_percent = 0;
        net.delay_ms = 20;
        for (unsigned slot = 1; slot <= net.count; slot++)
            if (net.is_down[slot]) master_start(slot);
        unsigned last = pass(SETTLE_MS);
        assert_int_not_equal(last, 0);
        for (unsigned ms = 0; ms < SETTLE_MS; ms += STEP_MS) assert_int_equal(pass(STEP_MS), last);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lost_holder_is_replaced_when_its_lease_ends),
        cmocka_unit_test(a_released_lease_is_taken_without_waiting),
        cmocka_unit_test(there_are_never_two_holders_and_one_stays_after_the_faults),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
