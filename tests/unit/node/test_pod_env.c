/* Tests of containers' environments; those of Kubernetes' conformance tests are among them. */
#include "node/pod/pod_services.h"
#include "pod_fixture.h"
#include "proto/record/record.h"

#include "base/mem.h"

static int setup(void **state)
{
    *state = arena_new();
    return 0;
}

static int teardown(void **state)
{
    arena_free(*state);
    return 0;
}

static struct pod_env env_of(const struct pod_context *p, struct mp container)
{
    struct pod_env env;
    struct error err = {0};
    if (pod_env_make(p, container, &env, &err) < 0) fail_msg("%s", err.text);
    return env;
}

static void assert_variable(const struct pod_env *env, const char *name, const char *expected)
{
    const char *value = pod_env_get(env, str_of(name));
    if (!value || strcmp(value, expected) != 0)
        fail_msg("%s is %s, not %s", name, value ? value : "missing", expected);
}

static void assert_refused(const struct pod_context *p, struct mp container, int code,
                           const char *text)
{
    struct pod_env env;
    struct error err = {0};
    assert_int_equal(pod_env_make(p, container, &env, &err), code);
    assert_string_equal(err.text, text);
    assert_int_equal(env.count, 0);
}

static void config_maps_and_secrets_give_variables(void **state)
{
    struct pod_context p = pod_of(*state, "{}");
    p.needs =
        json_of(*state, "[['secrets','s',{'data':{'data-1':'dmFsdWUtMQ=='}}],"
                        "['configmaps','c',{'data':{'data_1':'value-1','data-2':'value-2'}}]]");
    struct pod_env env = env_of(
        &p, json_of(*state,
                    "{'envFrom':[{'configMapRef':{'name':'c'}},"
                    "{'prefix':'p-','configMapRef':{'name':'c'}},"
                    "{'prefix':'S_','secretRef':{'name':'s'}}],'env':["
                    "{'name':'KEY','valueFrom':{'configMapKeyRef':{'name':'c','key':'data_1'}}},"
                    "{'name':'SECRET','valueFrom':{'secretKeyRef':{'name':'s','key':'data-1'}}}"
                    "]}"));
    assert_variable(&env, "data_1", "value-1");
    assert_variable(&env, "data-2", "value-2");
    assert_variable(&env, "p-data_1", "value-1");
    assert_variable(&env, "S_data-1", "value-1");
    assert_variable(&env, "KEY", "value-1");
    assert_variable(&env, "SECRET", "value-1");
    assert_null(env.warning);
    pod_env_free(&env);
}

static void later_variables_replace_earlier_ones(void **state)
{
    struct pod_context p = pod_of(*state, "{}");
    p.needs = json_of(*state, "[['configmaps','c',{'data':{'A':'map','B':'map','C':'map'}}],"
                              "['configmaps','d',{'data':{'B':'second'}}]]");
    p.services = json_of(*state, "[{'metadata':{'name':'db','namespace':'shop'},'spec':"
                                 "{'clusterIP':'10.96.0.7','ports':[{'port':5432}]}}]");
    struct pod_env env =
        env_of(&p, json_of(*state, "{'envFrom':[{'configMapRef':{'name':'c'}},{'configMapRef':{"
                                   "'name':'d'}}],'env':[{'name':'SEEN','value':'$(C) $(DB_PORT)'},"
                                   "{'name':'C','value':'own'},{'name':'DB_PORT','value':'own'},"
                                   "{'name':'AFTER','value':'$(C) $(DB_PORT)'}]}"));
    assert_variable(&env, "A", "map");
    assert_variable(&env, "B", "second");
    assert_variable(&env, "C", "own");
    assert_variable(&env, "DB_PORT", "own");
    assert_variable(&env, "DB_SERVICE_HOST", "10.96.0.7");
    assert_variable(&env, "SEEN", "map tcp://10.96.0.7:5432");
    assert_variable(&env, "AFTER", "own own");
    for (size_t i = 0; i < env.count; i++)
        for (size_t k = 0; k < i; k++) {
            size_t n = strcspn(env.items[i], "=") + 1;
            assert_true(strncmp(env.items[i], env.items[k], n) != 0);
        }
    pod_env_free(&env);
}

