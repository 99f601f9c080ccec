#include "recorder/audit/audit_listener.h"

#include "base/files.h"
#include "base/mem.h"
#include "client/kubeconfig_text.h"
#include "net/tls/pki.h"

#include <unistd.h>

/* The kubeconfig expects this name, so that the certificate fits any address. */
#define LISTENER_NAME "logship-recorder"

enum { LISTENER_DAYS = 3650, BATCH_BYTES_MAX = 64 << 20, LISTENER_CONNECTIONS = 256 };
enum { CA_CERT, CA_KEY, SERVER_CERT, SERVER_KEY, SENDER_CERT, SENDER_KEY, CONFIG, LISTENER_FILES };

static int issue_certificates(char *const *paths, struct error *err)
{
    static const char *const names[] = {LISTENER_NAME, NULL};
    const struct pki_request server = {LISTENER_NAME, .names = names, .days = LISTENER_DAYS},
                             sender = {"kube-apiserver", .days = LISTENER_DAYS};
    const char *ca = paths[CA_CERT], *key = paths[CA_KEY];
    int rc = pki_make_ca(ca, key, "logship-audit-webhook", err);
    if (!rc) rc = pki_issue(ca, key, &server, paths[SERVER_CERT], paths[SERVER_KEY], err);
    if (!rc) rc = pki_issue(ca, key, &sender, paths[SENDER_CERT], paths[SENDER_KEY], err);
    return rc ? rc : files_remove(key, err);
}

static int write_sender_config(char *const *paths, const char *address, struct error *err)
{
    buf_auto struct buf ca = BUF_INIT, cert = BUF_INIT, key = BUF_INIT, text = BUF_INIT;
    char host[256] = "";
    int rc = files_read_all(paths[CA_CERT], &ca, err);
    if (!rc) rc = files_read_all(paths[SENDER_CERT], &cert, err);
    if (!rc) rc = files_read_all(paths[SENDER_KEY], &key, err);
    if (rc) return rc;
    bool is_any = str_starts(str_of(address), "0.0.0.0:") || str_starts(str_of(address), "[::]:");
    if (is_any && !gethostname(host, sizeof host - 1)) address = strrchr(address, ':');
    mem_auto char *url = mem_printf("https://%s%s", host, address);
    const struct kubeconfig_server server = {LISTENER_NAME, url, LISTENER_NAME};
    kubeconfig_text_put(&(struct kubeconfig_contents){.servers = &server,
                                                      .server_count = 1,
                                                      .ca = buf_str(&ca),
                                                      .user = "kube-apiserver",
                                                      .certificate = buf_str(&cert),
                                                      .key = buf_str(&key)},
                        &text);
    return files_update(paths[CONFIG], buf_str(&text), 0600, err);
}

int audit_listener_start_with(struct http_server **out, struct http_server_options *options,
                              const char *dir, struct error *err)
{
    mem_auto char *cert = mem_printf("%s/tls.crt", dir), *key = mem_printf("%s/tls.key", dir),
                  *ca = mem_printf("%s/ca.crt", dir);
    options->body_max = BATCH_BYTES_MAX;
    options->connections_max = LISTENER_CONNECTIONS;
    int rc = tls_config_load(&options->tls, cert, key, ca, TLS_PEER_REQUIRED, err);
    return rc ? rc : http_server_start(out, options, err);
}

int audit_listener_start(struct http_server **out, struct http_server_options *options,
                         const char *dir, struct error *err)
{
    static const char *const names[LISTENER_FILES] = {"ca.crt",
                                                      "ca.key",
                                                      "tls.crt",
                                                      "tls.key",
                                                      "sender.crt",
                                                      "sender.key",
                                                      AUDIT_WEBHOOK_KUBECONFIG};
    char *paths[LISTENER_FILES];
    for (int i = 0; i < LISTENER_FILES; i++) paths[i] = mem_printf("%s/%s", dir, names[i]);
    /* The CA's key is deleted last, so it marks an interrupted attempt. */
    bool is_issued = files_exists(paths[SENDER_CERT]) && !files_exists(paths[CA_KEY]);
    int rc = is_issued ? 0 : issue_certificates(paths, err);
    if (!rc) rc = audit_listener_start_with(out, options, dir, err);
    if (!rc) rc = write_sender_config(paths, http_server_address(*out), err);
    for (int i = 0; i < LISTENER_FILES; i++) mem_free(paths[i]);
    return rc;
}
