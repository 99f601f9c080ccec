/* Updates, patches, subresources and deletion. */
#include "api/local_http.h"

static const char pod_p[] = "{\"metadata\":{\"name\":\"p\",\"labels\":{\"app\":\"x\"}},\"spec\":{"
                            "\"containers\":[{\"name\":\"c\",\"image\":\"busybox:1\"}]}}";
static const char set_web[] =
    "{\"metadata\":{\"name\":\"web\"},\"spec\":{\"replicas\":3,\"selector\":{\"matchLabels\":{"
    "\"app\":\"web\"}},\"template\":{\"metadata\":{\"labels\":{\"app\":\"web\"}},\"spec\":{"
    "\"containers\":[{\"name\":\"c\",\"image\":\"busybox\"}]}}}}";

static void an_update_of_an_old_version_conflicts(void **state)
{
    request(*state, "POST", CONFIGMAPS, "{\"metadata\":{\"name\":\"a\"},\"data\":{\"k\":\"1\"}}");
    struct mp doc = request(*state, "PUT", CONFIGMAPS "/a",
                            "{\"metadata\":{\"name\":\"a\",\"resourceVersion\":\"1\"}}");
    assert_refused(doc, 409, "Conflict",
                   "Operation cannot be fulfilled on configmaps \"a\": the object has been "
                   "modified; please apply your changes to the latest version and try again");
    doc = request(*state, "PUT", CONFIGMAPS "/a",
                  "{\"metadata\":{\"name\":\"a\"},\"data\":{\"k\":\"2\"}}");
    assert_int_equal(last_response->status, 200);
    assert_text(doc, "data.k", "2");
    request(*state, "PUT", CONFIGMAPS "/a", "{\"metadata\":{\"name\":\"b\"}}");
    assert_int_equal(last_response->status, 400);
    request(*state, "PUT", CONFIGMAPS "/a",
            "{\"metadata\":{\"name\":\"a\",\"uid\":\"5b2b2a3e-0000-4000-8000-000000000001\"}}");
    assert_int_equal(last_response->status, 409);
}

static void an_update_creates_missing_objects_of_some_kinds(void **state)
{
#define LEASE "/apis/coordination.k8s.io/v1/namespaces/default/leases/l"
    request(*state, "PUT", CONFIGMAPS "/a", "{\"metadata\":{\"name\":\"a\"}}");
    assert_int_equal(last_response->status, 404);
    struct mp doc = request(*state, "PUT", LEASE, "{\"metadata\":{\"name\":\"l\"}}");
    assert_int_equal(last_response->status, 201);
    assert_text(doc, "metadata.name", "l");
    /* A PUT of an existing lease needs a resourceVersion. */
    request(*state, "PUT", LEASE, "{\"metadata\":{\"name\":\"l\"}}");
    assert_int_equal(last_response->status, 422);
    /* A new object may have the version of a deleted one. */
    request(*state, "PUT", LEASE "2", "{\"metadata\":{\"name\":\"l2\",\"resourceVersion\":\"1\"}}");
    assert_int_equal(last_response->status, 201);
    request(*state, "PUT", LEASE "3", "{\"metadata\":{\"name\":\"l3\",\"uid\":\"u\"}}");
    assert_int_equal(last_response->status, 409);
    doc = request(*state, "PUT", LEASE "4", "{\"metadata\":{}}");
    assert_refused(doc, 400, "BadRequest",
                   "the name of the object (l4 based on URL) was undeterminable: name must be "
                   "provided");
    request(*state, "PUT", "/api/v1/namespaces/default/services/s",
            "{\"metadata\":{\"name\":\"s\"},\"spec\":{\"ports\":[{\"port\":80}]}}");
    assert_int_equal(last_response->status, 201);
    request(*state, "PUT", "/api/v1/namespaces/default/configmaps/m",
            "{\"metadata\":{\"name\":\"m\"}}");
    assert_int_equal(last_response->status, 404);
    request(*state, "PUT", "/apis/rbac.authorization.k8s.io/v1/clusterroles/c",
            "{\"metadata\":{\"name\":\"c\"},\"rules\":[]}");
    assert_int_equal(last_response->status, 201);
}

