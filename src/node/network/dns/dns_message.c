#include "node/network/dns/dns_message.h"

#include <ctype.h>

enum {
    FLAG_ANSWER = 0x8000,
    FLAG_OPCODE = 0x7800,
    FLAG_AUTHORITY = 0x0400,
    FLAG_TRUNCATED = 0x0200,
    FLAG_RECURSION_WANTED = 0x0100,
    FLAG_RECURSION = 0x0080,
    CLASS_INTERNET = 1,
    CLASS_ANY = 255,
    LABEL_MAX = 63,
    POINTER = 0xc0,
    OPT_SIZE = 11,
    /* The limit on compression pointers in one name, which bounds the work. Each pointer must also point backward. */
    POINTERS_MAX = 32,
};

static uint32_t u32_at(struct str m, size_t at)
{
    return (uint32_t)dns_u16(m, at) << 16 | dns_u16(m, at + 2);
}

static void put_u16(struct buf *out, unsigned v)
{
    buf_putc(out, (char)(v >> 8));
    buf_putc(out, (char)v);
}

static void set_u16(struct buf *out, size_t at, unsigned v)
{
    out->data[at] = (char)(v >> 8);
    out->data[at + 1] = (char)v;
}

/* --- names --- */

static bool name_add_label(struct dns_name *name, struct str label)
{
    if (!label.n || label.n > LABEL_MAX || name->size + label.n + 1 > DNS_NAME_MAX) return false;
    uint8_t *p = name->bytes + name->size - 1; /* Overwrite the terminating zero. */
    *p++ = (uint8_t)label.n;
    for (size_t i = 0; i < label.n; i++) *p++ = (uint8_t)tolower((unsigned char)label.p[i]);
    *p = 0;
    name->size = (uint8_t)(name->size + label.n + 1);
    return true;
}

bool dns_name_add(struct dns_name *name, struct str text)
{
    struct str label;
    if (text.n && text.p[text.n - 1] == '.') text.n--;
    while (str_split(&text, '.', &label))
        if (!name_add_label(name, label)) return false;
    return true;
}

bool dns_name_from(struct str text, struct dns_name *out)
{
    *out = (struct dns_name){.size = 1};
    return dns_name_add(out, text);
}

unsigned dns_name_labels(const struct dns_name *name, struct str labels[DNS_LABELS_MAX])
{
    unsigned n = 0;
    for (const uint8_t *p = name->bytes; *p && n < DNS_LABELS_MAX; p += 1 + *p)
        labels[n++] = (struct str){(const char *)p + 1, *p};
    return n;
}

bool dns_name_read(struct str m, size_t *at, struct dns_name *out)
{
    size_t p = *at, end = 0;
    *out = (struct dns_name){.size = 1};
    for (int pointers = 0; p < m.n;) {
        unsigned n = (unsigned char)m.p[p];
        if (!n) {
            *at = end ? end : p + 1;
            return true;
        }
        if ((n & POINTER) == POINTER) {
            if (p + 2 > m.n || ++pointers > POINTERS_MAX) return false;
            if (!end) end = p + 2;
            size_t to = dns_u16(m, p) & 0x3fff;
            if (to >= p) return false;
            p = to;
            continue;
        }
        if (n > LABEL_MAX || p + 1 + n > m.n) return false;
        if (!name_add_label(out, (struct str){m.p + p + 1, n})) return false;
        p += 1 + n;
    }
    return false;
}

/* --- reading --- */

/* Scans the records that follow the question, and reads the OPT record if there is one. */
static bool read_extras(struct str m, struct dns_question *q)
{
    size_t at = q->end;
    struct dns_record r;
    unsigned count = dns_u16(m, 6) + dns_u16(m, 8) + dns_u16(m, 10);
    for (unsigned i = 0; i < count; i++) {
        if (!dns_record_next(m, &at, &r)) return false;
        if (r.type != DNS_OPT) continue;
        if (q->extended || r.name.size != 1) return false;
        q->version = (uint8_t)m.p[r.ttl_at + 1];
        /* An OPT record stores the UDP size in its class field. */
        unsigned size = dns_u16(m, r.ttl_at - 2);
        q->extended = true;
        q->udp_size = (uint16_t)(size < DNS_UDP_PLAIN ? DNS_UDP_PLAIN
                                 : size > DNS_UDP_MAX ? DNS_UDP_MAX
                                                      : size);
    }
    return true;
}

