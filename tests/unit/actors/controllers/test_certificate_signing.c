/* Approved requests get their certificate, and old ones are deleted. */
#include "actors/fixture.h"

#include "actors/admission/issuers/certificates.h"

static bool has_signer(const struct certificate_issuer *i, struct str signer)
{
    (void)i;
    return str_starts(signer, "ours/");
}

static int issue(const struct certificate_issuer *i, struct world *w, const struct object *request,
                 struct buf *pem, struct error *err)
{
    (void)i, (void)w;
    if (mp_is(doc_path(request->body, "spec.signerName"), "ours/never"))
        return error_set(err, E_INVALID, "not you");
    buf_puts(pem, "PEM");
    return 0;
}

static const struct certificate_issuer issuer = {.has_signer = has_signer, .issue = issue};

static int setup(void **state)
{
    *state = fixture_open_as(NULL, &(struct system_options){.certificate_issuer = &issuer});
    return 0;
}

static int teardown(void **state)
{
    fixture_close(*state);
    return 0;
}

static void ask(struct fixture *s, const char *name, const char *signer)
{
    mem_auto char *text =
        mem_printf("{'metadata':{'name':'%s'},'spec':{'signerName':'%s'}}", name, signer);
    fixture_create(s, kind_csr, text);
}

/* The fixture's clock begins at 2023-11-14T22:13:20Z. */
#define DECIDED(type)                                                                              \
    "{'conditions':[{'type':'" type "','status':'True','lastUpdateTime':'2023-11-14T22:13:20Z'}]}"

static struct mp status_of(struct fixture *s, const char *name, const char *path)
{
    return status_path(fixture_get(s, kind_csr, name)->status, path);
}

static void only_approved_requests_for_its_signers_are_signed(void **state)
{
    struct fixture *s = *state;
    ask(s, "good", "ours/any");
    ask(s, "waiting", "ours/any");
    ask(s, "denied", "ours/any");
    ask(s, "foreign", "theirs/any");
    ask(s, "wrong", "ours/never");
    fixture_set_status(s, kind_csr, "good", DECIDED("Approved"));
    fixture_set_status(s, kind_csr, "denied", DECIDED("Denied"));
    fixture_set_status(s, kind_csr, "foreign", DECIDED("Approved"));
    fixture_set_status(s, kind_csr, "wrong", DECIDED("Approved"));
    fixture_advance(s, 500);
    assert_true(mp_is(status_of(s, "good", "certificate"), "UEVN"));
    assert_int_equal(status_of(s, "waiting", "certificate").type, MP_END);
    assert_int_equal(status_of(s, "denied", "certificate").type, MP_END);
    assert_int_equal(status_of(s, "foreign", "certificate").type, MP_END);
    assert_int_equal(status_of(s, "wrong", "certificate").type, MP_END);
    struct mp failed = mp_at(status_of(s, "wrong", "conditions"), 1);
    assert_true(mp_is(mp_get(failed, "type"), "Failed"));
    assert_true(mp_is(mp_get(failed, "message"), "not you"));
}

/* Lets time pass in one step, and then the controllers act. */
static void pass_hours(struct fixture *s, unsigned hours)
{
    s->now_ms += hours * 3600000ull;
    s->wall_ms += hours * 3600000;
    fixture_advance(s, 500);
}

static void old_requests_are_deleted(void **state)
{
    struct fixture *s = *state;
    ask(s, "good", "ours/any");
    ask(s, "waiting", "ours/any");
    ask(s, "foreign", "theirs/any");
    fixture_set_status(s, kind_csr, "good", DECIDED("Approved"));
    fixture_set_status(s, kind_csr, "foreign", DECIDED("Approved"));
    fixture_advance(s, 500);
    assert_true(fixture_has(s, kind_csr, "good"));
    pass_hours(s, 2);
    assert_false(fixture_has(s, kind_csr, "good"));
    assert_true(fixture_has(s, kind_csr, "waiting"));
    pass_hours(s, 23);
    assert_false(fixture_has(s, kind_csr, "waiting"));
    assert_true(fixture_has(s, kind_csr, "foreign")); /* its signer may still come */
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_approved_requests_for_its_signers_are_signed),
        TEST(old_requests_are_deleted),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
