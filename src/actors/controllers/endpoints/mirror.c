/* The EndpointSlice mirroring controller. When a user writes Endpoints for a Service without a selector, it maintains
 * EndpointSlices with the same content, so that clients only need to read EndpointSlices. */
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/common/recorder.h"
#include "actors/controllers/endpoints/slices.h"
#include "base/mem.h"
#include "proto/record/record.h"

enum {
    ENDPOINTS_PER_SLICE = 1000,
    ADDRESSES_PER_SUBSET = 1000, /* Further addresses are dropped, as in Kubernetes. */
};

static const char manager[] = "endpointslicemirroring-controller.k8s.io";

/* One subset, or several that have the same addresses and so share their slices. */
struct mirrored_subset {
    struct list link;
    struct mp ready, unready; /* The lists of addresses, which point into the source. */
    struct buf key;           /* The bytes of both lists. */
    struct record_list ports; /* The ports of all these subsets. */
    struct map port_names;
    unsigned count;
    struct slice_endpoint *endpoints[]; /* The references to the endpoints. */
};

/* The mirror of one Endpoints object. It exists while there are endpoints to mirror, or slices with its label. */
struct mirror_slices {
    struct slice_set set;
    struct object *source;   /* A reference to the version that is mirrored, or NULL. */
    struct mp_iter unread;   /* The subsets of `source` that have not been read. */
    struct list gathered;    /* The subsets whose endpoints have not been added to the set. */
    struct map by_addresses; /* Maps the key of a gathered subset to that subset. */
    size_t dropped;          /* The number of addresses beyond ADDRESSES_PER_SUBSET. */
    struct list subsets, old_subsets; /* The subsets of `source`, and of earlier versions. */
    bool is_busy;                     /* The slices for `source` have not all been written. */
    char key[]; /* The namespace, a slash, and the name of the Endpoints object. */
};

struct mirror {
    struct reconciler reconciler; /* The work items are Endpoints objects. */
    struct map slices;            /* Maps a key to its struct mirror_slices. */
    struct recorder *recorder;
};

static struct mirror *mirror_of(struct reconciler *r)
{
    return container_of(r, struct mirror, reconciler);
}

/* --- the wanted endpoints --- */

static void add_addresses(struct mirror_slices *m, struct mirrored_subset *s, struct mp addresses,
                          bool ready, struct str ports)
{
    buf_auto struct buf b = BUF_INIT;
    for (struct mp_iter it = mp_items(addresses);
         s->count < ADDRESSES_PER_SUBSET && mp_iter_next(&it);) {
        struct mp ip = mp_get(it.value, "ip");
        enum slice_type type = slice_type_of(mp_str(ip));
        if (type == SLICE_NO_TYPE) continue;
        buf_clear(&b);
        record_write(&b, RECORD(FIELD_ARRAY("addresses", FIELD_VALUE(NULL, ip)),
                                FIELD_MAP("conditions", FIELD_BOOL("ready", ready)),
                                FIELD_COPY("hostname", it.value), FIELD_COPY("nodeName", it.value),
                                FIELD_COPY("targetRef", it.value)));
        s->endpoints[s->count++] = slice_set_put(&m->set, type, ports, buf_str(&b));
    }
}

/* The names of a slice's ports must be unique, and a subset without ports stands for all ports. */
static bool subset_can_take(const struct mirrored_subset *s, struct mp ports)
{
    if (!s->ports.count || !ports.count) return false;
    mp_each(it, ports) {
        struct str name = mp_str(mp_get(it.value, "name"));
        if (!name.n || map_get(&s->port_names, name.p, name.n)) return false;
    }
    return s->port_names.count == s->ports.count;
}

static void subset_gather(struct mirror_slices *m, struct mp subset)
{
    struct mp ready = mp_get(subset, "addresses"), unready = mp_get(subset, "notReadyAddresses"),
              ports = mp_get(subset, "ports");
    buf_auto struct buf key = BUF_INIT;
    mp_put_str(&key, ready.raw);
    mp_put_str(&key, unready.raw);
    struct mirrored_subset *first = map_get(&m->by_addresses, key.data, key.len), *s = first;
    if (!s || !subset_can_take(s, ports)) {
        size_t most = (size_t)ready.count + unready.count;
        s = mem_zalloc(sizeof *s + most * sizeof(struct slice_endpoint *));
        s->ready = ready;
        s->unready = unready;
        list_push(&m->gathered, &s->link);
    }
    if (!first) {
        buf_append(&s->key, key.data, key.len);
        map_put(&m->by_addresses, s->key.data, s->key.len, s);
    }
    mp_each(it, ports) {
        struct str name = mp_str(mp_get(it.value, "name"));
        if (name.n) map_put(&s->port_names, name.p, name.n, s);
        record_list_add(&s->ports, FIELD_VALUE(NULL, it.value));
    }
}