int dns_question_read(struct str m, struct dns_question *out)
{
    *out = (struct dns_question){.udp_size = DNS_UDP_PLAIN, .end = DNS_HEADER};
    if (m.n < DNS_HEADER) return -1;
    unsigned flags = dns_u16(m, 2);
    if (flags & FLAG_ANSWER) return -1;
    out->id = (uint16_t)dns_u16(m, 0);
    out->recursion = flags & FLAG_RECURSION_WANTED;
    if (flags & FLAG_OPCODE) return DNS_NOT_IMPLEMENTED;
    size_t at = DNS_HEADER;
    if (dns_u16(m, 4) != 1 || !dns_name_read(m, &at, &out->name) || at + 4 > m.n)
        return DNS_BAD_FORMAT;
    /* The first name in a message cannot be compressed, because there is nothing to point to. */
    if (at - DNS_HEADER != out->name.size) return DNS_BAD_FORMAT;
    out->type = (uint16_t)dns_u16(m, at);
    unsigned class = dns_u16(m, at + 2);
    out->end = at + 4;
    if (!read_extras(m, out)) return DNS_BAD_FORMAT;
    if (out->version) return DNS_BAD_VERSION;
    return class == CLASS_INTERNET || class == CLASS_ANY ? DNS_OK : DNS_REFUSED;
}

bool dns_record_next(struct str m, size_t *at, struct dns_record *out)
{
    enum { FIXED = 10 }; /* The size of the type, class, TTL and length fields. */
    size_t p = *at;
    if (p >= m.n || !dns_name_read(m, &p, &out->name) || p + FIXED > m.n) return false;
    out->type = (uint16_t)dns_u16(m, p);
    out->ttl_at = p + 4;
    out->ttl = u32_at(m, p + 4);
    out->data_size = dns_u16(m, p + 8);
    out->data_at = p + FIXED;
    if (out->data_at + out->data_size > m.n) return false;
    *at = out->data_at + out->data_size;
    return true;
}

/* --- writing --- */

void dns_answer_begin(struct dns_answer *a, const struct dns_question *q, struct str message,
                      bool over_tcp, struct buf *out)
{
    static const char rest[DNS_HEADER - 2];
    buf_clear(out);
    put_u16(out, q->id);
    buf_append(out, rest, sizeof rest);
    /* Echo the question exactly as it was sent, because some clients check that the case of its letters is
     * preserved. */
    if (q->end > DNS_HEADER) buf_append(out, message.p + DNS_HEADER, q->end - DNS_HEADER);
    size_t limit = over_tcp ? DNS_MESSAGE_MAX : q->udp_size;
    *a = (struct dns_answer){
        .out = out, .question = q, .limit = limit - (q->extended ? OPT_SIZE : 0)};
}

bool dns_answer_put(struct dns_answer *a, enum dns_section section, const struct dns_name *owner,
                    uint16_t type, uint32_t ttl, const void *data, size_t n)
{
    enum { FIXED = 10, POINTER_SIZE = 2 };
    size_t name = owner ? owner->size : POINTER_SIZE;
    if (a->out->len + name + FIXED + n > a->limit) {
        a->truncated |= section == DNS_ANSWER;
        return false;
    }
    if (owner)
        buf_append(a->out, owner->bytes, owner->size);
    else
        put_u16(a->out, POINTER << 8 | DNS_HEADER);
    put_u16(a->out, type);
    put_u16(a->out, CLASS_INTERNET);
    put_u16(a->out, ttl >> 16);
    put_u16(a->out, ttl & 0xffff);
    put_u16(a->out, (unsigned)n);
    buf_append(a->out, data, n);
    a->counts[section]++;
    return true;
}

bool dns_answer_put_ip(struct dns_answer *a, enum dns_section section, const struct dns_name *owner,
                       uint32_t ttl, struct ip ip)
{
    return dns_answer_put(a, section, owner, ip.size == 4 ? DNS_A : DNS_AAAA, ttl, ip.bytes,
                          ip.size);
}

static void put_opt(struct buf *out, unsigned code)
{
    buf_append(out, "\0\0\x29", 3);
    put_u16(out, DNS_UDP_MAX);
    buf_putc(out, (char)(code >> 4));
    buf_append(out, "\0\0\0\0\0", 5); /* EDNS version 0, with no flags or options. */
}

void dns_question_extend(struct buf *message)
{
    put_opt(message, 0);
    set_u16(message, 10, 1);
}

void dns_answer_end(struct dns_answer *a, enum dns_code code, bool own)
{
    const struct dns_question *q = a->question;
    bool cut = a->truncated && a->limit < DNS_MESSAGE_MAX - OPT_SIZE;
    unsigned flags = FLAG_ANSWER | FLAG_RECURSION | (own ? FLAG_AUTHORITY : 0u) |
                     (cut ? FLAG_TRUNCATED : 0u) | (q->recursion ? FLAG_RECURSION_WANTED : 0u) |
                     (code & 15u);
    if (q->extended) put_opt(a->out, code);
    set_u16(a->out, 2, flags);
    set_u16(a->out, 4, q->end > DNS_HEADER);
    for (size_t i = 0; i < 3; i++)
        set_u16(a->out, 6 + 2 * i, a->counts[i] + (unsigned)(i == DNS_ADDITIONAL && q->extended));
}

void dns_answer_empty(const struct dns_question *q, struct str message, enum dns_code code,
                      struct buf *out)
{
    struct dns_answer a;
    dns_answer_begin(&a, q, message, false, out);
    dns_answer_end(&a, code, false);
}
