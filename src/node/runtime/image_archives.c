#include "node/runtime/image_archives.h"

#include "base/map.h"
#include "base/mem.h"
#include "base/trace.h"
#include "node/host/exec.h"
#include "node/runtime/image_name.h"

#include <dirent.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/stat.h>

/* An image that was looked up in the index.json of an archive, which takes further passes over the file. */
struct resolved_image {
    struct layout_image image;
    char full[];
};

struct archive {
    char *path;
    struct stat file; /* The file's identity and time when it was read. */
    /* The tables of contents in Docker's format and in the OCI's. An archive has one or both. */
    struct buf manifest, index;
    struct map resolved; /* Maps full image names to struct resolved_image. */
    char *problem;       /* The reason why the file provides no images, or NULL. */
    bool is_present;
};

struct image_archives {
    char *dir;
    pthread_mutex_t lock;
    struct map by_path;
};

struct image_archives *image_archives_new(const char *dir)
{
    struct image_archives *a = mem_new(struct image_archives);
    a->dir = mem_strdup(dir);
    pthread_mutex_init(&a->lock, NULL);
    return a;
}

static void archive_forget(struct image_archives *a, struct archive *one)
{
    struct resolved_image *image;
    map_del(&a->by_path, one->path, strlen(one->path));
    for (size_t i = 0; (image = map_next(&one->resolved, &i));) mem_free(image);
    map_free(&one->resolved);
    buf_free(&one->manifest);
    buf_free(&one->index);
    mem_free(one->problem);
    mem_free(one->path);
    mem_free(one);
}

void image_archives_free(struct image_archives *a)
{
    struct archive *one;
    for (size_t i = 0; (one = map_next(&a->by_path, &i));) archive_forget(a, one);
    map_free(&a->by_path);
    pthread_mutex_destroy(&a->lock);
    mem_free(a->dir);
    mem_free(a);
}

/* --- tables of contents --- */

/* The file of an image's configuration is named after the image ID: "HEX.json", "sha256:HEX" or "blobs/sha256/HEX". */
static bool id_of_config(struct str file, struct layout_image *out)
{
    enum { HEX = 64 };
    if (str_ends(file, ".json")) file.n -= strlen(".json");
    if (file.n < HEX) return false;
    *out = (struct layout_image){0};
    snprintf(out->id, sizeof out->id, "sha256:%.*s", HEX, file.p + file.n - HEX);
    return strspn(out->id + strlen("sha256:"), "0123456789abcdef") == HEX;
}

bool image_archive_lists(struct mp manifest, const char *full, struct layout_image *out)
{
    mp_each(image, manifest)
        mp_each(it, mp_get(image.value, "RepoTags"))
            if (mp_str(it.value).n && image_name_is_tag(full, mp_str(it.value)))
                return id_of_config(mp_str(mp_get(image.value, "Config")), out);
    return false;
}

static bool has_names(const struct archive *one)
{
    mp_each(it, mp_read_buf(&one->manifest))
        if (mp_str(mp_at(mp_get(it.value, "RepoTags"), 0)).n) return true;
    return mp_get(mp_read_buf(&one->index), "manifests").type == MP_ARRAY;
}

static int archive_read(struct archive *one, int cancel, struct error *err)
{
    struct error why = {0};
    if (!S_ISREG(one->file.st_mode)) {
        one->problem = mem_printf("%s is ignored, because only archives are read there", one->path);
        return 0;
    }
    int rc = layout_read_member(one->path, "manifest.json", cancel, &one->manifest, &why);
    if (rc != E_GONE &&
        layout_read_member(one->path, "index.json", cancel, &one->index, NULL) == E_GONE)
        rc = E_GONE;
    if (rc == E_GONE) return error_set(err, rc, "the pod is terminating");
    if (has_names(one)) return 0;
    if (rc) trace_warn("node", "%s: %s", one->path, why.text);
    one->problem =
        mem_printf("%s %s", one->path,
                   rc ? "is not a complete image archive" : "contains only untagged images");
    /* The file is read again at the next lookup, because the missing decompressor may be installed by then. */
    if (rc && strstr(why.text, "Cannot exec")) {
        mem_free(one->problem);
        one->problem = mem_printf("the program that decompresses %s is not installed", one->path);
        one->file.st_size = -1;
    }
    return 0;
}

