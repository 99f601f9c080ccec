/* Updates that only spell an immutable field differently. */
#include "kube/validation/validate_helper.h"

#define POD(spec) META "'spec':{" spec "}}"
#define POD_C(field)                                                                               \
    POD("'volumes':[{'name':'v'}],'containers':[{'name':'c','image':'i'," field "}]")
#define CLAIM "'spec':{'accessModes':['ReadWriteOnce'],'resources':{'requests':{'storage':'1'}}}"
#define EPHEMERAL(metadata)                                                                        \
    GOOD ",'volumes':[{'name':'v','ephemeral':{'volumeClaimTemplate':{" metadata CLAIM "}}}]"
#define FILE_KEY(more)                                                                             \
    POD_C(                                                                                         \
        "'env':[{'name':'A','valueFrom':{'fileKeyRef':{'volumeName':'v','path':'p','key':'A'" more \
        "}}}]")
#define SLEEP(seconds) POD_C("'lifecycle':{'preStop':{'sleep':{" seconds "}}}")
#define JOB(spec)                                                                                  \
    META "'spec':{'manualSelector':true,'selector':{},'template':{'spec':{'restartPolicy':'Never'" \
         "," spec "}}}}"
#define TEMPLATE(metadata) META "'spec':{" metadata "'spec':{'devices':{}}}}"

static void a_go_client_can_return_what_it_has_read(void **state)
{
    (void)state;
    static const struct {
        const char *kind, *stored, *returned, *changed;
    } cases[] = {
        {"pods", POD(EPHEMERAL("")), POD(EPHEMERAL("'metadata':{},")),
         POD(EPHEMERAL("'metadata':{'labels':{'a':'b'}},"))},
        {"pods", FILE_KEY(""), FILE_KEY(",'optional':false"), FILE_KEY(",'optional':true")},
        {"pods", SLEEP(""), SLEEP("'seconds':0"), SLEEP("'seconds':1")},
        {"jobs.batch", JOB(EPHEMERAL("")), JOB(EPHEMERAL("'metadata':{},")), JOB(GOOD)},
        {"resourceclaimtemplates.resource.k8s.io", TEMPLATE(""), TEMPLATE("'metadata':{},"),
         TEMPLATE("'metadata':{'labels':{'a':'b'}},")},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        assert_cause(cases[i].kind, cases[i].returned, cases[i].stored, "");
        assert_cause(cases[i].kind, cases[i].stored, cases[i].returned, "");
        assert_cause(cases[i].kind, cases[i].changed, cases[i].stored, "spec");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_go_client_can_return_what_it_has_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
