#include "master/address/address_setting.h"

#include "base/mem.h"
#include "proto/codec/json.h"
#include "proto/node/join_token.h"
#include "proto/record/record.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

enum { DNS_LABEL_MAX = 63, QUOTED_MAX = 80, DEFAULT_API_PORT = 6443 };

static struct str shortened(struct str text)
{
    return (struct str){text.p, text.n < QUOTED_MAX ? text.n : QUOTED_MAX};
}

/* A name whose last label is a number is rejected, because it is a mistyped IPv4 address. */
static bool is_dns_name(struct str text)
{
    bool is_number = true;
    for (struct str rest = text, label; str_split(&rest, '.', &label);) {
        if (!label.n || label.n > DNS_LABEL_MAX) return false;
        is_number = true;
        for (size_t i = 0; i < label.n; i++) {
            unsigned char c = (unsigned char)label.p[i];
            if (!isalnum(c) && c != '-' && c != '_') return false;
            is_number = is_number && isdigit(c);
        }
    }
    return !is_number;
}

static int name_canonical(struct str given, char out[SETTING_NAME_TEXT], struct error *err)
{
    struct str text = {given.p, given.n - str_ends(given, ".")};
    size_t wildcard = str_starts(text, "*.") ? 2 : 0;
    struct ip ip;
    if (ip_parse(text, &ip)) {
        ip_text(ip, out);
        return 0;
    }
    if (!text.n || text.n >= SETTING_NAME_TEXT ||
        !is_dns_name((struct str){text.p + wildcard, text.n - wildcard}))
        return error_set(err, E_INVALID,
                         "\"%.*s\" is neither an IP address nor a DNS name such as api.example.com",
                         STR_ARGS(shortened(given)));
    for (size_t i = 0; i < text.n; i++) out[i] = (char)tolower((unsigned char)text.p[i]);
    out[text.n] = '\0';
    return 0;
}

/* Excludes the unspecified, multicast and IPv4-mapped addresses, and link-local IPv6 addresses, which need a zone. */
static bool is_unicast(struct ip ip)
{
    static const char *const excluded[] = {"0.0.0.0/8",     "224.0.0.0/3", "::/128",
                                           "::ffff:0:0/96", "fe80::/10",   "ff00::/8"};
    struct ip_range range;
    for (size_t i = 0; i < COUNT_OF(excluded); i++)
        if (ip_range_parse(str_of(excluded[i]), &range) && ip_range_contains(range, ip))
            return false;
    return true;
}

int address_setting_set(struct address_setting *s, struct str text, bool floating,
                        unsigned default_port, struct error *err)
{
    char given[ADDRESS_TEXT], host[SETTING_NAME_TEXT];
    struct ip ip = {0};
    if (!address_complete(text, default_port, given))
        return error_set(err, E_INVALID,
                         "\"%.*s\" is not an address such as 192.0.2.10, [2001:db8::10]:6443 or "
                         "api.example.com:443",
                         STR_ARGS(shortened(text)));
    if (name_canonical(address_host(given), host, err)) return E_INVALID;
    bool is_ip = ip_parse(str_of(host), &ip);
    if (floating && !is_ip)
        return error_set(err, E_INVALID,
                         "a floating address must be an IP address, not %s. If a load balancer has "
                         "that name, use --load-balancer",
                         host);
    if (is_ip && (!is_unicast(ip) || (floating && ip_is_loopback(ip))))
        return error_set(err, E_INVALID, "other machines cannot connect to %s", host);
    unsigned port = (unsigned)strtoul(strrchr(given, ':') + 1, NULL, 10);
    mem_auto char *address = address_join(str_of(host), port);
    snprintf(s->address, sizeof s->address, "%s", address);
    s->floating = floating;
    return 0;
}

static unsigned name_position(const struct address_setting *s, const char *name)
{
    unsigned at = 0;
    while (at < s->name_count && strcmp(s->names[at], name) != 0) at++;
    return at;
}

