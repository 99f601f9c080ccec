/* logship log on a directory with damage. */
#include "store/scratch.h"

#include "cli/commands/commands.h"
#include "proto/schema/schema.h"

enum { ENTRIES = 20000 }; /* more segments than store_open reads */

/* A variable that the command does not initialise is then no NULL by accident. */
__attribute__((noinline)) static void fill_stack(void)
{
    volatile unsigned char bytes[64 << 10];
    for (size_t i = 0; i < sizeof bytes; i++) bytes[i] = 0xa5;
}

static void following_a_log_with_a_damaged_first_segment_ends_with_an_error(void **state)
{
    struct scratch *t = *state;
    struct store_identity identity = {"0b6c1c9e-7a0e-4a43-9a0f-3f6d3b0f4f5d", 1};
    t->options.no_sync = true;
    scratch_open(t);
    assert_ok(t, store_identity_set(t->store, &identity, &t->err));
    scratch_append(t, 1, ENTRIES, 1, 500);
    store_committed_set(t->store, ENTRIES);
    scratch_close(t);
    mem_auto char *path = mem_printf("%s/log/%020d.mdb", t->dir, 1);
    for (uint64_t page = 2; page < scratch_size(path) / 4096; page++)
        scratch_flip(path, page * 4096 + 10, 0x40); /* the flags in the page head */
    char *words[] = {"logship", "log", "--dir", t->dir, "--follow", NULL};
    fill_stack();
    assert_int_equal(commands_run(5, words), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        story(following_a_log_with_a_damaged_first_segment_ends_with_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
