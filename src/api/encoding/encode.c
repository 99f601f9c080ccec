#include "api/encoding/encode.h"

#include "actors/system/gate.h"
#include "api/encoding/render.h"
#include "api/encoding/seal.h"
#include "api/encoding/versions.h"
#include "base/mem.h"
#include "kube/crd/served.h"
#include "kube/manifest/secret_values.h"
#include "kube/table/table.h"
#include "proto/codec/json.h"
#include "proto/object/edit.h"
#include "proto/object/pod_outline.h"
#include "proto/record/record.h"

#include <inttypes.h>
#include <stdio.h>

enum { REVISION_TEXT = 24 };

static const char *encode_meta_version(const struct encoder *e)
{
    return e->form.beta ? "meta.k8s.io/v1beta1" : "meta.k8s.io/v1";
}

/* Returns the resourceVersion of a list or a bookmark, which is formatted in `text`. */
static const char *encode_revision(const struct encoder *e, uint64_t revision,
                                   char text[REVISION_TEXT])
{
    snprintf(text, REVISION_TEXT, "%s%" PRIu64, e->is_recording ? RECORDING_REVISION_PREFIX : "",
             revision);
    return text;
}
#define FIELD_REVISION(e, revision)                                                                \
    FIELD_TEXT("resourceVersion", encode_revision(e, revision, (char[REVISION_TEXT]){0}))

/* A custom resource may have been stored under an older schema, which served_put_doc compensates for. */
static void encode_custom(const struct encoder *e, const struct object *o, struct buf *json)
{
    buf_auto struct buf doc = BUF_INIT;
    served_put_doc(o, e->version, &doc);
    buf_reserve(json, doc.len + doc.len / 4);
    json_write(mp_whole(doc.data, doc.len), json);
}

/* Appends the object in an API version that differs from the stored form. If `bare` is set, apiVersion and kind are
 * omitted. */
static void encode_converted(const struct encoder *e, const struct object *o, bool bare,
                             struct buf *json)
{
    static const struct edit untyped[] = {{"apiVersion", {0}}, {"kind", {0}}};
    buf_auto struct buf stored = BUF_INIT, shown = BUF_INIT, whole = BUF_INIT;
    object_put_doc(o, e->version, &stored);
    convert_from_stored(e->version, mp_read_buf(&stored), &shown);
    edit_map(mp_read_buf(&shown), untyped, bare ? 2 : 0, &whole);
    json_write(mp_read_buf(&whole), json);
}

static void encode_whole(const struct encoder *e, const struct object *o, struct buf *json)
{
    if (e->version->kind->custom)
        encode_custom(e, o, json);
    else if (convert_needed(e->version))
        encode_converted(e, o, false, json);
    else
        render_object(o, e->version, false, json);
}

static void encode_partial(const struct encoder *e, const struct object *o, struct buf *json)
{
    buf_puts(json, "{\"kind\":\"PartialObjectMetadata\",\"apiVersion\":\"");
    buf_puts(json, encode_meta_version(e));
    buf_puts(json, "\",\"metadata\":");
    render_metadata(o, json);
    buf_putc(json, '}');
}

static int64_t encoder_now(const struct encoder *e)
{
    return e->now_s || !e->gate ? e->now_s : gate_wall_s(e->gate);
}

static void encode_row(const struct encoder *e, struct table *t, const struct object *o,
                       struct buf *json)
{
    buf_puts(json, "{\"cells\":");
    const struct kind *kind = e->version->kind;
    if (kind->custom)
        table_put_custom_cells(definition_of(kind), o, t->now_s, json);
    else
        table_put_cells(t, o, json);
    if (t->completed) buf_printf(json, ",\"conditions\":[%s]", t->completed);
    buf_puts(json, ",\"object\":");
    if (e->form.include == INCLUDE_NONE)
        buf_puts(json, "null");
    else if (e->form.include == INCLUDE_OBJECT)
        encode_whole(e, o, json);
    else
        encode_partial(e, o, json);
    buf_putc(json, '}');
}

static void encode_table_head(const struct encoder *e, const struct list_head *head, bool columns,
                              struct buf *json);

/* Returns a new reference to the object as the client is to see it, or NULL if it cannot be decrypted. */
static struct object *encode_prepare(const struct encoder *e, struct object *o, struct error *err)
{
    struct object *open = seal_decrypt(e->seal_key, o, err);
    if (!open || !e->form.hides_secrets || !secret_values_are_in(o->id->kind, object_name(o)))
        return open;
    buf_auto struct buf body = BUF_INIT;
    struct object *hidden = object_next(open);
    if (e->form.keeps_lengths && o->id->kind == kind_secret)
        secret_values_blank(doc_root(open->body), &body);
    else
        secret_values_hide(doc_root(open->body), &body);
    doc_unref(hidden->body);
    hidden->body = doc_from_buf(&body);
    object_unref(open);
    return hidden;
}

