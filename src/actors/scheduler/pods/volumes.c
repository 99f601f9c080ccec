#include "actors/scheduler/pods/volumes.h"

#include "actors/controllers/common/object_body.h"
#include "actors/objects/volumes/claim_users.h"
#include "actors/objects/volumes/drivers.h"
#include "actors/scheduler/pods/queue.h"
#include "base/mem.h"
#include "kube/selector/affinity.h"
#include "proto/object/pod.h"

bool volumes_claimed(struct mp volumes)
{
    char name[CLAIM_NAME];
    mp_each(it, volumes)
        if (pod_claim_name(STR(""), it.value, name) || mp_get(it.value, "csi").type == MP_MAP)
            return true;
    return false;
}

__attribute__((format(printf, 2, 3))) static void volumes_problem(struct pod_volumes *v,
                                                                  const char *format, ...)
{
    buf_auto struct buf text = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    if (!v->problem) v->problem = mem_strndup(text.data, text.len);
}

static bool is_zone_label(struct str key)
{
    return str_is(key, "topology.kubernetes.io/zone") ||
           str_is(key, "topology.kubernetes.io/region") ||
           str_is(key, "failure-domain.beta.kubernetes.io/zone") ||
           str_is(key, "failure-domain.beta.kubernetes.io/region");
}

static bool is_everywhere(const struct object *volume)
{
    if (doc_path(volume->body, "spec.nodeAffinity.required").type == MP_MAP) return false;
    mp_each(it, object_labels(volume))
        if (is_zone_label(it.key)) return false;
    return true;
}

/* --- reading a pod's claims --- */

bool volumes_claim_is_settled(struct world *w, const struct object *claim)
{
    if (claim_is_bound(claim)) return true;
    if (!object_annotation(claim, BIND_COMPLETED).p ||
        !mp_str(doc_path(claim->body, "spec.volumeName")).n ||
        mp_is(status_path(claim->status, "phase"), "Lost"))
        return false;
    /* If the volume is Bound, a binder is about to write the claim's phase, which the node needs. */
    const struct object *volume = volume_of_claim(w, claim);
    return !volume || !mp_is(status_path(volume->status, "phase"), "Bound");
}

static void add_bound(struct world *w, struct pod_volumes *v, const struct object *claim)
{
    struct str name = mp_str(doc_path(claim->body, "spec.volumeName"));
    const struct object *volume = world_get(w, kind_pv, NULL, name);
    if (!volume || !volumes_claim_is_settled(w, claim)) {
        volumes_problem(v,
                        "persistentvolumeclaim \"%s\" bound to non-existent persistentvolume "
                        "\"%.*s\"",
                        claim->id->name, STR_ARGS(name));
        return;
    }
    if (is_everywhere(volume)) return;
    v->places = mem_resize(v->places, (v->count + 1) * sizeof(struct doc *));
    v->places[v->count++] = doc_ref(volume->body);
}

/* Keeps the claims sorted with the smallest first, so that a small claim does not take the volume that a larger one
 * needs. */
static void add_delayed(const struct volume_source *from, struct pod_volumes *v,
                        const struct object *claim)
{
    struct delayed_claim one;
    if (!delayed_claim_read(from, claim, &one)) return;
    uint32_t at = v->delayed_count++;
    v->delayed = mem_resize(v->delayed, v->delayed_count * sizeof *v->delayed);
    v->taken = mem_resize(v->taken, v->delayed_count * sizeof(struct object *));
    for (; at && v->delayed[at - 1].bytes > one.bytes; at--) v->delayed[at] = v->delayed[at - 1];
    v->delayed[at] = one;
}

#define TAKEN                                                                                      \
    "node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod access mode"

static void add_holder(struct pod_volumes *v, const struct claim_user *user)
{
    for (uint32_t i = 0; i < v->holder_count; i++)
        if (v->holders[i] == user->created_revision) return;
    if (v->holder_count == HOLDERS_MAX)
        volumes_problem(v, TAKEN);
    else
        v->holders[v->holder_count++] = user->created_revision;
}

/* If the claim is ReadWriteOncePod, records the other unfinished pods that hold it, because they are bound to a node or
 * have had one chosen. */
static void add_holders(const struct volume_source *from, struct pod_volumes *v,
                        const struct object *pod, const struct object *claim)
{
    if (!(access_modes_of(doc_path(claim->body, "spec")) & ONE_POD)) return;
    const struct claim_user *user =
        claim_users_placed(from->users, claim->id->ns, object_name(claim));
    for (; user && !v->problem; user = claim_users_next(user))
        if (user->pod->object != pod && !pod_is_finished(user->pod->object)) add_holder(v, user);
    if (!from->queue->assumed_with_claims) return;
    user = claim_users_from(from->users, claim->id->ns, object_name(claim), STR(""));
    for (; user && !user->node; user = claim_users_next(user)) {
        const struct pending *p = queue_find(from->queue, &user->pod->object->id->uid);
        if (user->pod->object == pod || !p || !p->assumed) continue;
        add_holder(v, user);
        return; /* The scheduler chooses a node for only one user at a time. */
    }
}

