#include "node/runtime/images.h"

#include "base/clock.h"
#include "base/mem.h"
#include "node/runtime/image_layout.h"
#include "node/runtime/image_name.h"
#include "node/runtime/images_internal.h"
#include "proto/record/record.h"

struct images *images_new(const struct cri *cri, const char *layout)
{
    struct images *im = mem_new(struct images);
    im->cri = cri;
    im->layout = mem_strdup(layout);
    im->archives = image_archives_new(layout);
    pthread_cond_init(&im->brought, NULL);
    pthread_mutex_init(&im->lock, NULL);
    return im;
}

void images_free(struct images *im)
{
    if (!im) return;
    struct image_use *use;
    for (size_t i = 0; (use = map_next(&im->uses, &i));) mem_free(use->id), mem_free(use);
    map_free(&im->uses);
    pthread_cond_destroy(&im->brought);
    pthread_mutex_destroy(&im->lock);
    image_archives_free(im->archives);
    mem_free(im->node_dir);
    mem_free(im->layout);
    mem_free(im);
}

void image_free(struct image *image)
{
    mem_free(image->ref);
    mem_free(image->username);
    *image = (struct image){0};
}

struct image_use *image_use_of(struct images *im, const char *id)
{
    struct image_use *use = map_get(&im->uses, id, strlen(id));
    if (use) return use;
    use = mem_new(struct image_use);
    use->id = mem_strdup(id);
    use->first_ms = use->last_ms = (int64_t)clock_now_ms();
    map_put(&im->uses, use->id, strlen(id), use);
    return use;
}

void images_note_use(struct images *im, const char *id)
{
    pthread_mutex_lock(&im->lock);
    image_use_of(im, id)->last_ms = (int64_t)clock_now_ms();
    pthread_mutex_unlock(&im->lock);
}

void images_forget_use(struct images *im, const char *id)
{
    pthread_mutex_lock(&im->lock);
    struct image_use *use = map_del(&im->uses, id, strlen(id));
    pthread_mutex_unlock(&im->lock);
    if (use) mem_free(use->id);
    mem_free(use);
}

int image_lookup(const struct images *im, const char *name, struct image *out, struct error *err)
{
    Cri__ImageSpec spec = CRI__IMAGE_SPEC__INIT;
    Cri__ImageRequest request = CRI__IMAGE_REQUEST__INIT;
    Cri__ImageStatusResponse *answer = NULL;
    spec.image = (char *)name;
    request.image = &spec;
    int rc = cri_call(im->cri, CRI_IMAGE_STATUS, &request, NULL, &answer, err);
    if (rc < 0) return rc == E_NOTFOUND ? E_IO : rc;
    const Cri__Image *found = answer->image;
    if (found && out) {
        *out = (struct image){.ref = mem_strdup(found->id),
                              .has_uid = found->uid,
                              .uid = found->uid ? found->uid->value : 0,
                              .username = mem_strdup(found->username)};
    }
    cri_answer_free(answer);
    return found ? 0 : E_NOTFOUND;
}

/* --- the policy --- */

struct image_params {
    const struct image_request *request;
    struct str name, policy;
    char *full;
};

static int image_from_registry(struct images *im, const struct image_params *w, struct image *out,
                               unsigned *pulled, const char **reason, struct error *err)
{
    bool always = str_is(w->policy, "Always");
    *reason = "ImageInspectError";
    int rc = always ? E_NOTFOUND : image_lookup(im, w->full, out, err);
    if (rc == 0) return 0;
    if (rc != E_NOTFOUND)
        return error_wrap(err, rc, "Failed to inspect image \"%.*s\"", STR_ARGS(w->name));
    if (str_is(w->policy, "Never")) {
        *reason = "ErrImageNeverPull";
        return error_set(err, E_NOTFOUND,
                         "Container image \"%.*s\" is not present with pull policy of Never",
                         STR_ARGS(w->name));
    }
    *reason = "ErrImagePull";
    int64_t start = (int64_t)clock_now_ms();
    if (w->request->bringing) w->request->bringing(w->request->ctx, NULL);
    rc = image_pull(im, w->request, w->full, err);
    if (rc < 0) return rc;
    *pulled = (unsigned)((int64_t)clock_now_ms() - start) + 1;
    rc = image_lookup(im, w->full, out, err);
    return rc == E_NOTFOUND ? error_set(err, E_NOTFOUND,
                                        "%s was pulled, but the runtime cannot find it", w->full)
                            : rc;
}

