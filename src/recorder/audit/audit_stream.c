#include "recorder/audit/audit_stream.h"

#include "base/mem.h"
#include "base/text_file.h"
#include "proto/codec/json.h"

#include <zlib.h>

/* A record can hold two objects, escaped once more by CloudWatch. */
enum { RECORD_BYTES_MAX = 16 << 20, INFLATED_PIECE = 16384 };

/* --- objects --- */

/* Returns the member that exists first among these NULL-terminated paths. */
static struct mp first_member(struct mp value, const char *const *paths)
{
    struct mp found = {0};
    while (*paths && !found.type) found = mp_path(value, *paths++);
    return found;
}

/* Azure names the cluster in the wrapper of a record. */
static bool deliver_record(struct audit_stream *s, struct mp value, struct mp wrapper)
{
    static const char *const clusters[] = {"resourceId", "_ResourceId", "ResourceId", NULL};
    struct audit_record r;
    if (!audit_record_read(value, &r)) {
        s->damaged += mp_get(value, "auditID").type != MP_END;
        return false;
    }
    if (!r.cluster.type) r.cluster = first_member(wrapper, clusters);
    s->records++;
    s->found(s->ctx, &r);
    return true;
}

/* CloudWatch and Azure Monitor have the record in a member of their own event, usually as text. */
static bool deliver_wrapped(struct audit_stream *s, struct mp wrapper)
{
    static const char *const members[] = {"message", "@message", "properties.log", "log_s", NULL};
    struct mp message = first_member(wrapper, members);
    buf_auto struct buf inner = BUF_INIT;
    int rc;
    if (mp_is(mp_get(wrapper, "field"), "@message")) message = mp_get(wrapper, "value");
    if (mp_get(wrapper, "AuditId").type)
        rc = audit_record_from_columns(wrapper, &inner);
    else if (str_starts(mp_str(message), "{"))
        rc = json_parse_response(message.s, &inner, NULL);
    else
        return deliver_record(s, message, wrapper);
    s->damaged += rc != 0;
    return !rc && deliver_record(s, mp_read_buf(&inner), wrapper);
}

static void object_ended(struct audit_stream *s)
{
    buf_clear(&s->value);
    if (json_parse_response(buf_str(&s->object), &s->value, NULL)) {
        s->damaged++;
        return;
    }
    struct mp value = mp_whole(s->value.data, s->value.len);
    if (!deliver_record(s, value, (struct mp){0}) && !deliver_wrapped(s, value))
        s->has_other_text = true;
}

/* An envelope may be larger than the memory, so the items of its list are read one by one. */
static bool opens_envelope(struct str text)
{
    static const char *const lists[] = {"\"items\"",   "\"events\"",  "\"logEvents\"",
                                        "\"results\"", "\"entries\"", "\"records\""};
    while (text.n && strchr(": \t\r\n", text.p[text.n - 1])) text.n--;
    for (size_t i = 0; i < COUNT_OF(lists); i++)
        if (str_ends(text, lists[i])) return true;
    return false;
}

static void abandon_object(struct audit_stream *s)
{
    s->damaged++;
    s->depth = 0;
    s->in_string = s->is_escaped = s->in_envelope = false;
}

static void scan_between(struct audit_stream *s, char c)
{
    if (c == '{') {
        buf_clear(&s->object);
        buf_putc(&s->object, c);
        s->depth = 1;
    } else if (s->in_envelope) {
        s->in_string = c == '"';
        s->in_envelope = c != '}';
    } else {
        /* In the remainder of a record, an object that a client wrote could pass for a record. */
        s->skips_line = c == '"';
        s->has_other_text |= !strchr("[], \t\r\n", c);
    }
}

static void scan_byte(struct audit_stream *s, char c)
{
    bool ends_line = c == '\n' || c == '\r';
    bool restarts = s->depth && c == '{' && (s->previous == '\n' || s->previous == '\r');
    if (s->depth && s->object.len == 1) s->is_indented = c != '"';
    if (restarts || (ends_line && (s->in_string || (s->depth && !s->is_indented))))
        abandon_object(s);
    if (s->depth) buf_putc(&s->object, c);
    if (s->skips_line) {
        s->skips_line = !ends_line;
    } else if (s->in_string) {
        s->in_string = c != '"' || s->is_escaped;
        s->is_escaped = c == '\\' && !s->is_escaped;
    } else if (!s->depth) {
        scan_between(s, c);
    } else if (c == '"') {
        s->in_string = true;
    } else if (c == '{') {
        s->depth++;
    } else if (c == '}') {
        if (!--s->depth) object_ended(s);
    } else if (c == '[' && s->depth == 1 && !s->in_envelope &&
               opens_envelope((struct str){s->object.data, s->object.len - 1})) {
        s->depth = 0;
        s->in_envelope = true;
    }
    s->previous = c;
}

