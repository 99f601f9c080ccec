/* What network policies become: rules as text, groups of pods, and who is isolated. */
#include "node/network/policies/isolation.h"
#include "node/network/policies/text.h"
#include "node/network/view_helper.h"

#include <stdlib.h>

struct fixture {
    struct view *view;
    struct view_listener listener;
    struct groups groups;
    struct isolation isolation;
    int members; /* that were told: added less removed */
};

static struct fixture *fixture_of(struct view_listener *l)
{
    return container_of(l, struct fixture, listener);
}

static void on_pod(struct view_listener *l, struct view_pod *pod)
{
    groups_put_pod(&fixture_of(l)->groups, pod);
}

static void on_namespace(struct view_listener *l, struct view_namespace *ns)
{
    groups_put_namespace(&fixture_of(l)->groups, ns);
}

static void on_policy(struct view_listener *l, struct view_policy *p)
{
    isolation_put_policy(&fixture_of(l)->isolation, p);
}

static void on_member(void *ctx, const struct group *g, const struct group_member *m, bool added)
{
    (void)g, (void)m;
    ((struct fixture *)ctx)->members += added ? 1 : -1;
}

static int begin(void **state)
{
    struct fixture *s = mem_new(struct fixture);
    s->view = view_new(istr_of("n1"));
    s->groups = (struct groups){.view = s->view, .changed = on_member, .ctx = s};
    s->listener = (struct view_listener){.pod = on_pod, .ns = on_namespace, .policy = on_policy};
    view_listen(s->view, &s->listener);
    *state = s;
    return 0;
}

static int end(void **state)
{
    struct fixture *s = *state;
    groups_free(&s->groups);
    isolation_free(&s->isolation, s->view);
    view_free(s->view);
    mem_free(s);
    return 0;
}

static void put_pod(struct fixture *s, const char *ns, const char *name, const char *labels,
                    const char *ip)
{
    mem_auto char *json = mem_printf(
        "{'metadata':{'labels':%s},'spec':{'nodeName':'n2','containers':[{'ports':[{'name':'web',"
        "'protocol':'TCP','containerPort':8080}]}]},'status':{'podIPs':[{'ip':'%s'}]}}",
        labels, ip);
    view_put_object(s->view, "pods", ns, name, json);
}

static struct group *group_of(struct fixture *s, const char *ns, const char *namespaces,
                              const char *pods)
{
    struct buf buf_auto key = BUF_INIT, a = BUF_INIT, b = BUF_INIT;
    struct error err;
    if (namespaces) json_parse(namespaces, strlen(namespaces), &a, &err);
    if (pods) json_parse(pods, strlen(pods), &b, &err);
    group_key_pods(str_of(ns), a.len ? mp_read(a.data, a.len) : (struct mp){0},
                   b.len ? mp_read(b.data, b.len) : (struct mp){0}, &key);
    return groups_need(&s->groups, (struct str){key.data, key.len});
}

static void groups_follow_pods_and_namespaces(void **state)
{
    struct fixture *s = *state;
    view_put_object(s->view, "namespaces", "", "x", "{'metadata':{'labels':{'team':'a'}}}");
    view_put_object(s->view, "namespaces", "", "y", "{'metadata':{}}");
    put_pod(s, "x", "p", "{'app':'db'}", "10.1.1.1");
    put_pod(s, "y", "q", "{'app':'db'}", "10.1.1.2");
    view_tell_revision(s->view, 1);
    const char *db = "{\"matchLabels\":{\"app\":\"db\"}}",
               *team = "{\"matchLabels\":{\"team\":\"a\"}}";
    struct group *own = group_of(s, "y", NULL, db), *of_team = group_of(s, "y", team, NULL);
    struct group *all = group_of(s, "y", "{}", db);
    assert_ptr_equal(own, group_of(s, "y", NULL, db));
    assert_int_equal(own->members.count, 1);
    assert_int_equal(of_team->members.count, 1);
    assert_int_equal(all->members.count, 2);
    view_put_object(s->view, "namespaces", "", "y", "{'metadata':{'labels':{'team':'a'}}}");
    put_pod(s, "x", "p", "{}", "10.1.1.1");
    view_tell_revision(s->view, 2);
    assert_int_equal(of_team->members.count, 2);
    assert_int_equal(all->members.count, 1);
    put_pod(s, "x", "new", "{'app':'db'}", "10.1.1.2"); /* before the old pod is known to be gone */
    view_tell_revision(s->view, 3);
    view_put_object(s->view, "pods", "y", "q", NULL);
    view_tell_revision(s->view, 4);
    assert_int_equal(all->members.count, 1);
    assert_int_equal(own->members.count, 0);
    assert_int_equal(s->members, (int)(all->members.count + of_team->members.count));
}

