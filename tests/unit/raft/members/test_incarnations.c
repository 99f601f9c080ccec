/* The list of start ids (members/incarnations.h). */
#include "raft/cluster.h"

#include "raft/members/incarnations.h"
#include "raft/members/stale_disk.h"
#include "store/store.h"

#include <sys/stat.h>

struct incarnations_fixture {
    char dir[64];
    struct disk disk;
    struct quorum quorum;
};

static void fixture_open(struct incarnations_fixture *s)
{
    struct error err = {0};
    snprintf(s->dir, sizeof s->dir, "/tmp/logship-incarnations-XXXXXX");
    assert_non_null(mkdtemp(s->dir));
    const struct store_options options = {.dir = s->dir, .create = true, .no_sync = true};
    memset(&s->disk, 0, sizeof s->disk);
    if (store_open(&s->disk.store, &options, &err)) fail_msg("%s", err.text);
}

static void fixture_close(struct incarnations_fixture *s)
{
    mem_auto char *command = mem_printf("rm -rf %s", s->dir);
    store_close(s->disk.store);
    assert_int_equal(system(command), 0);
}

/* A quorum that has done nothing but count its start. */
static void fixture_start(struct incarnations_fixture *s, uint64_t incarnation, uint64_t start_id)
{
    memset(&s->quorum, 0, sizeof s->quorum);
    s->quorum.options.disk = &s->disk;
    s->quorum.stale_disk.known.incarnation = incarnation;
    s->quorum.stale_disk.known.start_id = start_id;
    incarnations_record(&s->quorum);
}

static void the_start_id_of_every_incarnation_is_known(void **state)
{
    struct incarnations_fixture s;
    (void)state;
    fixture_open(&s);
    for (uint64_t incarnation = 1; incarnation <= 5; incarnation++)
        fixture_start(&s, incarnation, incarnation * 100);
    for (uint64_t incarnation = 1; incarnation <= 5; incarnation++)
        assert_int_equal(incarnations_start_id(&s.quorum, incarnation), incarnation * 100);
    assert_int_equal(incarnations_start_id(&s.quorum, 0), 0);
    assert_int_equal(incarnations_start_id(&s.quorum, 6), 0);
    fixture_close(&s);
}

static void only_the_newest_incarnations_are_kept(void **state)
{
    enum { MANY = STORE_INCARNATIONS_MAX + 10 };
    struct incarnations_fixture s;
    (void)state;
    fixture_open(&s);
    for (uint64_t incarnation = 1; incarnation <= MANY; incarnation++)
        fixture_start(&s, incarnation, incarnation * 100);
    assert_int_equal(incarnations_start_id(&s.quorum, 10), 0);
    assert_int_equal(incarnations_start_id(&s.quorum, 11), 1100);
    assert_int_equal(incarnations_start_id(&s.quorum, MANY), MANY * 100);
    fixture_close(&s);
}

static void a_start_that_was_not_counted_is_replaced_in_the_list(void **state)
{
    struct incarnations_fixture s;
    (void)state;
    fixture_open(&s);
    fixture_start(&s, 1, 100);
    fixture_start(&s, 2, 200); /* it ended before it was counted */
    fixture_start(&s, 2, 222);
    assert_int_equal(incarnations_start_id(&s.quorum, 1), 100);
    assert_int_equal(incarnations_start_id(&s.quorum, 2), 222);
    fixture_close(&s);
}

static void fixture_random(struct host *host, void *bytes, size_t n)
{
    (void)host;
    memset(bytes, 7, n);
}

/* The next start has the same number. If the list could not be written then, it would show the
 * wrong start id for it. */
static void a_start_that_cannot_be_counted_is_not_listed(void **state)
{
    struct incarnations_fixture s;
    struct host host = {.random = fixture_random};
    struct peer self = {0};
    struct store_incarnations list;
    struct error err;
    (void)state;
    fixture_open(&s);
    memset(&s.quorum, 0, sizeof s.quorum);
    s.quorum.options.disk = &s.disk;
    s.quorum.options.host = &host;
    s.quorum.peers = &self;
    mem_auto char *in_the_way = mem_printf("%s/past.tmp", s.dir);
    assert_int_equal(mkdir(in_the_way, 0700), 0);
    assert_int_not_equal(stale_disk_start(&s.quorum, &err), 0);
    assert_int_equal(store_incarnations_get(s.disk.store, &list, &err), E_NOTFOUND);
    fixture_close(&s);
}

static void a_start_that_was_not_listed_is_unknown(void **state)
{
    struct incarnations_fixture s;
    (void)state;
    fixture_open(&s);
    fixture_start(&s, 1, 100);
    fixture_start(&s, 4, 400);
    assert_int_equal(incarnations_start_id(&s.quorum, 1), 100);
    assert_int_equal(incarnations_start_id(&s.quorum, 2), 0);
    assert_int_equal(incarnations_start_id(&s.quorum, 3), 0);
    assert_int_equal(incarnations_start_id(&s.quorum, 4), 400);
    fixture_start(&s, 40000, 7);
    assert_int_equal(incarnations_start_id(&s.quorum, 4), 0);
    assert_int_equal(incarnations_start_id(&s.quorum, 40000), 7);
    fixture_close(&s);
}

static void a_damaged_list_is_replaced(void **state)
{
    struct incarnations_fixture s;
    struct store_incarnations list;
    struct error err;
    (void)state;
    fixture_open(&s);
    fixture_start(&s, 1, 100);
    mem_auto char *path = mem_printf("%s/lives", s.dir);
    FILE *f = fopen(path, "r+");
    assert_non_null(f);
    assert_int_equal(fseek(f, 30, SEEK_SET), 0);
    assert_int_equal(fputc('x', f), 'x');
    fclose(f);
    assert_int_equal(store_incarnations_get(s.disk.store, &list, &err), E_CORRUPT);
    fixture_start(&s, 2, 200);
    assert_int_equal(incarnations_start_id(&s.quorum, 1), 0);
    assert_int_equal(incarnations_start_id(&s.quorum, 2), 200);
    fixture_close(&s);
}

int main(void)
{
    trace_level = TRACE_ERROR + 1;
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_start_id_of_every_incarnation_is_known),
        cmocka_unit_test(only_the_newest_incarnations_are_kept),
        cmocka_unit_test(a_start_that_was_not_counted_is_replaced_in_the_list),
        cmocka_unit_test(a_start_that_cannot_be_counted_is_not_listed),
        cmocka_unit_test(a_start_that_was_not_listed_is_unknown),
        cmocka_unit_test(a_damaged_list_is_replaced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
