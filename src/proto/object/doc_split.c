#include "proto/object/doc_split.h"

#include "base/mem.h"
#include "proto/codec/mp_take.h"
#include "proto/object/edit.h"

/* Sharing a value costs about 100 bytes of headers, so smaller values stay in the outline. */
enum { PART_BYTES_MIN = 256 };

/* The memory of a split document (doc.own) holds this header, the outline, padding and the array of parts. */
struct split_header {
    _Atomic(struct doc *) joined; /* The copy that doc_root reads, or NULL until it is needed. */
    size_t outline_len;
};

struct split_part {
    struct doc *doc;
    size_t at; /* The offset of the part's placeholder in the outline. */
};

static struct split_header *split_header(const struct doc *d)
{
    return (struct split_header *)d->own;
}

static struct str split_outline(const struct doc *d)
{
    return (struct str){d->own + sizeof(struct split_header), split_header(d)->outline_len};
}

static size_t split_parts_offset(size_t outline_len)
{
    size_t alignment = alignof(struct split_part);
    return sizeof(struct split_header) + (outline_len + alignment - 1) / alignment * alignment;
}

static struct split_part *split_parts(const struct doc *d)
{
    return (struct split_part *)(d->own + split_parts_offset(split_header(d)->outline_len));
}

struct mp doc_outline(const struct doc *d)
{
    if (!d->part_count) return doc_root(d);
    struct str outline = split_outline(d);
    return mp_whole(outline.p, outline.n);
}

struct doc *doc_part(const struct doc *d, unsigned number)
{
    return split_parts(d)[number].doc;
}

struct doc *doc_spec_part(const struct doc *d)
{
    return d->part_count ? doc_part(d, d->part_count - 1U) : NULL;
}

size_t doc_pieces(const struct doc *d, struct digest_part out[DOC_PIECES_MAX])
{
    if (!d->part_count) {
        out[0] = (struct digest_part){d->own, d->len};
        return 1;
    }
    struct str outline = split_outline(d);
    size_t count = 0, from = 0;
    for (const struct split_part *p = split_parts(d), *end = p + d->part_count; p < end; p++) {
        out[count++] = (struct digest_part){outline.p + from, p->at - from};
        out[count++] = (struct digest_part){p->doc->own, p->doc->len};
        from = p->at + MP_HOLE_BYTES;
    }
    return count; /* Nothing follows the last part, which is the spec. */
}

/* The identity of a split document is its outline followed by the addresses of its parts. It cannot equal the bytes of
 * a whole document, because those contain no placeholders. */
struct str doc_identity(const struct doc *d)
{
    if (d->stored) return (struct str){(const char *)d->stored, sizeof *d->stored};
    if (!d->part_count) return (struct str){d->own, d->len};
    const char *begin = split_outline(d).p, *end = (const char *)(split_parts(d) + d->part_count);
    return (struct str){begin, (size_t)(end - begin)};
}

void doc_split_release(struct doc *d)
{
    for (unsigned i = 0; i < d->part_count; i++) doc_unref(doc_part(d, i));
    doc_unref(atomic_load_explicit(&split_header(d)->joined, memory_order_acquire));
}

/* --- reading --- */

bool doc_is_joined(const struct doc *d)
{
    return d->part_count && atomic_load_explicit(&split_header(d)->joined, memory_order_acquire);
}

const char *doc_joined_bytes(const struct doc *d)
{
    _Atomic(struct doc *) *slot = &split_header(d)->joined;
    struct doc *known = atomic_load_explicit(slot, memory_order_acquire);
    if (known) return known->own;
    struct doc *made = doc_whole(d);
    if (atomic_compare_exchange_strong(slot, &known, made)) return made->own;
    doc_unref(made); /* Another thread has stored its copy in the meantime. */
    return known->own;
}

static bool split_has_placeholder(const struct doc *d, struct mp value)
{
    if (value.type != MP_MAP && value.type != MP_ARRAY) return false;
    size_t from = (size_t)(value.raw.p - split_outline(d).p);
    for (const struct split_part *p = split_parts(d), *end = p + d->part_count; p < end; p++)
        if (p->at >= from && p->at - from < value.raw.n) return true;
    return false;
}

