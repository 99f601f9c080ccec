/* Writes the ordinary Services and EndpointSlices through which nodes learn about imported Services. */
#include "actors/admission/addresses/service_families.h"
#include "actors/admission/addresses/service_range.h"
#include "actors/controllers/multicluster/multicluster_internal.h"
#include "base/hash.h"
#include "base/mem.h"
#include "kube/multicluster/export.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/names.h"

#include <stdio.h>

#define SLICE_MANAGER "multicluster-controller.logship.io"

/* Every release of the standard serves v1alpha1. */
#define FIELD_IMPORT_OWNER(import)                                                                 \
    FIELD_ARRAY("ownerReferences",                                                                 \
                RECORD(FIELD_TEXT("apiVersion", CLUSTERSET_GROUP "/v1alpha1"),                     \
                       FIELD_TEXT("kind", "ServiceImport"),                                        \
                       FIELD_TEXT("name", object_name(import)),                                    \
                       FIELD_UID("uid", &(import)->id->uid), FIELD_BOOL("controller", true)))

/* --- the derived Service --- */

struct wanted_families {
    const char *names[2];
    unsigned count;
};

/* Returns the families of the oldest export for which this cluster has Service ranges. A Service cannot change its
 * first family, so that of the existing Service stays first. */
static struct wanted_families choose_families(const struct import_work *w, bool is_headless,
                                              struct mp old)
{
    const struct import_ranges ranges = own_cluster_service_ranges(w->item->queue->system);
    struct wanted_families f = {0};
    for (struct mp_iter it = mp_items(mp_get(w->merged.oldest.spec, "ipFamilies"));
         f.count < 2 && mp_iter_next(&it);) {
        uint8_t size = mp_is(it.value, "IPv6") ? 16 : 4;
        bool is_supported = is_headless;
        for (unsigned i = 0; i < ranges.count; i++) is_supported |= ranges.at[i].first.size == size;
        if (is_supported) f.names[f.count++] = service_family_name(size);
    }
    if (f.count == 2 && mp_is(mp_at(mp_get(old, "ipFamilies"), 0), f.names[1]))
        f = (struct wanted_families){{f.names[1], f.names[0]}, 2};
    return f;
}

/* The last quarter of the Service range is kept for the cluster's own Services, whatever the peers export. Each
 * command in flight may be creating a Service. */
static bool has_spare_addresses(const struct work_queue *queue)
{
    struct system *s = queue->system;
    const struct import_ranges ranges = own_cluster_service_ranges(s);
    size_t used = world_count(system_world(s), kind_service) + queue->in_flight;
    for (unsigned i = 0; i < ranges.count; i++)
        if (used >= service_range_size(ranges.at[i]) / 4 * 3) return false;
    return true;
}

static struct doc *derived_body(const struct import_work *w, struct wanted_families f,
                                bool is_headless)
{
    record_list_auto struct record_list ports = {0}, ips = {0};
    struct mp oldest = w->merged.oldest.spec, old = doc_root(w->derived ? w->derived->body : NULL);
    struct mp metadata = mp_get(old, "metadata");
    mp_each(it, mp_read_buf(&w->merged.ports))
        record_list_add(&ports, RECORD(FIELD_ITEMS_OF(it.value),
                                       FIELD_VALUE("targetPort", mp_get(it.value, "port"))));
    if (is_headless) record_list_add(&ips, FIELD_TEXT(NULL, "None"));
    for (struct mp_iter it = mp_items(mp_path(old, "spec.clusterIPs"));
         !is_headless && ips.count < f.count && mp_iter_next(&it);)
        record_list_add(&ips, FIELD_TEXT(NULL, it.value));
    struct mp addresses = record_list_end(&ips);
    return RECORD_DOC(
        FIELD_EDIT("metadata", metadata,
                   FIELD_EDIT("labels", mp_get(metadata, "labels"),
                              FIELD_TEXT(CLUSTERSET_IMPORTED_LABEL, "true"),
                              FIELD_TEXT(CLUSTERSET_SERVICE_LABEL, w->name)),
                   FIELD_IMPORT_OWNER(w->import)),
        FIELD_MAP("spec", FIELD_TEXT("type", "ClusterIP"), OMIT_EMPTY(FIELD_LIST("ports", &ports)),
                  OMIT_EMPTY(FIELD_TEXT("clusterIP", mp_at(addresses, 0))),
                  FIELD_IF(addresses.count, FIELD_VALUE("clusterIPs", addresses)),
                  FIELD_ARRAY("ipFamilies", FIELD_TEXT(NULL, f.names[0]),
                              FIELD_IF(f.count > 1, FIELD_TEXT(NULL, f.names[1]))),
                  FIELD_TEXT("ipFamilyPolicy", f.count > 1 ? "RequireDualStack" : "SingleStack"),
                  FIELD_COPY("sessionAffinity", oldest),
                  FIELD_COPY("sessionAffinityConfig", oldest),
                  FIELD_COPY("internalTrafficPolicy", oldest),
                  FIELD_COPY("trafficDistribution", oldest)));
}

