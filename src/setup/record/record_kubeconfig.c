#include "setup/record/record_kubeconfig.h"

#include "base/files.h"
#include "proto/record/record.h"
#include "setup/local/cluster_create.h"

#include <limits.h>
#include <stdlib.h>

static void record_put_note(const char *paths, const char *context, struct buf *out)
{
    if (!paths || !context) return;
    buf_puts(out, "extensions:\n- ");
    record_write_json(out, RECORD(FIELD_TEXT("name", KUBECONFIG_SOURCE_EXTENSION),
                                  FIELD_MAP("extension", FIELD_TEXT("kubeconfig", paths),
                                            FIELD_TEXT("context", context))));
    buf_putc(out, '\n');
}

static void record_put_old_note(const char *path, struct buf *out)
{
    struct kubeconfig *files = kubeconfig_new();
    struct kube_access found;
    if (!access_find(&(struct access_options){.kubeconfig = path}, files, &found, NULL))
        record_put_note(found.source_kubeconfig, found.source_context, out);
    kubeconfig_free(files);
}

static void record_put_new_note(const struct access_options *access, struct buf *out)
{
    struct kubeconfig *files = kubeconfig_new();
    struct kube_access found;
    buf_auto struct buf paths = BUF_INIT;
    char absolute[PATH_MAX];
    const char *path;
    int rc = access_find(access, files, &found, NULL);
    for (size_t i = 0; (path = kubeconfig_path(files, i)); i++)
        if (realpath(path, absolute)) buf_printf(&paths, "%s%s", paths.len ? ":" : "", absolute);
    /* With these options, the context may lead to another cluster. */
    if (!rc && !access->server && !access->cluster) record_put_note(paths.data, found.context, out);
    kubeconfig_free(files);
}

int record_kubeconfig_update(const struct cluster_dir *d, const struct source_options *source,
                             bool has_new_port, struct error *err)
{
    buf_auto struct buf old = BUF_INIT, fresh = BUF_INIT, text = BUF_INIT;
    const char *path = cluster_file(d, "kubeconfig");
    record_put_old_note(path, &old);
    if (!source->is_offline) record_put_new_note(&source->access, &fresh);
    const struct buf *note = source->is_offline ? &old : &fresh;
    if (!has_new_port && str_eq(buf_str(note), buf_str(&old))) return 0;
    int rc = cluster_create_kubeconfig(d, err);
    if (!rc) rc = files_read_all(path, &text, err);
    if (rc || !note->len) return rc;
    buf_puts(&text, note->data);
    return files_replace(path, text.data, text.len, 0600, true, err);
}