struct mp doc_split_path(const struct doc *d, const char *dotted)
{
    if (!strcmp(dotted, "spec")) return doc_root(doc_spec_part(d));
    if (!strncmp(dotted, "spec.", strlen("spec.")))
        return mp_path(doc_root(doc_spec_part(d)), dotted + strlen("spec."));
    /* A path cannot end at another placeholder, because those are inside a list. */
    struct mp found = mp_path(doc_outline(d), dotted);
    return split_has_placeholder(d, found) ? mp_path(doc_root(d), dotted) : found;
}

/* --- splitting --- */

/* The values of a whole body that become parts, in the order of their addresses. */
struct part_values {
    struct str items[DOC_PARTS_MAX];
    unsigned count;
    const struct doc *like; /* A split document that probably has the same parts, or NULL. */
};

/* Works like mp_next, but does not walk a value that is the expected field set. */
static bool next_entry_value(struct mp_cursor *c, const struct part_values *found, struct mp *out)
{
    const struct doc *expected = found->like && found->count + 1 < found->like->part_count
                                     ? doc_part(found->like, found->count)
                                     : NULL;
    if (!expected || expected->len > (size_t)(c->end - c->p) ||
        memcmp(c->p, expected->own, expected->len) != 0)
        return mp_next(c, out);
    *out = mp_whole(c->p, expected->len);
    c->p += expected->len;
    return true;
}

/* Reads one entry of managedFields, and notes its field set if there is still space for the spec after it. */
static bool find_field_set(struct mp_cursor *c, struct part_values *out)
{
    struct mp entry, value;
    struct str key;
    if (!mp_take_header(c, MP_MAP, &entry)) return false;
    for (uint32_t i = 0; i < entry.count; i++) {
        if (!mp_take_str(c, &key) || !next_entry_value(c, out, &value)) return false;
        if (value.type == MP_MAP && value.raw.n >= PART_BYTES_MIN && out->count < DOC_PARTS_MAX - 1)
            out->items[out->count++] = value.raw;
    }
    return true;
}

static bool find_in_metadata(struct mp_cursor *c, struct part_values *out)
{
    struct mp metadata;
    struct str key;
    if (!mp_take_header(c, MP_MAP, &metadata)) return false;
    for (uint32_t i = 0; i < metadata.count; i++) {
        uint32_t managers = 0;
        if (!mp_take_str(c, &key)) return false;
        if (str_is(key, "managedFields") ? !mp_take_array(c, &managers) : !mp_skip(c, 1))
            return false;
        for (; managers; managers--)
            if (!find_field_set(c, out)) return false;
    }
    return true;
}

/* Finds the parts in one pass over the metadata. Returns false unless the body consists of metadata and a spec that is
 * large enough to share. */
static bool find_parts(const struct doc *body, struct part_values *out)
{
    struct mp_cursor c = {body->own, body->own + body->len};
    struct mp root;
    struct str key;
    if (!mp_take_header(&c, MP_MAP, &root) || root.count != 2 || !mp_take_str(&c, &key) ||
        !str_is(key, "metadata") || !find_in_metadata(&c, out) || !mp_take_str(&c, &key) ||
        !str_is(key, "spec"))
        return false;
    struct str spec = {c.p, (size_t)(c.end - c.p)};
    out->items[out->count++] = spec;
    return spec.n >= PART_BYTES_MIN && mp_whole(spec.p, spec.n).type == MP_MAP;
}

/* Takes over the references to the parts. */
static struct doc *split_assemble(struct str outline, const struct split_part *parts,
                                  unsigned count)
{
    size_t len = outline.n, parts_size = count * sizeof *parts;
    for (unsigned i = 0; i < count; i++) len += parts[i].doc->len - MP_HOLE_BYTES;
    /* The memory is zeroed because the padding is part of doc_identity. */
    struct doc *d = mem_zalloc(sizeof *d + split_parts_offset(outline.n) + parts_size);
    *d = (struct doc){.refs = 1, .len = (uint32_t)len, .part_count = (uint8_t)count};
    split_header(d)->outline_len = outline.n;
    memcpy(d->own + sizeof(struct split_header), str_not_null(outline.p), outline.n);
    memcpy(split_parts(d), parts, parts_size);
    return d;
}

