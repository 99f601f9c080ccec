/* Gathers the inputs for a job's driver calls. Secrets and tokens are fetched for the one call that needs them, and are
 * never stored. */
#include "node/csi/csi_internal.h"

#include "node/api/api_calls.h"
#include "proto/codec/base64.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"
#include "proto/scalar/names.h"

#define POD_INFO "csi.storage.k8s.io/"

enum { TOKEN_LIFE_S = 3600 };

char *csi_job_text(const struct csi_job *j, struct str text)
{
    return arena_text(j->arena, text.n ? text : STR(""));
}

/* --- objects --- */

int csi_job_read_volume(struct csi_job *j, struct error *err)
{
    j->source = mp_get(j->record, "inline");
    if (j->source.type == MP_MAP) return 0;
    struct str name = csi_field(j->record, "name");
    mem_auto char *path = mem_printf("/api/v1/persistentvolumes/%.*s", STR_ARGS(name));
    buf_clear(&j->volume_object);
    int rc = api_get(j->csi->options.api, path, &j->volume_object, err);
    if (rc < 0) return error_wrap(err, E_IO, "cannot read the PersistentVolume");
    j->volume_spec = mp_get(mp_read_buf(&j->volume_object), "spec");
    j->source = mp_get(j->volume_spec, "csi");
    if (str_eq(mp_str(mp_get(j->source, "volumeHandle")), csi_field(j->record, "handle"))) return 0;
    return error_set(err, E_CONFLICT, "the PersistentVolume was replaced: delete the pod");
}

int csi_job_read(struct csi_job *j, struct error *err)
{
    mem_auto char *path = mem_printf("/apis/storage.k8s.io/v1/csidrivers/%s", j->driver.name);
    int rc = api_get(j->csi->options.api, path, &j->settings_object, err);
    if (rc < 0 && rc != E_NOTFOUND) return error_wrap(err, E_IO, "cannot read the CSIDriver");
    if (rc == 0) j->settings = mp_get(mp_read_buf(&j->settings_object), "spec");
    j->republishes = mp_bool(mp_get(j->settings, "requiresRepublish"), false);
    return csi_job_read_volume(j, err);
}

/* --- how the volume is used --- */

static int32_t access_mode(const struct csi_job *j)
{
    enum { ONE_NODE = 1, MANY_READ = 3, MANY_WRITE = 5, ONE_WRITER = 6, WRITERS_OF_ONE_NODE = 7 };
    struct mp first = mp_at(mp_get(j->volume_spec, "accessModes"), 0);
    if (mp_is(first, "ReadOnlyMany")) return MANY_READ;
    if (mp_is(first, "ReadWriteMany")) return MANY_WRITE;
    if (!csi_driver_can(&j->driver, CSI_COUNTS_WRITERS)) return ONE_NODE;
    return mp_is(first, "ReadWriteOncePod") ? ONE_WRITER : WRITERS_OF_ONE_NODE;
}

static Csi__FileSystem *access_file_system(const struct csi_job *j)
{
    Csi__FileSystem *fs = arena_new_of(j->arena, Csi__FileSystem);
    struct mp options = mp_get(j->volume_spec, "mountOptions");
    int64_t group = mp_i64(mp_get(j->record, "group"), -1);
    csi__file_system__init(fs);
    fs->type = csi_job_text(j, mp_str(mp_get(j->source, "fsType")));
    fs->flags = arena_array(j->arena, char *, options.count + 1);
    mp_each(it, options) fs->flags[fs->n_flags++] = csi_job_text(j, mp_str(it.value));
    if (group >= 0 && csi_driver_can(&j->driver, CSI_SETS_GROUP)) {
        mem_auto char *number = mem_printf("%lld", (long long)group);
        fs->group = csi_job_text(j, str_of(number));
    }
    return fs;
}

Csi__Access *csi_job_access(const struct csi_job *j)
{
    Csi__Access *access = arena_new_of(j->arena, Csi__Access);
    csi__access__init(access);
    access->mode = arena_new_of(j->arena, Csi__Number);
    csi__number__init(access->mode);
    access->mode->value = access_mode(j);
    if (j->paths.device) {
        access->block = arena_new_of(j->arena, Csi__Nothing);
        csi__nothing__init(access->block);
    } else {
        access->mount = access_file_system(j);
    }
    return access;
}

/* --- maps --- */

/* Adds an entry to a map. With `replaces`, it overwrites an existing value for the key, so that a pod cannot use its
 * volume attributes to impersonate another pod. */
static void entries_set(const struct csi_job *j, struct csi_entries *e, struct str key,
                        struct str value, bool replaces)
{
    size_t at = replaces ? 0 : e->count;
    while (at < e->count && !str_is(key, e->items[at]->key)) at++;
    if (at == e->cap) {
        e->cap = e->cap ? 2 * e->cap : 16;
        Csi__Entry **more = arena_array(j->arena, Csi__Entry *, e->cap);
        for (size_t i = 0; i < e->count; i++) more[i] = e->items[i];
        e->items = more;
    }
    if (at == e->count) e->count++;
    e->items[at] = arena_new_of(j->arena, Csi__Entry);
    csi__entry__init(e->items[at]);
    e->items[at]->key = csi_job_text(j, key);
    e->items[at]->value = csi_job_text(j, value);
}

struct csi_entries csi_entries_of(const struct csi_job *j, struct mp map)
{
    struct csi_entries e = {0};
    mp_each(it, map) entries_set(j, &e, it.key, mp_str(it.value), false);
    return e;
}

