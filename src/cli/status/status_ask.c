#include "cli/status/status_ask.h"

#include <stdio.h>

static int ask_one(const struct access_options *o, struct status_answer *out, struct error *err)
{
    enum { HUNG_MS = 10000 }; /* then the next master is asked */
    const struct session_call call = {
        .method = "GET", .path = "/logship/status", .silence_ms = HUNG_MS};
    struct session *s;
    int rc = session_open(o, "logship-status", &s, err);
    if (rc) return rc;
    rc = session_ask(s, &call, &out->document, err);
    snprintf(out->server, sizeof out->server, "%s", session_server(s));
    if (!rc && out->document.status == 404)
        rc = error_set(err, E_UNSUPPORTED, "%s is no master of Logship", out->server);
    else if (!rc && out->document.status != 200)
        rc = session_refusal(s, &out->document,
                             RIGHT_OF_ITS_OWN("Reading the status", "status",
                                              "--verb=get --non-resource-url=/logship/status"),
                             err);
    session_close(s);
    return rc;
}

/* *asked: how many there were. */
static int ask_others(const struct access_options *o, struct status_answer *out, unsigned *asked)
{
    struct kubeconfig *files = kubeconfig_new();
    struct kube_access found;
    const char *context;
    size_t at = 0;
    int rc = access_find(o, files, &found, NULL);
    while (!rc && (context = access_other_master(files, &found, &at))) {
        struct access_options other = *o;
        other.context = context;
        other.server = other.cluster = NULL;
        ++*asked;
        if (ask_one(&other, out, NULL) == 0) break;
    }
    rc = rc || !context ? E_NOTFOUND : 0;
    kubeconfig_free(files);
    return rc;
}

int status_ask(const struct access_options *o, struct status_answer *out, struct error *err)
{
    *out = (struct status_answer){0};
    unsigned asked = 0;
    int rc = ask_one(o, out, &out->failed);
    /* Not if the master has answered, with whatever it was. */
    if (rc && !out->document.status && ask_others(o, out, &asked) == 0) return 0;
    if (asked && !out->document.status)
        return error_set(err, rc,
                         "%.*s\n  Nor does any other of the %u masters of the kubeconfig. Start "
                         "them; their logs say why they ended.",
                         (int)strcspn(out->failed.text, "\n"), out->failed.text, asked + 1);
    if (rc && err) *err = out->failed;
    return rc;
}

void status_answer_free(struct status_answer *a)
{
    session_answer_free(&a->document);
}