static struct doc *split_new(struct docs *table, const struct doc *body,
                             const struct part_values *values)
{
    buf_auto struct buf outline = BUF_INIT;
    struct split_part parts[DOC_PARTS_MAX];
    const char *from = body->own;
    for (unsigned i = 0; i < values->count; i++) {
        struct str value = values->items[i];
        buf_append(&outline, from, (size_t)(value.p - from));
        struct doc *part =
            values->like ? doc_ref(doc_part(values->like, i)) : docs_intern_bytes(table, value);
        parts[i] = (struct split_part){part, outline.len};
        mp_put_hole(&outline, (uint8_t)i);
        from = value.p + value.n;
    }
    struct doc *d = split_assemble(buf_str(&outline), parts, values->count);
    if (atomic_load_explicit(&body->has_digest, memory_order_acquire) == DOC_DIGEST_DONE) {
        d->own_digest = body->own_digest;
        atomic_init(&d->has_digest, DOC_DIGEST_DONE);
    }
    return d;
}

/* The parts are valid in the sibling, at the same depth, so validation can see nil in their place. */
struct doc *doc_split_like(const struct doc *body, const struct doc *sibling)
{
    struct part_values values = {.like = sibling};
    buf_auto struct buf rest = BUF_INIT;
    const char *from = body->own;
    if (!sibling->part_count || !find_parts(body, &values) || values.count != sibling->part_count)
        return NULL;
    for (unsigned i = 0; i < values.count; i++) {
        struct str value = values.items[i];
        if (!str_eq(value, doc_bytes(doc_part(sibling, i)))) return NULL;
        buf_append(&rest, from, (size_t)(value.p - from));
        mp_put_nil(&rest);
        from = value.p + value.n;
    }
    return mp_valid(rest.data, rest.len) ? split_new(NULL, body, &values) : NULL;
}

struct doc *docs_intern_pod(struct docs *table, struct doc *body)
{
    struct part_values values = {0};
    struct doc *known = docs_recall(table, body);
    if (!known && (body->part_count || body->stored || !find_parts(body, &values)))
        return docs_intern(table, body);
    if (!known) {
        known = docs_intern(table, split_new(table, body, &values));
        docs_remember(table, body, known);
    }
    doc_unref(body);
    return known;
}

struct doc *doc_index_intern_pod(struct doc_index *x, struct docs *table, struct doc *body)
{
    if (body->part_count) return body;
    struct doc *split = docs_intern_pod(table, doc_ref(body));
    if (split != body) {
        doc_unref(map_del(&x->by_key, doc_key(body), sizeof(struct digest)));
        doc_index_add(x, doc_ref(split));
    }
    doc_unref(body);
    return split;
}

/* --- editing --- */

struct doc *doc_split_with_spec(struct docs *table, const struct doc *body, const struct doc *other)
{
    struct split_part parts[DOC_PARTS_MAX];
    for (unsigned i = 0; i < body->part_count; i++) {
        parts[i].at = split_parts(body)[i].at;
        parts[i].doc = i + 1 == body->part_count
                           ? doc_ref(doc_spec_part(other))
                           : docs_intern_bytes(table, doc_bytes(doc_part(body, i)));
    }
    return split_assemble(split_outline(body), parts, body->part_count);
}

struct doc *doc_edit_metadata(const struct doc *body, const char *path, struct str value)
{
    struct str old = mp_path(doc_outline(body), path).raw;
    if (!body->part_count || !old.n) return edit_doc(body, path, value);
    struct str outline = split_outline(body);
    buf_auto struct buf edited = BUF_INIT;
    struct split_part parts[DOC_PARTS_MAX];
    size_t at = (size_t)(old.p - outline.p);
    buf_reserve(&edited, outline.n + value.n);
    buf_append(&edited, outline.p, at);
    buf_append(&edited, value.p, value.n);
    buf_append(&edited, old.p + old.n, outline.n - at - old.n);
    for (unsigned i = 0; i < body->part_count; i++) {
        parts[i] = split_parts(body)[i];
        doc_ref(parts[i].doc);
        if (parts[i].at > at) parts[i].at = parts[i].at - old.n + value.n;
    }
    return split_assemble(buf_str(&edited), parts, body->part_count);
}
