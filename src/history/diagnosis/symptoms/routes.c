/* Checks that Services and Ingresses still lead to where they led, and that their certificates are usable. */
#include "history/diagnosis/symptoms/finders.h"
#include "net/tls/pki.h"
#include "proto/codec/base64.h"

#include <inttypes.h>

/* These fields of `spec` decide where requests go. */
#define ROUTING_FIELDS                                                                             \
    "ports|externalName|clusterIP|type|rules|defaultBackend|ingressClassName|tls|hostnames|"       \
    "parentRefs|listeners|internalTrafficPolicy|externalTrafficPolicy"

static bool route_fails(struct symptom *out, bool minor, const char *text)
{
    out->reason = SYMPTOM_ROUTE;
    out->evidence = minor ? "it changed where requests are routed"
                          : "requests were routed correctly until this change";
    out->minor = minor;
    out->text = text;
    return true;
}

/* A value that is only added, such as another port or path, takes nothing away. */
static bool value_is_kept(struct mp before, struct mp after)
{
    if (before.type != MP_MAP && before.type != MP_ARRAY)
        return before.type == MP_END || mp_same(before, after);
    mp_each(it, before) {
        bool kept =
            it.map && (value_is_kept(it.value, mp_get_str(after, it.key)) ||
                       (str_is(it.key, "name") && mp_get(before, "targetPort").type != MP_END));
        for (struct mp_iter now = mp_items(after); !it.map && !kept && mp_iter_next(&now);)
            kept = value_is_kept(it.value, now.value);
        if (!kept) return false;
    }
    return true;
}

bool check_routing_fields(struct symptoms *all, struct timeline *t, uint64_t before, uint64_t after,
                          struct symptom *out)
{
    struct window *w = all->window;
    /* Any such change is a suspect once something has failed, whereas a plan names only losses (route_losses.c). */
    if (!before || window_is_pair(w)) return false;
    const struct object *old = timeline_at(w, t, before), *new = timeline_at(w, t, after);
    if (!old || !new) return false;
    struct mp was = object_field(old, "spec"), is = object_field(new, "spec");
    for (struct str rest = STR(ROUTING_FIELDS), key; str_split(&rest, '|', &key);) {
        if (value_is_kept(mp_get_str(was, key), mp_get_str(is, key))) continue;
        char *text = window_printf(w, "routes differently since spec.%.*s changed", STR_ARGS(key));
        return route_fails(out, true, text);
    }
    return false;
}

/* --- Services --- */

/* Returns whether the Service sends this port to one that the pod does not declare, although it declares others. */
static bool misses_port(const struct object *service, struct mp pod, struct mp number)
{
    mp_path_each(it, object_root(service), "spec.ports") {
        struct mp target = mp_get(it.value, "targetPort");
        bool declares = target.type == MP_STR, found = !mp_same(number, mp_get(it.value, "port"));
        pod_each_port(p, pod) {
            declares = true;
            found |= port_is_target(p.value, target);
        }
        if (declares && !found) return target.type != MP_END;
    }
    return false;
}

bool check_service_route(struct symptoms *all, struct timeline *t, uint64_t before, uint64_t after,
                         struct symptom *out)
{
    struct window *w = all->window;
    if (!before) return false;
    const struct object *old = timeline_at(w, t, before), *new = timeline_at(w, t, after);
    struct timeline *joined = NULL;
    bool selected = object_field(old, "spec.selector").type != MP_MAP &&
                    object_field(new, "spec.selector").type == MP_MAP;
    if (!old || !new) return false;
    selected |= window_servers(w, t, before) != NULL;
    window_each_server(server, w, t, after) {
        struct timeline *workload = server->workload;
        struct mp pod = server->pod, earlier = timeline_pod_shape(w, workload, before);
        if (selected && !service_selects(old, earlier)) joined = workload;
        timelines_add(&out->affected, workload);
        mp_path_each(it, object_root(old), "spec.ports") {
            struct mp number = mp_get(it.value, "port");
            if (!selected || !misses_port(new, pod, number)) continue;
            /* A pod that lacks a named port is no endpoint, so its joining takes nothing away. */
            if (joined == workload && doc_equal(old->body, new->body) &&
                mp_get(it.value, "targetPort").type == MP_STR)
                continue;
            if (joined != workload && misses_port(old, earlier, number)) continue;
            const char *text =
                window_printf(w, "sends its port %" PRId64 " to one that its pods do not declare",
                              mp_i64(number, 0));
            return route_fails(out, false, text);
        }
    }
    /* A workload that takes the place of deleted ones has only been renamed. */
    bool is_renamed = window_is_pair(w);
    window_each_server(server, w, t, before) is_renamed &= !timeline_at(w, server->workload, after);
    if (is_renamed) joined = NULL;
    out->named = joined;
    return joined ? route_fails(out, true, "now sends requests to the pods of")
                  : check_routing_fields(all, t, before, after, out);
}

/* --- certificates --- */

static const char expired_flaw[] = "its certificate has expired";

/* Returns why clients would reject the Secret for these hosts at this time, or NULL. */
static const char *certificate_flaw(struct window *w, const struct object *secret, struct mp hosts,
                                    int64_t ms, struct buf *certificate)
{
    buf_auto struct buf key = BUF_INIT;
    struct mp data = mp_get(object_contents(w, secret), "data");
    if (!secret) return "it does not exist";
    if (data.type != MP_MAP) return NULL; /* The data was erased, or cannot be decrypted here. */
    if (!base64_decode(mp_str(mp_get(data, "tls.crt")), certificate) ||
        !base64_decode(mp_str(mp_get(data, "tls.key")), &key) ||
        pki_check_pair(buf_str(certificate), buf_str(&key), NULL))
        return "it has no certificate with its key";
    if (pki_expires(buf_str(certificate)) * SECOND_MS < ms) return expired_flaw;
    mp_each(it, hosts)
        if (!pki_is_for_host(buf_str(certificate), mp_str(it.value)))
            return "its certificate is for other hosts";
    return NULL;
}

