#include "history/sandbox/capsule/mask_text.h"

#include "base/mem.h"

#include <ctype.h>

enum { NAME_MAX_BYTES = 100, PART_MAX_BYTES = 256 };

static bool is_alnum(char c)
{
    return isalnum((unsigned char)c) != 0;
}

static bool is_one_of(char c, const char *set)
{
    return c && strchr(set, c);
}

static struct str after(struct str text, size_t n)
{
    return (struct str){text.p + n, text.n - n};
}

/* Returns the length of the leading run of letters, digits and characters in `more`. */
static size_t run_of(struct str text, const char *more, size_t most)
{
    size_t n = 0;
    while (n < text.n && n < most && (is_alnum(text.p[n]) || is_one_of(text.p[n], more))) n++;
    return n;
}

static size_t span_of(struct str text, const char *set, size_t most)
{
    size_t n = 0;
    while (n < text.n && n < most && is_one_of(text.p[n], set)) n++;
    return n;
}

static size_t span_until(struct str text, const char *ends)
{
    size_t n = 0;
    while (n < text.n && !is_one_of(text.p[n], ends)) n++;
    return n;
}

/* --- names --- */

/* Returns the words of a name in lowercase, each preceded by "_". For example, dbPassword2 becomes "_db_password". */
static struct str name_words(struct str name, char space[2 * NAME_MAX_BYTES + 1])
{
    size_t n = 0;
    if (name.n > NAME_MAX_BYTES) name = after(name, name.n - NAME_MAX_BYTES);
    for (size_t i = 0; i < name.n; i++) {
        unsigned char c = (unsigned char)name.p[i], last = i ? (unsigned char)name.p[i - 1] : 0;
        if (!isalpha(c)) continue;
        if (!isalpha(last) || (isupper(c) && islower(last))) space[n++] = '_';
        space[n++] = (char)tolower(c);
    }
    space[n] = '\0';
    return (struct str){space, n};
}

static bool ends_with_any(struct str words, const char *const *endings)
{
    for (; *endings; endings++)
        if (str_ends(words, *endings)) return true;
    return false;
}

bool mask_names_credential(struct str name)
{
    static const char *const credentials[] = {
        "password", "passwords",   "passwd",       "_pwd",           "_pass",        "_pw",
        "_pin",     "passphrase",  "secret",       "token",          "_tokens",      "apikey",
        "_api_key", "_access_key", "_private_key", "_secret_key",    "accesskey",    "privatekey",
        "_salt",    "secretkey",   "credential",   "credentials",    "_auth",        "_cookie",
        "_dsn",     "_key_base",   "_key_data",    "_authorization", "_signing_key", NULL};
    static const char *const places[] = {"_file",   "_path",   "_name", "_ref",
                                         "_length", "_policy", NULL};
    char space[2 * NAME_MAX_BYTES + 1];
    struct str words = name_words(name, space);
    if (ends_with_any(words, credentials)) return true;
    if (strstr(space, "password")) return !ends_with_any(words, places);
    /* This matches SIGNING_KEY and tls.key, but neither key nor topologyKey. */
    return name.n > 4 && is_one_of(name.p[name.n - 4], "_-.") && str_ends(words, "_key");
}

bool mask_names_person(struct str name)
{
    static const char *const people[] = {
        "_user",        "_username",     "_user_name",  "_login",
        "_author",      "_owner",        "_creator",    "_maintainer",
        "_requester",   "_contact",      "_email",      "_phone",
        "_first_name",  "_last_name",    "_full_name",  "_created_by",
        "_changed_by",  "_modified_by",  "_updated_by", "_deployed_by",
        "_approved_by", "_requested_by", NULL};
    char space[2 * NAME_MAX_BYTES + 1];
    return ends_with_any(name_words(name, space), people);
}

void mask_credential(struct stand_ins *s, struct str value, struct buf *out)
{
    bool refers = (str_starts(value, "$(") && str_ends(value, ")")) ||
                  (str_starts(value, "${") && str_ends(value, "}"));
    if (!value.n || str_is(value, "true") || str_is(value, "false") ||
        (refers && run_of(after(value, 2), "_", value.n) == value.n - 3)) {
        buf_append(out, value.p, value.n);
        return;
    }
    stand_ins_register_word(s, STAND_IN_CREDENTIAL, value);
    stand_in_put(s, STAND_IN_CREDENTIAL, value, out);
}

/* --- matchers at the start of a word: each appends a placeholder and returns the bytes consumed, or 0 --- */