int encode_object(const struct encoder *e, struct object *o, bool columns, struct buf *json,
                  struct error *err)
{
    struct object *open = encode_prepare(e, o, err);
    if (!open) return E_CORRUPT;
    if (e->form.kind == FORM_OBJECT) {
        encode_whole(e, open, json);
    } else if (e->form.kind == FORM_PARTIAL) {
        encode_partial(e, open, json);
    } else {
        encode_table_head(e, &(struct list_head){o->revision, NULL, -1}, columns, json);
        encode_row(
            e, &(struct table){.now_s = encoder_now(e), .without_legacy = e->form.without_legacy},
            open, json);
        encode_list_tail(json);
    }
    object_unref(open);
    return 0;
}

static void encode_bookmark_object(const struct encoder *e, bool whole, uint64_t revision,
                                   bool initial_end, struct buf *json)
{
    record_write_json(
        json,
        RECORD(FIELD_TEXT("kind", whole ? e->version->kind->kind : "PartialObjectMetadata"),
               FIELD_TEXT("apiVersion", whole ? e->version->api_version : encode_meta_version(e)),
               FIELD_MAP("metadata", FIELD_REVISION(e, revision),
                         FIELD_IF(initial_end,
                                  FIELD_MAP("annotations",
                                            FIELD_TEXT("k8s.io/initial-events-end", "true"))))));
}

/* In a Table, only the object of a row can carry the annotation that ends the initial events. Its cells are empty. */
static void encode_bookmark_row(const struct encoder *e, uint64_t revision, struct buf *json)
{
    buf_auto struct buf definitions = BUF_INIT, columns = BUF_INIT;
    table_put_columns(e->version->kind, e->form.without_legacy, &definitions);
    int rc = json_parse(definitions.data, definitions.len, &columns, NULL);
    buf_puts(json, "{\"cells\":[");
    unsigned written = 0;
    for (struct mp_iter it = mp_items(mp_read_buf(&columns)); !rc && mp_iter_next(&it);) {
        if (written++) buf_putc(json, ',');
        buf_puts(json, mp_is(mp_get(it.value, "type"), "string") ? "\"\"" : "null");
    }
    buf_puts(json, "],\"object\":");
    encode_bookmark_object(e, e->form.include == INCLUDE_OBJECT, revision, true, json);
    buf_putc(json, '}');
}

void encode_bookmark(const struct encoder *e, uint64_t revision, bool initial_end, struct buf *json)
{
    if (e->form.kind != FORM_TABLE) {
        encode_bookmark_object(e, e->form.kind == FORM_OBJECT, revision, initial_end, json);
        return;
    }
    encode_table_head(e, &(struct list_head){revision, NULL, -1}, false, json);
    if (initial_end) encode_bookmark_row(e, revision, json);
    encode_list_tail(json);
}

#define LIST_METADATA(e, head)                                                                     \
    FIELD_MAP(                                                                                     \
        "metadata", FIELD_REVISION(e, (head)->revision),                                           \
        FIELD_IF((head)->next, FIELD_TEXT("continue", (head)->next)),                              \
        FIELD_IF((head)->remaining >= 0, FIELD_INT("remainingItemCount", (head)->remaining)))

/* Appends a list whose last field is an empty array, but leaves it open by dropping the closing "]}" that
 * encode_list_tail adds. */
static void encode_open(struct buf *json, struct record_field list)
{
    record_write_json(json, list);
    json->len -= strlen("]}");
    json->data[json->len] = '\0';
}

static void encode_table_head(const struct encoder *e, const struct list_head *head, bool columns,
                              struct buf *json)
{
    buf_auto struct buf definitions = BUF_INIT;
    if (columns) table_put_columns(e->version->kind, e->form.without_legacy, &definitions);
    encode_open(json, RECORD(FIELD_TEXT("kind", "Table"),
                             FIELD_TEXT("apiVersion", encode_meta_version(e)),
                             LIST_METADATA(e, head), FIELD_JSON("columnDefinitions", &definitions),
                             FIELD_ARRAY("rows", FIELD_NONE)));
}

void encode_scale_table(const struct encoder *e, const struct object *o, struct mp scale,
                        struct buf *json)
{
    buf_auto struct buf columns = BUF_INIT, cells = BUF_INIT;
    table_put_scale_columns(&columns);
    table_put_scale_cells(&(struct table){.now_s = encoder_now(e)}, o, scale, &cells);
    struct record_field shown =
        FIELD_MAP("object", FIELD_TEXT("kind", "PartialObjectMetadata"),
                  FIELD_TEXT("apiVersion", encode_meta_version(e)), FIELD_COPY("metadata", scale));
    if (e->form.include == INCLUDE_NONE) shown = FIELD_NULL("object");
    if (e->form.include == INCLUDE_OBJECT) shown = FIELD_VALUE("object", scale);
    record_write_json(
        json,
        RECORD(FIELD_TEXT("kind", "Table"), FIELD_TEXT("apiVersion", encode_meta_version(e)),
               FIELD_MAP("metadata", FIELD_DIGITS("resourceVersion", object_resource_version(o))),
               FIELD_JSON("columnDefinitions", &columns),
               FIELD_ARRAY("rows", RECORD(FIELD_JSON("cells", &cells), shown))));
}

