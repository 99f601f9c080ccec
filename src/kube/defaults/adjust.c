#include "kube/defaults/adjust.h"

#include "base/mem.h"
#include "kube/defaults/tolerations.h"
#include "kube/devices/status.h"
#include "kube/patch/patch.h"
#include "proto/object/pod_claims.h"
#include "proto/record/record.h"

#include <stdio.h>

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
    for (struct mp_iter it = mp_items(secrets); mp_iter_next(&it);)
        plain &= it.value.count == (mp_get(it.value, "name").type != MP_END);
    if (plain) return 0;
    mp_put_z(patch, "secrets");
    record_list_auto struct record_list names = {0};
    for (struct mp_iter it = mp_items(secrets); mp_iter_next(&it);)
        record_list_add(&names, RECORD(FIELD_COPY("name", it.value)));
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
    for (struct mp_iter it = mp_items(devices); mp_iter_next(&it);) {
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

static const struct adjustment {
    const struct kind *const *kind;
    const char *part; /* The top-level field that `fn` adjusts, or NULL for the whole object. */
    adjust_fn *fn;
} adjustments[] = {
    {.kind = &kind_service, .part = "spec", .fn = adjust_service},
    {.kind = &kind_pod, .part = "spec", .fn = adjust_pod},
    {.kind = &kind_pvc, .part = "spec", .fn = adjust_claim},
    {.kind = &kind_resourceclaim, .part = "status", .fn = adjust_device_statuses},
    {.kind = &kind_daemonset, .fn = adjust_daemonset},
    {.kind = &kind_serviceaccount, .fn = adjust_serviceaccount},
};

static const struct adjustment *adjustment_of(const struct kind *kind)
{
    for (size_t i = 0; i < COUNT_OF(adjustments); i++)
        if (*adjustments[i].kind == kind) return &adjustments[i];
    return NULL;
}

bool adjust_write(const struct kind *kind, struct mp doc, struct mp old, struct buf *out)
{
    const struct adjustment *s = adjustment_of(kind);
    struct mp now = s && s->part ? mp_get(doc, s->part) : doc;
    if (!s || now.type != MP_MAP) return false;
    buf_auto struct buf patch = BUF_INIT;
    struct error err = {0};
    if (s->part) {
        mp_put_map(&patch, 1);
        mp_put_z(&patch, s->part);
    }
    size_t mark = mp_begin(&patch);
    uint32_t pairs = s->fn(now, s->part ? mp_get(old, s->part) : old, &patch);
    mp_end_map(&patch, mark, pairs);
    return pairs && patch_merge(doc, mp_whole(patch.data, patch.len), out, &err) == 0;
}
