/* Calls of a cluster's API, one after the other over one connection, for command-line tools. */
#ifndef LOGSHIP_CLI_ACCESS_SESSION_H
#define LOGSHIP_CLI_ACCESS_SESSION_H

#include "cli/access/access.h"

struct session;

/* agent: the program's name for the User-Agent header, such as "kubectl-past". */
int session_open(const struct access_options *o, const char *agent, struct session **out,
                 struct error *err);
void session_close(struct session *s);                  /* NULL is fine */
const char *session_server(const struct session *s);    /* https://host:port */
const char *session_namespace(const struct session *s); /* of the context, or "default" */
void session_add_header(struct session *s, const char *name,
                        struct str value); /* to all later calls */

struct session_call {
    const char *method, *path; /* path with its query, below the server's URL */
    const char *content_type;  /* of the body */
    struct str body;
    /* Gets the bytes of an answer with status 200 instead of the document below; for streams. */
    void (*stream)(const void *bytes, size_t n);
    unsigned silence_ms; /* timeout; 0: a minute, or none for a stream */
};

struct session_answer {
    int status;        /* of HTTP */
    struct buf packed; /* the document of the answer (proto/codec/mp.h) */
    struct buf text;   /* as it came */
};

/* 0: there is an answer, of whatever status. */
int session_ask(struct session *s, const struct session_call *call, struct session_answer *out,
                struct error *err);
/* For a refusal: how to get the right, a verb and what it is for. */
#define RIGHT_OF_ITS_OWN(what, role, rule)                                                         \
    what " is a right of its own. An administrator gives it with\n"                                \
         "  kubectl create clusterrole " role " " rule "\n"                                        \
         "  kubectl create clusterrolebinding " role " --clusterrole=" role " --user=NAME"
/* Fills err from an answer that is a refusal: the server's message, and what the user can do.
 * right: a sentence about how an administrator can allow this, or NULL. */
int session_refusal(const struct session *s, const struct session_answer *a, const char *right,
                    struct error *err);
/* True for a 404 about the endpoint itself, not about an object. A replay server or another Kubernetes answers so
 * for /logship paths. */
bool session_lacks_path(const struct session_answer *a);
void session_answer_free(struct session_answer *a);
#define session_answer_auto __attribute__((cleanup(session_answer_free)))

/* Where a server's URL leads: "https://host:6443/prefix". Pure. */
struct server_url {
    bool secure;
    char address[300]; /* host:port */
    char prefix[512];  /* of all paths, without a slash at its end */
};
int server_url_parse(const char *text, struct server_url *out, struct error *err);

#endif
