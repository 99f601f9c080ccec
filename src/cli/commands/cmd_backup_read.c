/* The subcommands of `logship backup` that read scheduled backups: list, verify and fetch. With --from they need only
 * the location and the passphrase, and no cluster. */
#include "cli/commands/commands.h"

#include "base/mem.h"
#include "base/printable.h"
#include "history/archive/archive_verify.h"
#include "history/archive/listing.h"
#include "master/backups/bundled_seal_keys.h"
#include "proto/codec/json.h"
#include "proto/scalar/time_zone.h"
#include "setup/backup/backups_call.h"
#include "setup/backup/fetch_args.h"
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
        for (struct mp_iter it = mp_items(mp_get(list, "backups")); mp_iter_next(&it);)
            list_put_backup(&g, zone, it.value);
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

static int list_cluster(const struct access_options *access, struct session_answer *out,
                        struct error *err)
{
    struct session *s = NULL;
    int rc = session_open(access, "logship-backup", &s, err);
    if (!rc) rc = backups_call(s, "GET", "", (struct str){0}, out, err);
    session_close(s);
    return rc;
}

int cmd_backup_list(int argc, char **argv)
{
    static const char about[] =
        "List the scheduled backups. A master lists them, unless --from names their location.\n\n"
        "  logship backup list\n"
        "  logship backup list --from s3://backups/prod --passphrase-file passphrase";
    struct access_options access = {0};
    struct archive_args archive = {0};
    const char *from = NULL, *output = NULL;
    const struct option_row rows[] = {
        {.name = "from", OPTION_IN(from), .help = FROM_HELP},
        {.name = "output", OPTION_IN(output), .help = "FORMAT  json, instead of a table"},
        {.name = "o", OPTION_IN(output), .help = "FORMAT  same as --output"},
        ARCHIVE_OPTIONS(archive),
        ACCESS_OPTIONS(access),
    };
    int rc = OPTIONS_PARSE("backup list", about, rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    session_answer_auto struct session_answer answer = {0};
    struct error err = {0};
    if (output && strcmp(output, "json") != 0)
        rc = error_set(&err, E_INVALID, "--output must be json");
    if (!from && archive_args_are_given(&archive))
        rc = error_set(&err, E_INVALID, "--passphrase-file and the --s3 options need --from");
    if (rc) return cli_fail("backup list", &err) + 1;
    rc = from ? list_location(from, &archive, &answer.packed, &err)
              : list_cluster(&access, &answer, &err);
    if (rc) return cli_fail("backup list", &err);
    list_print(mp_read_buf(&answer.packed), output != NULL);
    return 0;
}

/* Prints the result for one backup. Returns E_CORRUPT if it cannot be restored with this passphrase. */
static int verify_backup(struct archive *a, struct archived_backup *b)
{
    const struct verify_options options = {.check_keys = bundled_seal_keys_check};
    struct error err = {0};
    int rc = b->has_manifest
                 ? archive_verify(a, b, &options, &err)
                 : error_set(&err, b->verification.is_unreadable ? E_UNREADABLE : E_CORRUPT, "%s",
                             b->verification.problem);
    printf("%s  %s%s\n", b->name.text, rc && rc != E_CORRUPT ? "could not be verified: " : "",
           rc ? err.text : "good");
    fflush(stdout);
    return rc;
}

static int verify_backups(struct archive *a, const char *name, struct error *err)
{
    inventory_auto struct inventory c = {0};
    size_t checked = 0, bad = 0, unknown = 0, outages = 0;
    int rc = inventory_load(&c, a, NULL, err);
    if (rc) return rc;
    for (struct archived_backup *b = c.backups; b < c.backups + c.count; b++) {
        if (name ? strcmp(name, b->name.text) != 0 : b->state == BACKUP_INCOMPLETE) continue;
        rc = verify_backup(a, b);
        checked++;
        bad += rc == E_CORRUPT;
        unknown += rc && rc != E_CORRUPT;
        /* While the location is down, each further backup would be retried for minutes. */
        outages = rc && rc != E_CORRUPT && rc != E_UNREADABLE && rc != E_FULL ? outages + 1 : 0;
        if (outages == 2)
            return error_set(err, rc,
                             "two backups in a row could not be verified, so no more are tried");
    }
    if (bad)
        return error_set(err, E_CORRUPT, "%zu of %zu backups cannot be fully restored", bad,
                         checked);
    if (unknown)
        return error_set(err, E_IO, "%zu of %zu backups could not be verified", unknown, checked);
    if (checked) return 0;
    return error_set(err, E_NOTFOUND, "%s has no complete backup%s%s", location_url(a->location),
                     name ? " named " : "", str_not_null(name));
}

int cmd_backup_verify(int argc, char **argv)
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
    int rc = OPTIONS_PARSE("backup verify", about, rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    archive_access_auto struct archive_access access = {0};
    struct error err = {0};
    rc = archive_access_open(&access, from, &archive, &err);
    if (!rc) rc = verify_backups(&access.archive, name, &err);
    return rc ? cli_fail("backup verify", &err) : 0;
}

int cmd_backup_fetch(int argc, char **argv)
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
    int rc = OPTIONS_PARSE("backup fetch", about, rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    struct fetch_result result;
    struct error err = {0};
    rc = fetch_args_run(&fetch, from, to, &result, &err);
    if (!rc && keys) rc = restored_keys_export(mp_read_buf(&result.bundles), keys, &err);
    buf_free(&result.bundles);
    return rc ? cli_fail("backup fetch", &err) : 0;
}