static size_t take_private_key(struct stand_ins *s, struct str text, struct buf *out)
{
    static const char end_mark[] = "-----END ";
    if (!str_starts(text, "-----BEGIN ") ||
        !memmem(text.p, text.n < 50 ? text.n : 50, "PRIVATE KEY", 11))
        return 0;
    const char *end = memmem(text.p, text.n, end_mark, sizeof end_mark - 1);
    size_t n = end ? (size_t)(end - text.p) + sizeof end_mark - 1 : text.n;
    n += run_of(after(text, n), " ", 40);
    n += span_of(after(text, n), "-", 5);
    stand_in_put(s, STAND_IN_CREDENTIAL, (struct str){text.p, n}, out);
    return n;
}

/* Matches JSON Web Tokens, and the keys of AWS, GitHub, GitLab, Slack, Stripe, Google, Vault, npm and others. */
static size_t take_token(struct stand_ins *s, struct str text, struct buf *out)
{
    static const char *const prefixes[] = {
        "eyJ",         "AKIA",     "ASIA",  "ghp_",  "gho_",  "ghs_", "ghu_",
        "github_pat_", "glpat-",   "xoxb-", "xoxp-", "xoxa-", "sk-",  "sk_live_",
        "rk_live_",    "sk_test_", "AIza",  "hvs.",  "npm_"};
    enum { TOKEN_MIN = 20 };
    for (size_t i = 0; i < COUNT_OF(prefixes); i++) {
        if (*text.p != *prefixes[i] || !str_starts(text, prefixes[i])) continue;
        size_t n = run_of(text, "_-.+/=", text.n);
        if (n < TOKEN_MIN) return 0;
        stand_in_put(s, STAND_IN_CREDENTIAL, (struct str){text.p, n}, out);
        return n;
    }
    return 0;
}

static size_t take_authorization(struct stand_ins *s, struct str text, struct buf *out)
{
    size_t scheme = str_starts(text, "Bearer ") ? 7 : str_starts(text, "Basic ") ? 6 : 0;
    size_t n = scheme ? run_of(after(text, scheme), "_-.+/=~", text.n) : 0;
    if (n < 8) return 0;
    buf_append(out, text.p, scheme);
    mask_credential(s, (struct str){text.p + scheme, n}, out);
    return scheme + n;
}

static size_t take_email(struct stand_ins *s, struct str text, struct buf *out)
{
    size_t at = is_alnum(*text.p) ? run_of(text, "._%+-", 64) : 0;
    if (!at || at == text.n || text.p[at] != '@') return 0;
    size_t n = at + 1 + run_of(after(text, at + 1), ".-", PART_MAX_BYTES), top = 0;
    while (is_one_of(text.p[n - 1], ".-")) n--;
    while (isalpha((unsigned char)text.p[n - 1 - top])) top++;
    if (top < 2 || text.p[n - 1 - top] != '.') return 0;
    stand_in_put(s, STAND_IN_PERSON, (struct str){text.p, n}, out);
    return n;
}

/* Returns whether the address starts a CIDR range that is too large to identify a single machine. */
static bool is_network(struct str text, size_t n, struct ip ip)
{
    struct ip_range range;
    if (n == text.n || text.p[n] != '/') return false;
    n += 1 + span_of(after(text, n + 1), "0123456789", 3);
    return ip_range_parse((struct str){text.p, n}, &range) && ip_equal(range.first, ip) &&
           range.bits <= (ip.size == 4 ? 24 : 48);
}

static size_t take_address(struct stand_ins *s, struct str text, struct buf *out)
{
    struct ip ip;
    size_t n = span_of(text, "0123456789abcdefABCDEF:.", IP_TEXT - 1);
    while (n > 2 && (text.p[n - 1] == '.' || (text.p[n - 1] == ':' && text.p[n - 2] != ':'))) n--;
    if (n < 3) return 0;
    if (!memchr(text.p, ':', n) || !ip_parse((struct str){text.p, n}, &ip)) {
        n = span_of(text, "0123456789.", 16);
        while (n && text.p[n - 1] == '.') n--;
        if (n < 7 || !ip_parse((struct str){text.p, n}, &ip)) return 0;
    }
    if (n < text.n && is_alnum(text.p[n])) return 0;
    if (ip_is_loopback(ip) || ip_equal(ip, (struct ip){.size = ip.size}) ||
        stand_ins_keeps_address(s, ip) || is_network(text, n, ip))
        buf_append(out, text.p, n);
    else
        stand_in_put_address(s, ip, out);
    return n;
}

/* --- matchers after a word --- */

