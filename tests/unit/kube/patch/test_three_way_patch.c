/* The patch of a client-side apply, with the results of Kubernetes 1.34. SEED=N repeats the random manifests. */
#include "kube/patch/kubectl_sort.h"
#include "kube/patch/patch.h"
#include "kube/patch/three_way_patch.h"
#include "proto/document_helper.h"

#include <ctype.h>
#include <stdlib.h>

struct apply {
    const char *type;                    /* It is NULL for a custom resource. */
    const char *applied, *wanted, *live; /* `live` defaults to `applied`. */
    const char *after;                   /* The stored result, or a part of the error. */
    bool is_inferred;
};

static int apply(struct apply row, struct buf *result, struct error *err)
{
    buf_auto struct buf a = doc_of(row.applied), w = doc_of(row.wanted),
                        l = doc_of(row.live ? row.live : row.applied), patch = BUF_INIT;
    const struct type *type = row.type ? type_by_name(row.type) : NULL;
    struct patch_versions versions = {doc_mp(&a), doc_mp(&w), doc_mp(&l), row.is_inferred};
    int rc = three_way_patch(type, versions, &patch, err);
    if (rc) return rc;
    return type ? patch_strategic_exactly(type, doc_mp(&l), doc_mp(&patch), result, err)
                : patch_merge(doc_mp(&l), doc_mp(&patch), result, err);
}

static void expect(const struct apply *rows, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        buf_auto struct buf result = BUF_INIT, wanted = BUF_INIT;
        struct error err = {0};
        if (apply(rows[i], &result, &err)) {
            if (!strstr(err.text, rows[i].after)) fail_msg("row %zu: %s", i, err.text);
            continue;
        }
        wanted = doc_of(rows[i].after);
        if (!mp_same(doc_mp(&result), doc_mp(&wanted))) assert_doc(doc_mp(&result), rows[i].after);
    }
}

#define SERVICE     .type = "core.v1.ServiceSpec"
#define CONTAINER   .type = "core.v1.Container"
#define TCP         "{'port':53,'protocol':'TCP'}"
#define UDP         "{'port':53,'protocol':'UDP'}"
#define WEB         "{'port':80}"
#define PORTS(list) "{'ports':[" list "]}"
#define A1          "{'name':'A','value':'1'}"
#define A2          "{'name':'A','value':'2'}"
#define B           "{'name':'B'}"
#define C           "{'name':'C'}"
#define ENV(list)   "{'env':[" list "]}"

static void lists_and_unions_change_as_under_kubectl(void **state)
{
    (void)state;
    static const struct apply rows[] = {
        {CONTAINER, .applied = ENV(B "," C), .wanted = ENV(C "," B), .after = ENV(C "," B)},
        /* A new element follows a foreign one only if it takes the room of a deleted one. */
        {CONTAINER, .applied = ENV(B), .wanted = ENV(A1), .live = ENV(B "," C),
         .after = ENV(C "," A1)},
        {CONTAINER, .applied = "{}", .wanted = ENV(A1), .live = ENV(C), .after = ENV(A1 "," C)},
        {.type = "apps.v1.DeploymentSpec",
         .applied = "{'replicas':3}",
         .wanted = "{'strategy':{'type':'Recreate'}}",
         .live = "{'replicas':5,'strategy':{'type':'RollingUpdate','rollingUpdate':{}}}",
         .after = "{'strategy':{'type':'Recreate'}}"},
        {.type = "apps.v1.DeploymentSpec",
         .applied = "{'strategy':{'type':'RollingUpdate'}}",
         .wanted = "{'strategy':{'type':'RollingUpdate'}}",
         .live = "{'strategy':{'type':'RollingUpdate','rollingUpdate':{'maxSurge':7}}}",
         .after = "{'strategy':{'type':'RollingUpdate'}}"},
        {.type = "apis.meta.v1.ObjectMeta",
         .applied = "{'finalizers':['a','b']}",
         .wanted = "{'finalizers':['d','b']}",
         .live = "{'finalizers':['a','b','c']}",
         .after = "{'finalizers':['d','b','c']}"},
        /* A null removes a custom resource's field only when the null is new. */
        {.applied = "{'a':null}",
         .wanted = "{'a':null,'b':{'c':null}}",
         .live = "{'a':1,'b':{'c':1}}",
         .after = "{'a':1,'b':{}}"},
    };
    expect(rows, COUNT_OF(rows));
}

static void repeated_keys_have_the_effects_that_they_have_under_kubectl(void **state)
{
    (void)state;
    static const struct apply rows[] = {
        {SERVICE, .applied = PORTS(TCP "," UDP), .wanted = PORTS(TCP "," UDP),
         .after = PORTS(TCP "," UDP)},
        {SERVICE, .applied = PORTS(UDP), .wanted = PORTS(TCP "," UDP), .after = PORTS(TCP)},
        {SERVICE, .applied = PORTS(TCP), .wanted = PORTS(TCP "," UDP), .after = PORTS(TCP)},
        {SERVICE, .applied = PORTS(WEB), .wanted = PORTS(WEB "," TCP "," UDP),
         .after = PORTS(WEB "," TCP)},
        {CONTAINER, .applied = ENV(A1 "," B "," A2), .wanted = ENV(B "," A2), .after = ENV(B)},
        /* The deletion also swallows the change of the element that should remain. */
        {CONTAINER, .applied = ENV(A1 "," A2 "," B), .wanted = ENV(A1 "," B), .after = ENV(B)},
        {CONTAINER, .applied = "{}", .wanted = ENV(A1 "," B "," A2), .after = ENV(A1 "," B "," A2)},
        {CONTAINER, .applied = "{}", .wanted = ENV(C), .live = ENV(A1 "," B "," A2),
         .after = ENV(C "," A1 "," A2 "," B)},
        /* An inferred manifest has the defaults, whose removal would hit the wrong port. */
        {SERVICE, .is_inferred = true, .applied = PORTS(TCP "," UDP),
         .wanted = PORTS(UDP ",{'port':53}"), .live = PORTS(UDP "," TCP),
         .after = PORTS(UDP "," TCP)},
    };
    expect(rows, COUNT_OF(rows));
}

