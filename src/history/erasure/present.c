#include "history/erasure/present.h"

#include "api/encoding/seal.h"
#include "base/mem.h"
#include "proto/codec/base64.h"
#include "proto/codec/json.h"

#define APPLIED "kubectl.kubernetes.io/last-applied-configuration"

static struct str applied_of(const struct doc *d)
{
    return mp_str(mp_get(doc_path(d, "metadata.annotations"), APPLIED));
}

bool applied_differs(const struct doc *d, const struct object *present)
{
    struct str old = applied_of(d), now = present ? applied_of(present->body) : (struct str){0};
    return old.n && !str_eq(old, now);
}

/* Returns whether the copy has a value that the object lacks. Lists are compared only if they have the same length,
 * because other clients may have added to them. */
static bool is_outdated(struct mp copy, struct mp now)
{
    uint32_t i = 0;
    if (copy.type != now.type) return copy.type != MP_NIL;
    if (copy.type == MP_ARRAY && copy.count != now.count) return false;
    if (copy.type != MP_ARRAY && copy.type != MP_MAP) return !mp_same(copy, now);
    for (struct mp_iter it = mp_items(copy); mp_iter_next(&it); i++)
        if (is_outdated(it.value, copy.type == MP_MAP ? mp_get_str(now, it.key) : mp_at(now, i)))
            return true;
    return false;
}

/* A Secret's stringData is stored as `data`, so it has to be compared in base64. */
static bool is_outdated_text(struct mp copy, struct mp data)
{
    mp_each(it, copy) {
        buf_auto struct buf text = BUF_INIT;
        base64_encode(mp_str(it.value), &text);
        if (!str_eq(mp_str(mp_get_str(data, it.key)), buf_str(&text))) return true;
    }
    return false;
}

static bool copy_is_outdated(const struct object *o)
{
    static const char *const parts[] = {"data", "binaryData", "spec"};
    const struct kind *kind = o->id->kind;
    struct str text = applied_of(o->body);
    buf_auto struct buf packed = BUF_INIT;
    if (kind != kind_secret && kind != kind_configmap && !kind->custom) return false;
    if (!text.n || json_parse(text.p, text.n, &packed, NULL)) return false;
    struct mp copy = mp_read_buf(&packed), now = doc_root(o->body);
    for (size_t i = 0; i < COUNT_OF(parts); i++) {
        struct mp part = mp_get(copy, parts[i]);
        if (part.type != MP_END && part.count && is_outdated(part, mp_get(now, parts[i])))
            return true;
    }
    return is_outdated_text(mp_get(copy, "stringData"), mp_get(now, "data"));
}

int present_check(struct object *present, const struct seal_keys *seal_key, struct error *err)
{
    struct object *open = present ? seal_decrypt(seal_key, present, NULL) : NULL;
    bool outdated = open && copy_is_outdated(open);
    object_unref(open);
    if (!outdated) return 0;
    struct str name = object_name(present);
    return error_set(
        err, E_CONFLICT,
        "%s %.*s still holds older values, in its annotation " APPLIED
        ": apply its manifest again, or remove the annotation ('kubectl annotate', with "
        "a dash after its name)",
        present->id->kind->key, STR_ARGS(name));
}
