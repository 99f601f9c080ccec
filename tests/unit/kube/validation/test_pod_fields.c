/* Fields that pods have since Kubernetes 1.20, and what is wrong with them in Kubernetes' words. */
#include "kube/validation/validate_helper.h"

#define POD(spec)         "{'metadata':{'name':'p'},'spec':{" spec "}}"
#define POD_C(container)  POD("'containers':[{'name':'c','image':'i'," container "}]")
#define POD_INIT(init)    POD(GOOD ",'initContainers':[{'name':'i','image':'i'," init "}]")
#define POD_V(volume)     POD(GOOD ",'volumes':[{'name':'v'," volume "}]")
#define PROJECTED(source) POD_V("'projected':{'sources':[{" source "}]}")
#define LIVE              "'livenessProbe':{'exec':{'command':['a']}}"

struct row {
    const char *pod, *want; /* want: the beginning of a cause; "": the pod is valid */
};

static void assert_rows(const struct row *rows, size_t count)
{
    for (size_t i = 0; i < count; i++) assert_cause("pods", rows[i].pod, NULL, rows[i].want);
}
#define ASSERT_ROWS(rows) assert_rows(rows, sizeof(rows) / sizeof *(rows))

static void only_sidecars_have_probes_and_hooks(void **state)
{
    (void)state;
    static const struct row rows[] = {
        {POD_INIT("'restartPolicy':'Always','lifecycle':{'preStop':{'sleep':{'seconds':1}}}," LIVE),
         ""},
        {POD_INIT(LIVE),
         "spec.initContainers[0].livenessProbe|FieldValueForbidden|Forbidden: may not be set for "
         "init containers without restartPolicy=Always\n"},
        {POD_INIT("'lifecycle':{'preStop':{'sleep':{'seconds':1}}}"),
         "spec.initContainers[0].lifecycle|FieldValueForbidden|Forbidden: may not be set"},
        {POD_INIT("'restartPolicy':'Sometimes'"),
         "spec.initContainers[0].restartPolicy|FieldValueNotSupported|Unsupported value: "
         "\"Sometimes\": supported values: \"Always\", \"Never\", \"OnFailure\"\n"},
    };
    ASSERT_ROWS(rows);
}

static void restart_rules_and_resize_policies(void **state)
{
    (void)state;
#define RULES(rule)    "'restartPolicy':'Never','restartPolicyRules':[{" rule "}]"
#define RESIZE(policy) "'resizePolicy':[{'resourceName':'cpu','restartPolicy':'" policy "'}]"
    static const struct row rows[] = {
        {POD_C(RULES("'action':'Restart','exitCodes':{'operator':'In','values':[42]}")), ""},
        {POD_C("'restartPolicyRules':[{}]"),
         "spec.containers[0].restartPolicy|FieldValueRequired|Required value: must specify "
         "restartPolicy when restart rules are used\n"},
        {POD_C(RULES("'action':'Stop','exitCodes':{'operator':'In'}")),
         "spec.containers[0].restartPolicyRules[0].action|FieldValueNotSupported|"},
        {POD_C(RULES("'action':'Restart'")),
         "spec.containers[0].restartPolicyRules[0].exitCodes|FieldValueRequired|Required value: "
         "must be specified\n"},
        {POD_C(RULES("'action':'Restart','exitCodes':{'operator':'Is'}")),
         "restartPolicyRules[0].exitCodes.operator|FieldValueNotSupported|"},
        {POD_C(RESIZE("NotRequired")), ""},
        {POD_C(RESIZE("Maybe")), "spec.containers[0].resizePolicy|FieldValueNotSupported|"},
        {POD("'restartPolicy':'Never','containers':[{'name':'c','image':'i'," RESIZE(
             "RestartContainer") "}]"),
         "spec.containers[0].resizePolicy|FieldValueInvalid|Invalid value: \"RestartContainer\": "
         "must be 'NotRequired' when pod `restartPolicy` is 'Never'\n"},
        {POD_INIT(RESIZE("RestartContainer")),
         "spec.initContainers[0].resizePolicy[0].restartPolicy|FieldValueInvalid|"},
    };
    ASSERT_ROWS(rows);
}

