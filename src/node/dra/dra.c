/* Prepares and releases the claims of pods, as a source of devices. */
#include "node/dra/dra_internal.h"

#include "node/api/api_calls.h"
#include "proto/object/object_fields.h"
#include "proto/object/pod_claims.h"
#include "proto/scalar/names.h"

/* --- preparing --- */

/* Fetches a ResourceClaim, and checks that the pod may use it. */
static int claim_fetch(struct dra *d, const struct device_pod *pod, const struct pod_claim *entry,
                       struct buf *out, struct error *err)
{
    struct uid uid;
    if (name_check_dns_subdomain(entry->claim) || !uid_parse(str_of(pod->uid), &uid))
        return error_set(err, E_INVALID, "its name is not valid");
    mem_auto char *path = mem_printf(RESOURCE_API "/namespaces/%s/resourceclaims/%.*s", pod->ns,
                                     STR_ARGS(entry->claim));
    int rc = api_get(d->options.api, path, out, err);
    if (rc < 0) return rc;
    struct mp claim = mp_read_buf(out);
    if ((entry->template.n || entry->is_extended) &&
        !claim_owners_name_pod(mp_path(claim, "metadata.ownerReferences"), &uid))
        return error_set(err, E_DENIED, "it was not created for this pod: create the pod again");
    if (mp_path(claim, "status.allocation").type != MP_MAP)
        return error_set(err, E_BUSY,
                         "it is not allocated; only the scheduler allocates devices, so use a "
                         "nodeSelector instead of nodeName");
    if (!claim_consumers_name_pod(mp_path(claim, "status.reservedFor"), &uid))
        return error_set(err, E_BUSY, "it is not reserved for this pod yet");
    return 0;
}

/* The claim is fetched after it was acquired, so that its reservations are at least as new as the record's pods. */
static int claim_join(struct dra *d, struct dra_claim *c, const struct device_pod *pod,
                      const struct pod_claim *entry, struct error *err)
{
    buf_auto struct buf claim = BUF_INIT;
    record_list_auto struct record_list devices = {0};
    int rc = claim_fetch(d, pod, entry, &claim, err);
    if (rc < 0) return rc;
    doc_auto struct doc *before =
        c->record ? doc_ref(c->record) : claim_record_new(mp_read_buf(&claim));
    doc_auto struct doc *joined = claim_record_with_pod(doc_root(before), pod, entry->name);
    /* Nothing is recorded without the drivers, so that a pod whose driver never ran can be deleted. */
    if (!c->prepared) rc = dra_call_drivers(d, doc_root(joined), DRA_FIND, NULL, err);
    if (rc == 0) rc = dra_claim_save(d, c, joined, mp_read_buf(&claim), err);
    if (rc < 0 || c->prepared) return rc;
    rc = dra_call_drivers(d, doc_root(joined), DRA_PREPARE, &devices, err);
    if (rc < 0) return rc;
    doc_auto struct doc *prepared =
        RECORD_DOC(FIELD_OTHERS(doc_root(joined)), FIELD_LIST("devices", &devices));
    rc = dra_claim_save(d, c, prepared, (struct mp){0}, err);
    c->prepared = rc == 0;
    return rc;
}

static int claim_prepare(struct dra *d, const struct device_pod *pod, const struct pod_claim *entry,
                         struct error *err)
{
    if (!entry->claim.n)
        return error_set(err, E_BUSY, "no claim has been created from the template %.*s yet",
                         STR_ARGS(entry->template));
    struct dra_claim *c = dra_claim_acquire(d, str_of(pod->ns), entry->claim, pod->cancel);
    if (!c) return error_set(err, E_GONE, "the pod is terminating");
    bool ready = c->prepared && claim_record_has_pod(doc_root(c->record), pod->uid, entry->name);
    int rc = ready ? 0 : claim_join(d, c, pod, entry, err);
    dra_claim_yield(d, c);
    return rc < 0 ? error_wrap(err, rc, "ResourceClaim %.*s", STR_ARGS(entry->claim)) : 0;
}

