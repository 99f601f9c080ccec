#include "node/api/api_calls.h"

#include "base/clock.h"
#include "base/mem.h"
#include "node/api/api_cache.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"
#include "proto/scalar/names.h"

enum { CALL_MS = 10000 };

int api_status(int status, int wanted, const struct buf *answer, struct error *err)
{
    if (status == wanted) return 0;
    struct str text = mp_str(mp_get(mp_read_buf(answer), "message"));
    int code = status == 404                    ? E_NOTFOUND
               : status == 403 || status == 401 ? E_DENIED
               : status == 409                  ? E_CONFLICT
               : status == 422                  ? E_INVALID
                                                : E_IO;
    if (!text.n) return error_set(err, code, "the masters answered with status %d", status);
    return error_set(err, code, "%.*s", STR_ARGS(text));
}

int api_write(struct node_api *api, const char *method, const char *path, struct str body,
              struct buf *answer, struct error *err)
{
    struct buf buf_auto json = BUF_INIT, unread = BUF_INIT;
    if (!api) return error_set(err, E_UNSUPPORTED, "this node has no access to the API");
    if (!answer) answer = &unread;
    if (body.n) json_write(mp_read(body.p, body.n), &json);
    int rc = node_api_call(api, method, path, buf_str(&json), CALL_MS, answer, err);
    return rc < 0 ? rc : api_status(rc, strcmp(method, "POST") == 0 ? 201 : 200, answer, err);
}

int api_get(struct node_api *api, const char *path, struct buf *answer, struct error *err)
{
    return api_write(api, "GET", path, (struct str){0}, answer, err);
}

int api_get_shared(struct node_api *api, const char *path, bool is_fresh, struct buf *answer,
                   struct error *err)
{
    struct api_cached got = {.asked_ms = clock_now_ms()};
    if (!api) return api_get(api, path, answer, err);
    if (is_fresh || !api_cache_find(node_api_cache(api), path, got.asked_ms, &got, answer)) {
        got.rc = api_get(api, path, answer, &got.err);
        got.answered_ms = clock_now_ms();
        api_cache_keep(node_api_cache(api), path, &got, buf_str(answer));
    }
    if (got.rc && err) *err = got.err;
    return got.rc;
}

static void put_token_request(const struct api_token_request *token_request, struct buf *b)
{
    struct record_field bound = FIELD_MAP(
        "boundObjectRef", FIELD_TEXT("apiVersion", "v1"), FIELD_TEXT("kind", "Pod"),
        FIELD_TEXT("name", token_request->pod), FIELD_TEXT("uid", token_request->pod_uid));
    struct record_field spec = FIELD_MAP(
        "spec", FIELD_ARRAY("audiences", OMIT_EMPTY(FIELD_TEXT(NULL, token_request->audience))),
        FIELD_INT("expirationSeconds", token_request->life_s), bound);
    record_write(b, RECORD(FIELD_TEXT("apiVersion", "authentication.k8s.io/v1"),
                           FIELD_TEXT("kind", "TokenRequest"), spec));
}

int api_request_token(struct node_api *api, const struct api_token_request *token_request,
                      struct buf *answer, struct error *err)
{
    struct str account = token_request->account.n ? token_request->account : STR("default");
    if (name_check_dns_subdomain(account))
        return error_set(err, E_INVALID, "invalid serviceAccountName \"%.*s\"", STR_ARGS(account));
    mem_auto char *path = mem_printf("/api/v1/namespaces/%.*s/serviceaccounts/%.*s/token",
                                     STR_ARGS(token_request->ns), STR_ARGS(account));
    struct buf buf_auto body = BUF_INIT;
    put_token_request(token_request, &body);
    int rc = api_write(api, "POST", path, buf_str(&body), answer, err);
    if (rc == 0 && !mp_str(mp_path(mp_read_buf(answer), "status.token")).n)
        return error_set(err, E_INVALID, "the masters answered without a token");
    return rc;
}
