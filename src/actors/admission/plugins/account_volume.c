#include "actors/admission/plugins/account_volume.h"

#include "actors/admission/issuers/account_tokens.h"
#include "proto/codec/json.h"
#include "proto/object/condition.h"
#include "proto/object/named.h"
#include "proto/record/record.h"

#include <assert.h>
#include <stdio.h>

enum { VOLUME_NAME_MAX = 300 };

/* The expiration of exactly 3607 seconds signals to the API server that the program in the pod may not expect its token
 * to expire (api/auth/endpoints/token_request.c). */
static const char bound_source[] =
    "{\"projected\":{\"sources\":["
    "{\"serviceAccountToken\":{\"expirationSeconds\":3607,\"path\":\"token\"}},"
    "{\"configMap\":{\"items\":[{\"key\":\"ca.crt\",\"path\":\"ca.crt\"}],\"name\":\"" ROOT_CA
    "\"}},"
    "{\"downwardAPI\":{\"items\":[{\"fieldRef\":{\"apiVersion\":\"v1\",\"fieldPath\":"
    "\"metadata.namespace\"},\"path\":\"namespace\"}]}}],\"defaultMode\":420}}";

bool node_needs_token_secrets(const struct object *node)
{
    static const char *const first_release[] = {"runc://", "crun://", "oci://"};
    if (!node) return false;
    struct str runtime = mp_str(status_path(node->status, "nodeInfo.containerRuntimeVersion"));
    for (size_t i = 0; i < COUNT_OF(first_release); i++)
        if (str_starts(runtime, first_release[i]))
            return status_condition_is_true(node->status, "Ready");
    return false;
}

/* Appends "-1", "-2" ... until no volume has the name. */
static void name_make_free(struct mp volumes, char name[VOLUME_NAME_MAX])
{
    size_t n = strlen(name);
    for (unsigned i = 1; named_item(volumes, str_of(name)).type != MP_END; i++)
        snprintf(name + n, VOLUME_NAME_MAX - n, "-%u", i);
}

static void copy_name(struct mp volume, char name[VOLUME_NAME_MAX])
{
    struct str own = mp_str(mp_get(volume, "name"));
    snprintf(name, VOLUME_NAME_MAX, "%.*s", STR_ARGS(own));
}

/* --- mounts --- */

static bool put_mounts(void *ctx, struct mp container, struct buf *out)
{
    const char *volume = ctx;
    struct mp mounts = mp_get(container, "volumeMounts");
    mp_each(it, mounts) {
        if (!mp_is(mp_get(it.value, "mountPath"), TOKEN_MOUNT)) continue;
        mp_put(out, container); /* The container has its own mount at this path. */
        return false;
    }
    struct record_field mount = RECORD(FIELD_TEXT("name", volume), FIELD_BOOL("readOnly", true),
                                       FIELD_TEXT("mountPath", TOKEN_MOUNT));
    record_write(out, RECORD(FIELD_OTHERS(container),
                             FIELD_ARRAY("volumeMounts", FIELD_ITEMS_OF(mounts), mount)));
    return true;
}

static bool mount_in_containers(struct admission_request *r, char *volume)
{
    bool mounted = admission_each_container(r, "spec.initContainers", put_mounts, volume);
    return admission_each_container(r, "spec.containers", put_mounts, volume) || mounted;
}

/* Appends a volume to the pod. `source` is a map whose only key is the volume source, such as "projected". */
static void add_volume(struct admission_request *r, const char *name, struct mp source)
{
    admission_set_field(r, FIELD_ARRAY("spec.volumes",
                                       FIELD_ITEMS_OF(mp_path(r->body, "spec.volumes")),
                                       RECORD(FIELD_TEXT("name", name), FIELD_ITEMS_OF(source))));
}

/* --- bound tokens --- */

