/* Validation of pods. */
#include "kube/validation/validate_helper.h"

#include "kube/validation/checker.h"

/* A pod named p whose spec is `spec`, and one whose container has `container` in it. */
#define POD(spec) "{'metadata':{'name':'p'},'spec':{" spec "}}"

#define POD_C(container) POD("'containers':[{'name':'c','image':'i'," container "}]")

static void dns_security_and_resources_of_a_pod(void **state)
{
    (void)state;
    static const struct {
        const char *pod, *want;
    } cases[] = {
        {POD_C("'env':[{'name':'A','valueFrom':{'fieldRef':{'fieldPath':'metadata.zip'}}}]"),
         "spec.containers[0].env[0].valueFrom.fieldRef.fieldPath|FieldValueInvalid|Invalid value: "
         "\"metadata.zip\": error converting fieldPath: field label not supported: "
         "metadata.zip\n"},
        {POD_C("'env':[{'name':'A','valueFrom':{'fieldRef':{'fieldPath':'status.phase'}}}]"),
         "fieldPath|FieldValueNotSupported|Unsupported value: \"status.phase\""},
        {POD_C("'env':[{'name':'A','valueFrom':{'fieldRef':{'fieldPath':'spec.x[\\u0027a\\u0027]'}}"
               "}]"),
         "does not support subscript\n"},
        {POD_C("'env':[{'name':'A','valueFrom':{'fieldRef':{'fieldPath':'metadata.labels[\\u0027]'}"
               "}}]"),
         "field label not supported: metadata.labels[']\n"},
        {POD_C("'resources':{'requests':{'foo':'1'}}"),
         "spec.containers[0].resources.requests[foo]|FieldValueInvalid|Invalid value: \"foo\": "
         "must "
         "be a standard resource type or fully "
         "qualified\nspec.containers[0].resources.requests[foo]"
         "|FieldValueInvalid|Invalid value: \"foo\": must be a standard resource for containers\n"},
        {POD_C("'lifecycle':{'preStop':{}}"),
         "spec.containers[0].lifecycle.preStop|FieldValueRequired|Required value: must specify a "
         "handler type\n"},
        {POD_C("'securityContext':{'privileged':true,'allowPrivilegeEscalation':false}"),
         "cannot set `allowPrivilegeEscalation` to false and `privileged` to true\n"},
        {POD_C("'securityContext':{'seccompProfile':{'type':'Localhost'}}"),
         "seccompProfile.localhostProfile|FieldValueRequired|Required value: must be set when "
         "seccomp type is Localhost\n"},
        {POD_C("'securityContext':{'seccompProfile':{'type':'Localhost','localhostProfile':'/a'}}"),
         "seccompProfile.localhostProfile|FieldValueInvalid|Invalid value: \"/a\": must be a "
         "relative path\n"},
        {POD(GOOD ",'securityContext':{'seccompProfile':{'type':'None'}}"),
         "spec.securityContext.seccompProfile.type|FieldValueNotSupported"},
        {POD(GOOD ",'securityContext':{'sysctls':[{'name':'kernel.shm','value':'1'},"
                  "{'name':'kernel.shm','value':'2'}]}"),
         "spec.securityContext.sysctls[1].name|FieldValueDuplicate"},
        {POD(GOOD ",'securityContext':{'fsGroupChangePolicy':'Sometimes'}"),
         "spec.securityContext.fsGroupChangePolicy|FieldValueNotSupported"},
        {POD(GOOD ",'dnsPolicy':'None'"), "spec.dnsConfig|FieldValueRequired"},
        {POD(GOOD ",'dnsConfig':{'nameservers':['x']}"),
         "spec.dnsConfig.nameservers[0]|FieldValueInvalid|Invalid value: \"x\": must be a valid IP "
         "address, (e.g. 10.9.8.7 or 2001:db8::ffff)\n"},
        {POD(GOOD ",'readinessGates':[{'conditionType':'a b'}]"),
         "spec.readinessGates[0].conditionType|FieldValueInvalid"},
        {POD(GOOD ",'hostAliases':[{'ip':'x'}]"),
         "spec.hostAliases[0].ip|FieldValueInvalid|Invalid value: \"x\": must be a valid IP "
         "address, (e.g. 10.9.8.7 or 2001:db8::ffff)\n"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_cause("pods", cases[i].pod, NULL, cases[i].want);
    assert_causes(
        "pods",
        POD_C("'env':[{'name':'A','valueFrom':{'fieldRef':{'fieldPath':"
              "'metadata.labels[\\u0027a/b\\u0027]'}}},{'name':'B','valueFrom':{'fieldRef':"
              "{'fieldPath':'status.podIPs'}}}],'resources':{'limits':{'cpu':'1',"
              "'hugepages-2Mi':'2Mi','example.com/gpu':'1'}},'lifecycle':{'preStop':"
              "{'exec':{'command':['a']}}}"),
        NULL, "");
}

static void sysctls_have_dotted_names(void **state)
{
    (void)state;
    static const char *const good[] = {
        "kernel.shmmax", "net.ipv4.tcp_tw", "a-b.c-_d", "a", "0", "net/ipv4/conf.eth0/forwarding"};
    static const char *const bad[] = {
        "foo-", "kernel.shmmax,bar", ".a", "a.", "a..b", "_a", "a._b", "a-.b", "A", "42 ", "a/"};
    for (size_t i = 0; i < sizeof good / sizeof *good; i++)
        if (name_check_sysctl(str_of(good[i]))) fail_msg("%s", good[i]);
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        if (!name_check_sysctl(str_of(bad[i]))) fail_msg("%s", bad[i]);
    assert_cause("pods", POD(GOOD ",'securityContext':{'sysctls':[{'name':'foo-','value':'b'}]}"),
                 NULL,
                 "spec.securityContext.sysctls[0].name|FieldValueInvalid|Invalid value: \"foo-\": "
                 "must have at most 253 characters and match regex ");
}

/* A pod with this volume, and with a claim for raw devices. */
#define POD_V(volume) POD(GOOD ",'volumes':[{'name':'v'," volume "}]")
#define POD_DEVICE(device, volume)                                                                 \
    POD("'containers':[{'name':'c','image':'i','volumeDevices':[" device                           \
        "]}],'volumes':[{'name':'v'," volume "}]")
#define NEAR(term)                                                                                 \
    POD(GOOD ",'affinity':{'nodeAffinity':{'requiredDuringSchedulingIgnoredDuringExecution':{"     \
             "'nodeSelectorTerms':[{" term "}]}}}")

static void affinity_and_spread_constraints(void **state)
{
    (void)state;
    static const struct {
        const char *pod, *want;
    } cases[] = {
        {NEAR("'matchExpressions':[{'key':'a','operator':'Gt','values':['1','2']}]"),
         "nodeSelectorTerms[0].matchExpressions[0].values|FieldValueRequired|Required value: must "
         "be specified single value when `operator` is 'Lt' or 'Gt'\n"},
        {NEAR("'matchExpressions':[{'key':'a','operator':'Near'}]"),
         "matchExpressions[0].operator|FieldValueInvalid|Invalid value: \"Near\": not a valid "
         "selector operator\n"},
        {NEAR("'matchFields':[{'key':'spec.x','operator':'In','values':['n']}]"),
         "matchFields[0].key|FieldValueInvalid|Invalid value: \"spec.x\": not a valid field "
         "selector key\n"},
        {POD(GOOD ",'affinity':{'podAffinity':{'preferredDuringSchedulingIgnoredDuringExecution':["
                  "{'weight':101,'podAffinityTerm':{'topologyKey':'z'}}]}}"),
         "[0].weight|FieldValueInvalid|Invalid value: 101: must be in the range 1-100\n"},
        {POD(GOOD ",'affinity':{'podAntiAffinity':{'requiredDuringSchedulingIgnoredDuringExecution'"
                  ":[{'namespaces':['A']}]}}"),
         "Execution[0].topologyKey|FieldValueRequired|Required value: can not be empty\n"},
        {POD(GOOD ",'topologySpreadConstraints':[{'maxSkew':1,'topologyKey':'z'}]"),
         "[0].whenUnsatisfiable|FieldValueNotSupported|Unsupported value: \"\""},
        {POD(GOOD ",'topologySpreadConstraints':[{'maxSkew':1,'topologyKey':'z','whenUnsatisfiable'"
                  ":'DoNotSchedule'},{'maxSkew':2,'topologyKey':'z','whenUnsatisfiable':"
                  "'DoNotSchedule'}]"),
         "spec.topologySpreadConstraints[0].{topologyKey, whenUnsatisfiable}|FieldValueDuplicate|"
         "Duplicate value: \"{z, DoNotSchedule}\"\n"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_cause("pods", cases[i].pod, NULL, cases[i].want);
}

static void volume_sources_are_checked(void **state)
{
    (void)state;
    static const struct {
        const char *pod, *want;
    } cases[] = {
        {POD_V("'gcePersistentDisk':{}"),
         "spec.volumes[0].persistentDisk.pdName|FieldValueRequired"},
        {POD_V("'nfs':{'server':'s','path':'p'}"),
         "nfs.path|FieldValueInvalid|Invalid value: \"p\": must be an absolute path\n"},
        {POD_V("'csi':{'driver':'a b'}"), "spec.volumes[0].csi.driver|FieldValueInvalid"},
        {POD_V("'fc':{'targetWWNs':['a']}"),
         "fc.lun|FieldValueRequired|Required value: lun is required if targetWWNs is specified\n"},
        {POD_V("'iscsi':{'targetPortal':'p','iqn':'x'}"),
         "iscsi.iqn|FieldValueInvalid|Invalid value: \"x\": must be valid format starting with "
         "iqn, "
         "eui, or naa\n"},
        {POD_V("'azureDisk':{'diskName':'d','diskURI':'u','cachingMode':''}"),
         "azureDisk.cachingMode|FieldValueNotSupported|Unsupported value: \"\""},
        {POD_V("'configMap':{'name':'m','items':[{'key':'k','path':'p','mode':512}]}"),
         "items[0].mode|FieldValueInvalid|Invalid value: 512: must be a number between 0 and 0777"},
        {POD_V("'downwardAPI':{'items':[{'path':'p'}]}"),
         "spec.volumes[0].downwardAPI|FieldValueRequired|Required value: one of fieldRef and "
         "resourceFieldRef is required\n"},
        {POD_V("'projected':{'sources':[{'secret':{'name':'s','items':[{'key':'a','path':'p'}]}},"
               "{'configMap':{'name':'m','items':[{'key':'a','path':'p'}]}}]}"),
         "spec.volumes[0].projected|FieldValueInvalid|Invalid value: \"m\": conflicting duplicate "
         "paths\n"},
        {POD_V("'projected':{'sources':[{'serviceAccountToken':{'path':'t','expirationSeconds':9}"
               "}]}"),
         "expirationSeconds|FieldValueInvalid|Invalid value: 9: may not specify a duration less "
         "than 10 minutes\n"},
        {POD_DEVICE("{'name':'w','devicePath':'/d'}", "'emptyDir':{}"),
         "volumeDevices[0].name|FieldValueNotFound|Not found: \"w\"\n"},
        {POD_DEVICE("{'name':'v','devicePath':'/d'}", "'emptyDir':{}"),
         "can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode\n"},
        {POD_C("'volumeMounts':[{'name':'v','mountPath':'/m','mountPropagation':'Bidirectional'}]"),
         "volumeMounts.mountPropagation|FieldValueForbidden|Forbidden: Bidirectional mount "
         "propagation is available only to privileged containers\n"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_cause("pods", cases[i].pod, NULL, cases[i].want);
    assert_causes(
        "pods",
        POD_DEVICE("{'name':'v','devicePath':'/d'}", "'persistentVolumeClaim':{'claimName':'p'}"),
        NULL, "");
}

static void references_to_secrets_need_names(void **state)
{
    (void)state;
    static const struct {
        const char *pod, *want;
    } cases[] = {
        {POD_C("'env':[{'name':'A','valueFrom':{'configMapKeyRef':{'key':'a b'}}}]"),
         "configMapKeyRef.name|FieldValueInvalid|Invalid value: \"\": a lowercase RFC 1123 "
         "subdomain"},
        {POD_C("'env':[{'name':'A','valueFrom':{'secretKeyRef':{'name':'s','key':'a b'}}}]"),
         "secretKeyRef.key|FieldValueInvalid|Invalid value: \"a b\": a valid config key"},
        {POD_C("'env':[{'name':'A','valueFrom':{'resourceFieldRef':{'resource':'limits.cpu',"
               "'divisor':'2'}}}]"),
         "resourceFieldRef.divisor|FieldValueInvalid|Invalid value: \"limits.cpu\": only divisor's "
         "values 1m and 1 are supported with the cpu resource\n"},
        {POD_C("'env':[{'name':'A','valueFrom':{'resourceFieldRef':{'resource':'cpu'}}}]"),
         "resourceFieldRef.resource|FieldValueNotSupported"},
        {POD_C("'livenessProbe':{'httpGet':{'port':1,'httpHeaders':[{'name':'a b'}]}}"),
         "livenessProbe.httpGet.httpHeaders|FieldValueInvalid|Invalid value: \"a b\": a valid HTTP "
         "header"},
        {POD_C("'securityContext':{'windowsOptions':{'runAsUserName':'a\\\\b\\\\c'}}"),
         "runAsUserName cannot contain more than one backslash\n"},
        {POD(GOOD ",'hostAliases':[{'hostnames':['A']}]"),
         "spec.hostAliases[0].ip|FieldValueInvalid|Invalid value: \"\": must be a valid IP "
         "address"},
        {POD(GOOD ",'dnsConfig':{'searches':['A'],'options':[{}]}"),
         "spec.dnsConfig.options[0]|FieldValueRequired|Required value: must not be empty\n"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_cause("pods", cases[i].pod, NULL, cases[i].want);
}

static void a_valid_pod_has_no_causes(void **state)
{
    (void)state;
    assert_causes("pods",
                  POD("'containers':[{'name':'c','image':'i:1','ports':[{'name':'http',"
                      "'containerPort':80}],'env':[{'name':'A','value':'b'},{'name':'B',"
                      "'valueFrom':{'secretKeyRef':{'name':'s','key':'k'}}}],'volumeMounts':"
                      "[{'name':'v','mountPath':'/v'}],'resources':{'requests':{'cpu':'100m'},"
                      "'limits':{'cpu':'1','memory':'1Gi'}},'livenessProbe':{'exec':{'command':"
                      "['true']}}}],'volumes':[{'name':'v','emptyDir':{}}],'nodeSelector':"
                      "{'a/b':'c'},'initContainers':[{'name':'i','image':'x'}]"),
                  NULL, "");
}

static void containers_need_names_images_and_valid_ports(void **state)
{
    (void)state;
    assert_causes("pods", POD(""), NULL, "spec.containers|FieldValueRequired|Required value\n");
    assert_causes("pods", "{'metadata':{'name':'p'}}", NULL,
                  "spec.containers|FieldValueRequired|Required value\n");
    assert_causes("pods", POD("'containers':[{}]"), NULL,
                  "spec.containers[0].name|FieldValueRequired|Required value\n"
                  "spec.containers[0].image|FieldValueRequired|Required value\n");
    assert_causes("pods", POD("'containers':[{'name':'c','image':'i'},{'name':'c','image':'i'}]"),
                  NULL, "spec.containers[1].name|FieldValueDuplicate|Duplicate value: \"c\"\n");
    assert_causes("pods", POD(GOOD ",'initContainers':[{'name':'c','image':'i'}]"), NULL,
                  "spec.initContainers[0].name|FieldValueDuplicate|Duplicate value: \"c\"\n");
    assert_causes("pods", POD_C("'ports':[{'containerPort':70000}]"), NULL,
                  "spec.containers[0].ports[0].containerPort|FieldValueInvalid|Invalid value: "
                  "70000: must be between 1 and 65535, inclusive\n");
    assert_causes("pods", POD_C("'ports':[{'name':'x'}]"), NULL,
                  "spec.containers[0].ports[0].containerPort|FieldValueRequired|Required value\n");
    assert_causes("pods", POD_C("'imagePullPolicy':'Sometimes'"), NULL,
                  "spec.containers[0].imagePullPolicy|FieldValueNotSupported|Unsupported value: "
                  "\"Sometimes\": supported values: \"Always\", \"IfNotPresent\", \"Never\"\n");
    assert_causes("pods", POD(GOOD ",'restartPolicy':'Perhaps'"), NULL,
                  "spec.restartPolicy|FieldValueNotSupported|Unsupported value: \"Perhaps\": "
                  "supported values: \"Always\", \"OnFailure\", \"Never\"\n");
}

static void environment_mounts_and_probes_are_checked(void **state)
{
    (void)state;
    assert_cause("pods", POD_C("'env':[{'name':'a=b'}]"), NULL,
                 "spec.containers[0].env[0].name|FieldValueInvalid|Invalid value: \"a=b\": a valid "
                 "environment variable name must consist only of printable ASCII characters other "
                 "than '='\n");
    assert_causes("pods", POD_C("'env':[{'name':'A','valueFrom':{}}]"), NULL,
                  "spec.containers[0].env[0].valueFrom|FieldValueInvalid|Invalid value: \"\": must "
                  "specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef`, "
                  "`secretKeyRef` or `fileKeyRef`\n");
    assert_causes("pods", POD_C("'volumeMounts':[{'name':'v','mountPath':'/x'}]"), NULL,
                  "spec.containers[0].volumeMounts[0].name|FieldValueNotFound|Not found: \"v\"\n");
    assert_causes(
        "pods", POD_C("'livenessProbe':{}"), NULL,
        "spec.containers[0].livenessProbe|FieldValueRequired|Required value: must specify "
        "a handler type\n");
    assert_causes("pods", POD_C("'livenessProbe':{'grpc':{'port':8080,'service':'a'}}"), NULL, "");
    assert_causes("pods", POD_C("'livenessProbe':{'grpc':{'port':0},'exec':{'command':['a']}}"),
                  NULL,
                  "spec.containers[0].livenessProbe.grpc|FieldValueForbidden|Forbidden: may not "
                  "specify more than 1 handler type\n"
                  "spec.containers[0].livenessProbe.grpc.port|FieldValueInvalid|Invalid value: 0: "
                  "must be between 1 and 65535, inclusive\n");
    assert_causes("pods", POD_C("'lifecycle':{'preStop':{'sleep':{'seconds':5}}}"), NULL, "");
    assert_causes(
        "pods",
        POD_C("'readinessProbe':{'tcpSocket':{'port':1},'terminationGracePeriodSeconds':9}"), NULL,
        "spec.containers[0].readinessProbe.terminationGracePeriodSeconds|"
        "FieldValueInvalid|Invalid value: 9: must not be set for readinessProbes\n");
    assert_causes(
        "pods", POD(GOOD ",'volumes':[{'name':'v','emptyDir':{},'secret':{'secretName':'s'}}]"),
        NULL,
        "spec.volumes[0].secret|FieldValueForbidden|Forbidden: may not specify more than 1 "
        "volume type\n");
    assert_causes("pods", POD(GOOD ",'volumes':[{'name':'v','secret':{}}]"), NULL,
                  "spec.volumes[0].secret.secretName|FieldValueRequired|Required value\n");
}

static void ephemeral_volumes_have_a_claim(void **state)
{
    (void)state;
    assert_causes(
        "pods", POD_V("'ephemeral':{}"), NULL,
        "spec.volumes[0].ephemeral.volumeClaimTemplate|FieldValueRequired|Required value\n");
    assert_causes("pods",
                  POD_V("'ephemeral':{'volumeClaimTemplate':{'spec':{'accessModes':["
                        "'ReadWriteOnce'],'resources':{'requests':{'storage':'1Gi'}}}}}"),
                  NULL, "");
    assert_causes("pods",
                  POD_V("'ephemeral':{'volumeClaimTemplate':{'spec':{'accessModes':["
                        "'ReadWriteOnce']}}}"),
                  NULL,
                  "spec.volumes[0].ephemeral.volumeClaimTemplate.spec.resources[storage]|"
                  "FieldValueRequired|Required value\n");
}

static void requests_stay_within_limits(void **state)
{
    (void)state;
    assert_causes(
        "pods", POD_C("'resources':{'limits':{'hugepages-2Mi':'2Mi'}}"), NULL,
        "spec.containers[0].resources|FieldValueForbidden|Forbidden: HugePages require cpu "
        "or memory\n");
    assert_cause("pods", POD_C("'resources':{'limits':{'a.b/gpu':'500m'}}"), NULL,
                 "resources.limits[a.b/gpu]|FieldValueInvalid|Invalid value: \"500m\": must be an "
                 "integer\n");
    assert_causes("pods", POD_C("'resources':{'requests':{'cpu':'2'},'limits':{'cpu':'1'}}"), NULL,
                  "spec.containers[0].resources.requests|FieldValueInvalid|Invalid value: \"2\": "
                  "must be less than or equal to cpu limit of 1\n");
    assert_cause(
        "pods", POD_C("'resources':{'limits':{'cpu':'-1'}}"), NULL,
        "spec.containers[0].resources.limits[cpu]|FieldValueInvalid|Invalid value: \"-1\": "
        "must be greater than or equal to 0\n");
    assert_causes(
        "pods", POD_C("'resources':{'requests':{'a.b/gpu':'1'}}"), NULL,
        "spec.containers[0].resources.limits|FieldValueRequired|Required value: Limit must "
        "be set for non overcommitable resources\n");
}

static void tolerations_are_checked(void **state)
{
    (void)state;
    assert_cause("pods", POD(GOOD ",'tolerations':[{'effect':'Never'}]"), NULL,
                 "spec.tolerations[0].effect|FieldValueNotSupported|Unsupported value: \"Never\": "
                 "supported values: \"NoSchedule\", \"PreferNoSchedule\", \"NoExecute\"\n");
    assert_cause(
        "pods", POD(GOOD ",'tolerations':[{'operator':'Exists','value':'x'}]"), NULL,
        "spec.tolerations[0].operator|FieldValueInvalid|Invalid value: \"x\": value must be "
        "empty when `operator` is 'Exists'\n");
}

static const char pod_rule[] =
    "spec|FieldValueForbidden|Forbidden: pod updates may not change fields other than "
    "`spec.containers[*].image`,`spec.initContainers[*].image`,`spec.activeDeadlineSeconds`,"
    "`spec.tolerations` (only additions to existing tolerations)\n";

static void only_few_fields_of_a_pod_can_change(void **state)
{
    (void)state;
    const char *old = POD(GOOD);
    assert_causes("pods", POD(GOOD), old, "");
    assert_causes("pods",
                  POD("'containers':[{'name':'c','image':'new:2','imagePullPolicy':"
                      "'Always'}]"),
                  old, "");
    assert_causes("pods", POD(GOOD ",'activeDeadlineSeconds':5"), old, "");
    assert_causes("pods", POD(GOOD ",'tolerations':[{'key':'a','operator':'Exists'}]"), old, "");
    assert_causes("pods", POD(GOOD ",'hostNetwork':true"), old, pod_rule);
    assert_causes("pods", POD_C("'command':['x']"), old, pod_rule);
    assert_causes("pods", POD(GOOD ",'nodeName':'n'"), old, pod_rule);
    assert_causes(
        "pods", POD("'containers':[{'name':'c','image':'i'},{'name':'d','image':'i'}]"), old,
        "spec.containers|FieldValueForbidden|Forbidden: pod updates may not add or remove "
        "containers\n");
    assert_causes(
        "pods", POD(GOOD ",'activeDeadlineSeconds':9"), POD(GOOD ",'activeDeadlineSeconds':5"),
        "spec.activeDeadlineSeconds|FieldValueInvalid|Invalid value: 9: must be less than "
        "or equal to previous value\n");
}

#define NOTED(notes, spec)                                                                         \
    "{'metadata':{'name':'x','annotations':{" notes "}},'spec':{" GOOD spec "}}"
#define APPARMOR    "container.apparmor.security.beta.kubernetes.io/"
#define SECCOMP     "seccomp.security.alpha.kubernetes.io/pod"
#define PROFILE(of) ",'securityContext':{'seccompProfile':{" of "}}"

static void pod_specific_annotations_are_checked(void **state)
{
    (void)state;
    assert_causes("pods", NOTED("'" APPARMOR "d':'none'", ""), NULL,
                  "metadata.annotations[" APPARMOR
                  "d]|FieldValueInvalid|Invalid value: \"d\": container not found\n"
                  "metadata.annotations[" APPARMOR "d]|FieldValueInvalid|Invalid value: \"none\": "
                  "invalid AppArmor profile name: \"none\"\n");
    assert_causes("pods", NOTED("'kubernetes.io/config.mirror':'x'", ""), NULL,
                  "metadata.annotations[kubernetes.io/config.mirror]|FieldValueInvalid|Invalid "
                  "value: \"x\": must set spec.nodeName if mirror pod annotation is set\n");
    assert_causes("pods", NOTED("'" SECCOMP "':'none'", ""), NULL,
                  "metadata.annotations." SECCOMP "|FieldValueInvalid|Invalid value: \"none\": "
                  "must be a valid seccomp profile\n");
    assert_causes("pods", NOTED("'" SECCOMP "':'localhost/a'", PROFILE("'type':'Unconfined'")),
                  NULL,
                  "spec.securityContext.seccompProfile.type|FieldValueForbidden|Forbidden: seccomp "
                  "type in annotation and field must match\n");
    assert_causes("pods", NOTED("", ""), NOTED("'" APPARMOR "c':'unconfined'", ""),
                  "metadata.annotations[" APPARMOR "c]|FieldValueForbidden|Forbidden: may not "
                  "remove or update AppArmor annotations\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(dns_security_and_resources_of_a_pod),
        cmocka_unit_test(sysctls_have_dotted_names),
        cmocka_unit_test(affinity_and_spread_constraints),
        cmocka_unit_test(volume_sources_are_checked),
        cmocka_unit_test(references_to_secrets_need_names),
        cmocka_unit_test(a_valid_pod_has_no_causes),
        cmocka_unit_test(containers_need_names_images_and_valid_ports),
        cmocka_unit_test(environment_mounts_and_probes_are_checked),
        cmocka_unit_test(ephemeral_volumes_have_a_claim),
        cmocka_unit_test(requests_stay_within_limits),
        cmocka_unit_test(tolerations_are_checked),
        cmocka_unit_test(pod_specific_annotations_are_checked),
        cmocka_unit_test(only_few_fields_of_a_pod_can_change),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