static struct driver_need *add_driver(struct pod_volumes *v, struct str name)
{
    if (!name.n || name.n >= sizeof v->drivers->name) return NULL;
    for (uint32_t i = 0; i < v->driver_count; i++)
        if (str_is(name, v->drivers[i].name)) return &v->drivers[i];
    v->drivers = mem_resize(v->drivers, (v->driver_count + 1) * sizeof *v->drivers);
    struct driver_need *need = &v->drivers[v->driver_count++];
    *need = (struct driver_need){.somewhere = driver_is_registered(v->index, name),
                                 .is_required = driver_is_required(v->index, name)};
    memcpy(need->name, name.p, name.n);
    return need;
}

static bool is_named_earlier(const struct object *pod, struct mp volume, const char *claim)
{
    char name[CLAIM_NAME];
    struct mp_iter it = mp_items(doc_path(pod->body, "spec.volumes"));
    while (mp_iter_next(&it) && it.value.raw.p != volume.raw.p)
        if (pod_claim_name(object_name(pod), it.value, name) && strcmp(name, claim) == 0)
            return true;
    return false;
}

static void add_driver_of(const struct volume_source *from, struct pod_volumes *v,
                          struct object *claim)
{
    struct driver_need *need = add_driver(v, driver_of_claim(v->index, claim));
    if (!need) return;
    need->claims++;
    if (!claim_users_any_placed(from->users, claim->id->ns, object_name(claim))) return;
    need->shared = mem_resize(need->shared, (need->shared_count + 1) * sizeof(struct object *));
    need->shared[need->shared_count++] = object_ref(claim);
}

static void add_claim(const struct volume_source *from, struct pod_volumes *v,
                      const struct object *pod, const struct object *claim)
{
    const char *name = claim->id->name;
    bool named = mp_str(doc_path(claim->body, "spec.volumeName")).n > 0;
    add_holders(from, v, pod, claim);
    if (claim->deleted_s)
        volumes_problem(v, "persistentvolumeclaim \"%s\" is being deleted", name);
    else if (volumes_claim_is_settled(from->world, claim) ||
             mp_is(status_path(claim->status, "phase"), "Lost"))
        add_bound(from->world, v, claim);
    else if (!named && storage_class_waits(storage_class_of(from->world, claim)))
        add_delayed(from, v, claim);
    else
        volumes_problem(v, "pod has unbound immediate PersistentVolumeClaims");
}

static void add_volume(const struct volume_source *from, struct pod_volumes *v,
                       const struct object *pod, struct mp volume)
{
    char name[CLAIM_NAME];
    add_driver(v, mp_str(mp_path(volume, "csi.driver")));
    if (!pod_claim_name(object_name(pod), volume, name)) return;
    bool own = mp_get(volume, "ephemeral").type == MP_MAP;
    struct object *claim = world_get(from->world, kind_pvc, pod->id->ns, str_of(name));
    if (claim && !is_named_earlier(pod, volume, name)) add_driver_of(from, v, claim);
    if (!claim && own)
        volumes_problem(v,
                        "waiting for ephemeral volume controller to create the "
                        "persistentvolumeclaim \"%s\"",
                        name);
    else if (!claim)
        volumes_problem(v, "persistentvolumeclaim \"%s\" not found", name);
    else if (own && !body_has_owner(claim->body, pod))
        volumes_problem(v, "PVC %s/%s was not created for pod %s/%s (pod is not owner)",
                        pod->id->ns, name, pod->id->ns, pod->id->name);
    else
        add_claim(from, v, pod, claim);
}

static struct digest need_digest(struct digest sum, const struct driver_need *need)
{
    struct digest_part parts[] = {{&sum, sizeof sum},
                                  {need->name, sizeof need->name},
                                  {&need->somewhere, sizeof need->somewhere},
                                  {&need->is_required, sizeof need->is_required},
                                  {&need->claims, sizeof need->claims}};
    sum = digest_of_parts(parts, COUNT_OF(parts));
    for (uint32_t i = 0; i < need->shared_count; i++) {
        parts[1] = (struct digest_part){&need->shared[i]->id->uid, sizeof(struct uid)};
        sum = digest_of_parts(parts, 2);
    }
    return sum;
}

static struct digest volumes_digest(const struct pod_volumes *v)
{
    struct digest sum =
        digest_of(v->problem ? v->problem : "", v->problem ? strlen(v->problem) : 0);
    if (v->holder_count) {
        struct digest_part parts[] = {{&sum, sizeof sum},
                                      {v->holders, v->holder_count * sizeof *v->holders}};
        sum = digest_of_parts(parts, 2);
    }
    for (uint32_t i = 0; i < v->count; i++) {
        struct digest_part parts[] = {{&sum, sizeof sum},
                                      {doc_digest(v->places[i]), sizeof(struct digest)}};
        sum = digest_of_parts(parts, 2);
    }
    for (uint32_t i = 0; i < v->delayed_count; i++) {
        struct digest one = delayed_claim_digest(&v->delayed[i]);
        struct digest_part parts[] = {{&sum, sizeof sum}, {&one, sizeof one}};
        sum = digest_of_parts(parts, 2);
    }
    for (uint32_t i = 0; i < v->driver_count; i++) sum = need_digest(sum, &v->drivers[i]);
    return sum;
}

