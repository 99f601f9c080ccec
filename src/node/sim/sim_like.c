/* Lets simulated nodes stand in for real ones, which are read from a list of Nodes as kubectl prints it. */
#include "node/sim/sim_internal.h"

#include "base/text_file.h"
#include "base/trace.h"
#include "kube/admission/nodes/node_restriction.h"
#include "proto/codec/json.h"
#include "proto/node/simulated_node.h"
#include "proto/object/condition.h"
#include "proto/record/record.h"
#include "proto/scalar/names.h"
#include "proto/scalar/quantity.h"

/* This caps the pods of one node, which reserves addresses for twice as many. */
enum { PODS_MAX = 10000 };

static unsigned like_pods(struct mp node)
{
    int64_t pods = 0;
    if (!quantity_value(mp_str(mp_path(node, "status.allocatable.pods")), &pods) || pods < 0)
        return 0;
    return pods < PODS_MAX ? (unsigned)pods : PODS_MAX;
}

static int like_add(struct sim_like *like, struct mp node, struct error *err)
{
    struct str name = mp_str(mp_path(node, "metadata.name"));
    const char *why = mp_is(mp_get(node, "kind"), "Node") ? name_check_dns_subdomain(name)
                                                          : "its kind is not Node";
    if (why)
        return error_set(err, E_INVALID, "'%.*s' cannot be simulated: %s", STR_ARGS(name), why);
    if (!object_condition_is_true(node, "Ready")) return 0;
    mem_grow(like->nodes, like->count, like->cap, 16);
    like->nodes[like->count++] = node;
    if (like_pods(node) > like->pods) like->pods = like_pods(node);
    return 0;
}

int sim_like_read(struct sim_like *like, struct str json, struct error *err)
{
    int rc = json_parse(json.p, json.n, &like->packed, err);
    if (rc) return rc;
    struct mp root = mp_read_buf(&like->packed), items = mp_get(root, "items");
    like->check = mp_get(root, "check");
    if (items.type != MP_ARRAY) return like_add(like, root, err);
    for (struct mp_iter it = mp_items(items); !rc && mp_iter_next(&it);)
        rc = like_add(like, it.value, err);
    return rc;
}

static void like_warn_of_labels(const struct sim_like *like, const char *path)
{
    for (size_t i = 0; i < like->count; i++)
        mp_each(it, mp_path(like->nodes[i], "metadata.labels")) {
            if (node_restriction_allows_label(it.key)) continue;
            trace_warn("node",
                       "a node may not give itself labels such as %.*s, so new Nodes lack them; to "
                       "keep them, run 'kubectl create -f %s' before this command",
                       STR_ARGS(it.key), path);
            return;
        }
}

int sim_like_load(struct sim_like *like, const char *path, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    int rc = text_file_read(path, &text, err);
    if (rc) return rc;
    rc = sim_like_read(like, buf_str(&text), err);
    if (!rc) like_warn_of_labels(like, path);
    return rc ? error_wrap(err, rc, "%s", path) : 0;
}

void sim_like_free(struct sim_like *like)
{
    buf_free(&like->packed);
    mem_free(like->nodes);
}

/* Appends the body from which the masters create the Node object if they do not already have it. A node may choose
 * neither its role nor a pod range of another cluster, and simulated pods need no range. */
void sim_like_put_body(struct mp node, struct buf *out)
{
    struct mp spec = mp_get(node, "spec");
    record_list_auto struct record_list labels = {0};
    mp_each(it, mp_path(node, "metadata.labels"))
        if (node_restriction_allows_label(it.key))
            record_list_add_pair(&labels, it.key, FIELD_VALUE(NULL, it.value));
    record_write(out, RECORD(FIELD_MAP("metadata", FIELD_MAP("labels", FIELD_PAIRS(&labels))),
                             FIELD_MAP("spec", FIELD_COPY("taints", spec),
                                       FIELD_COPY("unschedulable", spec))));
}
