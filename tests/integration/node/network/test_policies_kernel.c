/* Network policies with the real kernel: who reaches whom, among the pods of a node and an outsider,
 * under each policy. Pods a and b are in namespace x, c is in y. */
#include "node/network/namespaces.h"
#include "node/network/policies/policies.h"
#include "node/network/report/reporter.h"
#include "node/network/view_helper.h"

#include <stdio.h>
#include <sys/stat.h>

enum { PODS = 3, HELD_MS = 150, REACHED_MS = 5000 };

static const struct network_self self = {
    .ips = {{4, {192, 0, 2, 1}}},
    .ranges = {{{4, {10, 244, 1, 0}}, 24}, {{16, {0xfd}}, 112}},
    .device = "lstest",
};

struct fixture {
    struct machine machine;
    uv_loop_t loop;
    struct view *view;
    struct policies *policies;
    struct reporter *reporter;
    int tcp[PODS], alt[PODS]; /* servers on ports 8080 and 9090 */
    uint64_t revision;
    bool done;
};

static void on_done(void *arg, int status)
{
    assert_int_equal(status, 0);
    *(bool *)arg = true;
}

/* Tells the view, and waits until the rules are in force. */
static void fixture_settle(struct fixture *s)
{
    static const char labels[] = "\x81\xa3pod\xa1"
                                 "b";
    static const struct ip ip[2] = {{4, {10, 244, 1, 3}}, {16, {0xfd, [15] = 3}}};
    view_end_sync(s->view, VIEW_PODS, ++s->revision);
    view_tell_revision(s->view, s->revision);
    bool done = false;
    const struct policies_pod pod = {.ns = STR("x"),
                                     .name = STR("b"),
                                     .labels = mp_whole(labels, sizeof labels - 1),
                                     .ips = ip,
                                     .ip_count = 2,
                                     .revision = s->revision,
                                     .done = on_done,
                                     .arg = &done};
    policies_pod_up(s->policies, &pod);
    for (int i = 0;
         i < 50 || !done || (view_policy_count(s->view) && !policies_are_written(s->policies)); i++)
        uv_run(&s->loop, UV_RUN_NOWAIT), poll(NULL, 0, 1);
}

static void put_pod(struct fixture *s, const char *ns, char name)
{
    mem_auto char *json = mem_printf(
        "{'metadata':{'labels':{'pod':'%c'}},'spec':{'nodeName':'n1','containers':[{'ports':["
        "{'name':'web','protocol':'TCP','containerPort':%d}]}]},'status':{'podIPs':["
        "{'ip':'10.244.1.%d'},{'ip':'fd00::%d'}]}}",
        name, name == 'b' ? 9090 : 8080, name - 'a' + 2, name - 'a' + 2);
    view_put_object(s->view, "pods", ns, (char[]){name, '\0'}, json);
}

static int begin(void **state)
{
    struct fixture *s = mem_new(struct fixture);
    *state = s;
    if (!machine_open(&s->machine)) return mem_free(s), *state = NULL, 0;
    for (int i = 0; i < PODS; i++) {
        s->tcp[i] = server_open(&s->machine, POD_A + i, SOCK_STREAM, 8080);
        s->alt[i] = server_open(&s->machine, POD_A + i, SOCK_STREAM, 9090);
    }
    uv_loop_init(&s->loop);
    s->view = view_new(istr_of("n1"));
    s->reporter = reporter_open(&s->loop, istr_of("n1"), NULL);
    s->policies = policies_open(&s->loop, s->view, &self, s->reporter);
    view_put_object(s->view, "namespaces", "", "x", "{'metadata':{'labels':{'ns':'x'}}}");
    view_put_object(s->view, "namespaces", "", "y", "{'metadata':{'labels':{'ns':'y'}}}");
    put_pod(s, "x", 'a'), put_pod(s, "x", 'b'), put_pod(s, "y", 'c');
    return 0;
}