/* Finds the token volume that the pod already has, as a pod copied from another pod does, or generates a name for a new
 * one. The name is derived from the account's UID, because pods from one template must stay identical. */
static void name_bound(struct mp volumes, const struct object *account, char name[VOLUME_NAME_MAX],
                       bool *exists)
{
    static const char letters[] = "bcdfghjklmnpqrstvwxz2456789";
    enum { RANDOM = 5 };
    *exists = true;
    mp_each(it, volumes) {
        copy_name(it.value, name);
        if (str_starts(str_of(name), TOKEN_VOLUME_PREFIX)) return;
    }
    *exists = false;
    size_t n = (size_t)snprintf(name, VOLUME_NAME_MAX, "%s", TOKEN_VOLUME_PREFIX);
    for (unsigned i = 0; i < RANDOM; i++)
        name[n++] = letters[account->id->uid.bytes[i] % (sizeof letters - 1)];
    name[n] = '\0';
}

static bool mount_bound(struct admission_request *r, const struct object *account)
{
    char volume[VOLUME_NAME_MAX];
    buf_auto struct buf source = BUF_INIT;
    bool exists;
    name_bound(mp_path(r->body, "spec.volumes"), account, volume, &exists);
    if (!mount_in_containers(r, volume) || exists) return true;
    int rc = json_parse(bound_source, sizeof bound_source - 1, &source, NULL);
    assert(rc == 0);
    add_volume(r, volume, mp_read_buf(&source));
    return true;
}

/* --- Secrets --- */

/* Returns the first Secret listed by the ServiceAccount that exists and holds the account's token, or NULL. */
static struct object *secret_of(struct world *w, const struct object *account)
{
    struct mp secrets = doc_path(account->body, "secrets");
    mp_each(it, secrets) {
        struct object *o =
            world_get(w, kind_secret, account->id->ns, mp_str(mp_get(it.value, "name")));
        if (o && token_is_of(o, account)) return o;
    }
    return NULL;
}

/* Finds the pod's volume for this Secret and sets *exists, or generates an unused name for a new volume. Dots are
 * replaced because volume names may not contain them. */
static void name_secret(struct mp volumes, struct str secret, char name[VOLUME_NAME_MAX],
                        bool *exists)
{
    *exists = true;
    mp_each(it, volumes) {
        if (!str_eq(mp_str(mp_path(it.value, "secret.secretName")), secret)) continue;
        copy_name(it.value, name);
        return;
    }
    *exists = false;
    snprintf(name, VOLUME_NAME_MAX, "%.*s", STR_ARGS(secret));
    for (char *p = name; *p; p++)
        if (*p == '.') *p = '-';
    name_make_free(volumes, name);
}

static void put_secret_source(struct str secret, struct buf *out)
{
    enum { VOLUME_MODE = 0644 };
    record_write(out, RECORD(FIELD_MAP("secret", FIELD_TEXT("secretName", secret),
                                       FIELD_INT("defaultMode", VOLUME_MODE))));
}

static bool mount_secret(struct admission_request *r, const struct object *account)
{
    const struct object *secret = secret_of(r->world, account);
    if (!secret) {
        result_refuse(&r->out->result, 500, "ServerTimeout",
                      "No API token found for service account \"%s\", retry after the token is "
                      "automatically created and added to the service account",
                      account->id->name);
        r->out->result.retry_after_s = 1;
        return false;
    }
    char volume[VOLUME_NAME_MAX];
    buf_auto struct buf source = BUF_INIT;
    bool exists;
    name_secret(mp_path(r->body, "spec.volumes"), object_name(secret), volume, &exists);
    if (!mount_in_containers(r, volume) || exists) return true;
    put_secret_source(object_name(secret), &source);
    add_volume(r, volume, mp_read_buf(&source));
    return true;
}

bool account_volume_mount(struct admission_request *r, const struct object *account)
{
    return r->token_secrets ? mount_secret(r, account) : mount_bound(r, account);
}
