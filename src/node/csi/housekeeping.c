/* The periodic work on a mounted volume: expanding it, measuring its usage, and publishing it again. A failure here
 * never affects the pod. */
#include "node/csi/csi_internal.h"

#include "base/clock.h"
#include "node/api/api_calls.h"
#include "node/api/claim_resize.h"
#include "proto/scalar/names.h"

/* The number of expansion checks to skip after the driver has rejected a size with a permanent error. */
enum { INFEASIBLE_LOOKS = 30 };

/* --- expansion --- */

struct expansion {
    struct csi_job *job;
    char *path; /* The API path of the PersistentVolumeClaim. */
    struct buf claim;
};

static int claim_report(struct expansion *e, const char *state, const char *error,
                        struct error *err)
{
    return claim_resize_report(e->job->csi->options.api, e->path, &e->claim, state,
                               mp_path(e->job->volume_spec, "capacity.storage"), error, err);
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
    int64_t shown = claim_resize_bytes(mp_path(claim, "status.capacity.storage"));
    bool exempt = mp_get(mp_path(claim, "metadata.annotations"),
                         "volume.kubernetes.io/node-expansion-not-required")
                      .type == MP_STR;
    if (!j->volume->bytes || exempt ||
        !mp_list_has(mp_path(claim, "status.accessModes"), STR("ReadWriteMany")))
        j->volume->bytes = shown;
    if (!claim_resize_is_due(claim, shown > j->volume->bytes)) return 0;
    int rc = csi_job_read_volume(j, err);
    int64_t bytes = claim_resize_bytes(mp_path(j->volume_spec, "capacity.storage"));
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
