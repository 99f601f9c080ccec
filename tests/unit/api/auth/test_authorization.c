/* Who may do what, through the API: roles, past states, impersonation, escalation and reviews. */
#include "api/auth/signing_request.h"
#include "api/local_roles.h"

#include "api/auth/access_events.h"
#include "api/auth/viewer.h"
#include "api/server/request.h"
#include "deadline.h"
#include "net/http_server/http_server.h"

/* What the client may read: "pods default x". */
static void serve_may_read(struct request *r)
{
    struct http_exchange *x = r->x;
    struct str ns = http_param(x, "ns"), name = http_param(x, "name");
    const struct kind *kind = kind_by_key(http_param(x, "kind"));
    struct viewer *viewer = viewer_new(r);
    bool may = viewer_may_read(viewer, kind, ns, name);
    viewer_free(viewer);
    http_reply(x, may ? 200 : 418, "text/plain", NULL, "", 0);
}

static int make_files(void **state)
{
    (void)state;
    tls_files_make("root,root,1,system:masters\n"
                   "none,nora\n"
                   "view,vera,2,viewers\n"
                   "one,otto\n" /* may use the ConfigMap x alone */
                   "act,adam\n" /* may act as vera, and as the group viewers */
                   "roles,rita\n" /* may write roles and bindings */);
    return 0;
}

static int remove_files(void **state)
{
    (void)state;
    tls_files_remove();
    return 0;
}

#define RULES(rules) "{\"metadata\":{},\"rules\":[" rules "]}"

static int setup(void **state)
{
    struct local_cluster *c = local_cluster_new();
    *state = c;
    c->master_handlers[MASTER_LOG] = serve_may_read;
    c->tls = server_tls;
    c->client_tls = anonymous_tls;
    c->tokens_file = tls_file("tokens");
    local_default_roles(c);
    local_create(c, kind_configmap, "default", "x", doc_empty(), NULL);
    local_bind(c, "default", "viewers", "system:aggregate-to-view", "Group", "viewers");
    local_create_json(c, kind_clusterrole, NULL, "one",
                      RULES("{\"verbs\":[\"get\",\"list\",\"watch\",\"update\"],\"apiGroups\":["
                            "\"\"],\"resources\":[\"configmaps\"],\"resourceNames\":[\"x\"]},"
                            "{\"verbs\":[\"get\"],\"nonResourceURLs\":[\"/logship/*\"]}"));
    local_bind(c, NULL, "one", "one", "User", "otto");
    local_create_json(
        c, kind_clusterrole, NULL, "act",
        RULES("{\"verbs\":[\"impersonate\"],\"apiGroups\":[\"\"],\"resources\":[\"users\","
              "\"groups\"],\"resourceNames\":[\"vera\",\"viewers\"]}"));
    local_bind(c, NULL, "act", "act", "User", "adam");
    local_create_json(c, kind_clusterrole, NULL, "roles",
                      RULES("{\"verbs\":[\"create\",\"update\",\"patch\",\"get\"],\"apiGroups\":["
                            "\"rbac.authorization.k8s.io\"],\"resources\":[\"*\"]},"
                            "{\"verbs\":[\"get\"],\"apiGroups\":[\"\"],\"resources\":[\"pods\"]},"
                            "{\"verbs\":[\"bind\"],\"apiGroups\":[\"rbac.authorization.k8s.io\"],"
                            "\"resources\":[\"clusterroles\"],\"resourceNames\":[\"act\"]}"));
    local_bind(c, NULL, "roles", "roles", "User", "rita");
    return local_cluster_listen(c, "127.0.0.1:0");
}

