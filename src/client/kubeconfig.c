#include "client/kubeconfig.h"

#include "base/arena.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "proto/codec/base64.h"
#include "proto/codec/json.h"
#include "proto/codec/yaml.h"
#include "proto/codec/yaml_documents.h"
#include "proto/record/record.h"

struct kube_file {
    char *path, *dir;
    struct buf packed;
};

struct kubeconfig {
    struct kube_file *files;
    size_t count, cap;
    struct arena *texts;
};

struct kubeconfig *kubeconfig_new(void)
{
    struct kubeconfig *k = mem_new(struct kubeconfig);
    k->texts = arena_new();
    return k;
}

void kubeconfig_free(struct kubeconfig *k)
{
    if (!k) return;
    for (size_t i = 0; i < k->count; i++) {
        mem_free(k->files[i].path);
        mem_free(k->files[i].dir);
        buf_free(&k->files[i].packed);
    }
    mem_free(k->files);
    arena_free(k->texts);
    mem_free(k);
}

int kubeconfig_add(struct kubeconfig *k, struct str text, const char *path, struct error *err)
{
    struct str first = {0};
    buf_auto struct buf packed = BUF_INIT;
    yaml_documents_next(&text, &first); /* Like kubectl, read only the first YAML document. */
    const struct yaml_source source = {.text = first.p ? first : STR(""),
                                       .size_max = TEXT_FILE_MAX};
    int rc = yaml_parse_source(&source, &packed, err);
    if (rc) return error_wrap(err, rc, "%s", path);
    enum mp_type type = mp_read_buf(&packed).type;
    if (type != MP_MAP && type != MP_NIL)
        return error_set(err, E_INVALID, "%s is no kubeconfig", path);
    mem_grow(k->files, k->count, k->cap, 4);
    const char *slash = strrchr(path, '/');
    k->files[k->count++] = (struct kube_file){
        mem_strdup(path), slash ? mem_strndup(path, (size_t)(slash - path) + 1) : mem_strdup(""),
        packed};
    packed = BUF_INIT;
    return 0;
}

/* Returns a YAML scalar as a string, or NULL if it is missing or empty. People write numeric names and tokens without
 * quotes, so other scalars are converted to text. */
static const char *text_of(struct kubeconfig *k, struct mp v)
{
    buf_auto struct buf text = BUF_INIT;
    if (v.type == MP_STR) return v.s.n ? arena_text(k->texts, v.s) : NULL;
    if (v.type == MP_END || v.type == MP_NIL || v.type == MP_MAP || v.type == MP_ARRAY) return NULL;
    json_write(v, &text);
    return arena_text(k->texts, buf_str(&text));
}

static struct mp file_root(const struct kube_file *f)
{
    return mp_read_buf(&f->packed);
}

/* Finds the entry `name` in a list such as "clusters" and returns its `field`. Sets *from to the file that defines the
 * entry. */
static struct mp find_entry(struct kubeconfig *k, const char *list, const char *field,
                            const char *name, const struct kube_file **from)
{
    for (size_t i = 0; i < k->count; i++)
        mp_each(it, mp_get(file_root(&k->files[i]), list)) {
            const char *own = text_of(k, mp_get(it.value, "name"));
            if (!own || strcmp(own, name) != 0) continue;
            *from = &k->files[i];
            return mp_get(it.value, field);
        }
    return (struct mp){0};
}

static int no_entry(struct kubeconfig *k, const char *list, const char *what, const char *name,
                    struct error *err)
{
    buf_auto struct buf names = BUF_INIT;
    for (size_t i = 0; i < k->count; i++)
        mp_each(it, mp_get(file_root(&k->files[i]), list)) {
            const char *own = text_of(k, mp_get(it.value, "name"));
            if (own && names.len < 200) buf_printf(&names, "%s%s", names.len ? ", " : "", own);
        }
    return error_set(err, E_NOTFOUND, "the kubeconfig has no %s '%s'; it has %s", what, name,
                     names.len ? names.data : "none");
}

/* Reads FIELD-data. Pasted PEM text is used as it is; anything else is decoded as base64, which may contain line
 * breaks. */
static int read_data(struct kubeconfig *k, struct mp user, const char *field, struct kube_text *out,
                     struct error *err)
{
    mem_auto char *data_field = mem_printf("%s-data", field);
    const char *data = text_of(k, mp_get(user, data_field));
    if (!data) return 0;
    buf_auto struct buf dense = BUF_INIT, bytes = BUF_INIT;
    if (strstr(data, "-----BEGIN")) {
        out->text = str_of(data);
        return 0;
    }
    for (const char *p = data; *p; p++)
        if (!strchr(" \t\r\n", *p)) buf_putc(&dense, *p);
    if (!base64_decode(buf_str(&dense), &bytes))
        return error_set(err, E_INVALID, "%s is not valid base64", data_field);
    out->text = (struct str){arena_text(k->texts, buf_str(&bytes)), bytes.len};
    return 0;
}

static const char *path_in(struct kubeconfig *k, const struct kube_file *from, const char *path)
{
    if (!path || path[0] == '/' || !from->dir[0]) return path;
    mem_auto char *joined = mem_printf("%s%s", from->dir, path);
    return arena_text(k->texts, str_of(joined));
}

/* Uses the embedded FIELD-data if it is present, and otherwise the file that FIELD names. */
static int read_text(struct kubeconfig *k, const struct kube_file *from, struct mp map,
                     const char *field, struct kube_text *out, struct error *err)
{
    int rc = read_data(k, map, field, out, err);
    if (!rc && !out->text.p) out->file = path_in(k, from, text_of(k, mp_get(map, field)));
    return rc;
}

