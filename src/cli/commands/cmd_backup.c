/* `logship backup` copies a cluster, which may be running. */
#include "cli/commands/commands.h"

#include "base/files.h"
#include "base/mem.h"
#include "client/credentials.h"
#include "client/session.h"
#include "history/backup/backup_reader.h"
#include "history/backup/backup_source.h"
#include "history/backup/backup_writer.h"
#include "history/backup/rehearsal.h"
#include "history/replay/log_source.h"
#include "history/replay/replay.h"
#include "net/tls/tls.h"
#include "proto/scalar/timefmt.h"
#include "setup/backup/backup_take.h"
#include "setup/local/cluster_dir.h"
#include "setup/local/cluster_key.h"
#include "setup/local/cluster_status.h"
#include "setup/machine/master_setup.h"
#include "terminal/local_time.h"

#include <inttypes.h>
#include <stdio.h>

static const char about[] =
    "Back up a running or stopped cluster: its state at one revision, and the log up to that\n"
    "revision. The backup is a new directory, which 'logship restore', 'log', 'replay' and\n"
    "'verify' can read. PATH appears only when the backup is complete. The command then\n"
    "verifies it by restoring it in $TMPDIR.\n\n"
    "  logship backup --to /mnt/monday          # on a master of a 'logship init' cluster\n"
    "  logship backup --kubeconfig admin.conf --to /mnt/monday\n"
    "  logship backup --dir /tmp/ship --to /mnt/monday\n"
    "  logship backup --server https://192.0.2.1:6443 --ca ca.crt --cert admin.crt \\\n"
    "                 --key admin.key --to /mnt/monday\n\n"
    "Secrets stay encrypted. Keep the cluster's keys in a safe place in addition to the backup:\n"
    "without seal.key, no Secret can be decrypted.\n\n"
    "Scheduled backups are encrypted, contain the keys, and can be restored to any second. These\n"
    "subcommands manage them, and each has its own --help:\n\n"
    "  schedule     make the masters back up to a directory or S3\n"
    "  list         list the backups\n"
    "  now          take a backup now\n"
    "  verify       check backups and your passphrase, without a cluster\n"
    "  rehearse     try a restore without disturbing the running cluster\n"
    "  fetch        download a backup for 'logship log' and 'replay'\n"
    "  delete       delete a backup before it expires\n"
    "  resume       continue the backups after a restore\n"
    "  unschedule   stop taking backups";

static const struct verb backup_subcommands[] = {
    {.name = "schedule", .run = cmd_backup_schedule}, {.name = "list", .run = cmd_backup_list},
    {.name = "now", .run = cmd_backup_action},        {.name = "verify", .run = cmd_backup_verify},
    {.name = "rehearse", .run = cmd_backup_rehearse}, {.name = "fetch", .run = cmd_backup_fetch},
    {.name = "delete", .run = cmd_backup_action},     {.name = "resume", .run = cmd_backup_resume},
    {.name = "unschedule", .run = cmd_backup_action}};

struct backup_args {
    const char *dir, *server, *ca, *cert, *key, *to, *since, *kubeconfig, *context;
    bool no_history;
};

static int backup_tls(const struct backup_args *w, struct tls_config **out, struct error *err)
{
    struct cluster_dir d;
    *out = NULL;
    if (strncmp(w->server, "https://", 8) != 0) return 0;
    if (w->ca && w->cert && w->key)
        return tls_config_load(out, w->cert, w->key, w->ca, TLS_PEER_REQUIRED, err);
    if (!w->dir)
        return error_set(err, E_INVALID,
                         "https needs --ca, --cert and --key, or --dir with the "
                         "directory of a local cluster");
    int rc = cluster_dir_open(&d, w->dir, NULL, err);
    if (!rc && !(*out = cluster_admin_tls(&d, err))) rc = err->code;
    return rc;
}

/* Opens the files to back up. The backup of a running cluster includes the entries that are known to be committed, and
 * that of a stopped cluster includes all entries. */
