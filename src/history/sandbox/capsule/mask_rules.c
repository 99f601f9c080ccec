#include "history/sandbox/capsule/mask_rules.h"

#include "history/sandbox/capsule/mask_text.h"
#include "history/sandbox/capsule/vocabulary.h"

/* The string fields of built-in kinds that hold names, references and enum values. */
static const char name_endings[] =
    "Name Names Namespace Policy Type Types Mode Modes Key Keys IP IPs CIDR CIDRs ID UUID Version "
    "Versions Revision Path Indexes Ranges Capabilities Conditions Class Attribute Statuses "
    "Features";
static const char name_fields[] =
    "action add address addresses appProtocol architecture attacher audience audiences cidr cidrs "
    "component container containers controller device driver drop effect except fieldRef "
    "finalizers format group groups handler health host hostname hostnameOverride hostnames hosts "
    "id image ip ipFamilies ips key level localhostProfile managedBy medium name names nameservers "
    "namespace namespaces nonResourceURLs operatingSystem operation operations operator path phase "
    "pool protocol provisioner reason reference recursiveReadOnly reportingComponent "
    "reportingController reportingInstance request requests resize resource resources role scheme "
    "scope scopes searches selector server serviceAccount sessionAffinity status stopSignal "
    "strategy subPathExpr subdomain subresource timeZone trafficDistribution type uid "
    "validationActions values verbs version volumesInUse whenDeleted whenScaled whenUnsatisfiable "
    "workingDir zone mountPropagation procMount topology deprecatedTopology counterSet";
static const char label_fields[] = "labels matchLabels selector nodeSelector";
/* The prefixes of the annotations that the control plane or a deployment tool writes, and that hold no free text. */
static const char kept_annotations[] =
    "deployment.kubernetes.io/ deprecated.daemonset.template.generation batch.kubernetes.io/ "
    "controller.kubernetes.io/ endpoints.kubernetes.io/ pv.kubernetes.io/ volume.kubernetes.io/ "
    "volume.beta.kubernetes.io/ volumes.kubernetes.io/ csi.volume.kubernetes.io/ "
    "storageclass.kubernetes.io/ storageclass.beta.kubernetes.io/ ingressclass.kubernetes.io/ "
    "kubernetes.io/ingress.class kubernetes.io/config.source "
    "kubernetes.io/enforce-mountable-secrets resource.kubernetes.io/pod-claim-name "
    "service.kubernetes.io/ service.alpha.kubernetes.io/ autoscaling.alpha.kubernetes.io/ "
    "container.apparmor.security.beta.kubernetes.io/ scheduler.alpha.kubernetes.io/ "
    "rbac.authorization.kubernetes.io/ kubectl.kubernetes.io/restartedAt "
    "kubectl.kubernetes.io/default-container logship.io/resource logship.io/local-path "
    "logship.io/node sim.logship/ node.logship/ meta.helm.sh/ argocd.argoproj.io/tracking-id";

bool mask_key_is_standard(struct str key)
{
    struct str domain;
    return str_split(&key, '/', &domain) && key.p &&
           (word_list_has("kubernetes.io k8s.io logship.io", domain) ||
            word_list_ends(".kubernetes.io .k8s.io .logship", domain));
}

static enum mask_rule rule_of_annotation(struct str key)
{
    if (str_is(key, "kubectl.kubernetes.io/last-applied-configuration")) return MASK_MANIFEST;
    if (word_list_has("past.logship/erased kubernetes.io/limit-ranger", key)) return MASK_MESSAGE;
    return word_list_starts(kept_annotations, key) ? MASK_NAME : MASK_VALUE;
}

static enum mask_rule rule_in_caller(struct str key)
{
    if (str_is(key, "user")) return MASK_USER;
    if (word_list_has("groups actingGroups", key)) return MASK_GROUP;
    if (str_is(key, "address")) return MASK_CLIENT_ADDRESS;
    if (str_is(key, "agent")) return MASK_PROGRAM;
    return word_list_has("verb subresource changedBy attribution observed", key) ? MASK_TEXT
                                                                                 : MASK_CREDENTIAL;
}