static int end(void **state)
{
    struct fixture *s = *state;
    if (!s) return 0;
    policies_close(s->policies);
    reporter_close(s->reporter);
    policies_remove(self.device);
    while (uv_run(&s->loop, UV_RUN_DEFAULT)) {
    }
    uv_loop_close(&s->loop);
    view_free(s->view);
    for (int i = 0; i < PODS; i++) close(s->tcp[i]), close(s->alt[i]);
    machine_close(&s->machine);
    mem_free(s);
    return 0;
}

/* A dropped packet is only known by its silence: expected ones are not waited for as long. */
static bool reaches(struct fixture *s, enum place from, int pod, bool six, uint16_t port,
                    bool expected)
{
    struct sockaddr_storage to;
    char ip[32];
    snprintf(ip, sizeof ip, six ? "fd00::%d" : "10.244.1.%d", pod + 2);
    socklen_t n = socket_address(ip, port, &to);
    int fd = socket_in(&s->machine, from, to.ss_family, SOCK_STREAM | SOCK_NONBLOCK), error = 0;
    if (connect(fd, (struct sockaddr *)&to, n) < 0) {
        struct pollfd p = {fd, POLLOUT, 0};
        socklen_t size = sizeof error;
        if (poll(&p, 1, expected ? REACHED_MS : HELD_MS) <= 0) error = ETIMEDOUT;
        if (!error) getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size);
    }
    close(fd);
    return error == 0;
}

/* "ab" means that a reaches b, o is the outsider, n the node; on port 8080, in capital letters 9090. */
static void expect(struct fixture *s, const char *policy, const char *wanted)
{
    static const char clients[] = "noabc"; /* as enum place */
    for (int six = 0; six < 2; six++)
        for (int from = 0; from < PLACES; from++)
            for (int to = 0; to < PODS; to++)
                for (int alt = 0; alt < 2; alt++) {
                    char pair[3] = {clients[from], (char)('a' + to), '\0'};
                    if (alt) pair[0] = (char)(pair[0] - 32), pair[1] = (char)(pair[1] - 32);
                    if (alt && from != POD_A) continue; /* one client is enough for ports */
                    bool expected = strstr(wanted, pair) || from == NODE || from == POD_A + to;
                    if (reaches(s, from, to, six, alt ? 9090 : 8080, expected) != expected)
                        fail_msg("%s: %s, IPv%d, is %s", policy, pair, six ? 6 : 4,
                                 expected ? "not reached" : "reached");
                }
}

#define ALL "oa ob oc ab ac ba bc ca cb AB AC"

static void each_policy_lets_through_what_it_says(void **state)
{
    static const struct {
        const char *ns, *spec, *wanted;
    } cases[] = {
        {"x", "'podSelector':{'matchLabels':{'pod':'none'}}", ALL},
        {"x", "'podSelector':{}", "oc ac bc AC"},
        {"x", "'podSelector':{'matchLabels':{'pod':'a'}},'ingress':[{}]", ALL},
        {"x", "'podSelector':{'matchLabels':{'pod':'a'}},'ingress':[{'from':[{'podSelector':{}}]}]",
         "ob oc ab ac ba bc cb AB AC"},
        {"x",
         "'podSelector':{'matchLabels':{'pod':'b'}},'ingress':[{'from':[{'namespaceSelector':"
         "{'matchLabels':{'ns':'y'}}}]}]",
         "oa oc ac ba bc ca cb AC"},
        {"x",
         "'podSelector':{'matchLabels':{'pod':'b'}},'ingress':[{'from':[{'ipBlock':{'cidr':"
         "'192.0.2.0/24'}},{'ipBlock':{'cidr':'2001:db8::/64'}}]}]",
         "oa ob oc ac ba bc ca AC"},
        {"x",
         "'podSelector':{'matchLabels':{'pod':'b'}},'ingress':[{'ports':[{'protocol':'TCP','port':"
         "'web'}]}]",
         "oa oc ac ba bc ca AB AC"},
        {"x", "'podSelector':{'matchLabels':{'pod':'a'}},'policyTypes':['Egress']",
         "oa ob oc ba bc ca cb"},
        {"x",
         "'podSelector':{'matchLabels':{'pod':'a'}},'policyTypes':['Egress'],'egress':[{'to':["
         "{'namespaceSelector':{}}],'ports':[{'protocol':'TCP','port':9000,'endPort':9100}]}]",
         "oa ob oc ba bc ca cb AB AC"},
        {"y", "'podSelector':{},'policyTypes':['Ingress','Egress']", "oa ob ab ba AB"},
    };
    struct fixture *s = *state;
    for (size_t i = 0; s && i < sizeof cases / sizeof *cases; i++) {
        mem_auto char *json = mem_printf("{'metadata':{},'spec':{%s}}", cases[i].spec);
        view_put_object(s->view, "networkpolicies.networking.k8s.io", cases[i].ns, "p", json);
        fixture_settle(s);
        expect(s, cases[i].spec, cases[i].wanted);
        view_put_object(s->view, "networkpolicies.networking.k8s.io", cases[i].ns, "p", NULL);
    }
}

