#include "setup/sites/site_access.h"

#include "base/clock.h"
#include "base/mem.h"
#include "net/http_client/http_client.h"
#include "setup/machine/tokens.h"

#include <uv.h>

#define SITES_PATH "/logship/sites"

enum {
    DESCRIBE_MS = 2000,
    CHANGE_MS = 20 * 1000,
    LEADER_PATIENCE_MS = 8000,
    RETRY_MS = 100,
    MASTERS_TRIED = 9,
};

static int open_at(const struct access_options *access, struct str api, struct session **out,
                   struct error *err)
{
    struct access_options at = *access;
    mem_auto char *server = mem_printf("https://%.*s", STR_ARGS(api));
    if (api.n) at.server = istr_of(server);
    return session_open(&at, "logship-site", out, err);
}

int sites_describe_at(const struct access_options *access, struct str api,
                      struct session_answer *out, struct error *err)
{
    /* The warning about a follower's lag is not printed, because the lag is part of the description. */
    buf_auto struct buf warnings = BUF_INIT;
    const struct session_call call = {
        .method = "GET", .path = SITES_PATH, .total_ms = DESCRIBE_MS, .warnings = &warnings};
    struct session *s;
    int rc = open_at(access, api, &s, err);
    if (rc) return rc;
    for (unsigned tries = 1;; tries++) {
        session_answer_free(out);
        rc = session_request(s, &call, out, err);
        if (!rc || tries == MASTERS_TRIED || !session_has_other_masters(s)) break;
        session_reconnect(s, NULL);
    }
    if (!rc && session_lacks_path(out))
        rc = error_set(err, E_UNSUPPORTED, "%s runs a version without sites", session_server(s));
    if (!rc && out->status != 200) rc = session_refusal(s, out, NULL, err);
    session_close(s);
    if (rc || mp_get(mp_read_buf(&out->packed), "masters").count) return rc;
    return error_set(err, E_NOTFOUND,
                     "this cluster has only one site. 'logship token create --follower' prints the "
                     "command that starts another");
}

int sites_change_at(const struct access_options *access, struct str api, const char *query,
                    struct session_answer *out, struct error *err)
{
    mem_auto char *path = mem_printf(SITES_PATH "?%s", query);
    buf_auto struct buf warnings = BUF_INIT;
    const struct session_call call = {
        .method = "POST", .path = path, .total_ms = CHANGE_MS, .warnings = &warnings};
    struct session *s;
    int rc = open_at(access, api, &s, err);
    if (rc) return rc;
    session_answer_free(out);
    rc = managed_ask(s, &call, out, err);
    session_close(s);
    return rc && (!out->status || out->status == 503) ? E_UNKNOWN : rc;
}

static int change_once(const struct access_options *access, const char *query,
                       struct session_answer *out, struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    int rc = sites_describe_at(access, (struct str){0}, &a, err);
    if (rc) return rc;
    struct mp sites = mp_read_buf(&a.packed), leader = sites_find_master(sites, "role", "leader");
    if (leader.type != MP_END)
        return sites_change_at(access, site_master_api(leader), query, out, err);
    return error_set(
        err, E_BUSY,
        "site %.*s has no leader that answers, so nothing was changed. If that site is "
        "lost, 'logship promote' makes another one take over",
        STR_ARGS(mp_str(mp_get(sites, "leading"))));
}

int sites_change_on_leader(const struct access_options *access, const char *verb,
                           const char *subject, bool dry_run, struct session_answer *out,
                           struct error *err)
{
    buf_auto struct buf query = BUF_INIT;
    uint64_t end_ms = clock_now_ms() + LEADER_PATIENCE_MS;
    buf_printf(&query, "%s%s=", dry_run ? "dryRun=All&" : "", verb);
    http_put_escaped(str_of(subject), "", &query);
    int rc;
    while ((rc = change_once(access, query.data, out, err)) == E_BUSY && clock_now_ms() < end_ms)
        uv_sleep(RETRY_MS);
    return rc;
}

struct mp sites_find_master(struct mp sites, const char *field, const char *value)
{
    for (struct mp_iter it = mp_items(mp_get(sites, "masters")); mp_iter_next(&it);)
        if (value ? mp_is(mp_get(it.value, field), value) : mp_bool(mp_get(it.value, field), false))
            return it.value;
    return (struct mp){.type = MP_END};
}

bool sites_majority_is_back(struct mp sites, struct str site)
{
    unsigned listed = 0, back = 0;
    for (struct mp_iter it = mp_items(mp_get(sites, "masters")); mp_iter_next(&it);) {
        if (!str_eq(mp_str(mp_get(it.value, "site")), site)) continue;
        listed++;
        back += mp_bool(mp_get(it.value, "serves"), false) &&
                mp_bool(mp_get(it.value, "sameBranch"), false);
    }
    return back > listed / 2;
}
