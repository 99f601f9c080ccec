/* Table cells that need code, for simple core kinds, networking, volumes and quotas. */
#include "kube/table/table_layout.h"

#include "base/mem.h"

/* ---- simple kinds of the core group */

void cell_namespace_phase(struct table_row *r)
{
    table_cell_or(r, table_status(r, "phase"), r->o->deleted_s ? "Terminating" : "Active");
}

static int64_t pairs_in(struct mp map)
{
    return map.type == MP_MAP ? map.count : 0;
}

void cell_configmap_count(struct table_row *r)
{
    table_cell_int(r, pairs_in(table_body(r, "data")) + pairs_in(table_body(r, "binaryData")));
}

/* ---- networking */

void cell_hosts(struct table_row *r)
{
    struct table_list list = {0};
    mp_each(it, table_body(r, "spec.rules")) {
        struct str host = mp_str(mp_get(it.value, "host"));
        /* As in Kubernetes, if another rule follows the hosts that are shown, the "+ N more" count includes all rules,
         * even those without a host. */
        if (list.count == TABLE_LIST_SHOWN) {
            list.count = table_body(r, "spec.rules").count;
            break;
        }
        if (host.n) table_list_add(&list, host);
    }
    table_cell_list(r, &list, "*");
}

void cell_ingress_ports(struct table_row *r)
{
    struct mp tls = table_body(r, "spec.tls");
    table_cell_z(r, tls.type == MP_ARRAY && tls.count ? "80, 443" : "80");
}

void cell_parameters(struct table_row *r)
{
    struct buf text buf_auto = BUF_INIT;
    struct mp given = table_body(r, "spec.parameters");
    if (given.type == MP_MAP) {
        table_put_text(&text, mp_get(given, "kind"));
        if (mp_str(mp_get(given, "apiGroup")).n) buf_putc(&text, '.');
        table_put_text(&text, mp_get(given, "apiGroup"));
        buf_putc(&text, '/');
        table_put_text(&text, mp_get(given, "name"));
    }
    table_cell_buf(r, &text, "<none>");
}

/* Writes the parent of an IPAddress, such as "gateways.gateway.networking.k8s.io/default/web". */
void cell_parent(struct table_row *r)
{
    static const char *const parts[] = {"resource", "group", "namespace", "name"};
    struct buf text buf_auto = BUF_INIT;
    struct mp parent = table_body(r, "spec.parentRef");
    for (int i = 0; i < 4; i++) {
        if (!mp_str(mp_get(parent, parts[i])).n) continue;
        if (text.len) buf_putc(&text, i == 1 ? '.' : '/');
        table_put_text(&text, mp_get(parent, parts[i]));
    }
    table_cell_buf(r, &text, "<none>");
}

/* Writes the paramKind of an admission policy, such as "apps/v1/Deployment". */
void cell_param_kind(struct table_row *r)
{
    struct buf text buf_auto = BUF_INIT;
    struct mp kind = table_body(r, "spec.paramKind");
    if (kind.type == MP_MAP) {
        table_put_text(&text, mp_get(kind, "apiVersion"));
        buf_putc(&text, '/');
        table_put_text(&text, mp_get(kind, "kind"));
    }
    table_cell_buf(r, &text, "<unset>");
}

/* Writes the paramRef of a policy binding as "namespace/name", or with a selector instead of the name. A "*" replaces
 * either part if it is empty. */
void cell_param_ref(struct table_row *r)
{
    struct buf text buf_auto = BUF_INIT;
    struct mp ref = table_body(r, "spec.paramRef");
    if (ref.type == MP_MAP) {
        if (mp_str(mp_get(ref, "namespace")).n)
            table_put_text(&text, mp_get(ref, "namespace"));
        else
            buf_putc(&text, '*');
        buf_putc(&text, '/');
        size_t before = text.len;
        table_put_text(&text, mp_get(ref, "name"));
        table_put_selector(mp_get(ref, "selector"), &text);
        if (text.len == before) buf_putc(&text, '*');
    }
    table_cell_buf(r, &text, "<unset>");
}

void cell_driver_tokens(struct table_row *r)
{
    struct buf text buf_auto = BUF_INIT;
    struct mp requests = table_body(r, "spec.tokenRequests");
    table_join(&text, requests, "audience");
    table_cell_buf(r, &text, requests.count ? "" : "<unset>");
}

void cell_device_state(struct table_row *r)
{
    struct buf text buf_auto = BUF_INIT;
    bool allocated = table_status(r, "allocation").type == MP_MAP;
    if (r->o->deleted_s) buf_puts(&text, "deleted");
    if (allocated || !r->o->deleted_s)
        buf_printf(&text, "%s%s", text.len ? "," : "", allocated ? "allocated" : "pending");
    if (allocated && table_status(r, "reservedFor").count) buf_puts(&text, ",reserved");
    table_cell_buf(r, &text, "");
}

void cell_slice_ports(struct table_row *r)
{
    struct table_list list = {0};
    mp_each(it, table_body(r, "ports")) {
        struct buf port buf_auto = BUF_INIT;
        struct mp number = mp_get(it.value, "port");
        struct mp name = mp_get(it.value, "name");
        if (number.type != MP_END) buf_printf(&port, "%lld", (long long)mp_i64(number, 0));
        struct str any = name.type == MP_STR ? name.s : STR("*");
        table_list_add(&list, port.len ? buf_str(&port) : any);
    }
    table_cell_list(r, &list, "<unset>");
}

