/* The feed of exports between two clusters, and the merge of exports. */
#include "base/mem.h"
#include "kube/multicluster/export_feed.h"
#include "kube/multicluster/import.h"
#include "proto/codec/json.h"
#include "proto/object/object_fields.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

/* Parses JSON with single quotes. */
static struct doc *doc_of(const char *text)
{
    buf_auto struct buf packed = BUF_INIT;
    mem_auto char *json = mem_strdup(text);
    for (char *p = json; *p; p++)
        if (*p == '\'') *p = '"';
    if (json_parse(json, strlen(json), &packed, NULL)) fail_msg("%s", json);
    return doc_from_buf(&packed);
}

static void assert_value(struct mp value, const char *text)
{
    doc_auto struct doc *wanted = doc_of(text);
    buf_auto struct buf json = BUF_INIT;
    json_write(value, &json);
    if (!mp_same(value, doc_root(wanted))) fail_msg("%s, expected %s", json.data, text);
}

/* --- an exporting cluster --- */

enum { SERVICES = 5, SLICES = 3 };
struct exporter {
    uint64_t revision;
    struct object *exports[SERVICES], *services[SERVICES], *slices[SERVICES][SLICES];
};

/* Replaces the object, or removes it if `body` is NULL. */
static void replace(struct exporter *e, struct object **at, unsigned number, struct doc *body)
{
    mem_auto char *name = mem_printf("n%u", number);
    object_unref(*at);
    *at = NULL;
    e->revision++;
    if (!body) return;
    *at = object_new(ident_new(kind_service, istr_of("shop"), str_of(name)), body, NULL);
    (*at)->id->created_s = 1;
    (*at)->revision = e->revision;
}

static struct doc *slice_of(unsigned endpoints, unsigned port)
{
    record_list_auto struct record_list list = {0};
    while (list.count < endpoints)
        record_list_add(&list, RECORD(FIELD_ARRAY("addresses", FIELD_TEXT(NULL, "10.1.0.1"))));
    return RECORD_DOC(
        FIELD_TEXT("addressType", "IPv4"), FIELD_LIST("endpoints", &list),
        FIELD_ARRAY("ports", RECORD(FIELD_TEXT("protocol", "TCP"), FIELD_UINT("port", port))));
}

static struct doc *service_of(unsigned port)
{
    mem_auto char *text = mem_printf("{'spec':{'ports':[{'protocol':'TCP','port':%u}]}}", port);
    return doc_of(text);
}

static void respond(struct exporter *e, uint64_t since, struct buf *out)
{
    struct export_objects exports[SERVICES];
    struct object *slices[SERVICES][SLICES];
    struct export_feed feed = {.cluster = STR("west"), .revision = e->revision, .exports = exports};
    for (unsigned i = 0; i < SERVICES; i++) {
        if (!e->exports[i]) continue;
        struct export_objects *o = &exports[feed.count++];
        *o = (struct export_objects){
            .export = e->exports[i], .service = e->services[i], .slices = slices[i]};
        for (unsigned k = 0; k < SLICES; k++)
            if (e->slices[i][k]) o->slices[o->slice_count++] = e->slices[i][k];
    }
    export_feed_write(&feed, since, out);
}

static int pull(struct exporter *e, struct doc **table)
{
    buf_auto struct buf response = BUF_INIT;
    struct doc *next = NULL;
    respond(e, (uint64_t)mp_i64(doc_path(*table, "revision"), 0), &response);
    int rc = export_feed_apply(*table, buf_str(&response), STR("west"), &next, NULL);
    doc_unref(*table);
    *table = next;
    return rc;
}

static void exporter_free(struct exporter *e)
{
    for (unsigned i = 0; i < SERVICES; i++) {
        object_unref(e->exports[i]);
        object_unref(e->services[i]);
        for (unsigned k = 0; k < SLICES; k++) object_unref(e->slices[i][k]);
    }
}

