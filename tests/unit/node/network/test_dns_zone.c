/* Names of the cluster, against Kubernetes' specification of DNS-based service discovery. */
#include "kube/multicluster/clusterset.h"
#include "node/network/dns/dns_zone.h"
#include "node/network/view_helper.h"

#include <stdlib.h>

static void put_question(struct buf *out, const char *name, uint16_t type)
{
    static const char header[DNS_HEADER] = {7, 7, 1, 0, 0, 1};
    struct dns_name n;
    assert_true(dns_name_from(str_of(name), &n));
    buf_append(out, header, sizeof header);
    buf_append(out, n.bytes, n.size);
    buf_append(out, (char[]){(char)(type >> 8), (char)type, 0, 1}, 4);
}

static void print_name(const struct dns_name *name, struct buf *out)
{
    struct str labels[DNS_LABELS_MAX];
    unsigned n = dns_name_labels(name, labels);
    for (unsigned i = 0; i < n; i++)
        buf_printf(out, "%s%.*s", i ? "." : "", (int)labels[i].n, labels[i].p);
}

static void print_record(struct str m, const struct dns_record *r, struct buf *out)
{
    struct dns_name name;
    struct ip ip = {(uint8_t)r->data_size, {0}};
    char text[IP_TEXT];
    size_t at = r->data_at + (r->type == DNS_SRV ? 6 : 0);
    buf_puts(out, " ");
    if (r->type == DNS_A || r->type == DNS_AAAA) {
        memcpy(ip.bytes, m.p + r->data_at, ip.size);
        buf_puts(out, ip_text(ip, text));
    } else if (r->type == DNS_TXT) {
        buf_append(out, m.p + r->data_at + 1, r->data_size - 1);
    } else if (r->type == DNS_SOA) {
        buf_puts(out, "SOA");
    } else {
        assert_true(dns_name_read(m, &at, &name));
        if (r->type == DNS_SRV) buf_printf(out, "%u:", dns_u16(m, r->data_at + 4));
        print_name(&name, out);
    }
}

/* "CODE ANSWER ...", such as "0 10.96.0.9" or "3 SOA". */
static void ask(struct dns_zone *z, const char *name, uint16_t type, struct buf *out)
{
    struct buf buf_auto message = BUF_INIT, answer = BUF_INIT;
    struct dns_question q;
    struct dns_answer a;
    struct dns_name alias;
    struct dns_record r;
    put_question(&message, name, type);
    struct str m = {message.data, message.len};
    assert_int_equal(dns_question_read(m, &q), DNS_OK);
    enum dns_zone_result result = dns_zone_resolve(z, &q, m, false, &answer, &a, &alias);
    buf_clear(out);
    if (result != ZONE_ANSWERED) {
        buf_puts(out, result == ZONE_ALIAS ? "alias " : "foreign");
        if (result == ZONE_ALIAS) print_name(&alias, out);
        return;
    }
    struct str got = {answer.data, answer.len};
    buf_printf(out, "%d", got.p[3] & 15);
    for (size_t at = q.end; dns_record_next(got, &at, &r);) print_record(got, &r, out);
}

static const char endpoints[] =
    "[{'addresses':['10.1.1.7'],'nodeName':'n1','hostname':'db-0','conditions':{'ready':true}},"
    "{'addresses':['10.1.2.8'],'nodeName':'n2','conditions':{'ready':true}},"
    "{'addresses':['10.1.2.9'],'nodeName':'n2','hostname':'db-9','conditions':{'ready':false}}]";