/* Who, what, and whether it is allowed. {past} stands for an earlier revision. */
static const struct {
    const char *token, *method, *target;
    bool allowed;
} table[] = {
    {"root", "GET", "/api/v1/secrets", true},
    {"root", "GET", "/metrics", true},
    {"none", "GET", CONFIGMAPS, false},
    {"none", "GET", CONFIGMAPS "?watch=1", false},
    {"none", "GET", CONFIGMAPS "?resourceVersion={past}&resourceVersionMatch=Exact", false},
    {"none", "DELETE", "/api/v1/nodes/n1", false},
    {"none", "GET", "/metrics", false},
    {"none", "GET", "/logship/status", false},
    {"none", "GET", "/logship/log", false},
    {"none", "GET", "/api", true},
    {"none", "GET", "/apis/apps/v1", true},
    {"none", "GET", "/openapi/v2", true},
    {"none", "POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", true},
    {"none", "POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", false},
    {"none", "POST", "/apis/authentication.k8s.io/v1/tokenreviews", false},
    {"none", "POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", true},
    {"view", "GET", CONFIGMAPS, true},
    {"view", "GET", CONFIGMAPS "/x", true},
    {"view", "GET", CONFIGMAPS "?watch=1", true},
    {"view", "GET", "/api/v1/watch/namespaces/default/configmaps", true},
    {"view", "GET", CONFIGMAPS "?resourceVersion={past}&resourceVersionMatch=Exact", true},
    {"view", "GET", "/api/v1/configmaps", false},
    {"view", "GET", "/api/v1/namespaces//configmaps", false},
    {"view", "GET", "/api/v1/namespaces/other/configmaps", false},
    {"view", "GET", "/api/v1/namespaces/default", true}, /* a role in it covers the namespace */
    {"view", "GET", "/api/v1/namespaces", false},
    {"view", "GET", "/api/v1/namespaces/default/secrets", false},
    {"view", "GET", "/api/v1/watch/namespaces/default/secrets", false},
    {"view", "GET", PODS "/x/log", true},
    {"view", "GET", PODS "/x/exec", false},
    {"view", "POST", PODS "/x/exec", false},
    {"view", "GET", PODS "/x/proxy/a/b", false},
    {"view", "OPTIONS", PODS "/x/proxy/a/b", false}, /* no verb stands for it */
    {"root", "OPTIONS", PODS "/x/proxy/a/b", true},
    {"view", "POST", PODS "/x/binding", false},
    {"view", "POST", "/api/v1/namespaces/default/bindings", false},
    {"view", "POST", PODS "/x/eviction", false},
    {"view", "PUT", CONFIGMAPS "/x", false},
    {"view", "PATCH", CONFIGMAPS "/x", false},
    {"view", "DELETE", CONFIGMAPS "/x", false},
    {"view", "DELETE", CONFIGMAPS, false},
    {"view", "POST", "/api/v1/namespaces/default/serviceaccounts/default/token", false},
    {"root", "GET", "/apis/example.com/v1/things", true}, /* 404 */
    {"view", "GET", "/apis/example.com/v1/things", false},
    {"view", "GET", "/apis/example.com/v1/namespaces/default/things/x", false},
    {"view", "GET", "/apis/example.com/v1", true},
    {"view", "GET", "/apis/apps/v7/namespaces/default/deployments", true},
    {"view", "DELETE", "/apis/apps/v7/namespaces/default/deployments", false},
    {"view", "GET", "/nothing", false},
    {"one", "GET", CONFIGMAPS "/x", true},
    {"one", "GET", CONFIGMAPS "/y", false},
    {"one", "GET", CONFIGMAPS, false},
    {"one", "GET", CONFIGMAPS "?fieldSelector=metadata.name%3Dx", true},
    {"one", "GET", CONFIGMAPS "?fieldSelector=metadata.name%3Dx&watch=true", true},
    {"one", "GET", CONFIGMAPS "?fieldSelector=metadata.name%3Dy", false},
    {"one", "GET", CONFIGMAPS "?fieldSelector=metadata.name!%3Dx", false},
    {"one", "GET", "/logship/status", true},
    {"one", "GET", "/metrics", false},
    {"one", "GET", "/logship/log?kind=configmaps&ns=default&name=x", true},
};