static void subset_end_gathering(struct mirrored_subset *s)
{
    buf_free(&s->key);
    record_list_free(&s->ports);
    map_free(&s->port_names);
}

static void subset_add(struct mirror_slices *m, struct mirrored_subset *s)
{
    buf_auto struct buf ports = BUF_INIT;
    slice_put_ports(&ports, record_list_end(&s->ports));
    add_addresses(m, s, s->ready, true, buf_str(&ports));
    add_addresses(m, s, s->unready, false, buf_str(&ports));
    size_t given = (size_t)s->ready.count + s->unready.count;
    if (s->count == ADDRESSES_PER_SUBSET) m->dropped += given - s->count;
    subset_end_gathering(s);
    list_push(&m->subsets, &s->link);
}

/* Frees the first subset of the list. Returns false if there was none. */
static bool subset_free_first(struct mirror_slices *m, struct list *subsets)
{
    if (list_empty(subsets)) return false;
    struct mirrored_subset *s = container_of(list_shift(subsets), struct mirrored_subset, link);
    for (unsigned i = 0; i < s->count; i++) slice_set_release(&m->set, s->endpoints[i]);
    subset_end_gathering(s);
    mem_free(s);
    return true;
}

/* Starts to mirror another version, or nothing if `o` is NULL. */
static void source_set(struct mirror_slices *m, struct object *o)
{
    if (o && (!m->source || !uid_equal(&o->id->uid, &m->source->id->uid) ||
              !doc_same_at(o->body, m->source->body, "metadata.labels") ||
              !doc_same_at(o->body, m->source->body, "metadata.annotations")))
        slice_set_reread(&m->set);
    for (struct list *link; (link = list_shift(&m->subsets));) list_push(&m->old_subsets, link);
    for (struct list *link; (link = list_shift(&m->gathered));) list_push(&m->old_subsets, link);
    map_free(&m->by_addresses);
    m->dropped = 0;
    object_unref(m->source);
    m->source = o ? object_ref(o) : NULL;
    m->unread = mp_items(doc_path(o ? o->body : NULL, "subsets"));
}

/* The old subsets are freed last, so that an endpoint that is still wanted keeps its place. Returns false if the item
 * has yielded. */
static bool source_read(struct mirror_slices *m, struct work_item *item)
{
    while (mp_iter_next(&m->unread)) {
        subset_gather(m, m->unread.value);
        if (work_item_yields(item)) return false;
    }
    map_free(&m->by_addresses);
    for (struct list *link; (link = list_shift(&m->gathered));) {
        subset_add(m, container_of(link, struct mirrored_subset, link));
        if (work_item_yields(item)) return false;
    }
    while (subset_free_first(m, &m->old_subsets))
        if (work_item_yields(item)) return false;
    return true;
}

/* --- the index of existing slices --- */

static struct mirror_slices *slices_of(struct mirror *c, istr ns, struct str name, bool make)
{
    mem_auto char *key = mem_printf("%s/%.*s", ns, STR_ARGS(name));
    size_t n = strlen(key);
    struct mirror_slices *m = map_get(&c->slices, key, n);
    if (m || !make) return m;
    m = mem_zalloc(sizeof *m + n + 1);
    memcpy(m->key, key, n + 1);
    slice_set_init(&m->set, ENDPOINTS_PER_SLICE);
    list_init(&m->gathered);
    list_init(&m->subsets);
    list_init(&m->old_subsets);
    map_put(&c->slices, m->key, n, m);
    return m;
}

static void slices_free(struct mirror *c, struct mirror_slices *m)
{
    source_set(m, NULL);
    while (subset_free_first(m, &m->old_subsets)) continue;
    slice_set_free(&m->set);
    mem_free(map_del(&c->slices, m->key, strlen(m->key)));
}

static void slices_free_if_unused(struct mirror *c, struct mirror_slices *m)
{
    if (!m->source && !m->set.endpoints.count && !m->set.stored.count) slices_free(c, m);
}

static void mirror_clear(struct reconciler *r)
{
    struct mirror *c = mirror_of(r);
    struct mirror_slices *m;
    for (size_t i = 0; (m = map_next(&c->slices, &i));) slices_free(c, m);
    map_free(&c->slices);
}

/* Returns the name of the Endpoints object that the slice mirrors, or an empty string if the slice is not a mirror. */
static struct str mirrored_endpoints(const struct object *slice)
{
    if (!slice || slice->deleted_s) return (struct str){0};
    struct mp labels = object_labels(slice);
    if (!mp_is(mp_get(labels, "endpointslice.kubernetes.io/managed-by"), manager))
        return (struct str){0};
    return mp_str(mp_get(labels, "kubernetes.io/service-name"));
}

