#include "api/connect/html_links.h"

#include <ctype.h>
#include <stdio.h>
#include <strings.h>

enum { TAG_MAX = 64 * 1024 }; /* A longer tag is passed through unchanged. */

static bool is_among(struct str name, const char *const *names)
{
    for (; *names; names++)
        if (name.n == strlen(*names) && !strncasecmp(name.p, *names, name.n)) return true;
    return false;
}

static bool is_link(struct str tag, struct str attribute)
{
    static const char *const links[] = {"href",     "src",        "action", "formaction",
                                        "poster",   "background", "cite",   "codebase",
                                        "longdesc", "manifest",   "icon",   NULL};
    static const char *const data[] = {"data", NULL}, *const object[] = {"object", NULL};
    return is_among(attribute, links) || (is_among(attribute, data) && is_among(tag, object));
}

static bool ends_word(char c)
{
    return isspace((unsigned char)c) || c == '=' || c == '>' || c == '/';
}

/* Reads the tag's next attribute, starting at *at. value.p is NULL if the attribute has no value. Returns false if
 * there are no more attributes. */
static bool next_attribute(struct str tag, size_t *at, struct str *name, struct str *value)
{
    const char *p = tag.p;
    size_t i = *at, end = tag.n;
    *value = (struct str){0};
    while (i < end && ends_word(p[i])) i++;
    size_t from = i;
    while (i < end && !ends_word(p[i])) i++;
    *name = (struct str){p + from, i - from};
    while (i < end && isspace((unsigned char)p[i])) i++;
    if (i < end && p[i] == '=') {
        for (i++; i < end && isspace((unsigned char)p[i]);) i++;
        char quote = i < end && (p[i] == '"' || p[i] == '\'') ? p[i++] : 0;
        size_t begin = i;
        while (i < end && (quote ? p[i] != quote : !isspace((unsigned char)p[i]) && p[i] != '>'))
            i++;
        *value = (struct str){p + begin, i - begin};
        if (quote && i < end) i++;
    }
    *at = i;
    return name->n > 0;
}

/* Writes the buffered tag to `out`, with its links rewritten. */
static void end_tag(struct html_links *l, struct buf *out)
{
    static const char *const plain[] = {"script", "style", "textarea", "title", NULL};
    struct str tag = {l->held.data, l->held.len}, attribute, value;
    size_t at = 1, done = 0;
    while (at < tag.n && isalnum((unsigned char)tag.p[at])) at++;
    struct str name = {tag.p + 1, at - 1};
    while (next_attribute(tag, &at, &attribute, &value)) {
        if (!value.p || !is_link(name, attribute)) continue;
        buf_append(out, tag.p + done, (size_t)(value.p - tag.p) - done);
        l->put_link(l->ctx, value, out);
        done = (size_t)(value.p - tag.p) + value.n;
    }
    buf_append(out, tag.p + done, tag.n - done);
    l->plain[0] = '\0';
    if (is_among(name, plain)) snprintf(l->plain, sizeof l->plain, "%.*s", STR_ARGS(name));
    buf_clear(&l->held);
}

static void release(struct html_links *l, struct buf *out)
{
    buf_append(out, l->held.data, l->held.len);
    buf_clear(&l->held);
    l->quote = 0;
}

/* Returns whether the buffered bytes can still become a tag that is recognized in the current context. */
static bool may_be_tag(const struct html_links *l)
{
    const char *held = l->held.data;
    size_t n = l->held.len, end = strlen(l->plain);
    if (end) {
        if (n > 1 && held[1] != '/') return false;
        size_t named = n > 2 ? n - 2 : 0;
        return named == 0 || !strncasecmp(held + 2, l->plain, named < end ? named : end);
    }
    return n < 2 || isalpha((unsigned char)held[1]) || strchr("/!?", held[1]);
}

static void pass_byte(struct html_links *l, char c, struct buf *out)
{
    if (l->comment) { /* The last two bytes stay buffered so that "-->" can be detected. */
        buf_putc(&l->held, c);
        l->comment = l->held.len < 3 || memcmp(l->held.data + l->held.len - 3, "-->", 3) != 0;
        if (!l->comment || l->held.len > TAG_MAX) {
            size_t kept = l->comment ? 2 : 0;
            buf_append(out, l->held.data, l->held.len - kept);
            buf_consume(&l->held, l->held.len - kept);
        }
        return;
    }
    if (!l->held.len && c != '<') {
        buf_putc(out, c);
        return;
    }
    if (l->held.len && c == '<' && !l->quote && l->held.len == 1) release(l, out);
    buf_putc(&l->held, c);
    if (l->held.len == 4 && !l->plain[0] && !memcmp(l->held.data, "<!--", 4)) {
        release(l, out);
        l->comment = true;
    } else if (!may_be_tag(l) || l->held.len > TAG_MAX) {
        release(l, out);
    } else if (l->quote) {
        if (c == l->quote) l->quote = 0;
    } else if ((c == '"' || c == '\'') && isalpha((unsigned char)l->held.data[1])) {
        l->quote = c;
    } else if (c == '>') {
        end_tag(l, out);
    }
}

void html_links_pass(struct html_links *l, struct str bytes, struct buf *out)
{
    if (!bytes.p) {
        if (l->held.len) release(l, out);
        return;
    }
    for (size_t i = 0; i < bytes.n; i++) pass_byte(l, bytes.p[i], out);
}
