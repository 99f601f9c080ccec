#include "proto/codec/yaml.h"

#include "base/mem.h"
#include "proto/codec/base64.h"
#include "proto/codec/json.h"
#include "proto/codec/mp.h"
#include "proto/codec/text_fault.h"
#include "proto/codec/yaml_pairs.h"
#include "proto/codec/yaml_scalar.h"

#include <float.h>
#include <yaml.h>

enum { ANCHORS_MAX = 1000, REPEATED_BYTES_MAX = 4096 };

struct anchor {
    char *name;
    struct buf value;
    int height; /* The number of nesting levels in the anchored value. */
};

struct yaml_reader {
    const struct yaml_source *source;
    yaml_parser_t parser;
    yaml_event_t event; /* The current parser event. It is valid only if has_event is set. */
    bool has_event;
    struct anchor anchors[ANCHORS_MAX];
    unsigned anchor_count;
    /* The number of bytes written so far, including the copies made for aliases. */
    size_t spent;
    struct error *err;
};

static int reader_value(struct yaml_reader *r, int depth, struct buf *out, int *height);

static int reader_fail(struct yaml_reader *r, const char *what)
{
    yaml_mark_t at = r->has_event ? r->event.start_mark : r->parser.problem_mark;
    return error_set(r->err, E_INVALID, "line %zu, column %zu: %s",
                     at.line + 1 + r->source->skipped, at.column + 1, what);
}

/* Reports a parse error, but first checks whether its cause is something that the author cannot see, such as a tab. */
static int reader_fail_at(struct yaml_reader *r, yaml_mark_t mark, const char *what)
{
    struct text_place at = {mark.line, mark.column, r->source->skipped};
    /* libyaml also accepts UTF-16, but text_fault_yaml cannot inspect the lines of such a text. */
    bool utf8 =
        r->parser.encoding != YAML_UTF16LE_ENCODING && r->parser.encoding != YAML_UTF16BE_ENCODING;
    return utf8 && text_fault_yaml(r->source->text, at, r->err) ? E_INVALID : reader_fail(r, what);
}

static int reader_next(struct yaml_reader *r)
{
    if (r->has_event) yaml_event_delete(&r->event);
    r->has_event = yaml_parser_parse(&r->parser, &r->event) == 1;
    if (r->has_event) return 0;
    return reader_fail_at(r, r->parser.problem_mark,
                          r->parser.problem ? r->parser.problem : "malformed YAML");
}

static int source_check_size(const struct yaml_source *source, size_t size, struct error *err)
{
    size_t max = source->size_max ? source->size_max : JSON_BODY_MAX;
    return size <= max ? 0 : error_set(err, E_TOOBIG, "the document is larger than %zu bytes", max);
}

static int reader_count_bytes(struct yaml_reader *r, size_t bytes)
{
    r->spent += bytes;
    return source_check_size(r->source, r->spent, r->err);
}

static struct str reader_text(const struct yaml_reader *r)
{
    return (struct str){(const char *)r->event.data.scalar.value, r->event.data.scalar.length};
}

static int reader_binary(struct yaml_reader *r, struct buf *out)
{
    buf_auto struct buf digits = BUF_INIT, bytes = BUF_INIT;
    struct str rest = reader_text(r), line;
    while (str_split(&rest, '\n', &line)) buf_append(&digits, line.p, line.n);
    if (!base64_decode_lenient(buf_str(&digits), &bytes) || !str_is_utf8(buf_str(&bytes)))
        return reader_fail(r, "a value with the tag !!binary must be UTF-8 text in Base64");
    mp_put_str(out, buf_str(&bytes));
    return reader_count_bytes(r, bytes.len + 1);
}

static int reader_scalar(struct yaml_reader *r, struct buf *out)
{
    const char *tag = (const char *)r->event.data.scalar.tag;
    bool plain = r->event.data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
    bool text = tag && strcmp(tag, YAML_STR_TAG) == 0;
    bool known = !tag || text || strcmp(tag, YAML_INT_TAG) == 0 ||
                 strcmp(tag, YAML_BOOL_TAG) == 0 || strcmp(tag, YAML_FLOAT_TAG) == 0 ||
                 strcmp(tag, YAML_NULL_TAG) == 0;
    bool is_like_kubectl = r->source->is_like_kubectl;
    if (!known && !is_like_kubectl) return reader_fail(r, "this tag cannot be represented in JSON");
    if (!known && strcmp(tag, "tag:yaml.org,2002:binary") == 0) return reader_binary(r, out);
    size_t before = out->len;
    if (text || !known || (!plain && !tag) ||
        (r->source->keeps_spelling && !yaml_is_null(reader_text(r))))
        mp_put_str(out, reader_text(r));
    else if (!(is_like_kubectl ? yaml_put_plain_like_kubectl : yaml_put_plain)(reader_text(r), out))
        return reader_fail(r, "this number cannot be represented in JSON");
    return reader_count_bytes(r, out->len - before);
}

