/* Takes backups that share their history in a directory, and checks what is uploaded, downloaded and deleted. */
#include "history/backup/single/backup_fixture.h"

#include "base/files.h"
#include "history/backup/archive/archive_read.h"
#include "history/backup/archive/presence.h"
#include "history/backup/archive/shared_sweep.h"
#include "history/backup/archive/upload.h"

#include <fcntl.h>
#include <glob.h>
#include <sys/stat.h>

/* These many entries make a log worth sharing, and a part that is not open. */
enum { LONG_LOG = 20000, CLOSED_PART = 3000 };
static const int64_t month_ms = (int64_t)31 * 24 * 3600 * 1000;

struct sharing {
    struct scratch *t;
    struct archive archive;
    struct inventory inventory;
    char *location;
    uint64_t revision;
    int64_t now_ms;
};

static struct sharing sharing_open(struct scratch *t)
{
    struct sharing s = {.t = t,
                        .archive.key.bytes = {1},
                        .location = mem_printf("%s/location", t->dir),
                        .now_ms = NOW_MS};
    fixture_master(t, 1, 0);
    assert_ok(t, files_make_dir(s.location, &t->err));
    assert_ok(t, location_open(&s.archive.location,
                               &(struct location_settings){.url = str_of(s.location)}, &t->err));
    return s;
}

static void sharing_close(struct sharing *s)
{
    inventory_free(&s->inventory);
    location_close(s->archive.location);
    mem_free(s->location);
}

static void write_entries(struct sharing *s, unsigned count)
{
    fixture_write(s->t, s->revision + 1, s->revision + count);
    s->revision += count;
}

static struct archived_backup take_after(struct sharing *s, unsigned entries)
{
    struct scratch *t = s->t;
    write_entries(s, entries);
    struct upload_options o = {.store = t->store,
                               .info = fixture_info(t),
                               .key_bundle = STR("keys"),
                               .now_ms = ++s->now_ms};
    o.info.revision = s->revision;
    o.info.time_ms = s->now_ms;
    assert_ok(t, upload_backup(&s->archive, &o, &t->err));
    assert_ok(t, inventory_load(&s->inventory, &s->archive, CLUSTER, &t->err));
    return s->inventory.backups[s->inventory.count - 1];
}

static size_t files_after_sweep(struct sharing *s)
{
    name_list_auto struct name_list files = {0};
    assert_ok(s->t, shared_sweep(&s->archive, CLUSTER, NULL, &s->t->err));
    assert_ok(s->t, location_list(s->archive.location, SHARED_FOLDER, &files, &s->t->err));
    return files.count;
}

static size_t files_after_deleting(struct sharing *s, const struct archived_backup *b)
{
    assert_ok(s->t, archive_delete(&s->archive, b->name.text, &s->t->err));
    return files_after_sweep(s);
}

struct counter {
    struct archive_sink sink;
    uint64_t index;
};

static int skip_frame(struct archive_sink *sink, struct str frame, struct error *err)
{
    (void)sink, (void)frame, (void)err;
    return 0;
}

static int count_records(struct archive_sink *sink, const struct record *records, size_t count,
                         struct error *err)
{
    struct counter *c = container_of(sink, struct counter, sink);
    (void)err;
    assert_int_equal(records->index, c->index + 1);
    c->index += count;
    return 0;
}

static int read_all(struct sharing *s, struct archived_backup *b)
{
    struct counter c = {.sink = {skip_frame, count_records}};
    struct archive_progress progress;
    int rc = archive_read(&s->archive, b, ARCHIVE_NO_LIMIT, &c.sink, &progress, &s->t->err);
    if (!rc) assert_int_equal(c.index, b->end.index);
    return rc;
}

static int read_as_leader(struct sharing *s, struct archived_backup *b)
{
    struct known_parts known = {.store = s->t->store, .now_ms = s->now_ms};
    assert_ok(s->t, known_parts_load(&known, &s->archive, &s->inventory, &s->t->err));
    s->archive.known = &known;
    int rc = read_all(s, b);
    s->archive.known = NULL;
    shared_parts_free(&known.parts);
    return rc;
}

