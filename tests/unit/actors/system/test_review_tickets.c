/* The reviews that the API starts: the state that they carry, their limits and their deadline. */
#include "actors/system/bare_system.h"
#include "proto/schema/kind_holds.h"

struct waiting {
    struct review_ticket ticket;
    int http;
};

static void review_ended(struct review_ticket *t, struct review *answer)
{
    assert_int_equal(t->number, 0);
    container_of(t, struct waiting, ticket)->http = answer->result.http;
    review_free(answer);
}

static struct review *creation_of(const struct kind *kind, const char *ns, const char *name)
{
    const struct review r = {.phase = REVIEW_MUTATE,
                             .operation = RULE_CREATE,
                             .kind = kind_retain(kind),
                             .ns = ns ? istr_of(ns) : NULL,
                             .name = mem_strdup(name),
                             .document = fixture_doc("{'metadata':{}}")};
    return mem_copy(&r, sizeof r);
}

static bool start(struct fixture *s, struct review *r, struct waiting *w)
{
    *w = (struct waiting){.ticket.done = review_ended};
    bool has_started = system_review(s->system, r, &w->ticket);
    if (!has_started) review_ended(&w->ticket, r);
    system_check(s->system);
    return has_started;
}

static void a_review_needs_a_reviewer_and_a_rule_of_its_phase(void **state)
{
    (void)state;
    struct waiting w;
    BARE(alone);
    REVIEWED(s, a);
    register_webhook(alone, "mutating", "['*']", "['*']");
    register_webhook(s, "validating", "['*']", "['*']");
    assert_false(start(alone, creation_of(kind_pod, "default", "p"), &w));
    assert_int_equal(reply_to(alone, new_map("m")).http, 201);
    assert_false(start(s, creation_of(kind_pod, "default", "p"), &w));
    assert_int_equal(w.http, 0);
}

static void a_review_carries_its_state_and_outlives_the_leadership_until_its_deadline(void **state)
{
    (void)state;
    struct asked a = {.reviewer.review = ask};
    struct fixture *s =
        bare_open((struct system_options){.reviewer = &a.reviewer, .review_ms = 70});
    struct waiting first, second;
    register_webhook(s, "mutating", "['cups','pods']", "['*']");
    fixture_create(s, kind_crd,
                   "{'metadata':{'name':'cups.example.com'},'spec':{'group':'example.com','scope':"
                   "'Namespaced','names':{'plural':'cups','kind':'Cup'},'versions':[{'name':'v1',"
                   "'served':true,'storage':true}]}}");
    assert_true(
        start(s, creation_of(kind_by_key(STR("cups.example.com")), "default", "c"), &first));
    assert_int_equal(a.held[0]->timeout_ms, 70);
    assert_true(a.held[0]->has_legacy_behavior);
    assert_ptr_equal(a.held[0]->space, fixture_get(s, kind_namespace, "default"));
    assert_ptr_equal(a.held[0]->definition, fixture_get(s, kind_crd, "cups.example.com"));
    assert_int_equal(a.held[0]->configuration_count, 1);
    system_lead(s->system, false);
    fixture_advance(s, 10);
    assert_true(start(s, creation_of(kind_pod, "default", "p"), &second));
    system_turn(s->system, s->now_ms + 59);
    assert_int_equal(first.http, 0);
    system_turn(s->system, s->now_ms + 60);
    assert_int_equal(first.http, 504);
    assert_int_equal(second.http, 0);
    allow(s, &a);
    review_free(take(&a));
    fixture_close(s);
    assert_int_equal(second.http, 504);
}

/* The namespace does not exist, so the plugins reject whatever they see. */
static void plugins_run_before_the_mutation_of_an_object_that_will_be_stored(void **state)
{
    (void)state;
    static const struct {
        const char *subresource;
        enum review_phase phase;
        int name_length;
        bool runs;
    } cases[] = {{NULL, REVIEW_MUTATE, ACTOR_NAME_MAX, true},
                 {NULL, REVIEW_MUTATE, ACTOR_NAME_MAX + 1, false},
                 {"resize", REVIEW_MUTATE, 1, true},
                 {"binding", REVIEW_MUTATE, 1, false},
                 {NULL, REVIEW_VALIDATE, 1, false}};
    REVIEWED(s, a);
    struct waiting w;
    register_webhook(s, "mutating", "['*/*']", "['*']");
    register_webhook(s, "validating", "['*/*']", "['*']");
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        for (int generates = 0; generates < 2; generates++) {
            mem_auto char *name = mem_printf("%0*d", cases[i].name_length, 0),
                          *body = mem_printf("{'metadata':{'generateName':'%s'}}",
                                             generates ? name : "");
            struct review *r = creation_of(kind_pod, "missing", generates ? "" : name);
            doc_unref(r->document);
            r->document = fixture_doc(body);
            r->phase = cases[i].phase;
            if (cases[i].subresource) r->subresource = istr_of(cases[i].subresource);
            assert_int_equal(start(s, r, &w), !cases[i].runs);
            assert_int_equal(w.http, cases[i].runs ? 404 : 0);
            refuse_all(s, &a);
        }
    }
    assert_true(start(s, creation_of(kind_namespace, NULL, "n"), &w));
    assert_json(a.held[0]->document, "{'metadata':{'labels':{'kubernetes.io/metadata.name':'n'}}}");
    assert_null(world_actor(s->world, kind_namespace, NULL, STR("n")));
    allow(s, &a);
}

static void one_kind_gets_three_quarters_of_each_limit(void **state)
{
    (void)state;
    /* Four parts in its two objects and the rest in its document make each review count as 1 MiB. */
    doc_auto struct doc *part = body_of_size(200 << 10, 'x'), *rest = body_of_size(224 << 10, 'x');
    for (int by_bytes = 0; by_bytes < 2; by_bytes++) {
        REVIEWED(s, a, .reviews_max = by_bytes ? 0 : 4);
        struct object *o =
            object_new(ident_new(kind_node, NULL, STR("n")), doc_ref(part), doc_ref(part));
        struct waiting w[130];
        unsigned most = by_bytes ? 128 : 4, own = most / 4 * 3;
        register_webhook(s, "validating", "['*']", "['*']");
        for (unsigned i = 0; i < most + 2; i++) {
            struct review *r = creation_of(i <= own ? kind_node : kind_namespace, NULL, "n");
            r->phase = REVIEW_VALIDATE;
            r->old = object_ref(o);
            r->next = object_ref(o);
            doc_unref(r->document);
            r->document = doc_ref(rest);
            bool fits = i != own && i <= most;
            assert_int_equal(start(s, r, &w[i]), fits);
            assert_int_equal(w[i].http, fits ? 0 : 429);
        }
        refuse_all(s, &a);
        object_unref(o);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_review_needs_a_reviewer_and_a_rule_of_its_phase),
        cmocka_unit_test(a_review_carries_its_state_and_outlives_the_leadership_until_its_deadline),
        cmocka_unit_test(plugins_run_before_the_mutation_of_an_object_that_will_be_stored),
        cmocka_unit_test(one_kind_gets_three_quarters_of_each_limit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
