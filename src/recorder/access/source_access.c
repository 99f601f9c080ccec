#include "recorder/access/source_access.h"

#include "client/session.h"

#define ACCESS_AGENT "logship-recorder"

struct source_access {
    struct api_source base;
    struct access_options options;
};

static int source_access_log_in(const struct api_source *source, struct source_login *login,
                                struct error *err)
{
    const struct source_access *a = container_of(source, struct source_access, base);
    struct session *s = login->session;
    int rc =
        s ? session_renew_credentials(s, err) : session_open(&a->options, ACCESS_AGENT, &s, err);
    if (rc) return rc;
    *login = (struct source_login){
        .session = s, .prefix = session_url(s)->prefix, .headers = session_credential_headers(s)};
    return 0;
}

static struct http_client *source_access_connect(const struct source_login *login,
                                                 struct uv_loop_s *loop)
{
    return session_new_http_client(login->session, loop);
}

const struct api_source *source_access_new(const struct access_options *options, bool is_shared)
{
    struct source_access *a = mem_new(struct source_access);
    a->base = (struct api_source){
        .is_shared = is_shared, .log_in = source_access_log_in, .connect = source_access_connect};
    a->options = *options;
    return &a->base;
}

/* The CA in a kubeconfig signs the server's certificate, and need not be the one that signs those of users. */
int source_access_read_client_ca(const struct access_options *options, struct buf *pem,
                                 struct error *err)
{
    session_auto struct session *s = NULL;
    session_answer_auto struct session_answer answer = {0};
    const struct session_call call = {
        .path = "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication",
        .total_ms = 10 * 1000};
    int rc = session_open(options, ACCESS_AGENT, &s, err);
    if (!rc) rc = session_fetch(s, &call, &answer, err);
    if (rc) return rc;
    struct str ca = mp_str(mp_path(mp_read_buf(&answer.packed), "data.client-ca-file"));
    buf_append(pem, ca.p, ca.n);
    return 0;
}
