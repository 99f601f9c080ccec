/* Packing and unpacking the kept changes of a base keyframe. */
#include "base/mem.h"
#include "proto/log/kept_deltas.h"
#include "proto/object/object_fields.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

enum { OBJECTS = 12, PADDING = 2000, DAY_MS = 24 * 3600 * 1000 };

struct history {
    unsigned seed;
    uint64_t revision;
    int64_t time_ms;
    struct object *objects[OBJECTS];
    struct kept_deltas packing, unpacking;
    size_t whole_bytes, packed_bytes;
};

static unsigned below(struct history *h, unsigned n)
{
    return (unsigned)rand_r(&h->seed) % n;
}

/* Objects of one family have the same labels and the same random padding. */
static struct object *version_new(struct history *h, const char *name, unsigned family)
{
    char padding[PADDING + 1] = {0};
    unsigned seed = family;
    for (size_t i = 0; i < PADDING; i++) padding[i] = (char)('a' + rand_r(&seed) % 26);
    struct object *o = object_new(
        ident_new(kind_configmap, istr_of("shop"), str_of(name)),
        RECORD_DOC(FIELD_MAP("metadata", FIELD_MAP("labels", FIELD_UINT("family", family))),
                   FIELD_TEXT("padding", padding), FIELD_UINT("value", below(h, 1000))),
        NULL);
    o->revision = h->revision;
    return o;
}

/* Appends the packed record of a change, which must unpack to the whole one. */
static void change(struct history *h, const char *name, struct object *before, struct object *after,
                   struct buf *packed)
{
    buf_auto struct buf entry = BUF_INIT, whole = BUF_INIT, scratch = BUF_INIT;
    const struct event e = {
        .type = EVENT_REMOVED, .kind = kind_configmap, .ns = STR("shop"), .name = str_of(name)};
    kept_entry_write(++h->revision, h->time_ms, &(struct txn){.user = STR("carol")}, &e, &entry);
    struct kept_change c = {
        .revision = h->revision, .time_ms = h->time_ms, .entry = buf_str(&entry)};
    kept_change_write(&c, before, after, &whole);
    assert_true(kept_change_open(buf_str(&whole), &c));
    buf_clear(packed);
    kept_deltas_pack(&h->packing, &c, NULL, packed);
    struct str record = buf_str(packed);
    assert_int_equal(kept_deltas_unpack(&h->unpacking, &record, &scratch, NULL), 0);
    assert_true(str_eq(record, buf_str(&whole)));
    assert_int_equal(h->unpacking.bytes, h->packing.bytes);
    h->whole_bytes += whole.len;
    h->packed_bytes += packed->len;
}

static void change_any(struct history *h, struct buf *packed)
{
    unsigned i = below(h, OBJECTS);
    mem_auto char *name = mem_printf("object-%u", i);
    struct object *before = h->objects[i];
    /* Changes that are not kept come between those that are. */
    if (before && !below(h, 4)) {
        object_unref(before);
        before = version_new(h, name, i % 3);
    }
    h->objects[i] = before && !below(h, 5) ? NULL : version_new(h, name, i % 3);
    change(h, name, before, h->objects[i], packed);
    object_unref(before);
}

static void history_free(struct history *h)
{
    for (unsigned i = 0; i < OBJECTS; i++) object_unref(h->objects[i]);
    kept_deltas_free(&h->packing);
    kept_deltas_free(&h->unpacking);
}

static void any_history_unpacks_to_what_was_packed(void **state)
{
    buf_auto struct buf packed = BUF_INIT;
    (void)state;
    for (unsigned seed = 1; seed <= 20; seed++) {
        struct history h = {.seed = seed};
        for (int i = 0; i < 200; i++) {
            h.time_ms += below(&h, 50) ? 1000 : 5 * DAY_MS;
            if (below(&h, 20))
                change_any(&h, &packed);
            else
                change(&h, "erasure", NULL, NULL, &packed);
        }
        assert_true(h.packed_bytes < h.whole_bytes / 10);
        history_free(&h);
    }
}

static void deleted_and_old_objects_are_forgotten(void **state)
{
    buf_auto struct buf packed = BUF_INIT;
    struct history h = {.seed = 1};
    (void)state;
    for (unsigned i = 0; i < 200; i++) {
        mem_auto char *name = mem_printf("object-%u", i);
        struct object *o = version_new(&h, name, 1);
        change(&h, name, NULL, o, &packed);
        if (i < 100)
            change(&h, name, o, NULL, &packed);
        else
            h.time_ms += DAY_MS;
        object_unref(o);
        assert_true(h.unpacking.bytes < 12 * PADDING);
    }
    assert_true(h.packed_bytes < h.whole_bytes / 8);
    history_free(&h);
}

static void a_record_without_its_base_is_damaged(void **state)
{
    buf_auto struct buf packed = BUF_INIT, scratch = BUF_INIT;
    struct history h = {.seed = 1};
    struct kept_deltas fresh = {0};
    (void)state;
    for (int i = 0; i < 2; i++) change_any(&h, &packed);
    struct str record = buf_str(&packed);
    assert_int_equal(kept_deltas_unpack(&fresh, &record, &scratch, NULL), E_CORRUPT);
    kept_deltas_free(&fresh);
    history_free(&h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_history_unpacks_to_what_was_packed),
        cmocka_unit_test(deleted_and_old_objects_are_forgotten),
        cmocka_unit_test(a_record_without_its_base_is_damaged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
