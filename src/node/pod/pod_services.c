#include "node/pod/pod_services.h"

#include "kube/multicluster/clusterset.h"
#include "proto/record/record.h"

void pod_services_add(struct mp service, struct record_list *out)
{
    const struct mp meta = mp_get(service, "metadata"), spec = mp_get(service, "spec");
    const struct mp labels = mp_get(meta, "labels");
    record_list_add(
        out, RECORD(FIELD_MAP("metadata", FIELD_COPY("namespace", meta), FIELD_COPY("name", meta),
                              FIELD_MAP("labels", FIELD_COPY(CLUSTERSET_IMPORTED_LABEL, labels))),
                    FIELD_MAP("spec", FIELD_COPY("clusterIP", spec), FIELD_COPY("ports", spec))));
}

struct listener {
    void (*add)(void *arg, struct str name, struct str value);
    void *arg;
};

/* Converts a name for use in a variable name, for example "my-db" to MY_DB. */
static void put_name(struct str text, struct buf *out)
{
    for (size_t i = 0; i < text.n; i++) {
        char c = text.p[i];
        buf_putc(out, c == '-' || c == '.' ? '_' : c >= 'a' && c <= 'z' ? (char)(c - 32) : c);
    }
}

static void tell(const struct listener *to, struct buf *name, const char *end, struct str value)
{
    size_t stem = name->len;
    buf_puts(name, end);
    to->add(to->arg, buf_str(name), value);
    name->len = stem;
}

/* Emits the variables of one port. For the first port, this includes the variables that have no port in their name. */
static void tell_port(const struct listener *to, struct str service, struct str ip, struct mp port,
                      bool first)
{
    struct str port_name = mp_str(mp_get(port, "name")),
               protocol = mp_str(mp_get(port, "protocol"));
    buf_auto struct buf name = BUF_INIT, number = BUF_INIT, url = BUF_INIT, lower = BUF_INIT;
    bool v6 = ip.n && memchr(ip.p, ':', ip.n);
    if (!protocol.n) protocol = STR("TCP");
    for (size_t i = 0; i < protocol.n; i++) buf_putc(&lower, (char)(protocol.p[i] | 0x20));
    buf_put_int(&number, mp_i64(mp_get(port, "port"), 0));
    buf_printf(&url, v6 ? "%s://[%.*s]:%s" : "%s://%.*s:%s", lower.data, STR_ARGS(ip), number.data);
    struct str number_text = {number.data, number.len}, url_text = {url.data, url.len};
    put_name(service, &name);
    size_t stem = name.len;
    if (first) {
        tell(to, &name, "_SERVICE_HOST", ip);
        tell(to, &name, "_SERVICE_PORT", number_text);
        tell(to, &name, "_PORT", url_text);
    }
    if (port_name.n) {
        buf_puts(&name, "_SERVICE_PORT_");
        put_name(port_name, &name);
        tell(to, &name, "", number_text);
        name.len = stem;
    }
    buf_printf(&name, "_PORT_%s_", number.data);
    put_name(protocol, &name);
    tell(to, &name, "", url_text);
    tell(to, &name, "_PROTO", buf_str(&lower));
    tell(to, &name, "_PORT", number_text);
    tell(to, &name, "_ADDR", ip);
}

/* Emits the variables of one Service. Returns false if it has no cluster IP, and therefore no variables. */
static bool tell_service(const struct listener *to, struct mp service)
{
    struct str name = mp_str(mp_path(service, "metadata.name"));
    struct str ip = mp_str(mp_path(service, "spec.clusterIP"));
    if (!ip.n || str_is(ip, "None")) return false;
    bool first = true;
    mp_each(it, mp_path(service, "spec.ports")) {
        tell_port(to, name, ip, it.value, first);
        first = false;
    }
    return true;
}

static bool service_is(struct mp service, struct str ns, const char *name)
{
    return str_eq(mp_str(mp_path(service, "metadata.namespace")), ns) &&
           (!name || mp_is(mp_path(service, "metadata.name"), name));
}

void pod_services_each(const struct pod_context *p,
                       void (*add)(void *arg, struct str name, struct str value), void *arg)
{
    struct listener to = {add, arg};
    bool links = mp_bool(mp_path(p->body, "spec.enableServiceLinks"), true), replaced = false;
    for (struct mp_iter it = mp_items(p->services); links && mp_iter_next(&it);) {
        /* Another cluster must not be able to fill the environment until no container can start. */
        bool is_imported =
            mp_get(mp_path(it.value, "metadata.labels"), CLUSTERSET_IMPORTED_LABEL).type == MP_STR;
        if (is_imported || !service_is(it.value, p->ns, NULL)) continue;
        bool told = tell_service(&to, it.value);
        replaced |= told && service_is(it.value, p->ns, "kubernetes");
    }
    for (struct mp_iter it = mp_items(p->services); !replaced && mp_iter_next(&it);)
        if (service_is(it.value, STR("default"), "kubernetes")) (void)tell_service(&to, it.value);
}
