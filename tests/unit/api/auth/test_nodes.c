/* Nodes as clients of the API: their tokens, what they may read, and what they may write. */
#include "api/local_roles.h"
#include "kube/network/network_record.h"
#include "proto/scalar/timefmt.h"

#include "api/auth/credentials/account_claims.h"
#include "api/auth/credentials/node_claims.h"
#include "net/tls/jwt.h"

#define ACCOUNTS "/api/v1/namespaces/default/serviceaccounts"
#define SECRETS  "/api/v1/namespaces/default/secrets"
#define CLAIMS   "/api/v1/namespaces/default/persistentvolumeclaims"
#define VOLUMES  "/api/v1/persistentvolumes"
#define LEASES   "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases"

static struct jwt_key *key;

static int make_files(void **state)
{
    (void)state;
    tls_files_make("root,root,1,system:masters\n"
                   "n1,system:node:n1,2,system:nodes\n"
                   "alone,system:node:n1\n" /* the name without the group */);
    assert_int_equal(jwt_key_make(tls_file("accounts"), NULL), 0);
    return jwt_key_load(&key, tls_file("accounts"), NULL);
}

static int remove_files(void **state)
{
    (void)state;
    jwt_key_free(key);
    tls_files_remove();
    return 0;
}

static void make_volume(struct local_cluster *c, const char *name, const char *node,
                        const char *claim, const char *phase)
{
    buf_auto struct buf doc = BUF_INIT, status = BUF_INIT;
    mem_auto char *ours =
        mem_printf("\"pv.kubernetes.io/provisioned-by\":\"logship.io/local-path\","
                   "\"logship.io/node\":\"%s\"",
                   node);
    mem_auto char *json = mem_printf(
        "{\"metadata\":{\"annotations\":{%s}},\"spec\":{\"local\":{\"path\":\"%s\"},\"claimRef\":{"
        "\"namespace\":\"default\",\"name\":\"%s\"},\"persistentVolumeReclaimPolicy\":\"Delete\"}}",
        *node ? ours : "", name, claim);
    assert_int_equal(json_parse(json, strlen(json), &doc, NULL), 0);
    mp_put_map(&status, 1);
    mp_put_z(&status, "phase");
    mp_put_z(&status, phase);
    local_create(c, kind_pv, NULL, name, doc_from_buf(&doc), doc_from_buf(&status));
}

static void make_pod(struct local_cluster *c, const char *name, const char *node, const char *more)
{
    mem_auto char *json =
        mem_printf("{\"metadata\":{\"name\":\"%s\"},\"spec\":{\"nodeName\":\"%s\",\"containers\":[{"
                   "\"name\":\"a\",\"image\":\"i\"}]%s}}",
                   name, node, more);
    ask(c, "root", "POST", PODS, json);
    assert_int_equal(last_response->status, 201);
}

/* n1 has the pod `web`, which uses what is called `used`; n2 has `db`. */
static int setup(void **state)
{
    static const char uses[] =
        ",\"serviceAccountName\":\"used\",\"imagePullSecrets\":[{\"name\":"
        "\"pull\"}],\"volumes\":[{\"name\":\"s\","
        "\"secret\":{\"secretName\":\"used\"}},{\"name\":\"c\","
        "\"configMap\":{\"name\":\"used\"}},{\"name\":\"d\","
        "\"persistentVolumeClaim\":{\"claimName\":\"used\"}},{\"name\":\"t\","
        "\"projected\":{\"sources\":[{\"serviceAccountToken\":{\"path\":\"token\","
        "\"expirationSeconds\":3607}}]}}]";
    struct local_cluster *c = local_cluster_new();
    *state = c;
    c->tls = server_tls;
    c->client_tls = anonymous_tls;
    c->tokens_file = tls_file("tokens");
    c->account_key = key;
    local_create(c, kind_namespace, NULL, "kube-node-lease", doc_empty(), NULL);
    local_create(c, kind_node, NULL, "n1", doc_empty(), NULL);
    local_create(c, kind_serviceaccount, "default", "used", doc_empty(), NULL);
    local_create(c, kind_serviceaccount, "default", "default", doc_empty(), NULL);
    make_volume(c, "pvc-mine", "n1", "other", "Bound");
    make_volume(c, "pvc-over", "n1", "gone", "Released");
    make_volume(c, "pvc-n2", "n2", "gone", "Released");
    make_volume(c, "nfs", "", "used", "Bound");
    if (local_cluster_listen(c, "127.0.0.1:0")) return -1;
    make_pod(c, "web", "n1", uses);
    make_pod(c, "db", "n2", "");
    return 0;
}

/* --- tokens --- */

static void sign(struct str name, int64_t issued_s, int64_t expires_s, struct buf *token)
{
    buf_auto struct buf json = BUF_INIT;
    node_claims_write(
        &(struct node_claims){.name = name, .issued_s = issued_s, .expires_s = expires_s}, &json);
    jwt_sign(key, (struct str){json.data, json.len}, token);
}

static int status_with(struct local_cluster *c, const char *name, int64_t issued_s,
                       int64_t expires_s)
{
    buf_auto struct buf token = BUF_INIT;
    sign(str_of(name), issued_s, expires_s, &token);
    return status_of(c, token.data, "GET", "/api/v1/nodes/n1");
}

