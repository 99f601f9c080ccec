#include "proto/codec/yaml_documents.h"

/* A separator line is "---", either alone or followed by a comment. */
static bool is_separator(struct str line)
{
    if (!str_starts(line, "---")) return false;
    for (size_t i = 3; i < line.n; i++) {
        if (line.p[i] == '#' && i > 3) return true;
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