static void the_end_of_a_container(void **state)
{
    (void)state;
#define SLEEP(seconds) "'lifecycle':{'preStop':{'sleep':{'seconds':" seconds "}}}"
    static const struct row rows[] = {
        {POD_C(SLEEP("30")), ""},
        {POD_C(SLEEP("0")), ""},
        {POD_C(SLEEP("31")),
         "spec.containers[0].lifecycle.preStop.sleep|FieldValueInvalid|Invalid value: 31: must be "
         "non-negative and less than terminationGracePeriodSeconds (30)\n"},
        {POD("'terminationGracePeriodSeconds':60,'containers':[{'name':'c','image':'i'," SLEEP(
             "60") "}]"),
         ""},
        {POD_C("'lifecycle':{'stopSignal':'SIGUSR1'}"),
         "spec.containers[0].lifecycle.stopSignal|FieldValueForbidden|Forbidden: may not be set "
         "for "
         "containers with empty `spec.os.name`\n"},
        {POD("'os':{'name':'linux'},'containers':[{'name':'c','image':'i','lifecycle':"
             "{'stopSignal':'SIGRTMIN+3'}}]"),
         ""},
    };
    ASSERT_ROWS(rows);
}

static void systems_users_and_host_names(void **state)
{
    (void)state;
#define WINDOWS "'securityContext':{'windowsOptions':{'runAsUserName':'a'}}"
    static const struct row rows[] = {
        {POD(GOOD ",'os':{'name':'linux'},'hostUsers':true"), ""},
        {POD(GOOD ",'os':{'name':'plan9'}"),
         "spec.os|FieldValueNotSupported|Unsupported value: \"plan9\": supported values: "
         "\"linux\", \"windows\"\n"},
        {POD(GOOD ",'os':{}"), "spec.os.name|FieldValueRequired|Required value\n"},
        {POD(GOOD ",'os':{'name':'linux'}," WINDOWS),
         "spec.securityContext.windowsOptions|FieldValueForbidden|Forbidden: windows options "
         "cannot be set for a linux pod\n"},
        {POD(GOOD ",'os':{'name':'windows'}," WINDOWS), ""},
        {POD(GOOD ",'os':{'name':'windows'},'hostPID':true,'hostIPC':false"),
         "spec.hostPID|FieldValueForbidden|Forbidden: cannot be set for a windows pod\n"},
        {POD("'os':{'name':'windows'},'containers':[{'name':'c','image':'i','securityContext':"
             "{'runAsUser':0}}]"),
         "spec.containers[0].securityContext.runAsUser|FieldValueForbidden|"},
        {POD(GOOD ",'hostUsers':false,'hostPID':true"),
         "spec.HostPID|FieldValueForbidden|Forbidden: when `hostUsers` is false\n"},
        {POD(GOOD ",'hostnameOverride':'a.example.com'"), ""},
        {POD(GOOD ",'hostnameOverride':'a','setHostnameAsFQDN':true"),
         "spec.hostnameOverride|FieldValueForbidden|Forbidden: may not be specified when "
         "setHostnameAsFQDN is true\n"},
        {POD(GOOD ",'hostnameOverride':'A'"), "spec.hostnameOverride|FieldValueInvalid|"},
        {POD(GOOD
             ",'hostnameOverride':'aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa.aaaaaaaaaaaaaaaaaaa"
             "aaaaa'"),
         "spec.hostnameOverride|FieldValueTooLong|Too long: may not be more than 64 bytes\n"},
    };
    ASSERT_ROWS(rows);
}

