#include "actors/controllers/common/checked_create.h"

#include "kube/defaults/defaults.h"
#include "kube/validation/validate.h"

struct command *checked_create(const struct work_item *item, const struct kind *kind,
                               struct mp whole, struct buf *why)
{
    buf_auto struct buf complete = BUF_INIT;
    struct causes causes = {0};
    struct object_parts parts = {0};
    struct error err = {0};
    defaults_apply(kind, whole, &complete);
    struct mp doc = mp_read_buf(&complete);
    struct str name = mp_str(mp_path(doc, "metadata.name"));
    validate_inherited(kind, doc, &causes);
    if (causes.count)
        causes_put_message(&causes, kind->versions[0].group, kind->kind, name, why);
    else if (object_split(kind, doc, &parts, &err))
        buf_puts(why, err.text);
    causes_free(&causes);
    if (!parts.body) return NULL;
    struct command *c = work_item_create(item, kind, item->ns, parts.name, parts.body);
    c->status = parts.status;
    c->node = parts.node.n ? istr_get(parts.node) : NULL;
    return c;
}
