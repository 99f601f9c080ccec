#include "base/text_file.h"

#include "base/file_calls.h"
#include "base/files.h"
#include "base/mem.h"

#include <errno.h>
#include <stdint.h>
#include <sys/stat.h>
#include <unistd.h>

/* --- encodings --- */

static void put_utf8(struct buf *out, uint32_t code)
{
    int more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
    static const unsigned char first[] = {0, 0xc0, 0xe0, 0xf0};
    buf_putc(out, (char)(first[more] | code >> (6 * more)));
    while (more--) buf_putc(out, (char)(0x80 | (code >> (6 * more) & 0x3f)));
}

/* An unpaired surrogate is converted to invalid UTF-8, so that the code that reads the text rejects it. */
static void decode_utf16(const unsigned char *p, size_t n, bool big_endian, struct buf *out)
{
    uint32_t high = 0;
    for (size_t i = 0; i + 1 < n; i += 2) {
        uint32_t unit = (uint32_t)p[i + !big_endian] << 8 | p[i + big_endian];
        if (high && unit >= 0xdc00 && unit < 0xe000) {
            put_utf8(out, 0x10000 + ((high - 0xd800) << 10) + (unit - 0xdc00));
            high = 0;
            continue;
        }
        if (high) put_utf8(out, high);
        high = unit >= 0xd800 && unit < 0xdc00 ? unit : 0;
        if (!high) put_utf8(out, unit);
    }
    if (high) put_utf8(out, high);
    if (n % 2) buf_putc(out, (char)0xff); /* A leftover odd byte also becomes invalid UTF-8. */
}

void text_decode(struct buf *text)
{
    struct str s = {text->data, text->len};
    bool little = str_starts(s, "\xff\xfe"), big = str_starts(s, "\xfe\xff");
    size_t mark = little || big ? 2 : str_starts(s, "\xef\xbb\xbf") ? 3 : 0;
    if (!mark || !s.p) return;
    if (mark == 3) {
        buf_consume(text, mark);
        buf_puts(text, "");
        return;
    }
    struct buf decoded = BUF_INIT;
    buf_puts(&decoded, "");
    decode_utf16((const unsigned char *)s.p + mark, s.n - mark, big, &decoded);
    buf_free(text);
    *text = decoded;
}

/* Pipes and devices have no size, so the limit is also checked while reading. */
int text_file_read_bytes(const char *path, size_t max, struct buf *out, struct error *err)
{
    enum { PIECE = 4096 };
    struct stat st;
    size_t begin = out->len;
    int fd = file_open_to_read(path);
    if (fd < 0) return files_errno(err, "open", path);
    bool fits = fstat(fd, &st) || !S_ISREG(st.st_mode) || (uint64_t)st.st_size <= max;
    ssize_t n = 1;
    while (fits && (n > 0 || (n < 0 && errno == EINTR))) {
        n = read(fd, buf_reserve(out, PIECE), PIECE);
        if (n > 0) out->len += (size_t)n;
        fits = out->len - begin <= max;
    }
    int rc = n < 0 ? files_errno(err, "read", path) : 0;
    close(fd);
    if (!fits) {
        out->len = begin;
        rc = error_set(
            err, E_TOOBIG,
            "%s is larger than %zu %s, the limit for such a file: check that it is the right one",
            path, max >> 20 ? max >> 20 : max >> 10, max >> 20 ? "MiB" : "KiB");
    }
    buf_puts(out, "");
    return rc;
}

int text_file_read(const char *path, struct buf *out, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    int rc = text_file_read_bytes(path, TEXT_FILE_MAX, &text, err);
    if (rc) return rc;
    text_decode(&text);
    buf_append(out, text.len ? text.data : "", text.len);
    return 0;
}

/* --- lines --- */

/* Returns the length in bytes of the whitespace character at the start of the text, or at its end if `end` is set.
 * Returns 0 if there is none. */
static size_t blank_at(struct str text, bool end)
{
    static const char *const blanks[] = {" ",        "\t",           "\r",          "\n",
                                         "\xc2\xa0", "\xef\xbb\xbf", "\xe2\x80\x8b"};
    for (size_t i = 0; i < COUNT_OF(blanks); i++)
        if ((end ? str_ends : str_starts)(text, blanks[i])) return strlen(blanks[i]);
    return 0;
}

struct str text_trim(struct str text)
{
    size_t n;
    while ((n = blank_at(text, false))) text.p += n, text.n -= n;
    while ((n = blank_at(text, true))) text.n -= n;
    return text;
}

bool text_line(struct str *rest, struct str *line)
{
    if (!rest->p) return false;
    size_t n = 0;
    while (n < rest->n && rest->p[n] != '\n' && rest->p[n] != '\r') n++;
    *line = text_trim((struct str){rest->p, n});
    bool pair = n + 1 < rest->n && rest->p[n] == '\r' && rest->p[n + 1] == '\n';
    size_t cut = n + (n < rest->n) + pair;
    *rest = cut > n ? (struct str){rest->p + cut, rest->n - cut} : (struct str){0};
    return true;
}

int text_line_check(struct str line, unsigned number, struct error *err)
{
    if (str_is_utf8(line) && !(line.n && memchr(line.p, 0, line.n))) return 0;
    return error_set(err, E_INVALID, "line %u is not UTF-8: save the file as UTF-8", number);
}
