#include "proto/codec/yaml_documents.h"

#include "proto/codec/json.h"

#include <ctype.h>

/* A separator line is "---", either alone or followed by a comment. */
static bool is_separator(struct str line)
{
    if (!str_starts(line, "---")) return false;
    for (size_t i = 3; i < line.n; i++) {
        if (line.p[i] == '#') return true;
        if (!strchr(" \t\r", line.p[i]) || !line.p[i]) return false;
    }
    return true;
}

static bool has_content(struct str line)
{
    for (size_t i = 0; i < line.n; i++)
        if (!line.p[i] || !strchr(" \t\r", line.p[i])) return line.p[i] != '#' && line.p[i] != '%';
    return false;
}

/* Returns the length of the text up to the brace that closes the object with which it starts, or 0. */
static size_t object_length(struct str text)
{
    bool is_quoted = false;
    for (size_t i = 0, depth = 0; i < text.n; i++) {
        char c = text.p[i];
        if (is_quoted && c == '\\') i++;
        if (!depth && c != '{' && !isspace((unsigned char)c)) return 0;
        is_quoted ^= c == '"';
        if (!is_quoted && c == '{') depth++;
        if (!is_quoted && c == '}' && !--depth) return i + 1;
    }
    return 0;
}

struct str yaml_documents_take_json(struct str *rest)
{
    buf_auto struct buf unused = BUF_INIT;
    struct str first = {rest->p, object_length(*rest)};
    if (!first.n || first.n + 1 >= rest->n || json_parse_response(first, &unused, NULL))
        first = *rest;
    *rest = (struct str){rest->p + first.n, rest->n - first.n};
    return first;
}

bool yaml_documents_next(struct str *rest, struct str *document)
{
    static const char byte_order_mark[] = "\xef\xbb\xbf";
    if (str_starts(*rest, byte_order_mark)) *rest = (struct str){rest->p + 3, rest->n - 3};
    bool content = false;
    struct str line;
    const char *begin = rest->p;
    while (str_split(rest, '\n', &line)) {
        if (!is_separator(line)) {
            content |= has_content(line);
            continue;
        }
        *document = (struct str){begin, (size_t)(line.p - begin)};
        if (content) return true;
        begin = rest->p;
    }
    if (content) *document = (struct str){begin, (size_t)(line.p + line.n - begin)};
    return content;
}
