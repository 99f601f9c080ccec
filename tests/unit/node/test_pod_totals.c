/* The totals in a pod's status, and what the masters conclude from them. */
#include "actors/fixture.h"
#include "node/pod/pod_totals.h"
#include "proto/object/object_fields.h"
#include "proto/object/pod_resize.h"

#define ASKS(requests, limits) "'resources':{'requests':{" requests "},'limits':{" limits "}}"

static const struct {
    const char *spec, *allocated, *resources;
} cases[] = {
    {"{'containers':[{}]}", NULL, "{}"},
    {"{'containers':[{" ASKS("'cpu':'20m','a.b/gpu':'1'", "'a.b/gpu':'1'") "}]}",
     "{'cpu':'20m','a.b/gpu':'1'}", "{'requests':{'cpu':'20m'}}"},
    {"{'containers':[{" ASKS("'cpu':'600m','memory':'1Gi'", "'memory':'1Gi'") "},{" ASKS(
         "'cpu':'400m','memory':'512Mi'", "'memory':'1Gi'") "}]}",
     "{'cpu':'1','memory':'1536Mi'}",
     "{'requests':{'cpu':'1','memory':'1536Mi'},'limits':{'memory':'2Gi'}}"},
    {"{'containers':[{" ASKS(
         "'cpu':'1'",
         "") "}],'initContainers':[{'restartPolicy':'Always'," ASKS("'cpu':'2'",
                                                                    "") "},{" ASKS("'cpu':'4'",
                                                                                   "") "}]}",
     "{'cpu':'6'}", "{'requests':{'cpu':'6'}}"},
    {"{" ASKS("'cpu':'2'", "'cpu':'3'") ",'containers':[{" ASKS("'cpu':'1','memory':'1Mi'",
                                                                "") "}]}",
     "{'cpu':'2','memory':'1Mi'}", "{'requests':{'cpu':'2','memory':'1Mi'},'limits':{'cpu':'3'}}"},
    {"{" ASKS("'cpu':'2'",
              "'cpu':'3'") ",'overhead':{'cpu':'100m','memory':'8Mi'},'containers':[{}]}",
     "{'cpu':'2100m','memory':'8Mi'}",
     "{'requests':{'cpu':'2100m','memory':'8Mi'},'limits':{'cpu':'3100m'}}"},
};

static void assert_totals(const struct buf *found, const char *wanted)
{
    if (!wanted) {
        assert_int_equal(found->len, 0);
        return;
    }
    doc_auto struct doc *d = fixture_doc(wanted);
    buf_auto struct buf json = BUF_INIT;
    json_write(mp_read_buf(found), &json);
    if (!mp_same(mp_read_buf(found), doc_root(d))) fail_msg("%s is not %s", json.data, wanted);
}

static void totals_are_those_of_a_kubelet(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        doc_auto struct doc *spec = fixture_doc(cases[i].spec);
        buf_auto struct buf allocated = BUF_INIT, resources = BUF_INIT;
        pod_totals_put_allocated(doc_root(spec), &allocated);
        pod_totals_put_resources(doc_root(spec), &resources);
        assert_totals(&allocated, cases[i].allocated);
        assert_totals(&resources, cases[i].resources);
    }
}

/* The totals include the overhead and the containers' sums, which the masters must not count twice. */
static void a_pod_that_is_not_resized_holds_what_its_spec_says(void **state)
{
    (void)state;
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        doc_auto struct doc *spec = fixture_doc(cases[i].spec);
        buf_auto struct buf allocated = BUF_INIT, resources = BUF_INIT;
        pod_totals_put_allocated(doc_root(spec), &allocated);
        pod_totals_put_resources(doc_root(spec), &resources);
        struct object *pod =
            object_new(ident_new(kind_pod, istr_of("default"), STR("p")),
                       RECORD_DOC(FIELD_VALUE("spec", doc_root(spec))),
                       RECORD_DOC(OMIT_EMPTY(FIELD_VALUE("allocatedResources", &allocated)),
                                  FIELD_VALUE("resources", &resources)));
        doc_auto struct doc *held = resize_held_body(pod, pod->body);
        assert_ptr_equal(held, pod->body);
        object_unref(pod);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(totals_are_those_of_a_kubelet),
        cmocka_unit_test(a_pod_that_is_not_resized_holds_what_its_spec_says),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
