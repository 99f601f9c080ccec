/* The site file, and what site_start makes of it: rewinds, the backup of lost changes and the founding entries. */
#include "history/sites/site_fixture.h"

#include "base/files.h"
#include "failing_calls.h"
#include "history/sites/site_start.h"

#include <sodium.h>

enum { FORK = 20, LAST = 30 };

static void the_file_is_read_as_it_was_written(void **state)
{
    struct scratch *t = *state;
    mem_auto struct site_file *f = mem_new(struct site_file), *read = mem_new(struct site_file);
    assert_int_equal(site_file_load(t->dir, read, &t->err), E_NOTFOUND);
    fixture_site_file(f, FORK, 9000);
    f->id = 4;
    f->rewind_step = SITE_REWIND_CUT;
    f->rewind_to = (struct site_fork){1, 2, 3};
    f->loss = (struct site_loss){4, 5, 6, 7, 8, 9};
    assert_ok(t, site_file_save(t->dir, f, &t->err));
    assert_ok(t, site_file_load(t->dir, read, &t->err));
    assert_true(read->follows && read->has_copy && read->key == f->key && read->id == 4);
    assert_int_equal(read->rewind_step, SITE_REWIND_CUT);
    assert_memory_equal(&read->rewind_to, &f->rewind_to, sizeof f->rewind_to);
    assert_memory_equal(&read->loss, &f->loss, sizeof f->loss);
    assert_memory_equal(&read->view, &f->view, sizeof f->view);
}

static void a_damaged_or_shortened_file_is_refused(void **state)
{
    mem_auto struct site_file *f = mem_new(struct site_file);
    buf_auto struct buf text = BUF_INIT;
    (void)state;
    fixture_site_file(f, FORK, 0);
    site_file_put(f, &text);
    for (size_t i = 0; i + 1 < text.len; i++) {
        assert_int_equal(site_file_parse((struct str){text.data, i}, f, NULL), E_CORRUPT);
        text.data[i] ^= 1;
        assert_int_equal(site_file_parse(buf_str(&text), f, NULL), E_CORRUPT);
        text.data[i] ^= 1;
    }
    assert_int_equal(site_file_parse(buf_str(&text), f, NULL), 0);
}

static uint64_t start(struct scratch *t, const struct site_file *f, struct site_start *out)
{
    struct store_identity identity = {.cluster = CLUSTER, .server_id = 1};
    assert_ok(t, site_file_save(t->dir, f, &t->err));
    assert_ok(t, site_start(t->store, t->dir, &identity, NULL, true, out, &t->err));
    return identity.server_id;
}

static void rewind_and_expect_backup(struct scratch *t)
{
    mem_auto struct site_file *f = mem_new(struct site_file);
    mem_auto struct site_start *out = mem_new(struct site_start);
    struct digest digest;
    uint64_t last = 0;
    fixture_site_file(f, FORK, 9000);
    f->rewind_step = SITE_REWIND_SAVE;
    f->rewind_to = site_view_branch(&f->view)->fork;
    start(t, f, out);
    assert_int_equal(store_bounds(t->store).last_index, FORK + 1);
    assert_int_equal(out->file.rewind_step, SITE_REWIND_NONE);
    assert_int_equal(out->file.loss.after_revision, FORK);
    assert_int_equal(out->file.loss.last_revision, LAST);
    mem_auto char *path = site_loss_path(t->dir, &out->file.loss);
    assert_int_equal(fixture_state(t, path, LAST, &digest, &last), 0);
    assert_int_equal(last, LAST);
}

static void a_rewind_saves_changes_beyond_the_committed_index(void **state)
{
    struct scratch *t = *state;
    fixture_master(t, 1, LAST);
    store_committed_set(t->store, FORK);
    rewind_and_expect_backup(t);
}

/* A crash while a partial backup is being removed can leave only its subdirectories. */
static void a_rewind_saves_changes_despite_the_remains_of_an_attempt(void **state)
{
    struct scratch *t = *state;
    mem_auto char *partial = mem_printf("%s/lost-%d.partial", t->dir, NEW_BRANCH);
    mem_auto char *log = mem_printf("%s/log", partial);
    fixture_master(t, 1, LAST);
    assert_ok(t, files_make_dir(partial, &t->err));
    assert_ok(t, files_make_dir(log, &t->err));
    rewind_and_expect_backup(t);
}

static void a_rewind_overwrites_the_texts_of_the_index(void **state)
{
    struct scratch *t = *state;
    mem_auto char *dir = mem_printf("%s/past-index", t->dir),
                  *path = mem_printf("%s/0.vitals", dir);
    fixture_master(t, 1, LAST);
    assert_ok(t, files_make_dir(dir, &t->err));
    assert_ok(t, files_update(path, STR("a value"), 0600, &t->err));
    failing_calls_begin((struct failing_calls){.pattern = "* *.vitals*"});
    rewind_and_expect_backup(t);
    failing_calls_end();
    assert_calls_in_order("pwrite *", "fdatasync *");
    assert_false(files_exists(dir));
}

/* Returns the term, type, first revision, time and payload of each entry after the fork, one entry per line. */
static char *found(struct scratch *t, uint64_t skips_to)
{
    mem_auto struct site_file *f = mem_new(struct site_file);
    mem_auto struct site_start *out = mem_new(struct site_start);
    struct buf lines = BUF_INIT;
    struct store_cursor *cursor;
    struct record r;
    char hex[512];
    fixture_site_file(f, FORK, skips_to);
    f->key = FOUNDER_KEY + 1;
    /* The second start is that of a master that crashed just before it saved its new role. */
    for (int i = 0; i < 2; i++) assert_int_equal(start(t, f, out), 5);
    assert_true(out->has_founded && !out->file.follows);
    assert_ok(t, store_cursor_open(t->store, FORK + 2, &cursor, &t->err));
    while (!store_cursor_next(cursor, &r, NULL))
        buf_printf(&lines, "%" PRIu64 " %u %" PRIu64 " %" PRId64 " %s\n", r.term, r.type,
                   r.first_revision, r.time_ms,
                   sodium_bin2hex(hex, sizeof hex, (const void *)r.payload.p, r.payload.n));
    store_cursor_close(cursor);
    return buf_detach(&lines);
}

/* The member list after its format and index. */
#define FOUNDERS "05ce000f55c80604929501040200c40777313a323338309502050200c40777323a32333830cd2008"

/* Founders of different versions derive these entries independently, so the expected bytes must never change. */
static void the_founding_entry_of_a_switch_never_changes(void **state)
{
    fixture_master(*state, 1, FORK);
    mem_auto char *lines = found(*state, 0);
    assert_string_equal(lines, "1015 17 0 0 980116" FOUNDERS "\n");
}

static void the_founding_entries_of_a_promotion_never_change(void **state)
{
    fixture_master(*state, 1, FORK);
    mem_auto char *lines = found(*state, 9000);
    assert_string_equal(lines, "1015 1 9001 1005000 9507ce000f55c8cd23299090\n"
                               "1015 17 0 0 980117" FOUNDERS "\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        story(the_file_is_read_as_it_was_written),
        story(a_damaged_or_shortened_file_is_refused),
        story(a_rewind_saves_changes_beyond_the_committed_index),
        story(a_rewind_saves_changes_despite_the_remains_of_an_attempt),
        story(a_rewind_overwrites_the_texts_of_the_index),
        story(the_founding_entry_of_a_switch_never_changes),
        story(the_founding_entries_of_a_promotion_never_change),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