void encode_list_head(const struct encoder *e, const struct list_head *head, struct buf *json)
{
    if (e->form.kind == FORM_TABLE) {
        encode_table_head(e, head, true, json);
        return;
    }
    const struct kind *k = e->version->kind;
    bool partial = e->form.kind == FORM_PARTIAL;
    mem_auto char *kind = k->custom && !partial
                              ? mem_strdup(definition_of(k)->list_kind)
                              : mem_printf("%sList", partial ? "PartialObjectMetadata" : k->kind);
    encode_open(json, RECORD(FIELD_TEXT("kind", kind),
                             FIELD_TEXT("apiVersion",
                                        partial ? encode_meta_version(e) : e->version->api_version),
                             LIST_METADATA(e, head), FIELD_ARRAY("items", FIELD_NONE)));
}

/* Appends one item of a plain list. As in Kubernetes, only custom resources repeat apiVersion and kind in each item. */
static void encode_bare(const struct encoder *e, const struct object *o, struct buf *json)
{
    if (e->version->kind->custom)
        encode_custom(e, o, json);
    else if (convert_needed(e->version))
        encode_converted(e, o, true, json);
    else
        render_object(o, e->version, true, json);
}

/* In protobuf, the items of a list have no kind and apiVersion. A client that asked for protobuf must decode the same
 * items from JSON, or they would differ from the objects that it gets and watches. */
static void encode_partial_item(const struct encoder *e, const struct object *o, struct buf *json)
{
    if (!e->form.prefers_protobuf) {
        encode_partial(e, o, json);
        return;
    }
    buf_puts(json, "{\"metadata\":");
    render_metadata(o, json);
    buf_putc(json, '}');
}

static int encode_item(const struct encoder *e, struct table *t, struct object *o, struct buf *json,
                       struct error *err)
{
    struct object *open = encode_prepare(e, o, err);
    if (!open) return E_CORRUPT;
    if (e->form.kind == FORM_OBJECT)
        encode_bare(e, open, json);
    else if (e->form.kind == FORM_PARTIAL)
        encode_partial_item(e, open, json);
    else
        encode_row(e, t, open, json);
    object_unref(open);
    return 0;
}

/* The outline of the previous pod, whose body its neighbors usually share. */
struct last_outline {
    const struct doc *of;
    struct doc *body;
};

/* Returns a new reference to the object, or its outline if the client has asked for that. */
static struct object *encode_outline(const struct encoder *e, struct object *o,
                                     struct last_outline *last)
{
    if (!e->outlined.n || o->id->kind != kind_pod || !pod_has_outline(o, e->outlined))
        return object_ref(o);
    if (last->of != o->body) {
        doc_unref(last->body);
        *last = (struct last_outline){o->body, pod_outline_body(o)};
    }
    struct object *outline = object_next(o);
    doc_unref(outline->body);
    outline->body = doc_ref(last->body);
    status_replace(&outline->status, pod_outline_status(o));
    return outline;
}

/* Objects are scattered in memory, so upcoming ones are prefetched while the current one is written. The function must
 * be inlined, because GCC removes calls to a function that only prefetches. */
static inline __attribute__((always_inline)) void encode_prefetch(struct object *const *objects,
                                                                  size_t left)
{
    enum { OBJECT = 16, PARTS = 8 };
    if (left <= OBJECT) return;
    const struct object *far = objects[OBJECT], *near = objects[PARTS];
    __builtin_prefetch(far);
    __builtin_prefetch(&far->digest);
    __builtin_prefetch(near->id);
    __builtin_prefetch(near->id->name);
    __builtin_prefetch(near->node);
    __builtin_prefetch(near->status.own);
    __builtin_prefetch(near->status.form);
    if (near->status.form && !near->status.own)
        __builtin_prefetch((const char *)near->status.form + 64);
}

int encode_items(const struct encoder *e, struct object *const *objects, size_t *at, size_t count,
                 size_t enough, struct buf *json, struct error *err)
{
    struct table table = {.now_s = encoder_now(e), .without_legacy = e->form.without_legacy};
    struct last_outline last = {0};
    int rc = 0;
    for (; *at < count && json->len < enough; (*at)++) {
        encode_prefetch(objects + *at, count - *at);
        if (*at) buf_putc(json, ',');
        struct object *shown = encode_outline(e, objects[*at], &last);
        rc = encode_item(e, &table, shown, json, err);
        object_unref(shown);
        if (rc) break;
    }
    doc_unref(last.body);
    return rc;
}

void encode_list_tail(struct buf *json)
{
    buf_puts(json, "]}");
}
