#include "actors/scheduler/nodes/node_table.h"

#include "base/mem.h"
#include "base/work.h"
#include "proto/node/node_features.h"
#include "proto/object/condition.h"

#include <assert.h>
#include <xxhash.h>

static uint64_t node_name_hash(istr name)
{
    uint64_t hash = (uintptr_t)name * 0x9e3779b97f4a7c15ULL;
    return hash ^ hash >> 32;
}

static uint64_t node_row_hash(const void *row)
{
    return node_name_hash(((const struct node_row *)row)->name);
}

static bool node_row_has_name(const void *row, const void *name)
{
    return ((const struct node_row *)row)->name == name;
}

void node_table_init(struct node_table *t)
{
    *t = (struct node_table){.by_name.hash = node_row_hash, .zone_count = 1};
}

static void node_row_free(struct node_row *row)
{
    object_unref(row->object);
    extended_free(&row->extended_allocatable);
    extended_free(&row->extended_used);
    host_ports_free(&row->ports);
    mem_free(row->same);
}

void node_table_clear(struct node_table *t)
{
    for (uint32_t i = 0; i < t->count; i++) node_row_free(&t->rows[i]);
    hash_set_free(&t->by_name);
    t->count = t->present = t->free = 0;
    memset(t->zone_nodes, 0, sizeof t->zone_nodes);
    /* Overflowing the change log forces all derived data to be rebuilt. */
    t->sequence += NODE_LOG;
}

void node_table_free(struct node_table *t)
{
    node_table_clear(t);
    mem_free(t->rows);
    mem_free(t->tiebreak);
}

int64_t node_table_index(const struct node_table *t, istr name)
{
    work_add(WORK_LOOKUP);
    const struct node_row *row =
        hash_set_find(&t->by_name, node_name_hash(name), node_row_has_name, name);
    return row ? row - t->rows : -1;
}

int64_t node_table_prefetch(const struct node_table *t, istr name)
{
    const struct node_row *row = hash_set_guess(&t->by_name, node_name_hash(name));
    if (!row) return -1;
    __builtin_prefetch(row);
    __builtin_prefetch(&row->used);
    __builtin_prefetch(&row->extended_allocatable);
    __builtin_prefetch(&row->same);
    return row - t->rows;
}

bool node_table_before(const struct node_table *t, uint32_t a, uint32_t b)
{
    if (t->tiebreak[a] != t->tiebreak[b]) return t->tiebreak[a] < t->tiebreak[b];
    istr one = t->rows[a].name, other = t->rows[b].name;
    return one && other ? strcmp(one, other) < 0 : a < b;
}

void node_table_reserve(struct node_table *t, size_t rows)
{
    if (rows <= t->cap) return;
    while (t->cap < rows) t->cap = t->cap ? t->cap * 2 : 64;
    t->rows = mem_resize(t->rows, t->cap * sizeof *t->rows);
    t->tiebreak = mem_resize(t->tiebreak, t->cap * sizeof *t->tiebreak);
    hash_set_free(&t->by_name); /* The set points into the rows, which have moved. */
    for (uint32_t i = 0; i < t->count; i++)
        if (t->rows[i].name) hash_set_add(&t->by_name, node_row_hash(&t->rows[i]), &t->rows[i]);
}

uint32_t node_table_make(struct node_table *t, istr name)
{
    int64_t known = node_table_index(t, name);
    if (known >= 0) return (uint32_t)known;
    uint32_t index;
    if (t->free) {
        index = t->free - 1;
        t->free = t->rows[index].next_free;
    } else {
        node_table_reserve(t, t->count + 1);
        index = t->count++;
    }
    struct node_row *row = &t->rows[index];
    *row = (struct node_row){.name = name, .version = ++t->versions};
    t->tiebreak[index] = XXH3_64bits(name, strlen(name));
    hash_set_add(&t->by_name, node_row_hash(row), row);
    return index;
}

void node_table_touch(struct node_table *t, uint32_t index)
{
    work_add(WORK_STEP);
    t->changed[t->sequence++ & (NODE_LOG - 1)] = index;
}

void node_table_renew(struct node_table *t, istr name)
{
    int64_t index = node_table_index(t, name);
    if (index < 0) return;
    t->rows[index].version = ++t->versions;
    node_table_touch(t, (uint32_t)index);
}

void node_table_set_devices(struct node_table *t, istr name, struct node_devices devices)
{
    int64_t index = node_table_index(t, name);
    if (index < 0 || !memcmp(&t->rows[index].devices, &devices, sizeof devices)) return;
    t->rows[index].devices = devices;
    node_table_touch(t, (uint32_t)index);
}

/* Frees the row if it has neither a Node object nor any pods. */
static void node_table_settle(struct node_table *t, uint32_t index)
{
    struct node_row *row = &t->rows[index];
    if (row->object || row->pods) return;
    assert(!row->ports.count);
    hash_set_remove(&t->by_name, node_row_hash(row), row);
    node_row_free(row);
    *row = (struct node_row){.version = ++t->versions, .next_free = t->free};
    t->free = index + 1;
}

static uint32_t zone_of(struct node_table *t, const struct object *node)
{
    struct mp labels = object_labels(node);
    struct str zone = mp_str(mp_get(labels, "topology.kubernetes.io/zone"));
    if (!zone.n) zone = mp_str(mp_get(labels, "failure-domain.beta.kubernetes.io/zone"));
    if (!zone.n) return 0;
    uint32_t unused = t->zone_count;
    for (uint32_t i = 1; i < t->zone_count; i++) {
        if (str_is(zone, t->zones[i])) return i;
        if (!t->zone_nodes[i]) unused = i;
    }
    if (unused == ZONES_MAX) return 0;
    t->zone_count += unused == t->zone_count;
    t->zones[unused] = istr_get(zone);
    return unused;
}