static void fill(struct view *v)
{
    view_put_object(v, "namespaces", "", "shop", "{'metadata':{}}");
    view_put_object(v, "services", "shop", "web",
                    "{'metadata':{},'spec':{'clusterIPs':['10.96.0.9'],'ports':[{'name':'http',"
                    "'port':80,'protocol':'TCP'},{'name':'dns','port':53,'protocol':'UDP'}]}}");
    view_put_object(v, "services", "shop", "db",
                    "{'metadata':{},'spec':{'clusterIPs':['None'],'ports':[{'name':'sql',"
                    "'port':5432,'protocol':'TCP'}]}}");
    view_put_slice(v, "shop", "db", "db-1", "[{'name':'sql','protocol':'TCP','port':5433}]",
                   endpoints);
    view_put_object(v, "services", "shop", "idle", "{'metadata':{},'spec':{'clusterIP':'None'}}");
    view_put_object(v, "services", "shop", "mail",
                    "{'metadata':{},'spec':{'type':'ExternalName','externalName':'Mx.Example'}}");
    view_tell_revision(v, 1);
}

static void names_are_answered_as_specified(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        uint16_t type;
        const char *answer;
    } cases[] = {
        {"web.shop.svc.cluster.local", DNS_A, "0 10.96.0.9"},
        {"WEB.shop.SVC.cluster.local", DNS_A, "0 10.96.0.9"},
        {"web.shop.svc.cluster.local", DNS_AAAA, "0 SOA"},
        {"web.other.svc.cluster.local", DNS_A, "3 SOA"},
        {"nothing.shop.svc.cluster.local", DNS_A, "3 SOA"},
        {"shop.svc.cluster.local", DNS_A, "0 SOA"},
        {"svc.cluster.local", DNS_A, "0 SOA"},
        {"example.com.shop.svc.cluster.local", DNS_A, "3 SOA"},
        {"example.com.cluster.local", DNS_A, "3 SOA"},
        {"example.com", DNS_A, "foreign"},
        {"idle.shop.svc.cluster.local", DNS_A, "3 SOA"},
        {"db-0.db.shop.svc.cluster.local", DNS_A, "0 10.1.1.7"},
        {"10-1-2-8.db.shop.svc.cluster.local", DNS_A, "0 10.1.2.8"},
        {"db-9.db.shop.svc.cluster.local", DNS_A, "3 SOA"},
        {"_http._tcp.web.shop.svc.cluster.local", DNS_SRV,
         "0 80:web.shop.svc.cluster.local 10.96.0.9"},
        {"_http._udp.web.shop.svc.cluster.local", DNS_SRV, "3 SOA"},
        {"_dns._udp.web.shop.svc.cluster.local", DNS_SRV,
         "0 53:web.shop.svc.cluster.local 10.96.0.9"},
        {"_sql._tcp.db.shop.svc.cluster.local", DNS_SRV,
         "0 5433:db-0.db.shop.svc.cluster.local 5433:10-1-2-8.db.shop.svc.cluster.local 10.1.1.7 "
         "10.1.2.8"},
        {"mail.shop.svc.cluster.local", DNS_A, "alias mx.example"},
        {"mail.shop.svc.cluster.local", DNS_CNAME, "0 mx.example"},
        {"10-9-8-7.shop.pod.cluster.local", DNS_A, "0 10.9.8.7"},
        {"10-9-8.shop.pod.cluster.local", DNS_A, "3 SOA"},
        {"10-9-8-7.other.pod.cluster.local", DNS_A, "3 SOA"},
        {"dns-version.cluster.local", DNS_TXT, "0 1.1.0"},
        {"9.0.96.10.in-addr.arpa", DNS_PTR, "0 web.shop.svc.cluster.local"},
        {"7.1.1.10.in-addr.arpa", DNS_PTR, "0 db-0.db.shop.svc.cluster.local"},
        {"9.2.1.10.in-addr.arpa", DNS_PTR, "foreign"},
        {"1.0.0.127.in-addr.arpa", DNS_PTR, "foreign"},
    };
    struct view *v = view_new(istr_of("n1"));
    struct dns_zone *z = dns_zone_new(v);
    struct buf buf_auto got = BUF_INIT;
    fill(v);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        ask(z, cases[i].name, cases[i].type, &got);
        if (strcmp(got.data, cases[i].answer) != 0)
            fail_msg("%s type %u: %s, expected %s", cases[i].name, cases[i].type, got.data,
                     cases[i].answer);
    }
    dns_zone_free(z);
    view_free(v);
}