static void downward_api_gives_fields_of_the_pod(void **state)
{
    struct pod_context p = pod_of(*state, "{'metadata':{'labels':{'app':'web'},'annotations':{"
                                          "'a/b':'x'}},'spec':{'serviceAccountName':'robot'}}");
    static const char *const fields[][2] = {
        {"metadata.name", "web"},
        {"metadata.namespace", "shop"},
        {"metadata.uid", "11111111-2222-3333-4444-555555555555"},
        {"metadata.labels['app']", "web"},
        {"metadata.labels['other']", ""},
        {"metadata.annotations['a/b']", "x"},
        {"spec.nodeName", "n1"},
        {"spec.serviceAccountName", "robot"},
        {"status.hostIP", "192.0.2.1"},
        {"status.hostIPs", "192.0.2.1,2001:db8::1"},
        {"status.podIP", "10.0.0.9"},
        {"status.podIPs", "10.0.0.9,fd00::9"},
    };
    struct pod_addresses a = pod_addresses_of(json_of(*state, "{'hostNetwork':true}"), "192.0.2.1",
                                              "2001:db8::1", "", "");
    assert_string_equal(a.pod, "192.0.2.1,2001:db8::1");
    a = pod_addresses_of((struct mp){0}, "192.0.2.1", "2001:db8::1", "10.0.0.9", "fd00::9");
    p.host_ips = a.host, p.pod_ips = a.pod;
    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        struct buf buf_auto value = BUF_INIT;
        assert_true(pod_field(&p, str_of(fields[i][0]), &value));
        assert_string_equal(value.data ? value.data : "", fields[i][1]);
    }
    assert_refused(&p,
                   json_of(*state, "{'env':[{'name':'A','valueFrom':{'fieldRef':{'fieldPath':"
                                   "'spec.containers'}}}]}"),
                   E_INVALID, "field label not supported: spec.containers");
}

static void labels_are_listed_by_key_with_escapes(void **state)
{
    struct pod_context p = pod_of(*state, "{'metadata':{'labels':{'key2':'value2','key1':'value1'},"
                                          "'annotations':{'b':'line\\nnext\\\\ \\u0001\\u00e9"
                                          "\\u00a0'}}}");
    struct buf buf_auto labels = BUF_INIT, annotations = BUF_INIT;
    assert_true(pod_field(&p, STR("metadata.labels"), &labels));
    assert_string_equal(labels.data, "key1=\"value1\"\nkey2=\"value2\"");
    assert_true(pod_field(&p, STR("metadata.annotations"), &annotations));
    assert_string_equal(annotations.data, "b=\"line\\nnext\\\\ \\x01\303\251\\u00a0\"");
}

static void downward_api_gives_resources(void **state)
{
    struct pod_context p = pod_of(
        *state,
        "{'spec':{'containers':[{'name':'other','resources':{'limits':{'memory':'1Gi'}}}]}}");
    struct pod_env env = env_of(
        &p,
        json_of(*state,
                "{'resources':{'requests':{'cpu':'250m','memory':'32Mi'},'limits':{'cpu':'1250m',"
                "'memory':'64Mi','hugepages-2Mi':'4Mi'}},'env':["
                "{'name':'CPU_LIMIT','valueFrom':{'resourceFieldRef':{'resource':'limits.cpu'}}},"
                "{'name':'CPU_MILLI','valueFrom':{'resourceFieldRef':{'resource':'limits.cpu',"
                "'divisor':'1m'}}},"
                "{'name':'CPU_REQUEST','valueFrom':{'resourceFieldRef':{'resource':'requests.cpu',"
                "'divisor':'0'}}},"
                "{'name':'MEMORY_LIMIT','valueFrom':{'resourceFieldRef':{'resource':'limits.memory'"
                "}}},"
                "{'name':'MEMORY_REQUEST','valueFrom':{'resourceFieldRef':{'resource':"
                "'requests.memory','divisor':'1G'}}},"
                "{'name':'HUGE','valueFrom':{'resourceFieldRef':{'resource':'limits.hugepages-2Mi',"
                "'divisor':'1Mi'}}},"
                "{'name':'OTHER','valueFrom':{'resourceFieldRef':{'containerName':'other',"
                "'resource':'limits.memory','divisor':'1Mi'}}}]}"));
    assert_variable(&env, "CPU_LIMIT", "2");
    assert_variable(&env, "CPU_MILLI", "1250");
    assert_variable(&env, "CPU_REQUEST", "1");
    assert_variable(&env, "MEMORY_LIMIT", "67108864");
    assert_variable(&env, "MEMORY_REQUEST", "1");
    assert_variable(&env, "HUGE", "4");
    assert_variable(&env, "OTHER", "1024");
    pod_env_free(&env);
}