/* Matches the "://user:password@" part of a URL. */
static size_t take_userinfo(struct stand_ins *s, struct str text, struct buf *out)
{
    size_t at = 0;
    if (!str_starts(text, "://")) return 0;
    for (size_t i = 3; i < text.n && i < PART_MAX_BYTES && !is_one_of(text.p[i], "/ \t\r\n\"'");
         i++)
        if (text.p[i] == '@') at = i;
    if (!at) return 0;
    struct str password = {text.p + 3, at - 3}, user;
    str_split(&password, ':', &user);
    buf_puts(out, "://");
    if (user.n) stand_in_put(s, password.p ? STAND_IN_PERSON : STAND_IN_CREDENTIAL, user, out);
    if (password.p) {
        buf_putc(out, ':');
        mask_credential(s, password, out);
    }
    buf_putc(out, '@');
    return at + 1;
}

/* Returns the length of a YAML block scalar: the lines after "|" or ">" that are indented more than its key. */
static size_t block_length(struct str text, size_t indent)
{
    size_t n = span_until(text, "\n");
    while (n < text.n && span_of(after(text, n + 1), " ", indent + 1) > indent)
        n += 1 + span_until(after(text, n + 1), "\n");
    return n;
}

/* Returns the length of an unquoted value. `indent` is the key's indentation if the key starts its line, and otherwise
 * SIZE_MAX. */
static size_t value_length(struct str value, char separator, size_t indent)
{
    if (separator == '>') return span_until(value, "<");
    if (indent != SIZE_MAX && separator == ':' && value.n && is_one_of(*value.p, "|>"))
        return block_length(value, indent);
    if (indent != SIZE_MAX && separator != ' ') return span_until(value, "\r\n");
    size_t scheme = str_starts(value, "Bearer ") ? 7 : str_starts(value, "Basic ") ? 6 : 0;
    return scheme + span_until(after(value, scheme), " \t\r\n&;,\"'");
}

static size_t quoted_length(struct str value, char quote)
{
    size_t n = 0;
    while (n < value.n && value.p[n] != quote && value.p[n] != '\n')
        n += value.p[n] == '\\' && n + 1 < value.n ? 2 : 1;
    return n;
}

/* Matches password=x, "password": "x", --password x and <password>x. `at` is the position of the separator in `all`. */
static size_t take_assigned(struct stand_ins *s, struct str all, size_t at, struct buf *out)
{
    char separator = all.p[at];
    size_t end = at;
    while (separator != ' ' && end && at - end < 40 && is_one_of(all.p[end - 1], " \t\"'")) end--;
    size_t begin = end;
    while (begin && end - begin < NAME_MAX_BYTES &&
           (is_alnum(all.p[begin - 1]) || is_one_of(all.p[begin - 1], "_-.")))
        begin--;
    struct str name = {all.p + begin, end - begin}, rest = after(all, at + 1);
    if ((separator == ' ' && (!str_starts(name, "--") || str_starts(rest, "-"))) ||
        (separator == '>' && (!begin || all.p[begin - 1] != '<')) || str_starts(rest, "=") ||
        !mask_names_credential(name))
        return 0;
    size_t line = begin, n = 1 + span_of(rest, " \t", rest.n);
    while (line && all.p[line - 1] == ' ') line--;
    rest = after(all, at + n);
    bool quoted = rest.n && is_one_of(*rest.p, "\"'");
    size_t indent = !line || all.p[line - 1] == '\n' ? begin - line : SIZE_MAX;
    size_t length =
        quoted ? quoted_length(after(rest, 1), *rest.p) : value_length(rest, separator, indent);
    buf_append(out, all.p + at, n + quoted);
    mask_credential(s, (struct str){rest.p + quoted, length}, out);
    return n + quoted + length;
}

static size_t take_any(struct stand_ins *s, struct str all, size_t at, struct buf *out)
{
    static size_t (*const at_words[])(struct stand_ins *, struct str, struct buf *) = {
        take_private_key, take_token,        take_authorization,
        take_email,       stand_in_put_word, take_address};
    struct str text = after(all, at);
    size_t n = take_userinfo(s, text, out);
    if (!n && is_one_of(*text.p, ":=> ")) n = take_assigned(s, all, at, out);
    if (at && is_alnum(all.p[at - 1])) return n;
    for (size_t i = 0; !n && i < COUNT_OF(at_words); i++) n = at_words[i](s, text, out);
    return n;
}

void mask_text(struct stand_ins *s, struct str text, struct buf *out)
{
    for (size_t at = 0, n; at < text.n; at += n) {
        n = take_any(s, text, at, out);
        if (n) continue;
        n = is_alnum(text.p[at]) ? run_of(after(text, at), "", text.n) : 1;
        buf_append(out, text.p + at, n);
    }
}