void derived_service_reconcile(struct import_work *w)
{
    enum { RECHECK_MS = 10 * 1000 };
    struct mp old = doc_path(w->derived ? w->derived->body : NULL, "spec");
    bool is_headless = mp_is(mp_get(w->merged.oldest.spec, "type"), "Headless");
    bool is_foreign = w->derived && !clusterset_is_imported(w->derived);
    struct wanted_families f = choose_families(w, is_headless, old);
    w->unready = "Pending";
    if (is_foreign || (!w->derived && !is_headless && !has_spare_addresses(w->item->queue))) {
        buf_printf(&w->message, "the Service %.*s cannot be created: %s", STR_ARGS(w->derived_name),
                   is_foreign ? "delete the existing Service with that name"
                              : "three quarters of the Service range are in use");
        work_item_poll_at(w->item, w->item->queue->now_ms + RECHECK_MS);
    } else if (!f.count) {
        w->unready = "IPFamilyNotSupported";
        buf_puts(&w->message,
                 "this cluster has no Service range in the IP family of the oldest export");
        multicluster_delete(w->item, w->derived);
    } else if (w->derived && (mp_is(mp_get(old, "clusterIP"), "None") != is_headless ||
                              !mp_is(mp_at(mp_get(old, "ipFamilies"), 0), f.names[0]))) {
        buf_printf(&w->message, "the Service %.*s is being replaced", STR_ARGS(w->derived_name));
        multicluster_delete(w->item, w->derived);
    } else {
        if (w->derived) w->unready = NULL;
        buf_printf(
            &w->message, "the Service %.*s %s", STR_ARGS(w->derived_name),
            w->derived
                ? "leads to the endpoints"
                : "is being created; if this persists, check the namespace's quota and events");
        multicluster_write(w->item, kind_service, w->derived_name, w->derived,
                           derived_body(w, f, is_headless));
    }
}

void marker_service_reconcile(struct multicluster *c, struct work_item *item)
{
    struct str name = work_item_name(item);
    const struct object *marker = world_get(c->reconciler.world, kind_service, item->ns, name);
    if (!c->id[0] && clusterset_is_imported(marker)) multicluster_delete(item, marker);
    if (!c->id[0] || marker) return;
    multicluster_write(
        item, kind_service, name, NULL,
        RECORD_DOC(FIELD_MAP("metadata",
                             FIELD_MAP("labels", FIELD_TEXT(CLUSTERSET_IMPORTED_LABEL, "true"))),
                   FIELD_MAP("spec", FIELD_TEXT("type", "ClusterIP"),
                             FIELD_TEXT("clusterIP", "None"), FIELD_TEXT("sessionAffinity", "None"),
                             FIELD_TEXT("internalTrafficPolicy", "Cluster"))));
}

/* --- the imported EndpointSlices --- */