static void an_apply_fails_where_it_fails_under_kubectl(void **state)
{
    (void)state;
    static const struct apply rows[] = {
        {CONTAINER, .applied = ENV(C), .wanted = ENV(C "," A1 "," B "," A2),
         .after = "doesn't match $setElementOrder"},
        {CONTAINER, .applied = ENV(C), .wanted = ENV(A1 "," B "," A2),
         .after = "doesn't match $setElementOrder"},
        {CONTAINER, .applied = ENV(C), .wanted = ENV(C ",{'value':'1'}"),
         .after = "does not contain declared merge key: name"},
        {CONTAINER, .applied = ENV("{}"), .wanted = ENV(C), .live = ENV(C),
         .after = "does not contain declared merge key: name"},
        /* The directive remains in an element that someone has removed, and is then refused as an unknown field. */
        {.type = "core.v1.PodSpec",
         .applied = "{'volumes':[{'name':'a','emptyDir':{}}]}",
         .wanted = "{'volumes':[{'name':'a'}]}",
         .live = "{'volumes':[{'name':'b'}]}",
         .after = "{'volumes':[{'name':'a','$retainKeys':['name']},{'name':'b'}]}"},
    };
    expect(rows, COUNT_OF(rows));
}

static void an_owner_of_a_repeated_key_has_applied_all_its_elements(void **state)
{
    (void)state;
    buf_auto struct buf live = doc_of(ENV(A1 "," B "," A2)), owned = BUF_INIT,
                        fields = doc_of("{'f:env':{'k:{\\\"name\\\":\\\"A\\\"}':{}}}");
    three_way_put_owned(doc_mp(&live), doc_mp(&fields), &owned);
    assert_doc(doc_mp(&owned), ENV(A1 "," A2));
}

/* A letter's key is its lower case. The results are those of Go's sort. */
static void equal_keys_are_sorted_as_in_kubectl(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"bAaB", "aABb"},
        {"hAcjBkeafgbdCi", "aABbCcdefghijk"},
        {"mAhncjBkeoaDfgbpdCilEqFr", "aAbBCcdDeEFfghijklmnopqr"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct keyed_element elements[32];
        char keys[32];
        size_t count = strlen(rows[i][0]);
        for (size_t at = 0; at < count; at++) {
            keys[at] = (char)tolower(rows[i][0][at]);
            elements[at] = (struct keyed_element){{.type = MP_STR, .s = {&keys[at], 1}},
                                                  {.type = MP_STR, .s = {&rows[i][0][at], 1}}};
        }
        kubectl_sort(elements, count);
        for (size_t at = 0; at < count; at++)
            assert_int_equal(*elements[at].value.s.p, rows[i][1][at]);
    }
}

/* A variable has its wanted value. If it has none, it is gone if it was applied, and otherwise stays as it is. */
static void only_what_was_applied_is_removed(void **state)
{
    (void)state;
    enum { APPLIED, WANTED, LIVE, NAMES = 6 };
    unsigned seed = getenv("SEED") ? (unsigned)strtoul(getenv("SEED"), NULL, 10) : 1;
    for (int round = 0; round < 500; round++) {
        int values[3][NAMES], found[NAMES] = {0};
        struct buf texts[3] = {BUF_INIT, BUF_INIT, BUF_INIT};
        for (int side = APPLIED; side <= LIVE; side++) {
            buf_puts(&texts[side], "{'env':[");
            for (int i = 0, first = rand_r(&seed) % NAMES, count = 0; i < NAMES; i++) {
                int name = (first + i) % NAMES, value = values[side][name] = rand_r(&seed) % 3;
                if (value)
                    buf_printf(&texts[side], "%s{'name':'%d','value':'%d'}", count++ ? "," : "",
                               name, value);
            }
            buf_puts(&texts[side], "]}");
        }
        buf_auto struct buf result = BUF_INIT;
        struct apply row = {CONTAINER, .applied = texts[APPLIED].data, .wanted = texts[WANTED].data,
                            .live = texts[LIVE].data};
        assert_int_equal(apply(row, &result, NULL), 0);
        for (struct mp_iter it = mp_items(mp_get(doc_mp(&result), "env")); mp_iter_next(&it);)
            found[*mp_get(it.value, "name").s.p - '0'] += *mp_get(it.value, "value").s.p - '0';
        for (int i = 0; i < NAMES; i++)
            assert_int_equal(found[i], values[WANTED][i] || values[APPLIED][i] ? values[WANTED][i]
                                                                               : values[LIVE][i]);
        for (int side = APPLIED; side <= LIVE; side++) buf_free(&texts[side]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lists_and_unions_change_as_under_kubectl),
        cmocka_unit_test(repeated_keys_have_the_effects_that_they_have_under_kubectl),
        cmocka_unit_test(an_apply_fails_where_it_fails_under_kubectl),
        cmocka_unit_test(an_owner_of_a_repeated_key_has_applied_all_its_elements),
        cmocka_unit_test(equal_keys_are_sorted_as_in_kubectl),
        cmocka_unit_test(only_what_was_applied_is_removed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
