/* Collects the file contents of configMap, secret, downwardAPI and projected volumes. */
#include "base/clock.h"
#include "base/mem.h"
#include "node/api/api_cache.h"
#include "node/volumes/volumes_internal.h"
#include "proto/node/node_message.h"

enum { MODE_DEFAULT = 0644, MODE_CREDENTIAL = 0600, RETRY_S = 60 };

struct collection {
    const struct volumes *v;
    const struct volume *volume;
    struct volume_files *files;
    struct volume_pass *pass;
};

/* A ConfigMap or Secret whose keys become files. */
struct keys {
    /* The kind for lookups ("configmaps") and for error messages ("configmap"). */
    const char *kind, *what;
    const char *missing_key;
    struct str name;
    struct mp source; /* The volume source, which has the fields `items` and `optional`. */
    mode_t mode;
};

static mode_t mode_of(struct mp value, mode_t otherwise)
{
    return (mode_t)mp_i64(value, otherwise) & 0777;
}

static struct mp need_body(struct mp needs, const struct keys *k)
{
    struct node_message_need need;
    for (struct mp_iter it = mp_items(needs); node_message_need_next(&it, &need);) {
        if (str_is(need.kind, k->kind) && str_eq(need.name, k->name)) return need.body;
    }
    return (struct mp){0};
}

/* Adds the file for one key. If the key does not exist, it sets *found to false and succeeds. */
static int add_key(const struct collection *c, const struct keys *k, struct str key,
                   struct str path, mode_t mode, bool *found, struct error *err)
{
    struct buf buf_auto bytes = BUF_INIT;
    *found = pod_need_value(c->v->pod->needs, k->kind, k->name, key, &bytes);
    if (!*found) return 0;
    struct volume_file *file = volume_files_add(c->files, path, err);
    if (!file) return E_INVALID;
    buf_append(&file->bytes, bytes.data, bytes.len);
    file->mode = mode;
    file->user = NOBODY;
    return 0;
}

static int add_items(const struct collection *c, const struct keys *k, struct error *err)
{
    int rc = 0;
    bool optional = mp_bool(mp_get(k->source, "optional"), false), found;
    for (struct mp_iter it = mp_items(mp_get(k->source, "items")); rc == 0 && mp_iter_next(&it);) {
        struct str key = mp_str(mp_get(it.value, "key")), path = mp_str(mp_get(it.value, "path"));
        rc = add_key(c, k, key, path, mode_of(mp_get(it.value, "mode"), k->mode), &found, err);
        if (rc == 0 && !found && !optional) {
            rc = error_set(err, E_NOTFOUND, "%s: %.*s", k->missing_key, STR_ARGS(key));
        }
    }
    return rc;
}

static int add_keys(const struct collection *c, const struct keys *k, struct error *err)
{
    struct mp body = need_body(c->v->pod->needs, k);
    if (body.type != MP_MAP) {
        if (mp_bool(mp_get(k->source, "optional"), false)) return 0;
        return error_set(err, E_NOTFOUND, "%s \"%.*s\" not found", k->what, STR_ARGS(k->name));
    }
    if (mp_get(k->source, "items").count) return add_items(c, k, err);
    static const char *const fields[] = {"data", "binaryData"};
    int rc = 0;
    bool found;
    for (int i = 0; i < 2; i++) {
        struct mp_iter it = mp_items(mp_get(body, fields[i]));
        while (rc == 0 && mp_iter_next(&it)) {
            rc = add_key(c, k, it.key, it.key, k->mode, &found, err);
        }
    }
    return rc;
}

static int add_config_map(const struct collection *c, struct mp source, mode_t mode,
                          struct error *err)
{
    struct keys k = {.kind = "configmaps",
                     .what = "configmap",
                     .missing_key = "configmap references non-existent config key",
                     .name = mp_str(mp_get(source, "name")),
                     .source = source,
                     .mode = mode};
    return add_keys(c, &k, err);
}

static int add_secret(const struct collection *c, struct mp source, const char *name, mode_t mode,
                      struct error *err)
{
    struct keys k = {.kind = "secrets",
                     .what = "secret",
                     .missing_key = "references non-existent secret key",
                     .name = mp_str(mp_get(source, name)),
                     .source = source,
                     .mode = mode};
    return add_keys(c, &k, err);
}

static int field_value(const struct collection *c, struct mp item, struct buf *out,
                       struct error *err)
{
    struct mp resource = mp_get(item, "resourceFieldRef"), none = {0};
    struct str path = mp_str(mp_path(item, "fieldRef.fieldPath"));
    if (resource.type == MP_MAP) return pod_resource(c->v->pod, none, resource, out, err);
    if (pod_field(c->v->pod, path, out)) return 0;
    return error_set(err, E_INVALID, "unsupported fieldPath: %.*s", STR_ARGS(path));
}

static int add_downward(const struct collection *c, struct mp source, mode_t mode,
                        struct error *err)
{
    int rc = 0;
    for (struct mp_iter it = mp_items(mp_get(source, "items")); rc == 0 && mp_iter_next(&it);) {
        struct volume_file *file =
            volume_files_add(c->files, mp_str(mp_get(it.value, "path")), err);
        if (!file) return E_INVALID;
        file->mode = mode_of(mp_get(it.value, "mode"), mode);
        file->user = NOBODY;
        rc = field_value(c, it.value, &file->bytes, err);
    }
    return rc;
}

static void pass_again_at(struct volume_pass *pass, int64_t due_s)
{
    if (!pass->next_s || due_s < pass->next_s) pass->next_s = due_s;
}