static void a_collection_is_deleted_up_to_a_limit(void **state)
{
    static const char *const names[] = {"a", "b", "c"};
    for (size_t i = 0; i < 3; i++) {
        mem_auto char *body = mem_printf("{\"metadata\":{\"name\":\"%s\"}}", names[i]);
        request(*state, "POST", CONFIGMAPS, body);
    }
    struct mp doc = request(*state, "DELETE", CONFIGMAPS "?limit=2", NULL);
    assert_int_equal(last_response->status, 200);
    assert_int_equal(mp_get(doc, "items").count, 2);
    doc = request(*state, "GET", CONFIGMAPS, NULL);
    assert_int_equal(mp_get(doc, "items").count, 1);
    assert_text(mp_at(mp_get(doc, "items"), 0), "metadata.name", "c");
}

static void an_update_that_changes_nothing_keeps_its_version(void **state)
{
    struct mp doc = request(*state, "POST", CONFIGMAPS,
                            "{\"metadata\":{\"name\":\"a\"},\"data\":{\"k\":\"1\"}}");
    assert_text(doc, "metadata.resourceVersion", "2");
    doc = request_patch(*state, "merge-patch", CONFIGMAPS "/a", "{\"data\":{\"k\":\"1\"}}");
    assert_text(doc, "metadata.resourceVersion", "2");
}

static void patches_of_three_kinds(void **state)
{
    request(*state, "POST", PODS, pod_p);
    struct mp doc = request_patch(*state, "merge-patch", PODS "/p",
                                  "{\"metadata\":{\"labels\":{\"a\":\"1\"}}}");
    assert_int_equal(last_response->status, 200);
    assert_text(doc, "metadata.labels.a", "1");
    doc = request_patch(*state, "json-patch", PODS "/p",
                        "[{\"op\":\"remove\",\"path\":\"/metadata/labels/a\"}]");
    assert_int_equal(mp_path(doc, "metadata.labels.a").type, MP_END);
    assert_text(doc, "metadata.labels.app", "x");
    doc = request_patch(*state, "strategic-merge-patch", PODS "/p",
                        "{\"spec\":{\"containers\":[{\"name\":\"c\",\"image\":\"busybox:2\"}]}}");
    assert_int_equal(last_response->status, 200);
    assert_int_equal(mp_path(doc, "spec.containers").count, 1);
    assert_text(mp_at(mp_path(doc, "spec.containers"), 0), "image", "busybox:2");
    request_patch(*state, "json-patch", PODS "/p", "{}");
    assert_int_equal(last_response->status, 400);
    request_patch(*state, "merge-patch", PODS "/p", "{\"spec\":");
    assert_int_equal(last_response->status, 400);
}

static void the_status_is_written_through_its_subresource(void **state)
{
    request(*state, "POST", PODS, pod_p);
    struct mp doc =
        request_patch(*state, "merge-patch", PODS "/p/status",
                      "{\"metadata\":{\"labels\":{\"a\":\"1\"},\"finalizers\":[\"a.b/c\"]},"
                      "\"spec\":{\"priority\":7},\"status\":{\"phase\":\"Running\"}}");
    assert_int_equal(last_response->status, 200);
    assert_text(doc, "status.phase", "Running");
    assert_text(doc, "metadata.labels.a", "1"); /* labels and finalizers change, too */
    assert_int_equal(mp_path(doc, "metadata.finalizers").count, 1);
    assert_int_equal(number_at(doc, "spec.priority"), 0);
    doc = request_patch(*state, "merge-patch", PODS "/p", "{\"status\":{\"phase\":\"Failed\"}}");
    assert_text(doc, "status.phase", "Running");
    request(*state, "DELETE", PODS "/p?gracePeriodSeconds=0", NULL);
    doc = request_patch(*state, "merge-patch", PODS "/p/status",
                        "{\"metadata\":{\"finalizers\":null}}");
    assert_int_equal(last_response->status, 200);
    assert_int_equal(mp_path(doc, "metadata.finalizers").type, MP_END);
    request(*state, "GET", PODS "/p", NULL);
    assert_int_equal(last_response->status, 404);
}