static enum mask_rule rule_of_string(struct mask_place at, struct mp map, struct str key)
{
    struct str type = str_of(at.type->name);
    if (word_list_has("apiVersion apiVersions kind apiGroup apiGroups", key)) return MASK_NOTHING;
    if (word_list_has("podIP podIPs clusterIP clusterIPs podCIDR podCIDRs", key) ||
        str_ends(type, ".PodIP"))
        return MASK_OWN_ADDRESS;
    if (str_is(key, "manager")) return MASK_PROGRAM;
    if (str_is(key, "name") && mp_is(mp_get(map, "kind"), "User")) return MASK_USER;
    if (str_is(key, "name") && mp_is(mp_get(map, "kind"), "Group")) return MASK_GROUP;
    /* Selectors and tolerations must be masked like the labels and taints that they match. */
    if (str_is(key, "values") || (str_is(key, "value") && word_list_ends("Toleration Taint", type)))
        return mask_names_person(mp_str(mp_get(map, "key"))) ? MASK_PERSON : MASK_NAME;
    if (str_is(key, "value") && word_list_ends(".Sysctl .PodDNSConfigOption", type))
        return MASK_NAME;
    if (str_is(key, "source") && str_ends(type, ".DeviceAllocationConfiguration")) return MASK_NAME;
    if (str_is(key, "path") && str_ends(type, ".HTTPGetAction")) return MASK_URL_PATH;
    if (word_list_has("message note error warning holderIdentity", key)) return MASK_MESSAGE;
    if (word_list_ends("expression Expression", key)) return MASK_EXPRESSION;
    if (str_is(key, "string") && str_ends(type, ".DeviceAttribute")) return MASK_LITERAL;
    if (word_list_has("schedule osImage", key)) return MASK_TEXT;
    return word_list_has(name_fields, key) || word_list_ends(name_endings, key) ? MASK_NAME
                                                                                : MASK_VALUE;
}

static void place_field(struct mask_place *to, struct mask_place at, struct mp map,
                        const struct field *f)
{
    struct str key = str_of(f->name);
    to->type = f->type;
    if (f->shape == SHAPE_MAP)
        to->keys = word_list_has(label_fields, key) ? KEYS_LABELS
                   : str_is(key, "annotations")     ? KEYS_ANNOTATIONS
                                                    : KEYS_CHOSEN;
    switch (f->scalar) {
    case SCALAR_STRING:
        to->rule = rule_of_string(at, map, key);
        break;
    case SCALAR_BYTES:
        to->rule = MASK_BINARY;
        break;
    case SCALAR_TIME:
    case SCALAR_MICROTIME:
    case SCALAR_QUANTITY:
    case SCALAR_INT_OR_STRING:
        to->rule = MASK_NAME;
        break;
    case SCALAR_NONE:
    case SCALAR_ANY:
        break;
    default:
        to->rule = MASK_NUMBER;
    }
    /* A ControllerRevision holds a patch that restores the pod template of a StatefulSet or DaemonSet. */
    if (str_is(key, "data") && str_ends(str_of(at.type->name), ".ControllerRevision"))
        to->type = kind_statefulset->versions[0].type;
    if (str_is(key, "fieldsV1")) {
        to->type = at.object;
        to->in_field_set = true;
    }
}

/* Places a field that no built-in type describes. Custom resources embed built-in types under their usual names, and
 * the fields that such a type lacks come here again. */
