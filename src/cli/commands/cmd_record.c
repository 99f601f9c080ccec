/* `logship record` records the history of any Kubernetes cluster. */
#include "cli/commands/commands.h"

#include "history/retention/policy.h"
#include "proto/scalar/names.h"
#include "setup/master/setting_args.h"
#include "setup/record/record.h"

static const char about[] =
    "Record every change of a Kubernetes cluster, until Ctrl-C. It needs only a kubeconfig, and\n"
    "only reads from the cluster. With DIR/kubeconfig, 'logship past', 'logship ui' and kubectl\n"
    "read the recording. A later start with the same directory continues it.";

int cmd_record(struct invocation *c, struct error *err)
{
    struct record_args a = {.dir = RECORD_DEFAULT_DIR};
    const struct option_row rows[] = {
        {.name = "dir",
         OPTION_IN(a.dir),
         .help = "DIR  directory of the recording (default: " RECORD_DEFAULT_DIR ")"},
        {.name = "namespace",
         .letter = 'n',
         OPTION_IN(a.source.namespaces),
         .help = "NAME  record only this namespace and cluster-scoped objects; may be repeated"},
        {.name = "exclude",
         OPTION_IN(a.source.excluded),
         .help = "RESOURCE  do not record this resource, such as secrets; may be repeated"},
        {.name = "exclude-namespace",
         OPTION_IN(a.source.exclusions.namespaces),
         .help = "PATTERN  do not record the objects in these namespaces; may be repeated"},
        {.name = "exclude-object",
         OPTION_IN(a.source.exclusions.objects),
         .help = "OBJECT  do not record [NAMESPACE/]RESOURCE/NAME, in which names may be patterns; "
                 "may be repeated"},
        {.name = "exclude-selector",
         OPTION_IN(a.source.exclusions.selectors),
         .help = "SELECTOR  do not record objects with these labels; may be repeated"},
        {.name = "keep-past",
         OPTION_IN(a.keep_past),
         .help = "LIST  history retention, which is saved for later starts "
                 "(default: " RECORD_DEFAULT_KEEP_PAST ")"},
        {.name = "history-query-ms",
         OPTION_IN(a.history_query_ms),
         .help = setting_option(SETTING_HISTORY_QUERY_MS)->help},
        {.name = "listen",
         OPTION_IN(a.listen),
         .help =
             "ADDR  address at which the recording is served (default: a free port at 127.0.0.1)"},
        {.name = "shared",
         OPTION_IN(a.is_shared),
         .help = "admit the cluster's users, with the permissions that the cluster gives them"},
        {.name = "tls-dir",
         OPTION_IN(a.tls_dir),
         .help = "DIR  serve the recording with the tls.crt and tls.key in this directory"},
        {.name = "offline",
         OPTION_IN(a.source.is_offline),
         .help = "serve an existing recording without connecting to the cluster"},
        {.name = "audit-log",
         OPTION_IN(a.audit_logs),
         .help = "FILE  name the users of changes from this audit log, or from standard input with "
                 "-; may be repeated"},
        {.name = "audit-webhook",
         OPTION_IN(a.audit_webhook),
         .help = "ADDR  receive audit records from kube-apiserver at this address"},
        {.name = "audit-webhook-tls",
         OPTION_IN(a.audit_webhook_tls),
         .help = "DIR  the webhook's tls.crt and tls.key, and its sender's ca.crt (default: "
                 "generated)"},
        {.name = "keep-secret-values",
         OPTION_IN(a.keeps_secret_values),
         .help = "store the values of Secrets, encrypted, instead of their digests"},
        {.name = "digest-key",
         OPTION_IN(a.digest_key),
         .help = "FILE  key for the digests of Secret values (default: a new key outside DIR)"},
    };
    int rc = CLI_PARSE(c, about, rows);
    if (rc) return rc;
    for (size_t i = 0; i < a.source.namespaces.count; i++)
        if (name_check_dns_label(str_of(a.source.namespaces.items[i])))
            return cli_usage(c,
                             "'%s' is not the name of a namespace; repeat --namespace for each one",
                             a.source.namespaces.items[i]);
    if (a.audit_webhook_tls && !a.audit_webhook)
        return cli_usage(c, "--audit-webhook-tls requires --audit-webhook");
    if (a.is_shared && a.source.is_offline)
        return cli_usage(
            c, "--shared asks the cluster about each user, so it cannot be used with --offline");
    struct keep_policy policy;
    if (a.keep_past && keep_policy_parse(a.keep_past, &policy, err))
        return cli_usage(c, "--keep-past: %s", err->text);
    a.source.access = c->access;
    return record_run(&a, err);
}