static void a_status_of_null_removes_it(void **state)
{
    request(*state, "POST", PODS, pod_p);
    request_patch(*state, "merge-patch", PODS "/p/status", "{\"status\":{\"message\":\"m\"}}");
    struct mp doc = request_patch(*state, "merge-patch", PODS "/p/status", "{\"status\":null}");
    assert_int_equal(last_response->status, 200);
    assert_int_equal(mp_path(doc, "status.message").type, MP_END);
}

static void a_scale_is_read_and_written(void **state)
{
    request(*state, "POST", SETS, set_web);
    struct mp doc = request(*state, "GET", SETS "/web/scale", NULL);
    assert_text(doc, "kind", "Scale");
    assert_int_equal(number_at(doc, "spec.replicas"), 3);
    assert_text(doc, "status.selector", "app=web");
    doc = request_patch(*state, "merge-patch", SETS "/web/scale", "{\"spec\":{\"replicas\":5}}");
    assert_text(doc, "kind", "Scale");
    assert_int_equal(number_at(doc, "spec.replicas"), 5);
    doc = request(*state, "GET", SETS "/web", NULL);
    assert_int_equal(number_at(doc, "spec.replicas"), 5);
    assert_int_equal(number_at(doc, "metadata.generation"), 2);
    doc = request_patch(*state, "merge-patch", SETS "/web/scale", "{\"spec\":{\"replicas\":0}}");
    assert_int_equal(mp_path(doc, "spec").count, 0); /* 0 is left out */
    doc = request_patch(*state, "merge-patch", SETS "/web/scale", "{\"spec\":{\"replicas\":-1}}");
    assert_refused(
        doc, 422, "Invalid",
        "Scale.autoscaling \"web\" is invalid: spec.replicas: Invalid value: -1: must be "
        "greater than or equal to 0");
}

/* Ansible's k8s_scale sends the kind of the scaled object. */
static void a_strategic_patch_of_a_scale_may_name_another_kind(void **state)
{
    const char *body =
        "{\"apiVersion\":\"apps/v1\",\"kind\":\"ReplicaSet\",\"spec\":{\"replicas\":4}}";
    request(*state, "POST", SETS, set_web);
    struct mp doc = request_patch(*state, "strategic-merge-patch", SETS "/web/scale", body);
    assert_int_equal(last_response->status, 200);
    assert_text(doc, "kind", "Scale");
    assert_int_equal(number_at(doc, "spec.replicas"), 4);
    request_patch(*state, "merge-patch", SETS "/web/scale", body);
    assert_int_equal(last_response->status, 400);
}

#define DEBUG PODS "/p/ephemeralcontainers"

static void ephemeral_containers_are_added_through_their_path(void **state)
{
    static const char added[] =
        "{\"spec\":{\"ephemeralContainers\":[{\"name\":\"d\",\"image\":\"busybox\"}],"
        "\"hostname\":\"other\"},\"metadata\":{\"labels\":{\"a\":\"1\"}}}";
    request(*state, "POST", PODS, pod_p);
    struct mp doc = request_patch(*state, "strategic-merge-patch", DEBUG, added);
    assert_int_equal(last_response->status, 200);
    assert_text(mp_at(mp_path(doc, "spec.ephemeralContainers"), 0), "imagePullPolicy", "Always");
    assert_int_equal(mp_path(doc, "spec.hostname").type, MP_END); /* nothing else changes */
    assert_int_equal(mp_path(doc, "metadata.labels.a").type, MP_END);
    /* An update of the pod without them keeps them. */
    doc = request_patch(*state, "merge-patch", PODS "/p",
                        "{\"spec\":{\"ephemeralContainers\":null}}");
    assert_int_equal(last_response->status, 200);
    assert_int_equal(mp_path(doc, "spec.ephemeralContainers").count, 1);
    doc = request(*state, "PUT", DEBUG, pod_p);
    assert_refused(doc, 422, "Invalid",
                   "Pod \"p\" is invalid: spec.ephemeralContainers: Forbidden: existing ephemeral "
                   "containers \"d\" may not be removed");
    doc = request(*state, "GET", DEBUG, NULL);
    assert_text(doc, "kind", "Pod");
}