/* `old` is the Secret that was used before. With `before` 0, the certificate is only checked for its expiry. */
static bool check_certificate(struct window *w, const struct object *old, struct timeline *secret,
                              struct mp hosts, uint64_t before, uint64_t after, struct symptom *out)
{
    buf_auto struct buf earlier = BUF_INIT, later = BUF_INIT;
    const struct object *new = timeline_at(w, secret, after);
    if (before && (old == new || certificate_flaw(w, old, hosts, out->from.ms, &earlier)))
        return false;
    const char *flaw = certificate_flaw(w, new, hosts, out->from.ms, &later);
    out->minor = !flaw && before && pki_issuers_differ(buf_str(&earlier), buf_str(&later));
    if (before ? !flaw && !out->minor : flaw != expired_flaw) return false;
    if (!before)
        out->from = (struct instant){new->revision, pki_expires(buf_str(&later)) * SECOND_MS};
    out->reason = SYMPTOM_CERTIFICATE;
    out->named = out->source = secret;
    out->text = flaw ? "cannot serve TLS with" : "serves TLS with a replaced";
    out->message = str_of(flaw ? flaw : "its certificate is from another issuer than before");
    out->evidence =
        flaw ? "the certificate was usable until this change" : "it replaced the certificate";
    return true;
}

bool check_workload_certificates(struct symptoms *all, struct timeline *t, uint64_t before,
                                 uint64_t after, struct symptom *out)
{
    struct window *w = all->window;
    struct timelines used = {0};
    pod_add_configs(w, timeline_pod_shape(w, t, after), t->ns, &used);
    for (unsigned i = 0; i < used.count; i++) {
        const struct object *old = timeline_at(w, used.items[i], before ? before : after);
        if (mp_is(object_field(old, "type"), "kubernetes.io/tls") &&
            check_certificate(w, old, used.items[i], (struct mp){0}, before, after, out))
            return true;
    }
    return false;
}

/* --- Ingresses --- */

static bool backend_is_usable(const struct object *service, struct mp port)
{
    struct mp name = mp_get(port, "name");
    mp_path_each(it, object_root(service), "spec.ports") {
        if (mp_same(mp_get(it.value, "port"), mp_get(port, "number"))) return true;
        if (name.type == MP_STR && mp_same(mp_get(it.value, "name"), name)) return true;
    }
    /* With this name, the AWS Load Balancer Controller takes the backend from an annotation. */
    return mp_is(name, "use-annotation") ||
           mp_is(object_field(service, "spec.type"), "ExternalName");
}

/* Returns the first Service among the backends in `part` that does not exist or lacks the port, or NULL. A backend
 * that the Ingress could not use before either must not hide another one. */
static struct timeline *unusable_backend(struct window *w, struct timeline *ingress, struct mp part,
                                         uint64_t before, uint64_t after)
{
    struct mp backend = mp_get(part, "service"), port = mp_get(backend, "port");
    struct str name = value_str(backend, "name");
    struct timeline *t = name.n ? window_timeline(w, kind_service, ingress->ns, name) : NULL;
    if (t && backend_is_usable(timeline_at(w, t, after), port)) return NULL;
    if (t && mp_has_part(timeline_field(w, ingress, before, "spec"), backend) &&
        !backend_is_usable(timeline_at(w, t, before), port))
        return NULL;
    for (struct mp_iter it = mp_items(part); !t && mp_iter_next(&it);)
        t = unusable_backend(w, ingress, it.value, before, after);
    return t;
}

bool check_ingress_route(struct symptoms *all, struct timeline *t, uint64_t before, uint64_t after,
                         struct symptom *out)
{
    struct window *w = all->window;
    struct mp old = timeline_field(w, t, before ? before : after, "spec"),
              new = timeline_field(w, t, after, "spec");
    struct mp_iter earlier = mp_items(mp_get(old, "tls")), it = mp_items(mp_get(new, "tls"));
    while (mp_iter_next(&it) && mp_iter_next(&earlier)) {
        struct str old_name = value_str(earlier.value, "secretName");
        struct timeline *was = window_timeline(w, kind_secret, t->ns, old_name);
        struct timeline *is =
            window_timeline(w, kind_secret, t->ns, value_str(it.value, "secretName"));
        struct mp hosts = mp_get(it.value, "hosts");
        if (check_certificate(w, timeline_at(w, was, before), is, hosts, before, after, out))
            return true;
    }
    if (!before) return false;
    struct timeline *backend = unusable_backend(w, t, new, before, after);
    if (backend) {
        out->named = backend;
        return route_fails(out, false, "has a backend that is missing or lacks the port:");
    }
    return check_routing_fields(all, t, before, after, out);
}

void compare_new_service(struct symptoms *all, struct timeline *service)
{
    struct symptom s = {.subject = service};
    route_fails(&s, true, "sends a port to one that its pods do not declare");
    window_each_server(server, all->window, service, PAIR_AFTER)
        mp_path_each(it, object_root(service->present), "spec.ports") {
            if (!misses_port(service->present, server->pod, mp_get(it.value, "port"))) continue;
            symptoms_add(all, &s);
            return;
        }
}
