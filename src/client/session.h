/* A synchronous API client for command-line tools. It sends one request at a time over a single connection. */
#pragma once

#include "client/access.h"
#include "net/http_client/server_url.h"

struct session;

/* Opens a session with the cluster that the options select. `agent` is the program name for the User-Agent header, such
 * as "kubectl-past". */
MUST_CHECK int session_open(const struct access_options *o, const char *agent, struct session **out,
                            struct error *err);
void session_close(struct session *s); /* `s` may be NULL. */
/* Returns whether the kubeconfig names other masters of the cluster, and the options do not insist on one. */
bool session_has_other_masters(struct session *s);
/* Switches to the next master, if there are others, and loads the credentials again, because tokens expire. The cluster
 * and the user stay the same even if the kubeconfig has changed. On failure, the session is unchanged and stays usable,
 * and the next call tries the master after that one. */
MUST_CHECK int session_reconnect(struct session *s, struct error *err);
/* Loads the credentials again, which runs the exec plugin, and stays with the same server. */
MUST_CHECK int session_renew_credentials(struct session *s, struct error *err);
/* Returns the server's URL, such as https://host:port. */
const char *session_server(const struct session *s);
/* Returns the namespace of the kubeconfig context, or "default". */
const char *session_namespace(const struct session *s);
/* Returns the largest lag that a follower has reported in its responses, or 0 for a leading cluster. */
int64_t session_lag_ms(const struct session *s);
/* Returns how far the server's clock was ahead of this machine's in the last response, to within a second. */
int64_t session_clock_offset_ms(const struct session *s);
/* Adds a header to all later requests. */
void session_add_header(struct session *s, const char *name, struct str value);
/* Shows `text` and the elapsed time on stderr whenever a later request takes more than a second. It does nothing unless
 * stderr is a terminal. `text` must outlive the session, and NULL turns the display off. */
void session_show_progress(struct session *s, const char *text);

struct session_call {
    /* The path includes the query string, and is relative to the server's URL. */
    const char *method, *path;
    const char *content_type; /* The content type of `body`, or NULL. */
    struct str body;
    const char *headers; /* Additional header lines, each ending with CRLF, or NULL. */
    /* If this is set, it receives the body of a 200 response as it arrives, and the body is not stored in the
     * session_answer. It is meant for streams. */
    void (*stream)(const void *bytes, size_t n);
    /* Hides the warning that a type is deprecated, for a request about a type that the user did not ask for. */
    bool quiet;
    /* If this is set, it receives the response's warnings, one per line, and they are not printed. */
    struct buf *warnings;
    unsigned silence_ms; /* The idle timeout. 0 means one minute, or no timeout for a stream. */
    /* The limits on the duration of the whole request and on the size of the response body. 0 means no limit. The
     * request fails with E_TIMEOUT or E_TOOBIG if it exceeds one. */
    unsigned total_ms;
    size_t body_max;
};

struct session_answer {
    int status;        /* The HTTP status code. */
    struct buf packed; /* The JSON response body, parsed into msgpack (proto/codec/mp.h). */
    struct buf text;   /* The response body as it was received. */
};

/* Sends a request and waits for the response. Returns 0 if the server responded, whatever the HTTP status. */
MUST_CHECK int session_request(struct session *s, const struct session_call *call,
                               struct session_answer *out, struct error *err);
/* Builds the hint for a 403 response, which explains how an administrator grants a separate permission. `what` names
 * the action, `role` is the name for a new ClusterRole, and `rule` holds the kubectl arguments with its verb and
 * target. */
#define SEPARATE_PERMISSION_HINT(what, role, rule)                                                 \
    what " is a right of its own. An administrator gives it with\n"                                \
         "  kubectl create clusterrole " role " " rule "\n"                                        \
         "  kubectl create clusterrolebinding " role " --clusterrole=" role " --user=NAME"
/* Turns an error response into `err`, with the server's message and what the user can do about it, and returns the
 * error code. `right` is a hint for a 403 on how an administrator can grant the permission, or NULL. */
MUST_CHECK int session_refusal(const struct session *s, const struct session_answer *a,
                               const char *right, struct error *err);
/* Returns true for a 404 about the endpoint itself rather than about an object. A replay server or another Kubernetes
 * implementation responds this way to /logship paths. */
bool session_lacks_path(const struct session_answer *a);
void session_answer_free(struct session_answer *a);
#define session_answer_auto __attribute__((cleanup(session_answer_free)))
