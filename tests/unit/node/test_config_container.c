/* Tests of what the runtime is asked for a container; those of Kubernetes' conformance tests about
 * commands and security contexts are among them. */
#include "pod_fixture.h"

#include "node/runtime/config.h"

struct fixture {
    struct arena *arena;
    struct pod_context pod;
    struct node_offer node;
    struct pod_env env;
    struct container_plan plan;
};

static void fixture_set(struct fixture *s, const char *spec, const char *container)
{
    struct error err = {0};
    pod_env_free(&s->env);
    s->pod = pod_of(s->arena, spec);
    s->plan.container = json_of(s->arena, container);
    if (pod_env_make(&s->pod, s->plan.container, &s->env, &err) < 0) fail_msg("%s", err.text);
}

static int setup(void **state)
{
    struct fixture *s = test_calloc(1, sizeof *s);
    s->arena = arena_new();
    s->node.memory = (int64_t)8 << 30;
    s->plan = (struct container_plan){.pod = &s->pod,
                                      .node = &s->node,
                                      .attempt = 2,
                                      .env = &s->env,
                                      .image = "sha256:1",
                                      .image_user = "",
                                      .seccomp_dir = "/profiles"};
    *state = s;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *s = *state;
    pod_env_free(&s->env);
    arena_free(s->arena);
    test_free(s);
    return 0;
}

static const Cri__ContainerConfig *make(struct fixture *s, const char *spec, const char *container)
{
    Cri__ContainerConfig *config = NULL;
    const char *reason;
    struct error err = {0};
    fixture_set(s, spec, container);
    if (container_config_make(&s->plan, s->arena, &config, &reason, &err) < 0)
        fail_msg("%s", err.text);
    return config;
}

static const Cri__ContainerSecurityContext *security(struct fixture *s, const char *spec,
                                                     const char *container)
{
    return make(s, spec, container)->of_linux->security_context;
}

static void assert_refused(struct fixture *s, const char *spec, const char *container,
                           const char *text)
{
    Cri__ContainerConfig *config;
    const char *reason = NULL;
    struct error err = {0};
    fixture_set(s, spec, container);
    assert_true(container_config_make(&s->plan, s->arena, &config, &reason, &err) < 0);
    assert_string_equal(reason, "CreateContainerConfigError");
    assert_string_equal(err.text, text);
}

static void assert_list(char *const *texts, size_t count, const char *expected)
{
    struct buf buf_auto all = BUF_INIT;
    buf_puts(&all, "");
    for (size_t i = 0; i < count; i++) buf_printf(&all, "%s%s", i ? "|" : "", texts[i]);
    assert_string_equal(all.data, expected);
}

static const char *entry_of(Cri__Entry *const *list, size_t count, const char *key)
{
    for (size_t i = 0; i < count; i++)
        if (!strcmp(list[i]->key, key)) return list[i]->value;
    return "(missing)";
}

/* --- command and environment --- */

static void command_and_args_are_expanded(void **state)
{
    const Cri__ContainerConfig *c =
        make(*state, "{}",
             "{'name':'main','command':['sh','-c','TEST=$(MESSAGE)'],'args':['$(MESSAGE)',"
             "'$$(MESSAGE)','$(NONE)'],'workingDir':'/tmp','env':[{'name':'MESSAGE','value':"
             "'test value'}]}");
    assert_list(c->command, c->n_command, "sh|-c|TEST=test value");
    assert_list(c->args, c->n_args, "test value|$(MESSAGE)|$(NONE)");
    assert_string_equal(c->working_dir, "/tmp");
    assert_int_equal(c->n_envs, 1);
    assert_string_equal(c->envs[0]->key, "MESSAGE");
    assert_int_equal(c->envs[0]->value.len, 10);
    assert_memory_equal(c->envs[0]->value.data, "test value", 10);
}

static void the_image_has_the_command_that_the_spec_leaves_out(void **state)
{
    const Cri__ContainerConfig *c = make(*state, "{}", "{'name':'main'}");
    assert_int_equal(c->n_command + c->n_args + c->n_envs, 0);
    assert_string_equal(c->working_dir, "");
    assert_string_equal(c->image->image, "sha256:1");
    c = make(*state, "{}", "{'name':'main','args':['override','arguments']}");
    assert_int_equal(c->n_command, 0);
    assert_list(c->args, c->n_args, "override|arguments");
    c = make(*state, "{}", "{'name':'main','command':['/agnhost-2','entrypoint-tester']}");
    assert_list(c->command, c->n_command, "/agnhost-2|entrypoint-tester");
    assert_int_equal(c->n_args, 0);
}

