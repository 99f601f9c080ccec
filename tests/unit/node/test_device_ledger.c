/* The ledger never gives a device to two containers that run together, whatever becomes of its checkpoint. */
#include "pod_fixture.h"

#include "base/mem.h"
#include "node/devices/ledger.h"

#define GPU "example.com/gpu"
enum { DEVICES = 8, PODS = 6 };

/* Offers a device for each letter. A capital stands for the unhealthy device of the small letter. */
static void offer(struct ledger *l, const char *letters)
{
    Devices__Device devices[DEVICES], *pointers[DEVICES];
    Devices__DeviceList list = {.devices = pointers, .n_devices = strlen(letters)};
    char ids[DEVICES][2] = {{0}};
    for (size_t i = 0; i < list.n_devices; i++) {
        ids[i][0] = (char)(letters[i] | 0x20);
        devices[i] =
            (Devices__Device){.id = ids[i], .health = (char *)(letters[i] & 0x20 ? "Healthy" : "")};
        pointers[i] = &devices[i];
    }
    ledger_set_offer(l, GPU, &list);
}

static void expect_amounts(const struct ledger *l, const char *capacity, const char *allocatable)
{
    buf_auto struct buf out = BUF_INIT;
    ledger_put_amounts(l, &out);
    assert_true(mp_is(mp_get(mp_get(mp_read_buf(&out), "capacity"), GPU), capacity));
    assert_true(mp_is(mp_get(mp_get(mp_read_buf(&out), "allocatable"), GPU), allocatable));
}

static void only_healthy_devices_of_a_connected_plugin_are_allocatable(void **state)
{
    (void)state;
    struct ledger l = {0};
    offer(&l, "cabdDa\xff");
    expect_amounts(&l, "4", "3");
    assert_string_equal(ledger_describe(&l, GPU, "a").health, "Healthy");
    assert_string_equal(ledger_describe(&l, GPU, "vanished").health, "Unhealthy");
    ledger_disconnect(&l, GPU);
    expect_amounts(&l, "4", "0");
    assert_string_equal(ledger_describe(&l, GPU, "a").health, "Unknown");
    ledger_free(&l);
}

static const struct device_need one = {.container = "main", .resource = GPU, .count = 1};

static void put_small_checkpoint(struct buf *out)
{
    struct ledger l = {0};
    offer(&l, "ab");
    assert_int_equal(ledger_reserve(&l, "pod", &one, &(struct device_ids){0}, NULL), 0);
    ledger_settle(&l, "pod", true);
    buf_puts(&ledger_grant(&l, "pod", &one)->response, "response");
    ledger_set_unmanaged(&l, STR("example.com/key"), true);
    ledger_put_checkpoint(&l, "boot", out);
    ledger_free(&l);
}

static void any_damage_to_a_checkpoint_is_noticed(void **state)
{
    (void)state;
    struct ledger l = {0};
    buf_auto struct buf bytes = BUF_INIT;
    put_small_checkpoint(&bytes);
    for (size_t i = 0; i < bytes.len; i++) {
        assert_int_equal(ledger_read_checkpoint(&l, "boot", (struct str){bytes.data, i}, NULL),
                         E_CORRUPT);
        bytes.data[i] ^= 1;
        assert_int_equal(ledger_read_checkpoint(&l, "boot", buf_str(&bytes), NULL), E_CORRUPT);
        bytes.data[i] ^= 1;
    }
    assert_int_equal(ledger_read_checkpoint(&l, "boot", buf_str(&bytes), NULL), 0);
    assert_string_equal(ledger_grant(&l, "pod", &one)->response.data, "response");
    assert_int_equal(l.unmanaged.count, 1);
    ledger_free(&l);
}

static void after_a_reboot_a_pod_keeps_its_devices_unless_they_are_broken(void **state)
{
    (void)state;
    struct ledger l = {0};
    buf_auto struct buf bytes = BUF_INIT;
    put_small_checkpoint(&bytes);
    assert_int_equal(ledger_read_checkpoint(&l, "next boot", buf_str(&bytes), NULL), 0);
    assert_int_equal(ledger_review(&l, "pod", NULL), E_BUSY);
    offer(&l, "ab");
    assert_int_equal(ledger_review(&l, "pod", NULL), 0);
    assert_int_equal(ledger_grant(&l, "pod", &one)->response.len, 0);
    offer(&l, "Ab");
    assert_int_equal(ledger_review(&l, "pod", NULL), 0);
    assert_null(ledger_grants(&l, "pod"));
    ledger_free(&l);
}

/* --- random histories; sets of devices are bit masks --- */

struct model {
    struct ledger ledger;
    unsigned seed, healthy;
    unsigned used[PODS]; /* The devices of each running pod. */
    struct buf annotations[PODS], checkpoint;
};
static const char *const uids[PODS] = {"0", "1", "2", "3", "4", "5"};

static unsigned draw(struct model *m, unsigned below)
{
    return (unsigned)rand_r(&m->seed) % below;
}

static unsigned mask_of(const struct device_grant *g)
{
    unsigned mask = 0;
    for (size_t i = 0; i < g->ids.count; i++) mask |= 1u << (g->ids.items[i][0] - 'a');
    return mask;
}

static unsigned held_by(const struct model *m, unsigned pod)
{
    unsigned mask = 0;
    for (const struct device_grant *g = ledger_grants(&m->ledger, uids[pod]); g; g = g->next)
        mask |= mask_of(g);
    return mask;
}

