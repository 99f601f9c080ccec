/* Publishes the node's CSI drivers to the masters. Their topology goes into the Node's labels, their node IDs go into
 * an annotation, and both go into the CSINode. The CSINode is created even without drivers, because it tells the
 * scheduler that this agent supports CSI. */
#include "node/csi/csi_internal.h"

#include "base/clock.h"
#include "base/trace.h"
#include "node/api/api_calls.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"

#define CSI_NODES "/apis/storage.k8s.io/v1/csinodes"
#define NODE_IDS  "csi.volume.kubernetes.io/nodeid"
/* The attach/detach controller of Kubernetes attaches volumes only to nodes that have this annotation. */
#define MASTERS_ATTACH "volumes.kubernetes.io/controller-managed-attach-detach"

enum { ANNOUNCE_AGAIN_MS = 300 * 1000, ANNOUNCE_BACKOFF_MAX_MS = 10 * 1000 };

static char *node_path(const struct csi *c)
{
    return mem_printf("/api/v1/nodes/%s", c->options.node);
}

static int patch_metadata(struct csi *c, const char *field, struct mp values, struct error *err)
{
    mem_auto char *path = node_path(c);
    struct buf buf_auto b = BUF_INIT;
    record_write(&b, RECORD(FIELD_MAP("metadata", FIELD_VALUE(field, values))));
    return api_write(c->options.api, "PATCH", path, buf_str(&b), NULL, err);
}

static int node_label(struct csi *c, struct mp node, struct mp topology, struct error *err)
{
    bool lacks = false;
    mp_each(it, topology) {
        struct mp there = mp_get_str(mp_path(node, "metadata.labels"), it.key);
        lacks |= there.type != MP_STR;
        if (there.type == MP_STR && !str_eq(there.s, it.value.s))
            return error_set(err, E_EXISTS,
                             "its topology has %.*s=%.*s, but the node's label says \"%.*s\": "
                             "remove the label, or correct the driver",
                             STR_ARGS(it.key), STR_ARGS(it.value.s), STR_ARGS(there.s));
    }
    int rc = lacks ? patch_metadata(c, "labels", topology, err) : 0;
    return rc == E_DENIED ? error_wrap(err, E_EXISTS, "its topology") : rc;
}

int csi_node_label(struct csi *c, struct mp topology, struct error *err)
{
    mem_auto char *path = node_path(c);
    struct buf buf_auto node = BUF_INIT;
    if (!topology.count) return 0;
    pthread_mutex_lock(&c->writing);
    int rc = api_get(c->options.api, path, &node, err);
    if (rc == 0) rc = node_label(c, mp_read_buf(&node), topology, err);
    pthread_mutex_unlock(&c->writing);
    return rc;
}

/* --- all drivers --- */

/* A copy of the registered drivers. It is needed because the lock is not held during calls to the masters. */
struct driver_list {
    struct buf entries;    /* The value for spec.drivers of the CSINode. */
    struct buf ids;        /* A map from each driver's name to its ID for this node. */
    struct buf topologies; /* An array with the topology labels of each driver. */
};

static int plugin_order(const void *a, const void *b)
{
    return strcmp((*(struct csi_plugin *const *)a)->driver.name,
                  (*(struct csi_plugin *const *)b)->driver.name);
}

static void add_driver(const struct csi_plugin *p, struct record_list *entries)
{
    record_list_auto struct record_list keys = {0};
    mp_each(it, doc_root(p->topology)) record_list_add(&keys, FIELD_TEXT(NULL, it.key));
    record_list_add(
        entries,
        RECORD(FIELD_TEXT("name", p->driver.name), FIELD_TEXT("nodeID", p->driver.node_id),
               OMIT_EMPTY(FIELD_LIST("topologyKeys", &keys)),
               FIELD_IF(p->driver.most_volumes,
                        FIELD_MAP("allocatable", FIELD_INT("count", p->driver.most_volumes)))));
}

static void drivers_copy(struct csi *c, struct driver_list *out)
{
    pthread_mutex_lock(&c->lock);
    mem_auto struct csi_plugin **all = mem_alloc((c->drivers.count + 1) * sizeof(void *));
    uint32_t count = 0;
    for (size_t i = 0; (all[count] = map_next(&c->drivers, &i));) count++;
    qsort(all, count, sizeof(void *), plugin_order);
    record_list_auto struct record_list entries = {0}, ids = {0}, topologies = {0};
    for (uint32_t i = 0; i < count; i++) {
        add_driver(all[i], &entries);
        record_list_add_pair(&ids, str_of(all[i]->driver.name),
                             FIELD_TEXT(NULL, all[i]->driver.node_id));
        record_list_add(&topologies, FIELD_VALUE(NULL, doc_root(all[i]->topology)));
    }
    record_write(&out->entries, FIELD_LIST(NULL, &entries));
    record_write(&out->ids, RECORD(FIELD_PAIRS(&ids)));
    record_write(&out->topologies, FIELD_LIST(NULL, &topologies));
    pthread_mutex_unlock(&c->lock);
}

static int node_annotate(struct csi *c, struct mp node, struct mp ids, struct error *err)
{
    struct buf buf_auto json = BUF_INIT, b = BUF_INIT;
    if (ids.count) json_write(ids, &json);
    if (str_eq(mp_str(mp_get(mp_path(node, "metadata.annotations"), NODE_IDS)), buf_str(&json)))
        return 0;
    record_write(
        &b, RECORD(FIELD_TEXT(MASTERS_ATTACH, "true"), NULL_IF_EMPTY(FIELD_TEXT(NODE_IDS, &json))));
    return patch_metadata(c, "annotations", mp_read_buf(&b), err);
}

