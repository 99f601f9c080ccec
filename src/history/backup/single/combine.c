#include "history/backup/single/combine.h"

#include "base/clock.h"
#include "base/mem.h"
#include "base/progress_line.h"
#include "history/backup/single/backup_folder.h"
#include "history/repair/loss.h"
#include "history/repair/repair.h"
#include "store/compression/compressor.h"
#include "store/integrity/scrub.h"

#include <inttypes.h>
#include <stdio.h>

struct combining {
    struct store *stores[REPAIR_SOURCES_MAX];
    struct repair_situation situation;
    struct log_position end; /* The end of the most up-to-date log. */
    uint64_t expected;       /* The last entry that any of the logs is known to have committed. */
    char cluster[37];
};

/* Returns whether the log has kept its end. */
static bool combining_add(struct combining *c, struct combination *out,
                          const struct master_dir *master, unsigned position)
{
    const char *dir = master->path;
    struct store *s;
    struct store_identity identity;
    struct error err = {0};
    struct log_position floor = {0};
    if (c->situation.source_count == REPAIR_SOURCES_MAX) return false;
    if (store_open(&s, &(struct store_options){.dir = dir, .log_only = true, .repairs = true},
                   &err)) {
        progress_line_erase();
        fprintf(stderr, "logship: skipping %s: %s\n", dir, err.text);
        return false;
    }
    bool has_identity = !store_identity_get(s, &identity, NULL);
    if (has_identity && c->cluster[0] && strcmp(identity.cluster, c->cluster) != 0) {
        progress_line_erase();
        fprintf(stderr, "logship: skipping %s: it belongs to another cluster\n", dir);
        store_close(s);
        return false;
    }
    const struct log_bounds bounds = store_bounds(s);
    const struct log_position end = {bounds.last_term, bounds.last_index};
    struct repair_source *source = &c->situation.sources[c->situation.source_count];
    const char *slash = strrchr(dir, '/');
    source->kind = SOURCE_SITE;
    snprintf(source->name, sizeof source->name, "%s", slash && slash[1] ? slash + 1 : dir);
    c->stores[c->situation.source_count++] = s;
    if (master->is_aside) return false;
    const bool has_end =
        !store_end_is_damaged(s, NULL) && !store_floor_get(s, &floor, NULL) && !floor.term;
    if (store_erased_get(s) > c->situation.last_erasure)
        c->situation.last_erasure = store_erased_get(s);
    if (store_committed_get(s) > c->expected) c->expected = store_committed_get(s);
    if (!has_identity || (c->cluster[0] && !log_position_is_before(c->end, end))) return has_end;
    memcpy(c->cluster, identity.cluster, sizeof c->cluster);
    c->end = end;
    out->best = position;
    return has_end;
}

/* The copy goes next to the original if possible, because the directory for temporary files is often small. */
static int open_copy(struct combination *out, const char *dir, uint64_t term, struct error *err)
{
    mem_auto char *prefix = mem_printf("%s.combined", dir);
    int rc = scratch_dir_open(&out->scratch, prefix, NULL)
                 ? scratch_dir_open(&out->scratch, NULL, err)
                 : 0;
    if (rc) return rc;
    mem_auto char *path = mem_printf("%s/copy", out->scratch.path);
    rc = folder_clone(dir, path, err);
    if (!rc) rc = store_forget_votes(path, term, err);
    const struct store_options options = {.dir = path, .repairs = true, .no_sync = true};
    if (!rc) rc = store_open(&out->store, &options, err);
    if (!rc) store_set_scratch(out->store);
    return rc;
}

static void warn_of_loss(void *ctx, bool damage, const char *line)
{
    (void)ctx, (void)damage;
    progress_line_erase();
    fprintf(stderr, "warning: %s\n", line);
}

static int report_losses(struct store *s, uint64_t expected, struct error *err)
{
    struct log_holes holes;
    size_t count;
    const uint64_t last = store_bounds(s).last_index;
    mem_auto struct store_damage *notes = store_list_damage(s, &count);
    for (size_t i = 0; i < count; i++) {
        if (!notes[i].is_lost) return error_set(err, E_CORRUPT, "%s", notes[i].why.text);
        if (notes[i].place == DAMAGE_BEGINNING) warn_of_loss(NULL, true, notes[i].why.text);
    }
    store_holes_get(s, &holes);
    for (size_t i = 0; i < holes.count; i++)
        loss_report(s, holes.items[i].entries, warn_of_loss, NULL);
    progress_line_erase();
    if (last < expected)
        fprintf(stderr,
                "warning: the changes after revision %" PRIu64 " are lost (log entries %" PRIu64
                " to %" PRIu64 ")\n",
                loss_revision_before(s, last + 1), last + 1, expected);
    return 0;
}

/* Everything that the most up-to-date log has counts as committed, as it would after an election. */
static int repair_copy(struct combining *c, struct store *s, struct error *err)
{
    int rc = repair_close_end(s, err);
    if (rc) return rc;
    store_committed_set(s, store_bounds(s).last_index);
    rc = store_roll(s, err);
    struct scrub *scrub = scrub_new(s);
    while (!rc && scrub_step(scrub)) continue;
    const struct error unread = scrub_report(scrub)->last.unread;
    scrub_free(scrub);
    if (!rc && unread.code) rc = error_set(err, unread.code, "%s", unread.text);
    c->situation.erasure_is_stuck = store_erased_get(s) < c->situation.last_erasure;
    c->situation.voters = 1;
    c->situation.accepts_loss = true;
    c->situation.now_ms = clock_now_ms();
    if (!rc) rc = repair_offline(s, c->stores, &c->situation, true, err);
    return rc ? rc : report_losses(s, c->expected > c->end.index ? c->expected : c->end.index, err);
}

int combination_make(struct combination *out, struct master_dir *dirs, unsigned count,
                     struct error *err)
{
    mem_auto struct combining *c = mem_new(struct combining);
    *out = (struct combination){0};
    for (int adds_aside = 0; adds_aside <= 1; adds_aside++)
        for (unsigned i = 0; i < count; i++)
            if (dirs[i].is_aside == adds_aside)
                dirs[i].has_end = combining_add(c, out, &dirs[i], i);
    int rc = c->cluster[0] ? open_copy(out, dirs[out->best].path, c->end.term + 1, err)
                           : error_set(err, E_CORRUPT, "no master's directory can be read");
    if (!rc) rc = repair_copy(c, out->store, err);
    for (unsigned i = 0; i < c->situation.source_count; i++) store_close(c->stores[i]);
    if (!rc) return 0;
    store_close(out->store);
    scratch_dir_close(&out->scratch);
    return rc;
}
