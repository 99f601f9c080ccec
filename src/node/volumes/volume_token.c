/* Requests and renews the pod's service account tokens. Valid tokens are cached in the pod's directory on the tmpfs, so
 * that a restarted node agent does not have to request new ones. */
#include "base/clock.h"
#include "base/files.h"
#include "base/mem.h"
#include "node/api/api_calls.h"
#include "node/host/paths.h"
#include "node/volumes/volumes_internal.h"
#include "proto/scalar/timefmt.h"

#include <inttypes.h>
#include <stdio.h>

enum {
    LIFE_DEFAULT_S = 3600,
    AGE_MAX_S = 24 * 3600,
    /* This jitter keeps the tokens of many pods from being renewed in the same second. */
    SPREAD_S = 10,
    RETRY_S = 30
};

struct token {
    int64_t renew_s, expires_s;
    struct str text;
};

/* The cache file has the renewal and expiration times on its first line, followed by the token. */
static bool token_parse(const struct buf *file, struct token *out)
{
    const char *line = file->len ? memchr(file->data, '\n', file->len) : NULL;
    if (!line || sscanf(file->data, "%" SCNd64 " %" SCNd64, &out->renew_s, &out->expires_s) != 2) {
        return false;
    }
    out->text = (struct str){line + 1, file->len - (size_t)(line + 1 - file->data)};
    return out->text.n > 0;
}

static int64_t token_life(struct mp answer, int64_t now_s)
{
    int64_t expires_us, life = mp_i64(mp_path(answer, "spec.expirationSeconds"), 0);
    /* A duration is preferred, because clock skew does not affect it. */
    if (life > 0) return life;
    bool dated = time_parse(mp_str(mp_path(answer, "status.expirationTimestamp")), &expires_us);
    return dated ? expires_us / 1000000 - now_s : LIFE_DEFAULT_S;
}

static int token_request(const struct volumes *v, struct mp source, struct buf *file,
                         struct error *err)
{
    const struct pod_context *pod = v->pod;
    const struct api_token_request wanted = {
        .ns = pod->ns,
        .pod = pod->name,
        .pod_uid = pod->uid,
        .account = mp_str(mp_path(pod->body, "spec.serviceAccountName")),
        .audience = mp_str(mp_get(source, "audience")),
        .life_s = mp_i64(mp_get(source, "expirationSeconds"), LIFE_DEFAULT_S),
    };
    struct buf buf_auto answer = BUF_INIT;
    int64_t now = clock_wall_s();
    int rc = api_request_token(v->api, &wanted, &answer, err);
    if (rc < 0) return rc;
    struct mp root = mp_read_buf(&answer);
    struct str token = mp_str(mp_path(root, "status.token"));
    int64_t life = token_life(root, now), renew = life - life / 5;
    if (renew > AGE_MAX_S) renew = AGE_MAX_S;
    renew -= (pod->uid.n ? (unsigned char)pod->uid.p[0] : 0) % SPREAD_S;
    buf_clear(file);
    buf_printf(file, "%" PRId64 " %" PRId64 "\n", now + renew, now + life);
    buf_append(file, token.p, token.n);
    return 0;
}

int volume_token(const struct volumes *v, struct str volume, unsigned index, struct mp source,
                 struct buf *token, int64_t *renew_s, struct error *err)
{
    mem_auto char *dir = mem_printf("%s/tokens", v->memory);
    mem_auto char *path = mem_printf("%s/%.*s.%u", dir, STR_ARGS(volume), index);
    struct buf buf_auto file = BUF_INIT;
    struct token t = {0};
    int64_t now = clock_wall_s();
    bool known = files_read_all(path, &file, NULL) == 0 && token_parse(&file, &t);
    if (!known || now >= t.renew_s || (v->api && node_api_token_is_outdated(v->api, t.text))) {
        int rc = token_request(v, source, &file, err);
        if (rc == 0) {
            rc = path_make_dir(dir, 0700, err);
            if (rc == 0) rc = path_replace(path, buf_str(&file), 0600, err);
            if (rc < 0) return rc;
            if (!token_parse(&file, &t))
                return error_set(err, E_INVALID, "failed to fetch token: the token is empty");
            /* During a key rotation, one master may still sign with the old key while another uses the new one. */
            if (node_api_token_is_outdated(v->api, t.text)) t.renew_s = now + RETRY_S;
        } else if (!known || now >= t.expires_s) {
            return error_wrap(err, rc, "failed to fetch token");
        } else {
            t.renew_s = now + RETRY_S; /* The old token is still valid for a while. */
        }
    }
    buf_append(token, t.text.p, t.text.n);
    *renew_s = t.renew_s;
    return 0;
}