static void missing_limits_are_what_the_node_offers(void **state)
{
    struct pod_context p = pod_of(*state, "{}");
    struct pod_env env = env_of(
        &p, json_of(*state, "{'env':["
                            "{'name':'CPU','valueFrom':{'resourceFieldRef':{'resource':'limits.cpu'"
                            "}}},"
                            "{'name':'MEMORY','valueFrom':{'resourceFieldRef':{'resource':"
                            "'limits.memory','divisor':'1Gi'}}},"
                            "{'name':'DISK','valueFrom':{'resourceFieldRef':{'resource':"
                            "'limits.ephemeral-storage'}}},"
                            "{'name':'REQUEST','valueFrom':{'resourceFieldRef':{'resource':"
                            "'requests.memory'}}}]}"));
    assert_variable(&env, "CPU", "4");
    assert_variable(&env, "MEMORY", "8");
    assert_variable(&env, "DISK", "1000");
    assert_variable(&env, "REQUEST", "0");
    pod_env_free(&env);
    assert_refused(&p,
                   json_of(*state, "{'env':[{'name':'A','valueFrom':{'resourceFieldRef':{"
                                   "'resource':'limits.gpu'}}}]}"),
                   E_INVALID, "unsupported container resource : limits.gpu");
    assert_refused(&p,
                   json_of(*state, "{'env':[{'name':'A','valueFrom':{'resourceFieldRef':{"
                                   "'containerName':'x','resource':'limits.cpu'}}}]}"),
                   E_NOTFOUND, "container x not found");
}

static void services_give_variables(void **state)
{
    struct pod_context p = pod_of(*state, "{}");
    p.services = json_of(
        *state,
        "[{'metadata':{'name':'fooservice','namespace':'shop'},'spec':{'clusterIP':"
        "'10.96.0.7','ports':[{'port':8765,'targetPort':8080,'protocol':'TCP'},"
        "{'name':'dns-udp','port':53,'protocol':'UDP'}]}},"
        "{'metadata':{'name':'my-six','namespace':'shop'},'spec':{'clusterIP':'fd00::1',"
        "'ports':[{'port':80}]}},"
        "{'metadata':{'name':'headless','namespace':'shop'},'spec':{'clusterIP':'None',"
        "'ports':[{'port':80}]}},"
        "{'metadata':{'name':'imported','namespace':'shop','labels':{'logship.io/"
        "imported':'true'}},"
        "'spec':{'clusterIP':'10.96.0.9','ports':[{'port':80}]}},"
        "{'metadata':{'name':'other','namespace':'default'},'spec':{'clusterIP':'10.96.0.8',"
        "'ports':[{'port':80}]}},"
        "{'metadata':{'name':'kubernetes','namespace':'default'},'spec':{'clusterIP':"
        "'10.96.0.1','ports':[{'name':'https','port':443}]}}]");
    record_list_auto struct record_list reduced = {0};
    for (struct mp_iter it = mp_items(p.services); mp_iter_next(&it);)
        pod_services_add(it.value, &reduced);
    p.services = record_list_end(&reduced);
    struct pod_env env = env_of(&p, json_of(*state, "{}"));
    assert_variable(&env, "FOOSERVICE_SERVICE_HOST", "10.96.0.7");
    assert_variable(&env, "FOOSERVICE_SERVICE_PORT", "8765");
    assert_variable(&env, "FOOSERVICE_SERVICE_PORT_DNS_UDP", "53");
    assert_variable(&env, "FOOSERVICE_PORT", "tcp://10.96.0.7:8765");
    assert_variable(&env, "FOOSERVICE_PORT_8765_TCP", "tcp://10.96.0.7:8765");
    assert_variable(&env, "FOOSERVICE_PORT_8765_TCP_PROTO", "tcp");
    assert_variable(&env, "FOOSERVICE_PORT_8765_TCP_PORT", "8765");
    assert_variable(&env, "FOOSERVICE_PORT_8765_TCP_ADDR", "10.96.0.7");
    assert_variable(&env, "FOOSERVICE_PORT_53_UDP", "udp://10.96.0.7:53");
    assert_variable(&env, "MY_SIX_PORT", "tcp://[fd00::1]:80");
    assert_variable(&env, "KUBERNETES_SERVICE_HOST", "10.96.0.1");
    assert_variable(&env, "KUBERNETES_SERVICE_PORT_HTTPS", "443");
    assert_null(pod_env_get(&env, STR("HEADLESS_SERVICE_HOST")));
    assert_null(pod_env_get(&env, STR("OTHER_SERVICE_HOST")));
    assert_null(pod_env_get(&env, STR("IMPORTED_SERVICE_HOST")));
    pod_env_free(&env);
    p.body = json_of(*state, "{'spec':{'enableServiceLinks':false}}");
    env = env_of(&p, json_of(*state, "{}"));
    assert_variable(&env, "KUBERNETES_SERVICE_HOST", "10.96.0.1");
    assert_null(pod_env_get(&env, STR("FOOSERVICE_SERVICE_HOST")));
    pod_env_free(&env);
}