static void policies_add_up_and_open_connections_stay(void **state)
{
    struct fixture *s = *state;
    if (!s) skip();
    view_put_object(s->view, "networkpolicies.networking.k8s.io", "x", "two",
                    "{'metadata':{},'spec':{'podSelector':{'matchLabels':{'pod':'b'}},'ingress':["
                    "{'from':[{'namespaceSelector':{}}]}]}}");
    fixture_settle(s);
    int open = client_open(&s->machine, POD_A, SOCK_STREAM, "10.244.1.3", 8080);
    assert_true(open >= 0);
    int server = accept(s->tcp[1], NULL, NULL);
    view_put_object(s->view, "networkpolicies.networking.k8s.io", "x", "one",
                    "{'metadata':{},'spec':{'podSelector':{}}}");
    fixture_settle(s);
    assert_true(reaches(s, POD_C, 1, false, 8080, true));
    assert_false(reaches(s, POD_B, 0, false, 8080, false));
    view_put_object(s->view, "networkpolicies.networking.k8s.io", "x", "two", NULL);
    fixture_settle(s);
    assert_false(reaches(s, POD_A, 1, false, 8080, false));
    char byte = 0;
    assert_int_equal(send(open, "x", 1, 0), 1);
    assert_int_equal(recv(server, &byte, 1, 0), 1);
    assert_int_equal(byte, 'x');
    close(open), close(server);
}

static void policy_create(struct fixture *s, const char *ns, const char *name, const char *rules)
{
    mem_auto char *json =
        mem_printf("{'metadata':{},'spec':{'podSelector':{},'ingress':[%s]}}", rules);
    view_put_object(s->view, "networkpolicies.networking.k8s.io", ns, name, json);
}

static void rule_generate(struct buf *out)
{
    static const char *const peers[] = {"{'podSelector':{}}",
                                        "{'namespaceSelector':{}}",
                                        "{'ipBlock':{'cidr':'0.0.0.0/0'}}",
                                        "{'ipBlock':{'cidr':'::/0','except':['::/1','ffff::/16']}}",
                                        "{'ipBlock':{'cidr':'::ffff:1.2.3.4/128'}}",
                                        "{'ipBlock':{'cidr':'255.255.255.255/32'}}",
                                        "{'ipBlock':{'cidr':'10.0.0.0/8','except':['10.0.0.0/8']}}",
                                        ("{'ipBlock':{'cidr':'0.0.0.0/0','except':['0.0.0.0/"
                                         "8','10.1.0.0/16','10.1.2.0/24','fd00::/8']}}")};
    static const char *const ports[] = {"", ",'port':'web'", ",'port':'other'", ",'port':65535",
                                        ",'port':1,'endPort':80"};
    static const char *const protocols[] = {"TCP", "UDP", "SCTP"};
    buf_printf(out, "%s{'from':[", out->len ? "," : "");
    for (int n = rand() % 12; n > 0; n--) {
        if (rand() % 2)
            buf_puts(out, peers[(size_t)rand() % COUNT_OF(peers)]);
        else
            buf_printf(out, "{'ipBlock':{'cidr':'10.%d.0.0/%d'}}", rand() % 8, 14 + rand() % 4);
        if (n > 1) buf_putc(out, ',');
    }
    buf_puts(out, "],'ports':[");
    for (int n = rand() % 8; n > 0; n--)
        buf_printf(out, "{'protocol':'%s'%s}%s", protocols[rand() % 3],
                   ports[(size_t)rand() % COUNT_OF(ports)], n > 1 ? "," : "");
    buf_puts(out, "]}");
}