int address_setting_add_name(struct address_setting *s, struct str text, struct error *err)
{
    char name[SETTING_NAME_TEXT] = "";
    if (name_canonical(text, name, err)) return E_INVALID;
    if (name_position(s, name) < s->name_count) return 0;
    if (s->name_count == SETTING_NAMES_MAX)
        return error_set(err, E_INVALID,
                         "a cluster has at most %d certificate names; remove some, or use a "
                         "wildcard such as *.example.com",
                         SETTING_NAMES_MAX);
    memcpy(s->names[s->name_count++], name, sizeof name);
    return 0;
}

int address_setting_remove_name(struct address_setting *s, struct str text, struct error *err)
{
    char name[SETTING_NAME_TEXT];
    if (name_canonical(text, name, err)) return E_INVALID;
    unsigned at = name_position(s, name);
    if (at == s->name_count)
        return error_set(err, E_NOTFOUND,
                         "%s is not among the names that 'logship address' lists. If only some "
                         "masters got it with --tls-san, add it first and then remove it",
                         name);
    s->name_count--;
    memmove(s->names + at, s->names + at + 1, (s->name_count - at) * sizeof s->names[0]);
    return 0;
}

struct ip address_setting_floating_ip(const struct address_setting *s)
{
    struct ip ip = {0};
    return s->floating && ip_parse(address_host(s->address), &ip) ? ip : (struct ip){0};
}

void address_setting_list_names(const struct address_setting *s, char host[SETTING_NAME_TEXT],
                                const char *out[SETTING_NAMES_MAX + 2])
{
    snprintf(host, SETTING_NAME_TEXT, "%.*s", STR_ARGS(address_host(s->address)));
    if (*host) *out++ = host;
    for (unsigned i = 0; i < s->name_count; i++) *out++ = s->names[i];
    *out = NULL;
}

bool address_setting_equal(const struct address_setting *a, const struct address_setting *b)
{
    bool equal = strcmp(a->address, b->address) == 0 && a->floating == b->floating &&
                 a->name_count == b->name_count;
    for (unsigned i = 0; equal && i < a->name_count; i++)
        equal = strcmp(a->names[i], b->names[i]) == 0;
    return equal;
}

static bool has_setting_form(struct mp value)
{
    if (value.type != MP_MAP) return false;
    mp_each(it, value)
        if (!(str_is(it.key, "address") && it.value.type == MP_STR) &&
            !(str_is(it.key, "floating") && it.value.type == MP_BOOL) &&
            !(str_is(it.key, "names") && it.value.type == MP_ARRAY))
            return false;
    return true;
}

int address_setting_read(struct mp value, struct address_setting *out, struct error *err)
{
    struct address_setting read = {0};
    struct str address = mp_str(mp_get(value, "address"));
    bool floating = mp_bool(mp_get(value, "floating"), false);
    if (!has_setting_form(value))
        return error_set(err, E_INVALID,
                         "the setting must be an object with only the string \"address\", the "
                         "boolean \"floating\" and the array \"names\"");
    int rc = address.n || floating
                 ? address_setting_set(&read, address, floating, DEFAULT_API_PORT, err)
                 : 0;
    for (struct mp_iter it = mp_items(mp_get(value, "names")); !rc && mp_iter_next(&it);)
        rc = address_setting_add_name(&read, mp_str(it.value), err);
    if (!rc) *out = read;
    return rc;
}

int address_setting_parse(struct str json, struct address_setting *out, struct error *err)
{
    buf_auto struct buf packed = BUF_INIT;
    if (json_parse(str_not_null(json.p), json.n, &packed, err)) return E_INVALID;
    return address_setting_read(mp_read_buf(&packed), out, err);
}

void address_setting_put_json(const struct address_setting *s, struct buf *json)
{
    record_list_auto struct record_list names = {0};
    for (unsigned i = 0; i < s->name_count; i++)
        record_list_add(&names, FIELD_TEXT(NULL, s->names[i]));
    record_write_json(json,
                      RECORD(FIELD_TEXT("address", s->address), FIELD_BOOL("floating", s->floating),
                             FIELD_LIST("names", &names)));
}