static void create_pod_on_node(struct local_cluster *c, const char *version)
{
    mem_auto char *node =
        mem_printf("{\"metadata\":{\"name\":\"n\"},\"status\":{\"allocatable\":{\"cpu\":\"2\"},"
                   "\"nodeInfo\":{\"kubeletVersion\":\"%s\"}}}",
                   version);
    request(c, "POST", "/api/v1/nodes", node);
    request(c, "POST", PODS,
            "{\"metadata\":{\"name\":\"p\"},\"spec\":{\"nodeName\":\"n\",\"containers\":[{\"name\":"
            "\"c\",\"image\":\"i\",\"resources\":{\"requests\":{\"cpu\":\"1\"}}}]}}");
    assert_int_equal(last_response->status, 201);
}

static struct mp resize_cpu(struct local_cluster *c, const char *cpu)
{
    mem_auto char *patch = mem_printf("{\"spec\":{\"containers\":[{\"name\":\"c\",\"resources\":{"
                                      "\"requests\":{\"cpu\":\"%s\"}}}]}}",
                                      cpu);
    return request_patch(c, "strategic-merge-patch", PODS "/p/resize", patch);
}

static void pods_of_earlier_agents_are_not_resized(void **state)
{
    create_pod_on_node(*state, "v1.36.0+logship.0.1.0");
    assert_refused(resize_cpu(*state, "2"), 403, "Forbidden",
                   "pods \"p\" is forbidden: the agent of node \"n\" (v1.36.0+logship.0.1.0) "
                   "cannot resize pods; upgrade it, or replace the pod");
    request_patch(
        *state, "merge-patch", PODS "/p/status",
        "{\"status\":{\"containerStatuses\":[{\"name\":\"c\",\"state\":{\"running\":{}}}]}}");
    assert_refused(resize_cpu(*state, "2"), 422, "Invalid",
                   "Pod \"p\" is invalid: spec: Forbidden: Pod running on node without support for "
                   "resize; upgrade the node's agent, or replace the pod");
}

static void a_resize_must_suit_the_node_of_a_kubelet(void **state)
{
    create_pod_on_node(*state, "v1.34.3");
    struct mp doc = resize_cpu(*state, "3");
    assert_refused(doc, 403, "Forbidden",
                   "pods \"p\" is forbidden: node didn't have enough allocatable resources: cpu, "
                   "requested: 3000, allocatable: 2000");
    assert_text(mp_at(mp_path(doc, "details.causes"), 0), "reason", "NodeCapacity");
    assert_int_equal(number_at(resize_cpu(*state, "2"), "metadata.generation"), 2);
    request_patch(*state, "merge-patch", PODS "/p/resize",
                  "{\"spec\":{\"resources\":{\"requests\":{\"cpu\":\"2\"}}}}");
    assert_int_equal(last_response->status, 403);
    request_patch(*state, "merge-patch", "/api/v1/nodes/n",
                  "{\"metadata\":{\"labels\":{\"kubernetes.io/os\":\"windows\"}}}");
    doc = resize_cpu(*state, "1");
    assert_text(mp_at(mp_path(doc, "details.causes"), 0), "reason", "UnsupportedPlatform");
}

static void a_quota_counts_a_pod_until_it_has_shrunk(void **state)
{
    static const char second[] =
        "{\"metadata\":{\"name\":\"q\"},\"spec\":{\"containers\":[{\"name\":\"c\",\"image\":\"i\","
        "\"resources\":{\"requests\":{\"cpu\":\"500m\"}}}]}}";
#define ACTUAL(cpu)                                                                                \
    "{\"status\":{\"containerStatuses\":[{\"name\":\"c\",\"resources\":{\"requests\":{\"cpu\":"    \
    "\"" cpu "\"}}}]}}"
    create_pod_on_node(*state, "v1.34.3");
    request(*state, "POST", "/api/v1/namespaces/default/resourcequotas",
            "{\"metadata\":{\"name\":\"q\"},\"spec\":{\"hard\":{\"cpu\":\"1\"}}}");
    request_patch(*state, "merge-patch", PODS "/p/status", ACTUAL("1"));
    resize_cpu(*state, "100m");
    resize_cpu(*state, "500m"); /* This is within what the pod still holds. */
    assert_int_equal(last_response->status, 200);
    request(*state, "POST", PODS, second);
    assert_int_equal(last_response->status, 403);
    request_patch(*state, "merge-patch", PODS "/p/status", ACTUAL("500m"));
    request(*state, "POST", PODS, second);
    assert_int_equal(last_response->status, 201);
#undef ACTUAL
}

