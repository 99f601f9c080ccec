/* Validation rules for Secrets and ConfigMaps. */
#include "kube/validation/checker.h"

#include "base/mem.h"
#include "proto/codec/base64.h"
#include "proto/codec/json.h"

enum { CONFIG_BYTES_MAX = 1024 * 1024 };

static size_t config_bytes(struct mp map, bool base64)
{
    size_t total = 0;
    mp_each(it, map) {
        struct str text = mp_str(it.value);
        size_t padding = 0;
        while (base64 && padding < 2 && padding < text.n && text.p[text.n - 1 - padding] == '=')
            padding++;
        total += base64 ? text.n / 4 * 3 - padding : text.n;
    }
    return total;
}

static void config_keys(struct checker *c, const char *field, struct mp map, struct mp other)
{
    mp_each(it, map) {
        mem_auto char *at = mem_printf("%s[%.*s]", field, STR_ARGS(it.key));
        const char *wrong = name_check_config_key(it.key);
        if (wrong) check_invalid_str(c, at, it.key, wrong);
        if (mp_get_str(other, it.key).type != MP_END)
            check_add(c, "FieldValueInvalid", at,
                      "Invalid value: %s: duplicate of key present in %s", check_quote(c, it.key),
                      "binaryData");
    }
}

/* Once `immutable` is true, neither that field nor the data can change. */
static void config_immutable(struct checker *c, const struct check_scope *at)
{
    static const char *const fields[] = {"data", "binaryData"};
#define IMMUTABLE_RULE "field is immutable when `immutable` is set"
    if (!check_is_update(c) || !mp_bool(mp_get(at->old, "immutable"), false)) return;
    if (!mp_bool(check_get(at, "immutable"), false))
        check_forbidden(c, "immutable", IMMUTABLE_RULE);
    for (size_t i = 0; i < COUNT_OF(fields); i++) {
        struct mp now = mp_get(at->object, fields[i]), old = mp_get(at->old, fields[i]);
        if (check_empty(now) && check_empty(old)) continue;
        if (!mp_same(now, old)) check_forbidden(c, fields[i], IMMUTABLE_RULE);
    }
}

check_fn check_configmap;
void check_configmap(struct checker *c, const struct check_scope *at)
{
    struct mp data = check_get(at, "data"), binary = check_get(at, "binaryData");
    config_keys(c, "data", data, binary);
    config_keys(c, "binaryData", binary, (struct mp){0});
    if (config_bytes(data, false) + config_bytes(binary, true) > CONFIG_BYTES_MAX)
        check_add(c, "FieldValueTooLong", "[]", "Too long: may not be more than %d bytes",
                  CONFIG_BYTES_MAX);
    config_immutable(c, at);
}

/* The keys that each type of Secret requires. If `any` is set, one of the two keys is enough. If `json` is set, the
 * value must be a JSON object. */
static const struct secret_type {
    const char *type, *keys[2];
    bool any, json;
} secret_types[] = {
    {.type = "kubernetes.io/dockercfg", .keys = {".dockercfg"}, .json = true},
    {.type = "kubernetes.io/dockerconfigjson", .keys = {".dockerconfigjson"}, .json = true},
    {.type = "kubernetes.io/basic-auth", .keys = {"username", "password"}, .any = true},
    {.type = "kubernetes.io/ssh-auth", .keys = {"ssh-privatekey"}},
    {.type = "kubernetes.io/tls", .keys = {"tls.crt", "tls.key"}},
};

static void secret_json(struct checker *c, const char *at, struct mp value)
{
    struct buf text buf_auto = BUF_INIT, doc buf_auto = BUF_INIT;
    struct error err;
    /* schema_prune has already rejected invalid base64. */
    if (!base64_decode(mp_str(value), &text)) return;
    int rc = json_parse(text.data, text.len, &doc, &err);
    if (!rc && mp_read_buf(&doc).type != MP_MAP && mp_read_buf(&doc).type != MP_NIL)
        rc = error_set(&err, E_INVALID, "must be a JSON object");
    if (rc)
        check_add(c, "FieldValueInvalid", at, "Invalid value: \"<secret contents redacted>\": %s",
                  err.text);
}

static void secret_keys(struct checker *c, const struct secret_type *t, struct mp data)
{
    bool has[2];
    /* For an SSH key, an empty value counts as missing. */
    bool needs_content = !strcmp(t->type, "kubernetes.io/ssh-auth");
    for (int i = 0; i < 2; i++) {
        struct mp value = t->keys[i] ? mp_get(data, t->keys[i]) : (struct mp){0};
        has[i] = needs_content ? mp_str(value).n > 0 : value.type != MP_END;
    }
    for (int i = 0; i < 2 && t->keys[i]; i++) {
        mem_auto char *at = mem_printf("data[%s]", t->keys[i]);
        if (!has[i] && !(t->any && has[!i])) check_required(c, at, NULL);
        if (has[i] && t->json) secret_json(c, at, mp_get(data, t->keys[i]));
    }
}

check_fn check_secret;
void check_secret(struct checker *c, const struct check_scope *at)
{
    struct mp data = check_get(at, "data"), type = check_get(at, "type");
    config_keys(c, "data", data, (struct mp){0});
    if (config_bytes(data, true) > CONFIG_BYTES_MAX)
        check_add(c, "FieldValueTooLong", "data", "Too long: may not be more than %d bytes",
                  CONFIG_BYTES_MAX);
    for (size_t i = 0; i < COUNT_OF(secret_types); i++)
        if (mp_is(type, secret_types[i].type)) secret_keys(c, &secret_types[i], data);
    struct mp annotations = mp_path(at->object, "metadata.annotations");
    if (mp_is(type, "kubernetes.io/service-account-token") &&
        check_empty(mp_get(annotations, "kubernetes.io/service-account.name")))
        check_required(c, "metadata.annotations[kubernetes.io/service-account.name]", NULL);
    config_immutable(c, at);
}
