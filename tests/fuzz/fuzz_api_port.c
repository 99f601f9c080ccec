/* Input: a visit (ports/visit.h) to the API of a real master, through its HTTP server and its dispatcher, with the
 * handlers for logins, joins, exports and the web UI. A stranger changes nothing and gets only the open paths. No
 * visitor gets a Secret, the administrator's token or the secret of the web UI's client. */
#include "ports/machine.h"
#include "ports/master.h"
#include "ports/provider.h"

#include "api/auth/credentials/node_claims.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/mem.h"
#include "net/tls/csr.h"
#include "net/tls/jwt.h"
#include "proto/codec/json.h"

#define RBAC_PATH       "/apis/rbac.authorization.k8s.io/v1"
#define EXPORTS_TOKEN   "k4exports6token3x"
#define ID_CLAIMS(rest) "{\"iss\":\"" PROVIDER_URL "\",\"sub\":\"dana\"," rest "}"

enum { DAY_S = 24 * 3600 };

static const struct port api_port = {
    .number = MASTER_API_PORT,
    /* The key of a node that has joined renews its certificate, so its signing request is a credential. */
    .credentials = " static-token impersonator-token account-token node-token id-token "
                   "node-join-token master-join-token request-n1 exports-token user node peer ",
    .withheld_certificate = "master",
    .state = master_state};

static void grant(const char *name, const char *rules, const char *group)
{
    mem_auto char *role = mem_printf("{metadata: {name: %s}, rules: [%s]}", name, rules);
    mem_auto char *binding =
        mem_printf("{metadata: {name: %s}, roleRef: {kind: ClusterRole, name: %s}, "
                   "subjects: [{kind: Group, name: '%s'}]}",
                   name, name, group);
    master_post(RBAC_PATH "/clusterroles", role, NULL);
    master_post(RBAC_PATH "/clusterrolebindings", binding, NULL);
}

static void create_roles(void)
{
    static const char reads[] =
        "{apiGroups: [''], resources: [configmaps, pods], verbs: [get, list, watch]}, "
        "{apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create]}, "
        "{nonResourceURLs: [/metrics, /metrics/slis, /logship/status, /logship/clusterset, /], "
        "verbs: [get]}";
    grant("readers", reads, "readers");
    grant("accounts", reads, "system:serviceaccounts:default");
    grant("strangers", "{nonResourceURLs: [/openid/v1/jwks], verbs: [get]}",
          "system:unauthenticated");
    grant("impersonators",
          "{apiGroups: [''], resources: [users, groups, serviceaccounts], verbs: [impersonate], "
          "resourceNames: [bob, readers, default, 'system:anonymous']}, "
          "{apiGroups: [authentication.k8s.io], resources: [uids, userextras/scopes], "
          "verbs: [impersonate]}",
          "impersonators");
}

static void define_issued(const char *name, const char *path, const char *body, const char *field)
{
    buf_auto struct buf packed = BUF_INIT;
    master_post(path, body, &packed);
    visit_define(name, mp_str(mp_path(mp_read_buf(&packed), field)));
}

static void define_signed(const char *name, struct str claims)
{
    buf_auto struct buf token = BUF_INIT;
    jwt_sign(master_account_key(), claims, &token);
    visit_define(name, buf_str(&token));
}

static void define_node_token(const char *name, const char *node, int64_t valid_s)
{
    buf_auto struct buf json = BUF_INIT;
    const struct node_claims claims = {
        .name = str_of(node), .issued_s = clock_wall_s(), .expires_s = clock_wall_s() + valid_s};
    node_claims_write(&claims, &json);
    define_signed(name, buf_str(&json));
}

/* Defines a signing request as a string of JSON. If `joins` is set, the node joins with it. */
static void define_request(const char *name, const char *user, const char *group, bool joins)
{
    key_list_auto struct key_list key = {0};
    buf_auto struct buf pem = BUF_INIT, json = BUF_INIT;
    key_list_make_key(&key, KEY_EC);
    machine_must(csr_make(&key, user, (const char *[]){group, NULL}, &pem, &machine_error));
    json_write_str(buf_str(&pem), &json);
    visit_define(name, buf_str(&json));
    mem_auto char *body =
        mem_printf("{\"node\":true,\"token\":\"%s\",\"listedToken\":\"%s\",\"request\":%s}",
                   visit_value("node-join-token"), visit_value("listed-token"), json.data);
    if (joins) master_post("/logship/join", body, NULL);
}

