/* Copies images from the node's OCI layout and archives into containerd's image store and unpacks them there.
 * Otherwise containerd would unpack the image for each container that is created from it, within the timeout of that
 * call. */
#include "base/clock.h"
#include "base/mem.h"
#include "base/trace.h"
#include "node/host/exec.h"
#include "node/runtime/images_internal.h"

#include <errno.h>
#include <poll.h>
#include <time.h>

enum { NOTICE_MS = 10000, NOTICE_STEP_MS = 5, LOOK_MS = 200 };

static bool image_is(const struct images *im, const char *name, const char *id)
{
    struct image there = {0};
    bool same = image_lookup(im, name, &there, NULL) == 0 && !strcmp(there.ref, id);
    image_free(&there);
    return same;
}

/* Waits until the image is visible, because the runtime notices changes to its store only after a short delay. */
static int image_await(const struct images *im, const char *name, const char *id, struct error *err)
{
    for (unsigned waited = 0; waited < NOTICE_MS; waited += NOTICE_STEP_MS) {
        if (image_is(im, name, id)) return 0;
        nanosleep(&(struct timespec){0, NOTICE_STEP_MS * 1000000L}, NULL);
    }
    return error_set(err, E_TIMEOUT, "the container runtime does not find %s after its import",
                     name);
}

/* Adds another name to an image that is already in the store. */
static int image_tag(const struct images *im, const char *id, const char *name, struct error *err)
{
    return exec_run(EXEC("ctr", "--address", cri_socket(im->cri), "--namespace", "k8s.io", "images",
                         "tag", "--force", id, name),
                    NULL, NULL, err);
}

/* Only containerd can import from the layout, because other runtimes store their images elsewhere. */
static int layout_is_of_use(const struct images *im, const char *full, struct error *err)
{
    Cri__VersionRequest request = CRI__VERSION_REQUEST__INIT;
    Cri__VersionResponse *answer = NULL;
    int rc = cri_call(im->cri, CRI_VERSION, &request, NULL, &answer, err);
    if (rc == 0 && strcmp(answer->runtime_name, "containerd") != 0)
        rc = error_set(
            err, E_UNSUPPORTED,
            "%s cannot import local images: copy the image with skopeo to containers-storage:%s",
            answer->runtime_name, full);
    cri_answer_free(answer);
    return rc;
}

/* --- unpacking --- */

/* Returns the name of containerd's snapshotter, such as "overlayfs", derived from the directory where it unpacks
 * images. Returns NULL if that fails or the runtime is not containerd. The caller frees the result with mem_free. */
static char *snapshotter_name(const struct images *im)
{
    static const char plugin[] = "/io.containerd.snapshotter.v1.";
    Cri__Nothing request = CRI__NOTHING__INIT;
    Cri__ImageFsInfoResponse *answer = NULL;
    char *name = NULL;
    int rc = cri_call(im->cri, CRI_IMAGE_FS_INFO, &request, NULL, &answer, NULL);
    bool known = rc == 0 && answer->n_image_filesystems && answer->image_filesystems[0]->fs_id;
    const char *at = known ? strstr(answer->image_filesystems[0]->fs_id->mountpoint, plugin) : NULL;
    if (at) name = mem_strdup(at + strlen(plugin));
    cri_answer_free(answer);
    return name;
}

/* Unpacking in advance is best effort, because creating the container also unpacks the image. */
static int image_unpack(const struct images *im, const struct layout_image *image, int cancel,
                        struct error *err)
{
    mem_auto char *snapshotter = snapshotter_name(im);
    struct exec_options options = {.timeout_ms = IMAGE_MS, .cancel = cancel};
    if (!snapshotter) return 0;
    int rc = exec_run(EXEC("ctr", "--address", cri_socket(im->cri), "--namespace", "k8s.io",
                           "snapshots", "unpack", "--snapshotter", snapshotter, image->manifest),
                      &options, NULL, err);
    if (rc != E_IO) return rc;
    trace_info("node", "image %s was not unpacked in advance: %s", image->id, err->text);
    return 0;
}

/* --- one thread per image --- */

static bool is_cancelled(int cancel)
{
    struct pollfd fd = {.fd = cancel, .events = POLLIN};
    return cancel > 0 && poll(&fd, 1, 0) > 0;
}

