/* `logship backup` copies a cluster, which may be running. `logship restore` creates new masters from such a copy. */
#include "base/intern.h"
#include "cli/commands/commands.h"
#include "net/tls/tls.h"
#include "proto/scalar/timefmt.h"
#include "setup/backup/backup_take.h"
#include "setup/backup/restore_cluster.h"
#include "setup/machine/master_setup.h"
#include "terminal/local_time.h"

#include <inttypes.h>

static const char about[] =
    "Back up a running or stopped cluster: its state at one revision, and the log up to that\n"
    "revision. The backup is a new directory, which 'logship restore', 'log', 'replay' and\n"
    "'verify' can read. PATH appears only when the backup is complete. The command then\n"
    "verifies it by restoring it in $TMPDIR.\n\n"
    "  logship backup --to /mnt/monday          # on a master of a 'logship init' cluster\n"
    "  logship backup --kubeconfig admin.conf --to /mnt/monday\n"
    "  logship backup --dir /tmp/ship --to /mnt/monday\n\n"
    "Without --dir or a connection option, this machine's master is used if there is one.\n\n"
    "Secrets stay encrypted. Keep the cluster's keys in a safe place in addition to the backup:\n"
    "without seal.key, no Secret can be decrypted.\n\n"
    "Scheduled backups are encrypted, contain the keys, and can be restored to any second. The\n"
    "commands below manage them.";

/* Connects to the master that `logship init` set up on this machine, or else as kubectl does. */
static int backup_connect_by_default(struct invocation *c, struct error *err)
{
    static struct machine m;
    static struct tls_config *tls; /* It must outlive the session. */
    const struct access_options *a = &c->access;
    machine_open(&m, NULL);
    const char *api = master_setup_option(&m, "--api");
    if (!api || !master_setup_option(&m, "--manage-keys")) return cli_connect(c, err);
    const char *cert = a->cert ? a->cert : master_setup_option(&m, "--cert"),
               *key = a->key ? a->key : master_setup_option(&m, "--key"),
               *ca = a->ca ? a->ca : master_setup_option(&m, "--ca");
    if (!cert || !key || !ca) return cli_connect(c, err);
    int rc = tls_config_load(&tls, cert, key, ca, TLS_PEER_REQUIRED, err);
    return rc ? rc : session_open_at(api, tls, "logship-backup", &c->session, err);
}

/* Opens no session if the files in `dir` are to be read. */
static int backup_connect(struct invocation *c, const char *dir, struct error *err)
{
    struct access_options *a = &c->access;
    bool names_kubeconfig = a->kubeconfig || a->context || a->cluster || a->user,
         changes_login =
             a->token || a->as || a->as_groups.count || a->insecure || a->tls_server_name,
         has_certificate = a->ca && a->cert && a->key;
    if (dir && (names_kubeconfig || (changes_login && !a->server)))
        return cli_usage(c, "--dir reads files, so it cannot be used with connection options such "
                            "as --kubeconfig or --context");
    if (names_kubeconfig || (changes_login && !a->server)) return cli_connect(c, err);
    if (!a->server) return dir ? 0 : backup_connect_by_default(c, err);
    bool is_secure = str_starts(str_of(a->server), "https://");
    if (dir && is_secure && !has_certificate) {
        a->ca = istr_printf("%s/pki/ca.crt", dir);
        if (!a->token) a->cert = istr_printf("%s/pki/admin.crt", dir);
        if (!a->token) a->key = istr_printf("%s/pki/admin.key", dir);
    }
    /* The command line is complete, so the kubeconfig of an unrelated cluster must not add to it. */
    if (dir || has_certificate || !is_secure) a->kubeconfig = "/dev/null";
    return cli_connect(c, err);
}

int cmd_backup(struct invocation *c, struct error *err)
{
    struct backup_take w = {0};
    const struct option_row rows[] = {
        {.name = "to",
         OPTION_IN(w.to),
         .help = "PATH  directory to write the backup to; must not exist yet",
         .required = true},
        {.name = "dir",
         OPTION_IN(w.dir),
         .help = "DIR  read the files of this cluster or master instead of contacting a master"},
        {.name = "since",
         OPTION_IN(w.since),
         .help = "REV  include history only from approximately this revision or time (default: all "
                 "history)"},
        {.name = "no-history",
         OPTION_IN(w.no_history),
         .help = "include the state, but little or no history"},
    };
    int rc = CLI_PARSE(c, about, rows);
    if (rc) return rc;
    if (w.since && w.no_history)
        return cli_usage(c, "--since and --no-history cannot be used together");
    if (str_starts(str_of(w.to), "s3://"))
        return cli_usage(c,
                         "--to must be a directory here; 'logship backup schedule' writes to S3");
    struct backup_info info;
    char time[TIME_TEXT], digest[DIGEST_HEX];
    note_utc("backup", "since", w.since);
    rc = backup_connect(c, w.dir, err);
    w.session = c->session;
    if (!rc) rc = backup_take(&w, &info, err);
    if (rc) return rc;
    time_format_ms(info.time_ms, time);
    digest_hex(&info.state, digest);
    printf("%s\n  cluster  %s\n  revision %" PRIu64 " of %s\n  digest   %s\n", w.to, info.cluster,
           info.revision, time, digest);
    return backup_take_verify(w.to, err);
}

static const char about_restore[] =
    "Create a new quorum from a backup, or from the remaining data of a cluster that has\n"
    "permanently lost most of its masters. --from is a backup, one master's data directory, or\n"
    "a directory that contains m1, m2 and so on, in which case the most advanced log is used.\n"
    "The source is not modified.\n\n"
    "For a cluster created with 'logship up', --dir is the cluster directory, which holds its\n"
    "keys and certificates:\n\n"
    "  logship restore --from /mnt/monday --dir /tmp/ship &&\n"
    "      logship up --dir /tmp/ship --detach\n\n"
    "For masters on separate machines, --dir is a new directory that receives the data of all\n"
    "new masters, such as m4, m5 and m6. Move each one to its machine, and start\n"
    "'logship master' there with the new --id and the previous master's other options.\n\n"
    "--from can also be the location of scheduled backups. The cluster's keys are then written to\n"
    "the subdirectory 'keys' of a new --dir:\n\n"
    "  logship restore --from s3://backups/prod --passphrase-file passphrase --at 14:05:09 \\\n"
    "      --dir /tmp/restored\n\n"
    "The restored cluster continues at a higher revision than the lost cluster could have\n"
    "reached. Clients that saw later changes get '410 Gone' and relist. Masters of the lost\n"
    "quorum are rejected.";

int cmd_restore(struct invocation *c, struct error *err)
{
    struct restore_args w = {0};
    const struct option_row rows[] = {
        {.name = "from",
         OPTION_IN(w.from),
         .help = "PATH  a backup, the location of scheduled backups, or the data directory of a "
                 "stopped master",
         .required = true},
        {.name = "dir",
         OPTION_IN(w.dir),
         .help = "DIR  directory to write the new masters' data to",
         .required = true},
        BRANCH_OPTION(w.fetch),
        FETCH_OPTIONS(w.fetch),
    };
    int rc = CLI_PARSE(c, about_restore, rows);
    return rc ? rc : restore_cluster(&w, err);
}
