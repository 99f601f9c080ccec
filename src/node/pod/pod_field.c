#include "node/pod/pod_field.h"

#include "base/mem.h"
#include "proto/codec/base64.h"
#include "proto/node/node_message.h"
#include "proto/object/named.h"
#include "proto/object/pod_resources.h"
#include "proto/scalar/quantity.h"

#include <stdio.h>

/* --- ConfigMaps and Secrets --- */

struct node_message_need pod_need_find(struct mp needs, const char *kind, struct str name)
{
    struct node_message_need need;
    for (struct mp_iter it = mp_items(needs); node_message_need_next(&it, &need);) {
        if (str_is(need.kind, kind) && str_eq(need.name, name)) return need;
    }
    return (struct node_message_need){0};
}

struct mp pod_need_data(struct mp needs, const char *kind, struct str name)
{
    struct node_message_need need = pod_need_find(needs, kind, name);
    if (need.body.type != MP_MAP) return (struct mp){0};
    struct mp data = mp_get(need.body, "data");
    if (data.type == MP_MAP) return data;
    /* An empty map means that the object exists but has no data. */
    static const char empty[] = "\x80";
    return mp_read(empty, 1);
}

bool pod_need_value(struct mp needs, const char *kind, struct str name, struct str key,
                    struct buf *out)
{
    struct node_message_need need = pod_need_find(needs, kind, name);
    struct mp value = mp_get_str(mp_get(need.body, "data"), key);
    bool secret = !strcmp(kind, "secrets");
    if (!secret && value.type != MP_STR) {
        value = mp_get_str(mp_get(need.body, "binaryData"), key);
        secret = true;
    }
    if (value.type == MP_BIN || (value.type == MP_STR && !secret)) {
        buf_append(out, value.s.p, value.s.n);
        return true;
    }
    return value.type == MP_STR && base64_decode(value.s, out);
}

/* --- fields --- */

static void join_addresses(char *out, size_t size, const char *first, const char *more)
{
    snprintf(out, size, "%s%s%s", first ? first : "", more && more[0] ? "," : "", more ? more : "");
    for (char *space = out; (space = strchr(space, ' '));) *space = ',';
}

struct pod_addresses pod_addresses_of(struct mp spec, const char *host_ip,
                                      const char *other_host_ip, const char *ip,
                                      const char *more_ips)
{
    struct pod_addresses a;
    bool host = mp_bool(mp_get(spec, "hostNetwork"), false);
    join_addresses(a.host, sizeof a.host, host_ip, other_host_ip);
    join_addresses(a.pod, sizeof a.pod, host ? host_ip : ip, host ? other_host_ip : more_ips);
    return a;
}

/* Decodes the character at *i and advances past it. The text must be valid UTF-8. */
static uint32_t rune_next(struct str text, size_t *i)
{
    unsigned char lead = (unsigned char)text.p[(*i)++];
    unsigned more = lead < 0xc0 ? 0 : lead < 0xe0 ? 1 : lead < 0xf0 ? 2 : 3;
    uint32_t rune = more ? lead & (0x3fu >> more) : lead;
    for (; more && *i < text.n; more--) rune = rune << 6 | ((unsigned char)text.p[(*i)++] & 0x3fu);
    return rune;
}

/* Returns whether Go considers the character unprintable. This covers spaces other than ' ', invisible format
 * characters and private-use characters. */
static bool rune_is_invisible(uint32_t rune)
{
    static const uint32_t ranges[][2] = {
        {0x7f, 0xa0},     {0xad, 0xad},     {0x1680, 0x1680}, {0x2000, 0x200f}, {0x2028, 0x202f},
        {0x205f, 0x206f}, {0x3000, 0x3000}, {0xe000, 0xf8ff}, {0xfeff, 0xfeff},
    };
    for (size_t i = 0; i < COUNT_OF(ranges); i++)
        if (rune >= ranges[i][0] && rune <= ranges[i][1]) return true;
    return false;
}

/* Quotes text like Go's %q, which is how the kubelet writes labels and annotations to files. */
static void put_quoted(struct str text, struct buf *out)
{
    static const char escapes[] = "\a\b\f\n\r\t\v\"\\", letters[] = "abfnrtv\"\\";
    buf_putc(out, '"');
    for (size_t i = 0; i < text.n;) {
        size_t start = i;
        uint32_t rune = rune_next(text, &i);
        const char *escape = rune && rune < 0x80 ? strchr(escapes, (int)rune) : NULL;
        if (escape)
            buf_printf(out, "\\%c", letters[escape - escapes]);
        else if (rune < 0x20 || rune == 0x7f)
            buf_printf(out, "\\x%02x", rune);
        else if (rune_is_invisible(rune))
            buf_printf(out, "\\u%04x", rune);
        else
            buf_append(out, text.p + start, i - start);
    }
    buf_putc(out, '"');
}

static int compare_keys(const void *a, const void *b)
{
    const struct mp_iter *x = a, *y = b;
    return str_cmp(x->key, y->key);
}

