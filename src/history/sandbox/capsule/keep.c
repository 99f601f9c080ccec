#include "history/sandbox/capsule/keep.h"

#include "base/arena.h"
#include "base/map.h"
#include "base/mem.h"
#include "history/replay/event_line.h"

#include <strings.h>

/* The longest chain of owners that is followed, which also ends cycles. */
enum { OWNERS_MAX = 8 };

struct keep_rule {
    const char *text;
    /* The rule read as TYPE/NAME[:KEY]. `type` is NULL if it has no slash, and `kind` if the type is not built in. */
    const char *type;
    const struct kind *kind;
    struct str name, key;
    bool selected; /* The rule names the selected object or one of its owners. */
    bool used;
};

struct keep {
    struct arena *arena;
    struct keep_rule *rules;
    size_t count;
    struct map owners; /* Maps "Kind/name" to the same text for the object's first owner. */
    /* Maps each name of a custom resource, such as its plural and its key, to its kind name. */
    struct map kinds;
};

struct keep *keep_new(const char *const *rules)
{
    struct keep *k = mem_new(struct keep);
    k->arena = arena_new();
    while (rules && rules[k->count]) k->count++;
    k->rules = mem_zalloc((k->count + 1) * sizeof *k->rules);
    for (size_t i = 0; rules && rules[i]; i++) {
        struct keep_rule *r = &k->rules[i];
        struct str type;
        r->key = str_of(r->text = rules[i]);
        if (!str_split(&r->key, '/', &type) || !str_split(&r->key, ':', &r->name)) continue;
        r->type = arena_text(k->arena, type);
        r->kind = kind_find_by_name(r->type, NULL);
    }
    return k;
}

void keep_free(struct keep *k)
{
    map_free(&k->owners);
    map_free(&k->kinds);
    arena_free(k->arena);
    mem_free(k->rules);
    mem_free(k);
}

static void keep_note(struct keep *k, struct map *m, struct str key, struct str value)
{
    if (key.n && value.n && !map_get(m, key.p, key.n))
        map_put(m, arena_text(k->arena, key), key.n, arena_text(k->arena, value));
}

/* Returns "Kind/name", which is how ownerReferences identify an object. The caller frees it with mem_free. */
static char *keep_reference(const struct keep *k, const struct kind *kind, struct str name)
{
    const char *called =
        kind->custom ? map_get(&k->kinds, kind->key, strlen(kind->key)) : kind->kind;
    return mem_printf("%s/%.*s", called ? called : "", STR_ARGS(name));
}

static void keep_note_definition(struct keep *k, struct str key, struct mp names)
{
    struct str kind = mp_str(mp_get(names, "kind"));
    keep_note(k, &k->kinds, key, kind);
    keep_note(k, &k->kinds, mp_str(mp_get(names, "plural")), kind);
    mp_each(it, mp_get(names, "shortNames")) keep_note(k, &k->kinds, mp_str(it.value), kind);
}

void keep_note_object(struct keep *k, const struct kind *kind, struct str name, struct mp body)
{
    if (!k->count) return;
    if (kind == kind_crd) keep_note_definition(k, name, mp_path(body, "spec.names"));
    struct mp owner = mp_at(mp_path(body, "metadata.ownerReferences"), 0);
    if (owner.type != MP_MAP) return;
    mem_auto char *own = keep_reference(k, kind, name),
                  *above = mem_printf("%.*s/%.*s", STR_ARGS(mp_str(mp_get(owner, "kind"))),
                                      STR_ARGS(mp_str(mp_get(owner, "name"))));
    keep_note(k, &k->owners, str_of(own), str_of(above));
}

static bool keep_rule_names(const struct keep *k, const struct keep_rule *r, const char *reference)
{
    if (!r->type) return false;
    const char *called =
        r->kind && !r->kind->custom ? r->kind->kind : map_get(&k->kinds, r->type, strlen(r->type));
    mem_auto char *wanted = mem_printf("%s/%.*s", called ? called : r->type, STR_ARGS(r->name));
    return strcasecmp(wanted, reference) == 0;
}

bool keep_select(struct keep *k, const struct kind *kind, struct str name)
{
    if (!k->count) return false;
    mem_auto char *own = keep_reference(k, kind, name);
    bool whole = false;
    for (struct keep_rule *r = k->rules; r->text; r++) {
        const char *at = own;
        r->selected = false;
        for (int i = 0; at && i < OWNERS_MAX; i++, at = map_get(&k->owners, at, strlen(at)))
            r->selected |= keep_rule_names(k, r, at);
        if (strcmp(r->text, "all") == 0 || (r->selected && !r->key.p)) whole = r->used = true;
    }
    return whole;
}

bool keep_has_key(struct keep *k, struct str key)
{
    bool kept = false;
    for (struct keep_rule *r = k->rules; r->text && key.n; r++)
        if (str_is(key, r->text) || (r->selected && str_eq(key, r->key))) kept = r->used = true;
    return kept;
}

const char *keep_unused(const struct keep *k)
{
    const struct keep_rule *r = k->rules;
    while (r->text && r->used) r++;
    return r->text;
}
