#include "node/runtime/image_logins.h"

#include "base/mem.h"
#include "proto/codec/base64.h"
#include "proto/codec/json.h"

#include <fnmatch.h>
#include <stdlib.h>

/* This is the name that `docker login` uses for Docker Hub. */
#define DOCKER_HUB "index.docker.io"

/* Strips the scheme and API version, so that "https://registry.example/v2/team" becomes "registry.example/team". */
static char *place_of(struct str url)
{
    static const char *const schemes[] = {"https://", "http://"}, *const versions[] = {"/v1/",
                                                                                       "/v2/"};
    for (size_t i = 0; i < 2; i++) {
        size_t n = strlen(schemes[i]);
        if (str_starts(url, schemes[i])) url = (struct str){url.p + n, url.n - n};
    }
    const char *slash = url.n ? memchr(url.p, '/', url.n) : NULL;
    struct str host = {url.p, slash ? (size_t)(slash - url.p) : url.n};
    struct str path = {slash, url.n - host.n};
    for (size_t i = 0; i < 2; i++)
        if (str_starts(path, versions[i])) path.p += 3, path.n -= 3;
    if (path.n == 1) path.n = 0;
    return mem_printf("%.*s%.*s", STR_ARGS(host), STR_ARGS(path));
}

/* Decodes an `auth` field, which is "user:password" in base64 and often lacks its padding. */
static bool auth_decode(struct str auth, struct buf *out)
{
    mem_auto char *padded =
        mem_printf("%.*s%s", STR_ARGS(auth), &"==="[auth.n % 4 ? auth.n % 4 - 1 : 3]);
    return base64_decode(str_of(padded), out) && out->len && memchr(out->data, ':', out->len);
}

static void login_add(struct image_logins *l, struct str url, struct mp entry)
{
    struct buf buf_auto both = BUF_INIT;
    struct str user = mp_str(mp_get(entry, "username")),
               password = mp_str(mp_get(entry, "password"));
    struct str auth = mp_str(mp_get(entry, "auth"));
    if (auth.n && auth_decode(auth, &both)) {
        password = buf_str(&both);
        str_split(&password, ':', &user);
    }
    if (!user.n && !password.n) return;
    mem_grow(l->items, l->count, l->cap, 4);
    l->items[l->count++] =
        (struct image_login){.place = place_of(url),
                             .username = mem_strndup(user.n ? user.p : "", user.n),
                             .password = mem_strndup(password.n ? password.p : "", password.n)};
}

/* Secrets of type kubernetes.io/dockerconfigjson have their entries under "auths", while those of the older type
 * kubernetes.io/dockercfg have them at the top level. */
static void secret_read(const struct pod_context *pod, struct str name, struct image_logins *l)
{
    static const struct {
        const char *key, *below;
    } forms[] = {{.key = ".dockerconfigjson", .below = "auths"},
                 {.key = ".dockercfg", .below = NULL}};
    for (size_t i = 0; i < 2; i++) {
        struct buf buf_auto json = BUF_INIT, config = BUF_INIT;
        if (!pod_need_value(pod->needs, "secrets", name, str_of(forms[i].key), &json) ||
            !json.len || json_parse(json.data, json.len, &config, NULL) < 0)
            continue;
        struct mp entries = mp_read_buf(&config);
        if (forms[i].below) entries = mp_get(entries, forms[i].below);
        mp_each(it, entries) login_add(l, it.key, it.value);
    }
}

static struct str cut_path(struct str *place)
{
    const char *slash = place->n ? memchr(place->p, '/', place->n) : NULL;
    struct str host = {place->p, slash ? (size_t)(slash - place->p) : place->n};
    *place = (struct str){slash, place->n - host.n};
    return host;
}

/* Each label of the host may be a glob, so "*.example.com" matches "eu.example.com". The ports must be equal. */
static bool host_fits(struct str pattern, struct str host)
{
    struct str pattern_name, name;
    if (!str_split(&pattern, ':', &pattern_name) || !str_split(&host, ':', &name)) return false;
    if (!str_eq(pattern, host)) return false;
    while (pattern_name.p && name.p) {
        struct str a, b;
        str_split(&pattern_name, '.', &a);
        str_split(&name, '.', &b);
        mem_auto char *glob = mem_strndup(a.n ? a.p : "", a.n),
                      *part = mem_strndup(b.n ? b.p : "", b.n);
        if (fnmatch(glob, part, 0) != 0) return false;
    }
    return !pattern_name.p && !name.p;
}

static bool place_fits(struct str place, struct str image)
{
    struct str place_host = cut_path(&place), image_host = cut_path(&image);
    return host_fits(place_host, image_host) && image.n >= place.n &&
           (!place.n || memcmp(image.p, place.p, place.n) == 0);
}

static int compare_places(const void *a, const void *b)
{
    return strcmp(((const struct image_login *)b)->place, ((const struct image_login *)a)->place);
}

static void login_free(struct image_login *l)
{
    mem_free(l->place), mem_free(l->username), mem_free(l->password);
}

/* Keeps only the credentials that match the image, or only those for Docker Hub if `hub` is set. */
static void logins_keep(struct image_logins *l, const char *full, bool hub)
{
    size_t kept = 0;
    for (size_t i = 0; i < l->count; i++) {
        struct str place = str_of(l->items[i].place);
        if (hub ? str_is(place, DOCKER_HUB) : place_fits(place, str_of(full)))
            l->items[kept++] = l->items[i];
        else
            login_free(&l->items[i]);
    }
    l->count = kept;
}

void image_logins_find(const struct pod_context *pod, const char *full, struct image_logins *out)
{
    *out = (struct image_logins){0};
    struct mp secrets = mp_path(pod->body, "spec.imagePullSecrets");
    mp_each(it, secrets) secret_read(pod, mp_str(mp_get(it.value, "name")), out);
    if (!out->count) return;
    qsort(out->items, out->count, sizeof *out->items, compare_places);
    bool fits = false;
    for (size_t i = 0; i < out->count; i++)
        fits = fits || place_fits(str_of(out->items[i].place), str_of(full));
    logins_keep(out, full, !fits && str_starts(str_of(full), "docker.io/"));
}

void image_logins_free(struct image_logins *l)
{
    for (size_t i = 0; i < l->count; i++) login_free(&l->items[i]);
    mem_free(l->items);
    *l = (struct image_logins){0};
}