/* Remembers a value that must be redacted from errors. Trailing whitespace is dropped, because drivers often trim the
 * newline that a Secret got from a file. */
static void note_secret(struct csi_job *j, struct str value)
{
    while (value.n && (value.p[value.n - 1] == '\n' || value.p[value.n - 1] == ' ')) value.n--;
    if (value.n) mp_put_str(&j->secrets, value);
}

int csi_job_secrets(struct csi_job *j, const char *field, struct csi_entries *out,
                    struct error *err)
{
    struct mp ref = mp_get(j->source, field);
    struct str name = mp_str(mp_get(ref, "name"));
    struct str ns = j->volume_spec.type == MP_MAP ? csi_field(ref, "namespace")
                                                  : csi_field(j->record, "namespace");
    if (!name.n) return 0;
    if (name_check_dns_label(ns) || name_check_dns_subdomain(name))
        return error_set(err, E_INVALID, "%s is not a valid Secret name", field);
    mem_auto char *path =
        mem_printf("/api/v1/namespaces/%.*s/secrets/%.*s", STR_ARGS(ns), STR_ARGS(name));
    struct buf buf_auto secret = BUF_INIT, value = BUF_INIT;
    if (api_get(j->csi->options.api, path, &secret, err) < 0)
        return error_wrap(err, E_IO, "cannot read the Secret %.*s/%.*s that %s names", STR_ARGS(ns),
                          STR_ARGS(name), field);
    mp_each(it, mp_get(mp_read_buf(&secret), "data")) {
        buf_clear(&value);
        bool text =
            base64_decode(mp_str(it.value), &value) &&
            (!value.len || (str_is_utf8(buf_str(&value)) && strlen(value.data) == value.len));
        if (!text)
            return error_set(err, E_INVALID,
                             "%.*s of the Secret %.*s/%.*s is binary, but drivers take only text",
                             STR_ARGS(it.key), STR_ARGS(ns), STR_ARGS(name));
        note_secret(j, buf_str(&value));
        entries_set(j, out, it.key, buf_str(&value), false);
    }
    return 0;
}

/* --- the pod --- */

static int put_token(struct csi_job *j, struct mp request, struct record_list *out,
                     struct error *err)
{
    const struct api_token_request mount_request = {
        .ns = csi_field(j->record, "namespace"),
        .pod = csi_field(j->record, "pod"),
        .pod_uid = csi_field(j->record, "uid"),
        .account = csi_field(j->record, "account"),
        .audience = csi_field(request, "audience"),
        .life_s = mp_i64(mp_get(request, "expirationSeconds"), TOKEN_LIFE_S),
    };
    struct buf buf_auto answer = BUF_INIT;
    if (api_request_token(j->csi->options.api, &mount_request, &answer, err) < 0)
        return error_wrap(err, E_IO, "cannot get a token for the driver");
    struct mp status = mp_get(mp_read_buf(&answer), "status");
    note_secret(j, csi_field(status, "token"));
    record_list_add_pair(
        out, mount_request.audience,
        RECORD(FIELD_TEXT("token", csi_field(status, "token")),
               FIELD_TEXT("expirationTimestamp", csi_field(status, "expirationTimestamp"))));
    return 0;
}

static void add_pod_info(const struct csi_job *j, struct csi_entries *context)
{
    static const char *const fields[][2] = {{POD_INFO "pod.name", "pod"},
                                            {POD_INFO "pod.namespace", "namespace"},
                                            {POD_INFO "pod.uid", "uid"},
                                            {POD_INFO "serviceAccount.name", "account"}};
    for (size_t i = 0; i < COUNT_OF(fields); i++)
        entries_set(j, context, str_of(fields[i][0]), csi_field(j->record, fields[i][1]), true);
    entries_set(j, context, STR(POD_INFO "ephemeral"),
                j->volume_spec.type == MP_MAP ? STR("false") : STR("true"), true);
}

int csi_job_pod_context(struct csi_job *j, struct csi_entries *context, struct csi_entries *secrets,
                        struct error *err)
{
    struct mp requests = mp_get(j->settings, "tokenRequests");
    record_list_auto struct record_list tokens = {0};
    struct buf buf_auto json = BUF_INIT;
    if (mp_bool(mp_get(j->settings, "podInfoOnMount"), false)) add_pod_info(j, context);
    if (!requests.count) return 0;
    mp_each(it, requests) {
        int rc = put_token(j, it.value, &tokens, err);
        if (rc < 0) return rc;
    }
    record_write_json(&json, RECORD(FIELD_PAIRS(&tokens)));
    bool as_secret = mp_bool(mp_get(j->settings, "serviceAccountTokenInSecrets"), false);
    entries_set(j, as_secret ? secrets : context, STR(POD_INFO "serviceAccount.tokens"),
                buf_str(&json), true);
    return 0;
}

/* --- calls and Events --- */

int csi_job_call(struct csi_job *j, enum csi_method method, const void *request, void *answer,
                 struct error *err)
{
    struct csi_call call = {method, j->driver.endpoint, request, &j->secrets, 0};
    int rc = csi_call(j->csi, &call, answer, err);
    j->status = call.status;
    return rc < 0 ? error_wrap(err, rc, "CSI driver %s", j->driver.name) : 0;
}

void csi_event(const struct csi *c, struct mp record, bool warning, const char *reason,
               const char *text)
{
    const struct csi_event event = {csi_field(record, "namespace"),
                                    csi_field(record, "pod"),
                                    csi_field(record, "uid"),
                                    warning,
                                    reason,
                                    text};
    c->options.event(c->options.ctx, &event);
}