static int backup_open_source(const struct backup_args *w, struct backup_source *out,
                              struct error *err)
{
    int rc = backup_source_open(out, w->dir, err);
    if (rc != E_LOCKED) return rc;
    *out = (struct backup_source){0};
    rc = log_source_open(w->dir, NULL, &out->store, err);
    if (!rc) rc = backup_source_describe(out, err);
    out->info.index = rc ? 0 : store_committed_get(out->store);
    return rc;
}

static int backup_from_files(const struct backup_args *w, struct backup_writer *to,
                             struct error *err)
{
    struct backup_source from;
    struct backup_reader *reader = NULL;
    buf_auto struct buf frame = BUF_INIT;
    uint64_t since = w->no_history ? UINT64_MAX : 0;
    int rc = backup_open_source(w, &from, err);
    if (rc) return rc;
    if (w->since) rc = replay_moment(from.store, w->since, MOMENT_BEGIN, &since, err);
    if (!from.is_backup) from.info.seal_key = cluster_key_fingerprint(w->dir, from.info.cluster);
    if (!rc) rc = backup_reader_open(&reader, from.store, &from.info, since, err);
    while (!rc && !(rc = backup_reader_next(reader, &frame, err))) {
        rc = backup_writer_write(to, frame.data, frame.len, err);
        buf_clear(&frame);
    }
    backup_reader_close(reader);
    backup_source_close(&from);
    return rc == E_NOTFOUND ? 0 : rc;
}

static int backup_by_options(const struct backup_args *w, const char *since,
                             struct backup_writer *to, struct error *err)
{
    const char *scheme = strstr(w->server, "://");
    struct backup_server from = {
        .url = w->server, .address = scheme ? scheme + 3 : w->server, .prefix = ""};
    int rc = backup_tls(w, &from.tls, err);
    return rc ? rc : backup_from_server(&from, since, to, err);
}

static int backup_by_kubeconfig(const struct backup_args *w, const char *since,
                                struct backup_writer *to, struct error *err)
{
    const struct access_options options = {.kubeconfig = w->kubeconfig,
                                           .context = w->context,
                                           .server = w->server,
                                           .ca = w->ca,
                                           .cert = w->cert,
                                           .key = w->key};
    struct kubeconfig *files = kubeconfig_new();
    struct credentials credentials = {0};
    struct kube_access access;
    struct server_url url;
    int rc = access_find(&options, files, &access, err);
    if (!rc) rc = server_url_parse(access.server, &url, err);
    if (!rc) rc = credentials_load(&access, url.secure, &credentials, err);
    if (!rc) {
        const struct backup_server from = {access.server,
                                           url.address,
                                           url.prefix,
                                           credentials.tls,
                                           access.tls_server_name,
                                           credentials.headers.data};
        rc = backup_from_server(&from, since, to, err);
    }
    credentials_free(&credentials);
    kubeconfig_free(files);
    return rc;
}

/* The backup is kept in any case, and a lack of scratch space does not make it a failure. */
static int backup_verify_written(const char *path, struct error *err)
{
    struct backup_source from = {0};
    int rc = backup_source_open(&from, path, err);
    if (!rc) rc = rehearsal_verify(&from, err);
    backup_source_close(&from);
    if (rc == E_CORRUPT) return error_wrap(err, rc, "%s", path);
    if (rc)
        fprintf(stderr,
                "warning: the backup is complete, but could not be verified by a restore in "
                "$TMPDIR: %s\n",
                err->text);
    return 0;
}

