#include "kube/defaults/adjust.h"

#include "base/map.h"
#include "base/mem.h"
#include "kube/defaults/tolerations.h"
#include "kube/devices/status.h"
#include "kube/patch/patch.h"
#include "proto/object/pod_claims.h"
#include "proto/record/record.h"
#include "proto/scalar/names.h"

#include <stdio.h>

#define OBSERVED "observedGeneration"

/* Appends the key-value pairs of a merge patch for the spec or the whole object, and returns their number. */
typedef uint32_t adjust_fn(struct mp now, struct mp old, struct buf *patch);

/* A client that replaces a pod may omit fields that were filled in for it. The pod therefore keeps its priority,
 * preemption policy and ephemeral containers, and the default tolerations are added again. */
static uint32_t adjust_pod(struct mp spec, struct mp old, struct buf *patch)
{
    static const char *const kept[] = {"priority", "preemptionPolicy", "ephemeralContainers"};
    if (old.type == MP_END) return 0;
    buf_auto struct buf tolerations = BUF_INIT;
    uint32_t pairs = 0;
    if (tolerations_add_defaults(mp_get(spec, "tolerations"), &tolerations)) {
        mp_put_z(patch, "tolerations");
        mp_put_raw(patch, (struct str){tolerations.data, tolerations.len});
        pairs++;
    }
    for (size_t i = 0; i < COUNT_OF(kept); i++) {
        struct mp before = mp_get(old, kept[i]);
        if (before.type == MP_END || mp_get(spec, kept[i]).type != MP_END) continue;
        mp_put_z(patch, kept[i]);
        mp_put(patch, before);
        pairs++;
    }
    return pairs;
}

/* Maintains the annotation that counts the changes to a DaemonSet's template. Clients cannot change it in an update. */
static uint32_t adjust_daemonset(struct mp doc, struct mp old, struct buf *patch)
{
    bool updates = old.type == MP_MAP;
    struct mp counted =
        mp_get(mp_path(updates ? old : doc, "metadata.annotations"), TEMPLATE_GENERATION);
    uint64_t number = 0;
    char text[24];
    if (!str_to_u64(mp_str(counted), &number) || !number) number = 1;
    number += updates && !mp_same(mp_path(doc, "spec.template"), mp_path(old, "spec.template"));
    snprintf(text, sizeof text, "%llu", (unsigned long long)number);
    mp_put_z(patch, "metadata");
    record_write(patch, RECORD(FIELD_MAP("annotations", FIELD_TEXT(TEMPLATE_GENERATION, text))));
    return 1;
}

/* The Secrets of a ServiceAccount are always in its own namespace, so each reference is reduced to its name. */
static uint32_t adjust_serviceaccount(struct mp doc, struct mp old, struct buf *patch)
{
    struct mp secrets = mp_get(doc, "secrets");
    bool plain = true;
    (void)old;
    mp_each(it, secrets) plain &= it.value.count == (mp_get(it.value, "name").type != MP_END);
    if (plain) return 0;
    mp_put_z(patch, "secrets");
    record_list_auto struct record_list names = {0};
    mp_each(it, secrets) record_list_add(&names, RECORD(FIELD_COPY("name", it.value)));
    record_write(patch, FIELD_LIST(NULL, &names));
    return 1;
}

static bool claims_always_had(struct mp source)
{
    struct mp kind = mp_get(source, "kind");
    struct str group = mp_str(mp_get(source, "apiGroup"));
    return (!group.n && mp_is(kind, "PersistentVolumeClaim")) ||
           (str_is(group, "snapshot.storage.k8s.io") && mp_is(kind, "VolumeSnapshot"));
}

/* The data source of a PersistentVolumeClaim has two fields, and a client may know only one, so each is copied to the
 * other. The older field, dataSource, accepts only claims and snapshots, and any other source in it is dropped. */