/* Fetches the pod if it has claims from templates, whose names are in its status. */
static int claim_names_fetch(struct dra *d, const struct device_pod *pod, struct buf *out,
                             struct error *err)
{
    for (struct pod_claim c = pod_claims_in(pod->spec, (struct mp){0}); pod_claim_next(&c);) {
        if (!c.template.n) continue;
        mem_auto char *path = mem_printf("/api/v1/namespaces/%s/pods/%s", pod->ns, pod->name);
        int rc = api_get(d->options.api, path, out, err);
        if (rc == 0 && !mp_is(mp_path(mp_read_buf(out), "metadata.uid"), pod->uid))
            return error_set(err, E_BUSY, "another pod has the same name");
        return rc;
    }
    return 0;
}

static int claims_prepare(void *ctx, const struct device_pod *pod, const char **reason,
                          struct error *err)
{
    buf_auto struct buf object = BUF_INIT;
    int rc = claim_names_fetch(ctx, pod, &object, err);
    struct pod_claim entry = pod_claims_in(pod->spec, mp_get(mp_read_buf(&object), "status"));
    entry.extended = pod->extended_claim;
    while (rc == 0 && pod_claim_next(&entry)) rc = claim_prepare(ctx, pod, &entry, err);
    if (rc == 0) return 0;
    *reason = "FailedPrepareDynamicResources";
    return error_wrap(err, rc == E_GONE ? E_GONE : E_BUSY, "Failed to prepare dynamic resources");
}

/* --- containers --- */

/* Returns the container's resources.claims, and an item of that form for each of its extended resources' requests. */
static struct mp container_uses(const struct device_pod *pod, struct mp container,
                                struct record_list *uses)
{
    struct mp own = mp_path(container, "resources.claims");
    if (pod->extended_claim.type != MP_MAP) return own;
    mp_each(it, own) record_list_add(uses, FIELD_VALUE(NULL, it.value));
    mp_each(it, mp_get(pod->extended_claim, "requestMappings"))
        if (str_eq(claim_text(it.value, "containerName"), claim_text(container, "name")))
            record_list_add(uses,
                            RECORD(FIELD_TEXT("name", EXTENDED_CLAIM_ENTRY),
                                   FIELD_TEXT("request", claim_text(it.value, "requestName"))));
    return record_list_end(uses);
}

static void claims_each_device(void *ctx, const struct device_pod *pod, struct mp container,
                               held_device_fn *fn, void *arg)
{
    record_list_auto struct record_list uses = {0};
    mp_each(it, container_uses(pod, container, &uses)) {
        doc_auto struct doc *record = dra_claim_of_pod(ctx, pod->uid, claim_text(it.value, "name"));
        if (record) claim_record_each_device(doc_root(record), it.value, fn, arg);
    }
}

struct health_visit {
    struct dra *dra;
    held_device_fn *fn;
    void *arg;
};

static void visit_with_health(void *visit, const struct held_device *device)
{
    const struct health_visit *v = visit;
    struct held_device known = *device;
    struct device_health health;
    dra_driver_health(v->dra, device, &health);
    /* A status may name only the claims in the container's spec, so the kubelet leaves this one out too. */
    if (!str_starts(str_of(device->resource), "claim:" EXTENDED_CLAIM_ENTRY))
        known.health = health.health;
    known.health_message = health.message;
    v->fn(v->arg, &known);
}

static void claims_each_with_health(void *ctx, const struct device_pod *pod, struct mp container,
                                    held_device_fn *fn, void *arg)
{
    claims_each_device(ctx, pod, container, visit_with_health,
                       &(struct health_visit){ctx, fn, arg});
}

static void add_cdi_edits(void *edits, const struct held_device *device)
{
    for (size_t i = 0; i < device->cdi_count; i++)
        device_edits_add(
            edits, (struct device_edit){.kind = DEVICE_EDIT_CDI, .key = device->cdi_names[i]});
}

/* A container restarts without its driver and without the masters, unless the record of one of its claims is lost. */
static int claims_edit(void *ctx, const struct device_pod *pod, struct mp container,
                       struct device_edits *edits, struct error *err)
{
    const char *reason;
    bool known = true;
    record_list_auto struct record_list uses = {0};
    mp_each(it, container_uses(pod, container, &uses)) {
        doc_auto struct doc *record = dra_claim_of_pod(ctx, pod->uid, claim_text(it.value, "name"));
        known &= mp_get(doc_root(record), "devices").type == MP_ARRAY;
    }
    int rc = known ? 0 : claims_prepare(ctx, pod, &reason, err);
    if (rc == 0) claims_each_device(ctx, pod, container, add_cdi_edits, edits);
    return rc;
}

