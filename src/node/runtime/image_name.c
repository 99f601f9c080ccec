#include "node/runtime/image_name.h"

#include "base/mem.h"

#include <ctype.h>

enum { NAME_MAX_LENGTH = 255, TAG_MAX = 128 };

/* The parts of an image name, such as "docker.io", "library/busybox", "latest" and "sha256:...". */
struct image_name {
    struct str domain, path, tag, digest;
};

static bool is_word(struct str s, const char *more)
{
    for (size_t i = 0; i < s.n; i++)
        if (!isalnum((unsigned char)s.p[i]) && (!s.p[i] || !strchr(more, s.p[i]))) return false;
    return s.n > 0;
}

static bool is_low(char c)
{
    return islower((unsigned char)c) || isdigit((unsigned char)c);
}

/* A path component consists of lowercase letters and digits, which may be separated by one dot, one or two underscores,
 * or any number of hyphens. */
static bool is_path_part(struct str s)
{
    if (!s.n || !is_low(s.p[0]) || !is_low(s.p[s.n - 1])) return false;
    for (size_t i = 0; i < s.n;) {
        size_t start = i;
        while (!is_low(s.p[i])) i++;
        struct str between = {s.p + start, i - start};
        bool hyphens = between.n > 0;
        for (size_t k = 0; k < between.n; k++) hyphens = hyphens && between.p[k] == '-';
        if (between.n && !hyphens && !str_is(between, ".") && !str_is(between, "_") &&
            !str_is(between, "__"))
            return false;
        i++;
    }
    return true;
}

static bool is_path(struct str path)
{
    struct str part;
    if (!path.n) return false;
    while (str_split(&path, '/', &part))
        if (!is_path_part(part)) return false;
    return true;
}

static bool is_domain(struct str domain)
{
    struct str host = domain, part;
    size_t end = domain.n;
    while (end && isdigit((unsigned char)domain.p[end - 1])) end--;
    if (end && end < domain.n && domain.p[end - 1] == ':') host.n = end - 1;
    if (host.n > 2 && host.p[0] == '[' && host.p[host.n - 1] == ']')
        return is_word((struct str){host.p + 1, host.n - 2}, ":");
    while (str_split(&host, '.', &part))
        if (!is_word(part, "-") || part.p[0] == '-' || part.p[part.n - 1] == '-') return false;
    return true;
}

static bool is_digest(struct str digest)
{
    struct str algorithm;
    if (!str_split(&digest, ':', &algorithm)) return false;
    size_t length = str_is(algorithm, "sha256")   ? 64
                    : str_is(algorithm, "sha384") ? 96
                    : str_is(algorithm, "sha512") ? 128
                                                  : 0;
    for (size_t i = 0; i < digest.n; i++)
        if (!isxdigit((unsigned char)digest.p[i]) || isupper((unsigned char)digest.p[i]))
            return false;
    return length && digest.n == length;
}

/* The first component is a registry if it looks like a host name. Otherwise it is part of a path on Docker Hub. */
static void name_split(struct str name, struct image_name *out)
{
    *out = (struct image_name){.path = name};
    const char *at = memchr(name.p, '@', name.n);
    if (at) {
        out->path.n = (size_t)(at - name.p);
        out->digest = (struct str){at + 1, name.n - out->path.n - 1};
    }
    struct str rest = out->path, first;
    bool more = str_split(&rest, '/', &first) && rest.p;
    bool host = memchr(first.p, '.', first.n) || memchr(first.p, ':', first.n) ||
                str_is(first, "localhost");
    for (size_t i = 0; i < first.n; i++) host = host || isupper((unsigned char)first.p[i]);
    if (more && host) out->domain = first, out->path = rest;
    size_t last = out->path.n;
    while (last && out->path.p[last - 1] != '/') last--;
    const char *colon = memchr(out->path.p + last, ':', out->path.n - last);
    if (!colon) return;
    size_t n = (size_t)(colon - out->path.p);
    out->tag = (struct str){colon + 1, out->path.n - n - 1};
    out->path.n = n;
}

static const char *name_fault(const struct image_name *n)
{
    for (size_t i = 0; i < n->path.n; i++)
        if (isupper((unsigned char)n->path.p[i]))
            return "invalid reference format: repository name must be lowercase";
    bool tag = !n->tag.p || (n->tag.n <= TAG_MAX && is_word(n->tag, "_.-") && n->tag.p[0] != '.' &&
                             n->tag.p[0] != '-');
    bool valid = is_domain(n->domain) && is_path(n->path) && tag;
    return valid && (!n->digest.p || is_digest(n->digest)) ? NULL : "invalid reference format";
}

int image_name_full(struct str name, char **out, struct error *err)
{
    struct image_name n = {0};
    if (name.n) name_split(name, &n);
    if (!n.domain.n || str_is(n.domain, "index.docker.io")) n.domain = STR("docker.io");
    bool official = n.path.n && str_is(n.domain, "docker.io") && !memchr(n.path.p, '/', n.path.n);
    const char *fault = name_fault(&n);
    if (!fault && n.domain.n + 1 + (official ? strlen("library/") : 0) + n.path.n > NAME_MAX_LENGTH)
        fault = "repository name must not be more than 255 characters";
    if (fault)
        return error_set(err, E_INVALID,
                         "Failed to apply default image tag \"%.*s\": couldn't parse image name "
                         "\"%.*s\": %s",
                         STR_ARGS(name), STR_ARGS(name), fault);
    struct str last = n.digest.n ? n.digest : n.tag.n ? n.tag : STR("latest");
    *out = mem_printf("%.*s/%s%.*s%c%.*s", STR_ARGS(n.domain), official ? "library/" : "",
                      STR_ARGS(n.path), n.digest.n ? '@' : ':', STR_ARGS(last));
    return 0;
}

struct str image_name_digest(const char *full)
{
    const char *at = strchr(full, '@');
    return at ? str_of(at + 1) : (struct str){0};
}

/* Strips the registry prefixes that the names of locally built images may omit. */
static struct str name_short(struct str name)
{
    static const char *const prefixes[] = {"docker.io/library/", "docker.io/", "localhost/"};
    for (size_t i = 0; i < COUNT_OF(prefixes); i++) {
        size_t n = strlen(prefixes[i]);
        if (str_starts(name, prefixes[i])) return (struct str){name.p + n, name.n - n};
    }
    return name;
}

static bool tag_char_is(char tag, char name)
{
    return tag == name || (tag == '_' && (name == '/' || name == ':' || name == '@'));
}

bool image_name_is_tag(const char *full, struct str tag)
{
    struct str name = name_short(str_of(full));
    tag = name_short(tag);
    size_t same = 0;
    if (!name.p || !tag.p) return false;
    while (same < name.n && same < tag.n && tag_char_is(tag.p[same], name.p[same])) same++;
    struct str rest = {name.p + same, name.n - same};
    return same == tag.n && (!rest.n || str_is(rest, ":latest"));
}