static int reader_list(struct yaml_reader *r, int depth, struct buf *out, int *height)
{
    size_t mark = mp_begin(out);
    uint32_t count = 0;
    int rc;
    while ((rc = reader_next(r)) == 0 && r->event.type != YAML_SEQUENCE_END_EVENT) {
        rc = reader_value(r, depth + 1, out, height);
        if (rc) return rc;
        count++;
    }
    if (!rc) mp_end_array(out, mark, count);
    return rc;
}

static int reader_repeated(struct yaml_reader *r, struct str key)
{
    struct buf *notes = r->source->repeated;
    if (!notes) return r->source->is_like_kubectl ? 0 : reader_fail(r, "duplicate key");
    if (notes->len > REPEATED_BYTES_MAX) return 0;
    mp_put_array(notes, 2);
    mp_put_int(notes, (int64_t)(r->event.start_mark.line + 1 + r->source->skipped));
    mp_put_str(notes, key);
    return 0;
}

/* kubectl spells a fractional key with the fewest digits that single precision needs. */
static void put_fractional_key(float key, struct buf *out)
{
    for (int digits = FLT_DIG; digits <= FLT_DECIMAL_DIG; digits++) {
        buf_clear(out);
        buf_printf(out, "%.*g", digits, (double)key);
        if (strtof(out->data, NULL) == key) return;
    }
}

/* Reads a key as a value and spells that value. A key that kubectl refuses, such as `null`, keeps its text. */
static int reader_typed_key(struct yaml_reader *r, struct buf *storage, struct str *key)
{
    buf_auto struct buf value = BUF_INIT;
    int height = 0, rc = reader_value(r, 0, &value, &height);
    if (rc) return rc;
    struct mp v = mp_read_buf(&value);
    if (v.type == MP_MAP || v.type == MP_ARRAY) return reader_fail(r, "a key must be a scalar");
    if (v.type == MP_NIL) return 0;
    buf_puts(storage, "");
    if (v.type == MP_STR)
        buf_append(storage, v.s.p, v.s.n);
    else if (v.type == MP_DOUBLE)
        put_fractional_key((float)v.d, storage);
    else
        json_write(v, storage);
    *key = buf_str(storage);
    return 0;
}

static int reader_pair(struct yaml_reader *r, struct pairs *p, int depth, int *height)
{
    buf_auto struct buf typed = BUF_INIT;
    bool is_like_kubectl = r->source->is_like_kubectl, scalar = r->event.type == YAML_SCALAR_EVENT;
    if (!scalar && !(is_like_kubectl && r->event.type == YAML_ALIAS_EVENT))
        return reader_fail(r, "a key must be a scalar");
    struct str key = scalar ? reader_text(r) : STR("null");
    bool plain = scalar && r->event.data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
    bool merge = plain && str_is(key, "<<");
    /* A field that is indented with special spaces would silently end up in the wrong object. */
    if (plain && text_special_space(key))
        return reader_fail_at(r, r->event.start_mark, "use plain spaces before this key");
    int rc = is_like_kubectl ? reader_typed_key(r, &typed, &key) : 0;
    struct pair *pair = merge ? NULL : pairs_find(p, key);
    if (!rc && pair && !pair->merged) rc = reader_repeated(r, key);
    if (rc) return rc;
    if (!merge && !pair) pair = pairs_add(p, key);
    uint32_t number = pair ? (uint32_t)(pair - p->items) : 0;
    rc = reader_count_bytes(r, key.n + 1);
    if (!rc) rc = reader_next(r);
    if (rc) return rc;
    if (merge) {
        buf_auto struct buf from = BUF_INIT;
        rc = reader_value(r, depth + 1, &from, height);
        if (!rc) rc = reader_count_bytes(r, from.len);
        if (!rc && !pairs_merge(p, mp_read_buf(&from), is_like_kubectl))
            rc = reader_fail(r, "<< must name a map or a list of maps");
        return rc;
    }
    size_t at = p->values.len;
    rc = reader_value(r, depth + 1, &p->values, height);
    pair = &p->items[number];
    pair->merged = false;
    pair->at = at;
    pair->len = p->values.len - at;
    return rc;
}

static int reader_map(struct yaml_reader *r, int depth, struct buf *out, int *height)
{
    struct pairs p = {0};
    int rc;
    while ((rc = reader_next(r)) == 0 && r->event.type != YAML_MAPPING_END_EVENT) {
        rc = reader_pair(r, &p, depth, height);
        if (rc) break;
    }
    if (!rc) pairs_write(&p, out);
    pairs_free(&p);
    return rc;
}