static void scan_text(struct audit_stream *s, struct str text)
{
    for (size_t i = 0; i < text.n; i++) {
        if (s->depth && s->in_string && !s->is_escaped) {
            size_t start = i;
            while (i + 1 < text.n && text.p[i] >= ' ' && text.p[i] != '"' && text.p[i] != '\\') i++;
            buf_append(&s->object, text.p + start, i - start);
        }
        if (s->depth && s->object.len > RECORD_BYTES_MAX) {
            abandon_object(s);
            s->skips_line = true;
        }
        scan_byte(s, text.p[i]);
    }
}

/* --- encodings --- */

/* The first two bytes stay in s->encoded, because they may be the byte order mark of UTF-16. */
static void decode_text(struct audit_stream *s, struct str bytes)
{
    struct buf *b = &s->encoded;
    bool is_known = b->len >= 2;
    for (; b->len < 2 && bytes.n; bytes.n--) buf_putc(b, *bytes.p++);
    if (b->len < 2) return;
    bool is_big = str_starts(buf_str(b), "\xfe\xff");
    if (!is_big && !str_starts(buf_str(b), "\xff\xfe")) {
        if (!is_known) scan_text(s, buf_str(b));
        scan_text(s, bytes);
        return;
    }
    buf_append(b, bytes.p, bytes.n);
    size_t whole = b->len - b->len % 2;
    /* A surrogate pair must be decoded together. */
    if (((unsigned char)b->data[whole - 1 - is_big] & 0xfc) == 0xd8) whole -= 2;
    buf_auto struct buf text = BUF_INIT;
    buf_append(&text, b->data, whole);
    text_decode(&text);
    scan_text(s, buf_str(&text));
    memmove(b->data + 2, b->data + whole, b->len - whole);
    b->len -= whole - 2;
}

static void inflate_bytes(struct audit_stream *s, struct str bytes)
{
    char piece[INFLATED_PIECE];
    z_stream *z = s->gzip;
    z->next_in = (Bytef *)bytes.p;
    z->avail_in = (uInt)bytes.n;
    for (z->avail_out = 0; !s->is_broken && (z->avail_in || !z->avail_out);) {
        z->next_out = (Bytef *)piece;
        z->avail_out = sizeof piece;
        int rc = inflate(z, Z_NO_FLUSH);
        decode_text(s, (struct str){piece, sizeof piece - z->avail_out});
        /* Concatenated files are one stream. */
        if (rc == Z_STREAM_END) rc = inflateReset(z);
        s->is_broken = rc != Z_OK && rc != Z_BUF_ERROR;
        s->damaged += s->is_broken;
    }
    z->next_out = NULL;
}

void audit_stream_feed(struct audit_stream *s, struct str bytes)
{
    if (!s->knows_packing) {
        for (; s->packed.len < 2 && bytes.n; bytes.n--) buf_putc(&s->packed, *bytes.p++);
        if (s->packed.len < 2) return;
        s->knows_packing = true;
        if (str_starts(buf_str(&s->packed), "\x1f\x8b")) {
            s->gzip = mem_new(z_stream);
            s->is_broken = inflateInit2(s->gzip, MAX_WBITS + 16) != Z_OK;
        }
        (s->gzip ? inflate_bytes : decode_text)(s, buf_str(&s->packed));
    }
    (s->gzip ? inflate_bytes : decode_text)(s, bytes);
}

void audit_stream_end(struct audit_stream *s)
{
    if (s->depth) abandon_object(s);
    if (s->gzip) inflateEnd(s->gzip);
    mem_free(s->gzip);
    s->gzip = NULL;
    buf_free(&s->packed);
    buf_free(&s->encoded);
    buf_free(&s->object);
    buf_free(&s->value);
}