static void a_node_is_known_by_a_token_of_the_masters(void **state)
{
    struct local_cluster *c = *state;
    int64_t now = time(NULL);
    buf_auto struct buf token = BUF_INIT;
    assert_int_equal(status_with(c, "n1", now, now + 60), 200);
    assert_int_equal(status_with(c, "n2", now, now + 60), 401); /* there is no such Node */
    assert_int_equal(status_with(c, "n1", now - 60, now - 1), 401);
    assert_int_equal(status_with(c, "n1", now - 3600, now + 60), 401); /* of an earlier Node */
    sign(STR("n1"), now, now + 60, &token);
    struct mp doc =
        ask(c, token.data, "POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", "{}");
    assert_text(doc, "status.userInfo.username", "system:node:n1");
    assert_true(mp_is(mp_at(mp_path(doc, "status.userInfo.groups"), 0), "system:nodes"));
    assert_int_equal(mp_path(doc, "status.userInfo.groups").count, 2);
    mem_auto char *review = mem_printf("{\"spec\":{\"token\":\"%s\"}}", token.data);
    doc = ask(c, "n1", "POST", "/apis/authentication.k8s.io/v1/tokenreviews", review);
    assert_text(doc, "status.user.username", "system:node:n1");
    mem_auto char *foreign =
        mem_printf("{\"spec\":{\"token\":\"%s\",\"audiences\":[\"vault\"]}}", token.data);
    doc = ask(c, "n1", "POST", "/apis/authentication.k8s.io/v1/tokenreviews", foreign);
    assert_int_equal(mp_path(doc, "status.authenticated").type, MP_END);
}

/* This master is so far behind that a query finds nothing unless it is linearizable. */
static void query_lagging_master(struct gate *g, struct gate_query *query)
{
    if (query->freshness == FRESH_LINEARIZABLE) {
        local_gate_query(g, query);
        return;
    }
    query->status = 0;
    query->task.run = local_gate_query_home;
    inbox_post(query->home, &query->task);
}

static void a_lagging_master_accepts_the_token_of_a_new_account(void **state)
{
    static const char reviews[] = "/apis/authentication.k8s.io/v1/tokenreviews";
    struct local_cluster *c = *state;
    struct mp doc = ask(c, "root", "POST", ACCOUNTS "/used/token", "{\"spec\":{}}");
    mem_auto char *review = mem_printf("{\"spec\":{\"token\":\"%.*s\"}}",
                                       STR_ARGS(mp_str(mp_path(doc, "status.token"))));
    c->gate.query = query_lagging_master;
    doc = ask(c, "root", "POST", reviews, review);
    c->gate.query = local_gate_query;
    assert_text(doc, "status.user.username", "system:serviceaccount:default:used");
}

static void no_token_is_taken_for_one_of_the_other_kind(void **state)
{
    struct account_claims accounts[] = {
        {.ns = STR("default"), .name = STR("n1"), .uid = STR("u"), .expires_s = 1},
        {.ns = STR("default"), .name = STR("n1"), .uid = STR("u"), .secret = STR("s")}};
    struct account_claims account;
    struct node_claims node;
    (void)state;
    for (unsigned i = 0; i < 2; i++) {
        buf_auto struct buf json = BUF_INIT, memory = BUF_INIT;
        account_claims_write(&accounts[i], &json);
        assert_false(node_claims_read((struct str){json.data, json.len}, &memory, &node));
        buf_clear(&memory);
        assert_true(account_claims_read((struct str){json.data, json.len}, &memory, &account));
    }
    buf_auto struct buf json = BUF_INIT, memory = BUF_INIT;
    node_claims_write(&(struct node_claims){.name = STR("default"), .issued_s = 1, .expires_s = 2},
                      &json);
    assert_false(account_claims_read((struct str){json.data, json.len}, &memory, &account));
    assert_true(node_claims_read((struct str){json.data, json.len}, &memory, &node));
    assert_true(str_is(node.name, "default") && node.issued_s == 1 && node.expires_s == 2);
}

/* --- reading --- */