static int reader_alias(struct yaml_reader *r, int depth, struct buf *out, int *height)
{
    const char *name = (const char *)r->event.data.alias.anchor;
    for (unsigned i = r->anchor_count; i--;) {
        const struct anchor *a = &r->anchors[i];
        if (strcmp(a->name, name) != 0) continue;
        if (depth + a->height > MP_DEPTH_MAX) return reader_fail(r, "nested too deeply");
        if (depth + a->height > *height) *height = depth + a->height;
        buf_append(out, a->value.data, a->value.len);
        return reader_count_bytes(r, a->value.len);
    }
    return reader_fail(r, "unknown alias");
}

static int reader_add_anchor(struct yaml_reader *r, char *name, int height, const struct buf *from,
                             size_t at)
{
    if (r->anchor_count == ANCHORS_MAX) {
        mem_free(name);
        return reader_fail(r, "too many anchors");
    }
    struct anchor *a = &r->anchors[r->anchor_count++];
    *a = (struct anchor){.name = name, .height = height};
    buf_append(&a->value, from->data + at, from->len - at);
    return reader_count_bytes(r, a->value.len);
}

/* Returns the anchor of the current event, or NULL if it has none. */
static const yaml_char_t *reader_anchor(const struct yaml_reader *r)
{
    if (r->event.type == YAML_SCALAR_EVENT) return r->event.data.scalar.anchor;
    if (r->event.type == YAML_SEQUENCE_START_EVENT) return r->event.data.sequence_start.anchor;
    if (r->event.type == YAML_MAPPING_START_EVENT) return r->event.data.mapping_start.anchor;
    return NULL;
}

static int reader_content(struct yaml_reader *r, int depth, struct buf *out, int *height)
{
    switch (r->event.type) {
    case YAML_SCALAR_EVENT:
        return reader_scalar(r, out);
    case YAML_SEQUENCE_START_EVENT:
        return reader_list(r, depth, out, height);
    case YAML_MAPPING_START_EVENT:
        return reader_map(r, depth, out, height);
    case YAML_ALIAS_EVENT:
        return reader_alias(r, depth, out, height);
    default:
        return reader_fail(r, "a value is missing");
    }
}

static int reader_value(struct yaml_reader *r, int depth, struct buf *out, int *height)
{
    if (depth > MP_DEPTH_MAX) return reader_fail(r, "nested too deeply");
    const yaml_char_t *anchor = reader_anchor(r);
    char *name = anchor ? mem_strdup((const char *)anchor) : NULL;
    size_t at = out->len;
    int deepest = depth;
    int rc = reader_content(r, depth, out, &deepest);
    if (deepest > *height) *height = deepest;
    if (!rc && name) return reader_add_anchor(r, name, deepest - depth, out, at);
    mem_free(name);
    return rc;
}

static int reader_document(struct yaml_reader *r, struct buf *out)
{
    int height = 0, rc = reader_next(r); /* This reads the start of the stream. */
    if (!rc) rc = reader_next(r);
    if (rc) return rc;
    if (r->event.type == YAML_STREAM_END_EVENT) {
        mp_put_nil(out);
        return 0;
    }
    rc = reader_next(r); /* This advances to the document's value. */
    if (!rc) rc = reader_value(r, 0, out, &height);
    if (!rc) rc = reader_next(r); /* This reads the end of the document. */
    if (!rc) rc = reader_next(r);
    if (!rc && r->event.type != YAML_STREAM_END_EVENT)
        rc = reader_fail(r, "only one document is allowed");
    return rc;
}

static int reader_all(const struct yaml_source *source, struct buf *out, struct error *err)
{
    struct yaml_reader *r = mem_new(struct yaml_reader);
    r->source = source;
    r->err = err;
    /* Initialization fails only when memory runs out. */
    if (!yaml_parser_initialize(&r->parser)) abort();
    yaml_parser_set_input_string(&r->parser, (const unsigned char *)source->text.p, source->text.n);
    int rc = reader_document(r, out);
    if (r->has_event) yaml_event_delete(&r->event);
    yaml_parser_delete(&r->parser);
    for (unsigned i = 0; i < r->anchor_count; i++) {
        mem_free(r->anchors[i].name);
        buf_free(&r->anchors[i].value);
    }
    mem_free(r);
    return rc;
}

int yaml_parse_source(const struct yaml_source *source, struct buf *out, struct error *err)
{
    struct str text = source->text;
    size_t start = 0, before = out->len;
    if (source_check_size(source, text.n, err)) return E_TOOBIG;
    while (start < text.n && strchr(" \t\r\n", text.p[start]) && text.p[start]) start++;
    if (start < text.n && text.p[start] == '{' && !source->keeps_spelling &&
        json_parse_noting(text.p, text.n, out, source->repeated, NULL) == 0)
        return 0;
    out->len = before;
    int rc = reader_all(source, out, err);
    if (rc) out->len = before;
    return rc;
}

int yaml_parse(const char *text, size_t n, struct buf *out, struct error *err)
{
    return yaml_parse_source(&(struct yaml_source){.text = {text, n}}, out, err);
}
