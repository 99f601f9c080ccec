#include "kube/multicluster/export.h"

#include "proto/record/record.h"
#include "proto/scalar/address.h"
#include "proto/scalar/names.h"

enum {
    METADATA_KEYS_MAX = 64,
    SLICE_ENDPOINTS_MAX = 1000,
    AFFINITY_DEFAULT_S = 3 * 60 * 60,
    AFFINITY_MAX_S = 24 * 60 * 60,
};

static const char *const protocols[] = {"TCP", "UDP", "SCTP", NULL};
static const char *const families[] = {"IPv4", "IPv6", NULL};
static const char *const import_types[] = {"ClusterSetIP", "Headless", NULL};
static const char *const traffic_policies[] = {"Cluster", "Local", NULL};
static const char *const distributions[] = {"PreferClose", "PreferSameZone", "PreferSameNode",
                                            NULL};

/* Returns the item of `choices` that equals the value, or NULL. */
static const char *choice_of(struct mp value, const char *const *choices)
{
    while (*choices && !mp_is(value, *choices)) choices++;
    return *choices;
}

/* Returns the text if it passes the check, and an empty string otherwise. */
static struct str text_if_valid(struct mp value, const char *(*check)(struct str))
{
    return value.type == MP_STR && !check(value.s) ? value.s : (struct str){0};
}

/* --- ports --- */

/* Returns false if the port is invalid. */
static bool add_checked_port(struct record_list *ports, struct mp port)
{
    struct str name = mp_str(mp_get(port, "name"));
    const char *protocol = choice_of(mp_get(port, "protocol"), protocols);
    int64_t number = mp_i64(mp_get(port, "port"), 0);
    if (!protocol || number < 1 || number > UINT16_MAX || (name.n && name_check_dns_label(name)))
        return false;
    struct str application = text_if_valid(mp_get(port, "appProtocol"), name_check_qualified);
    record_list_add(ports,
                    RECORD(OMIT_EMPTY(FIELD_TEXT("name", name)), FIELD_TEXT("protocol", protocol),
                           OMIT_EMPTY(FIELD_TEXT("appProtocol", application)),
                           FIELD_INT("port", number)));
    return true;
}

static int check_spec_ports(struct mp given, struct record_list *ports, struct error *err)
{
    mp_each(it, given) {
        if (ports->count == CLUSTERSET_PORTS_MAX)
            return error_set(err, E_INVALID, "an exported Service may have at most %d ports",
                             CLUSTERSET_PORTS_MAX);
        if (!add_checked_port(ports, it.value))
            return error_set(err, E_INVALID, "a port has an invalid name, protocol or number");
    }
    return 0;
}

/* --- the spec --- */

static int check_metadata(struct mp given, bool are_labels, struct record_list *pairs,
                          struct error *err)
{
    const char *field = are_labels ? "exportedLabels" : "exportedAnnotations";
    if (given.type != MP_MAP) return 0;
    if (given.count > METADATA_KEYS_MAX)
        return error_set(err, E_INVALID, "%s may have at most %d keys", field, METADATA_KEYS_MAX);
    mp_each(it, given) {
        bool is_repeated = mp_get_str(given, it.key).raw.p != it.value.raw.p;
        if (is_repeated || name_check_qualified(it.key))
            return error_set(err, E_INVALID, "%s has a key that is not a valid label key", field);
        if (it.value.type != MP_STR || (are_labels && name_check_label_value(it.value.s)))
            return error_set(err, E_INVALID, "%s has an invalid value for %.*s", field,
                             STR_ARGS(it.key));
        record_list_add_pair(pairs, it.key, FIELD_TEXT(NULL, it.value));
    }
    return 0;
}

/* Returns the timeout of the session affinity, or 0 if there is no affinity. */
static int64_t affinity_seconds(struct mp spec)
{
    int64_t s = mp_i64(mp_path(spec, "sessionAffinityConfig.clientIP.timeoutSeconds"), 0);
    if (!mp_is(mp_get(spec, "sessionAffinity"), "ClientIP")) return 0;
    return s > 0 && s <= AFFINITY_MAX_S ? s : AFFINITY_DEFAULT_S;
}

