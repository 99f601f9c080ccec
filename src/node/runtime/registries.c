#include "node/runtime/registries.h"

#include "base/mem.h"
#include "base/text_file.h"
#include "proto/codec/config_fields.h"
#include "proto/codec/json.h"
#include "proto/codec/yaml.h"
#include "proto/codec/yaml_documents.h"

#include <ctype.h>

#define HUB_SERVER "registry-1.docker.io"

static bool has_only(struct str text, const char *punctuation)
{
    for (size_t i = 0; i < text.n; i++)
        if (!isalnum((unsigned char)text.p[i]) && (!text.p[i] || !strchr(punctuation, text.p[i])))
            return false;
    return true;
}

static bool is_host(struct str text)
{
    return text.n && text.p[0] != '.' && has_only(text, ".-_:[]");
}

/* Splits a URL such as https://mirror.example.com:5000/v2/hub. The scheme defaults to https. */
static bool endpoint_split(struct str url, struct registry_host *out)
{
    *out = (struct registry_host){.scheme = STR("https"), .is_mirror = true};
    if (str_starts(url, "http://")) out->scheme = STR("http");
    size_t skipped =
        str_starts(url, "http://") || str_starts(url, "https://") ? out->scheme.n + 3 : 0;
    if (url.n == skipped) return false;
    url = (struct str){url.p + skipped, url.n - skipped};
    const char *slash = memchr(url.p, '/', url.n);
    out->host = (struct str){url.p, slash ? (size_t)(slash - url.p) : url.n};
    out->path = (struct str){url.p + out->host.n, url.n - out->host.n};
    while (str_ends(out->path, "/")) out->path.n--;
    return is_host(out->host) && !str_ends(out->host, ":") && has_only(out->path, "/.-_~");
}

/* --- checking the file --- */

static int check_mirror(struct mp mirror, const char *where, struct error *err)
{
    static const struct config_field fields[] = {
        {.name = "endpoint", .type = CONFIG_TEXTS}, {.name = "fallback", .type = CONFIG_FLAG}, {0}};
    struct mp endpoints = mp_get(mirror, "endpoint");
    struct registry_host host;
    if (mp_get(mirror, "rewrite").type != MP_END)
        return error_set(
            err, E_INVALID,
            "%srewrite is not supported; put a prefix into the endpoint instead, as in "
            "https://HOST/v2/PREFIX",
            where);
    int rc = config_check_fields(mirror, fields, where, err);
    if (rc) return rc;
    if (endpoints.type != MP_ARRAY || !endpoints.count || endpoints.count > REGISTRY_MIRRORS_MAX)
        return error_set(err, E_INVALID, "%sendpoint must list 1 to %d URLs", where,
                         REGISTRY_MIRRORS_MAX);
    mp_each(it, endpoints)
        if (!endpoint_split(mp_str(it.value), &host))
            return error_set(err, E_INVALID,
                             "%sendpoint must have URLs such as https://HOST:PORT; a password "
                             "belongs in configs.HOST:PORT.auth",
                             where);
    return 0;
}

/* Unlike config_check_fields, this check names no unknown field, because in {password:x} that is the password. */
static int check_auth(struct mp auth, const char *where, struct error *err)
{
    if (auth.type == MP_END || auth.type == MP_NIL) return 0;
    if (auth.type == MP_MAP && auth.count == 2 && mp_str(mp_get(auth, "username")).n &&
        mp_str(mp_get(auth, "password")).n)
        return 0;
    return error_set(
        err, E_INVALID,
        "%sauth must have exactly the fields username and password; put a number in quotes", where);
}

