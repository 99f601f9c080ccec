/* Writes documents as YAML that YAML 1.1 and YAML 1.2 parsers read identically. */
#include "proto/codec/yaml_write.h"

#include "base/printable.h"
#include "proto/codec/json.h"
#include "proto/codec/yaml_scalar.h"

#include <assert.h>
#include <yaml.h>

enum { INDENT = 2, NEVER_WRAP = -1 };

/* The state of a conversion. Nothing more is written after the first failure, which occurs when libyaml rejects text
 * that is not UTF-8. */
struct yaml_writer {
    yaml_emitter_t emitter;
    bool failed;
    /* Whether any string so far has had unprintable characters. The output then needs a second pass, because libyaml
     * escapes only some of them. */
    bool has_unprintable;
};

static void writer_put(struct yaml_writer *w, yaml_event_t *event, int made)
{
    if (made && w->failed) yaml_event_delete(event);
    if (!made) w->failed = true;
    if (!w->failed) w->failed = !yaml_emitter_emit(&w->emitter, event);
}

/* Returns whether the text can be written without quotes. It needs them if any parser could mistake it for a number, a
 * timestamp or a keyword. */
static bool text_is_plain(struct str text)
{
    buf_auto struct buf value = BUF_INIT;
    if (!text.n || strchr("0123456789+-.=<", text.p[0])) return false;
    return yaml_put_plain(text, &value) && mp_read_buf(&value).type == MP_STR;
}

static void write_scalar(struct yaml_writer *w, struct str text, yaml_scalar_style_t style)
{
    yaml_event_t event;
    yaml_char_t none[] = "", *bytes = text.n ? (yaml_char_t *)text.p : none;
    int made = yaml_scalar_event_initialize(&event, NULL, NULL, bytes, (int)text.n, 1, 1, style);
    writer_put(w, &event, made);
}

static void write_text(struct yaml_writer *w, struct str text, bool key)
{
    bool lines = !key && text.n && memchr(text.p, '\n', text.n);
    bool unprintable = printable_span(text, PRINTABLE_LINES) < text.n;
    w->has_unprintable |= unprintable;
    write_scalar(w, text,
                 unprintable           ? YAML_DOUBLE_QUOTED_SCALAR_STYLE
                 : lines               ? YAML_LITERAL_SCALAR_STYLE
                 : text_is_plain(text) ? YAML_ANY_SCALAR_STYLE
                                       : YAML_DOUBLE_QUOTED_SCALAR_STYLE);
}

static void write_value(struct yaml_writer *w, struct mp v);

static void write_map(struct yaml_writer *w, struct mp map)
{
    yaml_event_t event;
    yaml_mapping_style_t style = map.count ? YAML_BLOCK_MAPPING_STYLE : YAML_FLOW_MAPPING_STYLE;
    writer_put(w, &event, yaml_mapping_start_event_initialize(&event, NULL, NULL, 1, style));
    mp_each(it, map) {
        write_text(w, it.key, true);
        write_value(w, it.value);
    }
    writer_put(w, &event, yaml_mapping_end_event_initialize(&event));
}

static void write_list(struct yaml_writer *w, struct mp list)
{
    yaml_event_t event;
    yaml_sequence_style_t style = list.count ? YAML_BLOCK_SEQUENCE_STYLE : YAML_FLOW_SEQUENCE_STYLE;
    writer_put(w, &event, yaml_sequence_start_event_initialize(&event, NULL, NULL, 1, style));
    mp_each(it, list) write_value(w, it.value);
    writer_put(w, &event, yaml_sequence_end_event_initialize(&event));
}

static void write_value(struct yaml_writer *w, struct mp v)
{
    buf_auto struct buf json = BUF_INIT;
    if (w->failed) return;
    if (v.type == MP_MAP) {
        write_map(w, v);
    } else if (v.type == MP_ARRAY) {
        write_list(w, v);
    } else if (v.type == MP_STR) {
        write_text(w, v.s, false);
    } else {
        /* Null, booleans and numbers are written as in JSON. */
        json_write(v, &json);
        write_scalar(w, buf_str(&json), YAML_PLAIN_SCALAR_STYLE);
    }
}

static int writer_append(void *to, unsigned char *bytes, size_t n)
{
    buf_append(to, bytes, n);
    return 1;
}

int yaml_write(struct mp v, struct buf *out)
{
    struct yaml_writer w = {.failed = false};
    yaml_event_t event;
    size_t begin = out->len;
    int made = yaml_emitter_initialize(&w.emitter);
    assert(made); /* Initialization fails only when memory runs out. */
    (void)made;
    yaml_emitter_set_output(&w.emitter, writer_append, out);
    yaml_emitter_set_unicode(&w.emitter, 1);
    yaml_emitter_set_indent(&w.emitter, INDENT);
    yaml_emitter_set_width(&w.emitter, NEVER_WRAP);
    writer_put(&w, &event, yaml_stream_start_event_initialize(&event, YAML_UTF8_ENCODING));
    writer_put(&w, &event, yaml_document_start_event_initialize(&event, NULL, NULL, NULL, 1));
    write_value(&w, v);
    writer_put(&w, &event, yaml_document_end_event_initialize(&event, 1));
    writer_put(&w, &event, yaml_stream_end_event_initialize(&event));
    yaml_emitter_delete(&w.emitter);
    /* JSON's \u escapes are also valid in YAML. */
    if (w.has_unprintable) printable_escape(out, begin, PRINTABLE_JSON);
    if (!w.failed) return 0;
    out->len = begin;
    return E_INVALID;
}