static void roles_decide_who_may_do_what(void **state)
{
    struct local_cluster *c = *state;
    uint64_t past = c->world->revision - 1;
    for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
        const char *mark = strstr(table[i].target, "{past}");
        mem_auto char *target =
            mark ? mem_printf("%.*s%llu%s", (int)(mark - table[i].target), table[i].target,
                              (unsigned long long)past, mark + 6)
                 : mem_strdup(table[i].target);
        int status = status_of(c, table[i].token, table[i].method, target);
        if ((status != 403) != table[i].allowed || !status || status == 401)
            fail_msg("%s %s %s: %d", table[i].token, table[i].method, target, status);
    }
}

static void refusals_use_the_words_of_kubernetes(void **state)
{
    assert_refused(ask(*state, "none", "GET", PODS, NULL), 403, "Forbidden",
                   "pods is forbidden: User \"nora\" cannot list resource \"pods\" in API group "
                   "\"\" in the namespace \"default\"");
    assert_refused(ask(*state, "none", "DELETE", "/api/v1/nodes/n1", NULL), 403, "Forbidden",
                   "nodes \"n1\" is forbidden: User \"nora\" cannot delete resource \"nodes\" in "
                   "API group \"\" at the cluster scope");
    struct mp doc = ask(*state, "none", "PUT", SETS "/x/scale", "{}");
    assert_refused(doc, 403, "Forbidden",
                   "replicasets.apps \"x\" is forbidden: User \"nora\" cannot update resource "
                   "\"replicasets/scale\" in API group \"apps\" in the namespace \"default\"");
    assert_text(doc, "details.name", "x");
    assert_text(doc, "details.group", "apps");
    assert_text(doc, "details.kind", "replicasets");
    assert_refused(ask(*state, "none", "GET", "/metrics", NULL), 403, "Forbidden",
                   "forbidden: User \"nora\" cannot get path \"/metrics\"");
}

static void changes_of_roles_count_at_once(void **state)
{
    struct local_cluster *c = *state;
    local_bind(c, NULL, "nora", "system:aggregate-to-view", "User", "nora");
    ask(c, "none", "GET", PODS, NULL);
    assert_int_equal(last_response->status, 200);
    ask(c, "root", "DELETE",
        "/apis/rbac.authorization.k8s.io/v1/clusterroles/system:aggregate-to-view", NULL);
    assert_int_equal(last_response->status, 200);
    assert_refused(ask(c, "none", "GET", PODS, NULL), 403, "Forbidden",
                   "pods is forbidden: User \"nora\" cannot list resource \"pods\" in API group "
                   "\"\" in the namespace \"default\": RBAC: clusterrole.rbac.authorization.k8s.io "
                   "\"system:aggregate-to-view\" not found");
}

static void only_administrators_get_in_before_the_roles_are_read(void **state)
{
    struct local_cluster *c = local_cluster_new();
    (void)state;
    c->tls = server_tls;
    c->client_tls = anonymous_tls;
    c->tokens_file = tls_file("tokens");
    c->leaderless = true;
    local_default_roles(c);
    assert_int_equal(local_cluster_listen(c, "127.0.0.1:0"), 0);
    assert_int_equal(status_of(c, "none", "GET", "/api"), 503);
    assert_int_equal(status_of(c, "root", "GET", "/api"), 200);
    c->leaderless = false;
    struct deadline until = deadline_new();
    while (status_of(c, "none", "GET", "/api") == 503 && !deadline_has_passed(until)) continue;
    assert_int_equal(status_of(c, "none", "GET", "/api"), 200);
    local_teardown((void **)&c);
}

/* --- acting as others --- */

static int status_as(struct local_cluster *c, const char *token, const char *as, const char *target)
{
    mem_auto char *header = mem_printf("Authorization: Bearer %s\r\n%s", token, as);
    request_with(c, "GET", target, header, (struct str){0});
    return last_response->status;
}

