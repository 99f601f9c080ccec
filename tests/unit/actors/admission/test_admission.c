/* Admission: defaults, classes and limits of new objects. */
#include "actors/fixture.h"

#include "actors/admission/admission.h"

static const char *refusal(struct fixture *s, const struct kind *kind, const char *text)
{
    static char said[2200];
    struct outcome o = fixture_try_create(s, kind, text);
    snprintf(said, sizeof said, "%d %s: %s", o.http, o.reason, o.message);
    return said;
}

static struct mp at(struct fixture *s, const struct kind *kind, const char *name, const char *path)
{
    struct object *o = fixture_get(s, kind, name);
    assert_non_null(o);
    return doc_path(o->body, path);
}

static struct mp container(struct fixture *s, const char *pod, const char *path)
{
    return mp_path(mp_at(at(s, kind_pod, pod, "spec.containers"), 0), path);
}

static void assert_text(struct mp v, const char *text)
{
    struct str s = mp_str(v);
    if (!str_is(s, text)) fail_msg("is '%.*s', not '%s'", (int)s.n, s.p ? s.p : "", text);
}

#define POD(name, spec)                                                                            \
    "{'metadata':{'name':'" name "'},'spec':{'containers':[{'name':'c','image':'i'" spec "}]}}"

static void a_plain_pod_gets_account_priority_and_tolerations(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_pod, POD("p", ""));
    assert_text(at(s, kind_pod, "p", "spec.serviceAccountName"), "default");
    assert_text(at(s, kind_pod, "p", "spec.serviceAccount"), "default");
    assert_text(at(s, kind_pod, "p", "spec.preemptionPolicy"), "PreemptLowerPriority");
    assert_int_equal(mp_i64(at(s, kind_pod, "p", "spec.priority"), -1), 0);
    assert_int_equal(at(s, kind_pod, "p", "spec.tolerations").count, 2);
    assert_int_equal(at(s, kind_pod, "p", "spec.volumes").type, MP_END);
    fixture_close(s);
}

static void own_tolerations_are_kept(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(
        s, kind_pod,
        "{'metadata':{'name':'p'},'spec':{'containers':[{'name':'c'}],'tolerations':[{'key':"
        "'node.kubernetes.io/not-ready','operator':'Exists','tolerationSeconds':7}]}}");
    struct mp list = at(s, kind_pod, "p", "spec.tolerations");
    assert_int_equal(list.count, 2);
    assert_int_equal(mp_i64(mp_get(mp_at(list, 0), "tolerationSeconds"), 0), 7);
    assert_text(mp_get(mp_at(list, 1), "key"), "node.kubernetes.io/unreachable");
    fixture_close(s);
}

static void a_priority_comes_from_its_class(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_priorityclass,
                   "{'metadata':{'name':'high'},'value':1000,'preemptionPolicy':'Never'}");
    fixture_create(s, kind_pod,
                   "{'metadata':{'name':'p'},'spec':{'containers':[],'priorityClassName':'high'}}");
    assert_int_equal(mp_i64(at(s, kind_pod, "p", "spec.priority"), -1), 1000);
    assert_text(at(s, kind_pod, "p", "spec.preemptionPolicy"), "Never");
    assert_string_equal(
        refusal(s, kind_pod,
                "{'metadata':{'name':'q'},'spec':{'containers':[],'priorityClassName':'none'}}"),
        "403 Forbidden: pods \"q\" is forbidden: no PriorityClass with name none was found");
    assert_string_equal(
        refusal(s, kind_pod, "{'metadata':{'name':'q'},'spec':{'containers':[],'priority':9}}"),
        "403 Forbidden: pods \"q\" is forbidden: the integer value of priority (9) must not be "
        "provided in pod spec; priority admission controller computed 0 from the given "
        "PriorityClass name");
    fixture_close(s);
}

/* The same body gives another result after the change: the cached one is dropped. */
static void a_default_class_applies_once_it_exists(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_pod, POD("before", ""));
    fixture_create(s, kind_priorityclass,
                   "{'metadata':{'name':'usual'},'value':50,'globalDefault':true}");
    fixture_create(s, kind_pod, POD("while", ""));
    assert_string_equal(
        refusal(s, kind_priorityclass,
                "{'metadata':{'name':'other'},'value':60,'globalDefault':true}"),
        "403 Forbidden: priorityclasses.scheduling.k8s.io \"other\" is forbidden: PriorityClass "
        "usual is already marked as default. Only one default can exist");
    fixture_delete(s, kind_priorityclass, "usual");
    fixture_create(s, kind_pod, POD("after", ""));
    assert_int_equal(mp_i64(at(s, kind_pod, "before", "spec.priority"), -1), 0);
    assert_int_equal(mp_i64(at(s, kind_pod, "while", "spec.priority"), -1), 50);
    assert_text(at(s, kind_pod, "while", "spec.priorityClassName"), "usual");
    assert_int_equal(mp_i64(at(s, kind_pod, "after", "spec.priority"), -1), 0);
    fixture_close(s);
}

