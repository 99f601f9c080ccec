#include "kube/validation/advisory.h"

#include "base/mem.h"
#include "kube/validation/advisory_internal.h"
#include "proto/scalar/address.h"
#include "proto/scalar/names.h"
#include "proto/scalar/quantity.h"

#include <stdarg.h>
#include <string.h>

/* --- the search --- */

/* A response has room for fewer warnings than this. */
enum { ADVISORIES_MAX = 64 };

void advisory_add(struct advisor *a, const char *sub, const char *format, ...)
{
    buf_auto struct buf field = BUF_INIT, text = BUF_INIT;
    if (a->out->count >= ADVISORIES_MAX) return;
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    if (sub) buf_printf(&field, "%.*s%s", STR_ARGS(buf_str(&a->path)), sub);
    causes_add(a->out, "Advisory", field.len ? field.data : "", "%s", text.data);
}

static void advisory_descend(struct advisor *a, const struct advisory *row, const char *path,
                             struct mp value)
{
    const size_t before = a->path.len;
    if (value.type == MP_END || value.type == MP_NIL) return;
    if (!*path) {
        a->text = row->text;
        if (row->check)
            row->check(a, value);
        else
            advisory_add(a, "", "%s", row->text);
    } else if (path[0] == '[' && path[1] == ']') {
        unsigned i = 0;
        for (struct mp_iter it = mp_items(value); mp_iter_next(&it); a->path.len = before) {
            buf_putc(&a->path, '[');
            buf_put_uint(&a->path, i++);
            buf_putc(&a->path, ']');
            advisory_descend(a, row, path + 2, it.value);
        }
    } else if (path[0] == '[') {
        buf_puts(&a->path, path);
        advisory_descend(a, row, "", mp_get_str(value, (struct str){path + 1, strlen(path) - 2}));
    } else {
        path += *path == '.';
        const struct str name = {path, strcspn(path, ".[")};
        if (before) buf_putc(&a->path, '.');
        buf_append(&a->path, name.p, name.n);
        advisory_descend(a, row, path + name.n, mp_get_str(value, name));
    }
    a->path.len = before;
}

void advisory_apply(struct advisor *a, const struct advisory *row, struct mp value)
{
    advisory_descend(a, row, row->path, value);
}

/* --- values --- */

void advise_on_address(struct advisor *a, struct mp value)
{
    char text[IP_TEXT];
    struct ip ip;
    if (ip_parse(mp_str(value), &ip) && !mp_is(value, ip_text(ip, text)))
        advisory_add(a, "", "IPv6 address \"%.*s\" should be in RFC 5952 canonical format (\"%s\")",
                     STR_ARGS(value.s), text);
}

static void advise_on_range(struct advisor *a, struct mp value)
{
    char text[IP_RANGE_TEXT], single[IP_TEXT];
    struct str rest = mp_str(value), address = {0};
    struct ip_range range;
    struct ip ip;
    if (!ip_range_parse(rest, &range) || mp_is(value, ip_range_text(range, text))) return;
    if (!str_split(&rest, '/', &address) || !ip_parse(address, &ip)) return;
    if (!ip_equal(ip, range.first))
        advisory_add(a, "",
                     "CIDR value \"%.*s\" is ambiguous in this context (should be \"%s\" or "
                     "\"%s/%d\"?)",
                     STR_ARGS(value.s), text, ip_text(ip, single), ip.size * 8);
    else if (ip.size == sizeof ip.bytes)
        advisory_add(a, "",
                     "IPv6 CIDR value \"%.*s\" should be in RFC 5952 canonical format (\"%s\")",
                     STR_ARGS(value.s), text);
}

void advise_on_bytes(struct advisor *a, struct mp value)
{
    int64_t milli = 0;
    if (quantity_milli(mp_str(value), &milli) && milli % 1000 && milli != INT64_MAX)
        advisory_add(a, "", "fractional byte value \"%.*s\" is invalid, must be an integer",
                     STR_ARGS(value.s));
}

void advise_on_claim(struct advisor *a, struct mp spec)
{
    advisory_apply(a, &(struct advisory){"resources.requests[storage]", advise_on_bytes, NULL},
                   spec);
    advisory_apply(a, &(struct advisory){"resources.limits[storage]", advise_on_bytes, NULL}, spec);
}

/* --- labels of nodes --- */