static void resources_of_the_whole_pod(void **state)
{
    (void)state;
#define WHOLE(resources, own)                                                                      \
    POD("'resources':{" resources "},'containers':[{'name':'c','image':'i','resources':{" own "}}" \
        "]")
    static const struct row rows[] = {
        {WHOLE("'requests':{'cpu':'2'},'limits':{'memory':'1Gi'}", "'requests':{'cpu':'1'}"), ""},
        {WHOLE("'requests':{'cpu':'500m'}", "'requests':{'cpu':'1'}"),
         "spec.resources.requests[cpu]|FieldValueInvalid|Invalid value: \"500m\": must be greater "
         "than or equal to aggregate container requests of 1\n"},
        {WHOLE("'limits':{'memory':'1Gi'}", "'limits':{'memory':'2Gi'}"),
         "spec.resources.containers[0][memory].limits|FieldValueInvalid|Invalid value: \"2Gi\": "
         "must be less than or equal to pod limits of 1Gi\n"},
        {WHOLE("'requests':{'ephemeral-storage':'1'}", ""),
         "spec.resources.requests[ephemeral-storage]|FieldValueNotSupported|Unsupported value: "
         "\"ephemeral-storage\": supported values: \"cpu\", \"hugepages-\", \"memory\"\n"},
        {WHOLE("'claims':[{'name':'a'}]", ""),
         "spec.resources.claims|FieldValueForbidden|Forbidden: claims may not be set for Resources "
         "at pod-level\n"},
        {POD(GOOD ",'resourceClaims':[{'name':'a'}]"),
         "must specify one of: `resourceClaimName`, `resourceClaimTemplateName`\n"},
    };
    ASSERT_ROWS(rows);
}

static void profiles_and_policies(void **state)
{
    (void)state;
#define ARMOR(profile) POD_C("'securityContext':{'appArmorProfile':{" profile "}}")
#define NOTED                                                                                      \
    "{'metadata':{'name':'p','annotations':{'container.apparmor.security.beta.kubernetes.io/c':"   \
    "'%s'}},'spec':{" GOOD ",'securityContext':{'appArmorProfile':{'type':'Localhost',"            \
    "'localhostProfile':'a'}}}}"
    static const struct row rows[] = {
        {ARMOR("'type':'Localhost','localhostProfile':'a'"), ""},
        {ARMOR("'type':'Localhost'"),
         "appArmorProfile.localhostProfile|FieldValueRequired|Required value: must be set when "
         "AppArmor type is Localhost\n"},
        {ARMOR("'type':'RuntimeDefault','localhostProfile':'a'"),
         "can only be set when AppArmor type is Localhost\n"},
        {ARMOR(""), "appArmorProfile.type|FieldValueRequired|Required value: type is required when "
                    "appArmorProfile is set\n"},
        {ARMOR("'type':'Mine'"), "appArmorProfile.type|FieldValueNotSupported|"},
        {POD(GOOD ",'securityContext':{'supplementalGroupsPolicy':'Drop'}"),
         "supplementalGroupsPolicy|FieldValueNotSupported|Unsupported value: \"Drop\": supported "
         "values: \"Merge\", \"Strict\"\n"},
        {POD(GOOD ",'securityContext':{'seLinuxChangePolicy':''}"),
         "seLinuxChangePolicy|FieldValueNotSupported|"},
        {POD_C("'securityContext':{'procMount':'Half'}"), "procMount|FieldValueNotSupported|"},
    };
    ASSERT_ROWS(rows);
    mem_auto char *same = mem_printf(NOTED, "localhost/a"),
                  *other = mem_printf(NOTED, "unconfined");
    assert_cause("pods", same, NULL, "");
    assert_cause("pods", other, NULL, "");
}

static void mounts_variables_and_searches(void **state)
{
    (void)state;
#define MOUNT(more) POD_C("'volumeMounts':[{'name':'v','mountPath':'/m'," more "}]")
#define FILE_KEY(volume)                                                                           \
    POD("'volumes':[{'name':'v'," volume "}],'containers':[{'name':'c','image':'i','env':[{"       \
        "'name':'A','valueFrom':{'fileKeyRef':{'volumeName':'v','path':'f','key':'B'}}}]}]")
    static const struct row rows[] = {
        {MOUNT("'recursiveReadOnly':'IfPossible'"),
         "recursiveReadOnly|FieldValueForbidden|Forbidden: may only be specified when readOnly is "
         "true\n"},
        {MOUNT("'recursiveReadOnly':'Yes'"), "recursiveReadOnly|FieldValueNotSupported|"},
        {MOUNT("'subPath':'a','subPathExpr':'b'"),
         "volumeMounts[0].subPathExpr|FieldValueInvalid|Invalid value: \"b\": subPathExpr and "
         "subPath are mutually exclusive\n"},
        {FILE_KEY("'emptyDir':{}"), ""},
        {FILE_KEY("'hostPath':{'path':'/a'}"),
         "spec.containers[0].env[0].valueFrom.fileKeyRef.volumeName|FieldValueInvalid|Invalid "
         "value: \"v\": referenced volume must be of type emptyDir\n"},
        {POD_C("'env':[{'name':'1 a%','value':'b'}]"), ""},
        {POD_C("'env':[{'name':'A','valueFrom':{'fieldRef':{'fieldPath':'status.hostIPs'}}},{"
               "'name':'B','valueFrom':{'resourceFieldRef':{'resource':'limits.hugepages-2Mi'}}}]"),
         ""},
        {POD(GOOD ",'dnsConfig':{'searches':['.','_tcp.a.','b']}"), ""},
    };
    ASSERT_ROWS(rows);
}

