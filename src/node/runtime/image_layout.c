#include "node/runtime/image_layout.h"

#include "base/mem.h"
#include "base/text_file.h"
#include "node/host/exec.h"
#include "node/host/paths.h"
#include "node/runtime/image_name.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>

#define MANIFEST_TYPE "application/vnd.oci.image.manifest.v1+json"
#if defined(__aarch64__)
#define ARCHITECTURE "arm64"
#else
#define ARCHITECTURE "amd64"
#endif

enum {
    /* The number of attempts to parse a file, since another process may be writing it. */
    READS = 5,
    READ_PAUSE_MS = 20,
    INDEX_DEPTH = 3, /* The maximum depth of nested image indexes. */
};

/* --- finding --- */

static int json_read(const char *path, struct buf *out, struct error *err)
{
    int rc = 0;
    for (int i = 0; i < READS; i++) {
        struct buf buf_auto text = BUF_INIT;
        rc = path_read(path, &text, err);
        if (rc < 0) return rc;
        text_decode(&text);
        rc = json_parse(text.len ? text.data : "", text.len, out, err);
        if (rc == 0) return 0;
        nanosleep(&(struct timespec){0, READ_PAUSE_MS * 1000000L}, NULL);
    }
    return error_wrap(err, rc, "%s", path);
}

/* Converts a digest such as "sha256:0123..." to its path in the layout, "blobs/sha256/0123...". Returns NULL if the
 * digest is invalid. */
static char *blob_name(struct str digest)
{
    struct str hex = digest, algorithm;
    if (!digest.n || digest.n >= IMAGE_DIGEST || !str_split(&hex, ':', &algorithm) || !hex.n)
        return NULL;
    for (size_t i = 0; i < digest.n; i++)
        if (!isalnum((unsigned char)digest.p[i]) && digest.p + i != hex.p - 1) return NULL;
    return mem_printf("blobs/%.*s/%.*s", STR_ARGS(algorithm), STR_ARGS(hex));
}

/* The names in an archive may start with "./", and tar would take a file name with a colon for a remote one. */
int layout_read_member(const char *archive, const char *name, int cancel, struct buf *out,
                       struct error *err)
{
    const struct exec_options options = {.timeout_ms = IMAGE_MS, .cancel = cancel};
    struct buf buf_auto text = BUF_INIT;
    int rc = exec_run(
        EXEC("tar", "--force-local", "--no-anchored", "--occurrence=1", "-xOf", archive, name),
        &options, &text, err);
    return rc ? rc : json_parse(text.len ? text.data : "", text.len, out, err);
}

static int blob_read(const char *layout, struct str digest, struct buf *out, struct error *err)
{
    mem_auto char *name = blob_name(digest);
    if (!name) return error_set(err, E_CORRUPT, "%s: an invalid digest", layout);
    struct stat st;
    if (stat(layout, &st) == 0 && S_ISREG(st.st_mode))
        return layout_read_member(layout, name, 0, out, err);
    mem_auto char *path = mem_printf("%s/%s", layout, name);
    int rc = json_read(path, out, err);
    return rc == E_NOTFOUND ? error_set(err, E_CORRUPT, "%s is missing", path) : rc;
}

/* An entry without a platform matches, because most entries of a layout have none. */
static bool fits_machine(struct mp entry)
{
    struct mp platform = mp_get(entry, "platform");
    return platform.type != MP_MAP || (mp_is(mp_get(platform, "os"), "linux") &&
                                       mp_is(mp_get(platform, "architecture"), ARCHITECTURE));
}

static int manifest_open(const char *layout, struct str digest, int depth, struct layout_image *out,
                         struct error *err)
{
    struct buf buf_auto bytes = BUF_INIT;
    int rc = blob_read(layout, digest, &bytes, err);
    if (rc < 0) return rc;
    struct mp manifest = mp_read_buf(&bytes), inner = mp_get(manifest, "manifests");
    for (struct mp_iter it = mp_items(inner); depth < INDEX_DEPTH && mp_iter_next(&it);)
        if (fits_machine(it.value))
            return manifest_open(layout, mp_str(mp_get(it.value, "digest")), depth + 1, out, err);
    struct str id = mp_str(mp_path(manifest, "config.digest"));
    if (inner.type == MP_ARRAY)
        return error_set(err, E_UNSUPPORTED, "%s: the image has no variant for linux/%s", layout,
                         ARCHITECTURE);
    if (!id.n || id.n >= IMAGE_DIGEST)
        return error_set(err, E_CORRUPT, "%s: %.*s is not an image", layout, STR_ARGS(digest));
    snprintf(out->manifest, sizeof out->manifest, "%.*s", STR_ARGS(digest));
    snprintf(out->id, sizeof out->id, "%.*s", STR_ARGS(id));
    return 0;
}

int layout_find(const char *layout, const char *full, struct layout_image *out, struct error *err)
{
    struct buf buf_auto bytes = BUF_INIT;
    mem_auto char *path = mem_printf("%s/index.json", layout);
    int rc = json_read(path, &bytes, err);
    return rc < 0 ? rc : layout_find_in_index(layout, mp_read_buf(&bytes), full, out, err);
}

