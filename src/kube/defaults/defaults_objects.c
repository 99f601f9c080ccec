/* Defaults that are computed from other fields, for kinds other than pods and workloads. */
#include "kube/defaults/adjust.h"
#include "kube/defaults/owner_references.h"
#include "kube/patch/patch.h"
#include "proto/codec/base64.h"
#include "proto/codec/json.h"
#include "proto/object/namespace_labels.h"
#include "proto/record/record.h"
#include "proto/schema/schema_tables.h"

/* Appends `given`, or the map `fallback` if `given` is missing or empty. Returns false if there is nothing to
 * append. */
static bool put_or_default(struct mp given, struct mp fallback, struct buf *out)
{
    if ((given.type != MP_MAP || !given.count) && fallback.type == MP_MAP && fallback.count)
        given = fallback;
    if (given.type == MP_END) return false;
    mp_put(out, given);
    return true;
}

/* The core thread adds a label with the Job's UID to the template of a new Job. The Job must not copy the template's
 * labels until that label is present. */
static bool labels_are_incomplete(struct mp job, struct mp labels)
{
    return !mp_bool(mp_path(job, "spec.manualSelector"), false) &&
           mp_get(labels, "controller-uid").type == MP_END;
}

/* ReplicationControllers and Jobs without labels get the labels of their template. A Namespace gets a label with its
 * name. */
default_fn default_labels;
bool default_labels(const struct default_scope *at, struct mp given, struct buf *out)
{
    struct mp labels = {0};
    const char *of = at->outer ? at->outer->type->name : "";
    struct str name =
        strcmp(of, "core.v1.Namespace") ? (struct str){0} : mp_str(mp_get(at->object, "name"));
    if (name.n) {
        namespace_labels_put(name, given, out);
        return true;
    }
    bool is_job = !strcmp(of, "batch.v1.Job");
    if (is_job || !strcmp(of, "core.v1.ReplicationController"))
        labels = mp_path(at->outer->object, "spec.template.metadata.labels");
    if (is_job && labels_are_incomplete(at->outer->object, labels)) labels = (struct mp){0};
    return put_or_default(given, labels, out);
}

/* In Kubernetes, a DaemonSet gets the template generation annotation as soon as it is decoded, so a client that writes
 * a DaemonSet without the annotation becomes its field manager. adjust_write sets the real number afterwards. */
default_fn default_annotations;
bool default_annotations(const struct default_scope *at, struct mp given, struct buf *out)
{
    bool is_daemonset = at->outer && !strcmp(at->outer->type->name, "apps.v1.DaemonSet");
    if (!is_daemonset || mp_get(given, TEMPLATE_GENERATION).type != MP_END)
        return put_or_default(given, given, out);
    record_write(out, RECORD(FIELD_ITEMS_OF(given), FIELD_TEXT(TEMPLATE_GENERATION, "0")));
    return true;
}

default_fn default_owners;
bool default_owners(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)at;
    return owner_references_deduplicate(given, out, NULL) || put_or_default(given, given, out);
}

default_fn default_selector_of_template;
bool default_selector_of_template(const struct default_scope *at, struct mp given, struct buf *out)
{
    return put_or_default(given, mp_path(at->object, "template.metadata.labels"), out);
}

default_fn default_allocatable;
bool default_allocatable(const struct default_scope *at, struct mp given, struct buf *out)
{
    return put_or_default(given, mp_get(at->object, "capacity"), out);
}

/* Drops a field that Kubernetes does not store because it is write-only or belongs to a disabled feature. */
default_fn default_dropped;
bool default_dropped(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)at;
    (void)given;
    (void)out;
    return false;
}

/* The values in a Secret's stringData are base64-encoded into `data`, where they replace values with the same key. */
default_fn default_secret_data;
bool default_secret_data(const struct default_scope *at, struct mp given, struct buf *out)
{
    struct mp plain = mp_get(at->object, "stringData");
    record_list_auto struct record_list data = {0};
    mp_each(it, given)
        if (mp_get_str(plain, it.key).type == MP_END)
            record_list_add_pair(&data, it.key, FIELD_VALUE(NULL, it.value));
    struct buf text buf_auto = BUF_INIT;
    mp_each(it, plain) {
        buf_clear(&text);
        base64_encode(mp_str(it.value), &text);
        record_list_add_pair(&data, it.key, FIELD_TEXT(NULL, &text));
    }
    record_write(out, RECORD(FIELD_PAIRS(&data)));
    return data.count || given.type != MP_END;
}