static void unknown_services_hold_the_container_back(void **state)
{
    struct pod_context p = pod_of(*state, "{}");
    p.services = (struct mp){0};
    assert_refused(&p, json_of(*state, "{}"), E_BUSY,
                   "services have not yet been read at least once, cannot construct envvars");
}

static void missing_references_are_told_unless_optional(void **state)
{
    struct pod_context p = pod_of(*state, "{}");
    p.needs = json_of(*state, "[['secrets','s',{'data':{}}],['configmaps','c',{'binaryData':{"
                              "'bin':'AAAA'}}],['configmaps','gone',null]]");
    static const char *const refused[][2] = {
        {"{'env':[{'name':'A','valueFrom':{'secretKeyRef':{'name':'s','key':'k'}}}]}",
         "couldn't find key k in Secret shop/s"},
        {"{'env':[{'name':'A','valueFrom':{'configMapKeyRef':{'name':'c','key':'bin'}}}]}",
         "couldn't find key bin in ConfigMap shop/c"},
        {"{'env':[{'name':'A','valueFrom':{'configMapKeyRef':{'name':'gone','key':'k'}}}]}",
         "configmap \"gone\" not found"},
        {"{'envFrom':[{'secretRef':{'name':'gone'}}]}", "secret \"gone\" not found"},
    };
    for (size_t i = 0; i < sizeof refused / sizeof *refused; i++)
        assert_refused(&p, json_of(*state, refused[i][0]), E_NOTFOUND, refused[i][1]);
    struct pod_env env = env_of(
        &p, json_of(*state,
                    "{'envFrom':[{'secretRef':{'name':'gone','optional':true}}],'env':["
                    "{'name':'A','valueFrom':{'secretKeyRef':{'name':'s','key':'k','optional':true}"
                    "}},{'name':'B','valueFrom':{'configMapKeyRef':{'name':'gone','key':'k',"
                    "'optional':true}}}]}"));
    assert_int_equal(env.count, 0);
    pod_env_free(&env);
}

static void invalid_names_are_skipped_and_told(void **state)
{
    struct pod_context p = pod_of(*state, "{}");
    p.needs = json_of(*state, "[['configmaps','c',{'data':{'2=bad':'x','good':'y','1=bad':"
                              "'x'}}],['secrets','s',{'data':{'3=':'eA==','k':'eA=='}}]]");
    struct pod_env env =
        env_of(&p, json_of(*state, "{'envFrom':[{'configMapRef':{'name':'c'}},{'prefix':'P',"
                                   "'secretRef':{'name':'s'}}]}"));
    assert_string_equal(env.warning,
                        "Keys [1=bad, 2=bad] from the EnvFrom configMap shop/c were skipped "
                        "since they are considered invalid environment variable names. "
                        "Keys [P3=] from the EnvFrom secret shop/s were skipped since they are "
                        "considered invalid environment variable names.");
    assert_variable(&env, "good", "y");
    assert_variable(&env, "Pk", "x");
    assert_int_equal(env.count, 2);
    pod_env_free(&env);
}