static void headless_answers_begin_with_another_endpoint_each(void **state)
{
    (void)state;
    struct view *v = view_new(istr_of("n1"));
    struct dns_zone *z = dns_zone_new(v);
    struct buf buf_auto first = BUF_INIT, second = BUF_INIT;
    fill(v);
    ask(z, "db.shop.svc.cluster.local", DNS_A, &first);
    ask(z, "db.shop.svc.cluster.local", DNS_A, &second);
    assert_string_equal(first.data, "0 10.1.1.7 10.1.2.8");
    assert_string_equal(second.data, "0 10.1.2.8 10.1.1.7");
    view_put_object(v, "endpointslices.discovery.k8s.io", "shop", "db-1", NULL);
    view_tell_revision(v, 2);
    ask(z, "db.shop.svc.cluster.local", DNS_A, &first);
    assert_string_equal(first.data, "3 SOA");
    ask(z, "7.1.1.10.in-addr.arpa", DNS_PTR, &first);
    assert_string_equal(first.data, "foreign");
    dns_zone_free(z);
    view_free(v);
}

/* 100 endpoints do not fit into 512 bytes. */
static void long_answers_are_marked_as_cut(void **state)
{
    (void)state;
    struct view *v = view_new(istr_of("n1"));
    struct dns_zone *z = dns_zone_new(v);
    struct buf buf_auto many = BUF_INIT, message = BUF_INIT, out = BUF_INIT;
    buf_puts(&many, "[");
    for (int i = 0; i < 100; i++)
        buf_printf(&many, "%s{'addresses':['10.1.1.%d']}", i ? "," : "", i);
    buf_puts(&many, "]");
    fill(v);
    view_put_slice(v, "shop", "db", "db-1", "[]", many.data);
    view_tell_revision(v, 2);
    put_question(&message, "db.shop.svc.cluster.local", DNS_A);
    struct str m = {message.data, message.len};
    struct dns_question q;
    struct dns_answer a;
    struct dns_name alias;
    assert_int_equal(dns_question_read(m, &q), DNS_OK);
    for (int over_tcp = 0; over_tcp < 2; over_tcp++) {
        dns_zone_resolve(z, &q, m, over_tcp, &out, &a, &alias);
        assert_true(over_tcp || out.len <= DNS_UDP_PLAIN);
        assert_int_equal(out.data[2] & 2, over_tcp ? 0 : 2);
        if (over_tcp) assert_int_equal(dns_u16((struct str){out.data, out.len}, 6), 100);
    }
    dns_zone_free(z);
    view_free(v);
}

static void put_imported_slice(struct view *v, const char *service, const char *cluster,
                               const char *ip)
{
    mem_auto char *json = mem_printf(
        "{'metadata':{'labels':{'kubernetes.io/service-name':'%s','logship.io/imported':'true',"
        "'multicluster.kubernetes.io/source-cluster':'%s'}},'addressType':'IPv4','ports':[{'name':"
        "'sql','protocol':'TCP','port':5433},{'name':'fast','protocol':'UDP','port':5433}],"
        "'endpoints':[{'addresses':['%s'],'hostname':'db-0'}]}",
        service, cluster, ip);
    view_put_object(v, "endpointslices.discovery.k8s.io", "shop", cluster, json);
}