static void an_infeasible_resize_does_not_hide_the_next_one_from_a_quota(void **state)
{
    static const char second[] =
        "{\"metadata\":{\"name\":\"q\"},\"spec\":{\"containers\":[{\"name\":\"c\",\"image\":\"i\","
        "\"resources\":{\"requests\":{\"cpu\":\"500m\"}}}]}}";
    create_pod_on_node(*state, "v1.34.3");
    request(*state, "POST", "/api/v1/namespaces/default/resourcequotas",
            "{\"metadata\":{\"name\":\"q\"},\"spec\":{\"hard\":{\"cpu\":\"1500m\"}}}");
    resize_cpu(*state, "1500m");
    request_patch(
        *state, "merge-patch", PODS "/p/status",
        "{\"status\":{\"conditions\":[{\"type\":\"PodResizePending\",\"status\":\"True\","
        "\"reason\":\"Infeasible\",\"observedGeneration\":2}],\"containerStatuses\":[{\"name\":"
        "\"c\",\"resources\":{\"requests\":{\"cpu\":\"1\"}}}]}}");
    assert_int_equal(last_response->status, 200);
    resize_cpu(*state, "2");
    assert_int_equal(last_response->status, 403);
    resize_cpu(*state, "1200m"); /* This counts before the node has reported on it. */
    assert_int_equal(last_response->status, 200);
    request(*state, "POST", PODS, second);
    assert_int_equal(last_response->status, 403);
}

/* The LimitRange gives the container a request after the pod has got its defaults, so the next
 * update adds that request to the pod's own. */
static void a_late_default_is_not_a_resize(void **state)
{
    request(*state, "POST", "/api/v1/namespaces/default/limitranges",
            "{\"metadata\":{\"name\":\"l\"},\"spec\":{\"limits\":[{\"type\":\"Container\","
            "\"defaultRequest\":{\"memory\":\"1Mi\"}}]}}");
    request(*state, "POST", PODS,
            "{\"metadata\":{\"name\":\"p\",\"finalizers\":[\"a.b/c\"]},\"spec\":{\"nodeName\":"
            "\"gone\",\"resources\":{\"limits\":{\"cpu\":\"1\"}},\"containers\":[{\"name\":\"c\","
            "\"image\":\"i\"}]}}");
    assert_int_equal(last_response->status, 201);
    request_patch(*state, "merge-patch", PODS "/p", "{\"metadata\":{\"finalizers\":null}}");
    assert_int_equal(last_response->status, 200);
}

static void a_quota_counts_a_token_secret_whose_owners_are_cleared(void **state)
{
#define SECRETS "/api/v1/namespaces/default/secrets"
    request(*state, "POST", "/api/v1/namespaces/default/serviceaccounts",
            "{\"metadata\":{\"name\":\"robot\"}}");
    request(*state, "POST", "/api/v1/namespaces/default/resourcequotas",
            "{\"metadata\":{\"name\":\"q\"},\"spec\":{\"hard\":{\"secrets\":\"1\"}}}");
    request(*state, "POST", SECRETS,
            "{\"metadata\":{\"name\":\"a\",\"annotations\":{\"kubernetes.io/service-account.name\":"
            "\"robot\"}},\"type\":\"kubernetes.io/service-account-token\"}");
    assert_int_equal(last_response->status, 201);
    request_patch(*state, "merge-patch", SECRETS "/a", "{\"metadata\":{\"managedFields\":[{}]}}");
    assert_int_equal(last_response->status, 200);
    request(*state, "POST", SECRETS, "{\"metadata\":{\"name\":\"b\"}}");
    assert_int_equal(last_response->status, 403);
#undef SECRETS
}