static void container_is_labelled_and_annotated(void **state)
{
    const Cri__ContainerConfig *c =
        make(*state,
             "{'metadata':{'deletionGracePeriodSeconds':5},'spec':{'terminationGracePeriodSeconds':"
             "30}}",
             "{'name':'main','image':'busybox','terminationMessagePath':'/dev/termination-log',"
             "'terminationMessagePolicy':'File','stdin':true,'stdinOnce':true,'tty':true,'ports':[{"
             "'containerPort':80}],'lifecycle':{'stopSignal':'SIGUSR1','preStop':{'exec':{"
             "'command':['true']}}}}");
    static const char *const expected[][2] = {
        {"io.kubernetes.container.restartCount", "2"},
        {"io.kubernetes.container.terminationMessagePath", "/dev/termination-log"},
        {"io.kubernetes.container.terminationMessagePolicy", "File"},
        {"io.kubernetes.pod.deletionGracePeriod", "5"},
        {"io.kubernetes.pod.terminationGracePeriod", "30"},
        {"io.kubernetes.container.preStopHandler", "{\"exec\":{\"command\":[\"true\"]}}"},
        {"io.kubernetes.container.ports", "[{\"containerPort\":80}]"},
    };
    for (size_t i = 0; i < sizeof expected / sizeof *expected; i++)
        assert_string_equal(entry_of(c->annotations, c->n_annotations, expected[i][0]),
                            expected[i][1]);
    assert_string_equal(entry_of(c->labels, c->n_labels, "io.kubernetes.pod.name"), "web");
    assert_string_equal(entry_of(c->labels, c->n_labels, "io.kubernetes.pod.namespace"), "shop");
    assert_string_equal(entry_of(c->labels, c->n_labels, "io.kubernetes.container.name"), "main");
    assert_string_equal(c->metadata->name, "main");
    assert_int_equal(c->metadata->attempt, 2);
    assert_string_equal(c->log_path, "main/2.log");
    assert_true(c->stdin && c->stdin_once && c->tty);
    assert_int_equal(c->stop_signal, 29);
}

static void hash_follows_name_and_image(void **state)
{
    struct fixture *s = *state;
    struct mp one = json_of(s->arena, "{'name':'a','image':'b','args':['x']}");
    uint32_t hash = container_hash(one);
    assert_int_equal(hash, container_hash(json_of(s->arena, "{'image':'b','name':'a'}")));
    assert_int_not_equal(hash, container_hash(json_of(s->arena, "{'image':'c','name':'a'}")));
    assert_int_not_equal(hash, container_hash(json_of(s->arena, "{'image':'','name':'ab'}")));
    /* Containers that ran before an upgrade must still match. */
    assert_int_equal(container_hash(json_of(s->arena, "{}")), 0x0f0c6cddu);
}

static void signals_have_the_interfaces_numbers(void **state)
{
    static const struct {
        const char *name;
        int number;
    } cases[] = {{"SIGABRT", 1},     {"SIGTERM", 23},     {"SIGXFSZ", 34},     {"SIGRTMIN", 35},
                 {"SIGRTMIN+1", 36}, {"SIGRTMIN+15", 50}, {"SIGRTMAX-14", 51}, {"SIGRTMAX-1", 64},
                 {"SIGRTMAX", 65},   {"SIGNONE", 0},      {"SIGRTMIN+16", 0},  {"TERM", 0}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char container[80];
        snprintf(container, sizeof container, "{'lifecycle':{'stopSignal':'%s'}}", cases[i].name);
        assert_int_equal(make(*state, "{}", container)->stop_signal, cases[i].number);
    }
}

