/* Records about the network: what they say of objects, and what readers do with damaged ones. */
#include "kube/network/network_record.h"
#include "proto/document_helper.h"

#include <netinet/in.h>

static struct object *object_from(const char *resource, const char *ns, const char *name,
                                  const char *json)
{
    struct buf buf_auto whole = doc_of(json);
    struct object_parts parts;
    struct error err = {0};
    const struct kind *kind = kind_by_key(str_of(resource));
    assert_non_null(kind);
    assert_int_equal(object_split(kind, doc_mp(&whole), &parts, &err), 0);
    struct ident *id = ident_new(kind, ns ? istr_of(ns) : NULL, str_of(name));
    struct object *o = object_new(id, parts.body, parts.status);
    if (parts.node.n) o->node = istr_get(parts.node);
    return o;
}

static struct network_record record_of(struct object *o, struct buf *bytes)
{
    struct network_record r = {0};
    struct error err = {0};
    size_t used = 0;
    network_record_write(o->id, o, bytes);
    assert_int_equal(network_record_read((struct str){bytes->data, bytes->len}, &r, &used, &err),
                     1);
    assert_int_equal(used, bytes->len);
    object_unref(o);
    return r;
}

static void a_slice_says_where_its_endpoints_are(void **state)
{
    (void)state;
    struct buf buf_auto bytes = BUF_INIT;
    struct object *o = object_from(
        "endpointslices.discovery.k8s.io", "shop", "web-x1",
        "{'metadata':{'labels':{'kubernetes.io/service-name':'web'}},'addressType':'IPv4',"
        "'ports':[{'name':'http','protocol':'TCP','port':8080},{'name':'dns','protocol':'UDP',"
        "'port':53}],'endpoints':[{'addresses':['10.1.2.3'],'nodeName':'n1','conditions':{}},"
        "{'addresses':['10.1.3.4'],'nodeName':'n2','hostname':'web-1','conditions':{'ready':false,"
        "'serving':true,'terminating':true}},{'addresses':['10.1.2.5'],'nodeName':'n1',"
        "'conditions':{'ready':true},'hints':{'forZones':[{'name':'a'},{'name':'b'}]}}]}");
    struct network_record r = record_of(o, &bytes);
    assert_int_equal(r.type, NETWORK_SLICE);
    assert_true(str_is(r.ns, "shop") && str_is(r.name, "web-x1"));
    struct network_slice s;
    struct network_endpoint e;
    struct network_port port;
    char text[IP_TEXT];
    assert_true(network_slice_read(r.body, &s));
    assert_true(str_is(s.service, "web"));
    assert_true(network_port_read(mp_at(s.ports, 1), &port));
    assert_int_equal(port.protocol, IPPROTO_UDP);
    assert_int_equal(port.port, 53);
    assert_true(network_slice_next(&s, &e));
    assert_string_equal(ip_text(e.ip, text), "10.1.2.3");
    assert_int_equal(e.flags, ENDPOINT_READY | ENDPOINT_SERVING);
    assert_true(network_slice_next(&s, &e));
    assert_true(str_is(mp_str(mp_at(s.node_names, e.node)), "n2"));
    assert_true(str_is(e.hostname, "web-1"));
    assert_int_equal(e.flags, ENDPOINT_SERVING | ENDPOINT_TERMINATING);
    assert_true(network_slice_next(&s, &e));
    assert_true(str_is(mp_str(mp_at(s.node_names, e.node)), "n1"));
    assert_true(mp_is(mp_at(e.zones, 1), "b"));
    assert_false(network_slice_next(&s, &e));
}

static void finished_pods_and_those_of_the_host_are_gone(void **state)
{
    (void)state;
    static const struct {
        const char *json;
        bool there;
    } cases[] = {
        {"{'metadata':{'labels':{'a':'b'}},'spec':{'nodeName':'n1','containers':[]},"
         "'status':{'phase':'Running','podIPs':[{'ip':'10.1.1.1'}]}}",
         true},
        {"{'metadata':{},'spec':{'nodeName':'n1','containers':[]},"
         "'status':{'phase':'Succeeded','podIPs':[{'ip':'10.1.1.1'}]}}",
         false},
        {"{'metadata':{},'spec':{'nodeName':'n1','hostNetwork':true,'containers':[]},"
         "'status':{'phase':'Running','podIPs':[{'ip':'10.1.1.1'}]}}",
         false},
        {"{'metadata':{},'spec':{'nodeName':'n1','containers':[]},'status':{'phase':'Pending'}}",
         false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct buf buf_auto bytes = BUF_INIT;
        struct network_record r = record_of(object_from("pods", "x", "p", cases[i].json), &bytes);
        assert_int_equal(r.body.type != MP_NIL, cases[i].there);
    }
}

static void part_of_a_record_is_not_read(void **state)
{
    (void)state;
    struct buf buf_auto bytes = BUF_INIT;
    struct network_record r;
    struct error err = {0};
    size_t used;
    network_record_write_revision(1234567, NETWORK_TYPES, &bytes);
    for (size_t n = 0; n < bytes.len; n++)
        assert_int_equal(network_record_read((struct str){bytes.data, n}, &r, &used, &err), 0);
    assert_int_equal(network_record_read((struct str){bytes.data, bytes.len}, &r, &used, &err), 1);
    assert_int_equal(r.revision, 1234567);
    bytes.data[4] = (char)0xc1;
    assert_int_equal(network_record_read((struct str){bytes.data, bytes.len}, &r, &used, &err),
                     E_INVALID);
}

static void nodes_are_not_told_of_the_slices_with_their_own_dns_servers(void **state)
{
    (void)state;
    struct buf buf_auto bytes = BUF_INIT;
    struct object *o = object_from(
        "endpointslices.discovery.k8s.io", "kube-system", "kube-dns-nodes-ipv4",
        "{'metadata':{'labels':{'endpointslice.kubernetes.io/managed-by':'node-dns.logship.io'}},"
        "'addressType':'IPv4','endpoints':[{'addresses':['10.244.1.1']}]}");
    assert_int_equal(record_of(o, &bytes).body.type, MP_NIL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_slice_says_where_its_endpoints_are),
        cmocka_unit_test(finished_pods_and_those_of_the_host_are_gone),
        cmocka_unit_test(nodes_are_not_told_of_the_slices_with_their_own_dns_servers),
        cmocka_unit_test(part_of_a_record_is_not_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