static void a_pod_that_no_node_can_run_names_all_causes(void **state)
{
    struct mp doc = request(*state, "POST", PODS,
                            "{\"metadata\":{\"name\":\"p\"},\"spec\":{\"os\":{\"name\":\"windows\"}"
                            ",\"schedulingGroup\":{\"podGroupName\":\"g\"},\"containers\":[{"
                            "\"name\":\"c\",\"image\":\"i\"}]}}");
    assert_int_equal(last_response->status, 422);
    assert_int_equal(mp_path(doc, "details.causes").count, 2);
}

static void a_pod_is_bound_once(void **state)
{
    request(*state, "POST", PODS, pod_p);
    request(*state, "POST", PODS "/p/binding",
            "{\"metadata\":{\"labels\":{\"row\":\"a b\"}},\"target\":{\"name\":\"n1\"}}");
    assert_int_equal(last_response->status, 422);
    struct mp doc =
        request(*state, "POST", PODS "/p/binding",
                "{\"metadata\":{\"annotations\":{\"rack\":\"7\"},\"labels\":{\"row\":\"2\"}},"
                "\"target\":{\"kind\":\"Node\",\"name\":\"n1\"}}");
    assert_int_equal(last_response->status, 201);
    assert_text(doc, "status", "Success");
    doc = request(*state, "GET", PODS "/p", NULL);
    assert_text(doc, "spec.nodeName", "n1");
    assert_text(doc, "metadata.annotations.rack", "7");
    assert_text(doc, "metadata.labels.row", "2");
    request(*state, "POST", "/api/v1/namespaces/default/bindings",
            "{\"metadata\":{\"name\":\"p\"},\"target\":{\"kind\":\"Node\",\"name\":\"n2\"}}");
    assert_int_equal(last_response->status, 409);
    request(*state, "POST", PODS "/p/binding", "{\"target\":{\"kind\":\"Node\"}}");
    assert_int_equal(last_response->status, 422);
}

static void deletion_is_immediate_or_graceful(void **state)
{
    request(*state, "POST", PODS, pod_p);
    request(*state, "POST", PODS "/p/binding", "{\"target\":{\"kind\":\"Node\",\"name\":\"n1\"}}");
    struct mp doc = request(*state, "DELETE", PODS "/p", "{\"gracePeriodSeconds\":7}");
    assert_int_equal(last_response->status, 200);
    assert_text(doc, "kind", "Pod");
    assert_int_equal(number_at(doc, "metadata.deletionGracePeriodSeconds"), 7);
    doc = request(*state, "DELETE", PODS "/p?gracePeriodSeconds=0", NULL);
    assert_int_equal(last_response->status, 200);
    assert_text(doc, "kind", "Pod");
    assert_text(doc, "metadata.name", "p");
    assert_int_equal(mp_path(doc, "metadata.deletionTimestamp").type, MP_STR);
    assert_int_equal(number_at(doc, "metadata.deletionGracePeriodSeconds"), 0);
    request(*state, "GET", PODS "/p", NULL);
    assert_int_equal(last_response->status, 404);
    request(*state, "DELETE", PODS "/p?gracePeriodSeconds=soon", NULL);
    assert_int_equal(last_response->status, 400);
    assert_refused(request(*state, "DELETE", PODS "/p?gracePeriodSeconds=", NULL), 400,
                   "BadRequest", "strconv.ParseInt: parsing \"\": invalid syntax");
    assert_refused(request(*state, "GET", PODS "?limit=", NULL), 400, "BadRequest",
                   "strconv.ParseInt: parsing \"\": invalid syntax");
    doc = request(*state, "DELETE", PODS "/p", "{\"propagationPolicy\":\"Now\"}");
    assert_refused(
        doc, 422, "Invalid",
        "DeleteOptions.meta.k8s.io \"\" is invalid: propagationPolicy: Unsupported value: "
        "\"Now\": supported values: \"Foreground\", \"Background\", \"Orphan\", \"nil\"");
    assert_text(mp_at(mp_path(doc, "details.causes"), 0), "reason", "FieldValueNotSupported");
    doc = request(*state, "DELETE", PODS "/p",
                  "{\"propagationPolicy\":\"Orphan\",\"orphanDependents\":true}");
    assert_refused(doc, 422, "Invalid",
                   "DeleteOptions.meta.k8s.io \"\" is invalid: propagationPolicy: Invalid value: "
                   "\"Orphan\": orphanDependents and deletionPropagation cannot be both set");
}