static void acting_as_another_user_needs_the_right_to_it(void **state)
{
    static const char vera[] = "Impersonate-User: vera\r\n";
    static const char viewer[] = "Impersonate-User: vera\r\nImpersonate-Group: viewers\r\n";
    static const char admin[] = "Impersonate-User: vera\r\nImpersonate-Group: system:masters\r\n";
    static const char account[] = "Impersonate-User: system:serviceaccount:default:default\r\n";
    static const char no_account[] = "Impersonate-User: system:serviceaccount::vera\r\n";
    assert_int_equal(status_as(*state, "none", vera, CONFIGMAPS), 403);
    assert_int_equal(status_as(*state, "act", "", CONFIGMAPS), 403);
    assert_int_equal(status_as(*state, "act", vera, CONFIGMAPS), 403); /* without her group */
    assert_int_equal(status_as(*state, "act", viewer, CONFIGMAPS), 200);
    assert_int_equal(status_as(*state, "act", admin, CONFIGMAPS), 403);
    assert_int_equal(status_as(*state, "act", account, "/api"), 403);
    assert_int_equal(status_as(*state, "act", no_account, "/api"), 403); /* nor is it vera */
    assert_int_equal(status_as(*state, "root", viewer, "/api/v1/secrets"), 403);
    assert_int_equal(status_as(*state, "root", admin, "/api/v1/secrets"), 200);
    assert_int_equal(status_as(*state, "root", account, "/openapi/v2"), 200);
    assert_int_equal(status_as(*state, "root", vera, "/logship/log"), 403);
    struct mp doc = request_with(*state, "GET", CONFIGMAPS,
                                 "Authorization: Bearer act\r\nImpersonate-User: vera\r\n"
                                 "Impersonate-Extra-Team: x\r\n",
                                 (struct str){0});
    assert_refused(doc, 403, "Forbidden",
                   "userextras.authentication.k8s.io \"x\" is forbidden: User \"adam\" cannot "
                   "impersonate resource \"userextras/team\" in API group "
                   "\"authentication.k8s.io\" at the cluster scope");
}

/* --- roles that grant more than their writer has --- */

#define RBAC "/apis/rbac.authorization.k8s.io/v1/"

static int write_role(struct local_cluster *c, const char *name, const char *rules)
{
    mem_auto char *body =
        mem_printf("{\"metadata\":{\"name\":\"%s\"},\"rules\":[%s]}", name, rules);
    ask(c, "roles", "POST", RBAC "clusterroles", body);
    return last_response->status;
}

static int write_binding(struct local_cluster *c, const char *role)
{
    mem_auto char *body =
        mem_printf("{\"metadata\":{\"name\":\"to-%s\"},\"roleRef\":{\"apiGroup\":"
                   "\"rbac.authorization.k8s.io\",\"kind\":\"ClusterRole\",\"name\":\"%s\"}}",
                   role, role);
    ask(c, "roles", "POST", RBAC "clusterrolebindings", body);
    return last_response->status;
}