static int choose_cluster(struct kubeconfig *k, struct kube_access *out, struct error *err)
{
    const struct kube_file *from = NULL;
    struct mp c = find_entry(k, "clusters", "cluster", out->cluster, &from);
    if (!from) return no_entry(k, "clusters", "cluster", out->cluster, err);
    out->server = text_of(k, mp_get(c, "server"));
    out->tls_server_name = text_of(k, mp_get(c, "tls-server-name"));
    out->cluster_dir = from->dir;
    out->proxy_url = text_of(k, mp_get(c, "proxy-url"));
    out->insecure = mp_bool(mp_get(c, "insecure-skip-tls-verify"), false);
    mp_each(it, mp_get(c, "extensions"))
        if (mp_is(mp_get(it.value, "name"), "client.authentication.k8s.io/exec"))
            out->exec_config = mp_get(it.value, "extension");
    mp_each(it, mp_get(file_root(from), "extensions")) {
        if (!mp_is(mp_get(it.value, "name"), KUBECONFIG_SOURCE_EXTENSION)) continue;
        out->source_kubeconfig = text_of(k, mp_path(it.value, "extension.kubeconfig"));
        out->source_context = text_of(k, mp_path(it.value, "extension.context"));
    }
    int rc = read_text(k, from, c, "certificate-authority", &out->ca, err);
    return rc ? error_wrap(err, rc, "cluster '%s'", out->cluster) : 0;
}

static int choose_user(struct kubeconfig *k, struct kube_access *out, struct error *err)
{
    const struct kube_file *from = NULL;
    struct mp u = find_entry(k, "users", "user", out->user, &from);
    if (!from) return no_entry(k, "users", "user", out->user, err);
    out->token.file = path_in(k, from, text_of(k, mp_get(u, "tokenFile")));
    const char *token = text_of(k, mp_get(u, "token"));
    /* kubectl stores the ID token in the kubeconfig whenever it refreshes it. */
    if (!token && mp_is(mp_path(u, "auth-provider.name"), "oidc"))
        token = text_of(k, mp_path(u, "auth-provider.config.id-token"));
    if (token && !out->token.file) out->token.text = str_of(token);
    out->username = text_of(k, mp_get(u, "username"));
    out->password = text_of(k, mp_get(u, "password"));
    out->as = text_of(k, mp_get(u, "as"));
    out->as_groups = mp_get(u, "as-groups");
    out->auth_provider = text_of(k, mp_path(u, "auth-provider.name"));
    struct mp exec = mp_get(u, "exec");
    if (exec.type == MP_MAP) out->exec = exec;
    out->exec_dir = from->dir;
    int rc = read_text(k, from, u, "client-certificate", &out->cert, err);
    if (!rc) rc = read_text(k, from, u, "client-key", &out->key, err);
    return rc ? error_wrap(err, rc, "user '%s'", out->user) : 0;
}

static int choose_context(struct kubeconfig *k, const char *wanted, struct kube_access *out,
                          struct error *err)
{
    const struct kube_file *from = NULL;
    for (size_t i = 0; !wanted && i < k->count; i++)
        wanted = text_of(k, mp_get(file_root(&k->files[i]), "current-context"));
    if (!wanted) return 0;
    out->context = wanted;
    struct mp c = find_entry(k, "contexts", "context", wanted, &from);
    if (!from) return no_entry(k, "contexts", "context", wanted, err);
    out->cluster = text_of(k, mp_get(c, "cluster"));
    out->user = text_of(k, mp_get(c, "user"));
    out->ns = text_of(k, mp_get(c, "namespace"));
    return 0;
}

int kubeconfig_choose(struct kubeconfig *k, const struct kube_choice *choice,
                      struct kube_access *out, struct error *err)
{
    *out = (struct kube_access){0};
    int rc = choose_context(k, choice->context, out, err);
    if (choice->cluster) out->cluster = choice->cluster;
    if (choice->user) out->user = choice->user;
    if (!rc && out->cluster) rc = choose_cluster(k, out, err);
    if (!rc && out->user) rc = choose_user(k, out, err);
    return rc;
}

const char *kube_access_file(const struct kube_access *a, size_t i)
{
    const char *const files[] = {a->ca.file, a->cert.file, a->key.file, a->token.file};
    for (size_t f = 0; f < COUNT_OF(files); f++)
        if (files[f] && i-- == 0) return files[f];
    return NULL;
}

const char *kubeconfig_context(struct kubeconfig *k, size_t i)
{
    for (size_t f = 0; f < k->count; f++)
        mp_each(it, mp_get(file_root(&k->files[f]), "contexts")) {
            const char *name = text_of(k, mp_get(it.value, "name"));
            if (name && i-- == 0) return name;
        }
    return NULL;
}

const char *kubeconfig_path(const struct kubeconfig *k, size_t i)
{
    return i < k->count ? k->files[i].path : NULL;
}

struct mp kubeconfig_keep_list(struct kubeconfig *k, const char *const *items, size_t count)
{
    buf_auto struct buf packed = BUF_INIT;
    record_list_auto struct record_list list = {0};
    for (size_t i = 0; i < count; i++) record_list_add(&list, FIELD_TEXT(NULL, items[i]));
    record_write(&packed, FIELD_LIST(NULL, &list));
    return mp_read(arena_text(k->texts, buf_str(&packed)), packed.len);
}
