#include "node/network/view_file.h"

#include "base/files.h"
#include "base/trace.h"

/* The file holds the records of each part of the view in turn. Each part ends with a record that gives its revision. */
void view_file_put(const struct view *v, struct buf *out)
{
    for (enum view_part part = 0; part < VIEW_PARTS; part++)
        if (view_revision(v, part)) view_write(v, part, out);
}

static int read_records(struct str bytes, struct view *v, struct error *err)
{
    enum view_part part = VIEW_CLUSTER;
    struct network_record r = {.type = NETWORK_REVISION};
    for (size_t used; bytes.n || r.type != NETWORK_REVISION; bytes.p += used, bytes.n -= used) {
        int rc = network_record_read(bytes, &r, &used, err);
        if (rc <= 0) return rc ? rc : error_set(err, E_INVALID, "the file is truncated");
        if (r.type != NETWORK_REVISION) {
            rc = view_put(v, &r, err);
            if (rc) return rc;
        } else if (part < VIEW_PARTS) {
            if (part == VIEW_CLUSTER) view_set_types(v, r.types);
            view_end_sync(v, part++, r.revision);
        }
    }
    return 0;
}

void view_file_read(const char *path, struct view *v)
{
    struct buf buf_auto bytes = BUF_INIT;
    struct error err = {0};
    int rc = files_read_all(path, &bytes, &err);
    if (!rc) view_file_parse(buf_str(&bytes), path, v);
    if (rc && rc != E_NOTFOUND) trace_warn("network", "%s", err.text);
}

void view_file_parse(struct str bytes, const char *path, struct view *v)
{
    struct error err = {0};
    if (!read_records(bytes, v, &err)) return;
    trace_warn("network", "ignoring %s: %s", path, err.text);
    for (enum view_part part = 0; part < VIEW_PARTS; part++) {
        view_begin_sync(v, part);
        view_end_sync(v, part, 0);
    }
}
