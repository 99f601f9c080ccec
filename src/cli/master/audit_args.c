#include "cli/master/audit_args.h"

#include "api/audit/audit_policy.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "cli/access/credentials.h"
#include "cli/access/session.h"
#include "proto/scalar/duration.h"

#include <stdio.h>
#include <string.h>

static bool refuse(const char *verb, const char *why)
{
    fprintf(stderr, "logship %s: %s\n", verb, why);
    return false;
}

bool audit_policy_is_valid(const char *verb, const char *file)
{
    buf_auto struct buf text = BUF_INIT;
    struct audit_policy *policy = NULL;
    struct error err = {0};
    if (!file || !*file) return true;
    int rc = text_file_read(file, &text, &err);
    if (!rc && audit_policy_parse(buf_str(&text), &policy, &err))
        rc = error_wrap(&err, -1, "%s", file);
    audit_policy_free(policy);
    if (!rc) return true;
    fprintf(stderr, "logship %s: --audit-policy-file: %s\n", verb, err.text);
    return false;
}

/* Reads the webhook's kubeconfig. The URL and credentials are never freed, because the master uses them for as long as
 * it runs. */
static int find_webhook(const char *path, struct audit_webhook_options *out, struct error *err)
{
    const struct access_options options = {.kubeconfig = path};
    struct kubeconfig *files = kubeconfig_new();
    struct credentials *credentials = mem_new(struct credentials);
    struct server_url *url = mem_new(struct server_url);
    struct kube_access access;
    int rc = access_find(&options, files, &access, err);
    if (!rc) rc = server_url_parse(access.server, url, err);
    if (!rc) rc = credentials_load(&access, url->secure, credentials, err);
    if (!rc && !url->secure && credentials->headers.len)
        rc = error_set(err, E_DENIED,
                       "credentials are not sent over plain HTTP: give the server an https:// URL");
    if (!rc) {
        out->address = url->address;
        out->target = *url->prefix ? url->prefix : "/";
        out->headers = credentials->headers.data;
        out->tls = credentials->tls;
        out->tls_name = access.tls_server_name ? mem_strdup(access.tls_server_name) : NULL;
    }
    kubeconfig_free(files);
    return rc;
}

static bool read_webhook(const struct audit_args *a, struct audit_webhook_options *out)
{
    struct error err = {0};
    int64_t wait_ns = 0;
    if (!a->webhook_config) return true;
    out->batch_max = (size_t)a->webhook_batch;
    out->buffer_max = (size_t)a->webhook_buffer;
    if (a->webhook_wait && (duration_parse(str_of(a->webhook_wait), &wait_ns, &err) ||
                            wait_ns < 1000000 || wait_ns / 1000000 > INT32_MAX))
        return refuse("master", "--audit-webhook-batch-max-wait must be a time like 500ms or 30s");
    out->batch_wait_ms = (unsigned)(wait_ns / 1000000);
    if (!find_webhook(a->webhook_config, out, &err)) return true;
    fprintf(stderr, "logship master: --audit-webhook-config-file: %s: %s\n", a->webhook_config,
            err.text);
    return false;
}

bool audit_args_read(const struct audit_args *a, struct audit_options *out)
{
    bool goes_somewhere = a->log_path || a->webhook_config;
    if (a->log_format && strcmp(a->log_format, "json") != 0)
        return refuse("master", "--audit-log-format must be json: there is no other");
    if (goes_somewhere && !a->policy_file)
        return refuse("master", "the audit log needs --audit-policy-file, which says what is "
                                "recorded: without it nothing would be");
    if (a->policy_file && !goes_somewhere)
        return refuse("master", "--audit-policy-file needs a place for the audit log: "
                                "--audit-log-path or --audit-webhook-config-file");
    *out = (struct audit_options){.policy_file = a->policy_file,
                                  .log_path = a->log_path,
                                  .log_bytes_max = (uint64_t)a->log_maxsize << 20,
                                  .log_days_max = a->log_maxage,
                                  .log_backup_max = a->log_maxbackup};
    return audit_policy_is_valid("master", a->policy_file) && read_webhook(a, &out->webhook);
}
