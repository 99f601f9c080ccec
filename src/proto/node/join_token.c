#include "proto/node/join_token.h"

#include "base/mem.h"
#include "base/text_file.h"
#include "proto/scalar/address.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

enum { USUAL_API_PORT = 6443, LAST_PORT = 65535, HOST_MAX = 253 };

struct str address_host(const char *address)
{
    const char *colon = strrchr(address, ':');
    struct str host = {address, colon ? (size_t)(colon - address) : strlen(address)};
    return host.n > 2 && host.p[0] == '[' ? (struct str){host.p + 1, host.n - 2} : host;
}

char *address_join(struct str host, unsigned port)
{
    bool six = host.n && memchr(host.p, ':', host.n);
    return mem_printf(six ? "[%.*s]:%u" : "%.*s:%u", STR_ARGS(host), port);
}

char *address_with_host(const char *address, struct str host)
{
    const char *colon = strrchr(address, ':');
    return address_join(host, colon ? (unsigned)strtoul(colon + 1, NULL, 10) : 0);
}

static bool take_digits(struct str *rest, size_t count, char *out)
{
    struct str part;
    if (!str_split(rest, '.', &part) || part.n != count) return false;
    for (size_t i = 0; i < count; i++)
        if (!isxdigit((unsigned char)part.p[i])) return false;
    memcpy(out, part.p, count);
    return true;
}

static bool host_is_valid(struct str host)
{
    for (size_t i = 0; i < host.n; i++)
        if (!isalnum((unsigned char)host.p[i]) && !(host.p[i] && strchr("-._:", host.p[i])))
            return false;
    return host.n && host.n <= HOST_MAX;
}

bool address_complete(struct str text, unsigned default_port, char out[ADDRESS_TEXT])
{
    struct ip ip;
    uint64_t port = default_port;
    if (str_starts(text, "https://")) text = (struct str){text.p + 8, text.n - 8};
    if (str_ends(text, "/")) text.n--;
    const char *colon = text.n ? memrchr(text.p, ':', text.n) : NULL;
    if (colon && !str_ends(text, "]") && !ip_parse(text, &ip)) {
        size_t before = (size_t)(colon - text.p);
        if (!str_to_u64((struct str){colon + 1, text.n - before - 1}, &port)) return false;
        text.n = before;
    }
    if (str_starts(text, "[") && str_ends(text, "]")) text = (struct str){text.p + 1, text.n - 2};
    if (!host_is_valid(text) || !port || port > LAST_PORT) return false;
    if (memchr(text.p, ':', text.n) && !ip_parse(text, &ip)) return false;
    mem_auto char *address = address_join(text, (unsigned)port);
    snprintf(out, ADDRESS_TEXT, "%s", address);
    return true;
}

int join_token_parse(struct str text, struct join_token *out, struct error *err)
{
    struct join_token read = {0};
    struct str address = text_trim(text), token = {0}, role = {0};
    str_split(&address, '@', &token);
    str_split(&token, '.', &role);
    read.follower = str_is(role, "follower");
    read.master = read.follower || str_is(role, "master");
    if ((!read.master && !str_is(role, "node")) || !take_digits(&token, JOIN_TOKEN_ID, read.id) ||
        !take_digits(&token, JOIN_TOKEN_SECRET, read.secret) ||
        !take_digits(&token, JOIN_TOKEN_CA_ID, read.authority) || token.p)
        return error_set(
            err, E_INVALID,
            "the join token is invalid or incomplete: it must have the form node.ID.SECRET.HASH or "
            "master.ID.SECRET.HASH. 'logship token create' on a master prints a new one");
    if (address.p && !address_complete(address, USUAL_API_PORT, read.address))
        return error_set(
            err, E_INVALID,
            "the @ must be followed by the address of a master, such as 192.0.2.1:6443");
    *out = read;
    return 0;
}

bool address_is_wildcard(const char *address)
{
    return str_is(address_host(address), "0.0.0.0") || str_is(address_host(address), "::");
}