static void a_reader_that_resumes_has_the_table_of_one_that_starts_anew(void **state)
{
    (void)state;
    unsigned seed = getenv("SEED") ? (unsigned)strtoul(getenv("SEED"), NULL, 10) : 1;
    struct exporter e = {0};
    doc_auto struct doc *table = NULL;
    for (unsigned step = 0; step < 2000; step++) {
        unsigned i = (unsigned)rand_r(&seed) % SERVICES, k = (unsigned)rand_r(&seed) % (SLICES + 2);
        bool removes = rand_r(&seed) % 4 == 0;
        if (k < SLICES)
            replace(&e, &e.slices[i][k], k, removes ? NULL : slice_of(step % 3, step + 1));
        else if (k == SLICES)
            replace(&e, &e.services[i], i, removes ? NULL : service_of(step + 1));
        else
            replace(&e, &e.exports[i], i, removes ? NULL : doc_empty());
        if (rand_r(&seed) % 3) continue;
        doc_auto struct doc *fresh = NULL;
        assert_int_equal(pull(&e, &table), 0);
        assert_int_equal(pull(&e, &table), 0);
        assert_int_equal(pull(&e, &fresh), 0);
        assert_true(doc_equal(table, fresh));
    }
    exporter_free(&e);
}

static void unchanged_slices_are_not_sent_and_a_restored_exporter_is_noticed(void **state)
{
    (void)state;
    struct exporter e = {0};
    doc_auto struct doc *table = NULL;
    buf_auto struct buf response = BUF_INIT;
    replace(&e, &e.exports[0], 0, doc_empty());
    replace(&e, &e.services[0], 0, service_of(80));
    replace(&e, &e.slices[0][0], 0, slice_of(1000, 80));
    struct object *backup = object_ref(e.slices[0][0]);
    replace(&e, &e.slices[0][0], 0, slice_of(1000, 81));
    assert_int_equal(pull(&e, &table), 0);
    replace(&e, &e.slices[0][1], 1, slice_of(1, 80));
    respond(&e, e.revision - 1, &response);
    assert_in_range(response.len, 1, 400);

    object_unref(e.slices[0][0]);
    e.slices[0][0] = backup;
    e.revision += 1000000;
    assert_int_equal(pull(&e, &table), E_GONE);
    assert_int_equal(pull(&e, &table), 0);
    exporter_free(&e);
}

static void an_export_beyond_the_limits_is_left_out_without_harm_to_the_others(void **state)
{
    (void)state;
    struct exporter e = {0};
    doc_auto struct doc *table = NULL;
    for (unsigned i = 0; i < 2; i++) {
        replace(&e, &e.exports[i], i, doc_empty());
        replace(&e, &e.services[i], i, service_of(80));
        replace(&e, &e.slices[i][0], 0, slice_of(i ? 1 : CLUSTERSET_ENDPOINTS_MAX + 1, 80));
    }
    assert_int_equal(pull(&e, &table), 0);
    assert_int_equal(mp_i64(doc_path(table, "omitted"), 0), 1);
    assert_value(mp_get(mp_at(doc_path(table, "exports"), 0), "name"), "'n1'");
    exporter_free(&e);
}

/* --- a lying cluster --- */

#define HEADLESS      "{'revision':1,'body':{'created':1,'type':'Headless','ipFamilies':['IPv4']}}"
#define EXPORT(name)  "{'namespace':'shop','name':'" name "','spec':" HEADLESS "}"
#define RESPONSE(all) "{'cluster':'west','caBundle':'','revision':1,'exports':[" all "]}"

