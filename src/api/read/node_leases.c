#include "api/read/node_leases.h"

#include "base/mem.h"
#include "proto/object/edit.h"
#include "proto/scalar/timefmt.h"

struct lease_reading {
    /* Heartbeats carry usage reports, so the time of a node's last report is that of its last heartbeat. */
    struct usage_query query;
    struct request *request; /* Holds a reference. */
    struct object **objects;
    size_t count;
    uint64_t revision;
    node_leases_fn *then;
};

static bool is_of_node(const struct object *o)
{
    return o->id->kind == kind_lease && str_is(istr_str(o->id->ns), "kube-node-lease");
}

/* Releases `lease` and returns a copy whose spec.renewTime is `at_ms`. */
static struct object *renewed(struct object *lease, int64_t at_ms)
{
    char text[TIME_TEXT];
    buf_auto struct buf value = BUF_INIT;
    struct object *next = object_next(lease);
    time_format_us(at_ms * 1000, text);
    mp_put_z(&value, text);
    doc_unref(next->body);
    next->body = edit_doc(lease->body, "spec.renewTime", buf_str(&value));
    object_seal(next);
    object_unref(lease);
    return next;
}

static void heartbeats_known(struct usage_query *q, int status)
{
    struct lease_reading *l = container_of(q, struct lease_reading, query);
    struct request *r = l->request;
    size_t asked = 0;
    for (size_t i = 0; i < l->count; i++) {
        if (!is_of_node(l->objects[i])) continue;
        struct usage_report *report = q->reports[asked++];
        if (report && !report->is_polled && !status)
            l->objects[i] = renewed(l->objects[i], report->at_ms);
        usage_report_unref(report);
    }
    if (r->x)
        l->then(r, l->objects, l->count, l->revision);
    else
        objects_free(l->objects, l->count);
    mem_free(q->nodes);
    mem_free(q->reports);
    mem_free(l);
    request_unref(r);
}

bool node_leases_read(struct request *r, struct fetch *f, node_leases_fn *then)
{
    struct gate *gate = r->api->options.gate;
    size_t leases = 0;
    for (size_t i = 0; i < f->count; i++) leases += is_of_node(f->objects[i]);
    if (!leases || !gate->usage) return false;
    struct lease_reading *l = mem_new(struct lease_reading);
    *l = (struct lease_reading){.query = {.home = r->api->options.home, .done = heartbeats_known},
                                .request = request_ref(r),
                                .objects = f->objects,
                                .count = f->count,
                                .revision = f->revision,
                                .then = then};
    f->objects = NULL;
    l->query.nodes = mem_alloc(leases * sizeof *l->query.nodes);
    l->query.reports = mem_zalloc(leases * sizeof(struct usage_report *));
    for (size_t i = 0; i < l->count; i++)
        if (is_of_node(l->objects[i]))
            l->query.nodes[l->query.count++] = istr_get(object_name(l->objects[i]));
    gate_usage(gate, &l->query);
    return true;
}
