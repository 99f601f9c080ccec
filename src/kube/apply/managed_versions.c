#include "kube/apply/managed_versions.h"

#include "kube/apply/arena_copy.h"
#include "kube/apply/managed_resets.h"

#include "kube/conversion/convert.h"
#include "kube/crd/definition.h"

#include <assert.h>

static const struct kind_version *version_find_custom(const struct kind *kind,
                                                      struct str api_version)
{
    const struct definition *d = definition_of(kind)->definition;
    for (unsigned i = 0; i < d->version_count; i++)
        if (str_is(api_version, d->versions[i].served.api_version)) return &d->versions[i].served;
    return NULL;
}

const struct kind_version *version_by_name(const struct writer *w, struct str api_version)
{
    if (!w->served || str_eq(api_version, w->api_version)) return w->served;
    const struct kind *kind = w->served->kind;
    if (kind->custom) return version_find_custom(kind, api_version);
    for (unsigned i = 0; i < kind->version_count; i++)
        if (str_is(api_version, kind->versions[i].api_version)) return &kind->versions[i];
    return NULL;
}

struct mp version_convert(struct arena *a, const struct writer *w, const struct kind_version *from,
                          const struct kind_version *to, struct mp doc)
{
    if (from == to || doc.type == MP_END) return doc;
    if (w->converter) return w->converter->convert(w->converter, from, to, doc);
    if (!convert_needed(from) && !convert_needed(to)) return doc;
    buf_auto struct buf stored = BUF_INIT, shown = BUF_INIT;
    struct mp whole = doc;
    if (convert_needed(from)) {
        convert_to_stored(from, doc, &stored);
        whole = mp_whole(stored.data, stored.len);
    }
    if (!convert_needed(to)) return arena_copy_document(a, &stored);
    convert_from_stored(to, whole, &shown);
    return arena_copy_document(a, &shown);
}

static struct version_change changes_compare(const struct changes *c, struct str api_version)
{
    const struct writer *w = c->writer;
    struct version_change seen = {.api_version = api_version};
    const struct kind_version *v = version_by_name(w, api_version);
    if (w->served && !v) return seen;
    const struct type *type = w->type;
    struct mp before = c->before, after = c->after;
    if (w->served && v) {
        type = v->type;
        before = version_convert(c->arena, w, w->served, v, before);
        after = version_convert(c->arena, w, w->served, v, after);
    }
    struct fieldset change = typed_compare(c->arena, type, before, after);
    change = managed_without_resets(c->arena, w, &change);
    seen.known = true;
    seen.changed = fieldset_select(c->arena, &change, CHANGE_ADDED | CHANGE_MODIFIED);
    seen.removed = fieldset_select(c->arena, &change, CHANGE_REMOVED);
    return seen;
}

const struct version_change *changes_in_version(struct changes *c, struct str api_version)
{
    for (uint32_t i = 0; i < c->count; i++)
        if (str_eq(c->items[i].api_version, api_version)) return &c->items[i];
    c->items = arena_grow_array(c->arena, c->items, sizeof *c->items, c->count, &c->cap);
    c->items[c->count] = changes_compare(c, api_version);
    return &c->items[c->count++];
}

void managers_disown_changes(struct managers *m, const struct manager *keep,
                             struct changes *changes)
{
    assert(m->items || !m->count);
    for (uint32_t i = 0; i < m->count; i++) {
        struct manager *one = &m->items[i];
        if (one == keep) continue;
        const struct version_change *seen = changes_in_version(changes, one->api_version);
        one->fields = seen->known ? fieldset_combine(m->arena, FIELDSET_DIFFERENCE, &one->fields,
                                                     &seen->changed)
                                  : (struct fieldset){0};
        one->fields = fieldset_combine(m->arena, FIELDSET_DIFFERENCE, &one->fields, &seen->removed);
    }
    managers_drop_empty(m);
}