static void mounts_and_devices_are_passed_on(void **state)
{
    struct fixture *s = *state;
    const struct container_mount mounts[] = {
        {.path = STR("/data"),
         .host_path = "/v/1",
         .readonly = true,
         .relabel = true,
         .propagation = CRI__PROPAGATION__PROPAGATION_BIDIRECTIONAL},
        {.path = STR("relative"), .host_path = "/v/2"}};
    const struct container_device devices[] = {{STR("/dev/a"), "/dev/loop1", false},
                                               {STR("/dev/b"), "/dev/loop2", true}};
    s->plan.mounts = mounts, s->plan.mount_count = 2;
    s->plan.devices = devices, s->plan.device_count = 2;
    const Cri__ContainerConfig *c = make(s, "{}", "{}");
    assert_int_equal(c->n_mounts, 2);
    assert_string_equal(c->mounts[0]->container_path, "/data");
    assert_string_equal(c->mounts[0]->host_path, "/v/1");
    assert_true(c->mounts[0]->readonly);
    assert_false(c->mounts[0]->selinux_relabel);
    assert_int_equal(c->mounts[0]->propagation, CRI__PROPAGATION__PROPAGATION_BIDIRECTIONAL);
    assert_string_equal(c->mounts[1]->container_path, "/relative");
    assert_false(c->mounts[1]->readonly);
    assert_string_equal(c->devices[0]->permissions, "mrw");
    assert_string_equal(c->devices[1]->permissions, "r");
    assert_string_equal(c->devices[1]->host_path, "/dev/loop2");
    s->node.selinux = true;
    assert_true(make(s, "{}", "{}")->mounts[0]->selinux_relabel);
}

/* --- users --- */

static void users_come_from_the_container_then_the_pod(void **state)
{
    struct fixture *s = *state;
    static const char pod[] = "{'spec':{'securityContext':{'runAsUser':1000,'runAsGroup':3000,"
                              "'fsGroup':2000,'supplementalGroups':[7]}}}";
    const Cri__ContainerSecurityContext *c =
        security(s, pod, "{'securityContext':{'runAsUser':65534}}");
    assert_int_equal(c->run_as_user->value, 65534);
    assert_int_equal(c->run_as_group->value, 3000);
    assert_int_equal(c->n_supplemental_groups, 2);
    assert_int_equal(c->supplemental_groups[0], 2000);
    assert_int_equal(c->supplemental_groups[1], 7);
    assert_int_equal(security(s, pod, "{}")->run_as_user->value, 1000);
    c = security(s, "{}", "{}"); /* the image's user and group */
    assert_null(c->run_as_user);
    assert_null(c->run_as_group);
    assert_string_equal(c->run_as_username, "");
}

static void group_alone_keeps_the_images_user(void **state)
{
    struct fixture *s = *state;
    static const char container[] = "{'securityContext':{'runAsGroup':5}}";
    const Cri__ContainerSecurityContext *c = security(s, "{}", container);
    assert_int_equal(c->run_as_user->value, 0);
    assert_int_equal(c->run_as_group->value, 5);
    s->plan.image_has_uid = true, s->plan.image_uid = 9;
    assert_int_equal(security(s, "{}", container)->run_as_user->value, 9);
    s->plan.image_has_uid = false, s->plan.image_user = "nginx";
    c = security(s, "{}", container);
    assert_null(c->run_as_user);
    assert_string_equal(c->run_as_username, "nginx");
}

#define WHERE " (pod: \"web_shop(11111111-2222-3333-4444-555555555555)\", container: main)"

static void root_is_refused_where_it_must_not_run(void **state)
{
    struct fixture *s = *state;
    static const char pod[] = "{'spec':{'securityContext':{'runAsNonRoot':true}}}";
    assert_refused(s, pod, "{'name':'main','securityContext':{'runAsUser':0}}",
                   "container's runAsUser breaks non-root policy" WHERE);
    assert_refused(s, pod, "{'name':'main'}",
                   "container has runAsNonRoot and image will run as root" WHERE);
    s->plan.image_user = "nginx";
    assert_refused(s, pod, "{'name':'main'}",
                   "container has runAsNonRoot and image has non-numeric user (nginx), cannot "
                   "verify user is non-root" WHERE);
    security(s, pod, "{'securityContext':{'runAsUser':1}}");
    security(s, pod, "{'securityContext':{'runAsNonRoot':false}}");
    s->plan.image_user = "", s->plan.image_has_uid = true, s->plan.image_uid = 0;
    assert_refused(s, pod, "{'name':'main'}",
                   "container has runAsNonRoot and image will run as root" WHERE);
    s->plan.image_uid = 1234;
    security(s, pod, "{}");
}

/* --- privileges --- */

static void privileges_follow_the_security_context(void **state)
{
    const Cri__ContainerSecurityContext *c = security(*state, "{}", "{}");
    assert_false(c->privileged || c->readonly_rootfs || c->no_new_privs);
    c = security(*state, "{}",
                 "{'securityContext':{'privileged':false,'readOnlyRootFilesystem':"
                 "false,'allowPrivilegeEscalation':true}}");
    assert_false(c->privileged || c->readonly_rootfs || c->no_new_privs);
    c = security(*state, "{}",
                 "{'securityContext':{'readOnlyRootFilesystem':true,"
                 "'allowPrivilegeEscalation':false}}");
    assert_true(c->readonly_rootfs && c->no_new_privs);
    assert_true(security(*state, "{}", "{'securityContext':{'privileged':true}}")->privileged);
}

