/* Serves OpenID Connect discovery, which publishes the issuer and public key of service account tokens for programs
 * that verify those tokens themselves. */
#include "api/auth/credentials/account_issuer.h"
#include "api/auth/endpoints/handlers.h"
#include "api/server/reply.h"
#include "net/tls/jwt.h"
#include "proto/record/record.h"

static void openid_reply(struct request *r, const char *type, const struct buf *json)
{
    buf_puts(&r->headers, "Cache-Control: public, max-age=3600\r\n");
    http_reply(r->x, 200, type, r->headers.data, json->data, json->len);
}

void openid_configuration(struct request *r)
{
    buf_auto struct buf json = BUF_INIT, keys = BUF_INIT;
    if (!r->api->options.account_key) {
        reply_no_such_path(r);
        return;
    }
    const struct jwt_key *key = r->api->options.account_key;
    struct str host = request_host(r);
    const char *jwks_uri = account_issuer_jwks_uri();
    if (jwks_uri)
        buf_puts(&keys, jwks_uri);
    else
        buf_printf(&keys, "https://%.*s/openid/v1/jwks", STR_ARGS(host));
    record_write_json(
        &json,
        RECORD(FIELD_TEXT("issuer", account_issuer()), FIELD_TEXT("jwks_uri", &keys),
               FIELD_ARRAY("response_types_supported", FIELD_TEXT(NULL, "id_token")),
               FIELD_ARRAY("subject_types_supported", FIELD_TEXT(NULL, "public")),
               FIELD_ARRAY("id_token_signing_alg_values_supported",
                           FIELD_IF(jwt_uses_algorithm(key, "ES256"), FIELD_TEXT(NULL, "ES256")),
                           FIELD_IF(jwt_uses_algorithm(key, "RS256"), FIELD_TEXT(NULL, "RS256")))));
    openid_reply(r, "application/json", &json);
}

void openid_keys(struct request *r)
{
    buf_auto struct buf json = BUF_INIT;
    if (!r->api->options.account_key) {
        reply_no_such_path(r);
        return;
    }
    buf_auto struct buf keys = BUF_INIT; /* The JSON keys, separated by commas. */
    jwt_put_public(r->api->options.account_key, &keys);
    record_write_json(&json, RECORD(FIELD_ARRAY("keys", FIELD_JSON(NULL, &keys))));
    openid_reply(r, "application/jwk-set+json", &json);
}