static void nft_accepts_generated_policies(void **state)
{
    struct fixture *s = *state;
    const char *given = getenv("SEED");
    unsigned seed = given ? (unsigned)strtoul(given, NULL, 10) : 1;
    struct buf buf_auto summary = BUF_INIT, listing = BUF_INIT;
    if (!s) skip();
    print_message("seed %u\n", seed);
    srand(seed);
    for (int round = 0; round < 4; round++) {
        struct buf buf_auto rules = BUF_INIT;
        for (int i = 0; i < 40; i++) rule_generate(&rules);
        policy_create(s, "x", "generated", rules.data);
        fixture_settle(s);
        reporter_put_summary(s->reporter, &summary);
        if (summary.len) fail_msg("%s", summary.data);
    }
    /* The chains of the earlier rounds have been removed. */
    assert_int_equal(exec_run(EXEC("nft", "list", "chains"), NULL, &listing, NULL), 0);
    assert_non_null(strstr(listing.data, "chain n4-"));
    assert_null(strstr(listing.data, "chain n3-"));
}

/* A script in front of nft holds back the rules with port 4444 while its file `hold` exists, and then
 * spoils them, so that nft refuses them. */
static void a_slow_or_refused_policy_holds_up_no_other(void **state)
{
    struct fixture *s = *state;
    char dir[] = "/tmp/logship-nft-XXXXXX";
    struct buf buf_auto summary = BUF_INIT;
    if (!s) skip();
    assert_non_null(mkdtemp(dir));
    mem_auto char *real = exec_find("nft"), *former = mem_strdup(str_not_null(getenv("PATH")));
    mem_auto char *script = mem_printf("%s/nft", dir), *hold = mem_printf("%s/hold", dir);
    mem_auto char *path = mem_printf("%s:%s", dir, former);
    FILE *file = fopen(script, "w");
    assert_non_null(file);
    fprintf(file,
            "#!/bin/sh\nt=$(cat)\ncase $t in *'dport 4444'*) while [ -e %s ]; do sleep 0.02; done; "
            "esac\n"
            "echo \"$t\" | sed 's/dport 4444/dport 444444/' | %s \"$@\"\n",
            hold, real);
    fclose(file);
    assert_int_equal(chmod(script, 0700) | mkdir(hold, 0700) | setenv("PATH", path, 1), 0);
    policy_create(s, "y", "good", "{'ports':[{'port':8080}]}");
    fixture_settle(s);
    policy_create(s, "y", "bad", "{'ports':[{'port':4444},{'port':9090}]}");
    policy_create(s, "x", "new", "");
    bool started = false;
    const struct ip ip = {4, {10, 244, 1, 9}};
    view_tell_revision(s->view, ++s->revision);
    policies_pod_up(s->policies, &(struct policies_pod){.ns = STR("x"),
                                                        .name = STR("new"),
                                                        .ips = &ip,
                                                        .ip_count = 1,
                                                        .done = on_done,
                                                        .arg = &started});
    while (!started) uv_run(&s->loop, UV_RUN_ONCE);
    assert_false(policies_are_written(s->policies));
    assert_false(reaches(s, POD_C, 0, false, 8080, false));
    rmdir(hold);
    fixture_settle(s);
    reporter_put_summary(s->reporter, &summary);
    assert_true(str_starts(buf_str(&summary), "NetworkPolicy y/bad: "));
    assert_true(reaches(s, POD_A, 2, false, 8080, true));
    assert_false(reaches(s, POD_A, 2, false, 9090, false));
    assert_int_equal(setenv("PATH", former, 1) | unlink(script) | rmdir(dir), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(each_policy_lets_through_what_it_says, begin, end),
        cmocka_unit_test_setup_teardown(policies_add_up_and_open_connections_stay, begin, end),
        cmocka_unit_test_setup_teardown(nft_accepts_generated_policies, begin, end),
        cmocka_unit_test_setup_teardown(a_slow_or_refused_policy_holds_up_no_other, begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