/* A file that could not be read may be the archive in which the user expects the missing image. */
static int blame_archives(struct images *im, int rc, struct error *err)
{
    enum { PROBLEM_MAX = 150 };
    buf_auto struct buf problem = BUF_INIT;
    if (rc && rc != E_GONE) image_archives_put_problem(im->archives, &problem);
    if (!problem.len) return rc;
    return error_wrap(err, rc, "(%.*s)", PROBLEM_MAX, problem.data);
}

static int image_from_archives(struct images *im, const struct image_params *w, struct image *out,
                               unsigned *pulled, const char **reason, struct error *err)
{
    struct layout_image there;
    mem_auto char *archive = NULL;
    int rc = image_archives_find(im->archives, w->full, w->request->cancel, &there, &archive, err);
    if (rc == E_NOTFOUND)
        return blame_archives(im, image_from_registry(im, w, out, pulled, reason, err), err);
    if (rc == 0)
        rc = image_import_from_archive(im, w->request, w->full, there.id, archive, pulled, err);
    if (rc == E_GONE) return rc;
    if (rc < 0)
        return error_wrap(err, rc, "image %s in %s", w->full, archive ? archive : im->layout);
    rc = image_lookup(im, there.id, out, err);
    return rc == E_NOTFOUND
               ? error_set(err, rc, "image %s was removed while it was being prepared", w->full)
               : rc;
}

static int image_find(struct images *im, const struct image_params *w, struct image *out,
                      unsigned *pulled, const char **reason, struct error *err)
{
    struct layout_image there;
    *reason = "ErrImagePull";
    int rc = layout_find(im->layout, w->full, &there, err);
    if (rc == E_NOTFOUND) return image_from_archives(im, w, out, pulled, reason, err);
    if (rc == 0) rc = image_import_from_layout(im, w->request, w->full, &there, pulled, err);
    if (rc == E_GONE) return rc;
    if (rc < 0) return error_wrap(err, rc, "image %s of the layout %s", w->full, im->layout);
    rc = image_lookup(im, there.id, out, err);
    return rc == E_NOTFOUND
               ? error_set(err, rc, "image %s was removed while it was being prepared", w->full)
               : rc;
}

/* Applies the same default as the API server, for pods that arrive without an imagePullPolicy. */
static struct str policy_of(struct mp container, const char *full)
{
    struct str policy = mp_str(mp_get(container, "imagePullPolicy"));
    if (policy.n) return policy;
    return str_ends(str_of(full), ":latest") ? STR("Always") : STR("IfNotPresent");
}

int images_get(struct images *im, const struct image_request *request, struct image *out,
               unsigned *pulled, const char **reason, struct error *err)
{
    struct image_params wanted = {.request = request,
                                  .name = mp_str(mp_get(request->container, "image"))};
    struct image found = {0};
    *pulled = 0;
    *reason = "InvalidImageName";
    int rc = image_name_full(wanted.name, &wanted.full, err);
    if (rc < 0) return rc;
    wanted.policy = policy_of(request->container, wanted.full);
    rc = image_find(im, &wanted, &found, pulled, reason, err);
    if (rc == 0) {
        images_note_use(im, found.ref);
        *out = found;
    }
    mem_free(wanted.full);
    return rc;
}

bool images_provide_sandbox(struct images *im, int cancel, struct error *err)
{
    static const char complaint[] = "failed to get sandbox image \"";
    const char *at = err ? strstr(err->text, complaint) : NULL;
    if (!at) return false;
    at += strlen(complaint);
    const struct str name = {at, strcspn(at, "\"")};
    buf_auto struct buf container = BUF_INIT;
    record_write(&container,
                 RECORD(FIELD_TEXT("image", name), FIELD_TEXT("imagePullPolicy", "Never")));
    const struct image_request request = {.container = mp_read_buf(&container), .cancel = cancel};
    struct image image = {0};
    struct error why = {0};
    const char *reason;
    unsigned pulled;
    int rc = images_get(im, &request, &image, &pulled, &reason, &why);
    image_free(&image);
    if (rc) error_wrap(err, err->code, "put the runtime's sandbox image into %s", im->layout);
    return rc == 0;
}