void cell_slice_endpoints(struct table_row *r)
{
    struct table_list list = {0};
    mp_each(it, table_body(r, "endpoints"))
        mp_each(a, mp_get(it.value, "addresses")) table_list_add(&list, mp_str(a.value));
    table_cell_list(r, &list, "<unset>");
}

/* ---- volumes */

static void put_modes(struct buf *out, struct mp modes)
{
    static const struct {
        const char *mode, *shown;
    } known[] = {{.mode = "ReadWriteOnce", .shown = "RWO"},
                 {.mode = "ReadOnlyMany", .shown = "ROX"},
                 {.mode = "ReadWriteMany", .shown = "RWX"},
                 {.mode = "ReadWriteOncePod", .shown = "RWOP"}};
    for (size_t i = 0; i < COUNT_OF(known); i++) {
        bool has = false;
        mp_each(it, modes) has |= mp_is(it.value, known[i].mode);
        if (has && out->len) buf_putc(out, ',');
        if (has) buf_puts(out, known[i].shown);
    }
}

void cell_volume_modes(struct table_row *r)
{
    struct buf text buf_auto = BUF_INIT;
    put_modes(&text, table_body(r, "spec.accessModes"));
    table_cell_buf(r, &text, "");
}

void cell_volume_status(struct table_row *r)
{
    if (r->o->deleted_s)
        table_cell_z(r, "Terminating");
    else
        table_cell_or(r, table_status(r, "phase"), "");
}

void cell_volume_claim(struct table_row *r)
{
    struct mp claim = table_body(r, "spec.claimRef");
    if (claim.type == MP_MAP)
        table_cell_pair(r, mp_get(claim, "namespace"), mp_get(claim, "name"));
    else
        table_cell_z(r, "");
}

void cell_volume_class(struct table_row *r)
{
    struct mp annotations = table_body(r, "metadata.annotations");
    struct mp old = mp_get(annotations, "volume.beta.kubernetes.io/storage-class");
    table_cell_or(r, old.type == MP_STR ? old : table_body(r, "spec.storageClassName"), "");
}

/* Writes two cells, the capacity and the access modes. Both are empty until the claim is bound to a volume. */
void cell_claim(struct table_row *r)
{
    struct buf modes buf_auto = BUF_INIT;
    bool bound = mp_str(table_body(r, "spec.volumeName")).n > 0;
    if (bound) put_modes(&modes, table_status(r, "accessModes"));
    if (bound)
        table_cell_or(r, table_status(r, "capacity.storage"), "0");
    else
        table_cell_z(r, "");
    table_cell_buf(r, &modes, "");
}

static bool annotated_true(const struct table_row *r, const char *key)
{
    return mp_is(mp_get(table_body(r, "metadata.annotations"), key), "true");
}

/* Writes the name of a StorageClass or an IngressClass, and marks the default class. */
void cell_class_name(struct table_row *r)
{
    struct buf text buf_auto = BUF_INIT;
    bool is_default =
        r->o->id->kind == kind_ingressclass
            ? annotated_true(r, "ingressclass.kubernetes.io/is-default-class")
            : annotated_true(r, "storageclass.kubernetes.io/is-default-class") ||
                  annotated_true(r, "storageclass.beta.kubernetes.io/is-default-class");
    buf_printf(&text, "%.*s%s", STR_ARGS(object_name(r->o)), is_default ? " (default)" : "");
    table_cell_buf(r, &text, "");
}

/* An empty name means that the claim wants no class, which is shown differently from an unset name. */
void cell_attributes_class(struct table_row *r)
{
    struct mp name = table_body(r, "spec.volumeAttributesClassName");
    table_cell_or(r, name, name.type == MP_STR ? "" : "<unset>");
}

/* ---- quotas */

/* Finds the smallest key that is greater than `last`, so that the keys can be visited in order. Returns false if there
 * is none. */
static bool quota_next_key(struct mp hard, struct str last, struct str *out)
{
    bool found = false;
    mp_each(it, hard) {
        if ((last.p && str_cmp(it.key, last) <= 0) || (found && str_cmp(it.key, *out) >= 0))
            continue;
        *out = it.key;
        found = true;
    }
    return found;
}

/* Writes two cells, the requests and the limits, each in the form "cpu: 1/2, pods: 3/10". */
void cell_quota(struct table_row *r)
{
    struct buf texts[2] = {BUF_INIT, BUF_INIT};
    struct mp hard = table_status(r, "hard"), used = table_status(r, "used");
    struct str last = {0}, key;
    for (; quota_next_key(hard, last, &key); last = key) {
        struct buf *text = &texts[str_starts(key, "limits.")];
        struct str have = mp_str(mp_get_str(used, key));
        if (!have.n) have = STR("0");
        if (text->len) buf_puts(text, ", ");
        buf_printf(text, "%.*s: %.*s/", STR_ARGS(key), STR_ARGS(have));
        table_put_text(text, mp_get_str(hard, key));
    }
    for (size_t i = 0; i < 2; i++) {
        table_cell_buf(r, &texts[i], "");
        buf_free(&texts[i]);
    }
}