static void what_no_environment_can_hold_is_refused(void **state)
{
    struct pod_context p = pod_of(*state, "{}");
    assert_refused(&p, json_of(*state, "{'env':[{'name':'A=B','value':'x'}]}"), E_INVALID,
                   "an environment variable has the invalid name \"A=B\"");
    p.needs = json_of(*state, "[['secrets','s',{'data':{'k':'YQBi'}}]]");
    assert_refused(&p, json_of(*state, "{'envFrom':[{'secretRef':{'name':'s'}}]}"), E_INVALID,
                   "the value of the environment variable k has a NUL byte, which no environment "
                   "can hold: mount it as a volume");
}

/* --- $(NAME) --- */

static char *expand(const struct pod_env *env, struct str text)
{
    struct buf out = BUF_INIT;
    buf_puts(&out, "");
    pod_env_expand(env, text, &out);
    return buf_detach(&out);
}

static void references_expand_as_documented(void **state)
{
    struct pod_context p = pod_of(*state, "{}");
    struct pod_env env =
        env_of(&p, json_of(*state, "{'env':[{'name':'FOO','value':'foo-value'},{'name':'BAR',"
                                   "'value':'bar-value'},{'name':'FOOBAR','value':"
                                   "'$(FOO);;$(BAR)'},{'name':'EMPTY','value':''}]}"));
    static const char *const cases[][2] = {
        {"$(FOOBAR)", "foo-value;;bar-value"},
        {"$$(FOO)", "$(FOO)"},
        {"$$$(FOO)", "$foo-value"},
        {"$(NONE) $FOO $", "$(NONE) $FOO $"},
        {"$(FOO", "$(FOO"},
        {"$($(FOO))", "$($(FOO))"},
        {"[$(EMPTY)]$()", "[]$()"},
        {"$(FOO=foo)", "$(FOO=foo)"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        mem_auto char *text = expand(&env, str_of(cases[i][0]));
        assert_string_equal(text, cases[i][1]);
    }
    pod_env_free(&env);
}

/* Text is put together from parts whose expansion is known. */
static void any_text_expands_part_by_part(void **state)
{
    struct pod_context p = pod_of(*state, "{}");
    struct pod_env env = env_of(&p, json_of(*state, "{'env':[{'name':'A','value':'$$(B)'},"
                                                    "{'name':'B','value':')x('}]}"));
    static const char *const parts[][2] = {
        {"$$", "$"},  {"$(A)", "$(B)"}, {"$(B)", ")x("}, {"$(C)", "$(C)"},   {"$A", "$A"},
        {"a)", "a)"}, {"(", "("},       {" ", " "},      {"$(\n)", "$(\n)"},
    };
    for (unsigned seed = 1; seed <= 300; seed++) {
        struct buf buf_auto text = BUF_INIT, expected = BUF_INIT;
        unsigned random = seed;
        for (int n = rand_r(&random) % 20; n >= 0; n--) {
            size_t part = (size_t)rand_r(&random) % (sizeof parts / sizeof *parts);
            buf_puts(&text, parts[part][0]);
            buf_puts(&expected, parts[part][1]);
        }
        mem_auto char *result = expand(&env, (struct str){text.data, text.len});
        if (strcmp(result, expected.data) != 0)
            fail_msg("seed %u: %s gives %s, not %s", seed, text.data, result, expected.data);
    }
    pod_env_free(&env);
}

static void doubled_dollars_protect_any_text(void **state)
{
    (void)state;
    char *items[] = {"A=x", "=y"};
    struct pod_env env = {.items = items, .count = 2};
    for (unsigned seed = 1; seed <= 300; seed++) {
        struct buf buf_auto text = BUF_INIT, protected = BUF_INIT;
        unsigned random = seed;
        for (int n = rand_r(&random) % 20; n >= 0; n--) {
            char c = "$()A "[rand_r(&random) % 5];
            buf_putc(&text, c);
            buf_puts(&protected, c == '$' ? "$$" : (char[]){c, '\0'});
        }
        mem_auto char *result = expand(&env, (struct str){protected.data, protected.len});
        if (strcmp(result, text.data) != 0) fail_msg("seed %u: %s", seed, text.data);
    }
}

/* --- quantities --- */

static void resources_are_the_least_multiples_of_the_divisor(void **state)
{
    static const struct {
        const char *text;
        int64_t n;
    } divisors[] = {{"1", 1},         {"1k", 1000},       {"1Ki", 1024},
                    {"1Mi", 1 << 20}, {"1G", 1000000000}, {"1Gi", 1 << 30}};
    struct pod_context p = pod_of(*state, "{}");
    unsigned random = 7;
    for (unsigned i = 0; i < 300; i++) {
        int64_t amount = (int64_t)rand_r(&random) << (rand_r(&random) % 20);
        size_t d = (size_t)rand_r(&random) % (sizeof divisors / sizeof *divisors);
        char container[100], ref[100];
        snprintf(container, sizeof container, "{'resources':{'limits':{'memory':'%lld'}}}",
                 (long long)amount);
        snprintf(ref, sizeof ref, "{'resource':'limits.memory','divisor':'%s'}", divisors[d].text);
        struct buf buf_auto text = BUF_INIT;
        struct error err = {0};
        int64_t result;
        assert_int_equal(
            pod_resource(&p, json_of(*state, container), json_of(*state, ref), &text, &err), 0);
        assert_true(str_to_i64((struct str){text.data, text.len}, &result));
        if (amount == 0) continue; /* no limit */
        assert_true(result * divisors[d].n >= amount && (result - 1) * divisors[d].n < amount);
    }
}

static void a_missing_limit_is_that_of_the_pod_and_then_of_the_node(void **state)
{
    static const struct {
        const char *of_pod, *own, *resource, *value;
    } cases[] = {{"{'memory':'64Mi'}", "{}", "limits.memory", "67108864"},
                 {"{'memory':'64Mi'}", "{'memory':'1Ki'}", "limits.memory", "1024"},
                 {"{'memory':'64Mi'}", "{}", "requests.memory", "0"},
                 {"{'memory':'64Mi'}", "{}", "limits.cpu", "8"},
                 {"{'cpu':'1500m'}", "{}", "limits.cpu", "2"},
                 {"{'memory':'0'}", "{}", "limits.memory", "4096"}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        char pod[100], container[100], ref[100];
        snprintf(pod, sizeof pod, "{'spec':{'resources':{'limits':%s}}}", cases[i].of_pod);
        snprintf(container, sizeof container, "{'resources':{'limits':%s}}", cases[i].own);
        snprintf(ref, sizeof ref, "{'resource':'%s'}", cases[i].resource);
        struct pod_context p = pod_of(*state, pod);
        p.allocatable = (struct node_amounts){.cpu_milli = 8000, .memory = 4096};
        struct buf buf_auto text = BUF_INIT;
        assert_int_equal(
            pod_resource(&p, json_of(*state, container), json_of(*state, ref), &text, NULL), 0);
        assert_string_equal(text.data, cases[i].value);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(config_maps_and_secrets_give_variables),
        TEST(later_variables_replace_earlier_ones),
        TEST(downward_api_gives_fields_of_the_pod),
        TEST(labels_are_listed_by_key_with_escapes),
        TEST(downward_api_gives_resources),
        TEST(missing_limits_are_what_the_node_offers),
        TEST(services_give_variables),
        TEST(unknown_services_hold_the_container_back),
        TEST(missing_references_are_told_unless_optional),
        TEST(invalid_names_are_skipped_and_told),
        TEST(what_no_environment_can_hold_is_refused),
        TEST(references_expand_as_documented),
        TEST(any_text_expands_part_by_part),
        TEST(doubled_dollars_protect_any_text),
        TEST(resources_are_the_least_multiples_of_the_divisor),
        TEST(a_missing_limit_is_that_of_the_pod_and_then_of_the_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