static void malformed_responses_are_refused(void **state)
{
    (void)state;
    static const struct {
        const char *response, *error;
    } cases[] = {
        {RESPONSE(EXPORT("a") "," EXPORT("b")), ""},
        {"[]", "not a feed"},
        {"{'cluster':'north','caBundle':'','exports':[]}", "the cluster at this address is north"},
        {RESPONSE(EXPORT("a") "," EXPORT("a")), "repeated name"},
        {RESPONSE(EXPORT("../a")), "invalid or repeated name"},
        {RESPONSE("{'namespace':'shop','name':'a','spec':{'body':{'type':'Headless'}}}"),
         "invalid"},
        {RESPONSE("{'namespace':'shop','name':'a','spec':{'revision':1}}"), "never sent"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        doc_auto struct doc *response = doc_of(cases[i].response), *table = NULL;
        struct error err = {0};
        int rc = export_feed_apply(NULL, doc_bytes(response), STR("west"), &table, &err);
        assert_int_equal(rc != 0, *cases[i].error != 0);
        if (!strstr(err.text, cases[i].error)) fail_msg("%s: %s", cases[i].response, err.text);
    }
}

static void a_reader_enforces_the_limits_itself(void **state)
{
    (void)state;
    record_list_auto struct record_list exports = {0};
    doc_auto struct doc *spec = doc_of(HEADLESS);
    for (unsigned i = 0; i <= CLUSTERSET_EXPORTS_MAX; i++) {
        mem_auto char *name = mem_printf("n%05u", i);
        record_list_add(&exports, RECORD(FIELD_TEXT("namespace", "shop"), FIELD_TEXT("name", name),
                                         FIELD_VALUE("spec", doc_root(spec))));
    }
    doc_auto struct doc *table = NULL, *response = RECORD_DOC(FIELD_TEXT("cluster", "west"),
                                                              FIELD_TEXT("caBundle", ""),
                                                              FIELD_LIST("exports", &exports));
    struct error err = {0};
    assert_int_equal(export_feed_apply(NULL, doc_bytes(response), STR("west"), &table, &err),
                     E_INVALID);
    assert_non_null(strstr(err.text, "more than 1000 Services"));
}

static void no_range_admits_an_address_of_the_clients_own_machine(void **state)
{
    (void)state;
    doc_auto struct doc *everything = doc_of("['0.0.0.0/0','::/0']");
    doc_auto struct doc *slice = doc_of(
        "{'endpoints':[{'addresses':['127.0.0.1']},{'addresses':['169.254.0.1']},{'addresses':['::"
        "1']},"
        "{'addresses':['0.0.0.0']},{'addresses':['fe80::1']},{'addresses':['::ffff:127.0.0.1']},"
        "{'addresses':['224.0.0.1']},{'addresses':['fd00::1']}]}");
    buf_auto struct buf kept = BUF_INIT;
    struct import_ranges ranges = {0};
    import_ranges_add(&ranges, doc_root(everything));
    assert_int_equal(import_ranges_put_endpoints(&ranges, doc_root(slice), &kept), 7);
    assert_value(mp_read_buf(&kept), "[{'addresses':['fd00::1']}]");
}

/* --- merging --- */

static void ports_are_matched_by_number_and_the_order_of_clusters_does_not_matter(void **state)
{
    (void)state;
    doc_auto struct doc *old =
        doc_of("{'created':1,'ports':[{'protocol':'TCP','port':80}],'sessionAffinity':'None'}");
    doc_auto struct doc *young = doc_of(
        "{'created':2,'ports':[{'name':'web','protocol':'TCP','port':80},{'name':'unnamed','"
        "protocol':'UDP',"
        "'port':80}],'sessionAffinity':'ClientIP','sessionAffinityConfig':{},'labels':{'a':'b'}}");
    doc_auto struct doc *slice = doc_of("{'ports':[{'name':'web','protocol':'TCP','port':8080},{'"
                                        "name':'unnamed','protocol':'UDP','port':53}]}");
    for (unsigned first = 0; first < 2; first++) {
        struct import_source sources[2];
        merged_import_auto struct merged_import m = {0};
        buf_auto struct buf ports = BUF_INIT;
        sources[first] = (struct import_source){STR("west"), doc_root(old)};
        sources[!first] = (struct import_source){STR("east"), doc_root(young)};
        merged_import_make(sources, 2, &m);
        assert_true(str_is(m.oldest.cluster, "west"));
        assert_string_equal(m.reasons.data, "PortConflict,SessionAffinityConflict,LabelsConflict");
        assert_value(mp_read_buf(&m.ports), "[{'name':'unnamed-2','protocol':'TCP','port':80},"
                                            "{'name':'unnamed','protocol':'UDP','port':80}]");
        merged_import_put_slice_ports(&m, doc_root(young), doc_root(slice), &ports);
        assert_value(mp_read_buf(&ports), "[{'name':'unnamed-2','protocol':'TCP','port':8080},"
                                          "{'name':'unnamed','protocol':'UDP','port':53}]");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_reader_that_resumes_has_the_table_of_one_that_starts_anew),
        cmocka_unit_test(unchanged_slices_are_not_sent_and_a_restored_exporter_is_noticed),
        cmocka_unit_test(an_export_beyond_the_limits_is_left_out_without_harm_to_the_others),
        cmocka_unit_test(malformed_responses_are_refused),
        cmocka_unit_test(a_reader_enforces_the_limits_itself),
        cmocka_unit_test(no_range_admits_an_address_of_the_clients_own_machine),
        cmocka_unit_test(ports_are_matched_by_number_and_the_order_of_clusters_does_not_matter),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