/* Appends a line key="value" for each label or annotation, sorted by key. */
static void put_map_lines(struct mp map, struct buf *out)
{
    if (map.type != MP_MAP || !map.count) return;
    mem_auto struct mp_iter *items = mem_alloc(map.count * sizeof *items);
    size_t n = 0;
    mp_each(it, map) items[n++] = it;
    qsort(items, n, sizeof *items, compare_keys);
    for (size_t i = 0; i < n; i++) {
        buf_printf(out, "%s%.*s=", i ? "\n" : "", STR_ARGS(items[i].key));
        put_quoted(mp_str(items[i].value), out);
    }
}

/* Splits a trailing ['key'] off the path. Returns false if there is none. */
static bool split_subscript(struct str *path, struct str *key)
{
    const char *open = path->n ? memchr(path->p, '[', path->n) : NULL;
    size_t before = open ? (size_t)(open - path->p) : 0, left = path->n - before;
    if (!open || left < 4 || open[1] != '\'' || !str_ends(*path, "']")) return false;
    *key = (struct str){open + 2, left - 4};
    path->n = before;
    return true;
}

static bool field_of_map(const struct pod_context *p, struct str path, struct buf *out)
{
    struct str key;
    bool one = split_subscript(&path, &key);
    if (!str_is(path, "metadata.labels") && !str_is(path, "metadata.annotations")) return false;
    struct mp map = mp_path(p->body, str_is(path, "metadata.labels") ? "metadata.labels"
                                                                     : "metadata.annotations");
    struct str value = one ? mp_str(mp_get_str(map, key)) : (struct str){0};
    if (value.n) buf_append(out, value.p, value.n);
    if (!one) put_map_lines(map, out);
    return true;
}

bool pod_field(const struct pod_context *p, struct str path, struct buf *out)
{
    const struct {
        const char *path;
        struct str value;
    } fields[] = {
        {.path = "metadata.name", .value = p->name},
        {.path = "metadata.namespace", .value = p->ns},
        {.path = "metadata.uid", .value = p->uid},
        {.path = "spec.nodeName", .value = str_of(p->node)},
        {.path = "spec.serviceAccountName",
         .value = mp_str(mp_path(p->body, "spec.serviceAccountName"))},
        {.path = "status.hostIP", .value = str_of(p->host_ip)},
        {.path = "status.hostIPs", .value = str_of(p->host_ips ? p->host_ips : p->host_ip)},
        {.path = "status.podIP", .value = str_of(p->pod_ip)},
        {.path = "status.podIPs", .value = str_of(p->pod_ips ? p->pod_ips : p->pod_ip)},
    };
    for (size_t i = 0; i < COUNT_OF(fields); i++) {
        if (!str_is(path, fields[i].path)) continue;
        if (fields[i].value.n) buf_append(out, fields[i].value.p, fields[i].value.n);
        return true;
    }
    return field_of_map(p, path, out);
}

/* --- resources --- */

/* A container without a limit may use all that its pod may, or else all that the node offers. */
static int64_t inherited_limit(const struct pod_context *p, struct str resource)
{
    int64_t milli = amount_of_container(mp_get(p->body, "spec"), "limits", resource).milli;
    if (str_is(resource, "cpu")) return milli > 0 ? milli : p->allocatable.cpu_milli;
    if (str_is(resource, "memory"))
        return milli > 0 ? milli / 1000 + (milli % 1000 > 0) : p->allocatable.memory;
    return str_is(resource, "ephemeral-storage") ? p->allocatable.storage : 0;
}

int pod_resource(const struct pod_context *p, struct mp container, struct mp ref, struct buf *out,
                 struct error *err)
{
    struct str path = mp_str(mp_get(ref, "resource")), rest = path, side = {0};
    struct str name = mp_str(mp_get(ref, "containerName"));
    if (name.n || container.type != MP_MAP)
        container = named_container(mp_get(p->body, "spec"), name);
    if (container.type != MP_MAP)
        return error_set(err, E_NOTFOUND, "container %.*s not found", STR_ARGS(name));
    str_split(&rest, '.', &side);
    bool limit = str_is(side, "limits"), cpu = str_is(rest, "cpu");
    bool known = cpu || str_is(rest, "memory") || str_is(rest, "ephemeral-storage") ||
                 str_starts(rest, "hugepages-");
    if (!known || (!limit && !str_is(side, "requests")))
        return error_set(err, E_INVALID, "unsupported container resource : %.*s", STR_ARGS(path));
    int64_t amount = 0, divisor = 0;
    bool (*read)(struct str, int64_t *) = cpu ? quantity_milli : quantity_value;
    struct mp amounts = mp_get(mp_get(container, "resources"), limit ? "limits" : "requests");
    read(mp_str(mp_get_str(amounts, rest)), &amount);
    if (limit && amount <= 0) amount = inherited_limit(p, rest);
    if (!read(mp_str(mp_get(ref, "divisor")), &divisor) || divisor <= 0) divisor = cpu ? 1000 : 1;
    buf_put_int(out, amount / divisor + (amount % divisor > 0));
    return 0;
}
