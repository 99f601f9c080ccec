#include "master/process/token_issuer.h"

#include "api/auth/credentials/account_claims.h"
#include "api/encoding/seal.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "base/trace.h"
#include "net/tls/jwt.h"
#include "net/tls/pki.h"
#include "proto/codec/base64.h"
#include "proto/object/object_fields.h"

static void add_data(struct record_list *data, const char *key, struct str bytes)
{
    buf_auto struct buf text = BUF_INIT;
    base64_encode(bytes, &text);
    record_list_add_pair(data, str_of(key), FIELD_TEXT(NULL, &text));
}

static void put_token(const struct master_token_issuer *m, const struct object *account,
                      struct str secret, struct record_list *data)
{
    char uid[UID_TEXT];
    uid_text(&account->id->uid, uid);
    struct account_claims claims = {.ns = istr_str(account->id->ns),
                                    .name = object_name(account),
                                    .uid = str_of(uid),
                                    .secret = secret};
    buf_auto struct buf json = BUF_INIT, token = BUF_INIT;
    account_claims_write(&claims, &json);
    jwt_sign(m->key, buf_str(&json), &token);
    add_data(data, "token", buf_str(&token));
}

/* Returns a new reference to the decrypted body of the Secret, or NULL if it cannot be decrypted. */
static struct doc *body_in_clear(const struct master_token_issuer *m, const struct object *account,
                                 struct str secret, const struct doc *body)
{
    struct object *sealed = object_new(ident_new(kind_secret, account->id->ns, secret),
                                       doc_ref((struct doc *)body), NULL);
    struct error err = {0};
    struct object *open = seal_decrypt(m->seal_key, sealed, &err);
    struct doc *clear = open ? doc_ref(open->body) : NULL;
    if (!open) trace_error("core", "cannot issue a service account token: %s", err.text);
    object_unref(open);
    object_unref(sealed);
    return clear;
}

static struct doc *issue(const struct token_issuer *base, const struct object *account,
                         struct str secret, const struct doc *body)
{
    const struct master_token_issuer *m = container_of(base, struct master_token_issuer, base);
    struct doc *clear = body_in_clear(m, account, secret, body);
    if (!clear) return NULL;
    record_list_auto struct record_list data = {0};
    add_data(&data, "ca.crt", buf_str(&m->ca));
    add_data(&data, "namespace", istr_str(account->id->ns));
    put_token(m, account, secret, &data);
    struct doc *filled =
        edit_field(clear, FIELD_MAP("data", FIELD_PAIRS(&data),
                                    FIELD_OTHERS(doc_path(clear, "data")), FIELD_REMOVED("ca.crt"),
                                    FIELD_REMOVED("namespace"), FIELD_REMOVED("token")));
    doc_unref(clear);
    return seal_encrypt(m->seal_key, filled, NULL);
}

static struct str root_ca(const struct token_issuer *base)
{
    const struct master_token_issuer *m = container_of(base, struct master_token_issuer, base);
    return buf_str(&m->ca);
}

static bool has_certificate(const struct token_issuer *base, struct object *secret)
{
    const struct master_token_issuer *m = container_of(base, struct master_token_issuer, base);
    buf_auto struct buf certificate = BUF_INIT, key = BUF_INIT;
    struct error err = {0};
    struct object *open = seal_decrypt(m->seal_key, secret, &err);
    /* The Secret is encrypted with another key, so it cannot be checked. */
    if (!open) return true;
    struct mp data = doc_path(open->body, "data");
    bool good = base64_decode(mp_str(mp_get(data, "tls.crt")), &certificate) &&
                base64_decode(mp_str(mp_get(data, "tls.key")), &key) &&
                !pki_check_pair(buf_str(&certificate), buf_str(&key), &err);
    object_unref(open);
    return good;
}

/* Returns whether a token Secret must be reissued, because its token was signed with a key that is no longer the active
 * one, or its ca.crt is not the current one. A token that names none of our keys was put there by someone else, so it
 * is never replaced. */
static bool is_outdated(const struct token_issuer *base, struct object *secret)
{
    const struct master_token_issuer *m = container_of(base, struct master_token_issuer, base);
    buf_auto struct buf token = BUF_INIT, ca = BUF_INIT;
    struct object *open = seal_decrypt(m->seal_key, secret, NULL);
    if (!open) return false;
    struct mp data = doc_path(open->body, "data");
    bool has_token = base64_decode(mp_str(mp_get(data, "token")), &token);
    bool has_ca = base64_decode(mp_str(mp_get(data, "ca.crt")), &ca);
    object_unref(open);
    if (!has_token) return false;
    int place = jwt_key_index(m->key, buf_str(&token));
    return place > 0 || (place == 0 && (!has_ca || !str_eq(buf_str(&ca), buf_str(&m->ca))));
}

int master_token_issuer_open(struct master_token_issuer *m, const struct jwt_key *key,
                             const struct seal_keys *seal_key, const char *ca_file,
                             struct error *err)
{
    *m = (struct master_token_issuer){
        .base = {issue, root_ca, has_certificate, is_outdated}, .key = key, .seal_key = seal_key};
    return text_file_read(ca_file, &m->ca, err);
}