/* Docker and containerd put only the tag into the OCI's annotation, and the whole name into containerd's. */
static bool entry_is_called(struct mp entry, const char *full)
{
    static const char *const keys[] = {"org.opencontainers.image.ref.name",
                                       "io.containerd.image.name"};
    for (size_t i = 0; i < COUNT_OF(keys); i++) {
        struct str name = mp_str(mp_get(mp_get(entry, "annotations"), keys[i]));
        if (name.n && image_name_is_tag(full, name)) return true;
    }
    return false;
}

int layout_find_in_index(const char *layout, struct mp index, const char *full,
                         struct layout_image *out, struct error *err)
{
    struct str wanted = image_name_digest(full);
    mp_each(it, mp_get(index, "manifests")) {
        struct str digest = mp_str(mp_get(it.value, "digest"));
        bool named = wanted.n ? str_eq(wanted, digest) : entry_is_called(it.value, full);
        if (named && fits_machine(it.value)) return manifest_open(layout, digest, 0, out, err);
    }
    return error_set(err, E_NOTFOUND, "%s is not in %s", full, layout);
}

/* --- importing --- */

/* containerd imports a layout as a tar archive. Ours contains only this image, under its full name. It consists of the
 * index written here and the blobs from the user's directory. */
static void index_write(const struct layout_image *image, const struct buf *raw, struct mp manifest,
                        const char *full, struct buf *json)
{
    struct str type = mp_str(mp_get(manifest, "mediaType"));
    struct record_field entry =
        RECORD(FIELD_TEXT("mediaType", type.n ? type : STR(MANIFEST_TYPE)),
               FIELD_TEXT("digest", image->manifest), FIELD_INT("size", raw->len),
               FIELD_MAP("annotations", FIELD_TEXT("io.containerd.image.name", full)));
    record_write_json(json, RECORD(FIELD_INT("schemaVersion", 2), FIELD_ARRAY("manifests", entry)));
}

/* Returns the names of the files that make up the image. An element is NULL if its digest is invalid. */
static char **blobs_list(const struct layout_image *image, struct mp manifest, size_t *count)
{
    struct mp layers = mp_get(manifest, "layers");
    char **names = mem_zalloc(((size_t)layers.count + 2) * sizeof *names);
    size_t n = 0;
    names[n++] = blob_name(str_of(image->manifest));
    names[n++] = blob_name(str_of(image->id));
    mp_each(it, layers) names[n++] = blob_name(mp_str(mp_get(it.value, "digest")));
    *count = n;
    return names;
}

static int archive_import(const char *dir, const char *layout, char *const *blobs, size_t count,
                          const struct cri *cri, int cancel, struct error *err)
{
    static const char script[] =
        "dir=$1 layout=$2 socket=$3; shift 3\n"
        "tar -ch -C \"$dir\" oci-layout index.json -C \"$layout\" \"$@\" |\n"
        "ctr --address \"$socket\" --namespace k8s.io images import"
        " --no-unpack - >/dev/null\n";
    const char *const first[] = {"sh", "-c", script, "import", dir, layout, cri_socket(cri)};
    size_t fixed = COUNT_OF(first);
    mem_auto const char **argv = mem_zalloc((fixed + count + 1) * sizeof *argv);
    memcpy(argv, first, sizeof first);
    for (size_t i = 0; i < count; i++) {
        if (!blobs[i]) return error_set(err, E_CORRUPT, "%s: an invalid digest", layout);
        argv[fixed + i] = blobs[i];
    }
    struct exec_options options = {.timeout_ms = IMAGE_MS, .cancel = cancel};
    return exec_run(argv, &options, NULL, err);
}

static int import_through(const char *dir, const char *layout, const struct layout_image *image,
                          const char *full, const struct cri *cri, int cancel, struct error *err)
{
    struct buf buf_auto raw = BUF_INIT, manifest = BUF_INIT, json = BUF_INIT;
    mem_auto char *blob = blob_name(str_of(image->manifest));
    mem_auto char *path = mem_printf("%s/%s", layout, blob),
                  *index = mem_printf("%s/index.json", dir);
    mem_auto char *version = mem_printf("%s/oci-layout", dir);
    int rc = path_read(path, &raw, err);
    if (rc == 0) rc = json_parse(raw.len ? raw.data : "", raw.len, &manifest, err);
    if (rc < 0) return rc;
    struct mp root = mp_read_buf(&manifest);
    index_write(image, &raw, root, full, &json);
    rc = path_write(index, buf_str(&json), 0600, err);
    if (rc == 0) rc = path_write(version, STR("{\"imageLayoutVersion\":\"1.0.0\"}"), 0600, err);
    if (rc < 0) return rc;
    size_t count;
    char **blobs = blobs_list(image, root, &count);
    rc = archive_import(dir, layout, blobs, count, cri, cancel, err);
    for (size_t i = 0; i < count; i++) mem_free(blobs[i]);
    mem_free(blobs);
    return rc;
}

int layout_import(const char *layout, const struct layout_image *image, const char *full,
                  const struct cri *cri, int cancel, struct error *err)
{
    char dir[] = "/tmp/logship-image-XXXXXX";
    if (!mkdtemp(dir)) return error_set(err, E_IO, "cannot create %s", dir);
    int rc = import_through(dir, layout, image, full, cri, cancel, err);
    path_remove_tree(dir);
    return rc;
}
