#include "api/encoding/render.h"

#include "api/encoding/part_json.h"
#include "base/mem.h"
#include "proto/codec/json.h"
#include "proto/object/doc_split.h"
#include "proto/object/unschedulable.h"
#include "proto/scalar/timefmt.h"

/* The cached JSON of one document. For a body, `metadata` has the fields that follow the object's own metadata fields,
 * `spec` has the spec, and `rest` has the other top-level fields. Each field in `metadata` and `rest` has a leading
 * comma. The shared parts of a split body (doc_split.h) are left out, because part_json.h caches them. For a status,
 * `rest` is the whole value, and put_status fills in its holes (object_status.h). */
struct fragment {
    struct doc *doc; /* A reference to the cached document, or NULL if the entry is free. */
    struct buf metadata, spec, rest;
    /* The offsets of the holes in a status's `rest` or in a body's `metadata`, as an array of uint32_t. */
    struct buf holes;
};

enum { FRAGMENTS = 512, FRAGMENT_DOC_MAX = 64 * 1024, FRAGMENTS_BYTES_MAX = 16 << 20 };

/* The cache is direct-mapped, so each document has one possible entry and evicts whatever is there. */
static thread_local struct fragment fragments[FRAGMENTS];
static thread_local size_t fragments_bytes;

/* The document counts too, because the cache may be the last to hold it. */
static size_t fragment_bytes(const struct fragment *f)
{
    return f->doc ? f->doc->len + f->metadata.cap + f->spec.cap + f->rest.cap + f->holes.cap : 0;
}

static struct fragment *fragment_entry(const struct doc *d)
{
    uint64_t mixed = (uint64_t)(uintptr_t)d * 0x9e3779b97f4a7c15ULL;
    return &fragments[mixed >> 32 & (FRAGMENTS - 1)];
}

static void put_pair(struct str key, struct mp value, struct buf *out)
{
    buf_putc(out, ',');
    json_write_str(key, out);
    buf_putc(out, ':');
    json_write(value, out);
}

static void fragment_find_holes(struct fragment *f, const struct buf *text)
{
    const uint64_t ones = UINT64_MAX / 255;
    for (uint32_t i = 0; i < text->len; i++) {
        /* Holes are rare, so skip eight bytes at a time while none of them is small enough to be one. */
        for (uint64_t word; text->len - i > sizeof word; i += sizeof word) {
            memcpy(&word, text->data + i, sizeof word);
            if ((word - ones * (JSON_HOLE_LAST + 1)) & ~word & ones * 0x80) break;
        }
        if (text->data[i] >= JSON_HOLE && text->data[i] <= JSON_HOLE_LAST)
            buf_append(&f->holes, &i, sizeof i);
    }
}

static void fragment_of_body(struct fragment *f, const struct doc *body)
{
    mp_each(it, doc_outline(body)) {
        if (str_is(it.key, "metadata")) {
            mp_each(field, it.value) put_pair(field.key, field.value, &f->metadata);
        } else if (str_is(it.key, "spec") && it.value.type == MP_MAP) {
            json_write(it.value, &f->spec);
        } else if (it.value.type != MP_HOLE) {
            put_pair(it.key, it.value, &f->rest);
        }
    }
    if (body->part_count > 1) fragment_find_holes(f, &f->metadata);
}

static void fragment_of_status(struct fragment *f, struct mp status)
{
    json_write(status, &f->rest);
    fragment_find_holes(f, &f->rest);
}

static void fragment_make(struct fragment *f, const struct doc *d, bool status)
{
    buf_clear(&f->holes);
    buf_clear(&f->metadata);
    buf_clear(&f->spec);
    buf_clear(&f->rest);

    if (status)
        fragment_of_status(f, doc_root(d));
    else
        fragment_of_body(f, d);
}

static void fragment_free(struct fragment *f)
{
    buf_free(&f->metadata);
    buf_free(&f->spec);
    buf_free(&f->rest);
    buf_free(&f->holes);
}

/* Returns the document's JSON. A document is used either as a body or as a status, never both, so one entry per
 * document is enough. A large document is not cached, and is rendered into `own` instead. */
static const struct fragment *fragment_of(struct doc *d, bool status, struct fragment *own)
{
    struct fragment *f = d->len > FRAGMENT_DOC_MAX ? own : fragment_entry(d);
    if (f->doc == d) return f;
    bool is_full = fragments_bytes > FRAGMENTS_BYTES_MAX;
    fragments_bytes -= fragment_bytes(f);
    doc_unref(f->doc);
    f->doc = NULL;
    /* Emptying the whole cache would leave nothing of it for a list that is slightly too large. */
    if (is_full) {
        fragment_free(f);
        f = own;
    }
    f->doc = f == own ? NULL : doc_ref(d);
    fragment_make(f, d, status);
    fragments_bytes += fragment_bytes(f);
    return f;
}

void render_forget(void)
{
    part_json_forget();
    fragments_bytes = 0;
    for (size_t i = 0; i < FRAGMENTS; i++) {
        doc_unref(fragments[i].doc);
        fragments[i].doc = NULL;
        fragment_free(&fragments[i]);
    }
}