/* Returns the advice for a deprecated label, or NULL. */
static const char *advice_for_label(struct str key)
{
    static const struct {
        const char *key, *advice;
    } labels[] = {
        {.key = "app.kubernetes.io/created-by", .advice = "deprecated since v1.9"},
        {.key = "beta.kubernetes.io/arch",
         .advice = "deprecated since v1.14; use \"kubernetes.io/arch\" instead"},
        {.key = "beta.kubernetes.io/instance-type",
         .advice = "deprecated since v1.17; use \"node.kubernetes.io/instance-type\" instead"},
        {.key = "beta.kubernetes.io/os",
         .advice = "deprecated since v1.14; use \"kubernetes.io/os\" instead"},
        {.key = "failure-domain.beta.kubernetes.io/region",
         .advice = "deprecated since v1.17; use \"topology.kubernetes.io/region\" instead"},
        {.key = "failure-domain.beta.kubernetes.io/zone",
         .advice = "deprecated since v1.17; use \"topology.kubernetes.io/zone\" instead"},
        {.key = "node-role.kubernetes.io/master",
         .advice = "use \"node-role.kubernetes.io/control-plane\" instead"},
        {.key = "scheduler.alpha.kubernetes.io/preferAvoidPods",
         .advice = "deprecated since v1.22; use Taints and Tolerations instead"},
    };
    for (size_t i = 0; i < COUNT_OF(labels); i++)
        if (str_is(key, labels[i].key)) return labels[i].advice;
    return NULL;
}

void advise_on_node_key(struct advisor *a, struct mp key)
{
    const char *advice = advice_for_label(mp_str(key));
    if (advice) advisory_add(a, "", "%.*s is %s", STR_ARGS(key.s), advice);
}

void advise_on_node_labels(struct advisor *a, struct mp labels)
{
    mp_each(it, labels) {
        const char *advice = advice_for_label(it.key);
        mem_auto char *sub = advice ? mem_printf("[%.*s]", STR_ARGS(it.key)) : NULL;
        if (advice) advisory_add(a, sub, "%s", advice);
    }
}

void advise_on_node_term(struct advisor *a, struct mp term)
{
    advisory_apply(a, &(struct advisory){"matchExpressions[].key", advise_on_node_key, NULL}, term);
}

/* --- single kinds --- */

/* The row's text stands alone. */
static void advise_plainly(struct advisor *a, struct mp value)
{
    (void)value;
    advisory_add(a, NULL, "%s", a->text);
}

/* The row's text says what the name is used for. */
static void advise_on_name(struct advisor *a, struct mp name)
{
    const char *why = name_check_dns_label(mp_str(name));
    if (why)
        advisory_add(a, "",
                     "this is used in %s, which can result in surprising behavior; a DNS label is "
                     "recommended: [%s]",
                     a->text, why);
}

static void advise_on_service(struct advisor *a, struct mp spec)
{
    bool is_headless = mp_is(mp_get(spec, "clusterIP"), "None");
    bool is_alias = mp_is(mp_get(spec, "type"), "ExternalName");
    if (is_headless && mp_str(mp_get(spec, "loadBalancerIP")).n)
        advisory_add(a, NULL, "spec.loadBalancerIP is ignored for headless services");
    if (mp_get(spec, "externalIPs").count)
        advisory_add(a, NULL, "spec.externalIPs is %s",
                     is_headless ? "ignored for headless services"
                     : is_alias  ? "ignored when spec.type is \"ExternalName\""
                                 : "deprecated and may no longer be implemented in some clusters");
    if (is_headless && mp_is(mp_get(spec, "sessionAffinity"), "ClientIP"))
        advisory_add(a, NULL, "spec.SessionAffinity is ignored for headless services");
    if (!is_alias && mp_str(mp_get(spec, "externalName")).n)
        advisory_add(a, NULL,
                     "spec.externalName is ignored when spec.type is not \"ExternalName\"");
    if (mp_is(mp_get(spec, "trafficDistribution"), "PreferClose"))
        advisory_add(a, ".trafficDistribution",
                     "\"PreferClose\" is deprecated; use \"PreferSameZone\"");
}

static void advise_on_quota(struct advisor *a, struct mp hard)
{
    static const char *const resources[] = {"cpu", "memory", "storage", "ephemeral-storage"};
    enum { WITH_SHORT_NAME = 2 };
    for (size_t i = 0; i < COUNT_OF(resources); i++) {
        mem_auto char *long_name = mem_printf("requests.%s", resources[i]);
        mem_auto char *limit_name = mem_printf("limits.%s", resources[i]);
        bool is_short = i < WITH_SHORT_NAME && mp_get(hard, long_name).type == MP_END;
        const char *name = is_short ? resources[i] : long_name;
        struct str request = mp_str(mp_get(hard, name)), limit = mp_str(mp_get(hard, limit_name));
        int64_t requested = 0, limited = 0;
        if (quantity_milli(request, &requested) && quantity_milli(limit, &limited) &&
            requested > limited)
            advisory_add(a, NULL, "ResourceQuota %s (%.*s) should be less than %s (%.*s)", name,
                         STR_ARGS(request), limit_name, STR_ARGS(limit));
    }
}

