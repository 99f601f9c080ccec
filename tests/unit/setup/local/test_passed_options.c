/* Options of a master on their way through other verbs and a cluster's settings. */
#include "setup/local/passed_options.h"

#include "base/text_file.h"
#include "master/master.h"
#include "master/settings/rules/settings_options.h"
#include "setup/master/setting_args.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static int parse(enum passing_verb verb, char *option, char *value)
{
    char *argv[] = {"verb", option, value, NULL};
    const struct option_row rows[] = {{.type = OPTION_ROWS, .value = passed_options_rows(verb)}};
    return options_parse("verb", (struct option_rows){rows, 1}, 3, argv) ? 0 : -1;
}

static const struct settings *given_settings(void)
{
    static struct master_options options;
    assert_int_equal(setting_args_read(&options, NULL), 0);
    return &options.given;
}

static void assert_saved_as(const struct passed_options *kept, const char *expected)
{
    buf_auto struct buf text = BUF_INIT;
    buf_puts(&text, "");
    passed_options_put_settings(kept, &text);
    assert_string_equal(text.data, expected);
}

static void each_is_a_text_or_number_that_a_master_takes(void **state)
{
    (void)state;
    for (enum passing_verb verb = 0; verb < PASSING_VERBS; verb++) {
        const struct option_rows *rows = passed_options_rows(verb);
        assert_true(rows->count > 0);
        for (size_t i = 0; i < rows->count; i++) {
            assert_null(option_text(&rows->items[i]));
            assert_non_null(strstr(rows->items[i].help, "  "));
        }
    }
}

static void values_are_checked_as_by_a_master(void **state)
{
    (void)state;
    assert_true(parse(PASSED_BY_UP, "--edges", "many") < 0);
    assert_true(parse(PASSED_BY_UP, "--edges", "4294967297") < 0);
    assert_true(parse(PASSED_BY_FORK, "--edges", "2") < 0);
    assert_true(parse(PASSED_BY_UP, "--history-query-ms", "1000") < 0);
    assert_int_equal(parse(PASSED_BY_UP, "--history-query-ms", "5000"), 0);
    assert_int_equal(settings_number(given_settings(), SETTING_HISTORY_QUERY_MS), 5000);
    assert_true(parse(PASSED_BY_FORK, "--scoring-strategy", "Best") < 0);
    assert_int_equal(parse(PASSED_BY_FORK, "--scoring-strategy", "MostAllocated"), 0);
    assert_string_equal(given_settings()->of[SETTING_SCORING_STRATEGY], "MostAllocated");
}

static void settings_keep_the_names_of_earlier_releases(void **state)
{
    (void)state;
    static const char saved[] =
        "open-access=1\ncontrollers=*,-job\nscoring-strategy=MostAllocated\n"
        "kubernetes-version=1.20\naudit-policy=/p\naudit-webhook=/w\n";
    static struct passed_options kept; /* whose texts are never freed */
    struct str rest = str_of(saved), line, name;
    while (text_line(&rest, &line))
        if (str_split(&line, '=', &name)) passed_options_read_setting(&kept, name, line);
    assert_saved_as(&kept, saved);
    assert_string_equal(passed_options_get(&kept, "authorization"), "open");
    const struct passed_options fork = passed_options_of_fork(&kept);
    assert_saved_as(&fork, "open-access=1\ncontrollers=*,-job\nscoring-strategy=MostAllocated\n"
                           "kubernetes-version=1.20\n");
}

static bool keep(struct passed_options *kept, char *option, char *value)
{
    assert_int_equal(parse(PASSED_BY_UP, option, value), 0);
    const struct passed_options given = passed_options_given();
    return passed_options_save(kept, &given, true);
}

static void only_another_value_changes_what_is_kept(void **state)
{
    (void)state;
    struct passed_options kept = {0};
    assert_true(keep(&kept, "--scoring-strategy", "LeastAllocated"));
    assert_false(keep(&kept, "--authorization", "rbac"));
    assert_false(keep(&kept, "--audit-policy-file", ""));
    assert_true(keep(&kept, "--authorization", "open"));
    assert_false(keep(&kept, "--authorization", "open"));
    assert_saved_as(&kept, "open-access=1\nscoring-strategy=LeastAllocated\n");
    assert_true(keep(&kept, "--authorization", "rbac"));
    assert_saved_as(&kept, "scoring-strategy=LeastAllocated\n");
}

/* This case runs last, because parsed options stay set. */
static void a_threshold_of_zero_keeps_all_finished_pods(void **state)
{
    (void)state;
    /* An earlier case has left this option empty, which a master refuses. */
    *(const char **)options_find(setting_option_rows, STR("audit-policy-file"))->value = NULL;
    assert_true(parse(PASSED_BY_UP, "--terminated-pod-gc-threshold", "few") < 0);
    assert_int_equal(parse(PASSED_BY_UP, "--terminated-pod-gc-threshold", "0"), 0);
    assert_int_equal(settings_number(given_settings(), SETTING_TERMINATED_POD_GC_THRESHOLD), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_is_a_text_or_number_that_a_master_takes),
        cmocka_unit_test(values_are_checked_as_by_a_master),
        cmocka_unit_test(settings_keep_the_names_of_earlier_releases),
        cmocka_unit_test(only_another_value_changes_what_is_kept),
        cmocka_unit_test(a_threshold_of_zero_keeps_all_finished_pods),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
