#include "kube/apply/apply_client_side.h"

#include "kube/apply/arena_copy.h"
#include "kube/apply/managed_versions.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"

#define LAST_APPLIED "kubectl.kubernetes.io/last-applied-configuration"

static bool applied_by_kubectl(const struct apply *in)
{
    return str_is(in->writer.manager, "kubectl");
}

static struct mp last_applied(struct mp doc)
{
    return mp_get(mp_path(doc, "metadata.annotations"), LAST_APPLIED);
}

struct fieldset apply_client_side_fields(struct arena *a, const struct apply *in)
{
    struct fieldset owned = {0};
    buf_auto struct buf packed = BUF_INIT;
    struct mp text = last_applied(in->live);
    if (!applied_by_kubectl(in) || text.type != MP_STR) return owned;
    if (json_parse(text.s.p, text.s.n, &packed, NULL)) return owned;
    struct mp config = mp_read_buf(&packed);
    const struct writer *w = &in->writer;
    const struct kind_version *v = version_by_name(w, mp_str(mp_get(config, "apiVersion")));
    if (w->served && !v) return owned;
    const struct type *type = v ? v->type : w->type;
    struct mp live = version_convert(a, w, w->served, v, in->live);
    struct fieldset set = {0};
    if (typed_fields(a, type, config, &set, NULL)) return owned;
    struct fieldset change = typed_compare(a, type, config, live);
    change = fieldset_select(a, &change, CHANGE_ADDED | CHANGE_MODIFIED | CHANGE_REMOVED);
    set = fieldset_combine(a, FIELDSET_DIFFERENCE, &set, &change);
    /* The set points into `packed`, which is freed on return, so the result has to be a copy in the arena. */
    buf_auto struct buf form = BUF_INIT;
    fieldset_write(&set, &form);
    if (fieldset_read(a, arena_copy_document(a, &form), &owned, NULL)) return (struct fieldset){0};
    return owned;
}

void apply_client_side_update(const struct apply *in, struct mp next, struct buf *out)
{
    buf_auto struct buf json = BUF_INIT;
    struct mp old = last_applied(next);
    bool in_config = last_applied(in->config).type != MP_END;
    if (!applied_by_kubectl(in) || old.type == MP_END || in_config) {
        mp_put(out, next);
        return;
    }
    json_write(in->config, &json);
    buf_putc(&json, '\n');
    struct mp meta = mp_get(next, "metadata");
    struct record_field annotations =
        FIELD_EDIT("annotations", mp_get(meta, "annotations"), FIELD_TEXT(LAST_APPLIED, &json));
    record_write(out, FIELD_EDIT(NULL, next, FIELD_EDIT("metadata", meta, annotations)));
}
