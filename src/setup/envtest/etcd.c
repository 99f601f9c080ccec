#include "setup/envtest/etcd.h"

#include "base/files.h"
#include "base/mem.h"
#include "client/session.h"
#include "net/http_server/http_server.h"
#include "proto/record/record.h"

#include <stdlib.h>
#include <uv.h>

#define STORAGE_PATH "/logship/storage"

static int etcd_parse_url(const char *text, struct server_url *out, struct error *err)
{
    if (!strchr(text, ',') && !server_url_parse(text, out, err) && !out->secure) return 0;
    return error_set(err, E_INVALID, "etcd needs one URL of the form http://HOST:PORT, not '%s'",
                     text);
}

static void etcd_handle(void *ctx, struct http_exchange *x)
{
    const struct envtest_storage *storage = ctx;
    buf_auto struct buf json = BUF_INIT;
    int status = 200;
    if (str_is(http_path(x), "/health")) {
        record_write_json(&json, RECORD(FIELD_TEXT("health", "true")));
    } else if (str_is(http_path(x), STORAGE_PATH)) {
        record_write_json(&json, RECORD(FIELD_TEXT("dir", storage->dir),
                                        FIELD_BOOL("noSync", storage->no_sync),
                                        FIELD_INT("maxRequestBytes", storage->max_request_bytes)));
    } else {
        status = 501;
        record_write_json(
            &json,
            RECORD(FIELD_TEXT(
                "error", "Logship does not serve etcd's API; set TEST_ASSET_ETCD to a real etcd")));
    }
    http_reply(x, status, "application/json", NULL, json.data, json.len);
}

int envtest_etcd_run(const char *url, struct envtest_storage storage, struct error *err)
{
    struct server_url parts = {0};
    int rc = etcd_parse_url(url, &parts, err);
    if (!rc) rc = files_make_dirs(storage.dir, err);
    if (rc) return rc;
    mem_auto char *dir = realpath(storage.dir, NULL);
    if (!dir) return files_errno(err, "resolve", storage.dir);
    storage.dir = dir;
    struct http_server *server;
    const struct http_server_options options = {.loop = uv_default_loop(),
                                                .address = parts.address,
                                                .handle = etcd_handle,
                                                .ctx = &storage};
    rc = http_server_start(&server, &options, err);
    if (!rc) uv_run(options.loop, UV_RUN_DEFAULT);
    return rc;
}

int envtest_etcd_ask(const char *url, struct envtest_storage *out, struct error *err)
{
    struct server_url parts = {0};
    session_auto struct session *s = NULL;
    session_answer_auto struct session_answer answer = {0};
    int rc = etcd_parse_url(url, &parts, err);
    if (!rc) rc = session_open_at(parts.address, NULL, "logship-envtest", &s, err);
    if (!rc)
        rc = session_request(s, SESSION_CALL(.path = STORAGE_PATH, .once = true), &answer, err);
    if (rc || answer.status == 404) return rc;
    if (answer.status != 200) return session_refusal(s, &answer, NULL, err);
    struct mp storage = mp_read_buf(&answer.packed);
    struct str dir = mp_str(mp_get(storage, "dir"));
    if (!str_starts(dir, "/")) return error_set(err, E_INVALID, "%s is not etcd", url);
    *out = (struct envtest_storage){.dir = istr_get(dir),
                                    .no_sync = mp_bool(mp_get(storage, "noSync"), false),
                                    .max_request_bytes =
                                        (unsigned)mp_i64(mp_get(storage, "maxRequestBytes"), 0)};
    return 0;
}
