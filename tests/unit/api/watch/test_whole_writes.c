/* A write that takes several events of the log reaches a watch as the versions that Kubernetes would store. */
#include "api/local_http.h"

#include <inttypes.h>

#define POD_LIST     "/api/v1/namespaces/default/pods"
#define SERVICE_LIST "/api/v1/namespaces/default/services"
#define CRD_LIST     "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"

#define POD "{'metadata':{'name':'x'},'spec':{'containers':[{'name':'c','image':'i'}]}}"
#define BINDING                                                                                    \
    "{'metadata':{'name':'x','annotations':{'a':'b'}},'target':{'kind':'Node','name':'n'}}"
#define CRD_VERSION(name)                                                                          \
    "{'name':'" name                                                                               \
    "','served':true,'storage':true,'schema':{'openAPIV3Schema':{'type':'object'}}}"
#define CRD                                                                                        \
    "{'metadata':{'name':'xs.a.io'},'spec':{'group':'a.io','scope':'Cluster',"                     \
    "'names':{'plural':'xs','kind':'X'},'versions':[" CRD_VERSION("v1") "]}}"

struct step {
    const char *method, *path, *body;
};

/* An event of the watch, whose object has this JSON text at `path`. NULL stands for a missing field. */
struct seen {
    const char *type;
    struct {
        const char *path, *json;
    } fields[2];
};

static const struct write_case {
    const char *name, *list;
    struct step before[3], write;
    struct seen seen[2];
} cases[] = {
    {.name = "the removal of the last finalizer",
     .list = CONFIGMAPS,
     .before = {{"POST", "", "{'metadata':{'name':'x','finalizers':['a.b/c']}}"},
                {"DELETE", "/x", NULL}},
     .write = {"PATCH", "/x", "{'metadata':{'finalizers':null}}"},
     .seen = {{"DELETED", {{"metadata.finalizers", "['a.b/c']"}}}}},
    {.name = "the removal of the last finalizer with a status",
     .list = SERVICE_LIST,
     .before = {{"POST", "",
                 "{'metadata':{'name':'x','finalizers':['a.b/c']},'spec':{'clusterIP':'None'}}"},
                {"DELETE", "/x", NULL}},
     .write = {"PATCH", "/x/status", "{'metadata':{'finalizers':null}}"},
     .seen = {{"DELETED", {{"metadata.finalizers", "['a.b/c']"}}}}},
    {.name = "the finalization of a namespace",
     .list = "/api/v1/namespaces",
     .before = {{"POST", "", "{'metadata':{'name':'x'}}"}, {"DELETE", "/x", NULL}},
     .write = {"PUT", "/x/finalize", "{'metadata':{'name':'x'},'spec':{'finalizers':[]}}"},
     .seen = {{"DELETED", {{"spec.finalizers", "['kubernetes']"}}}}},
    {.name = "a binding with annotations",
     .list = POD_LIST,
     .before = {{"POST", "", POD}},
     .write = {"POST", "/x/binding", BINDING},
     .seen = {{"MODIFIED", {{"spec.nodeName", "'n'"}, {"metadata.annotations.a", "'b'"}}}}},
    {.name = "a Service that stops being a load balancer",
     .list = SERVICE_LIST,
     .before = {{"POST", "",
                 "{'metadata':{'name':'x'},'spec':{'type':'LoadBalancer','ports':[{'port':80}]}}"},
                {"PATCH", "/x/status",
                 "{'status':{'loadBalancer':{'ingress':[{'ip':'192.0.2.1'}]}}}"}},
     .write = {"PATCH", "/x", "{'spec':{'type':'NodePort'}}"},
     .seen = {{"MODIFIED", {{"spec.type", "'NodePort'"}, {"status.loadBalancer.ingress", NULL}}}}},
    {.name = "a new storage version of a CRD",
     .list = CRD_LIST,
     .before = {{"POST", "", CRD}},
     .write = {"PATCH", "/xs.a.io",
               "{'spec':{'versions':[{'name':'v1','served':true,'storage':false,'schema':"
               "{'openAPIV3Schema':{'type':'object'}}}," CRD_VERSION("v2") "]}}"},
     .seen = {{"MODIFIED", {{"status.storedVersions", "['v1','v2']"}}}}},
    {.name = "the deletion of a CRD",
     .list = CRD_LIST,
     .before = {{"POST", "", CRD}},
     .write = {"DELETE", "/xs.a.io", NULL},
     .seen = {{"MODIFIED", {{"metadata.generation", "1"}}}}},
    {.name = "an eviction, whose condition Kubernetes writes first",
     .list = POD_LIST,
     .before = {{"POST", "", POD}},
     .write = {"POST", "/x/eviction", "{'metadata':{'name':'x'}}"},
     .seen = {{"MODIFIED", {{"metadata.deletionTimestamp", NULL}}}, {.type = "DELETED"}}},
};

static char *with_double_quotes(const char *text)
{
    char *json = mem_strdup(text);
    for (char *p = json; (p = strchr(p, '\''));) *p = '"';
    return json;
}

static void take_step(struct local_cluster *c, const char *list, const struct step *s)
{
    mem_auto char *path = mem_printf("%s%s", list, s->path);
    mem_auto char *body = s->body ? with_double_quotes(s->body) : NULL;
    if (strcmp(s->method, "PATCH") == 0)
        request_patch(c, "merge-patch", path, body);
    else
        request(c, s->method, path, body);
    if (last_response->status >= 300) fail_msg("%s: %s", path, last_response->body.data);
}

static void assert_seen(struct mp event, const struct seen *s)
{
    assert_text(event, "type", s->type);
    for (size_t i = 0; i < COUNT_OF(s->fields) && s->fields[i].path; i++) {
        struct mp value = mp_path(mp_get(event, "object"), s->fields[i].path);
        buf_auto struct buf wanted = BUF_INIT;
        if (!s->fields[i].json) {
            assert_int_equal(value.type, MP_END);
            continue;
        }
        mem_auto char *json = with_double_quotes(s->fields[i].json);
        assert_int_equal(json_parse(json, strlen(json), &wanted, NULL), 0);
        assert_true(mp_same(value, mp_read_buf(&wanted)));
    }
}

/* One watch is live during the write, and the other catches up afterwards. The last event must have the revision of the
 * write, so nothing can follow it. */
static void check_case(struct local_cluster *c, const struct write_case *t)
{
    for (size_t i = 0; i < COUNT_OF(t->before) && t->before[i].method; i++)
        take_step(c, t->list, &t->before[i]);
    mem_auto char *path =
        mem_printf("%s?watch=true&resourceVersion=%" PRIu64, t->list, c->world->revision);
    struct response *watches[2] = {watch_open(c, path)};
    watch_wait(c, watches[0], 0);
    take_step(c, t->list, &t->write);
    mem_auto char *revision = mem_printf("%" PRIu64, c->world->revision);
    watches[1] = watch_open(c, path);
    unsigned count = t->seen[1].type ? 2 : 1;
    for (size_t k = 0; k < COUNT_OF(watches); k++) {
        watch_wait(c, watches[k], count);
        for (unsigned i = 0; i < count; i++) assert_seen(watch_event(watches[k], i), &t->seen[i]);
        assert_text(watch_event(watches[k], count - 1), "object.metadata.resourceVersion",
                    revision);
        response_free(c, watches[k]);
    }
}

static void a_watch_shows_no_part_of_a_write(void **state)
{
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        print_message("%s\n", cases[i].name);
        assert_int_equal(local_setup(state), 0);
        check_case(*state, &cases[i]);
        local_teardown(state);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_watch_shows_no_part_of_a_write)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