static void users_cannot_grant_rights_that_they_lack(void **state)
{
    struct local_cluster *c = *state;
    static const char pods[] =
        "{\"apiGroups\":[\"\"],\"resources\":[\"pods\"],\"verbs\":[\"get\"]}";
    static const char more[] = "{\"apiGroups\":[\"\"],\"resources\":[\"pods\",\"secrets\"],"
                               "\"verbs\":[\"get\",\"list\"]}";
    assert_int_equal(write_role(c, "pods", pods), 201);
    assert_int_equal(write_role(c, "more", more), 403);
    assert_refused(mp_read(last_response->doc.data, last_response->doc.len), 403, "Forbidden",
                   "clusterroles.rbac.authorization.k8s.io \"more\" is forbidden: user \"rita\" "
                   "(groups=[\"system:authenticated\"]) is attempting to grant RBAC permissions "
                   "not currently held:\n"
                   "{APIGroups:[\"\"], Resources:[\"pods\"], Verbs:[\"list\"]}\n"
                   "{APIGroups:[\"\"], Resources:[\"secrets\"], Verbs:[\"get\" \"list\"]}");
    mem_auto char *patch = mem_printf("{\"rules\":[%s]}", more);
    request_with(c, "PATCH", RBAC "clusterroles/pods",
                 "Authorization: Bearer roles\r\nContent-Type: application/merge-patch+json\r\n",
                 str_of(patch));
    assert_int_equal(last_response->status, 403);
    request_with(
        c, "PATCH", RBAC "clusterroles/pods",
        "Authorization: Bearer roles\r\nContent-Type: application/merge-patch+json\r\n",
        STR("{\"aggregationRule\":{\"clusterRoleSelectors\":[{\"matchLabels\":{\"a\":\"b\"}}]}}"));
    assert_int_equal(last_response->status, 403);
    assert_int_equal(write_binding(c, "pods"), 201);
    assert_int_equal(write_binding(c, "cluster-admin"), 403);
    assert_int_equal(write_binding(c, "one"), 403);
    assert_int_equal(write_binding(c, "act"), 201); /* by the verb `bind` */
    assert_int_equal(write_binding(c, "nowhere"), 404);
}

static int write_binding_in(struct local_cluster *c, const char *ns, const char *role)
{
    mem_auto char *target = mem_printf(RBAC "namespaces/%s/rolebindings", ns);
    mem_auto char *body =
        mem_printf("{\"metadata\":{\"name\":\"to-%s\"},\"roleRef\":{\"apiGroup\":"
                   "\"rbac.authorization.k8s.io\",\"kind\":\"ClusterRole\",\"name\":\"%s\"}}",
                   role, role);
    ask(c, "roles", "POST", target, body);
    return last_response->status;
}

/* A RoleBinding gives no access to paths, but what it binds may be bound again beside it. */
static void a_role_with_paths_can_be_bound_again_in_its_namespace(void **state)
{
    struct local_cluster *c = *state;
    local_create_json(c, kind_clusterrole, NULL, "paths",
                      RULES("{\"verbs\":[\"get\"],\"nonResourceURLs\":[\"/metrics\"]}"));
    assert_int_equal(write_binding_in(c, "default", "paths"), 403);
    local_bind(c, "default", "rita", "paths", "User", "rita");
    assert_int_equal(write_binding_in(c, "default", "paths"), 201);
    assert_int_equal(write_binding(c, "paths"), 403);
    assert_int_equal(status_of(c, "roles", "GET", "/metrics"), 403);
}

/* An empty name allows what has no name, such as lists: not every name. */
static void a_right_to_the_empty_name_is_no_right_to_all(void **state)
{
    struct local_cluster *c = *state;
    static const char all[] =
        "{\"apiGroups\":[\"\"],\"resources\":[\"secrets\"],\"verbs\":[\"get\"]}";
    static const char empty[] = "{\"apiGroups\":[\"\"],\"resources\":[\"secrets\"],\"verbs\":["
                                "\"get\"],\"resourceNames\":[\"\"]}";
    static const char everything[] = "{\"apiGroups\":[\"*\"],\"resources\":[\"*\"],\"verbs\":["
                                     "\"*\"],\"resourceNames\":[\"\"]},"
                                     "{\"nonResourceURLs\":[\"*\"],\"verbs\":[\"*\"]}";
    mem_auto char *rules = mem_printf("{\"metadata\":{},\"rules\":[%s]}", empty);
    local_create_json(c, kind_clusterrole, NULL, "empty", rules);
    local_bind(c, NULL, "empty", "empty", "User", "rita");
    assert_int_equal(write_role(c, "same", empty), 201);
    assert_int_equal(write_role(c, "wider", all), 403);
    mem_auto char *more = mem_printf("{\"metadata\":{},\"rules\":[%s]}", everything);
    local_create_json(c, kind_clusterrole, NULL, "everything", more);
    local_bind(c, NULL, "everything", "everything", "User", "rita");
    assert_int_equal(write_binding(c, "cluster-admin"), 403);
}

