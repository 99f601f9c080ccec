#include "setup/record/record.h"

#include "base/mem.h"
#include "base/printable.h"
#include "base/trace.h"
#include "history/retention/policy.h"
#include "kube/validation/validate.h"
#include "master/master.h"
#include "master/process/spare_memory.h"
#include "recorder/audit/audit_feed.h"
#include "recorder/secrets/digest_key.h"
#include "setup/master/master_args.h"
#include "setup/record/record_access.h"
#include "setup/record/record_dir.h"
#include "terminal/print.h"

#include <pthread.h>
#include <unistd.h>

struct recording {
    struct record_args *args;
    struct cluster_dir dir;
    struct gate *gate;
    struct store *store;
};

static void record_print_ready(void *recording, const char *description)
{
    const struct recording *r = recording;
    mem_auto char *export =
        printable_command("export KUBECONFIG=%s", cluster_file(&r->dir, "kubeconfig"));
    if (r->args->source.is_offline)
        print_line(stdout, "Recording of %s is open until Ctrl-C. The cluster is not contacted.",
                   description);
    else
        print_line(stdout, "Recording %s until Ctrl-C, with --keep-past %s.", description,
                   r->args->keep_past);
    /* The directory's kubeconfig does not trust a certificate from elsewhere. */
    if (!r->args->tls_dir)
        printf("\nTry this in another terminal:\n  %s\n"
               "  logship past changes -A --people\n"
               "  logship past what-broke -A\n  logship ui\n",
               export);
    fflush(stdout);
}

static void *record_thread(void *recording)
{
    struct recording *r = recording;
    struct error err = {0};
    struct journal *journal = journal_open(r->gate);
    if (source_run(&r->args->source, journal, r->store, &err)) _exit(cli_fail("record", &err));
    return NULL;
}

static void record_on_started(void *recording, struct gate *gate, struct store *store,
                              const struct seal_keys *keys)
{
    struct recording *r = recording;
    pthread_t thread;
    r->gate = gate;
    r->store = store;
    if (r->args->keeps_secret_values) r->args->source.redaction.seal_keys = keys;
    if (pthread_create(&thread, NULL, record_thread, r))
        trace_fatal("record", "cannot start a thread");
    pthread_detach(thread);
}

static void record_put_metrics(const struct core *core, struct buf *out)
{
    (void)core;
    source_put_metrics(out);
}

static bool record_parse_master_options(const struct recording *r)
{
    static struct arg_list a;
    const struct cluster_dir *d = &r->dir;
    const char *any_port = "127.0.0.1:0"; /* A recording opens no port for masters or nodes. */
    unsigned long long id = cluster_master(d, 1); /* A restored recording has a later ID than 1. */
    arg_list_add(&a, "record", NULL);
    arg_list_add(&a, "--dir", cluster_file(d, "m%llu", id));
    arg_list_add(&a, "--id", istr_printf("%llu", id));
    arg_list_add(&a, "--cluster", d->settings.id);
    arg_list_add(&a, "--api", r->args->listen);
    arg_list_add(&a, "--peer", any_port);
    arg_list_add(&a, "--node", any_port);
    arg_list_add(&a, "--node-port-of", any_port);
    arg_list_add(&a, "--ca", cluster_file(d, "pki/ca.crt"));
    arg_list_add(&a, "--cert", cluster_file(d, "pki/m%llu.crt", id));
    arg_list_add(&a, "--key", cluster_file(d, "pki/m%llu.key", id));
    arg_list_add(&a, "--tokens", cluster_file(d, "tokens.csv"));
    arg_list_add(&a, "--join-tokens", cluster_file(d, "join-token"));
    arg_list_add(&a, "--seal-key", cluster_file(d, "seal.key"));
    if (r->args->history_query_ms)
        arg_list_add(&a, "--history-query-ms", r->args->history_query_ms);
    /* A recording that is opened weeks after an incident must not lose it. */
    if (!r->args->source.is_offline) arg_list_add(&a, "--keep-past", r->args->keep_past);
    return options_parse("record", master_rows, (int)a.words.count, (char **)a.words.items) &&
           master_args_complete(NULL);
}

/* The policy is saved, because a later start with the default could drop history that was meant to stay. */
static int record_choose_retention(struct recording *r, struct error *err)
{
    const char *saved = passed_options_get(&r->dir.settings.kept, "keep-past");
    if (!r->args->keep_past) r->args->keep_past = saved ? saved : RECORD_DEFAULT_KEEP_PAST;
    if (saved && !strcmp(saved, r->args->keep_past)) return 0;
    passed_options_set(&r->dir.settings.kept, "keep-past", r->args->keep_past);
    return cluster_dir_save(&r->dir, err);
}

static int record_prepare_source(struct recording *r, struct error *err)
{
    struct source_options *source = &r->args->source;
    buf_auto struct buf warning = BUF_INIT;
    source->positions_file = cluster_file(&r->dir, RECORDING_POSITIONS_FILE);
    source->ready = record_print_ready;
    source->ctx = r;
    if (source->is_offline) return 0;
    struct keep_policy policy;
    int rc = keep_policy_parse(r->args->keep_past, &policy, err);
    if (rc) return rc;
    source->kept_ms = policy.age_ms;
    source->kept_bytes = policy.bytes;
    rc = digest_key_load(r->dir.path, r->args->digest_key, source->redaction.key, &warning, err);
    if (warning.len) print_line(stderr, "Warning: %s", warning.data);
    return rc;
}

static int record_prepare_audit(struct record_args *args, struct error *err)
{
    const struct audit_feed_options options = {.dir = args->dir,
                                               .logs = args->audit_logs,
                                               .webhook = args->audit_webhook,
                                               .webhook_tls_dir = args->audit_webhook_tls,
                                               .namespaces = args->source.namespaces,
                                               .exclusions = &args->source.exclusions};
    args->source.has_audit_log = args->audit_logs.count;
    args->source.has_audit = args->audit_logs.count || args->audit_webhook;
    return args->source.has_audit ? audit_feed_open(&options, err) : 0;
}

int record_run(struct record_args *args, struct error *err)
{
    static struct recording r;
    r.args = args;
    spare_memory_limit_heaps(true);
    int rc = exclusions_compile(&args->source.exclusions, err);
    if (!rc) rc = record_dir_open(args, &r.dir, err);
    if (!rc) rc = record_choose_retention(&r, err);
    if (!rc) rc = record_prepare_audit(args, err);
    if (!rc) rc = record_prepare_source(&r, err);
    if (rc) return rc;
    if (!record_parse_master_options(&r)) return 1;
    struct master_options options = *master_args();
    options.core.is_recording = true;
    options.core.put_metrics = record_put_metrics;
    options.started = record_on_started;
    options.started_ctx = &r;
    trace_level = TRACE_WARN;
    rc = record_access_configure(args, &r.dir, &options, err);
    /* A recorder validates only the writes of plans, and kubelets run pods that Logship's nodes refuse. */
    validate_supports_everything = true;
    return rc ? rc : master_run(&options, err);
}