/* Each EndpointSlice of an exporter has one copy here, so that a change of one pod rewrites only one slice. */
struct slice_copies {
    struct import_work *work;
    struct actor_list existing; /* The derived Service's slices, sorted by name. */
    bool *is_wanted;            /* The elements correspond to those of `existing`. */
    size_t outside;    /* The number of the current exporter's endpoints outside its ranges. */
    uint64_t settings; /* A hash of what all copies from the current exporter depend on. */
    unsigned built;    /* The number of copies that had to be computed. */
    bool has_yielded;
};

static int compare_name_with_actor(const void *name, const void *item)
{
    return str_cmp(*(const struct str *)name, actor_name(*(struct actor *const *)item));
}

static struct doc *copy_body(const struct import_work *w, const struct exporter *from,
                             struct mp slice, const struct object *old, size_t *outside)
{
    buf_auto struct buf ports = BUF_INIT, endpoints = BUF_INIT;
    merged_import_put_slice_ports(&w->merged, from->source.spec, slice, &ports);
    if (from->peer)
        *outside = import_ranges_put_endpoints(&from->peer->ranges, slice, &endpoints);
    else
        record_write(&endpoints, FIELD_ARRAY(NULL, FIELD_ITEMS_OF(mp_get(slice, "endpoints"))));
    struct mp traffic =
        mp_get(mp_get(w->merged.oldest.spec, "annotations"), CLUSTERSET_TRAFFIC_ANNOTATION);
    struct record_field labels =
        FIELD_MAP("labels", FIELD_TEXT("kubernetes.io/service-name", w->derived_name),
                  FIELD_TEXT("endpointslice.kubernetes.io/managed-by", SLICE_MANAGER),
                  FIELD_TEXT(CLUSTERSET_SERVICE_LABEL, w->name),
                  FIELD_TEXT(CLUSTERSET_SOURCE_LABEL, from->source.cluster),
                  FIELD_TEXT(CLUSTERSET_IMPORTED_LABEL, "true"),
                  FIELD_IF(from->peer && !mp_is(traffic, "Spread"),
                           FIELD_TEXT(CLUSTERSET_FALLBACK_LABEL, "true")));
    return RECORD_DOC(FIELD_EDIT("metadata", doc_path(old ? old->body : NULL, "metadata"), labels,
                                 FIELD_IMPORT_OWNER(w->import)),
                      FIELD_COPY("addressType", slice), FIELD_VALUE("endpoints", &endpoints),
                      FIELD_VALUE("ports", &ports));
}

/* Hashes everything that copy_body reads, apart from the two slices. */
static uint64_t hash_settings(const struct import_work *w, const struct exporter *from)
{
    const uint64_t parts[] = {hash_bytes(w->merged.ports.data, w->merged.ports.len),
                              hash_bytes(w->merged.oldest.spec.raw.p, w->merged.oldest.spec.raw.n),
                              hash_bytes(from->source.spec.raw.p, from->source.spec.raw.n),
                              from->peer ? from->peer->member->revision : 0,
                              w->import->id->created_revision};
    return hash_bytes(parts, sizeof parts);
}

/* `version` differs for each content of the source slice. */
static void copy_slice(struct slice_copies *s, const struct exporter *from, struct str source_name,
                       struct mp slice, uint64_t version)
{
    enum { COPIES_PER_STEP = 8 };
    const struct import_work *w = s->work;
    char hash[11];
    /* The address type is part of the name because a slice cannot change it. */
    mem_auto char *identity =
        mem_printf("%.*s/%.*s/%.*s", STR_ARGS(from->source.cluster), STR_ARGS(source_name),
                   STR_ARGS(mp_str(mp_get(slice, "addressType"))));
    name_of_hash(digest_of(identity, strlen(identity)).lane[0], hash);
    mem_auto char *text = mem_printf("%.*s-%s", STR_ARGS(w->derived_name), hash);
    const struct str name = str_of(text);
    struct actor **found = s->existing.count
                               ? bsearch(&name, s->existing.items, s->existing.count,
                                         sizeof(struct actor *), compare_name_with_actor)
                               : NULL;
    if (found) s->is_wanted[found - s->existing.items] = true;
    const struct object *old =
        world_get(w->controller->reconciler.world, kind_endpointslice, w->item->ns, name);
    if (old && !clusterset_is_imported(old)) return;