/* Each missing right names the object: here 4,000 times 100 KB. */
static void a_refusal_of_many_long_rights_is_short(void **state)
{
    enum { RESOURCES = 4000, NAME = 100 * 1000 };
    struct local_cluster *c = *state;
    buf_auto struct buf rule = BUF_INIT;
    buf_puts(&rule, "{\"apiGroups\":[\"\"],\"verbs\":[\"get\"],\"resourceNames\":[\"");
    for (unsigned i = 0; i < NAME; i++) buf_putc(&rule, 'x');
    buf_puts(&rule, "\"],\"resources\":[\"r\"");
    for (unsigned i = 1; i < RESOURCES; i++) buf_printf(&rule, ",\"r%u\"", i);
    buf_puts(&rule, "]}");
    assert_int_equal(write_role(c, "long", rule.data), 403);
    assert_in_range(last_response->doc.len, NAME, 2 * NAME);
}

/* --- certificates --- */

static void approving_needs_the_right_to_the_signer(void **state)
{
    struct local_cluster *c = *state;
    static const char requests[] = "/apis/certificates.k8s.io/v1/certificatesigningrequests";
    static const char approval[] = "{\"status\":{\"conditions\":[{\"type\":\"Approved\","
                                   "\"status\":\"True\",\"reason\":\"x\"}]}}";
    static const char header[] =
        "Authorization: Bearer none\r\nContent-Type: application/merge-patch+json\r\n";
    mem_auto char *target = mem_printf("%s/me/approval", requests);
    ask(c, "root", "POST", requests,
        "{\"metadata\":{\"name\":\"me\"},\"spec\":{\"request\":"
        "\"" SIGNING_REQUEST "\",\"signerName\":\"a.b/c\",\"usages\":[\"client auth\"]}}");
    assert_int_equal(last_response->status, 201);
    local_create_json(c, kind_clusterrole, NULL, "nora",
                      RULES("{\"verbs\":[\"patch\"],\"apiGroups\":[\"certificates.k8s.io\"],"
                            "\"resources\":[\"certificatesigningrequests/approval\"]}"));
    local_bind(c, NULL, "nora", "nora", "User", "nora");
    assert_refused(request_with(c, "PATCH", target, header, str_of(approval)), 403, "Forbidden",
                   "certificatesigningrequests.certificates.k8s.io \"me\" is forbidden: user not "
                   "permitted to approve requests with signerName \"a.b/c\"");
    local_create_json(c, kind_clusterrole, NULL, "signer",
                      RULES("{\"verbs\":[\"approve\"],\"apiGroups\":[\"certificates.k8s.io\"],"
                            "\"resources\":[\"signers\"],\"resourceNames\":[\"a.b/*\"]}"));
    local_bind(c, NULL, "signer", "signer", "User", "nora");
    request_with(c, "PATCH", target, header, str_of(approval));
    assert_int_equal(last_response->status, 200);
}

/* --- reviews --- */

#define REVIEW "/apis/authorization.k8s.io/v1/"

static bool review(struct local_cluster *c, const char *token, const char *kind, const char *spec)
{
    mem_auto char *target = mem_printf(REVIEW "%s", kind);
    mem_auto char *body = mem_printf("{\"spec\":{%s}}", spec);
    struct mp doc = ask(c, token, "POST", target, body);
    assert_int_equal(last_response->status, 201);
    return mp_bool(mp_path(doc, "status.allowed"), false);
}

#define LISTS(resource)                                                                            \
    "\"resourceAttributes\":{\"namespace\":\"default\",\"verb\":\"list\",\"resource\":\"" resource \
    "\"}"

