#include "responses.h"

#include "machine.h"

#include "proto/codec/json.h"

#include <nghttp2/nghttp2.h>
#include <strings.h>

static void expect(bool holds, const char *what, struct str place)
{
    if (!holds) machine_fail("%s:\n%.*s", what, (int)(place.n < 600 ? place.n : 600), place.p);
}

static struct str take(struct str *rest, size_t n)
{
    expect(n <= rest->n, "a response is cut off", *rest);
    struct str head = {rest->p, n};
    *rest = (struct str){rest->p + n, rest->n - n};
    return head;
}

static size_t take_number(struct str *rest, size_t bytes)
{
    struct str digits = take(rest, bytes);
    size_t number = 0;
    for (size_t i = 0; i < bytes; i++) number = number << 8 | (unsigned char)digits.p[i];
    return number;
}

static bool is_named(struct str name, const char *wanted)
{
    return name.n == strlen(wanted) && !strncasecmp(name.p, wanted, name.n);
}

/* The rules are those of RFC 9110, section 5. */
static void check_header(struct str name, struct str value)
{
    expect(name.n, "a header has no name", value);
    for (size_t i = 0; i < name.n; i++)
        expect(name.p[i] > ' ' && name.p[i] < 127 && !strchr("\"(),/:;<=>?@[\\]{}", name.p[i]),
               "a header has an invalid name", name);
    for (size_t i = 0; i < value.n; i++)
        expect(value.p[i] == '\t' || ((unsigned char)value.p[i] >= ' ' && value.p[i] != 127),
               "a header has a control character", value);
}

/* --- HTTP/1.1 --- */

struct head {
    uint64_t status, length;
    bool has_length, is_chunked, is_json, is_encoded, closes;
};

static struct str take_line(struct str *rest)
{
    const char *end = rest->n ? memchr(rest->p, '\n', rest->n) : NULL;
    expect(end && end > rest->p && end[-1] == '\r', "a line does not end with CR LF", *rest);
    struct str line = take(rest, (size_t)(end + 1 - rest->p));
    return (struct str){line.p, line.n - 2};
}

static struct head take_head(struct str *rest)
{
    struct head h = {0};
    struct str line = take_line(rest), name;
    expect(line.n >= 13 && str_starts(line, "HTTP/1.1 ") && line.p[12] == ' ' &&
               str_to_u64((struct str){line.p + 9, 3}, &h.status) && h.status >= 100 &&
               h.status < 600,
           "the status line is invalid", line);
    for (struct str value; (value = take_line(rest)).n;) {
        str_split(&value, ':', &name);
        expect(str_starts(value, " "), "a header has no value", name);
        take(&value, 1);
        check_header(name, value);
        bool is_length = is_named(name, "Content-Length");
        bool is_coding = is_named(name, "Transfer-Encoding");
        if (is_length || is_coding)
            expect(!h.has_length && !h.is_chunked &&
                       (is_length ? str_to_u64(value, &h.length) : str_is(value, "chunked")),
                   "the length is ambiguous", line);
        h.has_length |= is_length;
        h.is_chunked |= is_coding;
        h.is_json |= is_named(name, "Content-Type") && str_is(value, "application/json");
        h.is_encoded |= is_named(name, "Content-Encoding");
        h.closes |= is_named(name, "Connection") && str_is(value, "close");
    }
    return h;
}

/* A stream may end between two chunks, because a watch lasts until its client leaves. */
static void take_chunks(struct str *rest)
{
    for (size_t size = 1; size && rest->n;) {
        struct str line = take_line(rest);
        char *end;
        size = strtoul(line.p, &end, 16);
        expect(line.n && end == line.p + line.n, "a chunk has no size", line);
        take(rest, size);
        expect(!take_line(rest).n, "a chunk is longer than its size", line);
    }
}

static void take_body(struct str *rest, const struct head *h)
{
    buf_auto struct buf packed = BUF_INIT;
    if (h->is_chunked) {
        take_chunks(rest);
        return;
    }
    expect(h->has_length || h->closes, "a body has no end", *rest);
    struct str body = take(rest, h->has_length ? h->length : rest->n);
    if (h->has_length && h->is_json && !h->is_encoded)
        expect(!json_parse(body.p, body.n, &packed, NULL), "a body is not JSON", body);
}

void responses_check_http1(struct str received, bool has_head)
{
    while (received.n) {
        const struct head h = take_head(&received);
        if (h.status == 101) return;
        bool may_be_head = has_head && (!received.n || str_starts(received, "HTTP/1.1 "));
        if (h.status >= 200 && h.status != 204 && h.status != 304 && !may_be_head)
            take_body(&received, &h);
        expect(!h.closes || !received.n, "something follows the last response", received);
    }
}

/* --- HTTP/2 --- */

static void check_header_block(nghttp2_hd_inflater *inflater, struct str block, bool is_last)
{
    for (int flags = 0; !(flags & NGHTTP2_HD_INFLATE_FINAL) && (block.n || is_last);) {
        nghttp2_nv header;
        ssize_t used = nghttp2_hd_inflate_hd2(inflater, &header, &flags, (const uint8_t *)block.p,
                                              block.n, is_last);
        expect(used >= 0, "the headers cannot be decoded", block);
        take(&block, (size_t)used);
        if (!(flags & NGHTTP2_HD_INFLATE_EMIT)) continue;
        struct str name = {(const char *)header.name, header.namelen};
        if (str_is(name, ":status")) continue;
        check_header(name, (struct str){(const char *)header.value, header.valuelen});
        expect(nghttp2_check_header_name(header.name, header.namelen) &&
                   !str_is(name, "connection") && !str_is(name, "transfer-encoding"),
               "HTTP/2 forbids a header", name);
    }
    if (is_last) nghttp2_hd_inflate_end_headers(inflater);
}

void responses_check_http2(struct str received)
{
    nghttp2_hd_inflater *inflater;
    machine_must(nghttp2_hd_inflate_new(&inflater));
    while (received.n) {
        size_t size = take_number(&received, 3), type = take_number(&received, 1);
        size_t flags = take_number(&received, 1);
        take(&received, 4);
        struct str payload = take(&received, size);
        if (type == NGHTTP2_HEADERS || type == NGHTTP2_CONTINUATION)
            check_header_block(inflater, payload, flags & NGHTTP2_FLAG_END_HEADERS);
    }
    nghttp2_hd_inflate_del(inflater);
}

/* --- Links --- */

void responses_check_frames(struct str received)
{
    enum { LINK_NUMBER = 4 };
    for (bool is_shared = false; received.n;) {
        struct str frame = take(&received, take_number(&received, 4));
        if (is_shared) take(&frame, LINK_NUMBER);
        expect((is_shared && !frame.n) || mp_valid(frame.p, frame.n), "a frame is not msgpack",
               frame);
        is_shared |= str_is(frame, "\x92\xa5links\x01");
    }
}