static void put_csi_node(const struct csi *c, struct mp node, struct mp entries, struct buf *b)
{
    struct record_field name = FIELD_TEXT("name", c->options.node);
    struct record_field owner = RECORD(FIELD_TEXT("apiVersion", "v1"), FIELD_TEXT("kind", "Node"),
                                       name, FIELD_TEXT("uid", mp_path(node, "metadata.uid")));
    record_write(b, RECORD(FIELD_TEXT("apiVersion", "storage.k8s.io/v1"),
                           FIELD_TEXT("kind", "CSINode"),
                           FIELD_MAP("metadata", name, FIELD_ARRAY("ownerReferences", owner)),
                           FIELD_MAP("spec", FIELD_VALUE("drivers", entries))));
}

static bool csi_node_is_current(struct mp old, struct mp node, struct mp entries)
{
    struct mp owner = mp_at(mp_path(old, "metadata.ownerReferences"), 0);
    struct mp drivers = mp_path(old, "spec.drivers");
    return mp_same(mp_get(owner, "uid"), mp_path(node, "metadata.uid")) &&
           (entries.count ? mp_same(drivers, entries) : !drivers.count);
}

static int csi_node_write(struct csi *c, struct mp node, struct mp entries, struct error *err)
{
    struct node_api *api = c->options.api;
    mem_auto char *path = mem_printf(CSI_NODES "/%s", c->options.node);
    struct buf buf_auto old = BUF_INIT, body = BUF_INIT;
    put_csi_node(c, node, entries, &body);
    int rc = api_get(api, path, &old, err);
    if (rc == 0 && csi_node_is_current(mp_read_buf(&old), node, entries)) return 0;
    if (rc == 0) rc = api_write(api, "PATCH", path, buf_str(&body), NULL, err);
    if (rc == E_INVALID) {
        /* A driver's node ID or topology has changed. Those fields are immutable, so the CSINode is re-created. */
        rc = api_write(api, "DELETE", path, (struct str){0}, NULL, err);
        if (rc == 0) rc = E_NOTFOUND;
    }
    return rc == E_NOTFOUND ? api_write(api, "POST", CSI_NODES, buf_str(&body), NULL, err) : rc;
}

static int announce(struct csi *c, const struct driver_list *drivers, struct error *err)
{
    mem_auto char *path = node_path(c);
    struct buf buf_auto answer = BUF_INIT;
    int rc = api_get(c->options.api, path, &answer, err);
    struct mp node = mp_read_buf(&answer);
    struct mp_iter it = mp_items(mp_read_buf(&drivers->topologies));
    while (rc == 0 && mp_iter_next(&it)) {
        rc = node_label(c, node, it.value, err);
        /* Someone has changed the label since the driver registered, which must not block the rest of the update. */
        if (rc == E_EXISTS) rc = 0;
    }
    if (rc == 0) rc = node_annotate(c, node, mp_read_buf(&drivers->ids), err);
    return rc < 0 ? rc : csi_node_write(c, node, mp_read_buf(&drivers->entries), err);
}

static void announce_run(void *arg)
{
    struct csi *c = arg;
    struct driver_list drivers = {0};
    struct error err = {0};
    pthread_mutex_lock(&c->writing);
    drivers_copy(c, &drivers);
    int rc = announce(c, &drivers, &err);
    pthread_mutex_unlock(&c->writing);
    buf_free(&drivers.entries), buf_free(&drivers.ids), buf_free(&drivers.topologies);
    pthread_mutex_lock(&c->lock);
    unsigned before_ms = c->announce_backoff_ms;
    if (rc < 0) {
        csi_due_by(&c->announce_ms,
                   csi_back_off(c, &c->announce_backoff_ms, ANNOUNCE_BACKOFF_MAX_MS));
    } else {
        c->announce_backoff_ms = 0;
        if (c->drivers.count) csi_due_by(&c->announce_ms, clock_now_ms() + ANNOUNCE_AGAIN_MS);
    }
    if (before_ms < c->announce_backoff_ms && c->announce_backoff_ms == ANNOUNCE_BACKOFF_MAX_MS)
        trace_warn("csi", "cannot update the node's CSINode, retrying: %s", err.text);
    c->announcing = false;
    pthread_mutex_unlock(&c->lock);
}

void csi_announce_start(struct csi *c, uint64_t now_ms, uint64_t *next_ms)
{
    const struct csi_plugin *p;
    if (c->announcing || c->announce_ms == UINT64_MAX) return;
    /* Wait for plugins that are still registering. The CSINode may already list their drivers, and writing it now would
     * remove them briefly. */
    for (size_t i = 0; (p = map_next(&c->plugins, &i));)
        if (p->busy && !p->registered && now_ms < p->found_ms + c->times.quiet_ms) return;
    if (now_ms < c->announce_ms) {
        csi_due_by(next_ms, c->announce_ms);
        return;
    }
    c->announcing = csi_spawn(c, announce_run, c);
    if (c->announcing) c->announce_ms = UINT64_MAX;
}

void csi_announce(struct csi *c)
{
    pthread_mutex_lock(&c->lock);
    c->announce_ms = 0;
    pthread_cond_broadcast(&c->changed);
    pthread_mutex_unlock(&c->lock);
}
