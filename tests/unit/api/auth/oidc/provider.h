/* An OpenID Connect provider on loopback whose responses the test writes, and jumps of the event loop's clock. */
#pragma once

#include "api/auth/held_request.h"
#include "api/auth/oidc/authentication_config.h"
#include "api/auth/oidc/issuer_keys.h"
#include "base/text_file.h"
#include "net/tls/jwks.h"

static struct holder provider;
static struct jwt_authenticator trusted;

static struct jump {
    uint64_t to_ms, first_timer;
    bool has_timers;
} jump;

/* Sets the loop's time until jump_end. The loop must not run meanwhile. */
static inline void jump_to(uint64_t ms)
{
    jump = (struct jump){.to_ms = ms, .first_timer = cluster->loop.timer_counter};
    cluster->loop.time = ms;
}

static inline void jump_move_timer(uv_handle_t *handle, void *arg)
{
    (void)arg;
    if (handle->type != UV_TIMER || !uv_is_active(handle)) return;
    uv_timer_t *timer = (uv_timer_t *)handle;
    if (timer->start_id < jump.first_timer) return;
    jump.has_timers = true;
    if (timer->timeout == jump.to_ms) uv_timer_start(timer, timer->timer_cb, 0, 0);
}

/* Returns whether an HTTP call was started or canceled during the jump. The client defers both with a timer, which has
 * to be brought back to the present. */
static inline bool jump_end(void)
{
    uv_update_time(&cluster->loop);
    uv_walk(&cluster->loop, jump_move_timer, NULL);
    return jump.has_timers;
}

/* Returns a time at which all periodic work is due, and which the real clock does not reach. */
static inline uint64_t much_later(void)
{
    static uint64_t hours;
    return uv_now(&cluster->loop) + ++hours * HOUR_MS;
}

static inline struct http_exchange *provider_expect(const char *target)
{
    struct http_exchange *x = holder_next(&provider);
    assert_string_equal(keep(http_target(x)), target);
    return x;
}

/* `more` has further fields of the document, each after a comma. */
static inline void serve_discovery(const char *more)
{
    respond(provider_expect("/.well-known/openid-configuration"), 200,
            JSON("{issuer: '%s', jwks_uri: '%s/keys'%s}", trusted.issuer, trusted.issuer, more));
}

static inline const char *login_endpoints(void)
{
    return TEXT(", authorization_endpoint: '%s/page', token_endpoint: '%s/token'", trusted.issuer,
                trusted.issuer);
}

static inline void serve_keys(const char *set)
{
    serve_discovery(login_endpoints());
    respond(provider_expect("/keys"), 200, set);
}

static inline int provider_setup(void **state)
{
    buf_auto struct buf ca = BUF_INIT;
    held_setup(state);
    holder_start(&provider, server_tls);
    assert_int_equal(text_file_read(tls_file("ca"), &ca, NULL), 0);
    trusted.issuer = TEXT("https://%s", http_server_address(provider.server));
    trusted.discovery_url = TEXT("%s/.well-known/openid-configuration", trusted.issuer);
    trusted.ca = keep(buf_str(&ca));
    return 0;
}

static inline int provider_teardown(void **state)
{
    holder_stop(&provider);
    return held_teardown(state);
}
