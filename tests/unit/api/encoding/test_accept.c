#include "api/encoding/accept.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define KUBECTL                                                                                    \
    "application/json;as=Table;v=v1;g=meta.k8s.io,application/json;as=Table;v=v1beta1;g=meta."     \
    "k8s.io,application/json"

static bool form_of(const char *accept, const char *include, struct form *out)
{
    return accept_form(str_of(accept), str_of(include), ACCEPT_EXACT, out);
}

static void kubectl_gets_tables(void **state)
{
    (void)state;
    struct form f;
    assert_true(form_of(KUBECTL, NULL, &f));
    assert_int_equal(f.kind, FORM_TABLE);
    assert_false(f.beta);
    assert_int_equal(f.include, INCLUDE_METADATA);
    assert_true(form_of("application/json; as=Table; v=v1beta1; g=meta.k8s.io", "Object", &f));
    assert_true(f.beta);
    assert_int_equal(f.include, INCLUDE_OBJECT);
}

static void protobuf_first_falls_back_to_json(void **state)
{
    (void)state;
    struct form f;
    assert_true(form_of("application/vnd.kubernetes.protobuf,application/json", NULL, &f));
    assert_int_equal(f.kind, FORM_OBJECT);
    assert_false(f.protobuf);
    assert_true(form_of(NULL, NULL, &f));
    assert_true(form_of("", NULL, &f));
    assert_true(form_of("*/*", NULL, &f));
    assert_true(form_of("text/html, application/*;q=0.5", NULL, &f));
}

static void protobuf_is_only_for_clients_that_accept_nothing_else(void **state)
{
    (void)state;
    struct form f;
    const char *partial = "application/vnd.kubernetes.protobuf;as=PartialObjectMetadata;v=v1;"
                          "g=meta.k8s.io, application/vnd.kubernetes.protobuf";
    assert_true(form_of("application/vnd.kubernetes.protobuf", NULL, &f));
    assert_true(f.protobuf);
    assert_true(form_of(partial, NULL, &f));
    assert_int_equal(f.kind, FORM_PARTIAL);
    assert_true(accept_form(STR("application/vnd.kubernetes.protobuf;stream=watch"),
                            (struct str){0}, ACCEPT_STREAM, &f));
    assert_true(f.protobuf);
    assert_true(accept_plain(STR("application/vnd.kubernetes.protobuf")));
}

static void a_list_of_metadata_is_protobuf_only_if_it_can_become_json(void **state)
{
    (void)state;
#define METADATA ";as=PartialObjectMetadataList;v=v1;g=meta.k8s.io,application/json"
    struct form f;
    assert_true(accept_form(STR("application/vnd.kubernetes.protobuf" METADATA), (struct str){0},
                            ACCEPT_LIST, &f));
    assert_true(!f.protobuf && f.kind == FORM_OBJECT);
    assert_true(accept_form(STR("application/vnd.kubernetes.protobuf" METADATA METADATA),
                            (struct str){0}, ACCEPT_LIST, &f));
    assert_true(f.protobuf && f.prefers_protobuf && f.kind == FORM_PARTIAL);
}

static void yaml_is_served_but_not_for_watches(void **state)
{
    (void)state;
    struct form f;
    assert_true(form_of("application/yaml", NULL, &f));
    assert_true(f.yaml);
    assert_true(form_of("application/json,application/yaml", NULL, &f));
    assert_false(f.yaml);
    assert_true(form_of("application/yaml;q=0,*/*", NULL, &f));
    assert_false(f.yaml);
    assert_false(accept_form(STR("application/yaml"), (struct str){0}, ACCEPT_STREAM, &f));
    assert_true(
        accept_form(STR("application/yaml,application/json"), (struct str){0}, ACCEPT_STREAM, &f));
    assert_false(f.yaml);
    assert_true(accept_plain(STR("application/yaml")));
}