static void define_credentials(void)
{
    static const char of_account[] = "/api/v1/namespaces/default/serviceaccounts/default/token";
    define_issued("account-token", of_account,
                  "spec: {expirationSeconds: 86400, boundObjectRef: "
                  "{apiVersion: v1, kind: Pod, name: web}}",
                  "status.token");
    define_issued("token-for-others", of_account, "spec: {audiences: [others]}", "status.token");
    define_issued("node-join-token", "/logship/join-tokens?role=node&seconds=0", "", "token");
    define_issued("master-join-token", "/logship/join-tokens?role=master&seconds=3600", "",
                  "token");
    define_node_token("node-token", "n1", DAY_S);
    define_node_token("expired-node-token", "n1", -DAY_S);
    define_node_token("unknown-node-token", "gone", DAY_S);
    define_signed("id-token",
                  STR(ID_CLAIMS("\"aud\":\"logship\",\"exp\":9e9,\"groups\":[\"readers\"]")));
    define_signed("expired-id-token", STR(ID_CLAIMS("\"aud\":\"logship\",\"exp\":1")));
    define_signed("id-token-for-others", STR(ID_CLAIMS("\"aud\":[\"others\"],\"exp\":9e9")));
    define_request("request-n1", "system:node:n1", "system:nodes", true);
    define_request("request-n2", "system:node:n2", "system:nodes", false);
    define_request("request-admin", "system:node:n2", "system:masters", false);
}

static void create_definition(const char *plural, const char *group, const char *kind,
                              const char *scope, const char *version)
{
    mem_auto char *body = mem_printf(
        "{metadata: {name: %s.%s, annotations: {api-approved.kubernetes.io: unapproved}}, "
        "spec: {group: %s, scope: %s, names: {plural: %s, kind: %s}, versions: [{name: %s, "
        "served: true, storage: true, subresources: {status: {}}, schema: {openAPIV3Schema: "
        "{type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}",
        plural, group, group, scope, plural, kind, version);
    master_post("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", body, NULL);
}

static void create_cluster_set(void)
{
    const struct digest digest = digest_of(EXPORTS_TOKEN, strlen(EXPORTS_TOKEN));
    char hex[DIGEST_HEX];
    digest_hex(&digest, hex);
    mem_auto char *other = mem_printf("{apiVersion: logship.io/v1alpha1, kind: ClusterSetMember, "
                                      "metadata: {name: other}, spec: {tokenDigest: '%s'}}",
                                      hex);
    create_definition("clustersetmembers", "logship.io", "ClusterSetMember", "Cluster", "v1alpha1");
    create_definition("clusterproperties", "about.k8s.io", "ClusterProperty", "Cluster",
                      "v1alpha1");
    create_definition("serviceexports", "multicluster.x-k8s.io", "ServiceExport", "Namespaced",
                      "v1beta1");
    master_post("/apis/logship.io/v1alpha1/clustersetmembers", other, NULL);
    master_post("/apis/logship.io/v1alpha1/clustersetmembers",
                "{apiVersion: logship.io/v1alpha1, kind: ClusterSetMember, metadata: {name: own}}",
                NULL);
    master_post("/apis/about.k8s.io/v1alpha1/clusterproperties",
                "{apiVersion: about.k8s.io/v1alpha1, kind: ClusterProperty, "
                "metadata: {name: cluster.clusterset.k8s.io}, spec: {value: own}}",
                NULL);
    master_post("/api/v1/namespaces/default/services",
                "{metadata: {name: " MARK_PRIVATE "}, spec: {selector: {a: b}, ports: [port: 80]}}",
                NULL);
    master_post("/apis/multicluster.x-k8s.io/v1beta1/namespaces/default/serviceexports",
                "{apiVersion: multicluster.x-k8s.io/v1beta1, kind: ServiceExport, "
                "metadata: {name: " MARK_PRIVATE "}}",
                NULL);
    visit_define("exports-token", STR(EXPORTS_TOKEN));
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
    visit_initialize(argc, argv);
    master_start();
    create_roles();
    define_credentials();
    create_cluster_set();
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    master_visit(&api_port, (struct str){(const char *)data, size});
    return 0;
}