static uint32_t adjust_claim(struct mp spec, struct mp old, struct buf *patch)
{
    struct mp source = mp_get(spec, "dataSource"), ref = mp_get(spec, "dataSourceRef");
    if ((source.type == MP_END) == (ref.type == MP_END)) return 0;
    bool drop = ref.type == MP_END && !claims_always_had(source) &&
                mp_get(old, "dataSource").type == MP_END;
    mp_put_z(patch, ref.type == MP_END && !drop ? "dataSourceRef" : "dataSource");
    if (drop)
        mp_put_nil(patch);
    else
        mp_put(patch, ref.type == MP_END ? source : ref);
    return 1;
}

/* Whoever deallocates a ResourceClaim need not know what drivers reported about its devices, so that is dropped. */
static uint32_t adjust_device_statuses(struct mp status, struct mp old, struct buf *patch)
{
    struct mp devices = mp_get(status, "devices"), before = mp_get(old, "allocation");
    buf_auto struct buf kept = BUF_INIT;
    uint32_t count = 0;
    if (mp_get(status, "allocation").type == MP_MAP) return 0;
    mp_each(it, devices) {
        if (device_status_find(before, it.value) >= 0) continue;
        mp_put(&kept, it.value);
        count++;
    }
    if (count == mp_items(devices).left) return 0;
    mp_put_z(patch, "devices");
    if (count) {
        mp_put_array(patch, count);
        mp_put_raw(patch, buf_str(&kept));
    } else {
        mp_put_nil(patch);
    }
    return 1;
}

/* Returns the observedGeneration of the first condition of this type. Only the first few are searched, which bounds the
 * cost for a pod with very many conditions. */
static struct mp observed_by(struct mp conditions, struct mp type)
{
    enum { SEARCHED_MAX = 64 };
    struct mp_iter it = mp_items(conditions);
    for (unsigned i = 0; i < SEARCHED_MAX && mp_iter_next(&it); i++)
        if (mp_same(mp_get(it.value, "type"), type)) return mp_get(it.value, OBSERVED);
    return (struct mp){0};
}

/* An older client drops observedGeneration from a pod's status and conditions, so a missing one is kept. */
static uint32_t adjust_pod_status(struct mp status, struct mp old, struct buf *patch)
{
    record_list_auto struct record_list conditions = {0};
    struct mp before = mp_get(old, "conditions");
    bool keeps_own =
        mp_get(old, OBSERVED).type != MP_END && mp_get(status, OBSERVED).type == MP_END;
    bool keeps_other = false;
    if (str_eq(status.raw, old.raw)) return 0;
    mp_each(it, mp_get(status, "conditions")) {
        struct mp kept = mp_get(it.value, OBSERVED).type == MP_END
                             ? observed_by(before, mp_get(it.value, "type"))
                             : (struct mp){0};
        keeps_other |= kept.type != MP_END;
        record_list_add(&conditions,
                        RECORD(FIELD_ITEMS_OF(it.value),
                               FIELD_IF(kept.type != MP_END, FIELD_VALUE(OBSERVED, kept))));
    }
    if (keeps_own) {
        mp_put_z(patch, OBSERVED);
        mp_put(patch, mp_get(old, OBSERVED));
    }
    if (keeps_other) {
        mp_put_z(patch, "conditions");
        record_write(patch, FIELD_LIST(NULL, &conditions));
    }
    return (uint32_t)keeps_own + keeps_other;
}

static struct str topology_host(struct mp endpoint)
{
    return mp_str(mp_get(mp_get(endpoint, "deprecatedTopology"), "kubernetes.io/hostname"));
}

/* Only v1beta1 can write the topology of endpoints. A change through v1 drops it, but keeps the names of the nodes that
 * the stored slice has there. */
