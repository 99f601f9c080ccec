#include "setup/sites/site_access.h"

#include "base/mem.h"
#include "client/polling.h"
#include "net/http_client/http_client.h"
#include "setup/machine/tokens.h"
#include "setup/sites/sites_text.h"

#define SITES_PATH "/logship/sites"

enum {
    DESCRIBE_MS = 2000,
    CHANGE_MS = 20 * 1000,
    LEADER_PATIENCE_MS = 8000,
    RETRY_MS = 100,
};

/* A removed master does not list its own address, so an empty one means the kubeconfig's master. */
static int open_at(const struct access_options *access, struct str api, struct session **out,
                   struct error *err)
{
    return api.n ? managed_open(access, api, SITES_AGENT, out, err)
                 : session_open(access, SITES_AGENT, out, err);
}

static int describe_with(struct session *s, bool once, struct session_answer *out,
                         struct error *err)
{
    /* The warning about a standby master's lag is not printed, because the lag is part of the description. */
    buf_auto struct buf warnings = BUF_INIT;
    const struct session_call call = {.path = SITES_PATH,
                                      .total_ms = DESCRIBE_MS,
                                      .warnings = &warnings,
                                      .once = once,
                                      .feature = "sites"};
    int rc = session_fetch(s, &call, out, err);
    if (rc || mp_get(mp_read_buf(&out->packed), "masters").count) return rc;
    return error_set(err, E_NOTFOUND,
                     "this cluster has only one site. 'logship token create --standby' prints the "
                     "command that starts another");
}

int sites_fetch(struct session *s, struct session_answer *out, struct error *err)
{
    return describe_with(s, false, out, err);
}

int sites_describe_at(const struct access_options *access, struct str api,
                      struct session_answer *out, struct error *err)
{
    session_auto struct session *s = NULL;
    int rc = open_at(access, api, &s, err);
    return rc ? rc : describe_with(s, true, out, err);
}

int sites_change_at(const struct access_options *access, struct str api, const char *query,
                    struct session_answer *out, struct error *err)
{
    mem_auto char *path = mem_printf(SITES_PATH "?%s", query);
    buf_auto struct buf warnings = BUF_INIT;
    const struct session_call call = {
        .method = "POST", .path = path, .total_ms = CHANGE_MS, .warnings = &warnings, .once = true};
    session_auto struct session *s = NULL;
    int rc = open_at(access, api, &s, err);
    if (rc) return rc;
    rc = managed_ask(s, &call, out, err);
    return rc && (!out->status || out->status == 503) ? E_UNKNOWN : rc;
}

static int change_once(struct session *s, const struct access_options *access, const char *query,
                       struct session_answer *out, struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    int rc = sites_fetch(s, &a, err);
    if (rc) return rc;
    struct mp sites = mp_read_buf(&a.packed), leader = sites_find_master(sites, "role", "leader");
    if (leader.type != MP_END)
        return sites_change_at(access, site_master_api(leader), query, out, err);
    return error_set(err, E_BUSY,
                     "site %.*s has no leader that answers, so nothing was changed. If that site "
                     "is lost, 'logship site promote' makes another one take over",
                     STR_ARGS(mp_str(mp_get(sites, "leading"))));
}

int sites_change_on_leader(struct session *s, const struct access_options *access,
                           const char *action, const char *subject, bool dry_run,
                           struct session_answer *out, struct error *err)
{
    buf_auto struct buf query = BUF_INIT;
    buf_printf(&query, "%s%s=", dry_run ? "dryRun=All&" : "", action);
    http_put_escaped(str_of(subject), "", &query);
    int rc = E_BUSY;
    for (struct polling p = polling_start(LEADER_PATIENCE_MS, RETRY_MS);
         rc == E_BUSY && polling_next(&p);)
        rc = change_once(s, access, query.data, out, err);
    return rc;
}

struct mp sites_find_master(struct mp sites, const char *field, const char *value)
{
    mp_each(it, mp_get(sites, "masters"))
        if (value ? mp_is(mp_get(it.value, field), value) : mp_bool(mp_get(it.value, field), false))
            return it.value;
    return (struct mp){.type = MP_END};
}

bool sites_majority_is_back(struct mp sites, struct str site)
{
    unsigned listed = 0, back = 0;
    mp_each(it, mp_get(sites, "masters")) {
        if (!str_eq(mp_str(mp_get(it.value, "site")), site)) continue;
        listed++;
        back += sites_master_is_ready(it.value);
    }
    return back > listed / 2;
}