#define DEFAULTS                                                                                   \
    "{'metadata':{'name':'l'},'spec':{'limits':[{'type':'Container','default':{'cpu':'2','memory'" \
    ":'1Gi'},'defaultRequest':{'cpu':'1','memory':'512Mi'}}]}}"

static void containers_get_missing_defaults(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_limitrange, DEFAULTS);
    fixture_create(s, kind_pod,
                   POD("p", ",'resources':{'limits':{'cpu':'3'},'requests':{'cpu':'3'}}"));
    assert_text(container(s, "p", "resources.limits.cpu"), "3");
    assert_text(container(s, "p", "resources.limits.memory"), "1Gi");
    assert_text(container(s, "p", "resources.requests.memory"), "512Mi");
    assert_text(mp_get(at(s, kind_pod, "p", "metadata.annotations"), "kubernetes.io/limit-ranger"),
                "LimitRanger plugin set: memory request for container c; memory limit for "
                "container c");
    fixture_create(s, kind_pod, POD("q", ""));
    assert_text(container(s, "q", "resources.requests.cpu"), "1");
    assert_text(mp_get(at(s, kind_pod, "q", "metadata.annotations"), "kubernetes.io/limit-ranger"),
                "LimitRanger plugin set: cpu, memory request for container c; cpu, memory limit "
                "for container c");
    assert_text(status_path(fixture_get(s, kind_pod, "q")->status, "qosClass"), "Burstable");
    fixture_close(s);
}

static void a_default_limit_below_the_request_refuses_the_pod(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_limitrange, DEFAULTS);
    assert_string_equal(refusal(s, kind_pod, POD("p", ",'resources':{'requests':{'cpu':'3'}}")),
                        "422 Invalid: Pod \"p\" is invalid: spec.containers[0].resources.requests: "
                        "Invalid value: \"3\": must be less than or equal to cpu limit");
    fixture_create(s, kind_pod, POD("q", ",'resources':{'requests':{'cpu':'2'}}"));
    assert_text(container(s, "q", "resources.limits.cpu"), "2");
    fixture_close(s);
}

static void violated_limits_are_refused_in_kubernetes_words(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(
        s, kind_limitrange,
        "{'metadata':{'name':'l'},'spec':{'limits':[{'type':'Container','min':{'cpu':'100m'"
        "},'max':{'memory':'1Gi'},'maxLimitRequestRatio':{'cpu':'2'}}]}}");
#define SAID "403 Forbidden: pods \"p\" is forbidden: "
    assert_string_equal(refusal(s, kind_pod, POD("p", "")),
                        SAID "[minimum cpu usage per Container is 100m.  No request is specified, "
                             "maximum memory usage per Container is 1Gi.  No limit is specified, "
                             "cpu max limit to request ratio per Container is 2, but no request is "
                             "specified or request is 0]");
    assert_string_equal(
        refusal(s, kind_pod,
                POD("p", ",'resources':{'requests':{'cpu':'50m','memory':'1Gi'},'limits':{'cpu':"
                         "'75m','memory':'2Gi'}}")),
        SAID "[minimum cpu usage per Container is 100m, but request is 50m, maximum memory usage "
             "per Container is 1Gi, but limit is 2Gi]");
    assert_string_equal(
        refusal(s, kind_pod,
                POD("p", ",'resources':{'requests':{'cpu':'100m','memory':'1Gi'},'limits':{'cpu':"
                         "'250m','memory':'1Gi'}}")),
        SAID "cpu max limit to request ratio per Container is 2, but provided ratio is 2.500000");
    fixture_close(s);
}

static void equal_violations_are_reported_once(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(
        s, kind_limitrange,
        "{'metadata':{'name':'l'},'spec':{'limits':[{'type':'Container','min':{'cpu':'100m'"
        "}},{'type':'Pod','max':{'memory':'1Mi'}}]}}");
#define TWO(name)                                                                                  \
    "{'name':'" name "','resources':{'requests':{'cpu':'50m'},'limits':{'memory':'1Mi'}}}"
    assert_string_equal(
        refusal(s, kind_pod,
                "{'metadata':{'name':'p'},'spec':{'containers':[" TWO("a") "," TWO("b") "]}}"),
        SAID "[minimum cpu usage per Container is 100m, but request is 50m, maximum "
             "memory usage per Pod is 1Mi, but limit is 2097152]");
    fixture_close(s);
}