static void new_kinds_of_volumes(void **state)
{
    (void)state;
#define CERTIFICATE(more)                                                                          \
    PROJECTED("'podCertificate':{'signerName':'a.com/b','keyType':'ED25519'" more "}")
    static const struct row rows[] = {
        {POD_V("'image':{'reference':'a'}"), ""},
        {POD_V("'image':{}"), "spec.volumes[0].image.reference|FieldValueRequired|"},
        {POD_V("'ephemeral':{'volumeClaimTemplate':{'spec':{'accessModes':['ReadWriteOnce'],"
               "'resources':{'requests':{'storage':'1Gi'}}}}}"),
         ""},
        {POD_V("'ephemeral':{}"), "ephemeral.volumeClaimTemplate|FieldValueRequired|"},
        {PROJECTED("'clusterTrustBundle':{'name':'a','path':'b'}"), ""},
        {PROJECTED("'clusterTrustBundle':{'path':'b'}"),
         "sources[0].clusterTrustBundle|FieldValueRequired|Required value: either name or "
         "signerName must be specified\n"},
        {PROJECTED("'clusterTrustBundle':{'name':'a','signerName':'a.com/b','path':'b'}"),
         "only one of name and signerName may be used\n"},
        {CERTIFICATE(",'keyPath':'k','maxExpirationSeconds':3600"), ""},
        {CERTIFICATE(""), "specify at least one of credentialBundlePath, keyPath, and "
                          "certificateChainPath\n"},
        {CERTIFICATE(",'keyPath':'k','maxExpirationSeconds':3599"),
         "if provided, maxExpirationSeconds must be >= 3600\n"},
        {CERTIFICATE(",'keyPath':'k','certificateChainPath':'k'"), "conflicting duplicate paths\n"},
    };
    ASSERT_ROWS(rows);
}

#define DEBUGGED(list) POD(GOOD ",'ephemeralContainers':[" list "]")
#define DEBUGGER       "{'name':'d','image':'busybox','targetContainerName':'c'}"

/* Compares the causes of a change through a subresource of a pod. */
static void assert_part(const char *subresource, const char *now, const char *old, const char *want)
{
    struct causes causes = validated_part("pods", subresource, now, old);
    struct buf text buf_auto = BUF_INIT;
    causes_print(&causes, &text);
    causes_free(&causes);
    if (*want ? !strstr(text.data, want) : text.len)
        fail_msg("\n%s\ngot:\n%s\nwant:\n%s", now, text.data, want);
}

static void assert_debug(const char *now, const char *old, const char *want)
{
    assert_part("ephemeralcontainers", now, old, want);
}

static void ephemeral_containers_are_only_added(void **state)
{
    (void)state;
    assert_cause("pods", DEBUGGED(DEBUGGER), NULL,
                 "spec.ephemeralContainers|FieldValueForbidden|Forbidden: cannot be set on create");
    assert_debug(DEBUGGED(DEBUGGER), POD(GOOD), "");
    assert_debug(DEBUGGED("{'name':'d','image':'other','targetContainerName':'c'}"),
                 DEBUGGED(DEBUGGER), "existing ephemeral containers \"d\" may not be changed\n");
    assert_debug(POD(GOOD), DEBUGGED(DEBUGGER),
                 "existing ephemeral containers \"d\" may not be removed\n");
    assert_debug(DEBUGGED("{'name':'c','image':'i'}"), POD(GOOD),
                 "spec.ephemeralContainers[0].name|FieldValueDuplicate|Duplicate value: \"c\"\n");
    assert_debug(DEBUGGED("{'name':'d','image':'i','targetContainerName':'x'}"), POD(GOOD),
                 "ephemeralContainers[0].targetContainerName|FieldValueNotFound|Not found: \"x\"");
    assert_debug(DEBUGGED("{'name':'d','image':'i','ports':[{'containerPort':1}]}"), POD(GOOD),
                 "spec.ephemeralContainers[0].ports|FieldValueForbidden|Forbidden: cannot be set "
                 "for an Ephemeral Container\n");
    assert_debug(DEBUGGED("{'name':'d'}"), POD(GOOD),
                 "spec.ephemeralContainers[0].image|FieldValueRequired|");
    /* A usual update keeps them. */
    assert_cause("pods", DEBUGGED(DEBUGGER), POD(GOOD), "spec|FieldValueForbidden|Forbidden: pod");
}