static void a_part_lives_as_long_as_a_backup_needs_it(void **state)
{
    struct sharing s = sharing_open(*state);
    assert_int_equal(take_after(&s, 3).manifest.shared_parts, 0);
    struct archived_backup first = take_after(&s, LONG_LOG), open = take_after(&s, 1),
                           closed = take_after(&s, CLOSED_PART), idle = take_after(&s, 0);
    assert_int_equal(idle.manifest.shared_parts, 2);
    assert_int_equal(files_after_deleting(&s, &first), 3);
    assert_ok(s.t, read_all(&s, &open));

    /* A new passphrase shares nothing, and the sweep needs none. */
    s.archive.key.bytes[0]++;
    struct archived_backup rekeyed = take_after(&s, 0);
    assert_int_equal(files_after_deleting(&s, &closed), 4);
    assert_int_equal(files_after_deleting(&s, &open), 3);
    s.archive.key.bytes[0]--;
    assert_ok(s.t, read_all(&s, &idle));

    /* An upload in progress, or a backup that has lost its list, may need any earlier part. */
    assert_ok(s.t, archive_remove(&s.archive, idle.name.text, SHARED_LIST, &s.t->err));
    assert_int_equal(files_after_sweep(&s), 3);
    assert_ok(s.t, archive_remove(&s.archive, idle.name.text, "manifest", &s.t->err));
    assert_int_equal(files_after_deleting(&s, &rekeyed), 2);

    /* A late sweep may still delete parts that no list names, so they are not used again. A late verification
     * does not keep them. */
    assert_ok(s.t, archive_delete(&s.archive, idle.name.text, &s.t->err));
    assert_ok(s.t, inventory_put_verification(&s.archive, &idle, &idle.verification, &s.t->err));
    assert_int_equal(take_after(&s, 0).manifest.shared_parts, 1);
    assert_ok(s.t, shared_sweep(&s.archive, "another cluster", NULL, &s.t->err));
    assert_int_equal(files_after_sweep(&s), 1);
    sharing_close(&s);
}

static void damage(const char *path, bool keeps_stamp)
{
    struct stat before;
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    assert_int_equal(fstat(fd, &before), 0);
    assert_int_equal(pwrite(fd, "damaged!", 8, 100), 8);
    before.st_mtim.tv_sec += !keeps_stamp;
    assert_int_equal(futimens(fd, (struct timespec[]){before.st_atim, before.st_mtim}), 0);
    close(fd);
}

static void the_next_backup_repairs_a_part_for_all_backups(void **state)
{
    struct sharing s = sharing_open(*state);
    struct archived_backup first = take_after(&s, LONG_LOG);
    mem_auto char *path = mem_printf("%s/" SHARED_FOLDER "/%s_1", s.location, first.name.text);
    for (unsigned way = 0; way < 3; way++) {
        if (way == 0) assert_int_equal(unlink(path), 0);
        if (way > 0) damage(path, way == 2);
        assert_int_equal(read_all(&s, &first), E_CORRUPT);
        if (way == 2) {
            /* Damage that no listing shows proves that the part is neither uploaded nor downloaded for a month. */
            take_after(&s, 1);
            assert_ok(s.t, read_as_leader(&s, &first));
            s.now_ms += month_ms;
        }
        assert_int_equal(read_as_leader(&s, &first), E_CORRUPT);
        take_after(&s, 1);
        assert_ok(s.t, read_all(&s, &first));
    }
    sharing_close(&s);
}

static void any_missing_file_is_noticed(void **state)
{
    struct sharing s = sharing_open(*state);
    struct scratch *t = s.t;
    struct archived_backup b = take_after(&s, LONG_LOG);
    struct presence p = {0};
    struct log_copy copy;
    glob_t files;
    assert_ok(t, upload_log_resume(&s.archive, t->store, &b, 0, &copy, &t->err));
    for (unsigned i = 0; i < 2; i++) {
        write_entries(&s, 1);
        assert_ok(t, upload_log(&s.archive, t->store, &copy, copy.end.index + 1, &t->err));
    }
    mem_auto char *pattern = mem_printf("%s/{history/*,*/shared,*/*/*}", s.location),
                  *aside = mem_printf("%s/aside", t->dir);
    assert_int_equal(glob(pattern, GLOB_BRACE, NULL, &files), 0);
    assert_int_equal(files.gl_pathc, 6);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        assert_ok(t, presence_check(&p, &s.archive, &b, copy.end.index, &t->err));
        assert_int_equal(rename(files.gl_pathv[i], aside), 0);
        assert_int_equal(presence_check(&p, &s.archive, &b, copy.end.index, &t->err), E_CORRUPT);
        assert_int_equal(rename(aside, files.gl_pathv[i]), 0);
    }
    damage(files.gl_pathv[0], false);
    assert_int_equal(presence_check(&p, &s.archive, &b, copy.end.index, &t->err), E_CORRUPT);
    globfree(&files);
    shared_parts_free(&p.parts);
    sharing_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        story(a_part_lives_as_long_as_a_backup_needs_it),
        story(the_next_backup_repairs_a_part_for_all_backups),
        story(any_missing_file_is_noticed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
