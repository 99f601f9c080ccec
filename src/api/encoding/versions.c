#include "api/encoding/versions.h"

#include "base/mem.h"
#include "kube/defaults/defaults.h"

struct mp version_to_stored(const struct kind_version *v, struct mp doc, struct buf *own)
{
    if (convert_has_defaults(v)) {
        defaults_apply_version(v, doc, own);
        doc = mp_read_buf(own);
    }
    if (!convert_needed(v)) return doc;
    struct buf defaulted = *own;
    *own = BUF_INIT;
    convert_to_stored(v, doc, own);
    buf_free(&defaulted);
    return mp_read_buf(own);
}

struct mp version_from_stored(const struct kind_version *v, struct mp doc, struct buf *own)
{
    if (!convert_needed(v)) return doc;
    convert_from_stored(v, doc, own);
    return mp_read_buf(own);
}

void version_rename_fields(const struct kind_version *v, struct causes *causes)
{
    for (size_t i = 0; convert_needed(v) && i < causes->count; i++) {
        struct buf name = BUF_INIT;
        convert_field_name(v, causes->items[i].field, &name);
        mem_free(causes->items[i].field);
        causes->items[i].field = name.len ? buf_detach(&name) : mem_strdup("");
    }
}
