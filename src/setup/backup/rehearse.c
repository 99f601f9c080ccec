#include "setup/backup/rehearse.h"

#include "actors/objects/world/world.h"
#include "base/clock.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/printable.h"
#include "base/progress_line.h"
#include "history/backup/archive/archive_verify.h"
#include "history/backup/single/backup_folder.h"
#include "history/backup/single/rehearsal.h"
#include "master/backup/bundled_seal_keys.h"
#include "master/members/key_check.h"
#include "proto/scalar/timefmt.h"

#include <inttypes.h>
#include <stdio.h>

static int rehearse_open_scratch(const char *dir, struct scratch_dir *out, struct error *err)
{
    if (!dir) return scratch_dir_open(out, NULL, err);
    mem_auto char *prefix = mem_printf("%s/.logship-scratch", dir);
    scratch_dir_sweep(prefix);
    int rc = folder_check_free(dir, err);
    if (!rc) rc = files_make_dirs(dir, err);
    return rc ? rc : scratch_dir_open(out, prefix, err);
}

/* Adds the keys of scheduled backups to `seal`. */
static int rehearse_open_source(const struct rehearse_args *w, const struct scratch_dir *scratch,
                                struct backup_source *out, struct seal_file *seal,
                                struct error *err)
{
    mem_auto char *to = mem_printf("%s/fetched", scratch->path);
    struct fetch_args fetch = w->fetch;
    struct fetch_result fetched = {0};
    bool is_location;
    int rc = fetch_args_detect(&fetch, w->from, &is_location, err);
    if (rc) return rc;
    if (!is_location) {
        PROGRESS_LINE(step, "Opening the backup");
        return backup_source_open(out, w->from, fetch.branch, err);
    }
    fetch.scratch = scratch;
    rc = fetch_args_run(&fetch, w->from, to, &fetched, err);
    if (!rc) rc = bundled_seal_keys_add(mp_read_buf(&fetched.bundles), seal, err);
    buf_free(&fetched.bundles);
    return rc ? rc : backup_source_take(out, to, err);
}

static void rehearse_print_state(const struct rehearsal *r, uint64_t took_ms)
{
    const struct backup_info *info = &r->restored.info;
    char time[TIME_TEXT], digest[DIGEST_HEX];
    time_format_ms(info->time_ms, time);
    digest_hex(&info->state, digest);
    printf("restored and opened in %.1f s\n  cluster  %s\n  revision %" PRIu64
           " of %s\n  digest   %s\n",
           (double)took_ms / 1000, info->cluster, info->revision, time, digest);
    for (unsigned k = 0; k < r->world->kind_count; k++) {
        const struct kind *kind = r->world->kinds[k].objects ? world_kind_at(r->world, k) : NULL;
        if (kind)
            printf("  %8zu %s%s%s\n", world_count(r->world, kind), kind->resource,
                   *kind->group ? "." : "", kind->group);
    }
}

/* Tries every Secret, but fails only if a master would reject the keys. */
static int rehearse_check_secrets(struct world *w, struct seal_keys *keys, struct error *err)
{
    enum { NAMED_MAX = 10 };
    size_t count = world_count(w, kind_secret), unreadable = 0;
    if (!keys->count) {
        puts("the Secrets were not checked, because this source has no keys; pass --seal-key");
        return 0;
    }
    for (struct actor *a = world_first(w, kind_secret, NULL); a; a = world_next(a, NULL))
        if (!seal_can_decrypt(keys, a->object) && unreadable++ < NAMED_MAX)
            fprintf(stderr, "warning: no key decrypts the Secret %s/%.*s\n", a->object->id->ns,
                    STR_ARGS(object_name(a->object)));
    printf("the keys decrypt %zu of %zu Secrets\n", count - unreadable, count);
    if (key_check_secrets(w, seal_can_decrypt, keys) != EVIDENCE_CANNOT_DECRYPT) return 0;
    return error_set(err, E_CONFLICT,
                     "a master would not start with these keys; pass the --seal-key of that time, "
                     "or restore a later state");
}

static int rehearse_keep(const struct rehearsal *r, const char *dir, struct error *err)
{
    if (!dir) {
        puts("nothing was kept; to look at the result, repeat the command with --dir DIR");
        return 0;
    }
    mem_auto char *path = mem_printf("%s/m%" PRIu64, dir, r->restored.ids[0]);
    int rc = folder_publish(r->dir, path, err);
    if (rc) return rc;
    mem_auto char *sandbox = mem_printf("%s/sandbox", dir),
                  *log = printable_command("logship log --dir %s --last 20", path),
                  *start = printable_command("logship fork --from %s --dir %s", path, sandbox);
    printf("look at the result with these commands, and then delete %s:\n  %s\n  %s\n", dir, log,
           start);
    return 0;
}

int rehearse_run(const struct rehearse_args *w, struct error *err)
{
    scratch_dir_auto struct scratch_dir scratch = {0};
    rehearsal_auto struct rehearsal rehearsal = {0};
    struct backup_source from = {0};
    struct seal_file seal = {0};
    uint64_t began_ms = clock_now_ms();
    int rc = w->seal_key ? seal_key_read(w->seal_key, true, &seal, err) : 0;
    if (!rc) rc = rehearse_open_scratch(w->dir, &scratch, err);
    if (!rc) rc = rehearse_open_source(w, &scratch, &from, &seal, err);
    PROGRESS_LINE(step, "Restoring");
    if (!rc) rc = rehearsal_run(&from, &scratch, &rehearsal, err);
    progress_line_end(&step);
    backup_source_close(&from);
    if (rc) return rc;
    rehearse_print_state(&rehearsal, clock_now_ms() - began_ms);
    rc = rehearse_check_secrets(rehearsal.world, &seal.keys, err);
    return rc ? rc : rehearse_keep(&rehearsal, w->dir, err);
}

/* Prints the result for one backup. Returns E_CORRUPT if it cannot be restored with this passphrase. */
static int verify_backup(struct archive *a, struct archived_backup *b)
{
    const struct verify_options options = {.check_keys = bundled_seal_keys_check};
    struct error err = {0};
    PROGRESS_LINE(step, "Verifying the backup");
    int rc = b->has_manifest
                 ? archive_verify(a, b, &options, &err)
                 : error_set(&err, b->verification.is_unreadable ? E_UNREADABLE : E_CORRUPT, "%s",
                             b->verification.problem);
    progress_line_end(&step);
    printf("%s  %s%s\n", b->name.text, rc && rc != E_CORRUPT ? "could not be verified: " : "",
           rc ? err.text : "good");
    fflush(stdout);
    return rc;
}

int rehearse_verify_backups(struct archive *a, const char *name, struct error *err)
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