static void place_unknown(struct mask_place *to, struct mp map, struct str key, struct mp value)
{
    static const struct {
        const char *keys, *type;
        enum mp_type shape;
        bool only_in_status;
    } embedded[] = {
        {.keys = "metadata", .type = "apis.meta.v1.ObjectMeta", .shape = MP_MAP},
        {.keys = "containers initContainers", .type = "core.v1.Container", .shape = MP_ARRAY},
        {.keys = "env", .type = "core.v1.EnvVar", .shape = MP_ARRAY},
        {.keys = "envFrom", .type = "core.v1.EnvFromSource", .shape = MP_ARRAY},
        {.keys = "volumes", .type = "core.v1.Volume", .shape = MP_ARRAY},
        {.keys = "conditions",
         .type = "apis.meta.v1.Condition",
         .shape = MP_ARRAY,
         .only_in_status = true},
    };
    for (size_t i = 0; i < sizeof embedded / sizeof *embedded; i++)
        if (word_list_has(embedded[i].keys, key) &&
            (to->in_status || !embedded[i].only_in_status) &&
            (to->in_field_set || value.type == embedded[i].shape))
            to->type = type_by_name(embedded[i].type);
    if (word_list_has("matchLabels nodeSelector", key)) to->keys = KEYS_LABELS;
    if (word_list_has("apiVersion kind apiGroup $patch", key) ||
        (str_is(key, "group") && mp_get(map, "kind").type == MP_STR))
        to->rule = MASK_NOTHING;
    else if (str_is(key, "image"))
        to->rule = MASK_NAME;
    else if (to->in_status && word_list_has("message error reason phase state status health", key))
        to->rule = MASK_MESSAGE;
    else if (word_list_ends("name Name Ref namespace Namespace", key) && !mask_names_person(key))
        to->rule = MASK_REFERENCE;
    else if (word_list_ends("port Port replicas Replicas Generation Seconds", key))
        to->rule = MASK_NUMBER;
    else if (word_list_has("args command", key))
        to->rule = MASK_VALUE;
}

/* The spec of a CRD defines a kind and stays, except for the values and the free text in its schemas. */
static void place_in_definition(struct mask_place *to, struct mask_place at, struct str key)
{
    bool keyword = !str_is(at.key, "properties");
    if (keyword && word_list_has("default example description url caBundle", key)) {
        to->rule = str_is(key, "caBundle") ? MASK_BINARY : MASK_UNKNOWN;
        return;
    }
    to->keys = KEYS_SCHEMA;
    to->rule = MASK_NOTHING;
    if (!keyword) to->key = STR("property");
}

struct mask_place mask_place_below(struct mask_place at, struct mp map, struct str key,
                                   struct mp value)
{
    struct mask_place to = at;
    to.key = key;
    to.keys = at.keys == KEYS_CALLER ? KEYS_CALLER : KEYS_FIELDS;
    if (at.keys == KEYS_CHOSEN) return to;
    to.type = NULL;
    to.rule = MASK_UNKNOWN;
    if (at.keys == KEYS_CALLER) to.rule = rule_in_caller(key);
    if (at.keys == KEYS_LABELS) to.rule = mask_names_person(key) ? MASK_PERSON : MASK_NAME;
    if (at.keys == KEYS_ANNOTATIONS) to.rule = rule_of_annotation(key);
    if (at.keys == KEYS_SCHEMA) place_in_definition(&to, at, key);
    if (at.keys != KEYS_FIELDS) return to;

    const struct field *f = at.type ? type_field(at.type, key) : NULL;
    to.in_status |= str_is(key, "status");
    if (str_is(key, "metadata")) to.object = at.type;
    if (at.type == kind_crd->versions[0].type && word_list_has("spec status", key))
        place_in_definition(&to, at, key);
    else if (f)
        place_field(&to, at, map, f);
    else
        place_unknown(&to, map, key, value);
    /* Environment variables and HTTP headers are {name, value} pairs, so their `name` serves as the key of their
     * value. */
    if (str_is(key, "value") && mp_str(mp_get(map, "name")).n) to.key = mp_str(mp_get(map, "name"));
    return to;
}