static void model_offer(struct model *m)
{
    char letters[DEVICES + 1] = "";
    m->healthy = 0;
    for (unsigned i = 0; i < DEVICES; i++) {
        m->healthy |= draw(m, 8) ? 1u << i : 0;
        letters[i] = (char)((m->healthy >> i & 1 ? 'a' : 'A') + i);
    }
    offer(&m->ledger, letters);
}

/* Writes a random spec, and returns its request as the scheduler counts it. */
static unsigned model_spec(struct model *m, struct buf *text)
{
    unsigned inits = draw(m, 4), all = inits + 1 + draw(m, 2), lasting = 0, peak = 0;
    buf_puts(text, "{'initContainers':[{}");
    for (unsigned i = 0; i < all; i++) {
        unsigned count = draw(m, 3);
        bool sidecar = i < inits && draw(m, 2);
        buf_printf(text,
                   "%s{'name':'c%u','restartPolicy':'%s','resources':{'limits':{'cpu':'1','" GPU
                   "':'%u'}}}",
                   i == inits ? "],'containers':[" : ",", i, sidecar ? "Always" : "", count);
        if (lasting + count > peak) peak = lasting + count;
        if (sidecar || i >= inits) lasting += count;
    }
    buf_puts(text, "]}");
    return peak;
}

/* A pod gets devices exactly if the scheduler would say that it fits, and takes no more than that counts. */
static void model_start(struct model *m, unsigned pod)
{
    struct arena *arena = arena_new();
    buf_auto struct buf spec = BUF_INIT;
    mem_auto struct device_need *needs = NULL;
    device_ids_auto struct device_ids preferred = {0};
    unsigned request = model_spec(m, &spec), unused = m->healthy, lasting = 0;
    size_t count = device_needs_of(&(struct device_pod){.spec = json_of(arena, spec.data)}, &needs);
    int rc = 0;
    arena_free(arena);
    for (unsigned i = 0; i < PODS; i++) unused &= ~held_by(m, i);
    for (unsigned i = draw(m, 5); i; i--)
        device_ids_add(&preferred, (struct str){&"abcdefghz"[draw(m, 9)], 1});
    for (size_t i = 0; rc == 0 && i < count; i++)
        rc = ledger_reserve(&m->ledger, uids[pod], &needs[i], &preferred, NULL);
    ledger_settle(&m->ledger, uids[pod], rc == 0);
    m->used[pod] = held_by(m, pod);
    assert_int_equal(rc == 0, (int)request <= __builtin_popcount(unused));
    assert_int_equal(__builtin_popcount(m->used[pod]), rc ? 0 : request);
    assert_int_equal(m->used[pod] & ~unused, 0);
    for (size_t i = 0; rc == 0 && i < count; i++) {
        unsigned mask = mask_of(ledger_grant(&m->ledger, uids[pod], &needs[i]));
        assert_int_equal(__builtin_popcount(mask & ~lasting), needs[i].count);
        if (!needs[i].transient) lasting |= mask;
    }
    buf_clear(&m->annotations[pod]);
    ledger_put_annotation(&m->ledger, uids[pod], &m->annotations[pod]);
}

/* The checkpoint is current, outdated or lost. */
static void model_restart(struct model *m)
{
    if (draw(m, 2)) {
        buf_clear(&m->checkpoint);
        ledger_put_checkpoint(&m->ledger, "boot", &m->checkpoint);
    }
    ledger_free(&m->ledger);
    if (draw(m, 3)) ledger_read_checkpoint(&m->ledger, "boot", buf_str(&m->checkpoint), NULL);
    for (unsigned i = 0; i < PODS; i++)
        for (unsigned containers = 1 + draw(m, 2); m->used[i] && containers; containers--)
            assert_int_equal(ledger_read_annotation(&m->ledger, buf_str(&m->annotations[i]), NULL),
                             0);
    model_offer(m);
}

static void no_device_is_held_twice(void **state)
{
    (void)state;
    const char *text = getenv("SEED");
    struct model m = {.seed = text ? (unsigned)atoi(text) : 1};
    print_message("seed %u\n", m.seed);
    model_offer(&m);
    for (unsigned step = 0; step < 5000; step++) {
        unsigned pod = draw(&m, PODS), action = draw(&m, 8), seen = 0;
        if (action == 0) model_offer(&m);
        if (action == 1) model_restart(&m);
        if (action >= 2) ledger_release(&m.ledger, uids[pod]), m.used[pod] = 0;
        if (action >= 4) model_start(&m, pod);
        for (unsigned i = 0; i < PODS; i++) {
            assert_int_equal(held_by(&m, i) & m.used[i], m.used[i]);
            assert_int_equal(held_by(&m, i) & seen, 0);
            seen |= held_by(&m, i);
        }
    }
    ledger_free(&m.ledger);
    buf_free(&m.checkpoint);
    for (unsigned i = 0; i < PODS; i++) buf_free(&m.annotations[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_healthy_devices_of_a_connected_plugin_are_allocatable),
        cmocka_unit_test(any_damage_to_a_checkpoint_is_noticed),
        cmocka_unit_test(after_a_reboot_a_pod_keeps_its_devices_unless_they_are_broken),
        cmocka_unit_test(no_device_is_held_twice),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