static const struct {
    const char *method, *target;
    bool allowed;
} table[] = {
    {"GET", "/api/v1/services", true},
    {"GET", "/apis/node.k8s.io/v1/runtimeclasses?watch=1", true},
    {"GET", "/apis/storage.k8s.io/v1/csidrivers", true},
    {"DELETE", "/api/v1/namespaces/default/services/x", false},
    {"GET", "/api/v1/nodes/n1", true},
    {"GET", "/api/v1/nodes/n2", false},
    {"GET", "/api/v1/nodes", false},
    {"GET", "/api/v1/nodes?fieldSelector=metadata.name%3Dn1", true},
    {"DELETE", "/api/v1/nodes/n1", false},
    {"GET", PODS "/web", true},
    {"GET", PODS "/db", false},
    {"GET", PODS "/web/log", false},
    {"DELETE", PODS "/db", false},
    {"DELETE", PODS, false},
    {"PUT", PODS "/web", false},
    {"PUT", PODS "/web/status", true},
    {"PUT", PODS "/db/status", false},
    {"GET", "/api/v1/pods", false},
    {"GET", "/api/v1/pods?fieldSelector=spec.nodeName%3Dn1", true},
    {"GET", "/api/v1/pods?watch=1&fieldSelector=spec.nodeName%3Dn1", true},
    {"GET", "/api/v1/pods?fieldSelector=spec.nodeName%3Dn2", false},
    {"GET", "/api/v1/pods?fieldSelector=spec.nodeName!%3Dn1", false},
    {"GET", SECRETS "/used", true}, /* 404 */
    {"GET", SECRETS "/pull", true},
    {"GET", SECRETS "/unused", false},
    {"GET", SECRETS, false},
    {"GET", SECRETS "?fieldSelector=metadata.name%3Dused", true},
    {"GET", "/api/v1/secrets?fieldSelector=metadata.name%3Dused", false},
    {"GET", "/api/v1/namespaces/other/secrets/used", false},
    {"PUT", SECRETS "/used", false},
    {"GET", CONFIGMAPS "/used", true},
    {"GET", CONFIGMAPS "/unused", false},
    {"GET", CLAIMS "/used", true},
    {"GET", CLAIMS "/unused", false},
    {"GET", ACCOUNTS "/used", true},
    {"GET", ACCOUNTS "/default", false},
    {"GET", VOLUMES "/nfs", true}, /* by the claim of `web` */
    {"GET", VOLUMES "/pvc-mine", true},
    {"GET", VOLUMES "/pvc-n2", false},
    {"GET", VOLUMES, false},
    {"GET", VOLUMES "?fieldSelector=logship.io/node%3Dn1", true},
    {"GET", VOLUMES "?fieldSelector=logship.io/node%3Dn2", false},
    {"DELETE", VOLUMES "/nfs", false},
    {"DELETE", VOLUMES "/pvc-mine", false},
    {"DELETE", VOLUMES "/pvc-n2", false},
    {"DELETE", VOLUMES "/pvc-over", true},
    {"GET", LEASES "/n1", true}, /* 404 */
    {"GET", LEASES "/n2", false},
    {"GET", "/apis/coordination.k8s.io/v1/namespaces/default/leases/n1", false},
    {"DELETE", PODS "/web", true},
    {"GET", "/metrics", false},
    {"GET", "/logship/network", true},
    {"POST", "/logship/network", false},
};

static void a_node_may_read_what_its_pods_use(void **state)
{
    struct local_cluster *c = *state;
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        int status = status_of(c, "n1", table[i].method, table[i].target);
        if ((status != 403) != table[i].allowed || !status || status == 401)
            fail_msg("%s %s: %d", table[i].method, table[i].target, status);
    }
    assert_int_equal(status_of(c, "alone", "GET", "/api/v1/services"), 403);
}

static void rights_end_with_the_pod(void **state)
{
    struct local_cluster *c = *state;
    assert_int_equal(status_of(c, "n1", "GET", CONFIGMAPS "/used"), 404);
    ask(c, "root", "DELETE", PODS "/web?gracePeriodSeconds=0", NULL);
    assert_int_equal(last_response->status, 200);
    assert_refused(ask(c, "n1", "GET", CONFIGMAPS "/used", NULL), 403, "Forbidden",
                   "configmaps \"used\" is forbidden: User \"system:node:n1\" cannot get resource "
                   "\"configmaps\" in "
                   "API group \"\" in the namespace \"default\": no relationship found between "
                   "node 'n1' and this "
                   "object");
    assert_int_equal(status_of(c, "n1", "GET", VOLUMES "/nfs"), 403);
}

/* The leader sends a pod to its node before every master knows that it is bound. */
static void a_master_that_lags_behind_looks_again(void **state)
{
    struct local_cluster *c = *state;
    c->lags = true;
    make_pod(c, "late", "n1", ",\"volumes\":[{\"name\":\"c\",\"configMap\":{\"name\":\"late\"}}]");
    assert_int_equal(status_of(c, "n1", "GET", CONFIGMAPS "/late"), 404);
    assert_int_equal(status_of(c, "n1", "GET", CONFIGMAPS "/unused"), 403);
}

static void volumes_are_listed_by_their_node(void **state)
{
    struct mp list = ask(*state, "n1", "GET", VOLUMES "?fieldSelector=logship.io/node%3Dn1", NULL);
    assert_int_equal(item_count(list), 2);
}

