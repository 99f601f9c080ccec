#include "actors/system/reserved_secrets.h"

#include "actors/objects/world/upgrade_record.h"
#include "base/mem.h"

static const struct reserved_secret reserved_secrets[] = {
    {.name = SITES_SECRET,
     .type = SITES_SECRET_TYPE,
     .refusal =
         "this Secret lists the cluster's sites, so only the 'logship site' commands can change it",
     .undo_hint = "it lists the cluster's sites: use the 'logship site' commands"},
    {.name = SETTINGS_SECRET,
     .type = SETTINGS_SECRET_TYPE,
     .refusal =
         "this Secret holds the cluster's settings, so only 'logship settings apply' changes it",
     .undo_hint = "it holds the cluster's settings: use 'logship settings apply'"},
    {.name = UPGRADE_SECRET,
     .type = UPGRADE_SECRET_TYPE,
     .undo_hint = "it keeps the log format until an upgrade is confirmed: use 'logship upgrade'"},
};

static const struct reserved_secret *reserved_by_name(const struct kind *kind, istr ns,
                                                      const char *name)
{
    if (kind != kind_secret || !str_is(str_of(ns), SITES_NAMESPACE)) return NULL;
    for (size_t i = 0; i < COUNT_OF(reserved_secrets); i++)
        if (strcmp(name, reserved_secrets[i].name) == 0) return &reserved_secrets[i];
    return NULL;
}

const struct reserved_secret *reserved_secret_of(const struct object *o)
{
    const struct reserved_secret *r =
        o ? reserved_by_name(o->id->kind, o->id->ns, o->id->name) : NULL;
    return r && mp_is(doc_path(o->body, "type"), r->type) ? r : NULL;
}

static struct object *reserved_find(struct world *w, const char *name)
{
    struct object *o = world_get(w, kind_secret, istr_of(SITES_NAMESPACE), str_of(name));
    /* A recorded Secret configures the recorded cluster, and not this one. */
    return reserved_secret_of(o) && !o->source_version ? o : NULL;
}

struct object *sites_secret_find(struct world *w)
{
    return reserved_find(w, SITES_SECRET);
}

struct object *settings_secret_find(struct world *w)
{
    return reserved_find(w, SETTINGS_SECRET);
}

const struct reserved_secret *reserved_secret_of_command(struct world *w, const struct command *c)
{
    const struct reserved_secret *r = reserved_by_name(c->kind, c->ns, c->name);
    if (!r || !r->refusal || c->op == COMMAND_ERASE) return NULL;
    return mp_is(doc_path(c->body, "type"), r->type) || reserved_find(w, r->name) ? r : NULL;
}
