/* Writes the table rows of Services and Endpoints. */
#include "kube/table/table_layout.h"

#include "base/mem.h"

/* Appends the IP addresses or hostnames of the load balancer of a Service or an Ingress. */
static void put_load_balancer(struct table_row *r, struct buf *out)
{
    struct mp ingress = table_status(r, "loadBalancer.ingress");
    mem_auto struct str *addresses = mem_alloc((ingress.count + 1) * sizeof *addresses);
    size_t count = 0;
    mp_each(it, ingress) {
        struct str ip = mp_str(mp_get(it.value, "ip"));
        addresses[count] = ip.n ? ip : mp_str(mp_get(it.value, "hostname"));
        count += addresses[count].n > 0;
    }
    table_put_set(out, addresses, count);
}

void cell_addresses(struct table_row *r)
{
    struct buf text buf_auto = BUF_INIT;
    put_load_balancer(r, &text);
    table_cell_buf(r, &text, "");
}

static void service_put_external(struct table_row *r, struct buf *out)
{
    struct mp type = table_body(r, "spec.type"), extra = table_body(r, "spec.externalIPs");
    if (mp_is(type, "ExternalName")) {
        struct str name = mp_str(table_body(r, "spec.externalName"));
        buf_append(out, name.p, name.n);
        return;
    }
    if (mp_is(type, "LoadBalancer")) {
        put_load_balancer(r, out);
        if (out->len && extra.type == MP_ARRAY && extra.count) buf_putc(out, ',');
    }
    table_join(out, extra, NULL);
    if (!out->len && mp_is(type, "LoadBalancer")) buf_puts(out, "<pending>");
}

static void service_put_ports(struct table_row *r, struct buf *out)
{
    mp_each(it, table_body(r, "spec.ports")) {
        struct str protocol = mp_str(mp_get(it.value, "protocol"));
        int64_t node_port = mp_i64(mp_get(it.value, "nodePort"), 0);
        if (out->len) buf_putc(out, ',');
        buf_printf(out, "%lld", (long long)mp_i64(mp_get(it.value, "port"), 0));
        if (node_port) buf_printf(out, ":%lld", (long long)node_port);
        buf_putc(out, '/');
        buf_append(out, protocol.p, protocol.n);
    }
}

void cells_service(struct table_row *r)
{
    struct buf text buf_auto = BUF_INIT;
    table_cell(r, object_name(r->o));
    table_cell_or(r, table_body(r, "spec.type"), "ClusterIP");
    table_cell_or(r, table_body(r, "spec.clusterIP"), "<none>");
    service_put_external(r, &text);
    table_cell_buf(r, &text, "<none>");
    buf_clear(&text);
    service_put_ports(r, &text);
    table_cell_buf(r, &text, "<none>");
    table_cell_age(r);
    buf_clear(&text);
    table_put_labels(table_body(r, "spec.selector"), &text);
    table_cell_buf(r, &text, "<none>");
}

/* ---- endpoints */

static void endpoint_add(struct table_list *list, struct mp address, struct mp port)
{
    buf_auto struct buf text = BUF_INIT;
    struct str ip = mp_str(mp_get(address, "ip"));
    bool v6 = ip.n && memchr(ip.p, ':', ip.n) && port.type != MP_END;
    buf_printf(&text, v6 ? "[%.*s]" : "%.*s", STR_ARGS(ip));
    if (port.type != MP_END) buf_printf(&text, ":%lld", (long long)mp_i64(mp_get(port, "port"), 0));
    table_list_add(list, buf_str(&text));
}

void cell_endpoints(struct table_row *r)
{
    struct table_list list = {0};
    struct mp subsets = table_body(r, "subsets");
    mp_each(it, subsets) {
        struct mp addresses = mp_get(it.value, "addresses"), ports = mp_get(it.value, "ports");
        bool bare = ports.type != MP_ARRAY || ports.count == 0;
        for (struct mp_iter a = mp_items(addresses); bare && mp_iter_next(&a);)
            endpoint_add(&list, a.value, (struct mp){0});
        mp_each(p, ports)
            mp_each(a, addresses) endpoint_add(&list, a.value, p.value);
    }
    table_cell_list(r, &list, subsets.type == MP_ARRAY && subsets.count ? "" : "<none>");
}
