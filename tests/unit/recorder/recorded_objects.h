/* Builds the objects that the tests of redaction and reconstruction need. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "api/encoding/gzip.h"
#include "base/mem.h"
#include "proto/codec/base64.h"
#include "proto/codec/json.h"
#include "proto/codec/yaml.h"
#include "proto/object/object.h"

__attribute__((format(printf, 1, 2))) static inline struct doc *doc_of_yaml(const char *format, ...)
{
    buf_auto struct buf text = BUF_INIT, packed = BUF_INIT;
    struct error err;
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    if (yaml_parse(text.data, text.len, &packed, &err)) fail_msg("%s: %s", text.data, err.text);
    return doc_from_buf(&packed);
}

/* Applies the encodings in order: b is Base64, z is gzip and Base64, and j is a string within JSON. */
static inline void encode_text(struct buf *text, const char *encodings)
{
    for (; *encodings; encodings++) {
        buf_auto struct buf plain = *text, compressed = BUF_INIT;
        *text = BUF_INIT;
        if (*encodings == 'j') {
            buf_putc(text, '[');
            json_write_str(buf_str(&plain), text);
            buf_putc(text, ']');
            continue;
        }
        if (*encodings == 'z') {
            struct gzip *g = gzip_new();
            gzip_put(g, buf_str(&plain), true, &compressed);
            gzip_free(g);
        }
        base64_encode(buf_str(compressed.len ? &compressed : &plain), text);
    }
}
