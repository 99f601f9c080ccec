/* Makes one attempt to mount a volume for a pod: it waits for the attachment, stages the volume once for the node, and
 * publishes it for the pod. Every call is idempotent, so a failed attempt is simply repeated. */
#include "node/csi/csi_internal.h"

#include "node/api/api_calls.h"
#include "node/host/paths.h"
#include "proto/node/csi_names.h"
#include "proto/object/edit.h"

static bool is_inline(const struct csi_job *j)
{
    return j->volume_spec.type != MP_MAP;
}

/* A PersistentVolume needs an attachment by default, including when its driver has no CSIDriver object. */
static bool needs_attachment(const struct csi_job *j)
{
    return !is_inline(j) && mp_bool(mp_get(j->settings, "attachRequired"), true);
}

static int check_lifecycle(const struct csi_job *j, struct error *err)
{
    const char *mode = is_inline(j) ? "Ephemeral" : "Persistent";
    struct mp modes = mp_get(j->settings, "volumeLifecycleModes");
    if (modes.count ? mp_list_has(modes, str_of(mode)) : !is_inline(j)) return 0;
    return error_set(err, E_UNSUPPORTED,
                     "this volume needs a CSIDriver %s that has %s in spec.volumeLifecycleModes",
                     j->driver.name, mode);
}

/* --- the attachment --- */

static int read_attachment(const struct csi_job *j, struct buf *attachment, struct error *err)
{
    struct csi_hashed name = csi_attachment_name(
        str_of(j->driver.name), csi_field(j->record, "handle"), str_of(j->csi->options.node));
    mem_auto char *path = mem_printf("/apis/storage.k8s.io/v1/volumeattachments/%s", name.text);
    int rc = api_get(j->csi->options.api, path, attachment, err);
    /* A node may read only its own VolumeAttachments, so E_DENIED also means that this one does not exist yet. */
    if (rc == E_NOTFOUND || rc == E_DENIED)
        return error_set(err, E_BUSY,
                         "waiting for the volume to be attached to this node; it has no "
                         "VolumeAttachment here yet, as happens while another node has the volume");
    return rc < 0 ? error_wrap(err, E_IO, "cannot read the VolumeAttachment") : 0;
}

static int check_attached(const struct csi_job *j, struct mp attachment, struct error *err)
{
    struct mp error = mp_path(attachment, "status.attachError");
    bool full = mp_i64(mp_get(error, "errorCode"), 0) == CSI_RESOURCE_EXHAUSTED &&
                mp_get(j->settings, "nodeAllocatableUpdatePeriodSeconds").type == MP_INT;
    if (mp_path(attachment, "metadata.deletionTimestamp").type == MP_STR)
        return error_set(err, E_BUSY, "waiting for the volume to be detached, and attached again");
    if (mp_bool(mp_path(attachment, "status.attached"), false)) return 0;
    if (error.type == MP_MAP)
        return error_set(err, full ? E_ATTACH_LIMIT : E_IO,
                         "%sthe driver %s cannot attach the volume: %.*s",
                         full ? CSI_LIMIT_EXCEEDED ": " : "", j->driver.name,
                         STR_ARGS(csi_field(error, "message")));
    return error_set(err, E_BUSY,
                     "waiting for the attacher of the CSI driver %s to attach the volume%s",
                     j->driver.name,
                     j->settings.type == MP_MAP
                         ? ": check that it runs"
                         : "; if it has none, create a CSIDriver with attachRequired: false");
}

/* Checks that the Node lists the volume in both volumesInUse and volumesAttached. The masters detach a volume only
 * after one version of the Node has it in neither list, and they never remove it from volumesAttached while it is in
 * use. Once a version has it in both lists, the volume therefore stays attached until this node releases it. */
static int check_agreed(const struct csi_job *j, struct error *err)
{
    mem_auto char *path = mem_printf("/api/v1/nodes/%s", j->csi->options.node);
    struct buf buf_auto node = BUF_INIT;
    if (api_get(j->csi->options.api, path, &node, err) < 0)
        return error_wrap(err, E_IO, "cannot read the Node");
    struct mp status = mp_get(mp_read_buf(&node), "status");
    bool in_use = mp_list_has(mp_get(status, "volumesInUse"), str_of(j->volume->key));
    mp_each(it, mp_get(status, "volumesAttached"))
        if (in_use && mp_is(mp_get(it.value, "name"), j->volume->key)) return 0;
    return error_set(err, E_BUSY,
                     "waiting for the masters to list the volume in the Node's status.%s",
                     in_use ? "volumesAttached" : "volumesInUse");
}

static int await_attachment(struct csi_job *j, struct buf *attachment, struct error *err)
{
    struct error unagreed = {0};
    csi_job_note_attached(j);
    int agreed = check_agreed(j, &unagreed);
    int rc = read_attachment(j, attachment, err);
    if (rc == 0) rc = check_attached(j, mp_read_buf(attachment), err);
    return rc == 0 && agreed < 0 ? error_set(err, agreed, "%s", unagreed.text) : rc;
}

/* --- the calls --- */

static bool is_staged(const struct csi_job *j)
{
    return !is_inline(j) && csi_driver_can(&j->driver, CSI_STAGES);
}

static bool is_readonly(const struct csi_job *j)
{
    return mp_bool(mp_get(j->record, "readOnly"), false) ||
           mp_bool(mp_get(j->source, "readOnly"), false);
}