static void delete_options_in_the_body_override_the_query(void **state)
{
    request(*state, "POST", CONFIGMAPS, "{\"metadata\":{\"name\":\"a\",\"finalizers\":[\"b/c\"]}}");
    struct mp doc = request(*state, "DELETE", CONFIGMAPS "/a?propagationPolicy=Orphan",
                            "{\"propagationPolicy\":\"Background\",\"gracePeriodSeconds\":-1}");
    assert_int_equal(last_response->status, 200);
    assert_int_equal(mp_path(doc, "metadata.finalizers").count, 1);
    request(*state, "DELETE", CONFIGMAPS "/a", "{\"orphanDependents\":false}");
    assert_int_equal(last_response->status, 202); /* the finalizer keeps it */
    request_patch(*state, "merge-patch", CONFIGMAPS "/a", "{\"metadata\":{\"finalizers\":null}}");
    request(*state, "POST", CONFIGMAPS, "{\"metadata\":{\"name\":\"b\"}}");
    doc = request(*state, "DELETE", CONFIGMAPS "/b?orphanDependents=true", NULL);
    assert_true(mp_is(mp_at(mp_path(doc, "metadata.finalizers"), 0), "orphan"));
    /* An empty body overrides the query as well, also its dryRun. */
    request(*state, "POST", CONFIGMAPS, "{\"metadata\":{\"name\":\"c\"}}");
    request(*state, "DELETE", CONFIGMAPS "/c?dryRun=All&propagationPolicy=Orphan", "{}");
    assert_int_equal(last_response->status, 200);
    request(*state, "GET", CONFIGMAPS "/c", NULL);
    assert_int_equal(last_response->status, 404);
}

static void an_empty_policy_and_an_invalid_version_are_refused(void **state)
{
    request(*state, "POST", CONFIGMAPS, "{\"metadata\":{\"name\":\"a\"}}");
    request(*state, "DELETE", CONFIGMAPS "/a", "{\"propagationPolicy\":\"\"}");
    assert_int_equal(last_response->status, 422);
    request(*state, "DELETE", CONFIGMAPS "/a", "{\"preconditions\":{\"resourceVersion\":\"x\"}}");
    assert_int_equal(last_response->status, 409);
    request(*state, "GET", CONFIGMAPS "/a", NULL);
    assert_int_equal(last_response->status, 200);
}

static void a_patch_cannot_remove_the_name(void **state)
{
    request(*state, "POST", CONFIGMAPS, "{\"metadata\":{\"name\":\"a\"}}");
    struct mp doc = request_patch(*state, "json-patch", CONFIGMAPS "/a",
                                  "[{\"op\":\"remove\",\"path\":\"/metadata/name\"}]");
    assert_refused(doc, 400, "BadRequest",
                   "the name of the object (a based on URL) was undeterminable: name must be "
                   "provided");
    request(*state, "DELETE", CONFIGMAPS "/a", NULL);
}

static void removing_the_last_finalizer_returns_the_object_without_it(void **state)
{
    for (int patched = 0; patched < 2; patched++) {
        request(*state, "POST", CONFIGMAPS,
                "{\"metadata\":{\"name\":\"a\",\"finalizers\":[\"b/c\"]}}");
        struct mp doc = request(*state, "DELETE", CONFIGMAPS "/a", NULL);
        assert_int_equal(mp_path(doc, "metadata.finalizers").count, 1);
        if (patched)
            doc = request_patch(*state, "merge-patch", CONFIGMAPS "/a",
                                "{\"metadata\":{\"finalizers\":null}}");
        else
            doc = request(*state, "PUT", CONFIGMAPS "/a", "{\"metadata\":{\"name\":\"a\"}}");
        assert_int_equal(last_response->status, 200);
        assert_text(doc, "kind", "ConfigMap");
        assert_text(doc, "metadata.name", "a");
        assert_int_equal(mp_path(doc, "metadata.deletionTimestamp").type, MP_STR);
        assert_int_equal(mp_path(doc, "metadata.finalizers").type, MP_END);
        request(*state, "GET", CONFIGMAPS "/a", NULL);
        assert_int_equal(last_response->status, 404);
    }
}