void volumes_read(const struct volume_source *from, const struct object *pod,
                  struct pod_volumes *out)
{
    *out = (struct pod_volumes){.index = from->drivers};
    mp_each(it, doc_path(pod->body, "spec.volumes")) add_volume(from, out, pod, it.value);
    if (out->problem) out->holder_count = 0;
    if (out->holder_count) volumes_problem(out, TAKEN);
    out->digest = volumes_digest(out);
}

void volumes_free(struct pod_volumes *v)
{
    for (uint32_t i = 0; i < v->count; i++) doc_unref(v->places[i]);
    for (uint32_t i = 0; i < v->delayed_count; i++) delayed_claim_free(&v->delayed[i]);
    for (uint32_t i = 0; i < v->driver_count; i++) {
        for (uint32_t k = 0; k < v->drivers[i].shared_count; k++)
            object_unref(v->drivers[i].shared[k]);
        mem_free(v->drivers[i].shared);
    }
    mem_free(v->drivers);
    mem_free(v->places);
    mem_free(v->delayed);
    mem_free(v->taken);
    mem_free(v->problem);
    *v = (struct pod_volumes){0};
}

bool volumes_allow_affinity(const struct pod_volumes *v, const struct object *node)
{
    if (v->problem) return false;
    for (uint32_t i = 0; i < v->count; i++) {
        struct mp required = doc_path(v->places[i], "spec.nodeAffinity.required");
        if (required.type == MP_MAP && !affinity_matches_any_term(required, node)) return false;
    }
    return true;
}

bool volumes_allow_delayed(const struct pod_volumes *v, const struct object *node)
{
    return delayed_claims_allow(v->delayed, v->delayed_count, v->taken, node);
}

enum driver_obstacle volumes_driver_obstacle(const struct pod_volumes *v, const struct object *node,
                                             const char **driver)
{
    for (uint32_t i = 0; i < v->driver_count; i++) {
        enum driver_obstacle obstacle = driver_obstacle(v->index, &v->drivers[i], node);
        if (driver) *driver = v->drivers[i].name;
        if (obstacle != DRIVER_FITS) return obstacle;
    }
    return DRIVER_FITS;
}

/* Returns the node's value for a zone or region label. For a deprecated beta label, it falls back to the current
 * equivalent. */
static struct str zone_of(struct mp labels, struct str key)
{
    struct str zone = mp_str(mp_get_str(labels, key));
    if (zone.n) return zone;
    if (str_is(key, "failure-domain.beta.kubernetes.io/zone"))
        return mp_str(mp_get(labels, "topology.kubernetes.io/zone"));
    if (str_is(key, "failure-domain.beta.kubernetes.io/region"))
        return mp_str(mp_get(labels, "topology.kubernetes.io/region"));
    return zone;
}

/* A volume that spans several zones lists them all in one label value, as in "a__b". */
static bool is_one_of(struct str zones, struct str zone)
{
    for (;;) {
        const char *end = memmem(zones.p, zones.n, "__", 2);
        struct str one = {zones.p, end ? (size_t)(end - zones.p) : zones.n};
        if (str_eq(one, zone)) return true;
        if (!end) return false;
        zones = (struct str){end + 2, zones.n - one.n - 2};
    }
}

bool volumes_allow_zone(const struct pod_volumes *v, const struct object *node)
{
    struct mp labels = object_labels(node);
    bool zoned = false;
    mp_each(it, labels) zoned |= is_zone_label(it.key);
    for (uint32_t i = 0; zoned && i < v->count; i++)
        mp_each(it, doc_path(v->places[i], "metadata.labels"))
            if (is_zone_label(it.key) && !is_one_of(mp_str(it.value), zone_of(labels, it.key)))
                return false;
    return true;
}

struct pod_with_claims *pod_with_claims_new(const struct volume_source *from,
                                            const struct object *pod, const struct pod_view *view)
{
    struct pod_with_claims *c = mem_zalloc(sizeof *c + pod->id->name_len + 1);
    memcpy(c->name, pod->id->name, pod->id->name_len);
    c->view = *view;
    volumes_read(from, pod, &c->volumes);
    if (!c->volumes.problem && !c->volumes.count && !c->volumes.delayed_count &&
        !c->volumes.driver_count)
        return c;
    struct digest_part parts[] = {{&view->shape, sizeof view->shape},
                                  {&c->volumes.digest, sizeof c->volumes.digest}};
    c->view.shape = digest_of_parts(parts, 2);
    c->view.volumes = &c->volumes;
    return c;
}

void pod_with_claims_free(struct pod_with_claims *c)
{
    if (!c) return;
    volumes_free(&c->volumes);
    mem_free(c);
}
