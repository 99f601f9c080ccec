#include "kube/defaults/data_source.h"

#include "base/arena.h"
#include "base/map.h"
#include "base/mem.h"
#include "proto/object/pod.h"
#include "proto/record/record.h"
#include "proto/schema/schema_tables.h"

#define REFERENCE "dataSourceRef"

struct walk {
    /* Appends the key and the new value of a reference, or returns false to drop it. */
    bool (*put_reference)(struct walk *w, struct mp reference, struct buf *out);
    struct arena *memory;
    struct map stored; /* Each reference of the stored document, as a struct mp, by its identity. */
    struct str ns;
    struct causes *warnings;
    bool has_namespace;
};

static bool has_reference(struct mp v)
{
    return v.type == MP_MAP && memmem(v.raw.p, v.raw.n, REFERENCE, strlen(REFERENCE));
}

static void put_object(struct walk *w, const struct type *type, struct mp v, struct buf *out)
{
    if (!type || !has_reference(v)) {
        mp_put(out, v);
        return;
    }
    uint32_t pairs = 0;
    size_t mark = mp_begin(out);
    mp_each(it, v) {
        const struct field *f = type_field(type, it.key);
        if (f && str_is(it.key, REFERENCE)) {
            pairs += w->put_reference(w, it.value, out);
            continue;
        }
        pairs++;
        mp_put_str(out, it.key);
        if (!f || it.value.type != MP_ARRAY) {
            put_object(w, f && f->shape == SHAPE_OBJECT ? f->type : NULL, it.value, out);
            continue;
        }
        mp_put_array(out, it.value.count);
        mp_each(item, it.value) put_object(w, f->type, item.value, out);
    }
    mp_end_map(out, mark, pairs);
}

/* Returns what a reference names, apart from the namespace. */
static struct str identity_of(struct walk *w, struct mp reference)
{
    static const char *const fields[] = {"apiGroup", "kind", "name"};
    buf_auto struct buf text = BUF_INIT;
    for (size_t i = 0; i < COUNT_OF(fields); i++)
        mp_put_str(&text, mp_str(mp_get(reference, fields[i])));
    return (struct str){arena_text(w->memory, buf_str(&text)), text.len};
}

static bool note_stored(struct walk *w, struct mp reference, struct buf *out)
{
    struct str identity = identity_of(w, reference);
    struct mp *copy = arena_new_of(w->memory, struct mp);
    (void)out;
    *copy = reference;
    map_put(&w->stored, identity.p, identity.n, copy);
    return false;
}

static bool put_local(struct walk *w, struct mp reference, struct buf *out)
{
    struct mp given = mp_get(reference, "namespace");
    struct str ns = mp_str(given), identity = identity_of(w, reference);
    const struct mp *stored = ns.n ? map_get(&w->stored, identity.p, identity.n) : NULL;
    w->has_namespace |= given.type != MP_END;
    if (ns.n && !stored && !str_eq(ns, w->ns)) {
        if (w->warnings)
            causes_add(
                w->warnings, "WithoutEffect", "",
                "dataSourceRef is dropped, because it names another namespace: put the source "
                "into the namespace of the claim");
        return false;
    }
    mp_put_z(out, REFERENCE);
    if (stored)
        mp_put(out, *stored);
    else
        record_write(out, FIELD_EDIT(NULL, reference, FIELD_REMOVED("namespace")));
    return true;
}

bool data_source_drop_namespaces(const struct kind *kind, struct buf *written, struct mp old,
                                 struct causes *warnings)
{
    struct mp doc = mp_whole(written->data, written->len);
    bool has_claims =
        kind == kind_pvc || kind == kind_pod || pod_template_in(kind, doc).type == MP_MAP;
    if (!has_claims || !has_reference(doc)) return false;
    const struct type *type = kind->versions[0].type;
    buf_auto struct buf unused = BUF_INIT, local = BUF_INIT;
    struct walk w = {.put_reference = note_stored,
                     .memory = arena_new(),
                     .ns = mp_str(mp_path(doc, "metadata.namespace")),
                     .warnings = warnings};
    if (has_reference(old)) put_object(&w, type, old, &unused);
    w.put_reference = put_local;
    put_object(&w, type, doc, &local);
    map_free(&w.stored);
    arena_free(w.memory);
    if (!w.has_namespace) return false;
    buf_clear(written);
    mp_put_raw(written, buf_str(&local));
    return true;
}