static void advise_on_reclaiming(struct advisor *a, struct mp policy)
{
    if (mp_is(policy, "Recycle"))
        advisory_add(a, "",
                     "The Recycle reclaim policy is deprecated. Instead, the recommended approach "
                     "is to use dynamic provisioning.");
}

static void advise_on_history(struct advisor *a, struct mp limit)
{
    if (mp_i64(limit, 0) < 0)
        advisory_add(a, "",
                     "a negative value retains all historical revisions; a value >= 0 is "
                     "recommended");
}

static void advise_on_schedule(struct advisor *a, struct mp schedule)
{
    if (str_starts(mp_str(schedule), "TZ=") || str_starts(mp_str(schedule), "CRON_TZ="))
        advisory_add(a, NULL, "cannot use TZ or CRON_TZ in spec.schedule, use timeZone instead");
}

static void advise_on_ingress_class(struct advisor *a, struct mp annotation)
{
    (void)annotation;
    if (mp_path(a->root, "spec.ingressClassName").type == MP_END)
        advisory_add(a, NULL,
                     "annotation \"kubernetes.io/ingress.class\" is deprecated, please use "
                     "'spec.ingressClassName' instead");
}

static void advise_on_address_type(struct advisor *a, struct mp type)
{
    if (mp_is(type, "FQDN"))
        advisory_add(a, NULL, "spec.addressType: FQDN endpoints are deprecated");
}

static void advise_on_driver_name(struct advisor *a, struct mp value)
{
    const struct str name = mp_str(value);
    size_t i = 0;
    while (i < name.n && (name.p[i] < 'A' || name.p[i] > 'Z')) i++;
    if (i < name.n)
        advisory_add(a, "",
                     "driver names should be lowercase; \"%.*s\" contains uppercase characters",
                     STR_ARGS(name));
}

static void advise_on_driver_tokens(struct advisor *a, struct mp spec)
{
    if (mp_get(spec, "tokenRequests").count &&
        mp_get(spec, "serviceAccountTokenInSecrets").type == MP_END)
        advisory_add(a, NULL,
                     "spec.serviceAccountTokenInSecrets is unset; if supported by this CSI driver, "
                     "set to true to prevent possible logging of tokens in volume attributes");
}

/* --- the table --- */

enum occasion { ON_WRITE, ON_CREATE, ON_NEW_SPEC, ON_STATUS };

#define ROW(key, when, ...)                                                                        \
    {                                                                                              \
        .kind = (key), .occasion = (when), .advisory = { __VA_ARGS__ }                             \
    }
#define TEMPLATE(key, at) ROW(key, ON_NEW_SPEC, .path = (at), .check = advise_on_pod)
#define NAMES_PODS(key)                                                                            \
    ROW(key, ON_CREATE, .path = "metadata.name", .check = advise_on_name,                          \
        .text = "Pod names and hostnames")
#define CHECKED(key, at, by) ROW(key, ON_WRITE, .path = (at), .check = (by))
#define OLD_CLASS(key)                                                                             \
    ROW(key, ON_WRITE, .path = "metadata.annotations[volume.beta.kubernetes.io/storage-class]",    \
        .text = "deprecated since v1.8; use \"storageClassName\" attribute instead")

