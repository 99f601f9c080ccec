/* Repeats a request on the masters of a session, and turns error responses into messages. */
#include "client/session_internal.h"

#include "base/printable.h"
#include "base/text_file.h"
#include "client/polling.h"
#include "terminal/print.h"

enum {
    RETRY_MS = 30 * 1000,
    LEADERLESS_READ_MS = 10 * 1000,
    RETRY_PAUSE_MS = 250,
    /* A machine that is switched off does not refuse connections, so the wait for it is short if others remain. */
    FAILOVER_CONNECT_MS = 5000,
};

/* The result of trying each master at most once. A response of any status is preferred to an error. */
struct session_round {
    struct session_answer answer;
    struct session_outcome outcome;
    enum retry_action action;
    size_t master;
    struct error first_error;
};

static bool session_is_pinned_write(const struct session *s, const struct session_call *call)
{
    return s->writes_only_to_first && call->method && strcmp(call->method, "GET") != 0;
}

/* Kubernetes clusters of one company may share a CA and a user, so an equal CA identifies only a Logship cluster. */
size_t session_usable_masters(const struct session *s, const struct session_call *call)
{
    bool is_logship = s->has_logship_ca || str_starts(str_of(call->path), "/logship/");
    return is_logship && !call->once && !session_is_pinned_write(s, call) ? s->master_count : 1;
}

static enum retry_action session_try_master(struct session *s, const struct session_call *call,
                                            struct session_answer *answer,
                                            struct session_outcome *outcome)
{
    session_attempt(s, call, answer, outcome);
    enum retry_action action = retry_decide(&outcome->attempt);
    if (action != RETRY_WITH_NEW_CREDENTIALS) return action;
    if (!s->files || session_renew_credentials(s, &outcome->err)) return RETRY_NEVER;
    session_attempt(s, call, answer, outcome);
    action = retry_decide(&outcome->attempt);
    return action == RETRY_WITH_NEW_CREDENTIALS ? RETRY_NEVER : action;
}

/* An optional proxy gets half of this time, so that the direct connection has the rest. */
static unsigned session_connect_limit(const struct session *s, const struct session_call *call,
                                      bool is_last)
{
    if (is_last && !s->masters[s->current].proxy.is_optional) return 0;
    return call->total_ms && call->total_ms < FAILOVER_CONNECT_MS ? call->total_ms
                                                                  : FAILOVER_CONNECT_MS;
}

static void session_try_masters(struct session *s, const struct session_call *call,
                                struct session_round *best)
{
    size_t count = session_usable_masters(s, call);
    for (size_t i = 0; i < count; i++) {
        session_answer_auto struct session_answer answer = {0};
        struct session_outcome outcome;
        if (i) session_next_master(s);
        http_client_limit_connect(s->client, session_connect_limit(s, call, i + 1 == count));
        enum retry_action action = session_try_master(s, call, &answer, &outcome);
        bool is_final = action == RETRY_NEVER || action == RETRY_LATER;
        if (!best->first_error.code) best->first_error = outcome.err;
        if (!i || is_final || action > best->action ||
            (!best->answer.status && (answer.status || outcome.err.code == E_UNKNOWN))) {
            session_answer_free(&best->answer);
            *best = (struct session_round){answer, outcome, action, s->current, best->first_error};
            answer = (struct session_answer){0};
        }
        if (is_final) break;
    }
    session_use_master(s, best->master);
}

int session_request(struct session *s, const struct session_call *call, struct session_answer *out,
                    struct error *err)
{
    struct session_round round = {0};
    if (session_is_pinned_write(s, call)) session_use_master(s, 0);
    size_t first = s->current;
    for (struct polling p = polling_start(0, 0); polling_next(&p);) {
        session_try_masters(s, call, &round);
        bool is_throttled = round.action == RETRY_LATER;
        if (call->once || (!is_throttled && round.action != RETRY_ELSEWHERE_OR_LATER)) break;
        p.timeout_ms = call->retry_ms                                   ? call->retry_ms
                       : is_throttled || round.outcome.attempt.is_write ? RETRY_MS
                                                                        : LEADERLESS_READ_MS;
        p.interval_ms =
            round.outcome.retry_after_ms ? round.outcome.retry_after_ms : RETRY_PAUSE_MS;
    }
    /* The earlier response is freed only now, because the call may point into it. */
    session_answer_free(out);
    *out = round.answer;
    const char *failure = round.first_error.text;
    if (out->status && s->current != first && *failure)
        print_line(stderr, "Warning: %.*s; using %s instead", (int)strcspn(failure, "\n"), failure,
                   session_server(s));
    if (err && round.outcome.err.code) *err = round.outcome.err;
    return round.outcome.err.code;
}

int session_fetch(struct session *s, const struct session_call *call, struct session_answer *out,
                  struct error *err)
{
    session_answer_auto struct session_answer unused = {0};
    if (!out) out = &unused;
    int rc = session_request(s, call, out, err);
    if (rc || out->status / 100 == 2) return rc;
    if (call->feature && session_lacks_path(out))
        return error_set(
            err, E_UNSUPPORTED,
            "%s does not support %s: it runs an older version, or is not a Logship master",
            session_server(s), call->feature);
    return session_refusal(s, out, call->permission_hint, err);
}

bool session_lacks_path(const struct session_answer *a)
{
    struct mp message = mp_get(mp_read_buf(&a->packed), "message");
    return a->status == 404 &&
           (!message.s.n || mp_is(message, "the server could not find the requested resource"));
}

int session_refusal(const struct session *s, const struct session_answer *a,
                    const char *permission_hint, struct error *err)
{
    struct str why = mp_str(mp_get(mp_read_buf(&a->packed), "message"));
    if (!why.n) why = (struct str){a->text.data, a->text.len < 300 ? a->text.len : 300};
    buf_auto struct buf shown = BUF_INIT;
    /* Sanitize the message, because it may quote object names or text from a webhook. */
    printable_put(text_trim(why), &shown);
    why = buf_str(&shown);
    const char *user = session_access(s)->user;
    if (a->status == 401)
        return error_set(err, E_DENIED,
                         "%s rejected the credentials (401): the %s%s%s has expired or belongs to "
                         "another cluster",
                         session_server(s),
                         user ? "certificate or token of user '" : "given certificate or token",
                         user ? user : "", user ? "'" : "");
    if (a->status == 403 && permission_hint)
        return error_set(err, E_DENIED, "%.*s\n  %s", STR_ARGS(why), permission_hint);
    int code = a->status == 403 ? E_DENIED : a->status == 404 ? E_NOTFOUND : E_INVALID;
    if (why.n) return error_set(err, code, "%.*s", STR_ARGS(why));
    return error_set(err, code, "%s responded with HTTP status %d and no message",
                     session_server(s), a->status);
}

void session_answer_free(struct session_answer *a)
{
    buf_free(&a->packed);
    buf_free(&a->text);
    a->status = 0;
}
