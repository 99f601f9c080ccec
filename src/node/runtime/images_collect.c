/* Garbage-collects unused images by the kubelet's rules. */
#include "base/clock.h"
#include "base/mem.h"
#include "node/runtime/images_internal.h"

#include <stdlib.h>
#include <sys/statvfs.h>

enum { SPARED_MS = 2 * 60 * 1000 };

struct unused_image {
    const Cri__Image *image;
    int64_t last_ms;
};

int64_t images_excess(int64_t capacity, int64_t available)
{
    if (capacity <= 0 || 100 - available * 100 / capacity < IMAGES_HIGH) return 0;
    return capacity * (100 - IMAGES_LOW) / 100 - available;
}

/* Computes the number of bytes to free. The runtime reports where the image file system is, but not how full it is. */
static int excess_find(const struct images *im, int64_t *out, struct error *err)
{
    Cri__Nothing request = CRI__NOTHING__INIT;
    Cri__ImageFsInfoResponse *answer = NULL;
    int rc = cri_call(im->cri, CRI_IMAGE_FS_INFO, &request, NULL, &answer, err);
    if (rc < 0) return rc;
    struct statvfs disk;
    bool known = answer->n_image_filesystems && answer->image_filesystems[0]->fs_id &&
                 statvfs(answer->image_filesystems[0]->fs_id->mountpoint, &disk) == 0;
    cri_answer_free(answer);
    if (!known)
        return error_set(err, E_IO, "cannot measure the disk usage of the image file system");
    *out = images_excess((int64_t)(disk.f_blocks * disk.f_frsize),
                         (int64_t)(disk.f_bavail * disk.f_frsize));
    return 0;
}

/* Recognizes pause images such as "registry.k8s.io/pause:3.6" and "localhost/logship-pause:1", which the runtime needs
 * for every pod. */
static bool is_pause(const char *name)
{
    const char *last = strrchr(name, '/') ? strrchr(name, '/') + 1 : name;
    return str_ends((struct str){last, strcspn(last, ":@")}, "pause");
}

static bool is_spared(const Cri__Image *image)
{
    bool spared = image->pinned;
    for (size_t i = 0; i < image->n_repo_tags; i++)
        spared = spared || is_pause(image->repo_tags[i]);
    return spared;
}

static bool is_used(const Cri__Image *image, const Cri__ListContainersResponse *all)
{
    for (size_t i = 0; i < all->n_containers; i++) {
        const Cri__ContainerListItem *c = all->containers[i];
        if (!strcmp(c->image_ref, image->id) || (c->image && !strcmp(c->image->image, image->id)))
            return true;
    }
    return false;
}

/* Returns the time of the image's last use, or 0 if it arrived or was used too recently to be removed. */
static int64_t last_use(struct images *im, const char *id)
{
    int64_t last = 0, now = (int64_t)clock_now_ms();
    pthread_mutex_lock(&im->lock);
    const struct image_use *use = map_get(&im->uses, id, strlen(id));
    if (use && !use->coming && now - use->first_ms > SPARED_MS && now - use->last_ms > SPARED_MS)
        last = use->last_ms + 1;
    pthread_mutex_unlock(&im->lock);
    return last;
}

static void use_seen(struct images *im, const char *id)
{
    pthread_mutex_lock(&im->lock);
    bool known = map_get(&im->uses, id, strlen(id));
    pthread_mutex_unlock(&im->lock);
    if (!known) images_note_use(im, id);
}

static int compare_uses(const void *a, const void *b)
{
    int64_t x = ((const struct unused_image *)a)->last_ms,
            y = ((const struct unused_image *)b)->last_ms;
    return x < y ? -1 : x > y;
}

static int image_remove(struct images *im, const Cri__Image *image, struct error *err)
{
    Cri__ImageSpec spec = CRI__IMAGE_SPEC__INIT;
    Cri__ImageRequest request = CRI__IMAGE_REQUEST__INIT;
    spec.image = image->id;
    request.image = &spec;
    int rc = cri_call(im->cri, CRI_REMOVE_IMAGE, &request, NULL, NULL, err);
    if (rc == 0) images_forget_use(im, image->id);
    return rc;
}

static int64_t unused_remove(struct images *im, const Cri__ListImagesResponse *images,
                             const Cri__ListContainersResponse *containers, int64_t wanted,
                             struct error *err)
{
    mem_auto struct unused_image *unused = mem_zalloc((images->n_images + 1) * sizeof *unused);
    size_t count = 0;
    int64_t freed = 0;
    for (size_t i = 0; i < images->n_images; i++) {
        const Cri__Image *image = images->images[i];
        if (is_used(image, containers)) images_note_use(im, image->id);
        use_seen(im, image->id);
        int64_t last_ms = last_use(im, image->id);
        if (last_ms && !is_spared(image)) unused[count++] = (struct unused_image){image, last_ms};
    }
    qsort(unused, count, sizeof *unused, compare_uses);
    for (size_t i = 0; i < count && freed < wanted; i++) {
        int rc = image_remove(im, unused[i].image, err);
        if (rc < 0) return rc;
        freed += (int64_t)unused[i].image->size;
    }
    return freed;
}

int64_t images_collect(struct images *im, bool force, struct error *err)
{
    Cri__ListImagesResponse *images = NULL;
    Cri__ListContainersResponse *containers = NULL;
    Cri__ImageRequest all = CRI__IMAGE_REQUEST__INIT;
    Cri__ListContainersRequest every = CRI__LIST_CONTAINERS_REQUEST__INIT;
    int64_t wanted = INT64_MAX;
    int rc = force ? 0 : excess_find(im, &wanted, err);
    if (rc == 0) rc = cri_call(im->cri, CRI_LIST_IMAGES, &all, NULL, &images, err);
    if (rc == 0) rc = cri_call(im->cri, CRI_LIST_CONTAINERS, &every, NULL, &containers, err);
    int64_t freed =
        rc < 0 || !images || !containers ? rc : unused_remove(im, images, containers, wanted, err);
    cri_answer_free(images);
    cri_answer_free(containers);
    if (freed < 0 || force || freed >= wanted) return freed;
    return error_set(err, E_FULL,
                     "Failed to garbage collect required amount of images. Attempted to free %lld "
                     "bytes, but only found %lld bytes eligible to free.",
                     (long long)wanted, (long long)freed);
}