static bool is_same_file(const struct stat *a, const struct stat *b)
{
    return a->st_ino == b->st_ino && a->st_size == b->st_size &&
           a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

static int archive_refresh(struct image_archives *a, const char *name, int cancel,
                           struct error *err)
{
    mem_auto char *path = mem_printf("%s/%s", a->dir, name);
    struct archive *one = map_get(&a->by_path, path, strlen(path));
    struct stat file;
    if (stat(path, &file) < 0) return 0;
    if (one && is_same_file(&one->file, &file)) {
        one->is_present = true;
        return 0;
    }
    if (one) archive_forget(a, one);
    one = mem_new(struct archive);
    *one = (struct archive){.path = mem_strdup(path), .file = file};
    map_put(&a->by_path, one->path, strlen(path), one);
    int rc = archive_read(one, cancel, err);
    if (rc) return archive_forget(a, one), rc;
    if (one->problem) trace_warn("node", "%s", one->problem);
    one->is_present = true;
    return 0;
}

/* The directory may also be an OCI layout. Hidden files are those that rsync and umoci are still writing. */
static bool may_be_archive(const char *name)
{
    return name[0] != '.' && strcmp(name, "blobs") != 0 && strcmp(name, "index.json") != 0 &&
           strcmp(name, "oci-layout") != 0 && strcmp(name, "lost+found") != 0;
}

static int archives_refresh(struct image_archives *a, int cancel, struct error *err)
{
    struct archive *one;
    int rc = 0;
    for (size_t i = 0; (one = map_next(&a->by_path, &i));) one->is_present = false;
    DIR *dir = opendir(a->dir);
    for (const struct dirent *e; dir && !rc && (e = readdir(dir));)
        if (may_be_archive(e->d_name)) rc = archive_refresh(a, e->d_name, cancel, err);
    if (dir) closedir(dir);
    for (size_t i = 0; !rc && (one = map_next(&a->by_path, &i));)
        if (!one->is_present) archive_forget(a, one);
    return rc;
}

/* --- lookups --- */

static int archive_find(struct archive *one, const char *full, struct layout_image *out,
                        struct error *err)
{
    size_t n = strlen(full);
    if (image_archive_lists(mp_read_buf(&one->manifest), full, out)) return 0;
    struct resolved_image *known = map_get(&one->resolved, full, n);
    if (!known) {
        int rc = layout_find_in_index(one->path, mp_read_buf(&one->index), full, out, err);
        if (rc) return rc;
        known = mem_zalloc(sizeof *known + n + 1);
        memcpy(known->image.id, out->id, sizeof out->id);
        memcpy(known->full, full, n + 1);
        map_put(&one->resolved, known->full, n, known);
    }
    *out = known->image;
    return 0;
}

static int compare_newest_first(const void *a, const void *b)
{
    const struct archive *x = *(struct archive *const *)a, *y = *(struct archive *const *)b;
    const struct timespec s = x->file.st_mtim, t = y->file.st_mtim;
    if (s.tv_sec != t.tv_sec) return s.tv_sec > t.tv_sec ? -1 : 1;
    if (s.tv_nsec != t.tv_nsec) return s.tv_nsec > t.tv_nsec ? -1 : 1;
    return strcmp(y->path, x->path);
}

static int archives_search(struct image_archives *a, const char *full, struct layout_image *out,
                           char **path, struct error *err)
{
    size_t count = a->by_path.count;
    mem_auto struct archive **sorted = mem_alloc((count + 1) * sizeof(void *));
    for (size_t i = 0, at = 0; i < count; i++) sorted[i] = map_next(&a->by_path, &at);
    qsort(sorted, count, sizeof(void *), compare_newest_first);
    for (size_t i = 0; i < count; i++) {
        int rc = archive_find(sorted[i], full, out, err);
        if (rc == 0) *path = mem_strdup(sorted[i]->path);
        if (rc != E_NOTFOUND) return rc;
    }
    return error_set(err, E_NOTFOUND, "%s was not found in any archive in %s", full, a->dir);
}

int image_archives_find(struct image_archives *a, const char *full, int cancel,
                        struct layout_image *out, char **path, struct error *err)
{
    pthread_mutex_lock(&a->lock);
    int rc = archives_refresh(a, cancel, err);
    if (!rc) rc = archives_search(a, full, out, path, err);
    pthread_mutex_unlock(&a->lock);
    return rc;
}

void image_archives_put_problem(struct image_archives *a, struct buf *out)
{
    const struct archive *one, *first = NULL;
    pthread_mutex_lock(&a->lock);
    for (size_t i = 0; (one = map_next(&a->by_path, &i));)
        if (one->problem && (!first || compare_newest_first(&one, &first) < 0)) first = one;
    if (first) buf_puts(out, first->problem);
    pthread_mutex_unlock(&a->lock);
}

/* --- importing --- */

/* Returns the program that decompresses the file to its standard output. ctr reads only plain archives. */
static const char *decompressor_of(const char *path)
{
    static const struct {
        const char *magic, *program;
    } formats[] = {{.magic = "\x1f\x8b", .program = "gzip -dc"},
                   {.magic = "\x28\xb5\x2f\xfd", .program = "zstd -dc"},
                   {.magic = "\3757zXZ", .program = "xz -dc"},
                   {.magic = "BZh", .program = "bzip2 -dc"}};
    char start[8];
    FILE *file = fopen(path, "rbe");
    size_t n = file ? fread(start, 1, sizeof start, file) : 0;
    if (file) fclose(file);
    for (size_t i = 0; i < COUNT_OF(formats); i++)
        if (str_starts((struct str){start, n}, formats[i].magic)) return formats[i].program;
    return "cat";
}

/* With --digests, containerd also keeps the images that have no name in the archive. It needs a base name with a
 * registry for them, because its CRI plugin cannot start an image that has an incomplete name among its names. */
int image_archive_import(const char *path, const struct cri *cri, const char *snapshotter,
                         int cancel, struct error *err)
{
    static const char script[] =
        "$1 <\"$2\" | ctr --address \"$3\" --namespace k8s.io images import "
        "--digests --base-name localhost/logship-archive \"$4\" - >/dev/null";
    mem_auto char *unpacking =
        snapshotter ? mem_printf("--snapshotter=%s", snapshotter) : mem_strdup("--no-unpack");
    const struct exec_options options = {.timeout_ms = IMAGE_MS, .cancel = cancel};
    return exec_run(
        EXEC("sh", "-c", script, "import", decompressor_of(path), path, cri_socket(cri), unpacking),
        &options, NULL, err);
}