static void a_pod_is_bounded_as_a_whole_and_a_claim_by_its_size(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(
        s, kind_limitrange,
        "{'metadata':{'name':'l'},'spec':{'limits':[{'type':'Pod','max':{'cpu':'1'}},{"
        "'type':'PersistentVolumeClaim','min':{'storage':'1Gi'},'max':{'storage':'2Gi'}}]}}");
    assert_string_equal(
        refusal(s, kind_pod,
                "{'metadata':{'name':'p'},'spec':{'containers':[{'name':'a','resources':{'limits':{"
                "'cpu':'600m'}}},{'name':'b','resources':{'limits':{'cpu':'600m'}}}]}}"),
        SAID "maximum cpu usage per Pod is 1, but limit is 1200m");
#define CLAIM(size)                                                                                \
    "{'metadata':{'name':'c'},'spec':{'resources':{'requests':{'storage':'" size "'}}}}"
#define SAID_CLAIM "403 Forbidden: persistentvolumeclaims \"c\" is forbidden: "
    assert_string_equal(refusal(s, kind_pvc, CLAIM("3Gi")),
                        SAID_CLAIM "maximum storage usage per PersistentVolumeClaim is 2Gi, but "
                                   "request is 3Gi");
    assert_string_equal(refusal(s, kind_pvc, CLAIM("512Mi")),
                        SAID_CLAIM "minimum storage usage per PersistentVolumeClaim is 1Gi, but "
                                   "request is 512Mi");
    fixture_create(s, kind_pvc, CLAIM("1Gi"));
    fixture_close(s);
}

static void a_claim_gets_the_default_class_and_is_protected(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_storageclass,
                   "{'metadata':{'name':'fast','annotations':{'storageclass.kubernetes.io/"
                   "is-default-class':'true'}}}");
    fixture_create(s, kind_pvc, "{'metadata':{'name':'a'},'spec':{}}");
    fixture_create(s, kind_pvc, "{'metadata':{'name':'b'},'spec':{'storageClassName':''}}");
    assert_text(at(s, kind_pvc, "a", "spec.storageClassName"), "fast");
    assert_text(at(s, kind_pvc, "b", "spec.storageClassName"), "");
    assert_text(mp_at(at(s, kind_pvc, "a", "metadata.finalizers"), 0),
                "kubernetes.io/pvc-protection");
    fixture_create(s, kind_pv, "{'metadata':{'name':'v'},'spec':{}}");
    assert_text(mp_at(at(s, kind_pv, "v", "metadata.finalizers"), 0),
                "kubernetes.io/pv-protection");
    struct outcome o =
        fixture_edit(s, kind_pvc, "a", "spec.resources", "{'requests':{'storage':'5Gi'}}");
    assert_int_equal(o.http, 403);
    assert_string_equal(o.message, "persistentvolumeclaims \"a\" is forbidden: Only bound "
                                   "persistent volume claims can be expanded");
    fixture_close(s);
}

static void an_ingress_gets_the_default_class(void **state)
{
#define CLASS(name)                                                                                \
    "{'metadata':{'name':'" name "','annotations':{'ingressclass.kubernetes.io/is-default-class':" \
    "'true'}},'spec':{'controller':'a/b'}}"
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_ingressclass, CLASS("one"));
    fixture_create(s, kind_ingressclass,
                   "{'metadata':{'name':'other'},'spec':{'controller':'a/b'}}");
    fixture_create(s, kind_ingress, "{'metadata':{'name':'a'},'spec':{}}");
    fixture_create(s, kind_ingress,
                   "{'metadata':{'name':'b'},'spec':{'ingressClassName':'other'}}");
    fixture_create(s, kind_ingress,
                   "{'metadata':{'name':'c','annotations':{'kubernetes.io/ingress.class':'old'}},"
                   "'spec':{}}");
    assert_text(at(s, kind_ingress, "a", "spec.ingressClassName"), "one");
    assert_text(at(s, kind_ingress, "b", "spec.ingressClassName"), "other");
    assert_int_equal(at(s, kind_ingress, "c", "spec.ingressClassName").type, MP_END);
    fixture_advance(s, 1000);
    /* Of equally new classes, the one with the lowest name wins. */
    fixture_create(s, kind_ingressclass, CLASS("y"));
    fixture_create(s, kind_ingressclass, CLASS("two"));
    fixture_create(s, kind_ingressclass, CLASS("z"));
    fixture_create(s, kind_ingress, "{'metadata':{'name':'d'},'spec':{}}");
    assert_text(at(s, kind_ingress, "d", "spec.ingressClassName"), "two");
    fixture_close(s);
}