static const struct {
    const char *kind; /* The name of the kind, such as "Pod". */
    enum occasion occasion;
    struct advisory advisory;
} advisories[] = {
    ROW("Pod", ON_CREATE, .path = "metadata.name", .check = advise_on_name,
        .text = "the Pod's hostname"),
    ROW("Pod", ON_CREATE, .path = "", .check = advise_on_pod),
    ROW("Pod", ON_STATUS, .path = "status.podIPs[].ip", .check = advise_on_address),
    ROW("Pod", ON_STATUS, .path = "status.hostIPs[].ip", .check = advise_on_address),
    NAMES_PODS("CronJob"),
    NAMES_PODS("Deployment"),
    NAMES_PODS("Job"),
    NAMES_PODS("ReplicaSet"),
    NAMES_PODS("ReplicationController"),
    TEMPLATE("CronJob", "spec.jobTemplate.spec.template"),
    TEMPLATE("DaemonSet", "spec.template"),
    TEMPLATE("Deployment", "spec.template"),
    TEMPLATE("Job", "spec.template"),
    TEMPLATE("PodTemplate", "template"),
    TEMPLATE("ReplicaSet", "spec.template"),
    TEMPLATE("ReplicationController", "spec.template"),
    TEMPLATE("StatefulSet", "spec.template"),
    CHECKED("CronJob", "spec.schedule", advise_on_schedule),
    CHECKED("StatefulSet", "spec.volumeClaimTemplates[].spec", advise_on_claim),
    CHECKED("StatefulSet", "spec.revisionHistoryLimit", advise_on_history),

    ROW("Service", ON_WRITE,
        .path = "metadata.annotations[service.kubernetes.io/topology-aware-hints]",
        .check = advise_plainly,
        .text = "annotation service.kubernetes.io/topology-aware-hints is deprecated, please use "
                "service.kubernetes.io/topology-mode instead"),
    CHECKED("Service", "spec.clusterIPs[]", advise_on_address),
    CHECKED("Service", "spec.externalIPs[]", advise_on_address),
    CHECKED("Service", "spec.loadBalancerIP", advise_on_address),
    CHECKED("Service", "spec.loadBalancerSourceRanges[]", advise_on_range),
    CHECKED("Service", "spec", advise_on_service),
    ROW("Service", ON_STATUS, .path = "status.loadBalancer.ingress[].ip",
        .check = advise_on_address),
    CHECKED("Endpoints", "subsets[].addresses[].ip", advise_on_address),
    CHECKED("Endpoints", "subsets[].notReadyAddresses[].ip", advise_on_address),
    ROW("EndpointSlice", ON_CREATE, .path = "addressType", .check = advise_on_address_type),
    CHECKED("EndpointSlice", "endpoints[].addresses[]", advise_on_address),
    ROW("Ingress", ON_CREATE, .path = "metadata.annotations[kubernetes.io/ingress.class]",
        .check = advise_on_ingress_class),
    ROW("Ingress", ON_STATUS, .path = "status.loadBalancer.ingress[].ip",
        .check = advise_on_address),
    CHECKED("NetworkPolicy", "spec.ingress[].from[].ipBlock.cidr", advise_on_range),
    CHECKED("NetworkPolicy", "spec.ingress[].from[].ipBlock.except[]", advise_on_range),
    CHECKED("NetworkPolicy", "spec.egress[].to[].ipBlock.cidr", advise_on_range),
    CHECKED("NetworkPolicy", "spec.egress[].to[].ipBlock.except[]", advise_on_range),

    OLD_CLASS("PersistentVolumeClaim"),
    CHECKED("PersistentVolumeClaim", "spec", advise_on_claim),
    OLD_CLASS("PersistentVolume"),
    ROW("PersistentVolume", ON_WRITE,
        .path = "metadata.annotations[volume.beta.kubernetes.io/mount-options]",
        .text = "deprecated since v1.31; use \"mountOptions\" attribute instead"),
    CHECKED("PersistentVolume", "spec.persistentVolumeReclaimPolicy", advise_on_reclaiming),
    CHECKED("PersistentVolume", "spec.nodeAffinity.required.nodeSelectorTerms[]",
            advise_on_node_term),
    CHECKED("PersistentVolume", "spec", advise_on_volume_type),
    CHECKED("StorageClass", "allowedTopologies[].matchLabelExpressions[].key", advise_on_node_key),
    CHECKED("CSIStorageCapacity", "nodeTopology", advise_on_node_term),
    CHECKED("CSIStorageCapacity", "nodeTopology.matchLabels", advise_on_node_labels),
    ROW("CSIDriver", ON_NEW_SPEC, .path = "spec", .check = advise_on_driver_tokens),

    ROW("Node", ON_WRITE, .path = "spec.externalID",
        .text = "this field is deprecated, and is unused by Kubernetes"),
    CHECKED("Node", "spec.podCIDRs[]", advise_on_range),
    CHECKED("RuntimeClass", "scheduling.nodeSelector", advise_on_node_labels),
    ROW("ResourceQuota", ON_CREATE, .path = "spec.hard", .check = advise_on_quota),
    CHECKED("ResourceSlice", "spec.driver", advise_on_driver_name),
};

static bool occasion_has_come(enum occasion occasion, struct mp doc, struct mp old, bool is_status)
{
    if (is_status || occasion == ON_STATUS) return is_status && occasion == ON_STATUS;
    if (occasion == ON_WRITE || old.type == MP_END) return true;
    /* A PodTemplate has its template in place of a spec. */
    const char *part = mp_get(doc, "template").type == MP_END ? "spec" : "template";
    return occasion == ON_NEW_SPEC && !mp_same(mp_get(doc, part), mp_get(old, part));
}

void advisory_find(const struct kind *kind, struct mp doc, struct mp old, bool is_status,
                   struct causes *out)
{
    struct advisor a = {.root = doc, .out = out};
    for (size_t i = 0; !kind->custom && i < COUNT_OF(advisories); i++)
        if (strcmp(advisories[i].kind, kind->kind) == 0 &&
            occasion_has_come(advisories[i].occasion, doc, old, is_status))
            advisory_apply(&a, &advisories[i].advisory, doc);
    buf_free(&a.path);
}