static void reviews_tell_the_truth(void **state)
{
    struct local_cluster *c = *state;
    assert_true(review(c, "view", "selfsubjectaccessreviews", LISTS("pods")));
    assert_text(mp_read(last_response->doc.data, last_response->doc.len), "status.reason",
                "RBAC: allowed by RoleBinding \"viewers/default\" of ClusterRole "
                "\"system:aggregate-to-view\" to Group \"viewers\"");
    assert_false(review(c, "view", "selfsubjectaccessreviews", LISTS("secrets")));
    assert_true(review(c, "root", "selfsubjectaccessreviews", LISTS("secrets")));
    assert_false(review(c, "root", "subjectaccessreviews", LISTS("pods") ",\"user\":\"vera\""));
    assert_true(review(c, "root", "subjectaccessreviews",
                       LISTS("pods") ",\"user\":\"vera\",\"groups\":[\"viewers\"]"));
    assert_true(review(c, "one", "selfsubjectaccessreviews",
                       "\"nonResourceAttributes\":{\"path\":\"/logship/log\",\"verb\":\"get\"}"));
    struct mp doc = ask(c, "one", "POST", REVIEW "selfsubjectrulesreviews",
                        "{\"spec\":{\"namespace\":\"default\"}}");
    struct mp rules = mp_path(doc, "status.resourceRules");
    bool found = false;
    for (struct mp_iter it = mp_items(rules); mp_iter_next(&it);) {
        assert_false(mp_is(mp_at(mp_get(it.value, "verbs"), 0), "*"));
        found |= mp_is(mp_at(mp_get(it.value, "resourceNames"), 0), "x");
    }
    assert_true(found);
}

