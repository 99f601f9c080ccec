#include "node/network/ingress/certificates.h"

#include "base/mem.h"
#include "net/tls/pki.h"
#include "node/api/node_api.h"
#include "node/host/paths.h"
#include "proto/codec/base64.h"
#include "proto/scalar/names.h"

#include <dirent.h>
#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

enum { API_MS = 5000, READERS = 8 };

/* A Secret, however many hosts it is for. */
struct secret {
    const struct route_certificate *certificate;
    struct buf pem;
    struct error err;
    int rc;
    bool usable; /* its file is good */
    char name[]; /* of the file */
};

struct reading {
    struct node_api *api;
    struct secret **secrets;
    unsigned count;
    atomic_uint next;
    atomic_bool away; /* no master answers: the others need not wait for that, too */
};

int proxy_file_put(const char *dir, const char *name, const struct buf *bytes, bool *changed,
                   struct error *err)
{
    mem_auto char *path = mem_printf("%s/%s", dir, name);
    struct buf buf_auto old = BUF_INIT;
    bool same = path_read(path, &old, NULL) == 0 && old.len == bytes->len &&
                (!old.len || memcmp(old.data, bytes->data, old.len) == 0);
    if (same) return 0;
    *changed = true;
    return path_replace(path, buf_str(bytes), 0600, err);
}

/* --- reading --- */

/* The Secret's certificate and key, one after the other. The API's beta versions take any text for its
 * name, which must not lead elsewhere as a part of a path. */
static int secret_read(struct node_api *api, const struct route_certificate *c, struct buf *pem,
                       struct error *err)
{
    struct buf buf_auto answer = BUF_INIT, certificate = BUF_INIT, key = BUF_INIT;
    if (name_check_dns_subdomain(str_of(c->secret)) || name_check_dns_label(istr_str(c->ns)))
        return error_set(err, E_INVALID, "no Secret can have this name");
    mem_auto char *path = mem_printf("/api/v1/namespaces/%s/secrets/%s", c->ns, c->secret);
    int rc = node_api_call(api, "GET", path, (struct str){0}, API_MS, &answer, err);
    struct mp secret = mp_read_buf(&answer), data = mp_get(secret, "data");
    if (rc < 0) return rc;
    if (rc != 200) {
        struct str why = mp_str(mp_get(secret, "message"));
        return error_set(err, E_NOTFOUND, "%.*s", STR_ARGS(why));
    }
    bool read = base64_decode(mp_str(mp_get(data, "tls.crt")), &certificate) &&
                base64_decode(mp_str(mp_get(data, "tls.key")), &key);
    struct str crt = {certificate.data, certificate.len}, private_key = {key.data, key.len};
    rc = read ? pki_check_pair(crt, private_key, err)
              : error_set(err, E_INVALID, "tls.crt and tls.key are not Base64");
    if (rc) return rc;
    buf_append(pem, certificate.data, certificate.len);
    buf_putc(pem, '\n');
    buf_append(pem, key.data, key.len);
    return 0;
}

static bool is_refusal(int rc)
{
    return rc == E_INVALID || rc == E_NOTFOUND;
}

static void *secrets_read(void *arg)
{
    struct reading *r = arg;
    for (unsigned i; (i = atomic_fetch_add(&r->next, 1)) < r->count;) {
        struct secret *s = r->secrets[i];
        if (r->away)
            s->rc = error_set(&s->err, E_BUSY, "no master answers");
        else
            s->rc = secret_read(r->api, s->certificate, &s->pem, &s->err);
        if (s->rc && !is_refusal(s->rc)) r->away = true;
    }
    return NULL;
}

static void read_all(struct reading *r)
{
    pthread_t threads[READERS];
    unsigned count = 0;
    while (count < READERS && count + 1 < r->count &&
           !pthread_create(&threads[count], NULL, secrets_read, r))
        count++;
    secrets_read(r);
    for (unsigned i = 0; i < count; i++) pthread_join(threads[i], NULL);
}

/* --- files --- */

