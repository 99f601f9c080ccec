/* Requests streaming URLs from the runtime for exec, attach and port forwarding. */
#include "node/runtime/runtime_internal.h"

#include "base/mem.h"

static int stream_call(const struct runtime *r, enum cri_method method, const void *request,
                       char **url, struct error *err)
{
    Cri__StreamResponse *answer = NULL;
    int rc = cri_call(r->cri, method, request, NULL, &answer, err);
    if (rc == 0) *url = mem_strdup(answer->url);
    cri_answer_free(answer);
    return rc;
}

int runtime_exec_url(const struct runtime *r, const struct runtime_streams *s, char **url,
                     struct error *err)
{
    Cri__ExecRequest request = CRI__EXEC_REQUEST__INIT;
    request.container_id = (char *)s->id;
    request.cmd = s->command;
    request.n_cmd = s->command_count;
    request.stdin = s->input;
    request.stdout = s->output;
    request.stderr = s->error && !s->tty;
    request.tty = s->tty;
    return stream_call(r, CRI_EXEC, &request, url, err);
}

int runtime_attach_url(const struct runtime *r, const struct runtime_streams *s, char **url,
                       struct error *err)
{
    Cri__AttachRequest request = CRI__ATTACH_REQUEST__INIT;
    request.container_id = (char *)s->id;
    request.stdin = s->input;
    request.stdout = s->output;
    request.stderr = s->error && !s->tty;
    request.tty = s->tty;
    return stream_call(r, CRI_ATTACH, &request, url, err);
}

int runtime_port_forward_url(const struct runtime *r, const char *sandbox, const int32_t *ports,
                             size_t count, char **url, struct error *err)
{
    Cri__PortForwardRequest request = CRI__PORT_FORWARD_REQUEST__INIT;
    request.pod_sandbox_id = (char *)sandbox;
    request.port = (int32_t *)ports;
    request.n_port = count;
    return stream_call(r, CRI_PORT_FORWARD, &request, url, err);
}
