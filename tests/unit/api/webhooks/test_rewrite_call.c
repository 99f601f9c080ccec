/* Which Secrets a StorageVersionMigration rewrites. */
#include "actors/fixture.h"
#include "actors/system/api_call.h"
#include "api/encoding/seal.h"
#include "api/webhooks/webhooks_internal.h"

static const struct seal_keys old_key = {.count = 1, .keys = {{1}}};
static const struct seal_keys new_key = {.count = 1, .keys = {{2}}};
static const struct seal_keys both_keys = {.count = 2, .keys = {{2}, {1}}};

static struct object *secret_new(const char *name, const struct seal_keys *keys)
{
    struct doc *body = fixture_doc("{'metadata':{},'data':{'password':'c2VzYW1l'}}");
    return object_new(ident_new(kind_secret, istr_of("default"), str_of(name)),
                      seal_encrypt(keys, body, NULL), NULL);
}

static void note_done(struct api_call *c)
{
    c->status = 200;
}

static struct api_call *rewrite(const struct seal_keys *keys)
{
    struct webhooks w = {.options.seal_key = keys};
    struct api_call *c = mem_new(struct api_call);
    c->rewrite.objects = mem_alloc(3 * sizeof(struct object *));
    c->rewrite.objects[c->rewrite.count++] = secret_new("old", &old_key);
    c->rewrite.objects[c->rewrite.count++] = secret_new("current", &new_key);
    c->rewrite.objects[c->rewrite.count++] = secret_new("clear", NULL);
    webhooks_rewrite(&w, c, note_done);
    assert_int_equal(c->status, 200);
    return c;
}

static void secrets_without_the_current_key_get_it(void **state)
{
    (void)state;
    struct api_call *c = rewrite(&both_keys);
    assert_int_equal(c->err.code, 0);
    assert_int_equal(c->rewrite.count, 2);
    for (size_t i = 0; i < 2; i++) {
        struct object *o = c->rewrite.objects[i], *clear = seal_decrypt(&new_key, o, NULL);
        assert_string_equal(o->id->name, i ? "clear" : "old");
        assert_int_equal(doc_path(o->body, "data").type, MP_END);
        assert_true(mp_is(doc_path(clear->body, "data.password"), "c2VzYW1l"));
        object_unref(clear);
    }
    api_call_end(c);
}

static void an_unreadable_secret_is_an_error(void **state)
{
    (void)state;
    struct api_call *c = rewrite(&new_key);
    assert_non_null(strstr(c->err.text, "default/old cannot be decrypted"));
    api_call_end(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(secrets_without_the_current_key_get_it),
        cmocka_unit_test(an_unreadable_secret_is_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
