/* The periodic work on a mounted volume: expanding it, measuring its usage, and publishing it again. A failure here
 * never affects the pod. */
#include "node/csi/csi_internal.h"

#include "base/clock.h"
#include "node/api/api_calls.h"
#include "proto/record/record.h"
#include "proto/scalar/names.h"
#include "proto/scalar/quantity.h"

/* The number of expansion checks to skip after the driver has rejected a size with a permanent error. */
enum { INFEASIBLE_LOOKS = 30 };

/* --- expansion --- */

struct expansion {
    struct csi_job *job;
    char *path; /* The API path of the PersistentVolumeClaim. */
    struct buf claim;
};

static int64_t bytes_in(struct mp quantity)
{
    int64_t bytes = 0;
    (void)quantity_value(mp_str(quantity), &bytes);
    return bytes;
}

static bool is_about_resizing(struct mp condition)
{
    struct mp type = mp_get(condition, "type");
    return mp_is(type, "Resizing") || mp_is(type, "FileSystemResizePending") ||
           mp_is(type, "NodeResizeError") || mp_is(type, "ControllerResizeError");
}

/* Lists the claim's new conditions. If `error` is set, it replaces the NodeResizeError condition. Otherwise all
 * conditions about resizing are dropped. */
static void list_claim_conditions(struct record_list *list, struct mp claim, const char *error)
{
    for (struct mp_iter it = mp_items(mp_path(claim, "status.conditions")); mp_iter_next(&it);) {
        bool drop = error ? mp_is(mp_get(it.value, "type"), "NodeResizeError")
                          : is_about_resizing(it.value);
        if (!drop) record_list_add(list, FIELD_VALUE(NULL, it.value));
    }
    if (!error) return;
    record_list_add(list,
                    RECORD(FIELD_TEXT("type", "NodeResizeError"), FIELD_TEXT("status", "True"),
                           FIELD_TIME("lastTransitionTime", clock_wall_s()),
                           FIELD_TEXT("message", error)));
}

/* Writes the resize state to the claim's status. A NULL `state` reports that the claim now has the size of its volume.
 * The masters reject the update if the claim has changed since it was read. */
static int claim_report(struct expansion *e, const char *state, const char *error,
                        struct error *err)
{
    struct mp claim = mp_read_buf(&e->claim);
    struct buf buf_auto b = BUF_INIT;
    record_list_auto struct record_list conditions = {0};
    list_claim_conditions(&conditions, claim, error);
    struct record_field status = FIELD_MAP(
        "status",
        NULL_IF_EMPTY(
            FIELD_MAP("allocatedResourceStatuses", OMIT_EMPTY(FIELD_TEXT("storage", state)))),
        FIELD_IF(!state, FIELD_MAP("capacity", FIELD_TEXT("storage", mp_path(e->job->volume_spec,
                                                                             "capacity.storage")))),
        FIELD_IF(error || !state, FIELD_LIST("conditions", &conditions)));
    record_write(
        &b, RECORD(FIELD_MAP("metadata", FIELD_TEXT("resourceVersion",
                                                    mp_path(claim, "metadata.resourceVersion"))),
                   status));
    mem_auto char *path = mem_printf("%s/status", e->path);
    buf_clear(&e->claim);
    return api_write(e->job->csi->options.api, "PATCH", path, buf_str(&b), &e->claim, err);
}

static int call_expand(struct csi_job *j, int64_t bytes, struct error *err)
{
    Csi__Expand r = CSI__EXPAND__INIT;
    Csi__Size least = CSI__SIZE__INIT;
    struct csi_entries secrets = {0};
    j->status = 0;
    int rc = csi_job_secrets(j, "nodeExpandSecretRef", &secrets, err);
    if (rc < 0) return rc;
    least.bytes = bytes;
    r.volume_id = csi_job_text(j, csi_field(j->record, "handle"));
    r.path = j->paths.target;
    r.least = &least;
    if (csi_driver_can(&j->driver, CSI_STAGES)) r.staging_path = j->paths.staging;
    r.access = csi_job_access(j);
    r.secrets = secrets.items, r.n_secrets = secrets.count;
    return csi_job_call(j, CSI_EXPAND, &r, NULL, err);
}

static void expansion_failed(struct expansion *e, bool reports, const char *why)
{
    struct csi_job *j = e->job;
    bool infeasible = j->status == CSI_INVALID_ARGUMENT || j->status == CSI_NOT_FOUND ||
                      j->status == CSI_OUT_OF_RANGE;
    bool in_use = j->status == CSI_FAILED_PRECONDITION;
    mem_auto char *text = mem_printf(
        "MountVolume.NodeExpandVolume failed for volume \"%.*s\" : %s%s",
        STR_ARGS(csi_field(j->record, "name")), why,
        in_use ? "; the driver may expand only volumes that are not in use: restart the pod" : "");
    if (j->status == CSI_UNIMPLEMENTED) j->unable |= 1U << CSI_EXPANDS;
    if (infeasible || in_use)
        j->volume->infeasible_ms =
            clock_now_ms() + (uint64_t)INFEASIBLE_LOOKS * j->csi->times.expand_ms;
    csi_event(j->csi, j->record, true, "VolumeResizeFailed", text);
    if (reports && j->status > 0)
        (void)claim_report(e, infeasible ? "NodeResizeInfeasible" : "NodeResizeInProgress", text,
                           NULL);
}