/* --- releasing --- */

static int claim_leave(struct dra *d, struct dra_claim *c, const char *pod_uid, struct error *err)
{
    if (!c->record) return 0;
    doc_auto struct doc *rest = claim_record_without_pod(doc_root(c->record), pod_uid);
    if (doc_path(rest, "pods").count) return dra_claim_save(d, c, rest, (struct mp){0}, err);
    c->prepared = false; /* Even a call that fails may have had an effect. */
    int rc = dra_call_drivers(d, doc_root(rest), DRA_UNPREPARE, NULL, err);
    return rc < 0 ? rc : dra_claim_save(d, c, NULL, (struct mp){0}, err);
}

static int claim_release(struct dra *d, struct mp record, const char *pod_uid, struct error *err)
{
    struct str name = claim_text(record, "name");
    struct dra_claim *c = dra_claim_acquire(d, claim_text(record, "namespace"), name, 0);
    int rc = claim_leave(d, c, pod_uid, err);
    dra_claim_yield(d, c);
    if (rc < 0)
        return error_wrap(err, rc, "cannot unprepare the ResourceClaim %.*s", STR_ARGS(name));
    d->options.changed(d->options.ctx);
    return 0;
}

/* All claims are tried, so that one whose driver fails does not block the devices of the others. */
static int claims_release(void *ctx, const char *uid, struct error *err)
{
    struct dra *d = ctx;
    const struct dra_claim *c;
    record_list_auto struct record_list records = {0};
    pthread_mutex_lock(&d->lock);
    for (size_t i = 0; (c = map_next(&d->claims, &i));)
        if (claim_record_has_pod(doc_root(c->record), uid, (struct str){0}))
            record_list_add(&records, FIELD_VALUE(NULL, doc_root(c->record)));
    pthread_mutex_unlock(&d->lock);
    if (!records.count) return 0;
    int first = 0;
    mp_each(it, record_list_end(&records)) {
        int rc = claim_release(d, it.value, uid, first ? NULL : err);
        if (!first) first = rc;
    }
    return first;
}

static bool claims_hold(void *ctx, const char *uid)
{
    doc_auto struct doc *record = dra_claim_of_pod(ctx, uid, (struct str){0});
    return record != NULL;
}

static void claims_each_pod(void *ctx, void (*fn)(void *arg, struct str uid), void *arg)
{
    struct dra *d = ctx;
    const struct dra_claim *c;
    pthread_mutex_lock(&d->lock);
    for (size_t i = 0; (c = map_next(&d->claims, &i));)
        mp_each(it, mp_get(doc_root(c->record), "pods")) fn(arg, claim_text(it.value, "uid"));
    pthread_mutex_unlock(&d->lock);
}

struct device_source dra_device_source(struct dra *d)
{
    return (struct device_source){.ctx = d,
                                  .prepare = claims_prepare,
                                  .edit = claims_edit,
                                  .release = claims_release,
                                  .holds = claims_hold,
                                  .each_pod = claims_each_pod,
                                  .each_device = claims_each_with_health};
}

int dra_open(struct dra **out, const struct dra_options *options, struct error *err)
{
    struct dra *d = mem_new(struct dra);
    d->options = *options;
    d->records_dir = mem_printf("%s/claims", options->dir);
    pthread_mutex_init(&d->lock, NULL);
    pthread_mutex_init(&d->drivers_lock, NULL);
    pthread_condattr_t monotonic;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&d->released, &monotonic);
    pthread_condattr_destroy(&monotonic);
    int rc = dra_claims_load(d, err);
    if (rc < 0)
        dra_close(d);
    else
        *out = d;
    return rc;
}

void dra_close(struct dra *d)
{
    if (!d) return;
    dra_claims_free(d);
    dra_drivers_free(d);
    pthread_cond_destroy(&d->released);
    pthread_mutex_destroy(&d->drivers_lock);
    pthread_mutex_destroy(&d->lock);
    mem_free(d->records_dir);
    mem_free(d);
}