static void imported_services_have_names_in_a_member_of_a_cluster_set(void **state)
{
    (void)state;
    static const struct {
        const char *name;
        uint16_t type;
        const char *answer;
    } cases[] = {
        {"web.shop.svc.clusterset.local", DNS_A, "0 10.96.7.7"},
        {"web.shop.svc.clusterset.local", DNS_AAAA, "0 fd00::7"},
        {"web.shop.svc.cluster.local", DNS_A, "0 10.96.0.9"},
        {"mail.shop.svc.clusterset.local", DNS_A, "3 SOA"},
        {"web.shop.svc.clusterset.local", DNS_SRV,
         "0 53:web.shop.svc.clusterset.local 10.96.7.7 fd00::7"},
        {"_b._udp.web.shop.svc.clusterset.local", DNS_SRV,
         "0 53:web.shop.svc.clusterset.local 10.96.7.7 fd00::7"},
        {"east.web.shop.svc.clusterset.local", DNS_A, "3 SOA"},
        {"db.shop.svc.clusterset.local", DNS_A, "0 10.1.1.7 10.9.0.1"},
        {"db-0.west.db.shop.svc.clusterset.local", DNS_A, "0 10.9.0.1"},
        {"db-0.east.db.shop.svc.clusterset.local", DNS_A, "0 10.1.1.7"},
        {"db-0.north.db.shop.svc.clusterset.local", DNS_A, "3 SOA"},
        {"db-0.db.shop.svc.clusterset.local", DNS_A, "3 SOA"},
        {"west.db.shop.svc.clusterset.local", DNS_A, "0 SOA"},
        {"db.shop.svc.clusterset.local", DNS_SRV,
         "0 5433:db-0.east.db.shop.svc.clusterset.local "
         "5433:db-0.west.db.shop.svc.clusterset.local "
         "10.1.1.7 10.9.0.1"},
        {"10-9-8-7.shop.pod.clusterset.local", DNS_A, "3 SOA"},
        {"dns-version.clusterset.local", DNS_TXT, "0 1.0.0"},
        {"7.1.1.10.in-addr.arpa", DNS_PTR, "0 db-0.db.shop.svc.cluster.local"},
        {"1.0.9.10.in-addr.arpa", DNS_PTR, "foreign"},
    };
    struct view *v = view_new(istr_of("n1"));
    struct dns_zone *z = dns_zone_new(v);
    struct buf buf_auto got = BUF_INIT;
    char web[CLUSTERSET_NAME], db[CLUSTERSET_NAME];
    const char *headless = "{'metadata':{},'spec':{'clusterIP':'None'}}";
    fill(v);
    clusterset_derived_name(STR("web"), web);
    clusterset_derived_name(STR("db"), db);
    /* Masters and nodes of different versions must agree on this name. */
    assert_string_equal(web, "imported-web-ht6hrch8db");
    view_put_object(v, "services", "shop", web,
                    "{'metadata':{},'spec':{'clusterIPs':['10.96.7.7','fd00::7'],'ports':[{'name':"
                    "'a','port':53,'protocol':'TCP'},{'name':'b','port':53,'protocol':'UDP'}]}}");
    view_put_object(v, "services", "shop", db, headless);
    put_imported_slice(v, db, "east", "10.1.1.7");
    put_imported_slice(v, db, "west", "10.9.0.1");
    view_tell_revision(v, 2);
    ask(z, cases[0].name, DNS_A, &got);
    assert_string_equal(got.data, "foreign");
    view_put_object(v, "services", CLUSTERSET_NAMESPACE, CLUSTERSET_MARKER_SERVICE, headless);
    view_tell_revision(v, 3);
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        ask(z, cases[i].name, cases[i].type, &got);
        if (strcmp(got.data, cases[i].answer) != 0)
            fail_msg("%s: %s, expected %s", cases[i].name, got.data, cases[i].answer);
    }
    dns_zone_free(z);
    view_free(v);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_are_answered_as_specified),
        cmocka_unit_test(headless_answers_begin_with_another_endpoint_each),
        cmocka_unit_test(imported_services_have_names_in_a_member_of_a_cluster_set),
        cmocka_unit_test(long_answers_are_marked_as_cut),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
