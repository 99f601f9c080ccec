/* The ServiceAccount admission plugin. It assigns a ServiceAccount to every pod, and mounts the account's token at the
 * path where clients expect it. */
#include "actors/admission/plugins/account_volume.h"
#include "proto/object/pod.h"

#include <stdio.h>

static void set_str(struct admission_request *r, const char *path, struct str text)
{
    buf_auto struct buf value = BUF_INIT;
    mp_put_str(&value, text);
    admission_set(r, path, &value);
}

/* Sets both spec.serviceAccountName and its deprecated alias spec.serviceAccount. */
static void name_account(struct admission_request *r)
{
    struct mp spec = mp_get(r->body, "spec");
    struct str name = mp_str(mp_get(spec, "serviceAccountName"));
    if (!name.n) name = mp_str(mp_get(spec, "serviceAccount"));
    if (!name.n) name = STR("default");
    char kept[256]; /* The name is copied, because admission_set moves the body. */
    snprintf(kept, sizeof kept, "%.*s", STR_ARGS(name));
    if (!mp_is(mp_get(spec, "serviceAccountName"), kept))
        set_str(r, "spec.serviceAccountName", str_of(kept));
    if (!mp_is(mp_path(r->body, "spec.serviceAccount"), kept))
        set_str(r, "spec.serviceAccount", str_of(kept));
}

static bool wants_token(struct mp spec, const struct object *account)
{
    struct mp pod = mp_get(spec, "automountServiceAccountToken");
    if (pod.type == MP_BOOL) return pod.b;
    return mp_bool(doc_path(account->body, "automountServiceAccountToken"), true);
}

/* Returns whether a map at any depth of `value` has this key. */
static bool has_key(struct mp value, const char *key)
{
    mp_each(it, value)
        if ((value.type == MP_MAP && str_is(it.key, key)) || has_key(it.value, key)) return true;
    return false;
}

/* A mirror pod already runs on its node, so nothing is added to it. It may not refer to ServiceAccounts, Secrets,
 * tokens or ResourceClaims, which only the API could provide. */
static bool admit_mirror(struct admission_request *r)
{
    struct mp spec = mp_get(r->body, "spec");
    static const char *const secrets[] = {"secretName", "secretRef", "secretKeyRef",
                                          "imagePullSecrets"};
    if (mp_str(mp_get(spec, "serviceAccountName")).n)
        return admission_forbid(r, "a mirror pod may not reference service accounts");
    for (unsigned i = 0; i < COUNT_OF(secrets); i++)
        if (has_key(spec, secrets[i]))
            return admission_forbid(r, "a mirror pod may not reference secrets");
    if (has_key(mp_get(spec, "volumes"), "serviceAccountToken"))
        return admission_forbid(r, "a mirror pod may not use ServiceAccountToken volume "
                                   "projections");
    if (mp_items(mp_get(spec, "resourceClaims")).left)
        return admission_forbid(r, "a mirror pod may not reference resource claims");
    return true;
}

bool admit_account(struct admission_request *r)
{
    struct mp annotations = mp_path(r->body, "metadata.annotations");
    if (mp_get(annotations, MIRROR_ANNOTATION).type != MP_END) return admit_mirror(r);
    name_account(r);
    if (!r->issuer) return true;
    struct mp spec = mp_get(r->body, "spec");
    struct str name = mp_str(mp_get(spec, "serviceAccountName"));
    const struct object *account = world_get(r->world, kind_serviceaccount, r->actor->ns, name);
    if (!account)
        return admission_forbid(r,
                                "error looking up service account %s/%.*s: serviceaccount "
                                "\"%.*s\" not found",
                                r->actor->ns, STR_ARGS(name), STR_ARGS(name));
    if (wants_token(spec, account) && !account_volume_mount(r, account)) return false;
    struct mp pull = doc_path(account->body, "imagePullSecrets");
    if (pull.count && !mp_path(r->body, "spec.imagePullSecrets").count) {
        buf_auto struct buf value = BUF_INIT;
        mp_put(&value, pull);
        admission_set(r, "spec.imagePullSecrets", &value);
    }
    return true;
}
