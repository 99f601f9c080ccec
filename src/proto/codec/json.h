/* Converts JSON to msgpack and back.
 *
 * When parsing, simdjson (json_parse.cpp) checks the syntax and the UTF-8. Depth and size are limited, and the result
 * is canonical msgpack (mp.h). If a key is duplicated, the last value wins, as in Kubernetes. Integers that do not fit
 * in 64 bits become doubles.
 *
 * The JSON that is written is compact. Strings are escaped as Go's encoder escapes them (<, >, &, U+2028 and U+2029
 * become \u escapes), so that responses match those of Kubernetes byte for byte. Values of type bin are written as
 * Base64. json_indent.h adds line breaks and indentation. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "proto/codec/mp.h"

/* The Kubernetes limit on the size of a request body. */
enum { JSON_BODY_MAX = 3 * 1024 * 1024 };

/* Parses the JSON text and appends it to `out` as one msgpack value. On failure, it appends nothing and returns
 * E_TOOBIG, or E_INVALID with a message such as "invalid character at byte 17: ...". Any thread may call it, because
 * each thread has its own parser. */
MUST_CHECK int json_parse(const char *text, size_t n, struct buf *out, struct error *err);
/* Parses like json_parse, but accepts 1 GiB and twice the depth. A response wraps the deepest object that a server can
 * store in further levels, such as a list, a change or managed fields. */
MUST_CHECK int json_parse_response(struct str text, struct buf *out, struct error *err);
/* json_parse_noting parses like json_parse, and also appends the paths of duplicate fields to `repeated`, up to this
 * number of them. Each path is a msgpack string such as "spec.containers[0].name". Long paths are truncated. */
enum { JSON_REPEATED_MAX = 16 };
MUST_CHECK int json_parse_noting(const char *text, size_t n, struct buf *out, struct buf *repeated,
                                 struct error *err);
/* json_write writes a placeholder (MP_HOLE) as the byte JSON_HOLE plus the placeholder's number. These bytes are
 * control characters that never occur in compact JSON. */
enum { JSON_HOLE = 1, JSON_HOLE_LAST = 31 };
/* Appends the value as compact JSON. */
void json_write(struct mp value, struct buf *out);
/* Appends an escaped JSON string, including its quotes. */
void json_write_str(struct str s, struct buf *out);
