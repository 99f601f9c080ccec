#include "node/network/ingress/certificates.h"

#include "base/mem.h"
#include "net/tls/pem.h"
#include "net/tls/pki.h"
#include "node/api/node_api.h"
#include "node/host/paths.h"
#include "node/network/ingress/haproxy_check.h"
#include "node/network/report/culprits.h"
#include "proto/codec/base64.h"
#include "proto/scalar/names.h"

#include <dirent.h>
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <unistd.h>

enum {
    API_MS = 5000,
    READERS = 8,
    FILE_NAME_MAX = 200, /* The file system allows 255 bytes, and suffixes are added. */
};

/* A Secret that is being read during an update. Each Secret appears once, however many hosts it serves. */
struct secret {
    const struct route_certificate *wanted;
    struct certificate *certificate;
    struct buf pem;
    struct error err;
    /* E_NOTFOUND and E_INVALID indicate a problem with the Secret. Any other error is a problem with the masters. */
    int rc;
};

struct reading {
    struct node_api *api;
    struct secret *secrets;
    unsigned count;
    atomic_uint next;
    /* No master is responding, so the remaining reads fail without waiting. */
    atomic_bool away;
};

/* The beta versions of the API accept any string as a Secret's name. The name becomes part of a path, so it is
 * validated to prevent path traversal. */
static bool has_valid_name(const struct route_certificate *c)
{
    return !name_check_dns_subdomain(str_of(c->secret)) && !name_check_dns_label(istr_str(c->ns));
}

static char *file_name(const struct route_certificate *c)
{
    char *name = mem_printf("%s_%s.pem", c->ns, c->secret), hex[DIGEST_HEX];
    if (has_valid_name(c) && strlen(name) <= FILE_NAME_MAX) return name;
    struct digest digest = digest_of(name, strlen(name));
    digest_hex(&digest, hex);
    mem_free(name);
    return mem_printf("%s.pem", hex);
}

/* --- reading --- */