static const char *rules_of(struct fixture *s, const char *spec, enum policy_direction d,
                            struct buf *out)
{
    struct buf buf_auto doc = BUF_INIT;
    struct error err;
    mem_auto char *json = mem_strdup(spec);
    for (char *p = json; *p; p++)
        if (*p == '\'') *p = '"';
    if (json_parse(json, strlen(json), &doc, &err)) fail_msg("%s", err.text);
    struct policy_spec *policy = policy_spec_new(STR("x"), mp_read(doc.data, doc.len));
    buf_clear(out);
    bool isolates = policy->isolates[d];
    const struct policy_text text = {.table = "t", .groups = &s->groups, .out = out};
    policy->isolates[!d] = false;
    policy_text_rules(&text, policy);
    policy_spec_free(policy);
    return !isolates ? "open" : out->len ? out->data : "closed";
}

static void rules_say_what_the_policy_says(void **state)
{
    struct fixture *s = *state;
    struct buf buf_auto out = BUF_INIT;
    assert_string_equal(rules_of(s, "{'podSelector':{}}", INGRESS, &out), "closed");
    assert_string_equal(rules_of(s, "{'podSelector':{}}", EGRESS, &out), "open");
    assert_string_equal(rules_of(s, "{'policyTypes':['Egress'],'egress':[{}]}", EGRESS, &out),
                        "add rule inet t n0-p0-1 accept\n");
    assert_string_equal(rules_of(s, "{'policyTypes':['Egress']}", INGRESS, &out), "open");
    assert_string_equal(
        rules_of(s,
                 "{'ingress':[{'from':[{'ipBlock':{'cidr':'10.0.0.0/8','except':['10.1.0.0/16',"
                 "'10.1.2.0/24']}}],'ports':[{'protocol':'UDP','port':53},{'protocol':'TCP',"
                 "'port':80,'endPort':90},{'protocol':'SCTP'}]}]}",
                 INGRESS, &out),
        "add rule inet t n0-p0-0 ip saddr 10.0.0.0 - 10.0.255.255 meta l4proto tcp th dport 80 - "
        "90 accept\n"
        "add rule inet t n0-p0-0 ip saddr 10.0.0.0 - 10.0.255.255 meta l4proto udp th dport 53 "
        "accept\n"
        "add rule inet t n0-p0-0 ip saddr 10.0.0.0 - 10.0.255.255 meta l4proto sctp th dport 0 - "
        "65535 accept\n"
        "add rule inet t n0-p0-0 ip saddr 10.2.0.0 - 10.255.255.255 meta l4proto tcp th dport 80 - "
        "90 accept\n"
        "add rule inet t n0-p0-0 ip saddr 10.2.0.0 - 10.255.255.255 meta l4proto udp th dport 53 "
        "accept\n"
        "add rule inet t n0-p0-0 ip saddr 10.2.0.0 - 10.255.255.255 meta l4proto sctp th dport 0 - "
        "65535 accept\n");
    /* A peer of a kind that did not exist yet must not mean everybody. */
    assert_string_equal(rules_of(s, "{'ingress':[{'from':[{'newKind':{}}]}]}", INGRESS, &out),
                        "closed");
}