    struct map *checked = &w->controller->checked_copies;
    struct checked_copy copy = {.inputs = s->settings ^ version};
    const struct checked_copy *known =
        old ? map_get(checked, &old->id->uid, sizeof copy.uid) : NULL;
    if (known && known->inputs == copy.inputs) {
        s->outside += known->outside;
        return;
    }
    doc_auto struct doc *body = copy_body(w, from, slice, old, &copy.outside);
    s->outside += copy.outside;
    if (old && doc_same_at(old->body, body, NULL)) {
        copy.uid = old->id->uid;
        struct checked_copy *kept = mem_copy(&copy, sizeof copy);
        mem_free(map_del(checked, &copy.uid, sizeof copy.uid));
        map_put(checked, &kept->uid, sizeof kept->uid, kept);
    } else {
        multicluster_write(w->item, kind_endpointslice, name, old, doc_ref(body));
    }
    /* The next turn starts again at the first slice. A retry therefore goes on to the end, or else slices that are
     * always refused would keep the others from being written. */
    if (++s->built % COPIES_PER_STEP == 0 && !w->item->is_retry)
        s->has_yielded = work_item_yields(w->item);
}

static void copy_own_slices(struct slice_copies *s, const struct exporter *from)
{
    actor_list_auto struct actor_list own = {0};
    slice_index_find(s->work->controller, s->work->item->ns, s->work->name, &own);
    for (size_t i = 0; i < own.count && !s->has_yielded; i++) {
        const struct object *slice = own.items[i]->object;
        if (export_includes_slice(slice))
            copy_slice(s, from, object_name(slice), doc_root(slice->body), slice->revision);
    }
}

static void copy_peer_slices(struct slice_copies *s, const struct exporter *from)
{
    struct buf *message = &s->work->message;
    struct str id = from->source.cluster;
    if (from->peer->is_expired || from->peer->overlap.code) {
        buf_printf(message, "; those of %.*s are not used, see its ClusterSetMember", STR_ARGS(id));
        return;
    }
    /* Until the peer has answered this leader, the slices that an earlier leader wrote stay as they are. */
    for (size_t i = 0; !from->slices && i < s->existing.count; i++) {
        struct mp labels = object_labels(s->existing.items[i]->object);
        s->is_wanted[i] |= str_eq(mp_str(mp_get(labels, CLUSTERSET_SOURCE_LABEL)), id);
    }
    s->outside = 0;
    for (size_t i = 0; from->slices && i < from->slices->count && !s->has_yielded; i++) {
        const struct peer_slice *slice = &from->slices->at[i];
        copy_slice(s, from, slice->name, slice->body, slice->hash);
    }
    if (s->outside)
        buf_printf(message,
                   "; some of %.*s are not used, because they are outside the podRanges and "
                   "additionalRanges of its ClusterSetMember",
                   STR_ARGS(id));
}

bool derived_slices_reconcile(struct import_work *w)
{
    struct slice_copies s = {.work = w};
    slice_index_find(w->controller, w->item->ns, w->derived_name, &s.existing);
    s.is_wanted = mem_zalloc(s.existing.count + 1);
    for (unsigned i = 0; !w->unready && i < w->exporter_count; i++) {
        s.settings = hash_settings(w, &w->exporters[i]);
        (w->exporters[i].peer ? copy_peer_slices : copy_own_slices)(&s, &w->exporters[i]);
    }
    for (size_t i = 0; i < s.existing.count && !s.has_yielded; i++) {
        const struct object *slice = s.existing.items[i]->object;
        if (!s.is_wanted[i] && clusterset_is_imported(slice)) multicluster_delete(w->item, slice);
    }
    mem_free(s.is_wanted);
    actor_list_free(&s.existing);
    return !s.has_yielded;
}
