#include "history/archive/inventory.h"

#include "base/mem.h"
#include "proto/record/layout.h"

#include <stdio.h>

const char *const backup_state_names[] = {[BACKUP_INCOMPLETE] = "Incomplete",
                                          [BACKUP_UNREADABLE] = "Unreadable",
                                          [BACKUP_DAMAGED] = "Damaged",
                                          [BACKUP_UNVERIFIED] = "Unverified",
                                          [BACKUP_VERIFIED] = "Verified"};

/* The stored form of a manifest, in which `info` is the JSON text of an ordinary backup's description. */
struct stored_manifest {
    struct manifest m;
    struct str info;
};
static const struct record_layout manifest_layout =
    LAYOUT_MAP(stored_manifest, MEMBER(stored_manifest, info, "backup"),
               MEMBER(stored_manifest, m.parts, "parts"), MEMBER(stored_manifest, m.bytes, "bytes"),
               MEMBER(stored_manifest, m.schedule_id, "schedule"),
               MEMBER(stored_manifest, m.restored_ms, "restored", .empty = RECORD_EMPTY_OMITTED),
               MEMBER(stored_manifest, m.first_revision, "firstRevision"),
               MEMBER(stored_manifest, m.first_ms, "firstTime"));
static const struct record_layout verification_layout = LAYOUT_MAP(
    verification, MEMBER(verification, time_ms, "time"), MEMBER(verification, problem, "problem"));

int inventory_put_manifest(struct archive *a, const struct archived_backup *b, struct error *err)
{
    buf_auto struct buf info = BUF_INIT, content = BUF_INIT;
    backup_info_write(&b->manifest.info, &info);
    const struct stored_manifest stored = {b->manifest, buf_str(&info)};
    record_write(&content, FIELD_STRUCT(NULL, &manifest_layout, &stored));
    return archive_put(a, b->name.text, "manifest", buf_str(&content), err);
}

static void inventory_set_verification(struct archived_backup *b, const struct verification *v)
{
    b->verification = *v;
    b->state = !v->time_ms ? BACKUP_UNVERIFIED : v->problem[0] ? BACKUP_DAMAGED : BACKUP_VERIFIED;
}

int inventory_put_verification(struct archive *a, struct archived_backup *b,
                               const struct verification *v, struct error *err)
{
    buf_auto struct buf content = BUF_INIT;
    record_write(&content, FIELD_STRUCT(NULL, &verification_layout, v));
    inventory_set_verification(b, v);
    return archive_put(a, b->name.text, "verified", buf_str(&content), err);
}

static int inventory_read_record(const struct buf *content, const struct record_layout *layout,
                                 void *to, struct error *err)
{
    if (mp_valid(content->data, content->len) &&
        !record_read(layout, mp_read_buf(content), to, NULL))
        return 0;
    return error_set(err, E_CORRUPT, "the description of the backup is damaged");
}

static int inventory_load_manifest(struct archive *a, struct archived_backup *b, struct error *err)
{
    buf_auto struct buf content = BUF_INIT;
    struct stored_manifest stored = {0};
    int rc = archive_get(a, b->name.text, "manifest", &content, err);
    if (!rc) rc = inventory_read_record(&content, &manifest_layout, &stored, err);
    if (!rc) rc = backup_info_read(stored.info, &stored.m.info, err);
    b->has_manifest = !rc;
    b->manifest = stored.m;
    b->end = (struct log_point){stored.m.info.index, stored.m.info.revision, stored.m.info.time_ms};
    return rc;
}

/* Returns whether the error concerns one file, rather than the access to the location. */
static bool inventory_error_is_of_file(int rc)
{
    return rc == E_NOTFOUND || rc == E_DENIED || rc == E_UNSUPPORTED || rc == E_CORRUPT ||
           rc == E_INVALID;
}