static void unsupported_forms_are_not_acceptable(void **state)
{
    (void)state;
    struct form f;
    assert_false(
        form_of("application/vnd.kubernetes.protobuf;as=Table;v=v1;g=meta.k8s.io", NULL, &f));
    assert_false(form_of("application/json;as=Nothing;v=v1;g=meta.k8s.io", NULL, &f));
    assert_false(form_of("application/json;as=Table;v=v2;g=meta.k8s.io", NULL, &f));
    assert_false(form_of("application/json;q=0", NULL, &f));
    assert_false(form_of("text/plain", NULL, &f));
    static const char *const inexact[] = {
        "application/json;g=meta.k8s.io;v=v1", "application/json;stream=other",
        "application/json;sv=v1", "application/json;as=PartialObjectMetadatas;g=meta.k8s.io;v=v1"};
    for (size_t i = 0; i < sizeof inexact / sizeof *inexact; i++) {
        assert_false(form_of(inexact[i], NULL, &f));
        assert_true(accept_form(str_of(inexact[i]), (struct str){0}, 0, &f));
    }
}

static void the_heaviest_and_most_specific_range_wins(void **state)
{
    (void)state;
    struct form f;
    assert_true(form_of("application/json;q=0.45,application/yaml;q=0.5", NULL, &f) && f.yaml);
    assert_true(form_of("*/*,application/yaml", NULL, &f) && f.yaml);
    assert_true(form_of("*/*,application/yaml;q=0.9", NULL, &f) && !f.yaml);
    assert_true(form_of("application/vnd.kubernetes.protobuf,*/*", NULL, &f) && f.prefers_protobuf);
    assert_true(form_of("application/json,application/vnd.kubernetes.protobuf", NULL, &f));
    assert_false(f.prefers_protobuf);
}

static void partial_objects_are_served(void **state)
{
    (void)state;
    struct form f;
    assert_true(
        form_of("application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1", NULL, &f));
    assert_int_equal(f.kind, FORM_PARTIAL);
}

static void every_form_has_a_unique_id(void **state)
{
    (void)state;
    bool seen[FORMS] = {false};
    for (unsigned char kind = 0; kind < 3; kind++)
        for (unsigned char include = 0; include < 3; include++)
            for (int beta = 0; beta < 2; beta++) {
                unsigned id =
                    form_id((struct form){.kind = kind, .include = include, .beta = beta});
                assert_true(id < FORMS);
                assert_false(seen[id]);
                seen[id] = true;
            }
}

static void current_clients_get_aggregated_discovery(void **state)
{
    (void)state;
    const char *current =
        "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json;g="
        "apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList,application/json";
    assert_string_equal(accept_aggregated(str_of(current)), "v2");
    const char *older = "application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList";
    assert_string_equal(accept_aggregated(str_of(older)), "v2beta1");
    assert_null(accept_aggregated(STR("application/json, */*")));
    assert_null(accept_aggregated((struct str){0}));
}

static void gzip_is_for_clients_that_name_it(void **state)
{
    (void)state;
    static const char *const yes[] = {"gzip", "deflate, GZIP , br", "gzip;q=0.5",
                                      "br;q=0,gzip; q=1"};
    static const char *const no[] = {NULL,     "", "identity", "*", "gzip;q=0", "gzip; q=0.000",
                                     "gzipped"};
    for (size_t i = 0; i < sizeof yes / sizeof *yes; i++) assert_true(accept_gzip(str_of(yes[i])));
    for (size_t i = 0; i < sizeof no / sizeof *no; i++) assert_false(accept_gzip(str_of(no[i])));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(kubectl_gets_tables),
        cmocka_unit_test(protobuf_first_falls_back_to_json),
        cmocka_unit_test(protobuf_is_only_for_clients_that_accept_nothing_else),
        cmocka_unit_test(a_list_of_metadata_is_protobuf_only_if_it_can_become_json),
        cmocka_unit_test(yaml_is_served_but_not_for_watches),
        cmocka_unit_test(unsupported_forms_are_not_acceptable),
        cmocka_unit_test(the_heaviest_and_most_specific_range_wins),
        cmocka_unit_test(partial_objects_are_served),
        cmocka_unit_test(every_form_has_a_unique_id),
        cmocka_unit_test(current_clients_get_aggregated_discovery),
        cmocka_unit_test(gzip_is_for_clients_that_name_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
