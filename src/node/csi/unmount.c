/* Makes one attempt to undo a mount, however far the mount had progressed. It does not need the masters. */
#include "node/csi/csi_internal.h"

#include "base/trace.h"
#include "node/host/mounts.h"

/* The number of attempts before the node removes a mount that the driver does not acknowledge. A driver that has just
 * started may not know its volumes yet. */
enum { DISOWNED_MAX = 4 };

/* Unmounts the path directly. A driver that has lost its state, or whose volume was destroyed, will never do so. */
static int unmount_disowned(const struct csi_job *j, const char *path, struct error *err)
{
    int rc = mount_points_unmount(path, err);
    if (rc < 0)
        return error_wrap(err, E_IO, "CSI driver %s does not recognize the mount", j->driver.name);
    trace_warn("csi", "driver %s does not recognize the mount at %s, so the node has unmounted it",
               j->driver.name, path);
    return 0;
}

/* Calls the driver to unpublish or unstage a path. The mount table decides whether that succeeded, not the driver's
 * response, because a volume that is still mounted must not be detached. */
static int undo(struct csi_job *j, enum csi_method method, char *path, struct error *err)
{
    Csi__Place r = CSI__PLACE__INIT;
    r.volume_id = csi_job_text(j, csi_field(j->record, "handle"));
    r.path = path;
    int rc = csi_job_call(j, method, &r, NULL, err);
    if (rc < 0 && j->status != CSI_NOT_FOUND) return rc;
    if (!mount_points_any(path)) return 0;
    if (++j->disowned >= DISOWNED_MAX) return unmount_disowned(j, path, err);
    if (rc < 0) return rc;
    return error_set(err, E_IO, "CSI driver %s reported success, but %s is still mounted",
                     j->driver.name, path);
}

int csi_job_unmount(struct csi_job *j, struct error *err)
{
    if (j->paths.device) csi_paths_unmap_device(j->csi, &j->paths);
    int rc = undo(j, CSI_UNPUBLISH, j->paths.target, err);
    if (rc < 0) return rc;
    csi_paths_remove_target(j->csi, &j->paths);
    if (!j->last || !j->paths.staging) return 0;
    j->volume->staged = false;
    if (csi_driver_can(&j->driver, CSI_STAGES)) rc = undo(j, CSI_UNSTAGE, j->paths.staging, err);
    if (rc == 0) csi_paths_remove_staging(j->csi, &j->paths);
    return rc;
}