default_fn default_target_port;
bool default_target_port(const struct default_scope *at, struct mp given, struct buf *out)
{
    struct mp port = mp_get(at->object, "port");
    bool empty = given.type == MP_END || mp_is(given, "") || mp_i64(given, -1) == 0;
    if (empty && port.type == MP_END) return false;
    mp_put(out, empty ? port : given);
    return true;
}

default_fn default_traffic_policy;
bool default_traffic_policy(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)given;
    struct mp type = mp_get(at->object, "type");
    bool has_external_ips = !mp_is(type, "ExternalName") && mp_get(at->object, "externalIPs").count;
    if (!mp_is(type, "NodePort") && !mp_is(type, "LoadBalancer") && !has_external_ips) return false;
    mp_put_z(out, "Cluster");
    return true;
}

default_fn default_internal_policy;
bool default_internal_policy(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)given;
    if (mp_is(mp_get(at->object, "type"), "ExternalName")) return false;
    mp_put_z(out, "Cluster");
    return true;
}

default_fn default_allocate_node_ports;
bool default_allocate_node_ports(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)given;
    if (!mp_is(mp_get(at->object, "type"), "LoadBalancer")) return false;
    mp_put_bool(out, true);
    return true;
}

/* Only Services get a default ipMode. The load balancer addresses of an Ingress share the same type, but have no
 * mode. */
default_fn default_ip_mode;
bool default_ip_mode(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)given;
    const struct default_scope *root = at;
    while (root->outer) root = root->outer;
    if (root->type != kind_service->versions[0].type || !mp_str(mp_get(at->object, "ip")).n)
        return false;
    mp_put_z(out, "VIP");
    return true;
}

default_fn default_affinity_config;
bool default_affinity_config(const struct default_scope *at, struct mp given, struct buf *out)
{
    enum { STICKY_SECONDS = 3 * 60 * 60 };
    if (!mp_is(mp_get(at->object, "sessionAffinity"), "ClientIP")) return false;
    if (mp_path(given, "clientIP.timeoutSeconds").type != MP_END) {
        mp_put(out, given);
        return true;
    }
    record_write(out, RECORD(FIELD_MAP("clientIP", FIELD_INT("timeoutSeconds", STICKY_SECONDS))));
    return true;
}

/* Appends the scaling rules of an autoscaler. Fields that `given` does not set are taken from `standard`, a JSON
 * text. */
static bool put_scaling_rules(const char *standard, struct mp given, struct buf *out)
{
    buf_auto struct buf rules = BUF_INIT;
    struct error err = {0};
    if (json_parse(standard, strlen(standard), &rules, &err)) return false;
    struct mp all = mp_whole(rules.data, rules.len);
    if (given.type == MP_MAP) return patch_merge(all, given, out, &err) == 0;
    mp_put(out, all);
    return true;
}

default_fn default_scale_up;
bool default_scale_up(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)at;
    return put_scaling_rules(
        "{\"stabilizationWindowSeconds\":0,\"selectPolicy\":\"Max\",\"policies\":["
        "{\"type\":\"Pods\",\"value\":4,\"periodSeconds\":15},"
        "{\"type\":\"Percent\",\"value\":100,\"periodSeconds\":15}]}",
        given, out);
}

default_fn default_scale_down;
bool default_scale_down(const struct default_scope *at, struct mp given, struct buf *out)
{
    (void)at;
    return put_scaling_rules("{\"selectPolicy\":\"Max\",\"policies\":["
                             "{\"type\":\"Percent\",\"value\":100,\"periodSeconds\":15}]}",
                             given, out);
}

/* A device request asks for one device by default, unless its allocation mode asks for all of them. */
default_fn default_device_count;
bool default_device_count(const struct default_scope *at, struct mp given, struct buf *out)
{
    struct mp mode = mp_get(at->object, "allocationMode");
    (void)given;
    if (mp_str(mode).n && !mp_is(mode, "ExactCount")) return false;
    mp_put_int(out, 1);
    return true;
}