static int backup_run(const struct backup_args *w, struct error *err)
{
    struct backup_writer *to;
    struct backup_info info;
    char since[24], time[TIME_TEXT], digest[DIGEST_HEX];
    snprintf(since, sizeof since, "%" PRId64, INT64_MAX);
    const char *start = w->no_history ? since : w->since;
    if (strncmp(w->to, "s3://", strlen("s3://")) == 0)
        return error_set(err, E_INVALID,
                         "--to must be a directory here; 'logship backup schedule' writes to S3");
    int rc = backup_writer_open(&to, w->to, err);
    if (rc) return rc;
    if (w->kubeconfig || w->context || (!w->server && !w->dir))
        rc = backup_by_kubeconfig(w, start, to, err);
    else
        rc = w->server ? backup_by_options(w, start, to, err) : backup_from_files(w, to, err);
    if (rc) {
        backup_writer_abandon(to);
        return rc;
    }
    if ((rc = backup_writer_finish(to, &info, err))) return rc;
    time_format_ms(info.time_ms, time);
    digest_hex(&info.state, digest);
    printf("%s\n  cluster  %s\n  revision %" PRIu64 " of %s\n  digest   %s\n", w->to, info.cluster,
           info.revision, time, digest);
    return backup_verify_written(w->to, err);
}

/* If this machine has a master that `logship init` set up, selects that master as the server. */
static void backup_find_master(struct backup_args *w)
{
    static struct machine m;
    machine_open(&m, NULL);
    const char *api = master_setup_option(&m, "--api");
    if (!api || !master_setup_option(&m, "--manage-keys")) return;
    mem_auto char *server = mem_printf("https://%s", api);
    w->server = istr_of(server);
    if (!w->ca) w->ca = master_setup_option(&m, "--ca");
    if (!w->cert) w->cert = master_setup_option(&m, "--cert");
    if (!w->key) w->key = master_setup_option(&m, "--key");
}

static int backup_once(int argc, char **argv)
{
    struct backup_args w = {0};
    const struct option_row rows[] = {
        {.name = "to",
         OPTION_IN(w.to),
         .help = "PATH  directory to write the backup to; must not exist yet",
         .required = true},
        {.name = "dir",
         OPTION_IN(w.dir),
         .help = "DIR  read the files of this cluster or master instead of contacting a master"},
        {.name = "server",
         OPTION_IN(w.server),
         .help = "URL  master to connect to, such as https://192.0.2.1:6443"},
        {.name = "kubeconfig",
         OPTION_IN(w.kubeconfig),
         .help = "FILE  kubeconfig of the cluster to back up (default: this machine's master, then "
                 "$KUBECONFIG, then ~/.kube/config)"},
        {.name = "context", OPTION_IN(w.context), .help = "NAME  kubeconfig context to use"},
        {.name = "ca", OPTION_IN(w.ca), .help = "FILE  the cluster's CA certificate, for --server"},
        {.name = "cert",
         OPTION_IN(w.cert),
         .help = "FILE  an administrator's client certificate, for --server"},
        {.name = "key", OPTION_IN(w.key), .help = "FILE  private key of the client certificate"},
        {.name = "since",
         OPTION_IN(w.since),
         .help = "REV  include history only from approximately this revision or time (default: all "
                 "history)"},
        {.name = "no-history",
         OPTION_IN(w.no_history),
         .help = "include the state, but little or no history"},
    };
    int rc = OPTIONS_PARSE("backup", about, rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    bool names_kubeconfig = w.kubeconfig || w.context;
    if (!w.dir && !w.server && !names_kubeconfig) backup_find_master(&w);
    if ((w.dir && names_kubeconfig) || (w.since && w.no_history)) {
        fputs(w.since && w.no_history
                  ? "logship backup: --since and --no-history exclude each other\n"
                  : "logship backup: --dir excludes --kubeconfig and --context\n",
              stderr);
        return 2;
    }
    struct error err = {0};
    note_utc("backup", "since", w.since);
    return backup_run(&w, &err) ? cli_fail("backup", &err) : 0;
}

static int cmd_backup(int argc, char **argv)
{
    for (size_t i = 0; argc > 1 && i < COUNT_OF(backup_subcommands); i++)
        if (strcmp(argv[1], backup_subcommands[i].name) == 0)
            return backup_subcommands[i].run(argc - 1, argv + 1);
    return backup_once(argc, argv);
}

const struct verb verb_backup = {.name = "backup",
                                 .summary =
                                     "Back up a cluster once, or schedule continuous backups",
                                 .run = cmd_backup};