static int inventory_load_backup(struct archive *a, struct archived_backup *b, struct error *err)
{
    buf_auto struct buf content = BUF_INIT;
    struct verification verification = {0};
    int rc = inventory_load_manifest(a, b, err);
    if (rc) {
        snprintf(b->verification.problem, sizeof b->verification.problem, "%s", err->text);
        b->state = rc == E_NOTFOUND                        ? BACKUP_INCOMPLETE
                   : rc == E_DENIED || rc == E_UNSUPPORTED ? BACKUP_UNREADABLE
                                                           : BACKUP_DAMAGED;
    } else {
        rc = archive_get(a, b->name.text, "verified", &content, err);
        if (!rc) rc = inventory_read_record(&content, &verification_layout, &verification, err);
        inventory_set_verification(b, rc ? &(struct verification){0} : &verification);
    }
    if (!inventory_error_is_of_file(rc)) return rc;
    name_list_auto struct name_list log = {0};
    rc = b->state == BACKUP_INCOMPLETE ? archive_list(a, b->name.text, "log", &log, err) : 0;
    b->has_orphaned_log = log.count > 0;
    return rc;
}

static int inventory_order(const void *a, const void *b)
{
    const struct archived_backup *x = a, *y = b;
    if (x->name.revision != y->name.revision) return x->name.revision < y->name.revision ? -1 : 1;
    return strcmp(x->name.text, y->name.text);
}

int inventory_load(struct inventory *c, struct archive *a, const char *cluster, struct error *err)
{
    name_list_auto struct name_list names = {0};
    int rc = location_list(a->location, "", &names, err);
    struct inventory loaded = {mem_zalloc((names.count + 1) * sizeof *loaded.backups), 0};
    for (size_t i = 0; !rc && i < names.count; i++) {
        struct archived_backup *b = &loaded.backups[loaded.count];
        if (!backup_name_parse(names.items[i], &b->name)) continue;
        if (cluster && !backup_name_is_of(&b->name, cluster)) continue;
        rc = inventory_load_backup(a, b, err);
        loaded.count++;
    }
    qsort(loaded.backups, loaded.count, sizeof *loaded.backups, inventory_order);
    inventory_free(rc ? &loaded : c);
    if (!rc) *c = loaded;
    return rc;
}

void inventory_free(struct inventory *c)
{
    mem_free(c->backups);
    *c = (struct inventory){0};
}

struct archived_backup *inventory_find(const struct inventory *c, const char *name)
{
    for (size_t i = 0; i < c->count; i++)
        if (strcmp(c->backups[i].name.text, name) == 0) return &c->backups[i];
    return NULL;
}

static int inventory_list_log(struct archive *a, struct archived_backup *b, struct log_files *out,
                              struct error *err)
{
    const struct backup_info *info = &b->manifest.info;
    name_list_auto struct name_list names = {0};
    int rc = archive_list(a, b->name.text, "log", &names, err);
    *out = (struct log_files){mem_resize(out->spans, (names.count + 1) * sizeof *out->spans), 0,
                              false};
    b->end = (struct log_point){info->index, info->revision, info->time_ms};
    for (size_t i = 0; !rc && i < names.count && !out->has_gap; i++) {
        struct log_span span;
        if (!log_span_parse(names.items[i], &span) || span.end.index <= b->end.index) continue;
        out->has_gap = span.first > b->end.index + 1;
        if (out->has_gap) continue;
        out->spans[out->count++] = span;
        b->end = span.end;
    }
    return rc;
}

int inventory_load_log(struct archive *a, struct archived_backup *b, struct log_files *out,
                       struct error *err)
{
    struct log_files files = {0};
    int rc = inventory_list_log(a, b, &files, err);
    /* A directory listing can skip a file that is created during the listing, and still show a later one. */
    if (!rc && files.has_gap) rc = inventory_list_log(a, b, &files, err);
    if (rc || !out)
        mem_free(files.spans);
    else
        *out = files;
    return rc;
}