static void an_ephemeral_container_that_was_stored_without_resources_is_unchanged(void **state)
{
    (void)state;
    buf_auto struct buf old = doc_of(DEBUGGED(
        "{'name':'d','image':'busybox','targetContainerName':'c','imagePullPolicy':'Always',"
        "'terminationMessagePath':'/dev/termination-log','terminationMessagePolicy':'File'}"));
    buf_auto struct buf sent = doc_of(DEBUGGED(DEBUGGER ",{'name':'e','image':'i'}")),
                        now = BUF_INIT;
    struct causes causes = {0};
    defaults_apply(kind_pod, doc_mp(&sent), &now);
    validate_document(kind_pod, doc_mp(&now), doc_mp(&old), "ephemeralcontainers", &causes);
    assert_int_equal(causes.count, 0);
}

static void a_resize_changes_only_cpu_and_memory(void **state)
{
    (void)state;
#define REQUESTS(amounts)  "'resources':{'requests':{" amounts "}}"
#define POD_LEVEL(amounts) POD(GOOD "," REQUESTS(amounts))
    static const char *const cases[][3] = {
        {POD_LEVEL("'cpu':'2','memory':'1Gi'"), POD_LEVEL("'cpu':'1'"), ""},
        {POD_LEVEL("'memory':'1Gi'"), POD_LEVEL("'cpu':'1'"),
         "pod-level resource requests cannot be removed"},
        {POD(GOOD), POD_LEVEL("'cpu':'1'"), "pod-level resources cannot be removed"},
        {POD_LEVEL("'cpu':'1','hugepages-2Mi':'2Mi'"), POD_LEVEL("'cpu':'1'"),
         "are mutable at pod-level"},
        {POD_INIT(REQUESTS("'cpu':'2'")), POD_INIT(REQUESTS("'cpu':'1'")), ""},
        {POD_INIT(REQUESTS("'cpu':'1','ephemeral-storage':'1'")), POD_INIT(REQUESTS("'cpu':'1'")),
         "spec.initContainers[0]|FieldValueForbidden|Forbidden: only cpu and memory resources for "
         "init"},
        /* A mutating webhook can make these changes. */
        {POD_C("'workingDir':'/x'"), POD(GOOD), "only cpu and memory resources are mutable"},
        {POD(GOOD ",'hostPID':true"), POD(GOOD), "only cpu and memory resources are mutable"},
        {POD(GOOD),
         "{'metadata':{'name':'a','namespace':'default','annotations':{'kubernetes.io/"
         "config.mirror':'x'}},'spec':{" GOOD "}}",
         "static pods cannot be resized"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        assert_part("resize", cases[i][0], cases[i][1], cases[i][2]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_sidecars_have_probes_and_hooks),
        cmocka_unit_test(restart_rules_and_resize_policies),
        cmocka_unit_test(the_end_of_a_container),
        cmocka_unit_test(systems_users_and_host_names),
        cmocka_unit_test(resources_of_the_whole_pod),
        cmocka_unit_test(profiles_and_policies),
        cmocka_unit_test(mounts_variables_and_searches),
        cmocka_unit_test(new_kinds_of_volumes),
        cmocka_unit_test(ephemeral_containers_are_only_added),
        cmocka_unit_test(an_ephemeral_container_that_was_stored_without_resources_is_unchanged),
        cmocka_unit_test(a_resize_changes_only_cpu_and_memory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
