#include "history/replay/replay_server.h"

#include "api/api.h"
#include "base/inbox.h"
#include "base/mem.h"
#include "base/printable.h"
#include "history/replay/replay.h"
#include "history/replay/replay_gate.h"
#include "net/tls/jwt.h"
#include "net/tls/tls.h"
#include "proto/scalar/address.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <uv.h>

/* Returns whether the address is on loopback, such as "127.0.0.1:8001", "[::1]:8001" or "localhost:8001". */
static bool is_loopback(const char *address)
{
    const char *colon = strrchr(address, ':');
    struct str host = {address, colon ? (size_t)(colon - address) : strlen(address)};
    struct ip_range v4, v6;
    struct ip ip;
    if (host.n > 2 && host.p[0] == '[') host = (struct str){host.p + 1, host.n - 2};
    bool parsed = ip_range_parse(STR("127.0.0.0/8"), &v4) && ip_range_parse(STR("::1/128"), &v6);
    assert(parsed);
    return str_is(host, "localhost") ||
           (ip_parse(host, &ip) && (ip_range_contains(v4, ip) || ip_range_contains(v6, ip)));
}

int replay_serving_check(const struct replay_serving *w, struct error *err)
{
    bool some = w->ca || w->cert || w->key, all = w->ca && w->cert && w->key;
    if (some && !all)
        return error_set(err, E_INVALID, "--ca, --cert and --key must be used together");
    if (!all && (w->tokens || w->account_key))
        return error_set(err, E_INVALID,
                         "clients can only log in over TLS: give --ca, --cert and --key too");
    if (!all && !is_loopback(w->address))
        return error_set(
            err, E_DENIED,
            "anyone who can connect to %s could read the whole cluster: give an address on "
            "loopback, such as 127.0.0.1:8001, or --ca, --cert and --key, so that "
            "clients have to log in",
            w->address);
    return 0;
}

struct replay_server {
    uv_async_t wake;
    struct inbox inbox;
};

static void server_wake(void *arg)
{
    uv_async_send(arg);
}

static void server_drain(uv_async_t *async)
{
    inbox_drain(&container_of(async, struct replay_server, wake)->inbox);
}

/* Rebuilds the state at the end of the log and stores it in *out. */
static int replay_present(struct store *s, struct world **out, struct error *err)
{
    struct replay *r;
    int rc = replay_open(&r, s, UINT64_MAX, err);
    if (rc) return rc;
    rc = replay_to(r, UINT64_MAX, err);
    *out = replay_world(r);
    return rc == E_NOTFOUND ? 0 : rc;
}

/* Loads the certificates and keys with which the masters authenticate their clients. */
static int load_keys(const struct replay_serving *how, struct api_options *options,
                     struct error *err)
{
    struct jwt_key *account_key = NULL;
    int rc = tls_config_load(&options->tls, how->cert, how->key, how->ca, TLS_PEER_REQUESTED, err);
    if (!rc && how->account_key) rc = jwt_key_load(&account_key, how->account_key, err);
    options->account_key = account_key;
    options->tokens_file = how->tokens;
    return rc;
}

static void say_where(uint64_t revision, const char *address, const struct replay_serving *how)
{
    mem_auto char *url = mem_printf("%s://%s", how->cert ? "https" : "http", address),
                  *command = printable_command("kubectl --server %s get pods -A -o wide", url);
    printf("revision %" PRIu64 " at %s (read-only; Ctrl-C ends it)\ntry:  %s\n", revision, url,
           command);
    fflush(stdout);
}

int replay_serve(struct world *w, struct store *s, const struct replay_serving *how,
                 struct error *err)
{
    struct replay_server server;
    struct world *present = NULL;
    struct api_options options = {
        .address = how->address, .cluster = w->cluster, .master = "replay"};
    struct api *api;
    int rc = how->cert ? load_keys(how, &options, err) : 0;
    if (!rc && how->cert) rc = replay_present(s, &present, err);
    if (rc) return rc;
    options.loop = uv_default_loop();
    uv_async_init(options.loop, &server.wake, server_drain);
    inbox_init(&server.inbox, server_wake, &server.wake);
    options.home = &server.inbox;
    options.gate = replay_gate_new(w, present);
    rc = api_start(&api, &options, err);
    if (rc) return rc;
    say_where(w->revision, api_address(api), how);
    return uv_run(options.loop, UV_RUN_DEFAULT);
}
