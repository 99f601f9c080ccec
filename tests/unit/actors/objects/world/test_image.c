/* An image that is taken in pieces shows the moment at which it was begun, whatever changes meanwhile. */
#include "actors/follower.h"

enum { RUNS = 60, NAMES = 40 };

static unsigned pick(struct fixture *s, unsigned below)
{
    return (unsigned)(fixture_random64(s) % below);
}

static void make_crd_kind(struct fixture *s)
{
    fixture_create(
        s, kind_crd,
        "{'metadata':{'name':'crons.example.com'},'spec':{'group':'example.com',"
        "'names':{'plural':'crons','singular':'cron','kind':'Cron'},'scope':'Namespaced',"
        "'versions':[{'name':'v1','served':true,'storage':true,'schema':{'openAPIV3Schema':"
        "{'type':'object','x-kubernetes-preserve-unknown-fields':true}}}]}}");
    fixture_advance(s, 100);
}

/* Creates, changes or deletes one of a few objects. */
static void write_something(struct fixture *s)
{
    const struct kind *custom = kind_by_key(STR("crons.example.com"));
    const struct kind *kind = pick(s, 2) ? kind_configmap : pick(s, 2) ? custom : kind_pod;
    mem_auto char *name = mem_printf("o%u", pick(s, NAMES));
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'%s','labels':{'l':'a'}},'spec':{}}", name);
    if (!fixture_has(s, kind, name))
        fixture_try_create(s, kind, text);
    else if (pick(s, 3))
        fixture_edit(s, kind, name, "metadata.labels.l", pick(s, 2) ? "'a'" : "'b'");
    else
        fixture_delete(s, kind, name);
}

static void check(struct world_image *image)
{
    struct error err = {0};
    struct records r = {0};
    struct world *w = world_new(image->cluster);
    assert_int_equal(world_image_write(image, record_keep, &r, &err), 0);
    if (world_restore(w, image->revision, image->index, image->time_ms, record_next, &r,
                      &image->digest, &err))
        fail_msg("%s", err.text);
    world_free(w);
    buf_free(&r.bytes);
}

static void it_shows_one_moment(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    make_crd_kind(s);
    unsigned kept = 0;
    for (unsigned run = 0; run < RUNS; run++) {
        for (unsigned i = 0; i < NAMES / 2; i++) write_something(s);
        struct world_image *image = world_image_begin(s->world);
        while (!world_image_step(image, 1 + pick(s, 10)))
            for (unsigned i = pick(s, 6); i; i--) write_something(s);
        assert_false(image->lost);
        kept += image->kept < image->count;
        check(image);
        while (!world_image_free_some(image, 7)) write_something(s);
    }
    assert_in_range(kept, RUNS / 2, RUNS);
    fixture_close(s);
}

static void a_restored_world_loses_it(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(&fixture_times);
    for (unsigned i = 0; i < NAMES; i++) {
        mem_auto char *text = mem_printf("{'metadata':{'name':'o%u'}}", i);
        fixture_create(s, kind_configmap, text);
    }
    struct error err = {0};
    struct records r = {0};
    struct world_image *whole = world_image_take(s->world);
    assert_int_equal(world_image_write(whole, record_keep, &r, &err), 0);
    struct world_image *part = world_image_begin(s->world);
    assert_false(world_image_step(part, NAMES / 2));
    assert_int_equal(world_restore(s->world, whole->revision, whole->index, whole->time_ms,
                                   record_next, &r, &whole->digest, &err),
                     0);
    assert_true(world_image_step(part, 1));
    assert_true(part->lost);
    world_image_free(part);
    world_image_free(whole);
    buf_free(&r.bytes);
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_shows_one_moment),
        cmocka_unit_test(a_restored_world_loses_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
