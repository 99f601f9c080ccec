/* Decides which headers the proxy forwards. */
#include "net/http_forward/http_forward_internal.h"

#include <strings.h>

static bool is_word(struct str text, struct str word)
{
    return text.n == word.n && strncasecmp(text.p, word.p, text.n) == 0;
}

bool http_list_has(struct str list, struct str word)
{
    struct str item;
    while (str_split(&list, ',', &item)) {
        while (item.n && (*item.p == ' ' || *item.p == '\t')) item.p++, item.n--;
        while (item.n && (item.p[item.n - 1] == ' ' || item.p[item.n - 1] == '\t')) item.n--;
        if (is_word(item, word)) return true;
    }
    return false;
}

bool http_name_is_among(const char *const *names, struct str name)
{
    for (; names && *names; names++) {
        struct str one = str_of(*names);
        bool family = one.n && one.p[one.n - 1] == '-';
        if (is_word(name, one)) return true;
        if (family && name.n > one.n && strncasecmp(name.p, one.p, one.n) == 0) return true;
    }
    return false;
}

/* Malformed headers are dropped, because the next parser could interpret them differently from the lenient parser that
 * accepted them. */
static bool is_well_formed(struct str name, struct str value)
{
    for (size_t i = 0; i < name.n; i++) {
        unsigned char c = (unsigned char)name.p[i];
        if (c <= ' ' || c >= 127 || strchr("\"(),/:;<=>?@[\\]{}", c)) return false;
    }
    for (size_t i = 0; i < value.n; i++) {
        unsigned char c = (unsigned char)value.p[i];
        if ((c < ' ' && c != '\t') || c == 127) return false;
    }
    return name.n > 0;
}

void http_headers_filter(struct str lines, const char *const *without, struct buf *out)
{
    static const char *const of_connection[] = {
        "connection", "keep-alive",        "proxy-", "te", "trailer",
        "upgrade",    "transfer-encoding", NULL};
    /* The header names that the Connection headers declare as hop-by-hop. */
    buf_auto struct buf listed = BUF_INIT;
    struct str rest = lines, name, value;
    while (http_header_next(&rest, &name, &value)) {
        if (!is_word(name, STR("connection"))) continue;
        buf_putc(&listed, ',');
        buf_append(&listed, value.p, value.n);
    }
    struct str of_this = {listed.data, listed.len};
    for (rest = lines; http_header_next(&rest, &name, &value);) {
        bool stays = http_name_is_among(of_connection, name) || http_name_is_among(without, name) ||
                     http_list_has(of_this, name) || !is_well_formed(name, value);
        if (stays) continue;
        buf_append(out, name.p, name.n);
        buf_puts(out, ": ");
        buf_append(out, value.p, value.n);
        buf_puts(out, "\r\n");
    }
}