static int stage(struct csi_job *j, struct mp attachment, struct error *err)
{
    Csi__Stage r = CSI__STAGE__INIT;
    struct csi_entries attached =
        csi_entries_of(j, mp_path(attachment, "status.attachmentMetadata"));
    struct csi_entries context = csi_entries_of(j, mp_get(j->source, "volumeAttributes"));
    struct csi_entries secrets = {0};
    int rc = csi_job_secrets(j, "nodeStageSecretRef", &secrets, err);
    if (rc < 0) return rc;
    r.volume_id = csi_job_text(j, csi_field(j->record, "handle"));
    r.staging_path = j->paths.staging;
    r.access = csi_job_access(j);
    r.publish_context = attached.items, r.n_publish_context = attached.count;
    r.volume_context = context.items, r.n_volume_context = context.count;
    r.secrets = secrets.items, r.n_secrets = secrets.count;
    rc = csi_job_call(j, CSI_STAGE, &r, NULL, err);
    j->volume->staged = rc == 0;
    return rc;
}

static int publish(struct csi_job *j, struct mp attachment, struct error *err)
{
    Csi__Publish r = CSI__PUBLISH__INIT;
    struct csi_entries attached =
        csi_entries_of(j, mp_path(attachment, "status.attachmentMetadata"));
    struct csi_entries context = csi_entries_of(j, mp_get(j->source, "volumeAttributes"));
    struct csi_entries secrets = {0};
    int rc = csi_job_secrets(j, "nodePublishSecretRef", &secrets, err);
    if (rc == 0) rc = csi_job_pod_context(j, &context, &secrets, err);
    if (rc < 0) return rc;
    r.volume_id = csi_job_text(j, csi_field(j->record, "handle"));
    if (is_staged(j)) r.staging_path = j->paths.staging;
    r.target_path = j->paths.target;
    r.access = csi_job_access(j);
    r.readonly = is_readonly(j);
    r.publish_context = attached.items, r.n_publish_context = attached.count;
    r.volume_context = context.items, r.n_volume_context = context.count;
    r.secrets = secrets.items, r.n_secrets = secrets.count;
    rc = csi_job_call(j, CSI_PUBLISH, &r, NULL, err);
    /* This status means that the driver considers the volume not staged, so the next attempt stages it again. */
    if (j->status == CSI_FAILED_PRECONDITION) j->volume->staged = false;
    if (rc < 0 || path_exists(j->paths.target)) return rc;
    /* A missing target is an error, because the runtime would create an empty directory and the pod would write
     * there. */
    return error_set(err, E_IO,
                     "CSI driver %s has published the volume, but nothing is at %s: does its pod "
                     "mount that directory with mountPropagation Bidirectional?",
                     j->driver.name, j->paths.target);
}

static bool agent_sets_group(const struct csi_job *j)
{
    struct mp policy = mp_get(j->settings, "fsGroupPolicy");
    struct mp modes = mp_get(j->volume_spec, "accessModes");
    if (csi_driver_can(&j->driver, CSI_SETS_GROUP) || j->paths.device || is_readonly(j) ||
        mp_is(policy, "None"))
        return false;
    return mp_is(policy, "File") || (csi_field(j->source, "fsType").n &&
                                     (is_inline(j) || mp_list_has(modes, STR("ReadWriteOnce")) ||
                                      mp_list_has(modes, STR("ReadWriteOncePod"))));
}

static int record(struct csi_job *j, struct error *err)
{
    struct buf buf_auto attached = BUF_INIT, all = BUF_INIT;
    mp_put_bool(&attached, needs_attachment(j));
    edit_put(&all, j->record, "attached", buf_str(&attached));
    int rc = j->recorded ? 0 : csi_paths_record(j->csi, mp_read_buf(&all), err);
    j->recorded = rc == 0;
    if (j->recorded) csi_job_note_mounting(j);
    return rc < 0 ? rc : csi_paths_make(j->csi, j->record, &j->paths, is_staged(j), err);
}

int csi_job_mount(struct csi_job *j, struct error *err)
{
    struct buf buf_auto attachment = BUF_INIT;
    int rc = csi_job_read(j, err);
    if (rc == 0) rc = check_lifecycle(j, err);
    if (rc == 0 && needs_attachment(j)) rc = await_attachment(j, &attachment, err);
    if (rc == 0) rc = record(j, err);
    if (rc == 0 && is_staged(j) && !j->volume->staged) rc = stage(j, mp_read_buf(&attachment), err);
    if (rc == 0) rc = publish(j, mp_read_buf(&attachment), err);
    if (rc == 0 && j->paths.device) rc = csi_paths_map_device(j->csi, &j->paths, err);
    if (rc < 0) return rc;
    j->needs_group = agent_sets_group(j);
    /* An expansion error is ignored, because the pod can still use the volume at its old size. */
    if (!is_inline(j) && csi_driver_can(&j->driver, CSI_EXPANDS)) (void)csi_job_expand(j, err);
    return 0;
}

int csi_job_republish(struct csi_job *j, struct error *err)
{
    struct buf buf_auto attachment = BUF_INIT;
    int rc = csi_job_read(j, err);
    if (rc < 0 || !j->republishes) return 0;
    if (needs_attachment(j)) rc = read_attachment(j, &attachment, err);
    return rc < 0 ? rc : publish(j, mp_read_buf(&attachment), err);
}