/* Claims the image for this thread, waiting while another thread is importing it. Returns E_GONE if canceled. */
static int turn_take(struct images *im, const char *id, int cancel)
{
    int rc = 0;
    pthread_mutex_lock(&im->lock);
    while (image_use_of(im, id)->coming && rc == 0) {
        struct timespec until = clock_deadline(LOOK_MS);
        pthread_cond_clockwait(&im->brought, &im->lock, CLOCK_MONOTONIC, &until);
        if (is_cancelled(cancel)) rc = E_GONE;
    }
    if (rc == 0) image_use_of(im, id)->coming = true;
    pthread_mutex_unlock(&im->lock);
    return rc;
}

static void turn_end(struct images *im, const char *id, bool unpacked)
{
    pthread_mutex_lock(&im->lock);
    struct image_use *use = image_use_of(im, id);
    use->coming = false;
    use->unpacked = unpacked;
    use->last_ms = (int64_t)clock_now_ms();
    pthread_cond_broadcast(&im->brought);
    pthread_mutex_unlock(&im->lock);
}

static bool is_unpacked(struct images *im, const char *id)
{
    pthread_mutex_lock(&im->lock);
    bool unpacked = image_use_of(im, id)->unpacked;
    pthread_mutex_unlock(&im->lock);
    return unpacked;
}

static int image_import(const struct images *im, const char *full, const struct layout_image *there,
                        int cancel, struct error *err)
{
    int rc = 0;
    bool known = image_lookup(im, there->id, NULL, NULL) == 0;
    if (!known || image_tag(im, there->id, full, NULL) < 0)
        rc = layout_import(im->layout, there, full, im->cri, cancel, err);
    return rc ? rc : image_await(im, full, there->id, err);
}

int image_import_from_layout(struct images *im, const struct image_request *request,
                             const char *full, const struct layout_image *there, unsigned *took_ms,
                             struct error *err)
{
    uint64_t start_ms = clock_now_ms();
    bool is_there = image_is(im, full, there->id);
    if (is_there && is_unpacked(im, there->id)) return 0;
    int rc = is_there ? 0 : layout_is_of_use(im, full, err);
    if (rc < 0) return rc;
    if (!is_there && request->bringing) request->bringing(request->ctx, im->layout);
    bool came = !is_there;
    rc = turn_take(im, there->id, request->cancel);
    if (rc < 0) return error_set(err, rc, "the pod is terminating");
    is_there = image_is(im, full, there->id);
    bool unpacked = is_there && is_unpacked(im, there->id);
    if (!is_there) rc = image_import(im, full, there, request->cancel, err);
    if (rc == 0 && !unpacked) rc = image_unpack(im, there, request->cancel, err);
    turn_end(im, there->id, rc == 0);
    if (came) *took_ms = (unsigned)(clock_now_ms() - start_ms) + 1;
    return rc;
}

/* An archive is imported as a whole, so the pods of its other images find theirs in the store afterwards. The name may
 * differ from the one in the archive, as with "app" and "localhost/app", so it is added in any case. */
static int archive_bring(const struct images *im, const char *full, const char *id,
                         const char *archive, int cancel, struct error *err)
{
    if (image_is(im, full, id)) return 0;
    if (image_lookup(im, id, NULL, NULL) < 0 || image_tag(im, id, full, NULL) < 0) {
        mem_auto char *snapshotter = snapshotter_name(im);
        int rc = image_archive_import(archive, im->cri, snapshotter, cancel, err);
        if (rc == 0) rc = image_await(im, id, id, err);
        if (rc == 0 && !image_is(im, full, id)) rc = image_tag(im, id, full, err);
        if (rc < 0) return rc;
    }
    return image_await(im, full, id, err);
}

int image_import_from_archive(struct images *im, const struct image_request *request,
                              const char *full, const char *id, const char *archive,
                              unsigned *took_ms, struct error *err)
{
    uint64_t start_ms = clock_now_ms();
    if (image_is(im, full, id)) return 0;
    int rc = layout_is_of_use(im, full, err);
    if (rc < 0) return rc;
    if (request->bringing) request->bringing(request->ctx, archive);
    if (turn_take(im, archive, request->cancel) < 0)
        return error_set(err, E_GONE, "the pod is terminating");
    rc = archive_bring(im, full, id, archive, request->cancel, err);
    turn_end(im, archive, false);
    *took_ms = (unsigned)(clock_now_ms() - start_ms) + 1;
    return rc;
}
