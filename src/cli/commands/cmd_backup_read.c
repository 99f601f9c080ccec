/* The subcommands of `logship backup` that read scheduled backups: list, verify, fetch and rehearse. With --from
 * they need only the location and the passphrase, and no cluster. */
#include "cli/commands/commands.h"

#include "base/mem.h"
#include "base/printable.h"
#include "history/backup/archive/listing.h"
#include "proto/codec/json.h"
#include "proto/scalar/time_zone.h"
#include "setup/backup/backup_take.h"
#include "setup/backup/fetch_args.h"
#include "setup/backup/rehearse.h"
#include "setup/backup/restored_keys.h"
#include "terminal/grid.h"
#include "terminal/local_time.h"

#include <stdio.h>

#define FROM_HELP "LOCATION  s3://BUCKET/PREFIX or the directory of the scheduled backups"

static void list_put_time(struct grid *g, const struct time_zone *zone, struct mp time)
{
    buf_auto struct buf text = BUF_INIT;
    put_local_text(zone, mp_str(time), &text);
    grid_cell(g, GRID_PLAIN, text.len ? buf_str(&text) : STR("<none>"));
}

static void list_put_backup(struct grid *g, const struct time_zone *zone, struct mp backup)
{
    struct mp state = mp_get(backup, "state");
    grid_cell(g, GRID_PLAIN, mp_str(mp_get(backup, "name")));
    grid_cell(g, mp_is(state, "Damaged") ? GRID_RED : GRID_PLAIN, mp_str(state));
    list_put_time(g, zone, mp_get(backup, "time"));
    list_put_time(g, zone, mp_get(backup, "untilTime"));
    list_put_time(g, zone, mp_get(backup, "verified"));
    grid_printf(g, GRID_PLAIN, "%.1fMi", (double)mp_i64(mp_get(backup, "bytes"), 0) / (1 << 20));
    grid_end_row(g);
    struct str problem = mp_str(mp_get(backup, "problem"));
    if (!problem.n) return;
    grid_printf(g, GRID_PLAIN, "  %.*s", STR_ARGS(problem));
    grid_end_row(g);
}

static void list_put_schedule(struct mp list, struct buf *out)
{
    int64_t count = mp_i64(mp_get(list, "keepCount"), 0),
            seconds = mp_i64(mp_get(list, "keepSeconds"), 0);
    buf_printf(out, "Backups go to %.*s on the schedule '%.*s'%s. ",
               STR_ARGS(mp_str(mp_get(list, "location"))),
               STR_ARGS(mp_str(mp_get(list, "schedule"))),
               mp_bool(mp_get(list, "paused"), false) ? ", which is paused" : "");
    if (count)
        buf_printf(out, "The last %lld are kept.", (long long)count);
    else
        buf_printf(out, "They are kept for %g days.", (double)seconds / (24 * 3600));
    printable_escape(out, 0, PRINTABLE_LINE);
    buf_puts(out, "\n\n");
}

static void list_print(struct mp list, bool as_json)
{
    static const char *const titles[] = {"NAME",        "STATE",    "TAKEN",
                                         "LAST CHANGE", "VERIFIED", "UNCOMPRESSED"};
    buf_auto struct buf text = BUF_INIT;
    struct time_zone *zone = local_zone();
    struct grid g = {0};
    if (as_json) {
        json_write(list, &text);
        buf_putc(&text, '\n');
    } else {
        if (mp_get(list, "schedule").type == MP_STR) list_put_schedule(list, &text);
        grid_titles(&g, titles, COUNT_OF(titles));
        mp_each(it, mp_get(list, "backups")) list_put_backup(&g, zone, it.value);
        grid_write(&g, false, &text);
    }
    fwrite(text.data, 1, text.len, stdout);
    grid_free(&g);
    time_zone_free(zone);
}

static int list_location(const char *from, const struct archive_args *args, struct buf *out,
                         struct error *err)
{
    archive_access_auto struct archive_access access = {0};
    record_list_auto struct record_list backups = {0};
    inventory_auto struct inventory c = {0};
    int rc = archive_access_open(&access, from, args, err);
    if (!rc) rc = inventory_load(&c, &access.archive, NULL, err);
    if (!rc) rc = listing_collect(&access.archive, &c, &backups, err);
    record_write(out, RECORD(FIELD_TEXT("location", &access.url), FIELD_LIST("backups", &backups)));
    return rc;
}