/* An unknown trafficDistribution or internalTrafficPolicy is dropped, because the other cluster may be newer. */
int export_spec_copy(struct mp spec, struct buf *out, struct error *err)
{
    record_list_auto struct record_list ports = {0}, labels = {0}, annotations = {0};
    const char *type = choice_of(mp_get(spec, "type"), import_types);
    const char *first = choice_of(mp_at(mp_get(spec, "ipFamilies"), 0), families);
    const char *second = choice_of(mp_at(mp_get(spec, "ipFamilies"), 1), families);
    const char *policy = choice_of(mp_get(spec, "internalTrafficPolicy"), traffic_policies);
    const char *distribution = choice_of(mp_get(spec, "trafficDistribution"), distributions);
    int64_t created_s = mp_i64(mp_get(spec, "created"), 0), affinity_s = affinity_seconds(spec);
    if (!type || !first || first == second || created_s <= 0)
        return error_set(err, E_INVALID, "the type, the IP families or the age is invalid");
    int rc = check_spec_ports(mp_get(spec, "ports"), &ports, err);
    if (!rc) rc = check_metadata(mp_get(spec, "labels"), true, &labels, err);
    if (!rc) rc = check_metadata(mp_get(spec, "annotations"), false, &annotations, err);
    if (rc) return rc;
    if (!ports.count && type == import_types[0])
        return error_set(err, E_INVALID, "only a headless Service may have no ports");
    if (ports.items.len + labels.items.len + annotations.items.len > CLUSTERSET_SPEC_BYTES_MAX)
        return error_set(err, E_INVALID,
                         "the ports and the exported labels and annotations exceed %d KiB",
                         CLUSTERSET_SPEC_BYTES_MAX / 1024);
    struct record_field affinity = FIELD_MAP(
        "sessionAffinityConfig", FIELD_MAP("clientIP", FIELD_INT("timeoutSeconds", affinity_s)));
    record_write(out, RECORD(FIELD_INT("created", created_s), FIELD_TEXT("type", type),
                             FIELD_LIST("ports", &ports),
                             FIELD_ARRAY("ipFamilies", FIELD_TEXT(NULL, first),
                                         FIELD_IF(second, FIELD_TEXT(NULL, second))),
                             FIELD_TEXT("sessionAffinity", affinity_s ? "ClientIP" : "None"),
                             FIELD_IF(affinity_s, affinity),
                             FIELD_TEXT("internalTrafficPolicy", policy ? policy : "Cluster"),
                             OMIT_EMPTY(FIELD_TEXT("trafficDistribution", distribution)),
                             OMIT_EMPTY(FIELD_MAP("labels", FIELD_PAIRS(&labels))),
                             OMIT_EMPTY(FIELD_MAP("annotations", FIELD_PAIRS(&annotations)))));
    return 0;
}

const char *export_spec_make(const struct object *export, const struct object *service,
                             struct buf *out, struct error *err)
{
    if (!service) {
        error_set(err, E_NOTFOUND, "there is no Service with this name in the namespace");
        return "NoService";
    }
    struct mp spec = doc_path(service->body, "spec"), own = doc_path(export->body, "spec");
    if (mp_is(mp_get(spec, "type"), "ExternalName") || clusterset_is_imported(service)) {
        error_set(err, E_INVALID, "an ExternalName or imported Service cannot be exported");
        return "InvalidServiceType";
    }
    buf_auto struct buf given = BUF_INIT;
    bool is_headless = mp_is(mp_get(spec, "clusterIP"), "None");
    /* Services that an early version stored have no ipFamilies. */
    bool has_families = mp_get(spec, "ipFamilies").count > 0;
    record_write(
        &given,
        FIELD_EDIT(NULL, spec, FIELD_INT("created", export->id->created_s),
                   FIELD_TEXT("type", import_types[is_headless]),
                   FIELD_IF(!has_families, FIELD_ARRAY("ipFamilies", FIELD_TEXT(NULL, "IPv4"))),
                   FIELD_VALUE("labels", mp_get(own, "exportedLabels")),
                   FIELD_VALUE("annotations", mp_get(own, "exportedAnnotations"))));
    return export_spec_copy(mp_read_buf(&given), out, err) ? "InvalidExport" : NULL;
}

/* --- slices --- */

static void add_checked_endpoint(struct record_list *endpoints, struct mp endpoint, uint8_t ip_size)
{
    struct ip ip;
    char text[IP_TEXT];
    if (!ip_parse(mp_str(mp_at(mp_get(endpoint, "addresses"), 0)), &ip) || ip.size != ip_size)
        return;
    struct mp conditions = mp_get(endpoint, "conditions");
    bool ready = mp_bool(mp_get(conditions, "ready"), true);
    bool serving = mp_bool(mp_get(conditions, "serving"), ready);
    bool terminating = mp_bool(mp_get(conditions, "terminating"), false);
    struct str hostname = text_if_valid(mp_get(endpoint, "hostname"), name_check_dns_label);
    struct str zone = text_if_valid(mp_get(endpoint, "zone"), name_check_label_value);
    record_list_add(
        endpoints,
        RECORD(FIELD_ARRAY("addresses", FIELD_TEXT(NULL, ip_text(ip, text))),
               FIELD_MAP("conditions", FIELD_BOOL("ready", ready), FIELD_BOOL("serving", serving),
                         FIELD_BOOL("terminating", terminating)),
               OMIT_EMPTY(FIELD_TEXT("hostname", hostname)), OMIT_EMPTY(FIELD_TEXT("zone", zone))));
}

int export_slice_copy(struct mp slice, struct buf *out, struct error *err)
{
    record_list_auto struct record_list ports = {0}, endpoints = {0};
    const char *family = choice_of(mp_get(slice, "addressType"), families);
    struct mp given = mp_get(slice, "endpoints");
    if (!family || (given.type == MP_ARRAY && given.count > SLICE_ENDPOINTS_MAX))
        return error_set(err, E_INVALID,
                         "an EndpointSlice has an unknown address type or more than %d endpoints",
                         SLICE_ENDPOINTS_MAX);
    for (struct mp_iter it = mp_items(mp_get(slice, "ports"));
         ports.count < CLUSTERSET_PORTS_MAX && mp_iter_next(&it);)
        add_checked_port(&ports, it.value);
    for (struct mp_iter it = mp_items(given); given.type == MP_ARRAY && mp_iter_next(&it);)
        add_checked_endpoint(&endpoints, it.value, family == families[0] ? 4 : 16);
    record_write(out, RECORD(FIELD_TEXT("addressType", family), FIELD_LIST("ports", &ports),
                             FIELD_LIST("endpoints", &endpoints)));
    return 0;
}

bool export_includes_slice(const struct object *slice)
{
    return mp_get(object_labels(slice), CLUSTERSET_SOURCE_LABEL).type == MP_END &&
           choice_of(doc_path(slice->body, "addressType"), families);
}