/* One bad certificate would stop HAProxy from loading anything. */
static int secret_write(const char *dir, struct secret *s, bool *changed, struct buf *left_out,
                        struct error *err)
{
    mem_auto char *path = mem_printf("%s/%s", dir, s->name);
    s->usable = !s->rc || (!is_refusal(s->rc) && path_exists(path));
    if (!s->rc) return proxy_file_put(dir, s->name, &s->pem, changed, err);
    if (!s->usable)
        buf_printf(left_out, "%ssecret %s/%s: %s", left_out->len ? "; " : "", s->certificate->ns,
                   s->certificate->secret, s->err.text);
    return 0;
}

static void list_add(struct certificate_lists *lists, const struct secret *s,
                     const struct route_certificate *c)
{
    unsigned i = 0;
    while (i < lists->count && lists->items[i].port != c->port) i++;
    if (i == lists->count) {
        mem_grow(lists->items, lists->count, lists->cap, 4);
        lists->items[lists->count++] = (struct certificate_list){.port = c->port};
    }
    buf_printf(&lists->items[i].lines, "%s %s\n", s->name, c->hosts);
}

int certificates_put(const char *dir, struct node_api *api, const struct routes *r, bool *changed,
                     struct certificate_lists *out, struct error *err)
{
    struct reading reading = {.api = api};
    struct map by_name = {0};
    struct secret **of = mem_alloc((r->certificate_count + 1) * sizeof(struct secret *));
    int rc = 0;
    reading.secrets = mem_alloc((r->certificate_count + 1) * sizeof(struct secret *));
    for (unsigned i = 0; i < r->certificate_count; i++) {
        const struct route_certificate *c = &r->certificates[i];
        mem_auto char *name = mem_printf("%s_%s.pem", c->ns, c->secret);
        size_t n = strlen(name);
        of[i] = map_get(&by_name, name, n);
        if (of[i]) continue;
        of[i] = mem_zalloc(sizeof **of + n + 1);
        memcpy(of[i]->name, name, n);
        of[i]->certificate = c;
        map_put(&by_name, of[i]->name, n, of[i]);
        reading.secrets[reading.count++] = of[i];
    }
    read_all(&reading);
    for (unsigned i = 0; !rc && i < reading.count; i++)
        rc = secret_write(dir, reading.secrets[i], changed, &out->left_out, err);
    for (unsigned i = 0; i < r->certificate_count; i++)
        if (of[i]->usable) list_add(out, of[i], &r->certificates[i]);
    for (unsigned i = 0; i < reading.count; i++) {
        buf_free(&reading.secrets[i]->pem);
        mem_free(reading.secrets[i]);
    }
    map_free(&by_name);
    mem_free(reading.secrets);
    mem_free(of);
    return rc;
}

static void names_add(struct map *names, const struct buf *lines)
{
    struct str rest = {lines->data, lines->len}, line, name;
    while (str_split(&rest, '\n', &line))
        if (str_split(&line, ' ', &name)) map_put(names, name.p, name.n, names);
}

void certificates_tidy(const char *dir, const struct certificate_lists *lists)
{
    struct map names = {0}; /* of the files that are listed */
    DIR *d = opendir(dir);
    for (unsigned i = 0; i < lists->count; i++) names_add(&names, &lists->items[i].lines);
    for (const struct dirent *e; d && (e = readdir(d));) {
        mem_auto char *path = mem_printf("%s/%s", dir, e->d_name);
        bool listed = map_get(&names, e->d_name, strlen(e->d_name));
        if (str_ends(str_of(e->d_name), ".pem") && !listed) unlink(path);
    }
    if (d) closedir(d);
    map_free(&names);
}

const struct buf *certificate_list_of(const struct certificate_lists *lists, uint16_t port)
{
    for (unsigned i = 0; i < lists->count; i++)
        if (lists->items[i].port == port) return &lists->items[i].lines;
    return NULL;
}

void certificate_lists_free(struct certificate_lists *lists)
{
    for (unsigned i = 0; i < lists->count; i++) buf_free(&lists->items[i].lines);
    buf_free(&lists->left_out);
    mem_free(lists->items);
}