static uint32_t adjust_endpoint_slice(struct mp doc, struct mp old, struct buf *patch)
{
    static const char topology[] = "deprecatedTopology";
    struct mp endpoints = mp_get(doc, "endpoints"), before = mp_get(old, "endpoints");
    record_list_auto struct record_list list = {0};
    struct map hosts = {0};
    if (!mp_is(mp_get(doc, "apiVersion"), "discovery.k8s.io/v1") || !endpoints.count ||
        !memmem(endpoints.raw.p, endpoints.raw.n, topology, strlen(topology)) ||
        mp_same(endpoints, before))
        return 0;
    mp_each(it, before) {
        struct str host = topology_host(it.value);
        if (!name_check_dns_subdomain(host)) map_put(&hosts, host.p, host.n, &hosts);
    }
    mp_each(it, endpoints) {
        struct str host = topology_host(it.value);
        bool moves = host.n && mp_get(it.value, "nodeName").type == MP_END &&
                     map_get(&hosts, host.p, host.n);
        record_list_add(&list, FIELD_EDIT(NULL, it.value, FIELD_REMOVED(topology),
                                          FIELD_IF(moves, FIELD_TEXT("nodeName", host))));
    }
    map_free(&hosts);
    mp_put_z(patch, "endpoints");
    record_write(patch, FIELD_LIST(NULL, &list));
    return 1;
}

static const struct adjustment {
    const struct kind *const *kind;
    const char *part; /* The top-level field that `fn` adjusts, or NULL for the whole object. */
    adjust_fn *fn;
    adjust_fn *legacy_fn; /* Replaces `fn` under legacy behavior, or is NULL. */
} adjustments[] = {
    {.kind = &kind_service,
     .part = "spec",
     .fn = adjust_service,
     .legacy_fn = adjust_service_legacy},
    {.kind = &kind_pod, .part = "spec", .fn = adjust_pod},
    {.kind = &kind_pod, .part = "status", .fn = adjust_pod_status},
    {.kind = &kind_endpointslice, .fn = adjust_endpoint_slice},
    {.kind = &kind_pvc, .part = "spec", .fn = adjust_claim},
    {.kind = &kind_resourceclaim, .part = "status", .fn = adjust_device_statuses},
    {.kind = &kind_daemonset, .fn = adjust_daemonset},
    {.kind = &kind_serviceaccount, .fn = adjust_serviceaccount},
};

/* Appends the pairs that one adjustment adds to the patch for the whole object, and returns their number. */
static uint32_t adjust_part(const struct adjustment *s, struct mp doc, struct mp old,
                            bool is_legacy, struct buf *patch)
{
    adjust_fn *fn = is_legacy && s->legacy_fn ? s->legacy_fn : s->fn;
    if (!s->part) return fn(doc, old, patch);
    struct mp now = mp_get(doc, s->part);
    size_t before = patch->len;
    if (now.type != MP_MAP) return 0;
    mp_put_z(patch, s->part);
    size_t mark = mp_begin(patch);
    uint32_t pairs = fn(now, mp_get(old, s->part), patch);
    mp_end_map(patch, mark, pairs);
    if (!pairs) patch->len = before;
    return pairs > 0;
}

static bool adjust_all(const struct kind *kind, struct mp doc, struct mp old, bool is_legacy,
                       struct buf *out)
{
    buf_auto struct buf pairs = BUF_INIT, patch = BUF_INIT;
    struct error err = {0};
    uint32_t count = 0;
    for (size_t i = 0; doc.type == MP_MAP && i < COUNT_OF(adjustments); i++)
        if (*adjustments[i].kind == kind)
            count += adjust_part(&adjustments[i], doc, old, is_legacy, &pairs);
    if (!count) return false;
    mp_put_map(&patch, count);
    mp_put_raw(&patch, buf_str(&pairs));
    return patch_merge(doc, mp_whole(patch.data, patch.len), out, &err) == 0;
}

bool adjust_write(const struct kind *kind, struct mp doc, struct mp old, struct buf *out)
{
    return adjust_all(kind, doc, old, false, out);
}

bool adjust_write_legacy(const struct kind *kind, struct mp doc, struct mp old, struct buf *out)
{
    return adjust_all(kind, doc, old, true, out);
}