static int check_config(struct mp config, const char *where, struct error *err)
{
    static const struct config_field fields[] = {{.name = "auth", .type = CONFIG_ANY},
                                                 {.name = "tls", .type = CONFIG_ANY},
                                                 {0}},
                                     tls_fields[] = {
                                         {.name = "ca_file", .type = CONFIG_TEXT},
                                         {.name = "cert_file", .type = CONFIG_TEXT},
                                         {.name = "key_file", .type = CONFIG_TEXT},
                                         {.name = "insecure_skip_verify", .type = CONFIG_FLAG},
                                         {0}};
    mem_auto char *in_tls = mem_printf("%stls.", where);
    struct mp tls = mp_get(config, "tls");
    int rc = config_check_fields(config, fields, where, err);
    if (!rc) rc = check_auth(mp_get(config, "auth"), where, err);
    if (!rc && tls.type != MP_END && tls.type != MP_NIL)
        rc = config_check_fields(tls, tls_fields, in_tls, err);
    if (!rc && !mp_str(mp_get(tls, "cert_file")).n != !mp_str(mp_get(tls, "key_file")).n)
        return error_set(err, E_INVALID, "%scert_file and key_file must be set together", in_tls);
    return rc;
}

static int check_section(struct mp file, const char *name,
                         int (*check)(struct mp value, const char *where, struct error *err),
                         struct error *err)
{
    struct mp section = mp_get(file, name);
    if (section.type == MP_END || section.type == MP_NIL) return 0;
    if (section.type != MP_MAP)
        return error_set(err, E_INVALID, "%s must be a map whose keys are registries", name);
    mp_each(it, section) {
        if (!is_host(it.key) && !(check == check_mirror && str_is(it.key, "*")))
            return error_set(err, E_INVALID,
                             "the keys of %s must be HOST or HOST:PORT, without https:// or a path",
                             name);
        mem_auto char *where = mem_printf("%s.%.*s.", name, STR_ARGS(it.key));
        int rc = check(it.value, where, err);
        if (rc) return rc;
    }
    return 0;
}

int registries_parse(struct str text, struct buf *out, struct error *err)
{
    static const struct config_field fields[] = {
        {.name = "mirrors", .type = CONFIG_ANY}, {.name = "configs", .type = CONFIG_ANY}, {0}};
    buf_auto struct buf packed = BUF_INIT, repeated = BUF_INIT;
    struct str first = STR(""), second;
    if (text.n && yaml_documents_next(&text, &first) && yaml_documents_next(&text, &second))
        return error_set(err, E_INVALID, "it has several YAML documents; merge them into one");
    const struct yaml_source source = {
        .text = first.p ? first : STR(""), .repeated = &repeated, .size_max = TEXT_FILE_MAX};
    int rc = yaml_parse_source(&source, &packed, err);
    if (rc) return rc;
    if (repeated.len)
        return error_set(err, E_INVALID, "%.*s occurs twice",
                         STR_ARGS(mp_str(mp_read_buf(&repeated))));
    struct mp file = mp_read_buf(&packed);
    if (file.type != MP_NIL) rc = config_check_fields(file, fields, "", err);
    if (!rc) rc = check_section(file, "mirrors", check_mirror, err);
    if (!rc) rc = check_section(file, "configs", check_config, err);
    if (!rc) mp_put(out, file);
    return rc;
}

/* --- routes --- */

/* Docker Hub has three names, and its images use only the first. */
static struct mp entry_for(struct mp section, struct str host)
{
    static const char *const hub[] = {"docker.io", "index.docker.io", HUB_SERVER};
    struct mp entry = mp_get_str(section, host);
    bool is_hub = str_is(host, hub[0]) || str_is(host, HUB_SERVER);
    for (size_t i = 0; is_hub && entry.type == MP_END && i < COUNT_OF(hub); i++)
        entry = mp_get(section, hub[i]);
    return entry;
}

static void route_add(struct registry_route *route, struct mp file, struct registry_host host)
{
    struct mp config = entry_for(mp_get(file, "configs"), host.host);
    host.auth = mp_get(config, "auth");
    host.tls = mp_get(config, "tls");
    route->hosts[route->count++] = host;
}

