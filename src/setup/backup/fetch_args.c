#include "setup/backup/fetch_args.h"

#include "base/clock.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/progress_line.h"
#include "history/backup/archive/download_cache.h"
#include "history/backup/archive/location_directory.h"
#include "proto/scalar/moment.h"
#include "proto/scalar/time_zone.h"
#include "proto/scalar/timefmt.h"
#include "terminal/local_time.h"

#include <inttypes.h>
#include <stdio.h>

bool fetch_args_are_given(const struct fetch_args *f)
{
    return f->at || f->backup || archive_args_are_given(&f->archive);
}

static void fetch_note_backup(void *found, struct str name)
{
    mem_auto char *text = mem_strndup(name.p, name.n);
    struct backup_name parsed;
    if (backup_name_parse(text, &parsed)) *(bool *)found = true;
}

int fetch_args_detect(const struct fetch_args *f, const char *source, bool *out, struct error *err)
{
    mem_auto char *manifest = mem_printf("%s/manifest", source);
    *out = strstr(source, "://") != NULL;
    if (!*out) (void)directory_list(source, "", fetch_note_backup, out, NULL);
    if (!*out && files_exists(manifest))
        return error_set(err, E_INVALID,
                         "%s is one of several scheduled backups: name the directory above it, and "
                         "select this one with --backup",
                         source);
    if (*out && f->branch)
        return error_set(err, E_INVALID,
                         "%s holds scheduled backups; --branch applies only to the directories of "
                         "masters",
                         source);
    if (*out || !fetch_args_are_given(f)) return 0;
    return error_set(err, E_INVALID,
                     "%s holds no scheduled backups, and --at, --backup, --passphrase-file and the "
                     "--s3 options apply only to those",
                     source);
}

static int fetch_read_limit(const char *text, struct archive_limit *out, struct error *err)
{
    struct moment moment;
    *out = ARCHIVE_NO_LIMIT;
    if (!text) return 0;
    struct time_zone *zone = local_zone();
    int rc = parse_local_moment(zone, clock_wall_ms(), text, &moment, err);
    time_zone_free(zone);
    if (rc) return error_wrap(err, rc, "--at");
    if (!moment.is_revision && moment.first_ms > clock_wall_ms())
        return error_set(err, E_INVALID, "--at %s is in the future; check its time zone", text);
    if (moment.is_revision)
        out->revision = moment.revision;
    else
        out->time_ms = moment.last_ms;
    return 0;
}

/* A directory is cached too, because it may be on a slow network filesystem. */
static int fetch_resumably(struct archive *a, const struct fetch_options *o,
                           struct fetch_result *out, struct error *err)
{
    PROGRESS_LINE(step, "Reading the backup");
    if (o->scratch) return archive_fetch(a, o, out, err); /* A cache would not be kept there. */
    struct str to = str_of(o->to);
    while (to.n > 1 && str_ends(to, "/")) to.n--;
    mem_auto char *cache = mem_printf("%.*s.download", STR_ARGS(to));
    a->cache = cache;
    int rc = archive_fetch(a, o, out, err);
    a->cache = NULL;
    if (rc == E_FULL && files_exists(cache)) {
        progress_line_erase();
        fputs("the disk is nearly full, so the download starts again without keeping its files\n",
              stderr);
        download_cache_remove(cache);
        buf_free(&out->bundles);
        return archive_fetch(a, o, out, err);
    }
    progress_line_end(&step);
    if (!rc)
        download_cache_remove(cache);
    else if (files_exists(cache))
        fprintf(stderr, "the encrypted files in %s are kept, so that the next attempt resumes\n",
                cache);
    return rc;
}

int fetch_args_run(const struct fetch_args *f, const char *source, const char *to,
                   struct fetch_result *out, struct error *err)
{
    archive_access_auto struct archive_access access = {0};
    struct fetch_options options = {.to = to, .backup = f->backup, .scratch = f->scratch};
    char time[TIME_TEXT];
    *out = (struct fetch_result){0};
    int rc = fetch_read_limit(f->at, &options.limit, err);
    if (!rc) rc = archive_access_open(&access, source, &f->archive, err);
    if (!rc) rc = fetch_resumably(&access.archive, &options, out, err);
    if (rc) return rc;
    time_format_ms(out->info.time_ms, time);
    printf("fetched the backup %s and its log up to revision %" PRIu64 " of %s\n", out->backup.text,
           out->info.revision, time);
    if (out->has_newer_keys.text[0])
        fprintf(stderr,
                "warning: the keys in the newer backup %s cannot be read, so older keys are "
                "restored. They may include a retired CA, which current kubeconfigs and nodes "
                "reject. If the passphrase was changed, restore again with the new one, which also "
                "works for earlier times. Otherwise repeat any key rotation since then\n",
                out->has_newer_keys.text);
    if (out->passed_over.text[0])
        fprintf(stderr,
                "warning: the backup %s cannot be read, and may have changes that this one lacks; "
                "see 'logship backup list'\n",
                out->passed_over.text);
    if (out->damaged_bundles)
        fputs("warning: a copy of the keys is damaged, so keys from before the last rotation may "
              "be restored\n",
              stderr);
    if (f->at && !out->reached_limit)
        fprintf(stderr,
                "warning: the copy of the log ends there, before --at %s. If the cluster changed "
                "in between, those changes were not copied\n",
                f->at);
    return 0;
}