static void answers_about_the_past_show_what_the_client_may_read_now(void **state)
{
#define LOG "/logship/log?kind="
    static const struct {
        const char *token, *target;
        int status;
    } cases[] = {
        {"one", LOG "configmaps&ns=default&name=x", 200},
        {"one", LOG "configmaps&ns=default&name=y", 418},
        {"one", LOG "secrets&ns=default&name=x", 418},
        {"root", LOG "secrets&ns=default&name=x", 200},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_int_equal(status_of(*state, cases[i].token, "GET", cases[i].target),
                         cases[i].status);
}

/* Tells whether the user `none` is refused a WebSocket to a pod for want of `create`. */
static bool stream_needs_create(struct local_cluster *c, const char *subresource,
                                const char *protocol)
{
    mem_auto char *target = mem_printf(PODS "/p/%s", subresource);
    mem_auto char *headers = mem_printf("Authorization: Bearer none\r\nConnection: Upgrade\r\n"
                                        "Upgrade: websocket\r\nSec-WebSocket-Protocol: %s\r\n",
                                        protocol);
    struct mp doc = request_with(c, "GET", target, headers, (struct str){0});
    if (last_response->status != 403) return false;
    mem_auto char *message = mem_printf(
        "pods \"p\" is forbidden: User \"nora\" cannot create resource \"pods/%s\" in API "
        "group \"\" in the namespace \"default\"",
        subresource);
    assert_text(doc, "message", message);
    return true;
}

static void reading_everything_is_no_permission_to_run_commands(void **state)
{
    struct local_cluster *c = *state;
    local_create_json(c, kind_clusterrole, NULL, "get-all",
                      RULES("{\"verbs\":[\"get\"],\"apiGroups\":[\"\"],\"resources\":[\"*\"]}"));
    local_bind(c, NULL, "get-all", "get-all", "User", "nora");
    ask(c, "root", "GET", PODS, NULL);
    assert_true(stream_needs_create(c, "exec", "v4.channel.k8s.io, v5.channel.k8s.io"));
    assert_true(stream_needs_create(c, "attach", "v5.channel.k8s.io"));
    assert_true(stream_needs_create(c, "portforward", "SPDY/3.1+portforward.k8s.io"));
    assert_false(stream_needs_create(c, "exec", "v4.channel.k8s.io"));

    local_create_json(c, kind_namespace, NULL, "kube-system",
                      "{\"metadata\":{\"labels\":{\"logship.io/legacy-behavior\":\"disabled\"}}}");
    ask(c, "root", "GET", PODS, NULL);
    assert_true(stream_needs_create(c, "exec", "v4.channel.k8s.io"));

    local_bind(c, NULL, "all", "cluster-admin", "User", "nora");
    ask(c, "root", "GET", PODS, NULL);
    assert_false(stream_needs_create(c, "exec", "v5.channel.k8s.io"));
}

/* The key of an extra is percent-decoded, so it is the one name in a request that can hold any bytes. */
static void a_refusal_is_recorded_whatever_bytes_it_names(void **state)
{
    struct local_cluster *c = *state;
    local_create(c, kind_namespace, NULL, "kube-system", doc_empty(), NULL);
    c->api->access_events =
        access_events_new(c->api, AUDIT_TOKENS | AUDIT_REFUSED_WRITES | AUDIT_PAST);
    request_with(c, "GET", PODS,
                 "Authorization: Bearer none\r\nImpersonate-Extra-a%9f%00b: c\r\n"
                 "Impersonate-User: vera\r\n",
                 STR(""));
    assert_int_equal(last_response->status, 403);
    access_events_tick(c->api->access_events, uv_now(&c->loop));
    ask(c, "root", "GET", PODS, NULL); /* The Event is committed meanwhile. */
    ask(c, "root", "GET", "/api/v1/namespaces/kube-system/events", NULL);
    assert_non_null(
        strstr(last_response->body.data, "nora may not impersonate userextras/a??b of"));
}

static void a_claim_needs_the_permission_to_bind_before_it_is_validated(void **state)
{
    struct local_cluster *c = *state;
    static const char claim[] = "{\"metadata\":{\"name\":\"c\"},\"status\":{\"reservedFor\":[{}]}}";
    static const char status[] =
        "/apis/resource.k8s.io/v1/namespaces/default/resourceclaims/c/status";
    local_create_json(c, kind_clusterrole, NULL, "status",
                      RULES("{\"verbs\":[\"update\"],\"apiGroups\":[\"*\"],\"resources\":["
                            "\"resourceclaims/status\"]}"));
    local_bind(c, NULL, "status", "status", "User", "nora");
    ask(c, "root", "POST", "/apis/resource.k8s.io/v1/namespaces/default/resourceclaims", claim);
    ask(c, "root", "PUT", status, claim);
    assert_non_null(strstr(last_response->body.data, "Required value"));
    ask(c, "none", "PUT", status, claim);
    assert_non_null(strstr(last_response->body.data, "resourceclaims/binding"));
    assert_null(strstr(last_response->body.data, "Required value"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, local_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(roles_decide_who_may_do_what),
        TEST(refusals_use_the_words_of_kubernetes),
        TEST(changes_of_roles_count_at_once),
        cmocka_unit_test(only_administrators_get_in_before_the_roles_are_read),
        TEST(acting_as_another_user_needs_the_right_to_it),
        TEST(a_refusal_is_recorded_whatever_bytes_it_names),
        TEST(users_cannot_grant_rights_that_they_lack),
        TEST(a_role_with_paths_can_be_bound_again_in_its_namespace),
        TEST(a_right_to_the_empty_name_is_no_right_to_all),
        TEST(a_refusal_of_many_long_rights_is_short),
        TEST(approving_needs_the_right_to_the_signer),
        TEST(reviews_tell_the_truth),
        TEST(reading_everything_is_no_permission_to_run_commands),
        TEST(answers_about_the_past_show_what_the_client_may_read_now),
        TEST(a_claim_needs_the_permission_to_bind_before_it_is_validated),
    };
    return cmocka_run_group_tests(tests, make_files, remove_files);
}
