/* The masters' API as a table of answers, for tests of what volumes need of it. It takes the place of
 * the node's real client. */
#pragma once

#include "node/api/api_cache.h"
#include "node/api/node_api.h"
#include "node/volumes/volumes_fixture.h"

#include <fnmatch.h>

struct answer {
    const char *request; /* "GET /path", as a pattern */
    int status;          /* or E_* */
    const char *json;
};

static const struct answer *answers; /* ends with an empty one */
static struct buf calls;             /* a line for each: method, path, body */

/* The real one would take what stands in for `api` for its own. */
bool node_api_token_is_outdated(struct node_api *api, struct str token)
{
    (void)api, (void)token;
    return false;
}

static struct api_cache *cache;

struct api_cache *node_api_cache(struct node_api *api)
{
    (void)api;
    return cache;
}

int node_api_call(struct node_api *api, const char *method, const char *path, struct str json_body,
                  unsigned timeout_ms, struct buf *answer, struct error *err)
{
    assert_non_null(api);
    assert_true(timeout_ms > 0);
    buf_printf(&calls, "%s %s %.*s\n", method, path, (int)json_body.n,
               json_body.n ? json_body.p : "");
    mem_auto char *request = mem_printf("%s %s", method, path);
    for (const struct answer *a = answers; a->request; a++) {
        if (fnmatch(a->request, request, 0)) continue;
        if (a->status < 0) return error_set(err, a->status, "no master answers");
        struct buf buf_auto b = BUF_INIT;
        fixture_json(&b, a->json);
        buf_append(answer, b.data, b.len);
        return a->status;
    }
    fail_msg("unexpected call: %s", request);
    return E_IO;
}

static inline void api_open(struct fixture *s, const char *body, const struct answer *table)
{
    fixture_open(s, body, "[]");
    s->v.api = (struct node_api *)s; /* only compared with NULL */
    answers = table;
    cache = api_cache_new();
    buf_clear(&calls);
}

static inline void api_close(struct fixture *s)
{
    fixture_close(s);
    api_cache_free(cache);
    buf_free(&calls);
}

static inline void expect_failure(struct fixture *s, const char *text)
{
    s->err = (struct error){0};
    assert_true(volumes_make(&s->v, &s->err) < 0);
    if (!strstr(s->err.text, text)) fail_msg("\"%s\" is not in \"%s\"", text, s->err.text);
}

#define GET_PV "GET /api/v1/persistentvolumes/pvc-1"
/* A volume that was made on demand. */
#define ON_DEMAND(node, dir, phase)                                                                \
    "{\"metadata\":{\"name\":\"pvc-1\",\"uid\":\"pv-uid\",\"annotations\":{"                       \
    "\"pv.kubernetes.io/provisioned-by\":\"logship.io/local-path\",\"logship.io/node\":\"" node    \
    "\"}},"                                                                                        \
    "\"spec\":{\"claimRef\":{\"uid\":\"u1\"},\"persistentVolumeReclaimPolicy\":\"Delete\","        \
    "\"local\":{\"path\":\"" dir "\"}},"                                                           \
    "\"status\":{\"phase\":\"" phase "\"}}"
