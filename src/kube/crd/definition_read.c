#include "kube/crd/definition_read.h"

struct definition *definition_read(struct mp crd)
{
    struct object_parts parts = {0};
    struct definition *d = NULL;
    if (object_split(kind_crd, crd, &parts, NULL)) return NULL;
    struct object *o = object_new(ident_new(kind_crd, NULL, parts.name), parts.body, parts.status);
    object_seal(o);
    if (definition_compile(o, &d, NULL)) d = NULL;
    object_unref(o);
    return d;
}