static void a_deletion_of_another_uid_conflicts(void **state)
{
    request(*state, "POST", CONFIGMAPS, "{\"metadata\":{\"name\":\"a\"}}");
    request(*state, "DELETE", CONFIGMAPS "/a", "{\"preconditions\":{\"uid\":\"not-it\"}}");
    assert_int_equal(last_response->status, 409);
    assert_refused(request(*state, "DELETE", CONFIGMAPS "/a", "{\"kind\":\"ConfigMap\"}"), 400,
                   "BadRequest", "the body of a deletion must be DeleteOptions, not ConfigMap");
    request(*state, "GET", CONFIGMAPS "/a", NULL);
    assert_int_equal(last_response->status, 200);
}

/* A linearizable read brings this master a namespace that it did not know, and an object in it. */
static void ask_leader_first(struct gate *g, struct gate_query *a)
{
    struct local_cluster *c = container_of(g, struct local_cluster, gate);
    if (a->freshness == FRESH_LINEARIZABLE && !istr_find(str_of("late"))) {
        local_create(c, kind_namespace, NULL, "late", doc_empty(), NULL);
        local_create(c, kind_configmap, "late", "a", doc_empty(), NULL);
    }
    local_gate_query(g, a);
}

static void an_unknown_namespace_is_looked_up_again_at_the_leader(void **state)
{
    struct local_cluster *c = *state;
    c->gate.query = ask_leader_first;
    request(c, "DELETE", "/api/v1/namespaces/late/configmaps/a", NULL);
    assert_int_equal(last_response->status, 200);
    request(c, "DELETE", "/api/v1/namespaces/late/configmaps/a", NULL);
    assert_int_equal(last_response->status, 404);
    request(c, "DELETE", "/api/v1/namespaces/never/configmaps/a", NULL);
    assert_int_equal(last_response->status, 404);
    assert_null(istr_find(str_of("never"))); /* names in requests take no permanent memory */
    c->leaderless = true;
    request(c, "DELETE", "/api/v1/namespaces/never/configmaps/a", NULL);
    assert_int_equal(last_response->status, 504);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, local_setup, local_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(an_update_of_an_old_version_conflicts),
        TEST(an_update_creates_missing_objects_of_some_kinds),
        TEST(a_collection_is_deleted_up_to_a_limit),
        TEST(an_update_that_changes_nothing_keeps_its_version),
        TEST(patches_of_three_kinds),
        TEST(the_status_is_written_through_its_subresource),
        TEST(a_status_of_null_removes_it),
        TEST(a_scale_is_read_and_written),
        TEST(a_strategic_patch_of_a_scale_may_name_another_kind),
        TEST(ephemeral_containers_are_added_through_their_path),
        TEST(pods_of_earlier_agents_are_not_resized),
        TEST(a_resize_must_suit_the_node_of_a_kubelet),
        TEST(a_quota_counts_a_pod_until_it_has_shrunk),
        TEST(an_infeasible_resize_does_not_hide_the_next_one_from_a_quota),
        TEST(a_late_default_is_not_a_resize),
        TEST(a_quota_counts_a_token_secret_whose_owners_are_cleared),
        TEST(a_pod_that_no_node_can_run_names_all_causes),
        TEST(a_pod_is_bound_once),
        TEST(deletion_is_immediate_or_graceful),
        TEST(delete_options_in_the_body_override_the_query),
        TEST(an_empty_policy_and_an_invalid_version_are_refused),
        TEST(a_patch_cannot_remove_the_name),
        TEST(removing_the_last_finalizer_returns_the_object_without_it),
        TEST(a_deletion_of_another_uid_conflicts),
        TEST(an_unknown_namespace_is_looked_up_again_at_the_leader),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