/* Adds a file that belongs to the pod's user. Returns NULL if the path is not allowed. */
static struct buf *add_credential(const struct collection *c, struct mp path, mode_t mode,
                                  struct error *err)
{
    struct mp pod = c->v->pod->body;
    struct volume_file *file = volume_files_add(c->files, mp_str(path), err);
    if (!file) return NULL;
    file->user = pod_common_user(pod);
    file->mode = file->user != NOBODY || pod_fs_group(pod) != NOBODY ? MODE_CREDENTIAL : mode;
    return &file->bytes;
}

static int add_token(const struct collection *c, struct mp source, unsigned index, mode_t mode,
                     struct error *err)
{
    struct buf *bytes = add_credential(c, mp_get(source, "path"), mode, err);
    int64_t renew_s = 0;
    int rc = bytes ? volume_token(c->v, c->volume->name, index, source, bytes, &renew_s, err)
                   : E_INVALID;
    if (rc == 0) pass_again_at(c->pass, renew_s);
    return rc;
}

static int add_trust_bundle(const struct collection *c, struct mp source, mode_t mode,
                            struct error *err)
{
    struct buf *bytes = add_credential(c, mp_get(source, "path"), mode, err);
    int rc = bytes ? volume_trust_bundle(c->v, source, c->pass->is_setup, bytes, err) : E_INVALID;
    if (rc == 0) pass_again_at(c->pass, clock_wall_s() + API_CACHE_MS / 1000);
    c->pass->lacks_bundle = bytes && rc;
    return rc;
}

static int add_certificate(const struct collection *c, struct mp source, unsigned index,
                           mode_t mode, struct error *err)
{
    static const struct {
        const char *path;
        bool has_key, has_chain;
    } files[] = {{.path = "credentialBundlePath", .has_key = true, .has_chain = true},
                 {.path = "keyPath", .has_key = true},
                 {.path = "certificateChainPath", .has_chain = true}};
    struct volume_certificate got = {0};
    int rc = volume_certificate(c->v, c->volume->name, index, source, &got, err);
    if (rc == 0) pass_again_at(c->pass, got.due_s);
    if (got.warning.code) c->pass->warning = got.warning;
    for (size_t i = 0; rc == 0 && i < COUNT_OF(files); i++) {
        struct mp path = mp_get(source, files[i].path);
        if (!mp_str(path).n) continue;
        struct buf *bytes = add_credential(c, path, mode, err);
        if (!bytes) rc = E_INVALID;
        if (bytes && files[i].has_key) buf_append(bytes, got.key.data, got.key.len);
        if (bytes && files[i].has_chain) buf_append(bytes, got.chain.data, got.chain.len);
    }
    buf_free(&got.key);
    buf_free(&got.chain);
    return rc;
}

/* No change of the pod announces that such a source has become due, so a failed pass must schedule the next one. */
static bool has_timed_source(struct mp sources)
{
    mp_each(it, sources)
        if (mp_get(it.value, "serviceAccountToken").type == MP_MAP ||
            mp_get(it.value, "clusterTrustBundle").type == MP_MAP ||
            mp_get(it.value, "podCertificate").type == MP_MAP)
            return true;
    return false;
}

static int add_projected(const struct collection *c, mode_t mode, struct error *err)
{
    int rc = 0;
    unsigned index = 0;
    struct mp_iter it = mp_items(mp_get(c->volume->source, "sources"));
    for (; rc == 0 && mp_iter_next(&it); index++) {
        struct mp s;
        if ((s = mp_get(it.value, "secret")).type == MP_MAP) {
            rc = add_secret(c, s, "name", mode, err);
        } else if ((s = mp_get(it.value, "configMap")).type == MP_MAP) {
            rc = add_config_map(c, s, mode, err);
        } else if ((s = mp_get(it.value, "downwardAPI")).type == MP_MAP) {
            rc = add_downward(c, s, mode, err);
        } else if ((s = mp_get(it.value, "serviceAccountToken")).type == MP_MAP) {
            rc = add_token(c, s, index, mode, err);
        } else if ((s = mp_get(it.value, "clusterTrustBundle")).type == MP_MAP) {
            rc = add_trust_bundle(c, s, mode, err);
        } else if ((s = mp_get(it.value, "podCertificate")).type == MP_MAP) {
            rc = add_certificate(c, s, index, mode, err);
        } else {
            struct mp_iter types = mp_items(it.value);
            struct str type = mp_iter_next(&types) ? types.key : STR("an empty source");
            rc = error_set(err, E_UNSUPPORTED,
                           "this node does not support %.*s in projected volumes", STR_ARGS(type));
        }
    }
    if (rc && has_timed_source(mp_get(c->volume->source, "sources")))
        pass_again_at(c->pass, clock_wall_s() + RETRY_S);
    return rc;
}

int volume_collect(const struct volumes *v, const struct volume *vol, struct volume_files *out,
                   struct volume_pass *pass, struct error *err)
{
    struct collection c = {v, vol, out, pass};
    mode_t mode = mode_of(mp_get(vol->source, "defaultMode"), MODE_DEFAULT);
    if (str_is(vol->type, "configMap")) return add_config_map(&c, vol->source, mode, err);
    if (str_is(vol->type, "secret")) return add_secret(&c, vol->source, "secretName", mode, err);
    if (str_is(vol->type, "downwardAPI")) return add_downward(&c, vol->source, mode, err);
    return add_projected(&c, mode, err);
}