static void capabilities_lose_their_prefix(void **state)
{
    const Cri__Capability *c =
        security(*state, "{}",
                 "{'securityContext':{'capabilities':{'add':['CAP_SYS_TIME','KILL'],"
                 "'drop':['all','NET_RAW']}}}")
            ->capabilities;
    assert_list(c->add_capabilities, c->n_add_capabilities, "SYS_TIME|KILL");
    assert_list(c->drop_capabilities, c->n_drop_capabilities, "ALL|NET_RAW");
    static const char *const wrong[] = {"NET-RAW", "", "CAP_", "NET_RAW KILL", "NET", "RAW"};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        char container[100], text[200];
        snprintf(container, sizeof container,
                 "{'securityContext':{'capabilities':{'drop':['%s']}}}", wrong[i]);
        snprintf(text, sizeof text,
                 "unknown capability \"%s\" in securityContext.capabilities.drop: the names are "
                 "those of capabilities(7), such as NET_RAW",
                 wrong[i]);
        assert_refused(*state, "{}", container, text);
    }
}

static void proc_is_masked_unless_asked_otherwise(void **state)
{
    const Cri__ContainerSecurityContext *c = security(*state, "{}", "{}");
    assert_int_equal(c->n_masked_paths, 12);
    assert_list(c->readonly_paths, c->n_readonly_paths,
                "/proc/bus|/proc/fs|/proc/irq|/proc/sys|/proc/sysrq-trigger");
    c = security(*state, "{}", "{'securityContext':{'procMount':'Unmasked'}}");
    assert_int_equal(c->n_masked_paths + c->n_readonly_paths, 0);
}

static void seccomp_profile_is_the_containers_or_the_pods(void **state)
{
    static const char pod[] =
        "{'spec':{'securityContext':{'seccompProfile':{'type':'RuntimeDefault'}}}}";
    assert_int_equal(security(*state, "{}", "{}")->seccomp->profile_type,
                     CRI__PROFILE_TYPE__PROFILE_UNCONFINED);
    assert_int_equal(security(*state, pod, "{}")->seccomp->profile_type,
                     CRI__PROFILE_TYPE__PROFILE_RUNTIME_DEFAULT);
    const Cri__SecurityProfile *p =
        security(*state, pod,
                 "{'securityContext':{'seccompProfile':{'type':'Localhost',"
                 "'localhostProfile':'a/b.json'}}}")
            ->seccomp;
    assert_int_equal(p->profile_type, CRI__PROFILE_TYPE__PROFILE_LOCALHOST);
    assert_string_equal(p->localhost_ref, "/profiles/a/b.json");
    assert_refused(*state, "{}", "{'securityContext':{'seccompProfile':{'type':'Localhost'}}}",
                   "localhostProfile must be set if seccompProfile type is Localhost.");
    assert_refused(
        *state, "{}",
        "{'securityContext':{'seccompProfile':{'type':'Localhost','localhostProfile':"
        "'../x'}}}",
        "the seccomp profile \"../x\" must be inside the node's seccomp profile directory");
}

static void apparmor_is_refused_where_the_kernel_has_none(void **state)
{
    struct fixture *s = *state;
    static const char local[] = "{'name':'main','securityContext':{'appArmorProfile':{'type':"
                                "'Localhost','localhostProfile':'mine'}}}";
    static const char old[] = "{'metadata':{'annotations':{'container.apparmor.security.beta."
                              "kubernetes.io/main':'localhost/old'}},'spec':{'securityContext':{"
                              "'appArmorProfile':{'type':'Unconfined'}}}}";
    static const char why[] = "Cannot enforce AppArmor: AppArmor is not enabled on the host";
    assert_refused(s, "{}", local, why);
    assert_refused(s, old, "{'name':'main'}", why);
    assert_null(security(s, old, "{'name':'other'}")->apparmor);
    assert_null(security(s, "{}", "{}")->apparmor);
    s->node.apparmor = true;
    assert_null(security(s, "{}", "{}")->apparmor);
    const Cri__SecurityProfile *p = security(s, old, local)->apparmor;
    assert_int_equal(p->profile_type, CRI__PROFILE_TYPE__PROFILE_LOCALHOST);
    assert_string_equal(p->localhost_ref, "mine");
    assert_string_equal(security(s, old, "{'name':'main'}")->apparmor->localhost_ref, "old");
    assert_int_equal(security(s, old, "{'name':'other'}")->apparmor->profile_type,
                     CRI__PROFILE_TYPE__PROFILE_UNCONFINED);
}