/* Expands the volume on this node if the external resizer has made it larger than the claim's status shows. If several
 * nodes have the volume, the first one updates the claim, and the others notice that the claim has grown. */
static int expansion_run(struct expansion *e, struct error *err)
{
    struct csi_job *j = e->job;
    struct mp claim = mp_read_buf(&e->claim);
    struct str state = mp_str(mp_path(claim, "status.allocatedResourceStatuses.storage"));
    int64_t shown = bytes_in(mp_path(claim, "status.capacity.storage"));
    int64_t asked = bytes_in(mp_path(claim, "spec.resources.requests.storage"));
    bool exempt = mp_get(mp_path(claim, "metadata.annotations"),
                         "volume.kubernetes.io/node-expansion-not-required")
                      .type == MP_STR;
    if (!j->volume->bytes || exempt ||
        !mp_list_has(mp_path(claim, "status.accessModes"), STR("ReadWriteMany")))
        j->volume->bytes = shown;
    bool due = asked > shown || shown > j->volume->bytes || str_starts(state, "NodeResize");
    if (!due || str_starts(state, "ControllerResize")) return 0;
    int rc = csi_job_read_volume(j, err);
    int64_t bytes = bytes_in(mp_path(j->volume_spec, "capacity.storage"));
    if (rc < 0 || bytes <= j->volume->bytes) return rc;
    if (bytes == j->volume->refused_bytes && clock_now_ms() < j->volume->infeasible_ms) return 0;
    bool reports = bytes > shown;
    if (reports && !str_is(state, "NodeResizeInProgress"))
        rc = claim_report(e, "NodeResizeInProgress", NULL, err);
    if (rc < 0) return rc;
    if (call_expand(j, bytes, err) < 0) {
        j->volume->refused_bytes = bytes;
        expansion_failed(e, reports, err->text);
        return E_IO;
    }
    if (reports) rc = claim_report(e, NULL, NULL, err);
    if (rc < 0) return rc;
    j->volume->bytes = bytes;
    mem_auto char *text =
        mem_printf("MountVolume.NodeExpandVolume succeeded for volume \"%.*s\" %s",
                   STR_ARGS(csi_field(j->record, "name")), j->csi->options.node);
    csi_event(j->csi, j->record, false, "FileSystemResizeSuccessful", text);
    return 0;
}

int csi_job_expand(struct csi_job *j, struct error *err)
{
    struct str ns = csi_field(j->record, "namespace"), claim = csi_field(j->record, "claim");
    if (mp_bool(mp_get(j->record, "readOnly"), false)) return 0;
    if (name_check_dns_label(ns) || name_check_dns_subdomain(claim)) return 0;
    mem_auto char *path = mem_printf("/api/v1/namespaces/%.*s/persistentvolumeclaims/%.*s",
                                     STR_ARGS(ns), STR_ARGS(claim));
    struct expansion e = {.job = j, .path = path};
    int rc = api_get(j->csi->options.api, path, &e.claim, err);
    if (rc == 0) rc = expansion_run(&e, err);
    buf_free(&e.claim);
    return rc;
}

/* --- measuring and republishing --- */

static uint64_t not_negative(int64_t n)
{
    return n < 0 ? 0 : (uint64_t)n;
}

static void measure_volume(struct csi_job *j)
{
    enum { BYTES = 1, INODES = 2 };
    Csi__Place r = CSI__PLACE__INIT;
    Csi__Usages *all = NULL;
    r.volume_id = csi_job_text(j, csi_field(j->record, "handle"));
    r.path = j->paths.target;
    if (j->paths.staging && csi_driver_can(&j->driver, CSI_STAGES))
        r.staging_path = j->paths.staging;
    struct csi_stats *f = &j->stats;
    *f = (struct csi_stats){.known = csi_job_call(j, CSI_STATS, &r, &all, NULL) == 0};
    if (j->status == CSI_UNIMPLEMENTED) j->unable |= 1U << CSI_MEASURES;
    for (size_t i = 0; all && i < all->n_usages; i++) {
        const Csi__Usage *u = all->usages[i];
        if (u->unit == BYTES) {
            f->size = not_negative(u->total);
            f->free = not_negative(u->available);
            f->used = not_negative(u->used);
        } else if (u->unit == INODES) {
            f->inodes = not_negative(u->total);
            f->inodes_free = not_negative(u->available);
        }
    }
    csi_answer_free(all);
}

int csi_job_housekeeping(struct csi_job *j, struct error *err)
{
    if (csi_driver_can(&j->driver, CSI_MEASURES) && csi_field(j->record, "claim").n)
        measure_volume(j);
    if (!j->republishes || csi_job_republish(j, err) == 0) return 0;
    mem_auto char *text = mem_printf("MountVolume.SetUp failed for volume \"%.*s\" : %s",
                                     STR_ARGS(csi_field(j->record, "name")), err->text);
    csi_event(j->csi, j->record, true, "FailedMount", text);
    return E_IO;
}
