/* Templates of small objects, for tests that need many objects of many kinds. */
#pragma once

#include "actors/fixture.h"

/* An object is written as its kind's key, a space and its JSON. "#" stands for its number, and "@" for that number as
 * two bytes of an address. */
#define OBJECT(kind, name, rest) kind " {'metadata':{'name':'" name "'}" rest "}"
#define READY                    "'conditions':[{'type':'Ready','status':'True'}]"
#define NODE                     OBJECT("nodes", "n#", ",'status':{" READY "}")
#define KUBELET_STATUS                                                                             \
    ",'status':{" READY ",'nodeInfo':{'kubeletVersion':'v1.34.3'},"                                \
    "'daemonEndpoints':{'kubeletEndpoint':{'Port':10250}}}"
#define KUBELET OBJECT("nodes", "k#", ",'spec':{'podCIDRs':['11.@.0/24']}" KUBELET_STATUS)
#define AGENT                                                                                      \
    OBJECT("nodes", "z#",                                                                          \
           ",'spec':{'podCIDRs':['12.@.0/24']},'status':{" READY                                   \
           ",'nodeInfo':{'kubeletVersion':'v1.36.0+logship.1'}}")
#define PROXY                                                                                      \
    "nodes "                                                                                       \
    "{'metadata':{'name':'proxy','labels':{'node-restriction.kubernetes.io/ingress':'true'}},"     \
    "'status':{'addresses':[{'type':'InternalIP','address':'192.0.2.1'}]," READY "}}"
#define NAMESPACE OBJECT("namespaces", "ns#", "")
#define POD(spec) OBJECT("pods", "p#", ",'spec':{'containers':[{'name':'c','image':'i'}]" spec "}")
#define USER(node)                                                                                 \
    POD(",'nodeName':'" node                                                                       \
        "','volumes':[{'name':'v','persistentVolumeClaim':{'claimName':'c0'}}]")
#define CLAIM_SPEC(class)                                                                          \
    "'spec':{'storageClassName':'" class "','accessModes':['ReadWriteMany'],"                      \
                                         "'resources':{'requests':{'storage':'1Gi'}}}"
#define CLAIM(class) OBJECT("persistentvolumeclaims", "c#", "," CLAIM_SPEC(class))
#define VOLUME                                                                                     \
    OBJECT("persistentvolumes", "v#",                                                              \
           ",'spec':{'accessModes':['ReadWriteMany'],"                                             \
           "'capacity':{'storage':'1Gi'},'csi':{'driver':'d.example','volumeHandle':'h#'}}")
#define SERVICE(spec) OBJECT("services", "s#", ",'spec':{'ports':[{'port':80}]" spec "}")
#define CRD                                                                                        \
    OBJECT(                                                                                        \
        "customresourcedefinitions.apiextensions.k8s.io", "as.g#.example",                         \
        ",'spec':{'group':'g#.example','scope':'Cluster','names':{'plural':'as','singular':'a',"   \
        "'kind':'A','listKind':'AList'},'versions':[{'name':'v1','served':true,'storage':true}]}")
#define CSR                                                                                        \
    OBJECT("certificatesigningrequests.certificates.k8s.io", "r#",                                 \
           ",'spec':{'signerName':'kubernetes.io/kube-apiserver-client-kubelet'}")
#define QUOTA(pods) OBJECT("resourcequotas", "q", ",'spec':{'hard':{'pods':'" pods "'}}")
#define GATEWAY                                                                                    \
    OBJECT("gateways.gateway.networking.k8s.io", "web",                                            \
           ",'spec':{'gatewayClassName':'logship',"                                                \
           "'listeners':[{'name':'http','port':80,'protocol':'HTTP'}]},'status':{}")
#define ROUTE                                                                                      \
    OBJECT("httproutes.gateway.networking.k8s.io", "r#",                                           \
           ",'spec':{'parentRefs':[{'name':'web'}],"                                               \
           "'rules':[{'backendRefs':[{'name':'s#','port':80}]}]},'status':{}")
#define HELD(kind, ns)                                                                             \
    kind " {'metadata':{'name':'o#','namespace':'" ns "','finalizers':['a.example/b']}}"
#define POOL(range)                                                                                \
    "configmaps "                                                                                  \
    "{'metadata':{'name':'load-balancer','namespace':'kube-system'},'data':{'addresses':'" range   \
    "'}}"

static inline void must_succeed(struct command *c, const struct result *r)
{
    if (r->http >= 400) fail_msg("%s: %s", c->name, r->message);
}

static inline struct command *command_for(enum command_op op, const char *object, unsigned number)
{
    buf_auto struct buf text = BUF_INIT;
    const char *json = strchr(object, ' ');
    for (const char *p = json; *p; p++) {
        if (*p == '#')
            buf_printf(&text, "%u", number);
        else if (*p == '@')
            buf_printf(&text, "%u.%u", number / 256, number % 256);
        else
            buf_putc(&text, *p);
    }
    const struct kind *kind = kind_by_key((struct str){object, (size_t)(json - object)});
    struct command *c = fixture_command(op, kind, text.data);
    c->done = must_succeed;
    if (op != COMMAND_DELETE) return c;
    doc_unref(c->body);
    doc_unref(c->status);
    c->body = c->status = NULL;
    c->grace_s = 0;
    return c;
}

static inline void settle(struct fixture *s)
{
    fixture_settle(s);
    fixture_advance(s, 200);
    fixture_settle(s);
}