static void put_text(struct buf *json, const char *before, struct str value)
{
    buf_puts(json, before);
    buf_putc(json, '"');
    buf_append(json, value.p, value.n); /* Names and timestamps need no escaping. */
    buf_putc(json, '"');
}

static void put_time(struct buf *json, const char *before, int64_t unix_s)
{
    char text[TIME_TEXT];
    time_format_s(unix_s, text);
    put_text(json, before, str_of(text));
}

static void put_body_metadata(const struct doc *body, const struct fragment *f, struct buf *json)
{
    const uint32_t *holes = (const uint32_t *)f->holes.data;
    const char *text = str_not_null(f->metadata.data);
    size_t at = 0;
    for (size_t i = 0; i < f->holes.len / sizeof *holes; at = holes[i++] + 1) {
        buf_append(json, text + at, holes[i] - at);
        part_json_put(doc_part(body, (unsigned)(text[holes[i]] - JSON_HOLE)), json);
    }
    buf_append(json, text + at, f->metadata.len - at);
}

static void put_metadata(const struct object *o, const struct fragment *body, struct buf *json)
{
    char uid[UID_TEXT];
    uid_text(&o->id->uid, uid);
    buf_puts(json, "{\"name\":");
    json_write_str(object_name(o), json);
    if (!o->revision && !o->id->created_s) { /* This object is never stored. */
        buf_puts(json, ",\"creationTimestamp\":null}");
        return;
    }
    if (o->id->ns) put_text(json, ",\"namespace\":", istr_str(o->id->ns));
    put_text(json, ",\"uid\":", str_of(uid));
    if (o->revision) { /* The revision is 0 after a dry run. */
        buf_puts(json, ",\"resourceVersion\":\"");
        buf_put_uint(json, object_resource_version(o));
        buf_putc(json, '"');
    }
    if (object_generation(o)) {
        buf_puts(json, ",\"generation\":");
        buf_put_uint(json, object_generation(o));
    }
    put_time(json, ",\"creationTimestamp\":", o->id->created_s);
    if (o->deleted_s) put_time(json, ",\"deletionTimestamp\":", o->deleted_s);
    if (object_has_grace(o)) {
        buf_puts(json, ",\"deletionGracePeriodSeconds\":");
        buf_put_int(json, o->grace_s);
    }
    put_body_metadata(o->body, body, json);
    buf_putc(json, '}');
}

static void put_spec(const struct object *o, const struct fragment *body, struct buf *json)
{
    struct doc *part = doc_spec_part(o->body);
    if (!part && !body->spec.len && !o->node) return;
    buf_puts(json, ",\"spec\":");
    size_t begin = json->len;
    if (part)
        part_json_put(part, json);
    else if (body->spec.len)
        buf_append(json, body->spec.data, body->spec.len);
    else
        buf_puts(json, "{}");
    if (!o->node) return;
    json->len--; /* The node's name is inserted before the closing brace. */
    if (json->len > begin + 1) buf_putc(json, ',');
    buf_puts(json, "\"nodeName\":");
    json_write_str(istr_str(o->node), json);
    buf_putc(json, '}');
}

static void put_status(struct object_status status, const struct fragment *form, struct buf *json)
{
    const uint32_t *holes = (const uint32_t *)form->holes.data;
    const char *text = form->rest.data;
    size_t at = 0;
    for (size_t i = 0; i < form->holes.len / sizeof *holes; at = holes[i++] + 1) {
        struct mp hole = {.type = MP_HOLE, .i = text[holes[i]] - JSON_HOLE};
        buf_append(json, text + at, holes[i] - at);
        json_write_str(mp_str(status_value(status, hole)), json);
    }
    buf_append(json, text + at, form->rest.len - at);
}

void render_object(const struct object *o, const struct kind_version *version, bool bare,
                   struct buf *json)
{
    struct fragment own = {0};
    buf_reserve(json, o->body->len + status_size(o->status) * 2 + 512);
    buf_putc(json, '{');
    if (!bare) {
        put_text(json, "\"apiVersion\":", str_of(version->api_version));
        put_text(json, ",\"kind\":", str_of(o->id->kind->kind));
        buf_putc(json, ',');
    }
    buf_puts(json, "\"metadata\":");
    const struct fragment *body = fragment_of(o->body, false, &own);
    put_metadata(o, body, json);
    put_spec(o, body, json);
    buf_append(json, body->rest.data, body->rest.len);
    if (o->status.form) {
        buf_puts(json, ",\"status\":");
        doc_auto struct doc *shown = unschedulable_shown_status(o);
        if (shown)
            json_write(doc_root(shown), json);
        else
            put_status(o->status, fragment_of(o->status.form, true, &own), json);
    }
    buf_putc(json, '}');
    fragment_free(&own);
}

void render_metadata(const struct object *o, struct buf *json)
{
    struct fragment own = {0};
    put_metadata(o, fragment_of(o->body, false, &own), json);
    fragment_free(&own);
}
