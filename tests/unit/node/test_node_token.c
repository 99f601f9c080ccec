/* The token with which a node joins, as people write and replace its file. */
#include "node/link/node_token.h"

#include "base/mem.h"
#include "node/host/paths.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>

#include <cmocka.h>

static char file[64];

static void write_file(const char *text)
{
    assert_int_equal(path_write(file, str_of(text), 0600, NULL), 0);
}

static void a_new_token_in_the_file_counts_at_the_next_join(void **state)
{
    (void)state;
    struct node_token t;
    struct error err = {0};
    write_file("old\n");
    assert_int_equal(node_token_open(&t, NULL, file, &err), 0);
    assert_string_equal(node_token_current(&t, 1), "old");
    write_file("new\nold\n");
    assert_string_equal(node_token_current(&t, 2), "new");
    write_file(""); /* somebody is just writing it */
    assert_string_equal(node_token_current(&t, 3), "new");
    unlink(file);
    assert_string_equal(node_token_current(&t, 4), "new");
    write_file("newer");
    assert_string_equal(node_token_current(&t, 5), "newer");
}

static void a_token_on_the_command_line_stays(void **state)
{
    (void)state;
    struct node_token t;
    struct error err = {0};
    write_file("other");
    assert_int_equal(node_token_open(&t, "given", file, &err), 0);
    assert_string_equal(node_token_current(&t, 9), "given");
}

static void a_token_is_read_as_people_save_it(void **state)
{
    (void)state;
    static const char *const texts[] = {
        "secret",        "secret\r\n",         "\xEF\xBB\xBFsecret\n",
        "  secret\t \n", "secret  # of May\n", "\n# of May\nsecret\nmore\n",
    };
    struct node_token t;
    struct error err = {0};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        write_file(texts[i]);
        assert_int_equal(node_token_open(&t, NULL, file, &err), 0);
        assert_string_equal(node_token_current(&t, 1), "secret");
    }
}

static void a_file_without_a_token_is_refused_by_name(void **state)
{
    (void)state;
    static const char *const texts[] = {"", "\n \n", "# nothing\n", "\xEF\xBB\xBF"};
    struct node_token t;
    struct error err = {0};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        write_file(texts[i]);
        assert_int_equal(node_token_open(&t, NULL, file, &err), E_INVALID);
        assert_non_null(strstr(err.text, file));
    }
    mem_auto char *long_one = mem_zalloc(NODE_TOKEN_MAX + 2);
    memset(long_one, 'x', NODE_TOKEN_MAX + 1);
    write_file(long_one);
    assert_int_equal(node_token_open(&t, NULL, file, &err), E_INVALID);
    assert_int_equal(node_token_open(&t, long_one, NULL, &err), E_INVALID);
    unlink(file);
    assert_int_equal(node_token_open(&t, NULL, file, &err), E_NOTFOUND);
    assert_int_equal(node_token_open(&t, NULL, NULL, &err), E_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_token_in_the_file_counts_at_the_next_join),
        cmocka_unit_test(a_token_on_the_command_line_stays),
        cmocka_unit_test(a_token_is_read_as_people_save_it),
        cmocka_unit_test(a_file_without_a_token_is_refused_by_name),
    };
    snprintf(file, sizeof file, "/tmp/logship-token-%d", (int)getpid());
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    unlink(file);
    return failed;
}