/* A node may list the pods and volumes that are its own, and a review says so. */
static void a_review_goes_by_the_node_that_is_selected(void **state)
{
    static const struct {
        const char *resource, *selector;
        bool allowed;
    } cases[] = {
        {"pods", "{\"rawSelector\":\"spec.nodeName=n1\"}", true},
        {"pods", "{\"rawSelector\":\"spec.nodeName=n2\"}", false},
        {"pods",
         "{\"requirements\":[{\"key\":\"spec.nodeName\",\"operator\":\"In\",\"values\":[\"n1\"]}]}",
         true},
        {"pods",
         "{\"requirements\":[{\"key\":\"spec.nodeName\",\"operator\":\"NotIn\",\"values\":[\"n1\"]}"
         "]}",
         false},
        {"persistentvolumes", "{\"rawSelector\":\"logship.io/node=n1\"}", true},
        {"secrets", "{\"rawSelector\":\"spec.nodeName=n1\"}", false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        mem_auto char *body =
            mem_printf("{\"spec\":{\"user\":\"system:node:n1\",\"groups\":[\"system:nodes\"],"
                       "\"resourceAttributes\":{\"verb\":\"list\",\"resource\":\"%s\","
                       "\"fieldSelector\":%s}}}",
                       cases[i].resource, cases[i].selector);
        struct mp doc =
            ask(*state, "n1", "POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", body);
        assert_int_equal(last_response->status, 201);
        assert_int_equal(mp_bool(mp_path(doc, "status.allowed"), false), cases[i].allowed);
    }
}

/* --- writing --- */

#define LABEL(key)  "{\"metadata\":{\"labels\":{\"" key "\":\"x\"}}}"
#define NAMED(name) "{\"metadata\":{\"name\":\"" name "\"}}"

#define CONTAINERS "\"containers\":[{\"name\":\"a\",\"image\":\"i\"}]"
#define MIRROR(name, node, more)                                                                   \
    "{\"metadata\":{\"name\":\"" name                                                              \
    "\",\"annotations\":{\"kubernetes.io/config.mirror\":\"1\"}},"                                 \
    "\"spec\":{\"nodeName\":\"" node "\"," CONTAINERS more "}}"
#define NODE_UID "the UID of the Node n1, once known.."
#define OWNED_MIRROR(name, version, kind, owner)                                                   \
    "{\"metadata\":{\"name\":\"" name "\",\"annotations\":{\"kubernetes.io/"                       \
    "config.mirror\":\"1\"},\"ownerReferences\":[{\"apiVersion\":\"" version "\",\"kind\":\"" kind \
    "\",\"name\":\"" owner "\",\"uid\":\"" NODE_UID                                                \
    "\",\"controller\":true}]},\"spec\":{\"nodeName\":\"n1\"," CONTAINERS "}}"
#define SLICES "/apis/resource.k8s.io/v1/resourceslices"
#define SLICE(place)                                                                               \
    "{\"metadata\":{\"name\":\"s\"},\"spec\":{\"driver\":\"d.io\"," place                          \
    ",\"pool\":{\"name\":\"p\",\"resourceSliceCount\":1}}}"

static const struct {
    const char *method, *target, *body;
    const char *why; /* NULL: it is allowed */
} writes[] = {
    {"PATCH", "/api/v1/nodes/n1", LABEL("example.com/rack"), NULL},
    {"PATCH", "/api/v1/nodes/n1", LABEL("topology.kubernetes.io/zone"), NULL},
    {"PATCH", "/api/v1/nodes/n1", LABEL("x.node.kubernetes.io/y"), NULL},
    {"PATCH", "/api/v1/nodes/n1", LABEL("node-restriction.kubernetes.io/a"),
     "nodes \"n1\" is forbidden: node \"n1\" is not allowed to modify labels: "
     "node-restriction.kubernetes.io/a"},
    {"PATCH", "/api/v1/nodes/n1/status", LABEL("a.node-restriction.kubernetes.io/a"),
     "modify labels"},
    {"PATCH", "/api/v1/nodes/n1", LABEL("node-role.kubernetes.io/master"), "modify labels"},
    {"PATCH", "/api/v1/nodes/n1", LABEL("k8s.io/a"), "modify labels"},
    {"PATCH", "/api/v1/nodes/n1", "{\"spec\":{\"unschedulable\":true}}", NULL},
    {"PATCH", "/api/v1/nodes/n1", "{\"spec\":{\"taints\":[]}}", "is not allowed to modify taints"},
    {"PATCH", "/api/v1/nodes/n1",
     "{\"metadata\":{\"ownerReferences\":[{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"name\":\"x\","
     "\"uid\":\"u\"}]}}",
     "is not allowed to modify ownerReferences"},
    {"POST", "/api/v1/nodes", NAMED("n3"), "node \"n1\" is not allowed to modify node \"n3\""},
    {"POST", LEASES, NAMED("n2"), "may write only the Lease that has its own name"},
    {"POST", LEASES, NAMED("n1"), NULL},
    {"PATCH", PODS "/web/status", LABEL("a"), "cannot update labels through pod status"},
    {"PATCH", PODS "/web/status", "{\"status\":{\"phase\":\"Running\"}}", NULL},
    {"POST", PODS, MIRROR("m1", "n1", ""), "with an owner reference set to itself"},
    {"POST", PODS, MIRROR("m2", "n2", ""), "can only create pods with spec.nodeName set to itself"},
    {"POST", PODS,
     MIRROR("m3", "n1", ",\"volumes\":[{\"name\":\"v\",\"configMap\":{\"name\":\"c\"}}]"),
     "can not create pods that reference ConfigMap \"c\""},
    {"POST", PODS,
     MIRROR("m4", "n1",
            ",\"volumes\":[{\"name\":\"v\",\"persistentVolumeClaim\":{\"claimName\":\"c\"}}]"),
     "can not create pods that reference persistentvolumeclaims"},
    {"POST", PODS, "{\"metadata\":{\"name\":\"m5\"},\"spec\":{\"nodeName\":\"n1\"," CONTAINERS "}}",
     "can only create mirror pods"},
    {"POST", PODS, OWNED_MIRROR("m6", "v1", "Node", "n1"), NULL},
    {"POST", PODS, OWNED_MIRROR("m7", "v1", "Node", "n2"), "with an owner reference set to itself"},
    {"POST", PODS, OWNED_MIRROR("m8", "apps/v1", "ReplicaSet", "n1"),
     "with an owner reference set to itself"},
    {"POST", PODS "/db/eviction", NAMED("db"), "cannot create resource \"pods/eviction\""},
    {"POST", PODS "/m6/eviction", NAMED("m6"), NULL},
    {"POST", PODS,
     MIRROR("m9", "n1", ",\"resourceClaims\":[{\"name\":\"a\",\"resourceClaimName\":\"c\"}]"),
     "can not create pods that reference resourceclaims"},
    {"POST", SLICES, SLICE("\"nodeName\":\"n2\""), "with spec.nodeName set to itself"},
    {"POST", SLICES, SLICE("\"allNodes\":true"), "with spec.nodeName set to itself"},
    {"POST", SLICES, SLICE("\"nodeName\":\"n1\""), NULL},
    {"PATCH", SLICES "/s", LABEL("a"), NULL},
    {"DELETE", SLICES "?fieldSelector=spec.nodeName%3Dn1", "", NULL},
    {"DELETE", SLICES "?fieldSelector=spec.nodeName%3Dn2", "", "cannot deletecollection"},
    {"DELETE", SLICES "?fieldSelector=spec.nodeName!%3Dn1", "", "cannot deletecollection"},
    {"DELETE", SLICES, "", "cannot deletecollection"},
    {"DELETE", PODS "?fieldSelector=spec.nodeName%3Dn1", "", "cannot deletecollection"},
};

static void a_node_writes_nothing_that_makes_it_look_trusted(void **state)
{
    struct local_cluster *c = *state;
    struct str given =
        mp_str(mp_path(ask(c, "root", "GET", "/api/v1/nodes/n1", NULL), "metadata.uid"));
    mem_auto char *uid = mem_strndup(given.p, given.n);
    assert_int_equal(given.n, strlen(NODE_UID));
    for (size_t i = 0; i < sizeof writes / sizeof *writes; i++) {
        mem_auto char *body = mem_strdup(writes[i].body);
        char *placeholder = strstr(body, NODE_UID);
        if (placeholder) memcpy(placeholder, uid, given.n);
        struct mp doc =
            request_with(c, writes[i].method, writes[i].target,
                         writes[i].method[1] == 'A' ? "Authorization: Bearer n1\r\nContent-Type: "
                                                      "application/merge-patch+json\r\n"
                                                    : "Authorization: Bearer n1\r\n",
                         str_of(body));
        struct str message = mp_str(mp_get(doc, "message"));
        bool good = writes[i].why
                        ? last_response->status == 403 &&
                              memmem(message.p, message.n, writes[i].why, strlen(writes[i].why))
                        : last_response->status < 300;
        if (!good)
            fail_msg("%s %s %s: %d %.*s", writes[i].method, writes[i].target, writes[i].body,
                     last_response->status, (int)message.n, message.p);
    }
}

static void make_from_json(struct local_cluster *c, const char *kind, const char *ns,
                           const char *name, const char *json)
{
    buf_auto struct buf doc = BUF_INIT, status = BUF_INIT;
    assert_int_equal(json_parse(json, strlen(json), &doc, NULL), 0);
    mp_put_map(&status, 1);
    mp_put_z(&status, "phase");
    mp_put_z(&status, "Bound");
    local_create(c, kind_by_key(str_of(kind)), ns, name, doc_from_buf(&doc), doc_from_buf(&status));
}

static int patch_claim(struct local_cluster *c, const char *target, const char *body)
{
    request_with(c, "PATCH", target,
                 "Authorization: Bearer n1\r\nContent-Type: application/merge-patch+json\r\n",
                 str_of(body));
    return last_response->status;
}

static void a_node_has_what_the_drivers_of_its_volumes_need_and_no_more(void **state)
{
#define ATTACHMENTS "volumeattachments.storage.k8s.io"
#define SECRET_REF(field, name)                                                                    \
    "\"" field "SecretRef\":{\"namespace\":\"ops\",\"name\":\"" name "\"}"
    static const char grown[] = "{\"status\":{\"capacity\":{\"storage\":\"2Gi\"}}}";
    struct local_cluster *c = *state;
    make_from_json(
        c, "persistentvolumes", NULL, "disk",
        "{\"spec\":{\"claimRef\":{\"namespace\":\"default\",\"name\":\"used\"},\"csi\":"
        "{" SECRET_REF("nodeStage", "stage") "," SECRET_REF("controllerPublish", "admin") "}}}");
    make_from_json(c, "persistentvolumes", NULL, "theirs",
                   "{\"spec\":{\"claimRef\":{\"namespace\":\"default\",\"name\":\"unused\"},"
                   "\"csi\":{" SECRET_REF("nodeStage", "theirs") "}}}");
    make_from_json(c, "persistentvolumeclaims", "default", "used",
                   "{\"spec\":{\"accessModes\":[\"ReadWriteOnce\"],\"volumeMode\":\"Filesystem\","
                   "\"resources\":{\"requests\":{\"storage\":\"1Gi\"}}}}");
    make_from_json(c, ATTACHMENTS, NULL, "mine", "{\"spec\":{\"nodeName\":\"n1\"}}");
    make_from_json(c, ATTACHMENTS, NULL, "other", "{\"spec\":{\"nodeName\":\"n2\"}}");
    assert_int_equal(status_of(c, "n1", "GET", "/api/v1/namespaces/ops/secrets/stage"), 404);
    assert_int_equal(status_of(c, "n1", "GET", "/api/v1/namespaces/ops/secrets/admin"), 403);
    assert_int_equal(status_of(c, "n1", "GET", "/api/v1/namespaces/ops/secrets/theirs"), 403);
    assert_int_equal(status_of(c, "n1", "GET", SECRETS "/stage"), 403);
    assert_int_equal(status_of(c, "n1", "GET", "/apis/storage.k8s.io/v1/volumeattachments/mine"),
                     200);
    assert_int_equal(status_of(c, "n1", "GET", "/apis/storage.k8s.io/v1/volumeattachments/other"),
                     403);
    assert_int_equal(status_of(c, "n1", "GET", "/apis/storage.k8s.io/v1/volumeattachments"), 403);
    assert_int_equal(patch_claim(c, CLAIMS "/used/status", grown), 200);
    assert_int_equal(patch_claim(c, CLAIMS "/unused/status", grown), 403);
    assert_int_equal(patch_claim(c, CLAIMS "/used", grown), 403);
    assert_int_equal(patch_claim(c, CLAIMS "/used/status", "{\"status\":{\"phase\":\"Lost\"}}"),
                     403);
    assert_int_equal(patch_claim(c, CLAIMS "/used/status", LABEL("a")), 403);
    ask(c, "root", "DELETE", PODS "/web?gracePeriodSeconds=0", NULL);
    assert_int_equal(status_of(c, "n1", "GET", "/api/v1/namespaces/ops/secrets/stage"), 403);
}

static void a_node_gets_tokens_for_its_pods_only(void **state)
{
    struct local_cluster *c = *state;
    static const char spec[] = "{\"spec\":{\"boundObjectRef\":{\"apiVersion\":\"v1\",\"kind\":"
                               "\"Pod\",\"name\":\"%s\"%s}}}";
    struct mp pod = ask(c, "root", "GET", PODS "/web", NULL);
    struct str uid = mp_str(mp_path(pod, "metadata.uid"));
    mem_auto char *reference = mem_printf(",\"uid\":\"%.*s\"", (int)uid.n, uid.p);
    mem_auto char *bound = mem_printf(spec, "web", reference), *loose = mem_printf(spec, "web", "");
    struct mp doc = ask(c, "n1", "POST", ACCOUNTS "/used/token", bound);
    assert_int_equal(last_response->status, 201);
    assert_int_equal(mp_path(doc, "status.token").type, MP_STR);
    assert_refused(ask(c, "n1", "POST", ACCOUNTS "/used/token", loose), 403, "Forbidden",
                   "serviceaccounts \"used\" is forbidden: node requested token with a pod binding "
                   "without a uid");
    assert_refused(
        ask(c, "n1", "POST", ACCOUNTS "/used/token", "{\"spec\":{}}"), 403, "Forbidden",
        "serviceaccounts \"used\" is forbidden: node requested token not bound to a pod");
    assert_int_equal(status_of(c, "n1", "POST", ACCOUNTS "/default/token"), 403);
    mem_auto char *stale = mem_printf(spec, "web", ",\"uid\":\"old\"");
    assert_refused(ask(c, "n1", "POST", ACCOUNTS "/used/token", stale), 403, "Forbidden",
                   "serviceaccounts \"used\" is forbidden: the UID in the bound object reference "
                   "(old) does not match the UID in record. The object might have been deleted and "
                   "then recreated");
    doc = ask(
        c, "root", "POST", PODS,
        "{\"metadata\":{\"name\":\"csi\"},\"spec\":{\"nodeName\":\"n1\",\"serviceAccountName\":"
        "\"used\",\"containers\":[{\"name\":\"c\",\"image\":\"i\"}],\"volumes\":[{\"name\":\"v\","
        "\"csi\":{\"driver\":\"gone\"}}]}}");
    mem_auto char *for_driver =
        mem_printf("{\"spec\":{\"audiences\":[\"a\"],\"boundObjectRef\":{\"apiVersion\":\"v1\","
                   "\"kind\":\"Pod\",\"name\":\"csi\",\"uid\":\"%.*s\"}}}",
                   STR_ARGS(mp_str(mp_path(doc, "metadata.uid"))));
    assert_refused(ask(c, "n1", "POST", ACCOUNTS "/used/token", for_driver), 403, "Forbidden",
                   "serviceaccounts \"used\" is forbidden: error validating audience \"a\": "
                   "csidriver.storage.k8s.io \"gone\" not found");
    ask(c, "root", "DELETE", ACCOUNTS "/used", NULL);
    ask(c, "n1", "POST", ACCOUNTS "/used/token", loose);
    assert_int_equal(last_response->status, 403);
    ask(c, "n1", "POST", ACCOUNTS "/used/token", bound);
    assert_int_equal(last_response->status, 404);
}

static void tokens_go_by_the_clock_of_the_majority(void **state)
{
    enum { DAY_S = 86400, VALID_S = 3600, BUSY_S = 60 };
    struct local_cluster *c = *state;
    int64_t until_us;
    atomic_store(&c->gate.correction_ms, -10 * DAY_S * 1000ll);
    struct mp doc = ask(c, "root", "POST", ACCOUNTS "/used/token", "{\"spec\":{}}");
    assert_int_equal(last_response->status, 201);
    assert_true(time_parse(mp_str(mp_path(doc, "status.expirationTimestamp")), &until_us));
    int64_t valid_s = until_us / 1000000 - (time(NULL) - 10 * DAY_S);
    assert_in_range(valid_s, VALID_S - BUSY_S, VALID_S + 1);
}

/* Another node's pod may use the same account. */
static void a_token_for_a_pod_of_another_node_is_refused(void **state)
{
    struct local_cluster *c = *state;
    make_pod(c, "far", "n2", ",\"serviceAccountName\":\"used\"");
    struct str uid = mp_str(mp_path(ask(c, "root", "GET", PODS "/far", NULL), "metadata.uid"));
    mem_auto char *body =
        mem_printf("{\"spec\":{\"boundObjectRef\":{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"name\":"
                   "\"far\",\"uid\":\"%.*s\"}}}",
                   (int)uid.n, uid.p);
    assert_refused(
        ask(c, "n1", "POST", ACCOUNTS "/used/token", body), 403, "Forbidden",
        "serviceaccounts \"used\" is forbidden: node requested token bound to a pod scheduled on a "
        "different node");
}

static void a_write_to_a_pod_or_node_that_is_gone_gets_404(void **state)
{
    struct local_cluster *c = *state;
    assert_int_equal(status_of(c, "n1", "DELETE", PODS "/gone"), 404);
    assert_int_equal(status_of(c, "n1", "POST", PODS "/gone/eviction"), 404);
    assert_int_equal(status_of(c, "n1", "PUT", "/api/v1/nodes/gone/status"), 404);
    assert_int_equal(status_of(c, "n1", "DELETE", PODS "/db"), 403);
    assert_int_equal(status_of(c, "n1", "GET", PODS "/gone"), 403);
    assert_int_equal(status_of(c, "n1", "DELETE", SECRETS "/gone"), 403);
}

static void an_audience_is_found_through_an_unbound_claim_and_an_in_tree_volume(void **state)
{
    struct local_cluster *c = *state;
    local_create_json(c, kind_pv, NULL, "share", "{\"metadata\":{},\"spec\":{\"azureFile\":{}}}");
    local_create_json(c, kind_pvc, "default", "used",
                      "{\"metadata\":{},\"spec\":{\"volumeName\":\"share\"}}");
    ask(c, "root", "POST", "/apis/storage.k8s.io/v1/csidrivers",
        "{\"metadata\":{\"name\":\"file.csi.azure.com\"},\"spec\":{\"tokenRequests\":[{"
        "\"audience\":\"a\"}]}}");
    struct mp pod = ask(c, "root", "GET", PODS "/web", NULL);
    mem_auto char *body =
        mem_printf("{\"spec\":{\"audiences\":[\"a\"],\"boundObjectRef\":{\"apiVersion\":\"v1\","
                   "\"kind\":\"Pod\",\"name\":\"web\",\"uid\":\"%.*s\"}}}",
                   STR_ARGS(mp_str(mp_path(pod, "metadata.uid"))));
    ask(c, "n1", "POST", ACCOUNTS "/used/token", body);
    assert_int_equal(last_response->status, 201);
}

static void a_token_request_for_another_namespace_is_a_bad_request(void **state)
{
    assert_refused(
        ask(*state, "root", "POST", ACCOUNTS "/used/token",
            "{\"metadata\":{\"namespace\":\"other\"}}"),
        400, "BadRequest",
        "the namespace of the provided object does not match the namespace sent on the request");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, local_teardown)

static int patch_node(struct local_cluster *c, const char *user, const char *body)
{
    mem_auto char *headers = mem_printf("Authorization: Bearer %s\r\n"
                                        "Content-Type: application/merge-patch+json\r\n",
                                        user);
    request_with(c, "PATCH", "/api/v1/nodes/n1", headers, str_of(body));
    return last_response->status;
}

/* Only administrators can make a node a proxy for Ingresses, which reads their certificates. */
static void a_proxy_may_read_the_certificates_of_ingresses(void **state)
{
    struct local_cluster *c = *state;
    static const char ingress[] =
        "{\"metadata\":{\"name\":\"web\"},\"spec\":{\"tls\":[{\"secretName\":\"cert\"}],"
        "\"defaultBackend\":{\"service\":{\"name\":\"web\",\"port\":{\"number\":80}}}}}";
    static const char label[] =
        "{\"metadata\":{\"labels\":{\"node-restriction.kubernetes.io/ingress\":\"true\"}}}";
    static const char ingresses[] = "/apis/networking.k8s.io/v1/namespaces/default/ingresses";
    ask(c, "root", "POST", ingresses, ingress);
    assert_int_equal(last_response->status, 201);
    assert_int_equal(status_of(c, "n1", "GET", SECRETS "/cert"), 403);
    assert_int_equal(patch_node(c, "n1", label), 403);
    assert_int_equal(patch_node(c, "root", label), 200);
    assert_int_equal(status_of(c, "n1", "GET", SECRETS "/cert"), 404); /* it may know that */
    assert_int_equal(status_of(c, "n1", "GET", SECRETS "/unused"), 403);
    mem_auto char *web = mem_printf("%s/web", ingresses);
    ask(c, "root", "DELETE", web, "");
    assert_int_equal(status_of(c, "n1", "GET", SECRETS "/cert"), 403);
}

/* The namespaces of the Services "seen" in the stream, up to its first revision. */
static void assert_network_services(struct local_cluster *c, const char *token, const char *wanted)
{
    mem_auto char *header = mem_printf("Authorization: Bearer %s\r\n", token);
    struct response *a = request_begin(c, "GET", "/logship/network", header, STR(""));
    buf_auto struct buf names = BUF_INIT;
    struct network_record r = {0};
    buf_puts(&names, "");
    for (size_t at = 0, used; r.type != NETWORK_REVISION;) {
        assert_false(a->done);
        if (at == a->body.len ||
            network_record_read((struct str){a->body.data + at, a->body.len - at}, &r, &used,
                                NULL) <= 0) {
            uv_run(&c->loop, UV_RUN_ONCE);
            continue;
        }
        at += used;
        if (r.type == NETWORK_SERVICE && str_is(r.name, "seen"))
            buf_printf(&names, " %.*s", STR_ARGS(r.ns));
    }
    response_free(c, a);
    assert_string_equal(names.data, wanted);
}

static void others_than_nodes_see_of_the_network_what_they_may_list(void **state)
{
    struct local_cluster *c = *state;
    static const char *const spaces[] = {"default", "kube-node-lease"};
    for (size_t i = 0; i < COUNT_OF(spaces); i++) {
        mem_auto char *path = mem_printf("/api/v1/namespaces/%s/services", spaces[i]);
        ask(c, "root", "POST", path,
            "{\"metadata\":{\"name\":\"seen\"},\"spec\":{\"ports\":[{\"port\":80}]}}");
        assert_int_equal(last_response->status, 201);
    }
    local_create_json(
        c, kind_clusterrole, NULL, "paths",
        "{\"metadata\":{},\"rules\":[{\"verbs\":[\"get\"],\"nonResourceURLs\":[\"*\"]}]}");
    local_create_json(c, kind_clusterrole, NULL, "services",
                      "{\"metadata\":{},\"rules\":[{\"verbs\":[\"list\"],\"apiGroups\":[\"\"],"
                      "\"resources\":[\"services\"]}]}");
    local_bind(c, NULL, "paths", "paths", "User", "system:node:n1");
    ask(c, "root", "GET", PODS, NULL); /* the roles have reached the API then */
    assert_network_services(c, "n1", " default kube-node-lease");
    assert_network_services(c, "alone", "");
    local_bind(c, "default", "services", "services", "User", "system:node:n1");
    ask(c, "root", "GET", PODS, NULL);
    assert_network_services(c, "alone", " default");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_node_is_known_by_a_token_of_the_masters),
        TEST(a_lagging_master_accepts_the_token_of_a_new_account),
        cmocka_unit_test(no_token_is_taken_for_one_of_the_other_kind),
        cmocka_unit_test_setup_teardown(others_than_nodes_see_of_the_network_what_they_may_list,
                                        setup, local_teardown),
        TEST(a_node_may_read_what_its_pods_use),
        TEST(rights_end_with_the_pod),
        TEST(a_master_that_lags_behind_looks_again),
        TEST(volumes_are_listed_by_their_node),
        TEST(a_review_goes_by_the_node_that_is_selected),
        TEST(a_node_writes_nothing_that_makes_it_look_trusted),
        TEST(a_node_has_what_the_drivers_of_its_volumes_need_and_no_more),
        TEST(a_node_gets_tokens_for_its_pods_only),
        TEST(tokens_go_by_the_clock_of_the_majority),
        TEST(a_token_for_a_pod_of_another_node_is_refused),
        TEST(a_proxy_may_read_the_certificates_of_ingresses),
        TEST(a_write_to_a_pod_or_node_that_is_gone_gets_404),
        TEST(an_audience_is_found_through_an_unbound_claim_and_an_in_tree_volume),
        TEST(a_token_request_for_another_namespace_is_a_bad_request),
    };
    return cmocka_run_group_tests(tests, make_files, remove_files);
}