static void row_set_zone(struct node_table *t, struct node_row *row, uint32_t zone)
{
    if (row->zone) t->zone_nodes[row->zone]--;
    if (zone) t->zone_nodes[zone]++;
    row->zone = zone;
}

/* Reads the node's readiness, features and allocatable resources. Returns whether they changed. */
static bool row_read_status(const struct node_table *t, struct node_row *row, struct mp status)
{
    struct mp allocatable = mp_get(status, "allocatable");
    if (allocatable.type != MP_MAP) allocatable = mp_get(status, "capacity");
    struct extended extended;
    struct resource_row amounts = resource_row_of_node(allocatable, &extended);
    int64_t pods = resource_count(mp_get(allocatable, "pods"));
    uint32_t pods_max = pods > UINT32_MAX ? UINT32_MAX : (uint32_t)pods;
    bool ready =
        t->ignores_readiness || condition_is_true(mp_get(status, "conditions"), STR("Ready"));
    bool unreachable =
        !ready &&
        mp_is(mp_get(status_condition(row->object->status, "Ready"), "status"), "Unknown");
    bool changed = ready != row->ready || unreachable != row->unreachable ||
                   pods_max != row->pods_max ||
                   !extended_equal(&extended, &row->extended_allocatable) ||
                   memcmp(&amounts, &row->allocatable, sizeof amounts) != 0;
    uint32_t lacking = node_features_lacking(status);
    changed |= lacking != row->lacking;
    row->lacking = lacking;
    row->ready = ready;
    row->unreachable = unreachable;
    row->pods_max = pods_max;
    row->allocatable = amounts;
    extended_free(&row->extended_allocatable);
    row->extended_allocatable = extended;
    return changed;
}

bool node_table_put(struct node_table *t, struct object *node)
{
    uint32_t index = node_table_make(t, istr_get(object_name(node)));
    struct node_row *row = &t->rows[index];
    struct object *before = row->object;
    bool changed = !before || before->body != node->body;
    row->object = object_ref(node);
    t->present += before == NULL;
    if (changed) {
        struct mp spec = doc_path(node->body, "spec");
        row->unschedulable = mp_bool(mp_get(spec, "unschedulable"), false);
        struct mp taints = mp_get(spec, "taints");
        row->tainted = taints.type == MP_ARRAY && taints.count > 0;
        row_set_zone(t, row, zone_of(t, node));
    }
    if (!before || !status_is(before->status, node->status))
        changed |= row_read_status(t, row, doc_root(status_doc(node->status)));
    object_unref(before);
    if (!changed) return false;
    row->version = ++t->versions;
    node_table_touch(t, index);
    return true;
}

void node_table_drop(struct node_table *t, istr name)
{
    int64_t index = node_table_index(t, name);
    if (index < 0 || !t->rows[index].object) return;
    struct node_row *row = &t->rows[index];
    object_unref(row->object);
    row->object = NULL; /* The row is kept while pods are bound to it. */
    row_set_zone(t, row, 0);
    row->version = ++t->versions;
    t->present--;
    node_table_touch(t, (uint32_t)index);
    node_table_settle(t, (uint32_t)index);
}

struct same_pods *node_row_same(const struct node_row *row, const struct pod_view *pod)
{
    /* The search runs backward, because the most recently added view is the most likely one. */
    for (uint32_t i = row->same_count; i-- > 0;)
        if (row->same[i].view == pod) return &row->same[i];
    return NULL;
}

void node_table_leave(struct node_table *t, uint32_t index, const struct pod_view *pod, int more)
{
    struct same_pods *same = node_row_same(&t->rows[index], pod);
    assert(same && (int64_t)same->leaving + more >= 0);
    same->leaving += (uint32_t)more;
}

struct node_row node_row_copy(const struct node_row *row)
{
    struct node_row copy = *row;
    copy.extended_used = (struct extended){0};
    extended_add(&copy.extended_used, &row->extended_used, 1);
    return copy;
}

void node_row_count(struct node_row *row, const struct pod_view *pod, int sign)
{
    for (unsigned i = 0; i < RESOURCE_FIXED; i++)
        row->used.amount[i] += sign * (__int128)pod->requests.amount[i];
    row->pods += (uint32_t)sign;
    extended_add(&row->extended_used, &pod->extended, sign);
}

void node_table_add_pod(struct node_table *t, uint32_t index, const struct pod_view *pod,
                        bool is_first)
{
    struct node_row *row = &t->rows[index];
    struct same_pods *same = is_first ? NULL : node_row_same(row, pod);
    if (same) {
        same->count++;
    } else {
        mem_grow(row->same, row->same_count, row->same_cap, 1);
        row->same[row->same_count++] = (struct same_pods){.view = pod, .count = 1};
    }
    host_ports_add(&row->ports, &pod->ports);
    node_row_count(row, pod, 1);
    node_table_touch(t, index);
}

void node_table_remove_pod(struct node_table *t, uint32_t index, const struct pod_view *pod)
{
    struct node_row *row = &t->rows[index];
    struct same_pods *same = node_row_same(row, pod);
    assert(same && same->count > same->leaving);
    if (!--same->count) *same = row->same[--row->same_count];
    host_ports_drop(&row->ports, &pod->ports);
    node_row_count(row, pod, -1);
    node_table_touch(t, index);
    node_table_settle(t, index);
}