void registries_route(struct mp file, struct str registry, struct registry_route *out)
{
    struct mp mirrors = mp_get(file, "mirrors"), mirror = entry_for(mirrors, registry);
    struct str origin = str_is(registry, "docker.io") ? STR(HUB_SERVER) : registry;
    struct registry_host host;
    if (mirror.type == MP_END) mirror = mp_get(mirrors, "*");
    bool falls_back = mp_bool(mp_get(mirror, "fallback"), true);
    out->count = 0;
    for (struct mp_iter it = mp_items(mp_get(mirror, "endpoint"));
         out->count < REGISTRY_MIRRORS_MAX && mp_iter_next(&it);) {
        if (!endpoint_split(mp_str(it.value), &host)) continue;
        route_add(out, file, host);
        if (str_eq(host.host, origin) && !host.path.n) falls_back = false;
    }
    if (falls_back || !out->count)
        route_add(out, file, (struct registry_host){.scheme = STR("https"), .host = origin});
}

/* --- hosts.toml --- */

/* A JSON string is also a valid TOML string. */
static void put_url(const struct registry_host *h, struct buf *out)
{
    mem_auto char *url =
        mem_printf("%.*s://%.*s%.*s", STR_ARGS(h->scheme), STR_ARGS(h->host), STR_ARGS(h->path));
    json_write_str(str_of(url), out);
}

static void put_file(const char *before, struct str name, const char *dir, struct buf *out)
{
    bool is_absolute = str_starts(name, "/");
    mem_auto char *path =
        mem_printf("%s%s%.*s", is_absolute ? "" : dir, is_absolute ? "" : "/", STR_ARGS(name));
    buf_puts(out, before);
    json_write_str(str_of(path), out);
}

static void put_settings(const struct registry_host *h, const char *dir, struct buf *out)
{
    struct str ca = mp_str(mp_get(h->tls, "ca_file")), cert = mp_str(mp_get(h->tls, "cert_file"));
    buf_puts(out, "\ncapabilities = [\"pull\", \"resolve\"]");
    /* Otherwise containerd would append /v2 to the path. */
    if (str_starts(h->path, "/v2/")) buf_puts(out, "\noverride_path = true");
    if (mp_bool(mp_get(h->tls, "insecure_skip_verify"), false))
        buf_puts(out, "\nskip_verify = true");
    if (ca.n) put_file("\nca = ", ca, dir, out);
    if (cert.n) {
        put_file("\nclient = [[", cert, dir, out);
        put_file(", ", mp_str(mp_get(h->tls, "key_file")), dir, out);
        buf_puts(out, "]]");
    }
    buf_putc(out, '\n');
}

static bool is_repeated(const struct registry_route *route, unsigned at)
{
    const struct registry_host *h = &route->hosts[at];
    for (const struct registry_host *other = route->hosts; other < h; other++)
        if (str_eq(other->scheme, h->scheme) && str_eq(other->host, h->host) &&
            str_eq(other->path, h->path))
            return true;
    return false;
}

/* containerd tries the `host` tables in order, and then `server`. It ignores the whole file if a table is repeated, and
 * version 1.6 also does so if there is no `host` table. */
void registries_put_hosts(const struct registry_route *route, const char *dir, struct buf *out)
{
    const struct registry_host *last = &route->hosts[route->count - 1];
    if (route->count == 1 && !last->is_mirror && last->tls.type != MP_MAP) return;
    buf_puts(out, REGISTRIES_MARK "server = ");
    put_url(last, out);
    put_settings(last, dir, out);
    buf_puts(out, "[host]\n");
    for (unsigned i = 0; i + 1 < route->count; i++) {
        if (is_repeated(route, i)) continue;
        buf_puts(out, "[host.");
        put_url(&route->hosts[i], out);
        buf_putc(out, ']');
        put_settings(&route->hosts[i], dir, out);
    }
}
