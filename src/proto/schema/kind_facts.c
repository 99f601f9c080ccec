#include "proto/schema/kind_facts.h"

#include <stdlib.h>

static const struct kind_facts unknown_facts = {.order = ORDER_OTHER};

const struct kind_facts *kind_facts(const struct kind *kind)
{
    return kind->facts ? kind->facts : kind_facts_by_key(str_of(kind->key));
}

static int order_facts(const void *key, const void *entry)
{
    return str_cmp(*(const struct str *)key, str_of(((const struct kind_facts *)entry)->key));
}

const struct kind_facts *kind_facts_by_key(struct str key)
{
    const struct kind_facts *found =
        bsearch(&key, schema_facts, schema_fact_count, sizeof *schema_facts, order_facts);
    return found ? found : &unknown_facts;
}

const struct kind_facts *kind_facts_by_name(struct str group, struct str kind)
{
    for (const struct kind_facts *f = schema_facts; f < schema_facts + schema_fact_count; f++)
        if (str_is(kind, f->kind) && str_is(group, f->group)) return f;
    return &unknown_facts;
}
