/* Writes the table row of a Node. */
#include "base/mem.h"
#include "kube/table/table_layout.h"
#include "proto/object/condition.h"

static void node_put_status(struct table_row *r, struct buf *out)
{
    struct mp ready = condition_find(table_status(r, "conditions"), STR("Ready"));
    if (ready.type == MP_END)
        buf_puts(out, "Unknown");
    else
        buf_puts(out, mp_is(mp_get(ready, "status"), "True") ? "Ready" : "NotReady");
    if (mp_bool(table_body(r, "spec.unschedulable"), false)) buf_puts(out, ",SchedulingDisabled");
}

static void node_put_roles(struct table_row *r, struct buf *out)
{
    static const char prefix[] = "node-role.kubernetes.io/";
    mem_auto struct str *roles = mem_alloc((object_labels(r->o).count + 1) * sizeof *roles);
    size_t n = 0;
    struct mp_iter it = mp_items(object_labels(r->o));
    while (mp_iter_next(&it)) {
        size_t skip = sizeof prefix - 1;
        if (str_starts(it.key, prefix) && it.key.n > skip)
            roles[n++] = (struct str){it.key.p + skip, it.key.n - skip};
        else if (str_is(it.key, "kubernetes.io/role") && mp_str(it.value).n)
            roles[n++] = mp_str(it.value);
    }
    table_put_set(out, roles, n);
}

/* Writes the kernel version and the architecture, such as "6.1.0 (amd64)". */
static void node_cell_kernel(struct table_row *r)
{
    struct buf text buf_auto = BUF_INIT;
    struct str architecture = mp_str(table_status(r, "nodeInfo.architecture"));
    table_put_text(&text, table_status(r, "nodeInfo.kernelVersion"));
    if (!text.len) buf_puts(&text, "<unknown>");
    if (architecture.n) buf_printf(&text, " (%.*s)", STR_ARGS(architecture));
    table_cell_buf(r, &text, "");
}

static struct mp node_address(struct table_row *r, const char *type)
{
    struct mp_iter it = mp_items(table_status(r, "addresses"));
    while (mp_iter_next(&it))
        if (mp_is(mp_get(it.value, "type"), type)) return mp_get(it.value, "address");
    return (struct mp){0};
}

void cells_node(struct table_row *r)
{
    struct buf status buf_auto = BUF_INIT, roles buf_auto = BUF_INIT;
    node_put_status(r, &status);
    node_put_roles(r, &roles);
    table_cell(r, object_name(r->o));
    table_cell_buf(r, &status, "");
    table_cell_buf(r, &roles, "<none>");
    table_cell_age(r);
    table_cell_or(r, table_status(r, "nodeInfo.kubeletVersion"), "");
    table_cell_or(r, node_address(r, "InternalIP"), "<none>");
    table_cell_or(r, node_address(r, "ExternalIP"), "<none>");
    table_cell_or(r, table_status(r, "nodeInfo.osImage"), "<unknown>");
    node_cell_kernel(r);
    table_cell_or(r, table_status(r, "nodeInfo.containerRuntimeVersion"), "<unknown>");
}