static void queue_mirrored(struct work_queue *q, const struct object *slice, uint64_t cause)
{
    struct str name = mirrored_endpoints(slice);
    if (name.n) work_queue_add(q, kind_endpoints, slice->id->ns, name, cause);
}

static void index_slice(struct mirror *c, const struct change *change)
{
    istr ns = change_object(change)->id->ns;
    struct str was = mirrored_endpoints(change->before), is = mirrored_endpoints(change->after);
    if (was.n && !str_eq(was, is)) {
        struct mirror_slices *m = slices_of(c, ns, was, true);
        slice_set_forget(&m->set, change->before);
        slices_free_if_unused(c, m);
        queue_mirrored(&c->reconciler.queue, change->before, change->revision);
    }
    if (!is.n) return;
    slice_set_store(&slices_of(c, ns, is, true)->set, change->after);
    queue_mirrored(&c->reconciler.queue, change->after, change->revision);
}

/* --- reconciling --- */

static bool wants_mirror(const struct object *endpoints, const struct object *service)
{
    static const char skip[] = "endpointslice.kubernetes.io/skip-mirror",
                      election[] = "control-plane.alpha.kubernetes.io/leader";
    if (!endpoints || !service) return false;
    return !doc_path(service->body, "spec.selector").count &&
           !mp_is(mp_get(object_labels(endpoints), skip), "true") &&
           mp_get(doc_path(endpoints->body, "metadata.annotations"), election).type == MP_END;
}

static void mirror_reconcile(struct reconciler *r, struct work_item *item)
{
    struct str name = work_item_name(item);
    struct object *o = world_get(r->world, kind_endpoints, item->ns, name);
    if (!wants_mirror(o, world_get(r->world, kind_service, item->ns, name))) o = NULL;
    struct mirror_slices *m = slices_of(mirror_of(r), item->ns, name, o != NULL);
    if (!m) return;
    /* One version is finished before the next is read, so that frequent updates cannot prevent all writes. */
    bool finishes = m->is_busy && !item->is_retry && o && m->source &&
                    uid_equal(&o->id->uid, &m->source->id->uid);
    if (o != m->source && !finishes) source_set(m, o);
    const struct slice_job job = {.item = item,
                                  .user = r->queue.user,
                                  .owner = m->source,
                                  .manager = str_of(manager),
                                  .copies_annotations = true};
    m->is_busy = !source_read(m, item) || !slice_set_write(&m->set, &job);
    if (m->dropped && !m->is_busy) {
        recorder_event(mirror_of(r)->recorder, m->source, "Warning", "TooManyAddressesToMirror",
                       "%zu addresses get no traffic, because only %d of each subset are mirrored; "
                       "write EndpointSlices instead",
                       m->dropped, ADDRESSES_PER_SUBSET);
        m->dropped = 0;
    }
    if (o != m->source) work_item_poll_at(item, r->queue.now_ms);
    slices_free_if_unused(mirror_of(r), m);
}

static void mirror_changed(struct reconciler *r, const struct change *change)
{
    const struct object *any = change_object(change), *before = change->before,
                        *after = change->after;
    const struct kind *kind = any->id->kind;
    if (kind == kind_endpointslice)
        index_slice(mirror_of(r), change);
    else if (kind == kind_endpoints ||
             (kind == kind_service && (!before || !after || before->body != after->body)))
        work_queue_add(&r->queue, kind_endpoints, any->id->ns, object_name(any), change->revision);
}

/* Both sides are queued, because Endpoints may lack their slices and slices may have lost their Endpoints. */
static void mirror_add_all(struct reconciler *r)
{
    work_queue_add_all(&r->queue, kind_endpoints);
    work_queue_scan(&r->queue, kind_endpointslice, NULL, queue_mirrored, 0);
}

static void mirror_init(struct reconciler *r, const struct controller_times *times)
{
    (void)times;
    mirror_of(r)->recorder =
        recorder_new(r->system, "endpoint-slice-mirroring-controller", r->queue.user);
}

static void mirror_free(struct reconciler *r)
{
    mirror_clear(r);
    recorder_free(mirror_of(r)->recorder);
}

static const struct reconciler_type mirror_type = {
    .name = "endpointslice-mirroring",
    .user = "system:serviceaccount:kube-system:endpointslicemirroring-controller",
    .size = sizeof(struct mirror),
    .respects_budget = true,
    .takes = "endpointslices.discovery.k8s.io",
    .init = mirror_init,
    .free = mirror_free,
    .changed = mirror_changed,
    .restored = mirror_clear,
    .add_all = mirror_add_all,
    .reconcile = mirror_reconcile};
const struct controller endpointslice_mirroring_controller = {.duties = {"endpointslicemirroring"},
                                                              .reconciler = &mirror_type};
