/* The CEL URL library, which accepts absolute URLs and absolute paths and splits them as Go does. */
#include "kube/cel/container.h"
#include "kube/cel/library_lists.h"
#include "kube/cel/opaque.h"
#include "kube/cel/text.h"
#include "kube/cel/url.h"

bool cel_url_equal(const struct cel_url *a, const struct cel_url *b)
{
    return str_eq(a->scheme, b->scheme) && str_eq(a->rest, b->rest);
}

static struct cel_value string_to_url(CEL_CALL)
{
    struct cel_url u, *copy;
    const char *wrong = cel_url_parse(args[0].s, &u);
    if (wrong)
        return cel_fail(run, "URL parse error during conversion from string: parse \"%.*s\": %s",
                        (int)(args[0].s.n < 100 ? args[0].s.n : 100), args[0].s.p, wrong);
    copy = cel_new(run, struct cel_url, 1);
    if (!copy) return cel_null();
    *copy = u;
    return (struct cel_value){.kind = CEL_URL, .url = copy};
}

static struct cel_value is_url(CEL_CALL)
{
    struct cel_url u;
    return cel_bool(!cel_url_parse(args[0].s, &u));
}

static struct cel_value url_scheme(CEL_CALL)
{
    struct cel_value copy = cel_copy_text(run, args[0].url->scheme);
    char *text = (char *)copy.s.p; /* The string is a fresh copy, so it may be modified. */
    for (size_t i = 0; i < copy.s.n; i++)
        if (text[i] >= 'A' && text[i] <= 'Z') text[i] |= 0x20;
    return copy;
}

static struct cel_value url_host(CEL_CALL)
{
    return cel_string(args[0].url->host);
}

static struct cel_value url_hostname(CEL_CALL)
{
    return cel_string(args[0].url->hostname);
}

static struct cel_value url_port(CEL_CALL)
{
    return cel_string(args[0].url->port);
}

static struct cel_value url_path(CEL_CALL)
{
    struct buf text buf_auto = BUF_INIT;
    cel_url_escape_path(args[0].url->path, &text);
    return cel_text_from_buf(run, &text);
}

static struct cel_value unescaped(struct cel_run *run, struct str s)
{
    struct buf text buf_auto = BUF_INIT;
    cel_url_unescape(s, true, &text);
    return cel_text_from_buf(run, &text);
}

/* Returns the query parameters as a map from each key to the list of its values. */
static struct cel_value url_query(CEL_CALL)
{
    struct cel_builder pairs = {0};
    struct str rest = args[0].url->query, one, key;
    while (str_split(&rest, '&', &one)) {
        if (!one.n || memchr(one.p, ';', one.n) || !cel_url_is_escaped(one)) continue;
        (void)str_split(&one, '=', &key);
        struct cel_value name = unescaped(run, key), value = unescaped(run, one);
        struct cel_value all = {.kind = CEL_MAP, .items = pairs.items, .count = pairs.count / 2};
        struct cel_value known, *single = cel_new(run, struct cel_value, 1);
        if (!single || !str_is_utf8(name.s) || !str_is_utf8(value.s)) continue;
        *single = value;
        if (!cel_find(run, all, name, &known)) {
            cel_add(run, &pairs, name);
            cel_add(run, &pairs, cel_list(single, 1));
            continue;
        }
        struct cel_value lists[2] = {known, cel_list(single, 1)};
        known = cel_list_add(run, lists, 2);
        for (uint32_t i = 0; i < pairs.count; i += 2)
            if (str_eq(pairs.items[i].s, name.s)) pairs.items[i + 1] = known;
    }
    return cel_map(run, pairs.items, pairs.count / 2, false);
}

const struct cel_function_row cel_library_url[] = {
    {.name = "url", .signature = "(string) url", .run = string_to_url, .cost = CEL_COST_TEXT},
    {.name = "isURL", .signature = "(string) bool", .run = is_url, .cost = CEL_COST_ONE},
    {.name = "getScheme", .signature = "url.() string", .run = url_scheme, .cost = CEL_COST_ONE},
    {.name = "getHost", .signature = "url.() string", .run = url_host, .cost = CEL_COST_ONE},
    {.name = "getHostname",
     .signature = "url.() string",
     .run = url_hostname,
     .cost = CEL_COST_ONE},
    {.name = "getPort", .signature = "url.() string", .run = url_port, .cost = CEL_COST_ONE},
    {.name = "getEscapedPath", .signature = "url.() string", .run = url_path, .cost = CEL_COST_ONE},
    {.name = "getQuery",
     .signature = "url.() map(string, list(string))",
     .run = url_query,
     .cost = CEL_COST_ONE},
    {0},
};