int cmd_backup_list(struct invocation *c, struct error *err)
{
    static const char about[] =
        "List the scheduled backups. A master lists them, unless --from names their location.\n\n"
        "  logship backup list\n"
        "  logship backup list --from s3://backups/prod --passphrase-file passphrase";
    struct archive_args archive = {0};
    const char *from = NULL;
    const struct option_row rows[] = {
        {.name = "from", OPTION_IN(from), .help = FROM_HELP},
        ARCHIVE_OPTIONS(archive),
    };
    int rc = CLI_PARSE(c, about, rows);
    if (rc) return rc;
    if (!from && archive_args_are_given(&archive))
        return cli_usage(c, "--passphrase-file and the --s3 options need --from");
    session_answer_auto struct session_answer answer = {0};
    rc = from ? list_location(from, &archive, &answer.packed, err) : cli_connect(c, err);
    if (!rc && !from) rc = backups_call(c->session, "GET", "", (struct str){0}, &answer, err);
    if (!rc) list_print(mp_read_buf(&answer.packed), c->output == OUTPUT_JSON);
    return rc;
}

int cmd_backup_verify(struct invocation *c, struct error *err)
{
    static const char about[] =
        "Verify scheduled backups as the masters do: restore each one in $TMPDIR, open the\n"
        "result, and check its state and keys. This also proves that your copy of the passphrase\n"
        "is right. It changes nothing, and uses at most half of the free space in $TMPDIR.";
    struct archive_args archive = {0};
    const char *from = NULL, *name = NULL;
    const struct option_row rows[] = {
        {.name = "from", OPTION_IN(from), .help = FROM_HELP, .required = true},
        {.name = "backup", OPTION_IN(name), .help = "NAME  backup to verify (default: all)"},
        ARCHIVE_OPTIONS(archive),
    };
    int rc = CLI_PARSE(c, about, rows);
    archive_access_auto struct archive_access access = {0};
    if (!rc) rc = archive_access_open(&access, from, &archive, err);
    return rc ? rc : rehearse_verify_backups(&access.archive, name, err);
}

int cmd_backup_fetch(struct invocation *c, struct error *err)
{
    static const char about[] =
        "Download a scheduled backup and its log into an ordinary backup directory, which "
        "'logship\n"
        "log', 'replay', 'verify' and 'restore' can read. Its Secrets stay encrypted.\n\n"
        "  logship backup fetch --from s3://backups/prod --passphrase-file passphrase --to monday";
    struct fetch_args fetch = {0};
    const char *from = NULL, *to = NULL, *keys = NULL;
    const struct option_row rows[] = {
        {.name = "from", OPTION_IN(from), .help = FROM_HELP, .required = true},
        {.name = "to",
         OPTION_IN(to),
         .help = "PATH  directory to write the backup to; must not exist yet",
         .required = true},
        {.name = "keys-to",
         OPTION_IN(keys),
         .help = "DIR  also write the cluster's keys to this directory"},
        FETCH_OPTIONS(fetch),
    };
    int rc = CLI_PARSE(c, about, rows);
    if (rc) return rc;
    struct fetch_result result;
    rc = fetch_args_run(&fetch, from, to, &result, err);
    if (!rc && keys) rc = restored_keys_export(mp_read_buf(&result.bundles), keys, err);
    buf_free(&result.bundles);
    return rc;
}

int cmd_backup_rehearse(struct invocation *c, struct error *err)
{
    static const char about[] =
        "Rehearse a restore: restore a backup into a scratch directory, open the result as a\n"
        "master would, and report what was restored and how long that took. The command only "
        "reads\n"
        "the backups, contacts nothing else, writes no keys and needs no root, so it is safe\n"
        "while the cluster runs.\n\n"
        "  logship backup rehearse --from s3://backups/prod --passphrase-file passphrase --at 20m\n"
        "  logship backup rehearse --from /mnt/monday --seal-key seal.key --dir /tmp/rehearsal";
    struct rehearse_args w = {0};
    const struct option_row rows[] = {
        {.name = "from",
         OPTION_IN(w.from),
         .help = "PATH  a backup, the location of scheduled backups, or the data directory of a "
                 "stopped master",
         .required = true},
        {.name = "dir",
         OPTION_IN(w.dir),
         .help = "DIR  new directory in which to keep the result (default: work in $TMPDIR, and "
                 "keep nothing)"},
        {.name = "seal-key",
         OPTION_IN(w.seal_key),
         .help = "FILE  encryption key for Secrets (seal.key), in addition to those in scheduled "
                 "backups"},
        BRANCH_OPTION(w.fetch),
        FETCH_OPTIONS(w.fetch),
    };
    int rc = CLI_PARSE(c, about, rows);
    return rc ? rc : rehearse_run(&w, err);
}
