#include "actors/system/sites_secret.h"

static bool has_sites_type(const struct doc *body)
{
    return mp_is(doc_path(body, "type"), SITES_SECRET_TYPE);
}

bool sites_secret_is(const struct object *o)
{
    return o && o->id->kind == kind_secret && str_is(object_name(o), SITES_SECRET) &&
           str_is(str_of(o->id->ns), SITES_NAMESPACE) && has_sites_type(o->body);
}

struct object *sites_secret_find(struct world *w)
{
    struct object *o = world_get(w, kind_secret, istr_of(SITES_NAMESPACE), STR(SITES_SECRET));
    return sites_secret_is(o) ? o : NULL;
}

bool sites_secret_is_target(struct world *w, const struct command *c)
{
    return c->kind == kind_secret && c->op != COMMAND_ERASE && strcmp(c->name, SITES_SECRET) == 0 &&
           str_is(str_of(c->ns), SITES_NAMESPACE) &&
           (has_sites_type(c->body) || sites_secret_find(w));
}
