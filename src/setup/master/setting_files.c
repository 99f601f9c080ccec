#include "setup/master/setting_files.h"

#include "base/text_file.h"
#include "client/credentials.h"
#include "client/session.h"
#include "master/settings/webhook_config.h"

static int flatten_access(const struct kube_access *a, struct buf *out, struct error *err)
{
    struct credential_texts texts;
    int rc = credential_texts_read(a, &texts, err);
    /* An empty CA would be left out, and the system's CAs would be trusted in its place. */
    if (!rc && ((texts.tls.ca.p && !texts.tls.ca.n) || (texts.tls.cert.p && !texts.tls.cert.n)))
        rc = error_set(err, E_INVALID, "a certificate file that it names is empty");
    const struct webhook_access flat = {.server = str_of(a->server),
                                        .tls_name = str_of(a->tls_server_name),
                                        .token = texts.bearer,
                                        .username = str_of(a->username),
                                        .password = str_of(a->password),
                                        .as = str_of(a->as),
                                        .as_groups = a->as_groups,
                                        .tls = texts.tls};
    if (!rc) webhook_access_write(&flat, out);
    credential_texts_free(&texts);
    return rc;
}

int setting_file_read(enum setting which, const char *path, struct buf *out, struct error *err)
{
    if (which != SETTING_AUDIT_WEBHOOK_CONFIG) return text_file_read(path, out, err);
    const struct access_options options = {.kubeconfig = path};
    struct kubeconfig *files = kubeconfig_new();
    struct kube_access access;
    int rc = access_find(&options, files, &access, err);
    if (!rc) rc = flatten_access(&access, out, err);
    kubeconfig_free(files);
    return rc ? error_wrap(err, rc, "%s", path) : 0;
}