static void a_runtime_class_adds_overhead_and_scheduling(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(
        s, kind_runtimeclass,
        "{'metadata':{'name':'vm'},'handler':'vm','overhead':{'podFixed':{'cpu':'250m'}},"
        "'scheduling':{'nodeSelector':{'vm':'yes'},'tolerations':[{'key':'vm','operator':"
        "'Exists'},{'key':'big','operator':'Equal','value':'yes'}]}}");
    fixture_create(
        s, kind_pod,
        "{'metadata':{'name':'p'},'spec':{'containers':[],'runtimeClassName':'vm',"
        "'tolerations':[{'key':'vm','operator':'Exists'},{'key':'big','operator':'Exists'}]"
        "}}");
    /* Two of its own, which cover those of the class, and the two defaults for unreachable
     * nodes. */
    assert_int_equal(at(s, kind_pod, "p", "spec.tolerations").count, 4);
    assert_text(at(s, kind_pod, "p", "spec.overhead.cpu"), "250m");
    assert_text(at(s, kind_pod, "p", "spec.nodeSelector.vm"), "yes");
    assert_string_equal(
        refusal(s, kind_pod,
                "{'metadata':{'name':'p2'},'spec':{'containers':[],'runtimeClassName':'no'}}"),
        "403 Forbidden: pods \"p2\" is forbidden: pod rejected: RuntimeClass \"no\" not found");
    fixture_close(s);
}

static void pods_of_one_template_share_the_admitted_body(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_limitrange, DEFAULTS);
    fixture_create(
        s, kind_replicaset,
        "{'metadata':{'name':'r'},'spec':{'replicas':3,'selector':{'matchLabels':{'a':'b'}},"
        "'template':{'metadata':{'labels':{'a':'b'}},'spec':{'containers':[{'name':'c'}]}}}}");
    fixture_advance(s, 500);
    assert_int_equal(fixture_count_pods(s, NULL, true), 3);
    struct actor *first = world_first(s->world, kind_pod, NULL);
    assert_text(
        mp_path(mp_at(doc_path(first->object->body, "spec.containers"), 0), "resources.limits.cpu"),
        "2");
    for (struct actor *a = first; a; a = world_next(a, NULL))
        assert_ptr_equal(a->object->body, first->object->body);
    fixture_close(s);
}

#define SECCOMP "seccomp.security.alpha.kubernetes.io/"

static void a_seccomp_profile_is_written_as_field_and_annotation(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(
        s, kind_pod,
        "{'metadata':{'name':'p','annotations':{'" SECCOMP "pod':'docker/default'}},'spec':"
        "{'containers':[{'name':'c','securityContext':{'seccompProfile':{'type':'Localhost',"
        "'localhostProfile':'a.json'}}}]}}");
    assert_text(at(s, kind_pod, "p", "spec.securityContext.seccompProfile.type"), "RuntimeDefault");
    struct mp notes = at(s, kind_pod, "p", "metadata.annotations");
    assert_text(mp_get(notes, "container." SECCOMP "c"), "localhost/a.json");
    assert_int_equal(notes.count, 2);
    fixture_close(s);
}

#define ARMOR "container.apparmor.security.beta.kubernetes.io/"

static void an_apparmor_profile_is_written_for_each_container(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    fixture_create(s, kind_pod,
                   "{'metadata':{'name':'p','annotations':{'" ARMOR "d':'localhost/x'}},'spec':{"
                   "'securityContext':{'appArmorProfile':{'type':'Unconfined'}},'containers':[{"
                   "'name':'c'},{'name':'d'}]}}");
    struct mp notes = at(s, kind_pod, "p", "metadata.annotations");
    struct mp d = mp_at(at(s, kind_pod, "p", "spec.containers"), 1);
    assert_text(mp_get(notes, ARMOR "c"), "unconfined");
    assert_int_equal(container(s, "p", "securityContext").type, MP_END); /* the pod's is enough */
    assert_text(mp_path(d, "securityContext.appArmorProfile.localhostProfile"), "x");
    assert_int_equal(notes.count, 2);
    fixture_close(s);
}

