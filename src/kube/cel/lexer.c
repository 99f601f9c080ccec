#include "kube/cel/lexer.h"

#include "base/mem.h"

#include <ctype.h>

static const char *const keywords[] = {"true", "false", "null", "in"};
static const char *const reserved[] = {
    "as",  "break", "const",   "continue",  "else",   "for", "function", "if",   "import",
    "let", "loop",  "package", "namespace", "return", "var", "void",     "while"};
/* Longer operators come first, so that "<=" is not read as "<". */
static const char *const signs[] = {"==", "!=", "<=", ">=", "&&", "||", "<", ">",
                                    "+",  "-",  "*",  "/",  "%",  "!",  "?", ":",
                                    ".",  ",",  "(",  ")",  "[",  "]",  "{", "}"};

static bool is_in(struct str word, const char *const *list, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (str_is(word, list[i])) return true;
    return false;
}

bool cel_is_keyword(struct str word)
{
    return is_in(word, keywords, COUNT_OF(keywords));
}

bool cel_is_reserved(struct str word)
{
    return cel_is_keyword(word) || is_in(word, reserved, COUNT_OF(reserved));
}

static char char_at(struct str s, size_t i)
{
    return i < s.n ? s.p[i] : '\0';
}

static size_t skip_space(struct str s, size_t i)
{
    for (;;) {
        if (i < s.n && strchr(" \t\r\n\f", s.p[i]) && s.p[i]) {
            i++;
        } else if (char_at(s, i) == '/' && char_at(s, i + 1) == '/') {
            while (i < s.n && s.p[i] != '\n') i++;
        } else {
            return i;
        }
    }
}

static size_t skip_digits(struct str s, size_t i)
{
    while (isdigit((unsigned char)char_at(s, i))) i++;
    return i;
}

static struct cel_token token_number(struct str s, size_t start)
{
    enum cel_token_kind kind = CEL_TOKEN_INT;
    size_t i = start;
    if (char_at(s, i) == '0' && char_at(s, i + 1) == 'x') {
        i += 2;
        while (isxdigit((unsigned char)char_at(s, i))) i++;
        if (i == start + 2) kind = CEL_TOKEN_BAD;
    } else {
        i = skip_digits(s, i);
        if (char_at(s, i) == '.' && isdigit((unsigned char)char_at(s, i + 1))) {
            kind = CEL_TOKEN_DOUBLE;
            i = skip_digits(s, i + 1);
        }
        size_t e = i + 1 + (char_at(s, i + 1) == '+' || char_at(s, i + 1) == '-');
        if ((char_at(s, i) | 0x20) == 'e' && isdigit((unsigned char)char_at(s, e))) {
            kind = CEL_TOKEN_DOUBLE;
            i = skip_digits(s, e);
        }
    }
    if (kind == CEL_TOKEN_INT && (char_at(s, i) | 0x20) == 'u') {
        kind = CEL_TOKEN_UINT;
        i++;
    }
    return (struct cel_token){kind, {s.p + start, i - start}};
}

/* Returns the length of the prefix (r, b, br and so on) before an opening quote, or -1 if no string or bytes literal
 * starts at i. */
static int text_prefix(struct str s, size_t i)
{
    bool raw = false, bytes = false;
    for (int n = 0; n < 3; n++) {
        char c = char_at(s, i + (size_t)n);
        if (c == '"' || c == '\'') return n;
        if ((c | 0x20) == 'r' && !raw) {
            raw = true;
        } else if ((c | 0x20) == 'b' && !bytes) {
            bytes = true;
        } else {
            return -1;
        }
    }
    return -1;
}

static struct cel_token token_text(struct str s, size_t start, size_t prefix)
{
    bool raw = false;
    struct cel_token bad = {CEL_TOKEN_BAD, {s.p + start, 1}};
    enum cel_token_kind kind = CEL_TOKEN_STRING;
    for (size_t k = 0; k < prefix; k++) {
        raw |= (s.p[start + k] | 0x20) == 'r';
        if ((s.p[start + k] | 0x20) == 'b') kind = CEL_TOKEN_BYTES;
    }
    size_t i = start + prefix;
    char quote = s.p[i];
    bool triple = char_at(s, i + 1) == quote && char_at(s, i + 2) == quote;
    for (i += triple ? 3 : 1; i < s.n; i++) {
        if (s.p[i] == '\\' && !raw) {
            i++;
        } else if (!triple && (s.p[i] == '\n' || s.p[i] == '\r')) {
            return bad;
        } else if (s.p[i] == quote &&
                   (!triple || (char_at(s, i + 1) == quote && char_at(s, i + 2) == quote))) {
            i += triple ? 3 : 1;
            return (struct cel_token){kind, {s.p + start, i - start}};
        }
    }
    return bad;
}

static struct cel_token token_quoted_name(struct str s, size_t start)
{
    size_t i = start + 1;
    while (i < s.n && (isalnum((unsigned char)s.p[i]) || strchr("_.-/ ", s.p[i])) && s.p[i]) i++;
    if (char_at(s, i) != '`' || i == start + 1)
        return (struct cel_token){CEL_TOKEN_BAD, {s.p + start, 1}};
    return (struct cel_token){CEL_TOKEN_QUOTED_NAME, {s.p + start + 1, i - start - 1}};
}

static struct cel_token token_at(struct str s, size_t i)
{
    char c = char_at(s, i);
    int prefix = text_prefix(s, i);
    size_t end = i;
    if (i >= s.n) return (struct cel_token){CEL_TOKEN_END, {s.p + s.n, 0}};
    if (prefix >= 0) return token_text(s, i, (size_t)prefix);
    if (isdigit((unsigned char)c) || (c == '.' && isdigit((unsigned char)char_at(s, i + 1))))
        return token_number(s, i);
    if (c == '`') return token_quoted_name(s, i);
    while (isalnum((unsigned char)char_at(s, end)) || char_at(s, end) == '_') end++;
    if (end > i) return (struct cel_token){CEL_TOKEN_NAME, {s.p + i, end - i}};
    for (size_t k = 0; k < COUNT_OF(signs); k++) {
        size_t n = strlen(signs[k]);
        if (s.n - i >= n && memcmp(s.p + i, signs[k], n) == 0)
            return (struct cel_token){CEL_TOKEN_SIGN, {s.p + i, n}};
    }
    return (struct cel_token){CEL_TOKEN_BAD, {s.p + i, 1}};
}

struct cel_token cel_token_next(struct str source, size_t *at)
{
    struct cel_token t = token_at(source, skip_space(source, *at));
    *at = (size_t)(t.text.p - source.p) + t.text.n + (t.kind == CEL_TOKEN_QUOTED_NAME);
    return t;
}