/* Fetches the Secret, and appends its certificate and then its key to `pem`. */
static int secret_read(struct node_api *api, const struct route_certificate *c, struct buf *pem,
                       struct error *err)
{
    struct buf buf_auto answer = BUF_INIT, certificate = BUF_INIT, key = BUF_INIT;
    mem_auto char *path = mem_printf("/api/v1/namespaces/%s/secrets/%s", c->ns, c->secret);
    int rc = node_api_call(api, "GET", path, (struct str){0}, API_MS, &answer, err);
    struct mp secret = mp_read_buf(&answer), data = mp_get(secret, "data");
    if (rc < 0) return rc;
    if (rc != 200) {
        struct str why = mp_str(mp_get(secret, "message"));
        bool passing = rc == 401 || rc == 429 || rc >= 500;
        return error_set(err, passing ? E_BUSY : E_NOTFOUND, "%.*s", STR_ARGS(why));
    }
    bool read = base64_decode(mp_str(mp_get(data, "tls.crt")), &certificate) &&
                base64_decode(mp_str(mp_get(data, "tls.key")), &key);
    struct str crt = {certificate.data, certificate.len}, private_key = {key.data, key.len};
    rc = read ? pki_check_pair(crt, private_key, err)
              : error_set(err, E_INVALID, "tls.crt or tls.key is not valid base64");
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
        struct secret *s = &r->secrets[i];
        if (!has_valid_name(s->wanted))
            s->rc = error_set(&s->err, E_INVALID, "this is not a valid Secret name");
        else if (r->away)
            s->rc = error_set(&s->err, E_BUSY, "no master answers");
        else
            s->rc = secret_read(r->api, s->wanted, &s->pem, &s->err);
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

/* --- validation by HAProxy --- */

/* The Secrets whose contents HAProxy has not validated yet. Their files are in `new_dir`. */
struct trial {
    struct culprit_search search;
    const char *dir, *new_dir;
    struct secret **secrets;
    size_t count;
};

static bool trial_accepts(struct culprit_search *search, size_t first, size_t count,
                          struct error *why)
{
    const struct trial *t = container_of(search, struct trial, search);
    struct buf buf_auto config = BUF_INIT;
    struct proxy_files files = {0};
    buf_puts(&config, "defaults\n  timeout client 1s\nfrontend trial\n  bind 127.0.0.1:1\n");
    for (size_t i = first; i < first + count; i++)
        buf_printf(&config, "  bind 127.0.0.1:1 ssl crt %s/%s\n", t->new_dir,
                   t->secrets[i]->certificate->file);
    proxy_files_add(&files, HAPROXY_CONFIG_FILE, buf_str(&config));
    int rc = haproxy_check(t->dir, &files, why);
    proxy_files_free(&files);
    return !rc;
}

static void trial_blame(struct culprit_search *search, size_t item, const struct error *why)
{
    struct secret *s = container_of(search, struct trial, search)->secrets[item];
    /* The cause comes after the quoted `bind` line of the test configuration. */
    const char *cause = strstr(why->text, "' : ");
    s->rc = error_set(&s->err, E_INVALID, "HAProxy refuses it: %s", cause ? cause + 4 : why->text);
}

/* Moves the file of an accepted Secret into place, unless an identical file is already there. */
static int secret_install(struct certificates *all, const struct trial *t, const struct secret *s,
                          struct error *err)
{
    mem_auto char *from = mem_printf("%s/%s", t->new_dir, s->certificate->file);
    mem_auto char *to = mem_printf("%s/%s", t->dir, s->certificate->file);
    struct buf buf_auto old = BUF_INIT;
    if (!path_read(to, &old, NULL) && str_eq(buf_str(&old), buf_str(&s->pem))) return 0;
    all->changed = true;
    return rename(from, to) ? error_set(err, E_IO, "%s: %s", to, strerror(errno)) : 0;
}

static void verdict_note(const struct secret *s)
{
    struct certificate *c = s->certificate;
    c->state = !s->rc               ? CERTIFICATE_USABLE
               : s->rc == E_INVALID ? CERTIFICATE_REFUSED
                                    : CERTIFICATE_MISSING;
    c->why = s->err;
    c->tried = s->pem.len ? digest_of(s->pem.data, s->pem.len) : (struct digest){0};
    buf_clear(&c->names);
    if (!s->rc) pem_put_host_names(buf_str(&s->pem), &c->names);
}

static int trial_run(struct certificates *all, struct trial *t, struct error *err)
{
    int rc = path_make_dir(t->new_dir, 0700, err);
    for (size_t i = 0; !rc && i < t->count; i++) {
        mem_auto char *path = mem_printf("%s/%s", t->new_dir, t->secrets[i]->certificate->file);
        rc = path_write(path, buf_str(&t->secrets[i]->pem), 0600, err);
    }
    if (!rc) rc = culprits_find(&t->search, t->count, err);
    for (size_t i = 0; !rc && i < t->count; i++) {
        if (!t->secrets[i]->rc) rc = secret_install(all, t, t->secrets[i], err);
        if (!rc) verdict_note(t->secrets[i]);
    }
    path_remove_tree(t->new_dir);
    return rc;
}

/* Returns whether HAProxy must validate the Secret. For a Secret that is missing or invalid, it records that state and
 * returns false. While the masters are unreachable, the existing file is used instead of the Secret. That file is
 * validated too, because an older version may have written it without checking. */
static bool needs_trial(struct secret *s, const char *dir)
{
    const struct certificate *c = s->certificate;
    mem_auto char *path = mem_printf("%s/%s", dir, c->file);
    if (s->rc && !is_refusal(s->rc)) {
        if (!path_read(path, &s->pem, NULL) && s->pem.len)
            s->rc = 0;
        else if (c->state == CERTIFICATE_REFUSED)
            return false;
    }
    if (s->rc) {
        verdict_note(s);
        return false;
    }
    struct digest digest = digest_of(s->pem.data, s->pem.len);
    return !digest_equal(&digest, &c->tried) ||
           (c->state == CERTIFICATE_USABLE && !path_exists(path));
}

/* --- the set of certificates --- */

static void certificate_map_free(struct map *by_file)
{
    struct certificate *c;
    for (size_t i = 0; (c = map_next(by_file, &i));) {
        buf_free(&c->names);
        mem_free(c->file);
        mem_free(c);
    }
    map_free(by_file);
    *by_file = (struct map){0};
}

/* Lists each Secret that the routes refer to once, and forgets all other Secrets. */
static void secrets_list(struct certificates *all, const struct routes *r, struct reading *out)
{
    struct map former = all->by_file;
    all->by_file = (struct map){0};
    out->secrets = mem_zalloc((r->certificate_count + 1) * sizeof *out->secrets);
    for (unsigned i = 0; i < r->certificate_count; i++) {
        mem_auto char *file = file_name(&r->certificates[i]);
        if (map_get(&all->by_file, file, strlen(file))) continue;
        struct certificate *c = map_del(&former, file, strlen(file));
        if (!c) {
            c = mem_new(struct certificate);
            c->file = mem_strdup(file);
        }
        map_put(&all->by_file, c->file, strlen(file), c);
        out->secrets[out->count++] =
            (struct secret){.wanted = &r->certificates[i], .certificate = c};
    }
    certificate_map_free(&former);
}

int certificates_update(struct certificates *all, const char *dir, const struct routes *r,
                        struct error *err)
{
    mem_auto char *new_dir = mem_printf("%s/new", dir);
    struct reading reading = {.api = all->api};
    struct trial trial = {.search = {trial_accepts, trial_blame}, .dir = dir, .new_dir = new_dir};
    secrets_list(all, r, &reading);
    read_all(&reading);
    trial.secrets = mem_alloc((reading.count + 1) * sizeof(struct secret *));
    for (unsigned i = 0; i < reading.count; i++)
        if (needs_trial(&reading.secrets[i], dir))
            trial.secrets[trial.count++] = &reading.secrets[i];
    int rc = trial.count ? trial_run(all, &trial, err) : 0;
    for (unsigned i = 0; i < reading.count; i++) buf_free(&reading.secrets[i].pem);
    mem_free(reading.secrets);
    mem_free(trial.secrets);
    return rc;
}

const struct certificate *certificates_find(const struct certificates *all,
                                            const struct route_certificate *wanted)
{
    mem_auto char *file = file_name(wanted);
    return map_get(&all->by_file, file, strlen(file));
}

void certificates_remove_unused(const struct certificates *all, const char *dir)
{
    DIR *d = opendir(dir);
    for (const struct dirent *e; d && (e = readdir(d));) {
        mem_auto char *path = mem_printf("%s/%s", dir, e->d_name);
        const struct certificate *c = map_get(&all->by_file, e->d_name, strlen(e->d_name));
        bool used = c && c->state == CERTIFICATE_USABLE;
        if (str_ends(str_of(e->d_name), ".pem") && !used) unlink(path);
    }
    if (d) closedir(d);
}

void certificates_free(struct certificates *all)
{
    certificate_map_free(&all->by_file);
}