static void a_rule_costs_its_peers_plus_its_ports(void **state)
{
    struct buf buf_auto spec = BUF_INIT, out = BUF_INIT;
    buf_puts(&spec, "{'ingress':[{'from':[");
    for (unsigned i = 0; i < 3000; i++)
        buf_printf(&spec, "%s{'ipBlock':{'cidr':'10.%u.%u.0/25'}}", i ? "," : "", i / 256, i % 256);
    buf_puts(&spec, "],'ports':[");
    for (unsigned i = 0; i < 100; i++) buf_printf(&spec, "%s{'port':%u}", i ? "," : "", 2 * i + 1);
    buf_puts(&spec, "]}]}");
    assert_non_null(strstr(rules_of(*state, spec.data, INGRESS, &out), "10.11.183.127 }"));
    assert_true(out.len < spec.len);
}

static void pods_of_the_same_policies_share_a_chain(void **state)
{
    struct fixture *s = *state;
    const struct ip ips[3][2] = {{{4, {10, 1, 1, 1}}}, {{4, {10, 1, 1, 2}}}, {{4, {10, 1, 1, 3}}}};
    const struct mp none = {0};
    struct isolated_pod *pods[3];
    view_put_object(s->view, "networkpolicies.networking.k8s.io", "x", "deny",
                    "{'metadata':{},'spec':{'podSelector':{}}}");
    view_tell_revision(s->view, 1);
    for (int i = 0; i < 3; i++)
        isolation_put_pod(&s->isolation, istr_of(i < 2 ? "x" : "y"), STR("p"), none, ips[i], true);
    isolation_update(&s->isolation);
    for (int i = 0; i < 3; i++) pods[i] = map_get(&s->isolation.pods, &ips[i][0], sizeof ips[i][0]);
    assert_true(pods[0]->chains[INGRESS] && !pods[0]->chains[EGRESS]);
    assert_int_equal(pods[0]->chains[INGRESS], pods[1]->chains[INGRESS]);
    assert_int_equal(pods[2]->chains[INGRESS], 0);
    view_put_object(s->view, "networkpolicies.networking.k8s.io", "x", "deny", NULL);
    view_tell_revision(s->view, 2);
    isolation_update(&s->isolation);
    assert_int_equal(pods[0]->chains[INGRESS], 0);
    /* What the view still tells of the address's former pod does not replace the new one. */
    isolation_put_pod(&s->isolation, istr_of("y"), STR("old"), none, ips[0], false);
    assert_null(isolation_take_pod(&s->isolation, ips[0][0], STR("old")));
    /* Nor does it end the isolation of a pod that was deleted by force and still runs. */
    assert_null(isolation_take_pod(&s->isolation, ips[0][0], STR("p")));
    isolated_pod_free(isolation_take_pod(&s->isolation, ips[0][0], (struct str){0}));
    assert_null(map_get(&s->isolation.pods, &ips[0][0], sizeof ips[0][0]));
}

/* As when an agent has restarted, which has not seen the former pod go. */
static void a_pod_is_isolated_at_both_of_its_addresses(void **state)
{
    struct fixture *s = *state;
    const struct ip old[2] = {{4, {10, 1, 1, 1}}, {16, {0xfd, [15] = 1}}};
    const struct ip new[2] = {{4, {10, 1, 1, 1}}, {16, {0xfd, [15] = 2}}};
    const struct mp none = {0};
    assert_null(isolation_put_pod(&s->isolation, istr_of("x"), STR("old"), none, old, false));
    struct isolated_pod *former =
        isolation_put_pod(&s->isolation, istr_of("x"), STR("new"), none, new, true);
    assert_non_null(former);
    assert_true(ip_equal(former->ips[1], old[1]));
    const struct isolated_pod *now = map_get(&s->isolation.pods, &new[0], sizeof new[0]);
    assert_string_equal(now->name, "new");
    assert_true(ip_equal(now->ips[1], new[1]));
    isolated_pod_free(former);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(groups_follow_pods_and_namespaces, begin, end),
        cmocka_unit_test_setup_teardown(rules_say_what_the_policy_says, begin, end),
        cmocka_unit_test_setup_teardown(a_rule_costs_its_peers_plus_its_ports, begin, end),
        cmocka_unit_test_setup_teardown(pods_of_the_same_policies_share_a_chain, begin, end),
        cmocka_unit_test_setup_teardown(a_pod_is_isolated_at_both_of_its_addresses, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
