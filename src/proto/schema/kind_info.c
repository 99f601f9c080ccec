#include "proto/schema/kind_info.h"

#include <stdlib.h>

static const struct kind_info unknown_info = {.order = ORDER_OTHER};

const struct kind_info *kind_info(const struct kind *kind)
{
    return kind->info ? kind->info : kind_info_by_key(str_of(kind->key));
}

static int order_info(const void *key, const void *entry)
{
    return str_cmp(*(const struct str *)key, str_of(((const struct kind_info *)entry)->key));
}

const struct kind_info *kind_info_by_key(struct str key)
{
    const struct kind_info *found =
        bsearch(&key, schema_info, schema_info_count, sizeof *schema_info, order_info);
    return found ? found : &unknown_info;
}

const struct kind_info *kind_info_by_name(struct str group, struct str kind)
{
    for (const struct kind_info *i = schema_info; i < schema_info + schema_info_count; i++)
        if (str_is(kind, i->kind) && str_is(group, i->group)) return i;
    return &unknown_info;
}
