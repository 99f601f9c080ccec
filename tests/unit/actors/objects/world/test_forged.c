/* Entries and keyframes that no leader writes, but that a backup or a peer may supply with valid checksums. */
#include "actors/follower.h"

static int fold_creation(struct world *w, uint64_t revision, struct str ns, struct str name)
{
    struct entry_writer writer;
    buf_auto struct buf entry = BUF_INIT;
    doc_auto struct doc *body = fixture_doc("{'metadata':{}}");
    const struct event e = {
        .type = EVENT_CREATED, .kind = kind_configmap, .ns = ns, .name = name, .body = body};
    entry_begin(&writer);
    entry_txn(&writer, &(struct txn){.user = STR("user")});
    entry_event(&writer, &e);
    entry_finish(&writer, 1000, revision, &entry);
    entry_free(&writer);
    return world_fold(w, w->index + 1, buf_str(&entry), NULL);
}

static int fold_skip(struct world *w, uint64_t next_revision)
{
    struct entry_writer writer;
    buf_auto struct buf entry = BUF_INIT;
    entry_begin(&writer);
    entry_finish(&writer, 1000, next_revision, &entry);
    entry_free(&writer);
    return world_fold(w, w->index + 1, buf_str(&entry), NULL);
}

static int restore(struct records *r, uint64_t revision)
{
    struct world *w = world_new("cluster");
    r->at = 0;
    int rc = world_restore(w, revision, 1, 1000, record_next, r, NULL, NULL);
    if (!rc) world_image_free(world_image_take(w));
    world_free(w);
    return rc;
}

static void a_creation_with_too_long_a_name_is_damage(void **state)
{
    (void)state;
    char name[ACTOR_NAME_MAX + 1];
    struct world *w = world_new("cluster");
    memset(name, 'a', sizeof name);
    assert_int_equal(fold_creation(w, 1, STR("a"), (struct str){name, ACTOR_NAME_MAX}), 0);
    assert_int_equal(fold_creation(w, 2, STR("a"), (struct str){name, sizeof name}), E_CORRUPT);
    world_free(w);
}

static void namespaces_that_differ_only_beyond_a_nul_have_an_order(void **state)
{
    (void)state;
    const struct str namespaces[] = {STR("a\0c"), STR(""), STR("a"), {0}, STR("a\0b")};
    struct world *w = world_new("cluster");
    size_t listed = 0;
    for (size_t i = 0; i < COUNT_OF(namespaces); i++)
        assert_int_equal(fold_creation(w, i + 1, namespaces[i], STR("same")), 0);
    for (struct actor *a = world_first(w, kind_configmap, NULL); a; a = world_next(a, NULL))
        listed++;
    assert_int_equal(listed, COUNT_OF(namespaces));
    world_free(w);
}

static void revisions_cannot_wrap_around(void **state)
{
    (void)state;
    struct world *w = world_new("cluster");
    assert_int_equal(fold_skip(w, UINT64_MAX), E_CORRUPT);
    assert_int_equal(fold_skip(w, INT64_MAX), 0);
    world_free(w);
}

static void a_keyframe_with_an_object_from_a_later_revision_is_damaged(void **state)
{
    (void)state;
    struct records r = {0};
    struct world *w = world_new("cluster");
    assert_int_equal(fold_creation(w, 1, STR("a"), STR("one")), 0);
    assert_int_equal(fold_creation(w, 2, STR("a"), STR("two")), 0);
    struct world_image *image = world_image_take(w);
    assert_int_equal(world_image_write(image, record_keep, &r, NULL), 0);
    assert_int_equal(restore(&r, 2), 0);
    assert_int_equal(restore(&r, 1), E_CORRUPT);
    world_image_free(image);
    world_free(w);
    buf_free(&r.bytes);
}

static void a_keyframe_with_too_long_a_name_is_damaged(void **state)
{
    (void)state;
    char name[ACTOR_NAME_MAX + 1];
    struct records r = {0};
    struct world *w = world_new("cluster");
    memset(name, 'a', sizeof name);
    assert_int_equal(fold_creation(w, 1, STR("a"), STR("one")), 0);
    struct world_image *image = world_image_take(w);
    struct ident *id = ident_new(kind_configmap, istr_of("a"), (struct str){name, sizeof name});
    object_unref(image->objects[0]);
    image->objects[0] = object_new(id, doc_empty(), NULL);
    object_seal(image->objects[0]);
    assert_int_equal(world_image_write(image, record_keep, &r, NULL), 0);
    assert_int_equal(restore(&r, 1), E_CORRUPT);
    world_image_free(image);
    world_free(w);
    buf_free(&r.bytes);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_creation_with_too_long_a_name_is_damage),
        cmocka_unit_test(namespaces_that_differ_only_beyond_a_nul_have_an_order),
        cmocka_unit_test(revisions_cannot_wrap_around),
        cmocka_unit_test(a_keyframe_with_an_object_from_a_later_revision_is_damaged),
        cmocka_unit_test(a_keyframe_with_too_long_a_name_is_damaged),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