static void selinux_options_need_selinux(void **state)
{
    struct fixture *s = *state;
    static const char pod[] =
        "{'spec':{'securityContext':{'seLinuxOptions':{'level':'s0:c1','type':'spc_t'}}}}";
    assert_null(security(s, pod, "{}")->selinux_options);
    s->node.selinux = true;
    assert_string_equal(security(s, pod, "{}")->selinux_options->level, "s0:c1");
    assert_null(security(s, "{}", "{}")->selinux_options);
}

static void ephemeral_containers_join_their_target(void **state)
{
    struct fixture *s = *state;
    s->plan.target_id = "abc";
    const Cri__NamespaceOption *n = security(s, "{}", "{}")->namespace_options;
    assert_int_equal(n->pid, CRI__NAMESPACE_MODE__NAMESPACE_TARGET);
    assert_string_equal(n->target_id, "abc");
    n = security(s, "{'spec':{'shareProcessNamespace':true}}", "{}")->namespace_options;
    assert_int_equal(n->pid, CRI__NAMESPACE_MODE__NAMESPACE_POD);
    assert_string_equal(n->target_id, "");
}

static void what_the_interface_lacks_is_refused(void **state)
{
    assert_refused(*state, "{'spec':{'securityContext':{'supplementalGroupsPolicy':'Strict'}}}",
                   "{}", "SupplementalGroupsPolicy=Strict is not supported in this node");
    assert_refused(*state, "{}", "{'volumeMounts':[{'name':'v','recursiveReadOnly':'Enabled'}]}",
                   "failed to resolve recursive read-only mode: volume \"v\" requested recursive "
                   "read-only mode, but it is not supported by the runtime");
    make(*state, "{}", "{'volumeMounts':[{'name':'v','recursiveReadOnly':'IfPossible'}]}");
    assert_refused(*state, "{}", "{'volumeDevices':[{'name':'v','devicePath':'/dev/x'}]}",
                   "volumeDevices: this node cannot pass volumes as block devices; mount them with "
                   "volumeMounts");
    assert_refused(*state, "{}", "{'command':['rm','/tmp/a\\u0000b']}",
                   "a string in the container's spec has a NUL byte");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

static void a_newer_runtime_gets_mappings_and_policies(void **state)
{
    struct fixture *s = *state;
    static const struct container_mount mount = {
        .host_path = "/v", .readonly = true, .recursive = true};
    s->plan.mounts = &mount;
    s->plan.mount_count = 1;
    assert_false(make(s, "{}", "{}")->mounts[0]->recursive_read_only);
    s->plan.sandbox = (struct sandbox_offer){.features = UINT32_MAX, .first_id = 131072};
    const Cri__ContainerConfig *c =
        make(s, "{'spec':{'securityContext':{'supplementalGroupsPolicy':'Strict'}}}", "{}");
    const Cri__ContainerSecurityContext *context = c->of_linux->security_context;
    assert_true(c->mounts[0]->recursive_read_only);
    assert_int_equal(c->mounts[0]->gid_mappings[0]->host_id, 131072);
    assert_int_equal(context->namespace_options->userns_options->uids[0]->host_id, 131072);
    assert_int_equal(context->supplemental_groups_policy, CRI__GROUPS_POLICY__GROUPS_STRICT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(command_and_args_are_expanded),
        TEST(the_image_has_the_command_that_the_spec_leaves_out),
        TEST(container_is_labelled_and_annotated),
        TEST(hash_follows_name_and_image),
        TEST(signals_have_the_interfaces_numbers),
        TEST(mounts_and_devices_are_passed_on),
        TEST(users_come_from_the_container_then_the_pod),
        TEST(group_alone_keeps_the_images_user),
        TEST(root_is_refused_where_it_must_not_run),
        TEST(privileges_follow_the_security_context),
        TEST(capabilities_lose_their_prefix),
        TEST(proc_is_masked_unless_asked_otherwise),
        TEST(seccomp_profile_is_the_containers_or_the_pods),
        TEST(apparmor_is_refused_where_the_kernel_has_none),
        TEST(selinux_options_need_selinux),
        TEST(ephemeral_containers_join_their_target),
        TEST(what_the_interface_lacks_is_refused),
        TEST(a_newer_runtime_gets_mappings_and_policies),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