static void what_no_node_can_do_is_refused(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    assert_string_equal(
        refusal(s, kind_pod,
                "{'metadata':{'name':'p'},'spec':{'containers':[],'os':{'name':'windows'}}}"),
        "422 Invalid: Pod \"p\" is invalid: spec.os.name: Forbidden: nodes run Linux only; use an "
        "image for Linux");
    assert_non_null(strstr(
        refusal(
            s, kind_pod,
            "{'metadata':{'name':'p'},'spec':{'containers':[],'os':{'name':'windows'},'volumes':[{"
            "'name':'a','rbd':{'image':'d'}},{'name':'b','rbd':{'image':'d'}},{'name':'c',"
            "'rbd':{'image':'d'}}]}}"),
        " more"));
    fixture_create(s, kind_pod, POD("q", ""));
    assert_int_equal(fixture_edit(s, kind_pod, "q", "spec.ephemeralContainers",
                                  "[{'name':'d','lifecycle':{'stopSignal':'SIGINT'}}]")
                         .http,
                     422);
    assert_int_equal(
        fixture_edit(s, kind_pod, "q", "spec.ephemeralContainers", "[{'name':'d'}]").http, 200);
    fixture_close(s);
}

/* The cached result of an equal pod is dropped with the labels that it depends on. */
static void a_namespace_enforces_pod_security(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    static const char *const privileged = POD("%s", ",'securityContext':{'privileged':true}");
    char early[200], late[200];
    snprintf(early, sizeof early, privileged, "early");
    snprintf(late, sizeof late, privileged, "late");
    fixture_create(s, kind_pod, early);
    fixture_edit(s, kind_namespace, "default", "metadata.labels",
                 "{'pod-security.kubernetes.io/enforce':'baseline'}");
    assert_string_equal(refusal(s, kind_pod, late),
                        "403 Forbidden: pods \"late\" is forbidden: violates PodSecurity "
                        "\"baseline:latest\": privileged (container \"c\" must not set "
                        "securityContext.privileged=true)");
    /* Only another image is looked at again. */
    assert_int_equal(fixture_edit(s, kind_pod, "early", "metadata.labels", "{'a':'b'}").http, 200);
    assert_int_equal(
        fixture_edit(s, kind_pod, "early", "spec.containers",
                     "[{'name':'c','image':'j','securityContext':{'privileged':true}}]")
            .http,
        403);
    admission_set_security(s->world->admission, false); /* a master of an earlier build is there */
    fixture_create(s, kind_pod, late);
    fixture_close(s);
}

static void the_lowest_name_wins_among_the_newest_default_storage_classes(void **state)
{
    (void)state;
    static const char *const names[] = {"a", "y", "x", "z", "local-path"};
    struct fixture *s = fixture_open(NULL);
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        mem_auto char *text = mem_printf("{'metadata':{'name':'%s','annotations':{"
                                         "'storageclass.kubernetes.io/is-default-class':'true'}}}",
                                         names[i]);
        fixture_create(s, kind_storageclass, text);
        if (!i) fixture_advance(s, 1000);
    }
    fixture_create(s, kind_pvc, "{'metadata':{'name':'c'},'spec':{}}");
    assert_text(at(s, kind_pvc, "c", "spec.storageClassName"), "x");
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_plain_pod_gets_account_priority_and_tolerations),
        cmocka_unit_test(own_tolerations_are_kept),
        cmocka_unit_test(a_priority_comes_from_its_class),
        cmocka_unit_test(a_default_class_applies_once_it_exists),
        cmocka_unit_test(containers_get_missing_defaults),
        cmocka_unit_test(a_default_limit_below_the_request_refuses_the_pod),
        cmocka_unit_test(violated_limits_are_refused_in_kubernetes_words),
        cmocka_unit_test(equal_violations_are_reported_once),
        cmocka_unit_test(a_pod_is_bounded_as_a_whole_and_a_claim_by_its_size),
        cmocka_unit_test(a_claim_gets_the_default_class_and_is_protected),
        cmocka_unit_test(an_ingress_gets_the_default_class),
        cmocka_unit_test(a_runtime_class_adds_overhead_and_scheduling),
        cmocka_unit_test(a_seccomp_profile_is_written_as_field_and_annotation),
        cmocka_unit_test(an_apparmor_profile_is_written_for_each_container),
        cmocka_unit_test(what_no_node_can_do_is_refused),
        cmocka_unit_test(a_namespace_enforces_pod_security),
        cmocka_unit_test(pods_of_one_template_share_the_admitted_body),
        cmocka_unit_test(the_lowest_name_wins_among_the_newest_default_storage_classes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
